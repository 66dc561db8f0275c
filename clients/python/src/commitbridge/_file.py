"""The binary output file, which uploads its content while it is written."""

from __future__ import annotations

import io
import logging
import sys
import threading
import zlib
from collections.abc import Callable, Iterator
from concurrent.futures import Future, wait
from contextlib import contextmanager
from datetime import datetime, timezone
from types import TracebackType
from typing import IO, TYPE_CHECKING, Any, BinaryIO

from commitbridge._call_stack import PolarsCall, is_failure, is_in_finalizer, is_leaving_with_block
from commitbridge._copies import ATTEMPT_BYTES, FILE_BYTES, Copy, CopyReader
from commitbridge._errors import CommitbridgeError
from commitbridge._owner import Owner
from commitbridge._transfers import transfers
from commitbridge._upload import Upload
from commitbridge.v1.common_pb2 import ClosedFile, InlineFile, UploadedPart

if TYPE_CHECKING:
    from typing_extensions import Buffer

_FIRST_PART_BYTES = 8 * 1024 * 1024
"""The part size until the daemon has stated one. Writing a smaller file waits for no request."""
_SETTLE_SECONDS = 10.0
_log = logging.getLogger("commitbridge")


class InlineBudget:
    """Limits the bytes of inline files, which are sent with CommitTask and need no upload."""

    def __init__(self, per_file: int, in_all: int) -> None:
        self._per_file = per_file
        self._left = in_all
        self._lock = threading.Lock()

    def take(self, size: int) -> bool:
        with self._lock:
            if size > min(self._per_file, self._left):
                return False
            self._left -= size
            return True


