"""Decides whether a commit names the job's reads. The daemon compares them with the destination."""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from commitbridge._errors import CommitbridgeError
from commitbridge._existing import Deletions
from commitbridge._overwrite import is_data
from commitbridge._paths import parents
from commitbridge._reads import DirectoryRead, Reads
from commitbridge.v1.job_service_pb2 import (
    READ_EXTENT_DIRECTORY,
    READ_EXTENT_TREE,
    ReadDirectory,
    ReadFile,
)

_FILES_PER_ENTRY = 256
"""With names of 1 KiB, an entry still fits into one message."""
_log = logging.getLogger("commitbridge")


class NamedReads(NamedTuple):
    directories: list[ReadDirectory]
    keeps_new_files: bool


class ReadCheck:
    """What a job has read, next to what its commit replaces."""

    def __init__(
        self, reads: Reads, deletions: Deletions, destination: str, *, keeps_new_files: bool
    ) -> None:
        self._unlisted = reads.unlisted
        self._vanished = reads.vanished
        self._read = reads.directories(with_empty=keeps_new_files)
        self._files = {
            f"{directory}/{name}".removeprefix("/")
            for directory, read in self._read.items()
            for name, _ in read.files
        }
        self._opened = reads.opened_paths()
        self._deletions = deletions
        self._destination = destination
        self._keeps_new_files = keeps_new_files

    def named_reads(self, written: Collection[str], *, has_tasks: bool) -> NamedReads | None:
        """Returns None if the commit replaces nothing that the job has read.

        A commit with reads waits for other commits to its directories, which an append should not.

        Args:
            written: the paths of the job's own files.
            has_tasks: whether tasks have written more files. Their paths are unknown here.
        """
        self._refuse_vanished_files()
        if self._keeps_new_files:
            self._require_complete_reads()
            self._require_opened_files()
        replaced = {*self._deletions.directories}
        if self._deletions.replaces_partitions:
            replaced.update(path.rpartition("/")[0] for path in written)
        is_replaced = (
            any(path in self._files for path in (*written, *self._deletions.files))
            or any(self._is_listed(path.rpartition("/")[0]) for path in self._deletions.files)
            or any(map(self._is_listed, replaced))
            or any(
                read.files and _is_within(directory, replaced)
                for directory, read in self._read.items()
            )
        )
        if not is_replaced and not (has_tasks and self._files):
            return None
        self._warn_of_unlisted(replaced)
        return NamedReads([*_entries(self._read)], self._keeps_new_files)

    def _is_listed(self, directory: str) -> bool:
        """Whether the daemon would notice a new file in this directory."""
        own = self._read.get(directory)
        is_shallow = own is not None and own.extent == READ_EXTENT_DIRECTORY
        return is_shallow or self._is_in_tree(directory)

    def _is_in_tree(self, directory: str) -> bool:
        entries = (self._read.get(each) for each in (directory, *parents(directory)))
        nearest = next(filter(None, entries), None)
        return nearest is not None and nearest.extent == READ_EXTENT_TREE

    def _refuse_vanished_files(self) -> None:
        """A pattern matches no file that is gone, so the daemon would not see it as replaced."""
        for removed in filter(_is_data_path, self._deletions.files if self._vanished else ()):
            if gone := next(filter(None, map(self._vanished.get, parents(removed))), None):
                raise CommitbridgeError(
                    f"{self._destination}/{gone} has been deleted since this job read the data that"
                    " it replaces, so the commit would bring back rows that another writer has"
                    " removed or moved. Nothing was published or deleted. Run the job again,"
                    " including its reads",
                    "STALE_READ",
                )

    def _require_complete_reads(self) -> None:
        """In a place that the job has not read, the daemon cannot tell new files from old ones."""
        removed = self._deletions.directories
        files = filter(_is_data_path, self._deletions.files - self._files)
        places = {
            *removed,
            *(path.rpartition("/")[0] for path in files),
            *(directory for directory in self._read if _is_within(directory, removed)),
        }
        for place in sorted(places):
            if _is_data_path(place) and not self._is_in_tree(place):
                raise CommitbridgeError(
                    f"cannot keep the new files of {self._destination}/{place}, because the job"
                    " removes data there that it has not listed and then read through"
                    " job.filesystem: give the reader filesystem=job.filesystem, or remove only the"
                    " files that it has read and leave out keep_new_files"
                )

    def _require_opened_files(self) -> None:
        """A listed file that the job has not opened may be an append that its output lacks."""
        removed = self._deletions
        for directory, read in self._read.items():
            for name, version in read.files:
                path = f"{directory}/{name}".removeprefix("/")
                is_removed = path in removed.files or _is_within(path, removed.directories)
                if version.size and is_removed and path not in self._opened:
                    raise CommitbridgeError(
                        f"cannot keep the new files of {self._destination}, because the job removes"
                        f" {path}, which it has listed but not opened through job.filesystem: read"
                        " every listed file that way, or remove only the files that it has read"
                    )

    def _warn_of_unlisted(self, replaced: Collection[str]) -> None:
        for directory in sorted(self._unlisted):
            if _is_within(directory, replaced) and not self._is_listed(directory):
                _log.warning(
                    "The commit may delete files that were added to %s/%s after the job's read,"
                    " because their number is unknown: list it through job.filesystem before the"
                    " read",
                    *(self._destination, directory),
                )
                return


def _is_data_path(path: str) -> bool:
    return path == "" or all(map(is_data, path.split("/")))


def _is_within(path: str, directories: Collection[str]) -> bool:
    return any(each in directories for each in (path, *parents(path)))


def _entries(reads: Mapping[str, DirectoryRead]) -> Iterator[ReadDirectory]:
    for path, (extent, files) in reads.items():
        for start in range(0, max(len(files), 1), _FILES_PER_ENTRY):
            named = (
                ReadFile(name=name, size_bytes=size, etag=etag)
                for name, (size, etag) in files[start : start + _FILES_PER_ENTRY]
            )
            yield ReadDirectory(path=path, extent=extent, files=named)
