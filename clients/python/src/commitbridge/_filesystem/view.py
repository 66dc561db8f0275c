"""A destination as it will be after the commit."""

from __future__ import annotations

import errno
import os
import re
from collections.abc import Callable, Iterable
from datetime import datetime, timezone
from typing import BinaryIO, Literal, NamedTuple

from commitbridge._arguments.paths import parents
from commitbridge._base.concurrency import new_lock
from commitbridge._file import OutputFile
from commitbridge._filesystem.free_names import FreeNames
from commitbridge._filesystem.hidden import HiddenFiles, IsMissed
from commitbridge._table.existing import ExistingFiles
from commitbridge._table.overwrite import is_data, is_data_path, is_overwritten
from commitbridge.v1.job_service_pb2 import ListedFile

Kind = Literal["file", "directory"] | None
Matches = Callable[[str], object]
"""Whether a listing shows this file or directory if it exists."""


class Entry(NamedTuple):
    path: str
    is_directory: bool
    size: int = 0
    modified: datetime | None = None


class View:
    """The existing files, plus the writes of one task attempt, minus the job's deletions.

    Paths are relative to the destination. As on a disk, a directory outlasts its last file.
    """

    def __init__(self, existing: ExistingFiles) -> None:
        self.recent_listing = existing.new_listing("", max_pages=1)
        self.hidden = HiddenFiles(existing, self.recent_listing)
        self.free_names = FreeNames()
        self._existing = existing
        self._files: dict[str, OutputFile] = {}
        self._directories: dict[str, set[str]] = {"": set()}
        """The paths directly in each directory that the attempt has made or written to."""
        self._partitions: set[str] = set()
        self._shallow = {""}
        """Directories that hold other partitions. The daemon replaces only their own files."""
        self._dropped_directories: set[str] = set()
        self._emptied: set[str] = set()
        """The directories that PyArrow has emptied among those that the job replaces."""
        self._seen_output: set[OutputFile] | None = None
        """The attempt's files when the program saw some of them, and missed an old file."""
        self._lock = new_lock()

    @property
    def files(self) -> dict[str, OutputFile]:
        with self._lock:
            return {path: file for path, file in self._files.items() if not file.is_discarded}

    @property
    def has_written(self) -> bool:
        """Counts discarded files too, because an exception discards the file that it interrupts."""
        return bool(self._files)

    @property
    def is_repeated_run(self) -> bool:
        return self._existing.is_repeated_run

    @property
    def names_partitions(self) -> bool:
        deletions = self._existing.deletions
        return bool(deletions.replaced) and not deletions.replaces_all

    @property
    def _lists_no_existing_file(self) -> bool:
        """Before its first write, a job that replaces partitions has not shown which ones.

        A program that removes or skips what it lists would otherwise act on all partitions.
        """
        return self._existing.deletions.replaces_partitions and not self._partitions

    def check_missing(self, path: str, kind: Kind = None) -> None:
        """The program has not found this path. Raises if the overwrite hides it."""

        def is_missed(old: str) -> bool:
            return kind in (None, "file" if old == path else "directory")

        # A listing begins with the file that has the path itself.
        limit = 1 if kind == "file" else None
        if self._hides(path) and (old := self._find_hidden(path, is_missed, limit)) is not None:
            raise self.hidden.refusal(old)

    def check_listing(self, directories: list[str], matches: Matches, shown: set[str]) -> None:
        """The program has searched these directories for paths that match, and has got `shown`.

        If it has missed an old file, this raises, unless the program has seen its finished output.
        It may then be counting that output, so only a later write is refused.
        """
        if self.hidden.missed is not None and self._shows_output(shown):
            return

        def is_missed(old: str) -> bool:
            paths = () if self.own_file(old) else (old, *parents(old))
            is_sought = any(path and path not in shown and matches(path) for path in paths)
            return is_sought and (self._lists_no_existing_file or self._hides(old))

        hiding = set(filter(self._hides_files_in, directories))
        for directory in sorted(each for each in hiding if hiding.isdisjoint(parents(each))):
            if (old := self._find_hidden(directory, is_missed)) is None:
                continue
            files = set(self.files.values())
            # An open file has its last write still to come.
            if not (self._shows_output(shown) and all(file.is_written for file in files)):
                raise self.hidden.refusal(old)
            self.hidden.missed, self._seen_output = old, files
            return

    def check_commit(self) -> None:
        self.hidden.before_commit()
        if self._seen_output not in (None, set(self.files.values())):  # A file was discarded.
            self.hidden.before_write()

    @property
    def _notes_free_names(self) -> bool:
        return self._existing.checks_reads and self._existing.deletions.is_append

    def _note_missing(self, path: str) -> None:
        if self._notes_free_names:
            self.free_names.note_missing(path)

    def _find_hidden(self, place: str, is_missed: IsMissed, limit: int | None = None) -> str | None:
        def is_removed(path: str) -> bool:
            is_emptied = not self._emptied.isdisjoint((path, *parents(path)))
            return is_emptied or self._existing.deletions.is_removed(path)

        if not self._existing.checks_reads or self.is_repeated_run or is_removed(place):
            return None
        return self.hidden.find(place, lambda old: is_missed(old) and not is_removed(old), limit)

    def _shows_output(self, shown: Iterable[str]) -> bool:
        """Whether one of the paths is a data file of the attempt, or a directory above one."""
        with self._lock:
            return any(
                self.own_file(path) or self._shows_output(self._directories.get(path, ()))
                for path in filter(is_data_path, shown)
            )

    def _hides_files_in(self, directory: str) -> bool:
        inside = f"{directory}/*".removeprefix("/")
        if self._lists_no_existing_file or self._hides(inside) or self._hides(directory):
            return True
        return any(directory in parents(each) for each in self._existing.deletions.replaced)

    def _hides(self, path: str) -> bool:
        if self._existing.deletions.replaced:
            return self._existing.deletions.replaces(path)
        return not self._is_kept(Entry(path, False))

    def add_pattern(self, pattern: re.Pattern[str]) -> None:
        if self._existing.reads is not None:
            self._existing.reads.patterns.add(pattern)

    def own_file(self, path: str) -> OutputFile | None:
        file = self._files.get(path)
        return None if file is None or file.is_discarded else file

    def add_file(self, path: str, file: OutputFile) -> None:
        with self._lock:
            self._files[path] = file
            if is_data_path(path):
                directory = path.rpartition("/")[0]
                self._partitions.add(directory)
                self._shallow.update(parents(directory[: directory.rfind("=") + 1]))
            self._link(path)

    def add_directory(self, path: str) -> None:
        """Publishes nothing: a directory is created with its first file."""
        with self._lock:
            self._directories.setdefault(path, set())
            self._link(path)

    def lookup(self, path: str) -> Entry | None:
        own = self._own_entry(path)
        existing = None if own is not None else self._lookup_existing(path)
        if own is None and existing is None:
            self._note_missing(path)
        return own if existing is None else _entry(existing)

    def has_kept_file(self, path: str) -> bool:
        """Whether a write to `path` would replace a file that the job's conflict mode keeps."""
        is_replaced = self._existing.deletions.replaces_partitions or self.is_repeated_run
        if is_replaced or path in self._existing.deletions:
            return False
        # A disk may know a file under names that no listing shows, such as in another case.
        may_exist = self._existing.is_on_disk or self.recent_listing.may_have(path)
        return may_exist and self._lookup_existing(path) is not None

    def require(self, path: str) -> Entry:
        entry = self.lookup(path)
        if entry is None:
            self.check_missing(path)
            raise error_of(errno.ENOENT, path)
        return entry

    def children(self, directory: str) -> list[Entry]:
        existing = () if self._lists_no_existing_file else self._existing.children(directory)
        found = {entry.path: entry for entry in map(_entry, existing) if self._is_kept(entry)}
        found.update({entry.path: entry for entry in self.own_children(directory)})
        if self._notes_free_names:
            self.free_names.note_listing(directory, found)
        return [found[path] for path in sorted(found)]

    def obstacles(self, directory: str) -> list[Entry]:
        """What PyArrow's default mode must see. It refuses a directory that has any entry."""
        if self._existing.expects_data or not self._existing.deletions.is_append:
            return self.own_children(directory)
        # A plain directory would have no `_SUCCESS` and no job state.
        data = [each for each in self.children(directory) if is_data(os.path.basename(each.path))]
        return data or self.own_children(directory)

    def own_children(self, directory: str) -> list[Entry]:
        with self._lock:
            own = map(self._own_entry, self._directories.get(directory, ()))
            return [entry for entry in own if entry is not None]

    def read(self, path: str) -> BinaryIO:
        own = self.own_file(path)
        if own is not None:
            return own.read_back()
        existing = self._lookup_existing(path)
        if path in self._directories or (existing is not None and existing.path != path):
            raise error_of(errno.EISDIR, path)
        if existing is None:
            self._note_missing(path)
            self.check_missing(path, "file")
            raise error_of(errno.ENOENT, path)
        return self._existing.read(existing)

    def existing_files(self, paths: set[str]) -> dict[str, ListedFile]:
        """Looks up many paths at once, for `remove`. Directories are left out."""
        return {} if self.is_repeated_run else self._existing.files_among(paths)

    def remove(self, path: str, *, recursive: bool, listed: ListedFile | None = None) -> None:
        """`listed` saves the request for an existing file."""
        own = self.own_file(path)
        if own is not None and own.failure is not None:
            # Removing a failed write only discards that write. The existing file that it would have
            # replaced is kept.
            own.discard()
            return
        if self.is_repeated_run:
            self._remove_own(path)
            return
        existing = self._lookup_existing(path, listed)
        is_removed = self._existing.deletions.is_removed(path)
        if is_hidden := existing is None and self._hides(path) and not is_removed:
            existing = self._existing.lookup_stored(path, listed)
        is_directory = path in self._directories or (existing is not None and existing.path != path)
        if own is None and existing is None and not is_directory:
            raise error_of(errno.ENOENT, path)
        if own is None and is_directory and not recursive:
            raise error_of(errno.EISDIR, path)
        if existing is not None:
            (self._existing.remove_hidden if is_hidden else self._existing.remove)(existing)
            if is_hidden or self._lists_no_existing_file:
                # The directory is hidden too, and may have no old file left that causes a refusal.
                self.add_directory(path.rpartition("/")[0])
        self._remove_own(path)

    def empty_directory(self, path: str, *, in_background: bool = False) -> bool:
        """Deletes whatever the directory holds at the commit. Returns false if it cannot."""
        if self._existing.deletions.replaced:
            self._emptied.add(path)
        is_begun = in_background and not self.own_file(path) and self._existing.begin_removal(path)
        if not is_begun and not self._remove_existing_directory(path):
            return False
        self._remove_own(path)
        self.add_directory(path)
        return True

    def _remove_existing_directory(self, path: str) -> bool:
        snapshot = self._existing.prepare_removal(path)
        if snapshot is None:
            return False
        own = self._own_entry(path)
        is_kept_file = snapshot.file is not None and self._is_kept(Entry(path, False))
        if is_kept_file if own is None else not own.is_directory:
            return False
        if path not in self._existing.deletions:
            self._existing.remove(ListedFile(path=f"{path}/"), snapshot)
        return True

    def remove_empty_directory(self, path: str) -> None:
        """Deletes nothing at the commit, because another job may have files there by then."""
        if not self.require(path).is_directory:
            raise error_of(errno.ENOTDIR, path)
        if self.children(path):
            raise error_of(errno.ENOTEMPTY, path)
        self.check_listing([path], lambda each: path in parents(each), set())
        self._remove_own(path)
        self._dropped_directories.add(path)

    def _remove_own(self, path: str) -> None:
        with self._lock:
            children = self._directories.pop(path, set())
            self._directories.setdefault("", set())
        for child in children:
            self._remove_own(child)
        if (file := self.own_file(path)) is not None:
            file.discard()

    def _link(self, path: str) -> None:
        for parent in parents(path):
            self._directories.setdefault(parent, set()).add(path)
            path = parent

    def _own_entry(self, path: str) -> Entry | None:
        file = self.own_file(path)
        if file is not None:
            return Entry(path, False, file.tell(), file.created)
        return Entry(path, True) if path in self._directories else None

    def _lookup_existing(self, path: str, listed: ListedFile | None = None) -> ListedFile | None:
        found = self._existing.lookup(path, listed)
        return found if found is not None and self._is_kept(_entry(found)) else None

    def _is_kept(self, entry: Entry) -> bool:
        """Whether an existing entry survives the replacement of partitions, and `rmdir`."""
        if entry.is_directory and entry.path in self._dropped_directories:
            return False
        if not (self._existing.deletions.replaces_partitions and is_overwritten(entry.path)):
            return True
        if not entry.is_directory and entry.path.rpartition("/")[0] in self._partitions:
            return False
        return all(p in self._shallow or p not in self._partitions for p in parents(entry.path))


def _entry(listed: ListedFile) -> Entry:
    if listed.path.endswith("/"):
        return Entry(listed.path[:-1], True)
    return Entry(listed.path, False, listed.size_bytes, listed.modify_time.ToDatetime(timezone.utc))


def error_of(number: int, path: str) -> OSError:
    """The exception that the operating system would raise, such as FileNotFoundError."""
    return OSError(number, os.strerror(number), path)
