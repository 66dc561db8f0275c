"""A job's destination as an fsspec filesystem."""

from __future__ import annotations

import errno
import os
import re
import shutil
from collections.abc import Callable, Iterator
from datetime import datetime
from functools import partial
from glob import has_magic
from typing import IO, Any, NoReturn

from fsspec import utils
from fsspec.compression import compr
from fsspec.core import get_compression
from fsspec.spec import AbstractFileSystem

from commitbridge._arguments.paths import parents
from commitbridge._file import OutputFile
from commitbridge._filesystem.duckdb import PROTOCOL, Binding, is_export_script
from commitbridge._filesystem.hidden import IsSought
from commitbridge._filesystem.move import MovePlan
from commitbridge._filesystem.output import AttemptOutput
from commitbridge._filesystem.pyarrow import (
    forbids_replacing,
    is_checking_for_existing_data,
    is_emptying_directory,
    is_reading_table,
    is_replacing_partitions,
    names_of_skipped_deletion,
)
from commitbridge._filesystem.view import Entry, View, error_of
from commitbridge._layers import parse_mode
from commitbridge._secrets import hiding_secrets
from commitbridge._table.overwrite import is_data
from commitbridge.v1.job_service_pb2 import ListedFile

_OnListing = Callable[[str], object]
"""Gets each directory that a search lists. fsspec passes it from `glob` and `walk` down to `ls`."""


class _Protocol:
    """fsspec reads `protocol` from the class, and DuckDB reads it from the instance."""

    def __get__(self, instance: OutputFileSystem | None, owner: type) -> str | tuple[str, str]:
        return PROTOCOL if instance is None else instance._binding.protocol


