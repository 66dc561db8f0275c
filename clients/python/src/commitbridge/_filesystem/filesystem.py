"""A job's destination as an fsspec filesystem."""

from __future__ import annotations

import errno
import os
import re
import shutil
from collections.abc import Callable, Iterator
from contextvars import ContextVar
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
from commitbridge._filesystem.destination_checks import is_destination_check
from commitbridge._filesystem.duckdb import PROTOCOL, Binding, is_export_script
from commitbridge._filesystem.move import MovePlan
from commitbridge._filesystem.output import AttemptOutput
from commitbridge._filesystem.pyarrow import (
    forbids_replacing,
    is_checking_for_existing_data,
    is_emptying_directory,
    is_replacing_partitions,
    names_of_skipped_deletion,
)
from commitbridge._filesystem.view import Entry, Kind, Matches, View, error_of
from commitbridge._layers import parse_mode
from commitbridge._secrets import hiding_secrets
from commitbridge._table.overwrite import is_data
from commitbridge.v1.job_service_pb2 import ListedFile

_searched: ContextVar[list[str] | None] = ContextVar("searched", default=None)
"""The directories that a running `find` or `glob` has listed. Only its result is checked."""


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
            self._view.free_names.claim(name)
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
            raise error_of(errno.ENOENT, self._relative(path))
        return _details(self._strip_protocol(path), entry)

    def ls(self, path: Any, detail: bool = True, **kwargs: Any) -> list[Any]:
        name, spelled, view = self._relative(path), self._strip_protocol(path), self._view
        # Removing the listed files would keep those that another job commits before this one.
        if is_emptying_directory(self) and self._binding.attempt.empty_directory(
            name, in_background=is_replacing_partitions(self)
        ):
            return []
        if is_checking_for_existing_data(self):
            children = view.obstacles(name)
        elif _is_from_duckdb(path) and (view.is_repeated_run or view.names_partitions):
            # DuckDB would refuse or remove the files of the published run, or of other partitions.
            # For a read, it calls `glob` instead.
            children = view.own_children(name)
        else:
            children = view.children(name)
        shown = {entry.path for entry in children}
        if view.own_file(name) is None:
            self._check_listing(path, [name], lambda each: os.path.dirname(each) == name, shown)
        entry = Entry(name, True) if children else self._lookup(path)
        if entry is None:
            raise error_of(errno.ENOENT, name)
        if not entry.is_directory:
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
        return self._lookup(path) is not None

    def isdir(self, path: Any) -> bool:
        if is_checking_for_existing_data(self):  # A write must see all that was there at its start.
            self._view.recent_listing.expire()
        return (entry := self._lookup(path, "directory")) is not None and entry.is_directory

    def isfile(self, path: Any) -> bool:
        if path == f"{PROTOCOL}://":
            # This is DuckDB's first call. It would go on to create "commitbridge:/" on the disk.
            raise ValueError(f"write '{PROTOCOL}://.' to name the job's destination in DuckDB")
        return (entry := self._lookup(path, "file")) is not None and not entry.is_directory

    def walk(self, path: Any, *args: Any, **kwargs: Any) -> Iterator[Any]:
        yield from super().walk(path, *args, **{"on_error": _raise_unless_absent, **kwargs})

    def glob(self, path: Any, *args: Any, **kwargs: Any) -> Any:
        pattern = self._relative(path)  # This comes first, because it may select another job.
        search = partial(super().glob, os.fspath(path), *args, **kwargs)
        if not has_magic(pattern):
            return search()
        self._view.add_pattern(expression := _translate(pattern))
        return self._search(path, search, expression.match)

    def find(self, path: Any, maxdepth: int | None = None, *args: Any, **kwargs: Any) -> Any:
        root = self._relative(path)

        def matches(each: str) -> bool:
            return root in [each, *parents(each)][: None if maxdepth is None else maxdepth + 1]

        search = partial(super().find, path, maxdepth, *args, **kwargs)
        return self._search(path, search, matches)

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

    def _lookup(self, path: Any, kind: Kind = None) -> Entry | None:
        """`kind`: what the caller tests for. Another kind gives it the same answer as nothing."""
        name = self._relative(path)
        entry = self._view.lookup(name)
        if entry is None and _searched.get() is None and self._is_checked(path):
            self._view.check_missing(name, kind)
        return entry

    def _search(self, path: Any, search: Callable[[], Any], matches: Matches) -> Any:
        if _searched.get() is not None:
            return search()
        directories: list[str] = []
        token = _searched.set(directories)
        try:
            found = search()
        finally:
            _searched.reset(token)
        self._check_listing(path, directories, matches, set(map(self._relative, found)))
        return found

    def _check_listing(
        self, path: Any, directories: list[str], matches: Matches, shown: set[str]
    ) -> None:
        if (searched := _searched.get()) is not None:
            searched += directories
        elif self._is_checked(path):
            self._view.check_listing(directories, matches, shown)

    def _is_checked(self, path: Any) -> bool:
        is_duckdb = _is_from_duckdb(path) and self._binding.may_be_registered
        return not is_destination_check(is_duckdb=is_duckdb)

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


def _translate(pattern: str) -> re.Pattern[str]:
    """Before fsspec 2023.12, a pattern counts as matching every path, so the check is stricter."""
    return re.compile(utils.glob_translate(pattern) if hasattr(utils, "glob_translate") else "")


def _details(name: str, entry: Entry) -> dict[str, Any]:
    kind = "directory" if entry.is_directory else "file"
    return {"name": name, "size": entry.size, "type": kind, "mtime": entry.modified}


def _raise_unless_absent(error: OSError) -> None:
    if not isinstance(error, FileNotFoundError):
        raise error
