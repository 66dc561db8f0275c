"""Text encoding and compression on top of an output file."""

from __future__ import annotations

import codecs
import io
from collections.abc import Callable
from contextlib import suppress
from types import TracebackType
from typing import IO, TYPE_CHECKING, Any, BinaryIO, TypedDict

from commitbridge._file import OutputFile

if TYPE_CHECKING:
    from typing_extensions import Buffer, Unpack

Compressor = Callable[..., IO[bytes]]
"""Takes a file and a `mode`, as the functions in `fsspec.compression` do."""


class TextOptions(TypedDict):
    encoding: str | None
    errors: str | None
    newline: str | None


class TextOutputFile(io.TextIOWrapper):
    """A writable text file, which appears when its job is committed."""

    mode = "w"

    def __init__(self, file: OutputFile, buffer: BinaryIO, **options: Unpack[TextOptions]) -> None:
        self._file = file
        self._binary = buffer
        # TextIOWrapper places a byte order mark correctly only if the buffer says it can seek.
        with file.claiming_to_seek():
            super().__init__(buffer, **options)

    def close(self) -> None:
        if not self.closed:
            with self._file.breaking_on_error():
                self.flush()
            super().close()

    def discard(self) -> None:
        """Leaves the file out of the commit, also after it was closed."""
        self._file.discard()

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        if error is None:
            self.close()
        else:
            self._binary.__exit__(kind, error, traceback)

    def __del__(self) -> None:
        """Does not close the file, which may be incomplete."""


class CompressedOutputFile(io.BufferedIOBase, BinaryIO):
    """Closes both the compressor and the file. Most compressors leave their file open."""

    def __init__(self, file: OutputFile, compressor: Compressor) -> None:
        self._file = file
        self._position = file.tell()
        self._compressed = compressor(file, mode="w")

    @property
    def closed(self) -> bool:
        return self._file.closed

    def writable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return self._file.seekable()

    def tell(self) -> int:
        return self._position

    def write(self, data: Buffer, /) -> int:
        size = memoryview(data).nbytes
        with self._file.breaking_on_error(), self._file.locked():
            self._compressed.write(data)
            self._position += size
        return size

    def close(self) -> None:
        if not self.closed:
            with self._file.breaking_on_error(), self._file.locked():
                self._compressed.close()
            self._file.close()

    def __exit__(self, kind: Any, error: BaseException | None, traceback: Any) -> None:
        if error is None:
            self.close()
            return
        self._file.__exit__(kind, error, traceback)
        with suppress(ValueError):  # The trailer cannot be written to the discarded file.
            self._compressed.close()

    def __del__(self) -> None:
        """Does not close the file, which may be incomplete."""


def for_writing(
    file: OutputFile, compressor: Compressor | None, text: TextOptions | None
) -> IO[Any]:
    binary = file if compressor is None else CompressedOutputFile(file, compressor)
    if text is not None:
        file.wrapper = TextOutputFile(file, binary, **text)
    elif binary is not file:
        file.wrapper = binary
    return file.wrapper or file


def for_reading(file: BinaryIO, compressor: Compressor | None, text: TextOptions | None) -> IO[Any]:
    binary = file if compressor is None else compressor(file, mode="r")
    return binary if text is None else io.TextIOWrapper(binary, **text)


def parse_mode(
    mode: str, encoding: str | None, errors: str | None, newline: str | None
) -> tuple[str, TextOptions | None]:
    """Returns the access letter (r, w, x or a), and the text options, or None in binary mode."""
    if "+" in mode:
        raise io.UnsupportedOperation(
            f"mode {mode!r} is not supported, because a file is uploaded while it is written: use"
            " 'w', or build the content in an io.BytesIO first"
        )
    access = mode.replace("b" if "b" in mode else "t", "", 1)
    if access not in ("r", "w", "x", "a"):
        raise ValueError(f"invalid mode: {mode!r}")
    if "b" in mode:
        if (encoding, errors, newline) != (None, None, None):
            raise ValueError("binary mode takes no encoding, errors or newline: use mode 'w'")
        return access, None
    # These are checked here so that a bad argument does not replace a file that was written before.
    codecs.lookup(encoding if encoding not in (None, "locale") else "utf-8")
    if newline not in (None, "", "\n", "\r", "\r\n"):
        raise ValueError(f"illegal newline value: {newline!r}")
    return access, TextOptions(encoding=encoding, errors=errors, newline=newline)
