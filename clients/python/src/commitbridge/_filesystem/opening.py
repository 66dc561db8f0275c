"""The `open` method that jobs and task attempts share."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import IO, TYPE_CHECKING, Any, Literal, overload

from commitbridge._arguments.paths import StrPath
from commitbridge._file import OutputFile
from commitbridge._filesystem.output import AttemptOutput
from commitbridge._layers import TextOutputFile, parse_mode
from commitbridge._secrets import hiding_secrets

if TYPE_CHECKING:
    from commitbridge._filesystem.filesystem import OutputFileSystem


class OpensFiles(ABC):
    @abstractmethod
    def _attempt(self) -> AttemptOutput:
        """Returns the task attempt that new files belong to."""

    @overload
    def open(
        self,
        path: StrPath,
        mode: Literal["wb", "xb", "ab"] = "wb",
        buffering: int = -1,
        *,
        content_type: str = "",
        part_bytes: int | None = None,
    ) -> OutputFile: ...

    @overload
    def open(
        self,
        path: StrPath,
        mode: Literal["w", "wt", "x", "xt", "a", "at"],
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        *,
        content_type: str = "",
        part_bytes: int | None = None,
    ) -> TextOutputFile: ...

    @overload
    def open(
        self,
        path: StrPath,
        mode: str,
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        *,
        content_type: str = "",
        part_bytes: int | None = None,
    ) -> IO[Any]: ...

    @hiding_secrets
    def open(
        self,
        path: StrPath,
        mode: str = "wb",
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        *,
        content_type: str = "",
        part_bytes: int | None = None,
    ) -> IO[Any]:
        """Opens a file like the built-in `open`, but for binary writing by default.

        Args:
            path: relative to the job's destination, or a full path or URI below it.
            mode: `w`, `x`, `a` or `r`, with `b` or `t`. Modes `x`, `a` and `r` see the destination
                as it will be after the commit.
            buffering: has no effect, because nothing is visible before the commit.
            encoding: as for the built-in `open`.
            errors: as for the built-in `open`.
            newline: as for the built-in `open`.
            content_type: the Content-Type of the object.
            part_bytes: the size of all parts of the upload, which bounds the memory of an open
                file. On S3, the file is then limited to 10,000 parts instead of 5 TiB. On Azure and
                disks, it is limited to 50,000 parts, which is 390 GiB by default.
        """
        access, text = parse_mode(mode, encoding, errors, newline)
        attempt = self._attempt()
        return attempt.open_resolved(
            attempt.paths.file(path), access, text, content_type=content_type, part_bytes=part_bytes
        )

    @property
    def filesystem(self) -> OutputFileSystem:
        """The destination as it will be after the commit, as an fsspec filesystem."""
        try:
            from commitbridge._filesystem.filesystem import OutputFileSystem
        except ModuleNotFoundError as error:
            raise ModuleNotFoundError("the filesystem needs fsspec: pip install fsspec") from error
        return OutputFileSystem(self._attempt())