class OutputFile(io.BufferedIOBase, BinaryIO):
    """A writable binary file, which appears when its job is committed.

    Parts are uploaded in the background while the program writes. The last part is uploaded after
    `close`, and the commit waits for it. Only one thread at a time may write.

    The file buffers the part that is being filled: up to 8 MiB at first, up to 16 MiB after 24 MiB
    have been written, and more in files above 16 GiB. Parts in flight use up to 128 MiB more in the
    whole process.
    """

    @property
    def mode(self) -> str:
        return "wb"

    def __init__(
        self, upload: Upload, content_type: str, inline: InlineBudget, copy: Copy, owner: Owner
    ) -> None:
        super().__init__()
        self.is_discarded = False
        self.created = datetime.now(timezone.utc)
        self.wrapper: IO[Any] | None = None
        """The text or compression layer that the program writes to, if there is one."""
        self.holds_earlier_writes = False
        """Whether this file appends to, and has replaced, a file that the job wrote earlier."""
        self.is_written_at_once = False
        """Whether the writer passes all content in one call, and does not close the file."""
        self.before_close: Callable[[], None] = lambda: None
        self._copy = copy
        self._owner = owner
        self._upload = upload
        self._content_type = content_type
        self._inline = inline
        self._content: bytes | None = None
        self._buffer = bytearray()
        self._filled = 0
        """The number of valid bytes. The rest of a reused buffer holds stale data of any file."""
        self._part_bytes = _FIRST_PART_BYTES
        self._next_part = 1
        self._sent: list[Future[list[UploadedPart]]] = []
        self._length = 0
        self._handled = sys.exc_info()[1]
        """The exception being handled when the file was opened. It does not concern this file."""
        self._interruption: str | None = None
        self._is_complete = False
        self._is_wrapper_collected = False
        self._claims_to_seek = False
        self._polars = PolarsCall.current()

    @property
    def name(self) -> str:
        return self._upload.uri

    def writable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._length

    def seekable(self) -> bool:
        return self._claims_to_seek

    def seek(self, offset: int, whence: int = io.SEEK_SET, /) -> int:
        raise io.UnsupportedOperation(
            f"cannot seek in {self.name}, because it is uploaded while it is written: build the"
            " content in an io.BytesIO or a temporary file first"
        )

    def write(self, data: Buffer, /) -> int:
        # A wrapper such as io.TextIOWrapper drops its bytes if this fails, and may still close.
        try:
            return self._write(data)
        except TypeError:
            raise  # The caller passed no bytes, so none are lost.
        except BaseException as error:
            if not self.closed:
                self._interrupt(error)
            raise

    def close(self) -> None:
        """Declares the file complete, unless an exception or the garbage collector is the cause."""
        if self.closed:
            return
        if self._is_wrapper_collected or is_in_finalizer():
            self._is_wrapper_collected = False
            return
        self._owner.require()
        passing = sys.exc_info()[1]
        if passing is not None and passing is not self._handled and is_failure(passing):
            self._interrupt(passing)
        try:
            with self.breaking_on_error():
                self.before_close()
                self._finish()
        finally:
            super().close()

    def discard(self) -> None:
        """Leaves the file out of the commit, also after it was closed."""
        if self.is_discarded or not self._owner.is_current:
            return
        self.abandon()
        self.settle()
        self._upload.abort()

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        # The program never sees a GeneratorExit. So `close` marks the file as interrupted, and the
        # commit reports it.
        if error is None or isinstance(error, GeneratorExit):
            self.close()
        elif self.holds_earlier_writes:
            # Leaving the file out would silently drop those writes too.
            self._interrupt(error)
            self.close()
        elif not self.is_discarded:
            _log.warning("%s is left out because of %s", self.name, type(error).__name__)
            self.discard()

    def __del__(self) -> None:
        """Does not close the file, which may be incomplete."""

    def _dealloc_warn(self, wrapper: object) -> None:
        """The wrappers of `io` call this just before the garbage collector makes them close."""
        self._is_wrapper_collected = True

    @contextmanager
    def breaking_on_error(self) -> Iterator[None]:
        """Marks the file as incomplete if the block raises, for example because of Ctrl-C."""
        try:
            yield
        except BaseException as error:
            self._interrupt(error)
            raise

    @contextmanager
    def claiming_to_seek(self) -> Iterator[None]:
        self._claims_to_seek = True
        try:
            yield
        finally:
            self._claims_to_seek = False

    def require_closed(self) -> None:
        """Closes the file on behalf of Polars or DuckDB, which leave some files open."""
        is_done = self.is_written_at_once or (self._polars and self._polars.has_returned)
        if not self.closed and is_done:
            (self.wrapper or self).close()
        if not self.closed:
            raise CommitbridgeError(
                f"{self.name} is still open: close it first, as a `with` block does, or discard it"
            )

    def read_back(self) -> BinaryIO:
        self.require_closed()
        if self.failure is not None:
            raise self.failure
        if self._content is not None:
            return io.BytesIO(self._content)
        if not self._copy.is_complete:
            raise io.UnsupportedOperation(
                f"cannot read, append to or move {self.name} before the commit: a job keeps local"
                f" copies of at most {FILE_BYTES >> 20} MiB per file and {ATTEMPT_BYTES >> 20} MiB"
                " in all. Write the file once, under its final name (in DuckDB: USE_TMP_FILE false)"
            )
        return io.BufferedReader(CopyReader(self._copy))

    @property
    def upload(self) -> Upload:
        return self._upload

    @property
    def is_settled(self) -> bool:
        """Whether the file is closed and all its part uploads have succeeded or failed."""
        return self.closed and all(sent.done() for sent in self._sent)

    @property
    def failure(self) -> BaseException | None:
        """The error that prevents the file from being committed, or None."""
        is_intact = self._interruption is None and (self._is_complete or not self.closed)
        if self._upload.failure is not None or is_intact:
            return self._upload.failure
        return CommitbridgeError(
            f"{self.name} was written or closed while {self._interruption or 'an exception'}"
            " was being raised, so it may be incomplete: write it again, or discard it"
            " (file.discard or job.filesystem.rm). If it is complete, close it outside the"
            " exception handler"
        )

    def abandon(self) -> None:
        """Discards the file locally and stops its upload, without calling the daemon."""
        self.is_discarded = True
        self._upload.stop()
        self._buffer = bytearray()
        self._content = None
        super().close()

    def settle(self) -> None:
        """Waits for parts in flight. A part that arrived after the abort would be left behind."""
        wait(self._sent, timeout=_SETTLE_SECONDS)

    def result(self) -> ClosedFile:
        """Waits until the file is uploaded, and returns its entry for CommitTask."""
        if self.failure is not None:
            raise self.failure
        if self._content is not None:
            inline = InlineFile(
                uri=self.name,
                content=self._content,
                content_type=self._content_type,
                crc32=zlib.crc32(self._content),
            )
            return ClosedFile(inline=inline)
        wait(self._sent)
        if self.failure is not None:
            raise self.failure
        parts = [part for sent in self._sent for part in sent.result()]
        return ClosedFile(pending=self._upload.pending, parts=parts)

    def _interrupt(self, error: BaseException) -> None:
        self._interruption = self._interruption or type(error).__name__

    def _write(self, data: Buffer) -> int:
        self._owner.require()
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if self._upload.failure is not None:
            raise self._upload.failure
        view = memoryview(data)
        if view.nbytes == 0:  # An empty view cannot be cast.
            return 0
        view = view.cast("B")
        passing = sys.exc_info()[1]
        if passing is not None and passing is not self._handled and is_leaving_with_block(passing):
            # A writer on top of this file, such as gzip, is adding its trailer to half the data.
            self._interrupt(passing)
        start = 0
        while start < len(view):
            end = start + self._part_bytes - self._filled
            self._fill(view[start:end])
            start = end
            if self._filled >= self._part_bytes:
                self._send_full_parts()
        self._length += len(view)
        return len(view)

    def _fill(self, piece: memoryview) -> None:
        end = self._filled + len(piece)
        if end > len(self._buffer):
            self._buffer += piece
        else:
            # Assigning to a slice of the bytearray itself would copy the data twice.
            memoryview(self._buffer)[self._filled : end] = piece
        self._filled = end

    def _send_full_parts(self) -> None:
        while True:
            self._part_bytes = self._upload.part_bytes(self._next_part)
            if self._filled < self._part_bytes:
                break
            part = self._buffer
            # Bytes remain only if the daemon's first part is smaller than _FIRST_PART_BYTES.
            self._buffer = part[self._part_bytes :]
            self._filled -= self._part_bytes
            self._send(part[: self._part_bytes] if self._filled else part)
        if self._filled == 0:
            self._buffer = transfers().spare(self._part_bytes)

    def _send(self, part: bytearray) -> None:
        number = self._next_part
        self._next_part += 1
        self._copy.append(part)

        def send() -> list[UploadedPart]:
            stored = self._upload.send(number, part)
            transfers().keep(part)
            return [stored]

        self._sent.append(transfers().submit(len(part), send))

    def _finish(self) -> None:
        if self._upload.failure is not None:
            raise self._upload.failure
        if self._interruption is not None:
            return
        rest, self._buffer = self._buffer, bytearray()
        if self._filled < len(rest):
            rest = rest[: self._filled]
        first = self._next_part
        if first == 1 and self._inline.take(len(rest)):
            self._content = bytes(rest)
        elif rest or first == 1:
            self._copy.append(rest)
            self._sent.append(
                transfers().submit(len(rest), lambda: self._upload.send_rest(first, rest))
            )
        self._is_complete = True