class OutputFileSystem(AbstractFileSystem):  # type: ignore[misc]  # fsspec has no types
    """Shows a job's destination as it will be after the commit.

    Writes and removals take effect at the commit. A path is relative to the destination, or names
    the destination too, as in `s3://lake/events/a` or `lake/events/a`. A listing spells its results
    in the same way as the path that was listed.
    """

    protocol = _Protocol()
    cachable = False

    def __init__(self, attempt: AttemptOutput) -> None:
        super().__init__(attempt)
        self._binding = Binding(attempt)
        self._checked_for_write: object = None
        """The directory that PyArrow is about to write. If it is missing, `exists` comes next."""

    @hiding_secrets
    def open(
        self,
        path: Any,
        mode: str = "rb",
        block_size: int | None = None,
        cache_options: object = None,
        compression: str | None = None,
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        **kwargs: Any,
    ) -> IO[Any]:
        """`block_size` sets the upload's part size. `ContentType` is accepted as in s3fs."""
        access, text = parse_mode(mode, encoding, errors, newline)
        name = self._relative(path)
        if access == "w" and "/" not in os.fspath(path):
            self._refuse_skipped_deletion(name)
        if access == "w" and forbids_replacing(self, os.fspath(path)):
            self._refuse_replacement(name)
        codec = get_compression(name, compression)
        file = self._binding.attempt.open_resolved(
            name,
            access,
            text,
            compressor=None if codec is None else compr[codec],
            content_type=kwargs.get("ContentType", ""),
            part_bytes=block_size,
        )
        if isinstance(file, OutputFile) and is_export_script(os.fspath(path)):
            file.is_written_at_once = True
        return file

    def info(self, path: Any, **kwargs: Any) -> dict[str, Any]:
        if (entry := self._lookup(path)) is None:
            self._note_missing(path)
            raise error_of(errno.ENOENT, self._relative(path))
        return _details(self._strip_protocol(path), entry)

    def ls(
        self, path: Any, detail: bool = True, *, on_listing: _OnListing | None = None, **kwargs: Any
    ) -> list[Any]:
        name, spelled, view = self._relative(path), self._strip_protocol(path), self._view
        # Removing the listed files would keep those that another job commits before this one.
        if is_emptying_directory(self) and self._binding.attempt.empty_directory(
            name, in_background=is_replacing_partitions(self)
        ):
            return []
        # PyArrow's default mode may append to a table. `open` refuses to replace a file instead.
        is_append = is_checking_for_existing_data(self)
        # DuckDB refuses to write to a directory that has the files of the published run. For a
        # read, it calls `glob` instead.
        is_duckdb = _is_from_duckdb(path)
        is_append |= is_duckdb and view.is_repeated_run
        children = view.own_children(name) if is_append else view.children(name)
        if not (is_append or is_duckdb or view.own_file(name)):
            (on_listing or self._on_listing(name))(name)
        if not children and not (entry := view.require(name)).is_directory:
            found = [_details(spelled, entry)]
        elif spelled:
            found = [_details(f"{spelled}/{os.path.basename(e.path)}", e) for e in children]
        else:
            found = [_details(self._binding.attempt.paths.spell(e.path), e) for e in children]
        return found if detail else [details["name"] for details in found]

    def modified(self, path: Any) -> datetime | None:
        name = self._relative(path)
        return self._view.require(name).modified

    # fsspec's own versions of the next four methods treat any error as a missing file. If the
    # daemon were unreachable, a library would then skip its check for existing data.

    def exists(self, path: Any, **kwargs: Any) -> bool:
        if (entry := self._lookup(path)) is None:
            self._note_missing(path)
        return entry is not None

    def isdir(self, path: Any) -> bool:
        if is_checking_for_existing_data(self):  # A write must see all that was there at its start.
            self._view.recent_listing.expire()
            self._checked_for_write = path
        return (entry := self._lookup(path)) is not None and entry.is_directory

    def isfile(self, path: Any) -> bool:
        if path == f"{PROTOCOL}://":
            # This is DuckDB's first call. It would go on to create "commitbridge:/" on the disk.
            raise ValueError(f"write '{PROTOCOL}://.' to name the job's destination in DuckDB")
        if (entry := self._lookup(path)) is None:
            self._note_missing(path, self._relative(path).__eq__)
        return entry is not None and not entry.is_directory

    def walk(self, path: Any, *args: Any, **kwargs: Any) -> Iterator[Any]:
        if "on_listing" not in kwargs:
            kwargs["on_listing"] = self._on_listing(self._relative(path))
        yield from super().walk(path, *args, **{"on_error": _raise_unless_absent, **kwargs})

    def glob(self, path: Any, *args: Any, **kwargs: Any) -> Any:
        pattern = self._relative(path)  # This comes first, because it may select another job.
        if not has_magic(pattern):
            return super().glob(os.fspath(path), *args, **kwargs)
        view, expression = self._view, _translate(pattern)
        view.add_pattern(expression)
        listed: list[str] = []
        found = super().glob(os.fspath(path), *args, on_listing=listed.append, **kwargs)
        own_kinds = view.kinds_written(map(self._relative, found))
        for directory in listed:
            view.note_listing(directory, own_kinds, partial(_is_matched, expression))
        return found

    def find(self, path: Any, *args: Any, **kwargs: Any) -> Any:
        is_reader = is_reading_table()
        # PyArrow's `FileSelector` lists with these arguments, and so does `glob`.
        is_selector = kwargs.get("withdirs") and kwargs.get("detail") and "on_listing" not in kwargs
        if is_reader or (is_selector and not is_checking_for_existing_data(self)):
            name, view = self._relative(path), self._view
            if not view.has_begun or (is_reader and not view.has_output):
                view.refuse_hidden_table(name)
        return super().find(path, *args, **kwargs)

    def unstrip_protocol(self, name: str) -> str:
        """DuckDB opens the results of `glob` under this name, so it must not be a job's own one."""
        return name if _is_from_duckdb(name) else f"{PROTOCOL}://{name}"

    def mkdir(self, path: Any, create_parents: bool = True, **kwargs: Any) -> None:
        """Publishes nothing: a directory is created with its first file."""
        name = self._relative(path)
        self._view.add_directory(name)

    def makedirs(self, path: Any, exist_ok: bool = False) -> None:
        """As in s3fs, an existing directory is never an error."""
        self.mkdir(path)

    def rmdir(self, path: Any) -> None:
        name = self._relative(path)
        self._view.remove_empty_directory(name)

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Discards the job's own files now. The commit deletes existing ones."""
        paths = [path] if isinstance(path, str | os.PathLike) else list(path)
        files = self._existing_files(paths)
        for each in paths:
            if (file := files.get(self._relative(each))) is not None:
                self._remove(each, recursive=recursive, listed=file)
                continue
            is_pattern = has_magic(os.fspath(each)) and not self.exists(each)
            if not is_pattern and maxdepth is None:
                self._remove(each, recursive=recursive)
                continue
            if self._view.is_repeated_run:  # The published run may have removed all matches.
                continue
            takes_directories = recursive and maxdepth is None
            matches = self.expand_path(each, recursive and not takes_directories, maxdepth)
            matched_files = self._existing_files(matches)
            # The deepest paths come first, so that none disappears with its parent.
            for found in reversed(matches):
                file = matched_files.get(self._relative(found))
                if file is not None or takes_directories or not self.isdir(found):
                    self._remove(found, recursive=recursive, listed=file)

    def rm_file(self, path: Any) -> None:
        self._remove(path, recursive=False)

    def cp_file(self, path1: Any, path2: Any, **kwargs: Any) -> None:
        if self.isdir(path1):
            self.mkdir(path2)
        elif self._relative(path1) != self._relative(path2):
            with self.open(path1, "rb") as source, self.open(path2, "wb") as target:
                shutil.copyfileobj(source, target)

    def mv(
        self,
        path1: Any,
        path2: Any,
        recursive: bool = False,
        maxdepth: int | None = None,
        **kwargs: Any,
    ) -> None:
        """Removes only what it has copied.

        fsspec's own version expands the source again for the removal. That also matches the copies,
        and files that were not copied.
        """
        plan = MovePlan(self, self._relative, recursive, maxdepth)
        plan.add(path1, path2)
        plan.check()
        for source, target in plan.targets.items():
            self.cp_file(f"./{source}", f"./{target}")
        kept = {each for target in plan.targets.values() for each in (target, *parents(target))}
        for source in sorted(plan.targets.keys() - kept):
            # The list is empty for an empty directory, and for a path that was removed together
            # with its parent.
            files = map(self._relative, self.find(f"./{source}"))
            if self.exists(f"./{source}") and all(file in plan.targets for file in files):
                self._remove(f"./{source}", recursive=True)

    def start_transaction(self) -> NoReturn:
        raise NotImplementedError(
            "filesystem.transaction is not supported, because the job is already a transaction:"
            " write without it"
        )

    transaction = property(start_transaction)

    @property
    def _view(self) -> View:
        return self._binding.attempt.view

    def _refuse_replacement(self, name: str) -> None:
        from pyarrow import ArrowInvalid  # PyArrow is optional, but it is the caller here.

        if self._binding.attempt.token not in name and self._view.has_kept_file(name):
            raise ArrowInvalid(
                f"cannot write {name}, because its directory is not empty and has a file of that"
                " name: put job.token in basename_template to append, or set"
                " existing_data_behavior to replace the file"
            )

    def _refuse_skipped_deletion(self, name: str) -> None:
        names = names_of_skipped_deletion(self, name)
        if names is None:
            return
        for path in (entry.path for entry in self._view.children("")):
            is_new = names.fullmatch(path) and self._view.own_file(path) is not None
            if path != name and not is_new and is_data(path):
                raise ValueError(
                    f'PyArrow ignores delete_matching for the path "", so {path} would be kept:'
                    ' write to "." instead'
                )

    def _lookup(self, path: Any) -> Entry | None:
        name = self._relative(path)
        return self._view.lookup(name)

    def _note_missing(self, path: Any, is_sought: IsSought = bool) -> None:
        """A lookup may come before a read. DuckDB and PyArrow also make one before a write."""
        checked, self._checked_for_write = self._checked_for_write, None
        if _is_from_duckdb(path) or path == checked:
            return
        name = self._relative(path)
        if is_reading_table() and not self._view.has_output:
            self._view.refuse_hidden_table(name)
        self._view.note_missing(name, is_sought)

    def _on_listing(self, root: str) -> _OnListing:
        """`root` is where the program's search begins."""
        return partial(self._view.note_listing, own_kinds=self._view.kinds_written([root]))

    def _existing_files(self, paths: list[Any]) -> dict[str, ListedFile]:
        names = set(map(self._relative, paths))
        return self._view.existing_files(names) if len(names) > 1 else {}

    def _remove(self, path: Any, *, recursive: bool, listed: ListedFile | None = None) -> None:
        name = self._relative(path)
        self._binding.attempt.remove(name, recursive=recursive, listed=listed)

    def _relative(self, path: Any) -> str:
        """Call this before using the attempt, because the path may select a newer job."""
        if _is_from_duckdb(path):
            self._binding.note_use()
        return self._binding.attempt.paths.resolve(self._strip_protocol(path))


def _is_from_duckdb(path: Any) -> bool:
    return bool(os.fspath(path).startswith(f"{PROTOCOL}://"))


def _is_matched(pattern: re.Pattern[str], file: str) -> bool:
    """A pattern may also lead to a file by matching one of its directories."""
    return any(pattern.match(path) for path in (file, *parents(file)) if path)


def _translate(pattern: str) -> re.Pattern[str]:
    """Before fsspec 2023.12, a pattern counts as matching every path, so the check is stricter."""
    return re.compile(utils.glob_translate(pattern) if hasattr(utils, "glob_translate") else "")


def _details(name: str, entry: Entry) -> dict[str, Any]:
    kind = "directory" if entry.is_directory else "file"
    return {"name": name, "size": entry.size, "type": kind, "mtime": entry.modified}


def _raise_unless_absent(error: OSError) -> None:
    if not isinstance(error, FileNotFoundError):
        raise error
