"""What a job's bytes are written into."""

from __future__ import annotations

import io
import sys
import threading
from concurrent.futures import Future, wait
from types import TracebackType
from typing import TYPE_CHECKING, BinaryIO

from commitbridge._errors import CommitbridgeError
from commitbridge._transfers import transfers
from commitbridge._upload import Upload
from commitbridge.v1.common_pb2 import ClosedFile, InlineFile, UploadedPart

if TYPE_CHECKING:
    from typing_extensions import Buffer

_FIRST_PART_BYTES = 8 * 1024 * 1024
"""Until the daemon says what size parts have; a smaller file costs its writer no wait."""
_SETTLE_SECONDS = 10.0
_ENDS_OF_INPUT = (StopIteration, EOFError)
"""Programs close their files while they handle these."""


class InlineBudget:
    """Bytes of small files that travel with their attempt's commit, without an upload."""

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

    Its parts are sent while more is written, and the last one after it was closed: the commit waits
    for them. The file holds the part that is being filled: up to 8 MiB, and up to 16 MiB once more
    than 24 MiB are written; more in files of more than 16 GiB. Parts that are being sent take 128
    MiB more in the whole process. One thread at a time may write.
    """

    @property
    def mode(self) -> str:
        return "wb"

    def __init__(self, upload: Upload, content_type: str, inline: InlineBudget) -> None:
        super().__init__()
        self.is_discarded = False
        self._upload = upload
        self._content_type = content_type
        self._inline = inline
        self._content: bytes | None = None
        self._buffer = bytearray()
        self._filled = 0
        """Beyond it the buffer holds bytes of an earlier part, of any file."""
        self._part_bytes = _FIRST_PART_BYTES
        self._next_part = 1
        self._sent: list[Future[list[UploadedPart]]] = []
        self._length = 0
        self._is_librarys = False
        self._handled: BaseException | None = None
        self._broken_off: str | None = None

    @property
    def name(self) -> str:
        return self._upload.uri

    def writable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._length

    def write(self, data: Buffer, /) -> int:
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if self._upload.failure is not None:
            raise self._upload.failure
        view = memoryview(data)
        if view.nbytes == 0:  # which can't be cast
            return 0
        view = view.cast("B")
        start = 0
        while start < len(view):
            end = start + self._part_bytes - self._filled
            self._fill(view[start:end])
            start = end
            if self._filled >= self._part_bytes:
                self._send_full_parts()
        self._length += len(view)
        return len(view)

    def close(self) -> None:
        """The file is whole: it belongs to its task attempt's output now."""
        if self.closed:
            return
        try:
            if not self.is_discarded:
                self._finish()
        finally:
            super().close()

    def discard(self) -> None:
        """Leaves the file out of the commit, also after it was closed."""
        if self.is_discarded:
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
        if error is None:
            self.close()
        else:
            self.discard()

    def __del__(self) -> None:
        """Closes nothing, unlike other files: what nobody closed isn't whole."""

    def given_to_library(self) -> OutputFile:
        """For who can't be trusted to leave a file open that an exception cut short.

        A writer of Parquet closes it then, footer and all, and it looks whole.
        """
        self._is_librarys = True
        self._handled = sys.exc_info()[1]  # which has nothing to do with the file
        return self

    @property
    def upload(self) -> Upload:
        return self._upload

    @property
    def is_settled(self) -> bool:
        """Whether it is known what became of the file."""
        return self.closed and all(sent.done() for sent in self._sent)

    @property
    def failure(self) -> BaseException | None:
        """Why the file can't be committed."""
        if self._broken_off is not None:
            return CommitbridgeError(self._broken_off)
        return self._upload.failure

    def abandon(self) -> None:
        """Stops sending, and tells nobody."""
        self.is_discarded = True
        self._upload.stop()
        self._buffer = bytearray()
        self._content = None
        super().close()

    def settle(self) -> None:
        """Waits for parts under way: one that lands after its upload's abort would be left over."""
        wait(self._sent, timeout=_SETTLE_SECONDS)

    def result(self) -> ClosedFile:
        """The closed file as the commit takes it, once the store has all of it."""
        if self.failure is not None:
            raise self.failure
        if self._content is not None:
            inline = InlineFile(
                uri=self.name, content=self._content, content_type=self._content_type
            )
            return ClosedFile(inline=inline)
        wait(self._sent)
        if self.failure is not None:
            raise self.failure
        parts = [part for sent in self._sent for part in sent.result()]
        return ClosedFile(pending=self._upload.pending, parts=parts)

    def _fill(self, piece: memoryview) -> None:
        end = self._filled + len(piece)
        if end > len(self._buffer):
            self._buffer += piece
        else:
            # The array's own slices would copy it twice.
            memoryview(self._buffer)[self._filled : end] = piece
        self._filled = end

    def _send_full_parts(self) -> None:
        while True:
            self._part_bytes = self._upload.part_bytes(self._next_part)
            if self._filled < self._part_bytes:
                break
            part = self._buffer
            # Nothing is left but where the daemon's first part is smaller than ours.
            self._buffer = part[self._part_bytes :]
            self._filled -= self._part_bytes
            self._send(part[: self._part_bytes] if self._filled else part)
        if self._filled == 0:
            self._buffer = transfers().spare(self._part_bytes)

    def _send(self, part: bytearray) -> None:
        number = self._next_part
        self._next_part += 1

        def send() -> list[UploadedPart]:
            stored = self._upload.send(number, part)
            transfers().keep(part)
            return [stored]

        self._sent.append(transfers().submit(len(part), send))

    def _finish(self) -> None:
        if self._upload.failure is not None:
            raise self._upload.failure
        passing = sys.exc_info()[1]
        is_trouble = passing is not None and not isinstance(passing, _ENDS_OF_INPUT)
        if self._is_librarys and is_trouble and passing is not self._handled:
            self._broken_off = (
                f"{self.name} was closed while {type(passing).__name__} passed, so it may lack"
                " something: write it again, or remove it"
            )
            return
        rest, self._buffer = self._buffer, bytearray()
        if self._filled < len(rest):
            rest = rest[: self._filled]
        first = self._next_part
        if first == 1 and self._inline.take(len(rest)):
            self._content = bytes(rest)
        elif rest or first == 1:
            self._sent.append(
                transfers().submit(len(rest), lambda: self._upload.send_rest(first, rest))
            )
