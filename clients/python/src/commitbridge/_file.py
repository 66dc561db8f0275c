"""The binary output file, which uploads its content while it is written."""

from __future__ import annotations

import io
import logging
import shutil
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timezone
from types import TracebackType
from typing import IO, TYPE_CHECKING, Any, BinaryIO

from commitbridge._base.concurrency import new_lock
from commitbridge._base.owner import Owner
from commitbridge._base.threads import shielded
from commitbridge._errors import CommitbridgeError
from commitbridge._uploads.call_stack import (
    PolarsCall,
    is_failure,
    is_in_finalizer,
    is_leaving_with_block,
)
from commitbridge._uploads.content import Content
from commitbridge._uploads.upload import Upload
from commitbridge.v1.common_pb2 import ClosedFile

if TYPE_CHECKING:
    from typing_extensions import Buffer

_log = logging.getLogger("commitbridge")


class OutputFile(io.BufferedIOBase, BinaryIO):
    """A writable binary file, which appears when its job is committed.

    Parts are uploaded in the background while the program writes. The last part is uploaded after
    `close`, and the commit waits for it. As with the built-in `open`, threads may share the file.

    The file buffers the part that is being filled: up to 8 MiB at first, up to 16 MiB after 24 MiB
    have been written, and more in files above 16 GiB. All open files of a process share 64 MiB for
    that, and keep the rest in a temporary file. Parts in flight use up to 128 MiB more.
    """

    @property
    def mode(self) -> str:
        return "wb"

    def __init__(self, content: Content, owner: Owner) -> None:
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
        self._lock = new_lock()
        self._content = content
        self._owner = owner
        self._upload = content.upload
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
        return self._content.size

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
            with self.locked():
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
            with self.breaking_on_error(), self.locked():
                if not self.closed:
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

    def locked(self) -> threading.RLock:
        """Returns the lock for writing and closing this file and its compressor."""
        self._owner.require()  # A forked child may have inherited the lock while it was held.
        return self._lock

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

    def close_for_library(self) -> None:
        """Closes a file that is known to be complete, even if the caller handles an exception."""
        self._owner.require()
        shielded((self.wrapper or self).close)

    @property
    def is_written(self) -> bool:
        """Whether the file is closed, or was left open by Polars or DuckDB after the last write."""
        is_done = self.is_written_at_once or (self._polars and self._polars.has_returned)
        return self.closed or bool(is_done)

    def require_closed(self) -> None:
        """Closes the file on behalf of Polars or DuckDB, which leave some files open."""
        if not self.closed and self.is_written:
            self.close_for_library()
        if not self.closed:
            raise CommitbridgeError(
                f"{self.name} is still open: close it first, as a `with` block does, or discard it"
            )

    def send_rest(self) -> None:
        """Requires that the file is closed, and starts its upload if that has waited."""
        self._require_complete()
        with self.breaking_on_error(), self.locked():
            self._content.finish()

    def read_back(self) -> BinaryIO:
        """Starts no upload, so that a restricted thread can call it."""
        self._require_complete()
        with self.locked():
            return self._content.read_back()

    def continue_after(self, old: OutputFile) -> None:
        """Begins this file with the bytes of the closed file that it replaces."""
        self.holds_earlier_writes = self._content.expects_append = True
        with old.locked():
            if old.failure is None and old._content.is_whole_and_unsent:
                # If an exception keeps this file from replacing the old one, the commit must fail.
                old._is_complete = False
                self._content.take_over(old._content)
                return
        with old.read_back() as earlier:
            shutil.copyfileobj(earlier, self)

    @property
    def upload(self) -> Upload:
        return self._upload

    @property
    def is_settled(self) -> bool:
        """Whether the file is closed and all its part uploads have succeeded or failed."""
        return self.closed and self._content.is_settled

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
        self._content.abandon()
        super().close()

    def settle(self) -> None:
        self._content.settle()

    def result(self) -> ClosedFile:
        """Waits until the file is uploaded, and returns its entry for CommitTask."""
        self.send_rest()
        return self._content.result()

    def _require_complete(self) -> None:
        self.require_closed()
        if self.failure is not None:
            raise self.failure

    def _interrupt(self, error: BaseException) -> None:
        self._interruption = self._interruption or type(error).__name__

    def _write(self, data: Buffer) -> int:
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
        self._content.write(view)
        return len(view)

    def _finish(self) -> None:
        if self._upload.failure is not None:
            raise self._upload.failure
        if self._interruption is not None:
            return
        if not self._content.must_wait:
            self._content.finish()
        self._is_complete = True
        super().close()  # A write on another thread must fail from here on.
