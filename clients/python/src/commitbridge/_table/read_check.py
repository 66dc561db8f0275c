"""Decides whether a commit names the job's reads. The daemon compares them with the destination."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from posixpath import dirname, join
from typing import NamedTuple

from commitbridge._arguments.paths import parents
from commitbridge._connection.client import JobClient
from commitbridge._errors import CommitbridgeError
from commitbridge._table.existing import Deletions
from commitbridge._table.listings import Listed
from commitbridge._table.overwrite import has_rows, is_data_path, map_concurrently
from commitbridge._table.reads import DirectoryRead, Reads, Version
from commitbridge._table.unchecked import report_unchecked
from commitbridge.v1.job_service_pb2 import (
    READ_EXTENT_DIRECTORY,
    READ_EXTENT_NAMED_FILES,
    READ_EXTENT_TREE,
    ReadDirectory,
    ReadFile,
)

_FILES_PER_ENTRY = 256
"""With names of 1 KiB, an entry still fits into one message."""
_NAMED_IN_WARNING = 5


class NamedReads(NamedTuple):
    directories: list[ReadDirectory]
    keeps_new_files: bool
    names_no_file: bool = False
    """If so, the daemon refuses to delete any rows, because all files look new to it."""
    covers_all: bool = False
    """If so, old files in directories that the job has not read also look new to the daemon."""
    free_paths: Sequence[str] = ()
    has_listing: bool = False
    """Whether some of the reads were not made through the job."""


class ReadCheck:
    """What a job has read, next to what its commit replaces."""

    def __init__(
        self,
        client: JobClient,
        reads: Reads,
        deletions: Deletions,
        destination: str,
        *,
        is_required: bool,
        keeps_new_files: bool,
    ) -> None:
        self._client = client
        self._reads = reads
        self._read = reads.directories(with_empty=keeps_new_files)
        self._opened = reads.opened_paths()
        self._deletions = deletions
        self._destination = destination
        self._is_required = is_required
        self._keeps_new_files = keeps_new_files

    def named_reads(
        self, written: Collection[str], listed: Listed, *, is_scan: bool, has_tasks: bool
    ) -> NamedReads | None:
        """Returns None if the commit replaces no read file, unless the check is required.

        A commit with reads waits for other commits to its directories, which an append should not.

        Args:
            written: the paths of the job's own files.
            listed: what the program has listed without the job.
            is_scan: whether that is a writer's scan, which has read the files during the job.
            has_tasks: whether tasks have written more files. Their paths are unknown here.
        """
        self._refuse_vanished_files()
        if self._keeps_new_files:
            self._require_complete_reads()
            self._require_opened_files()
        partitions = self._deletions.partitions_of([*written, *(self._opened if has_tasks else ())])
        replaced = self._deletions.directories | self._deletions.replaced | partitions
        thinned = {*map(dirname, self._deletions.files)}
        # Tasks may replace any partition.
        may_replace = {""} if has_tasks and self._deletions.replaces_partitions else replaced
        losing_rows = {*map(dirname, filter(is_data_path, self._deletions.files))}
        covered = self._add_listing(listed, may_replace | losing_rows, is_scan=is_scan)
        by_name = {each for each in self._reads.read_by_name if not _is_within(each, covered)}
        rewritten = {each for each in by_name if each in thinned or _is_within(each, replaced)}
        for directory in by_name - rewritten:
            self._name_only_opened_files(directory)
        files = self._named_files()
        is_replaced = (
            bool(covered)
            or any(path in files for path in (*written, *self._deletions.files))
            or any(map(self._is_listed, thinned | replaced))
            or any(
                read.files and _is_within(directory, replaced)
                for directory, read in self._read.items()
            )
        )
        if not is_replaced and not (has_tasks and files):
            if not self._is_required:
                return None
            # The program may have read the replaced files without the job.
            whole = ReadDirectory(path="", extent=READ_EXTENT_TREE)
            return NamedReads([whole], False, names_no_file=True)
        if rewritten and not self._keeps_new_files:
            self._cover_reads_by_name(replaced, files)
        entries = [*_entries(self._covering_all() if self._is_required else self._read)]
        return NamedReads(
            entries, self._keeps_new_files, covers_all=self._is_required, has_listing=bool(covered)
        )

    def _add_listing(self, listed: Listed, replaced: set[str], *, is_scan: bool) -> set[str]:
        """Returns the directories for which the listing stands in for the job's own reads."""
        if not listed or self._is_required or self._keeps_new_files:
            return set()
        # The job's own listing of a directory is the later read.
        entries = {
            path: listed.get(path, None if listed[nearest] is None else {})
            for path in {*listed, *replaced, *self._read}
            if _is_within(path, replaced) and not _is_within(path, self._reads.trees)
            if (nearest := _nearest(path, listed)) is not None
        }
        if not is_scan and self._may_hold_only_copy(entries):
            return set()
        for path, sizes in entries.items():
            opened = self._read.get(path, DirectoryRead(READ_EXTENT_NAMED_FILES, [])).files
            files = [file for file in opened if join(path, file[0]) in self._opened]
            if sizes is None:
                self._read.setdefault(path, DirectoryRead(READ_EXTENT_NAMED_FILES, []))
                continue
            files += [(name, Version(size, "")) for name, size in sizes.items()]
            self._read[path] = DirectoryRead(READ_EXTENT_TREE, files)
        return {path for path, sizes in entries.items() if sizes is not None}

    def _may_hold_only_copy(self, entries: Listed) -> bool:
        """The program may have deleted listed files itself, so a refusal could lose their rows."""
        read = {path: sizes for path, sizes in entries.items() if sizes is not None}
        tops = [path for path in read if read.keys().isdisjoint(parents(path))]
        listings = map_concurrently(
            lambda top: [*self._client.list_files(top, recursive=True)], tops
        )
        now = {(it.path, it.size_bytes) for files in listings for it in files if has_rows("", it)}
        then = {
            (join(path, name), size) for path in read for name, size in read[path].items() if size
        }
        if then <= now:
            return False
        if new := [path for path, _ in now - then if _nearest(dirname(path), entries) in read]:
            problem = (
                f"{min(new)} is new since commitbridge.files listed the table, but listed files are"
                " gone, and the job may hold the only copy of their rows"
            )
            report_unchecked(self._destination, problem, is_required=False)
        return True

    def _covering_all(self) -> dict[str, DirectoryRead]:
        """The daemon then refuses to replace any file that the job has not named."""
        read = {"": DirectoryRead(READ_EXTENT_TREE, []), **self._read}
        return {
            path: each._replace(extent=READ_EXTENT_TREE) if is_data_path(path) else each
            for path, each in read.items()
        }

    def _named_files(self) -> set[str]:
        return {join(path, name) for path, read in self._read.items() for name, _ in read.files}

    def _name_only_opened_files(self, directory: str) -> None:
        """Only the job's own listing has shown the others, and the commit deletes none of them."""
        extent, files = self._read.get(directory, (None, []))
        if extent == READ_EXTENT_DIRECTORY:
            opened = [file for file in files if join(directory, file[0]) in self._opened]
            self._read[directory] = DirectoryRead(READ_EXTENT_NAMED_FILES, opened)

    def _cover_reads_by_name(self, replaced: set[str], named: set[str]) -> None:
        """The program has taken its names from elsewhere, such as `files`, at an unknown time.

        So each file that it has not opened may be an append that came after that time.
        """

        def is_unseen(path: str) -> bool:
            directory = dirname(path)
            if path in self._opened:
                return False
            if directory in self._reads.read_by_name:
                # The daemon refuses a file that has appeared since the job's own listing.
                return path in named or not self._is_listed(directory)
            return not self._is_in_listed_table(directory)

        def find_unseen(directory: str) -> list[str]:
            is_removed = directory in self._deletions.directories
            files = self._client.list_files(directory, recursive=is_removed)
            paths = (file.path for file in files if has_rows(directory, file))
            return list(islice(filter(is_unseen, paths), _NAMED_IN_WARNING + 1))

        unseen = {*filter(is_unseen, filter(is_data_path, self._deletions.files))}
        unseen.update(*map_concurrently(find_unseen, replaced))
        if unseen:
            names = ", ".join(sorted(unseen)[:_NAMED_IN_WARNING])
            more = " and more files" if len(unseen) > _NAMED_IN_WARNING else ""
            report_unchecked(
                self._destination,
                f"the job has opened files by name, and may delete {names}{more}, which it has not"
                " opened",
                is_required=self._is_required,
            )
            return
        # The job has opened all there is, so the daemon can refuse a file that appears from now on.
        places = {*replaced, *filter(is_data_path, self._reads.read_by_name)}
        for directory in [each for each in places if not self._is_in_listed_table(each)]:
            extent, files = self._read.get(directory, (None, []))
            if _is_within(directory, self._deletions.directories):
                self._read[directory] = DirectoryRead(READ_EXTENT_TREE, files)
            elif directory in replaced and extent != READ_EXTENT_TREE:
                self._read[directory] = DirectoryRead(READ_EXTENT_DIRECTORY, files)

    def _is_in_listed_table(self, directory: str) -> bool:
        """Whether the program's own listing has led it to read this directory, or to skip it."""
        nearest = _nearest(directory, self._read)
        if nearest is None or nearest in self._reads.read_by_name:
            return False
        return _is_within(nearest, self._reads.trees)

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
        """A listing shows no file that is gone, so the daemon would not see it as replaced."""
        for gone in sorted(self._reads.vanished):
            if self._would_have_removed(gone):
                raise CommitbridgeError(
                    f"{self._destination}/{gone} has been deleted since this job read the data that"
                    " it replaces, so the commit would bring back rows that another writer has"
                    " removed or moved. Nothing was published or deleted. Run the job again,"
                    " including its reads",
                    "STALE_READ",
                )

    def _would_have_removed(self, gone: str) -> bool:
        """Whether the listing that lacked this path may have chosen what the job removes."""

        def beside(paths: Iterable[str]) -> list[str]:
            return [path for path in paths if is_data_path(path) and dirname(gone) in parents(path)]

        def is_matched(path: str) -> bool:
            return any(pattern.match(path) for pattern in self._reads.patterns)

        files = beside(self._deletions.files)
        if not all(map(is_matched, files)):  # The program may have taken the names from `find`.
            return True
        if not files and not any(map(is_matched, beside(self._deletions.directories))):
            return False
        read = (path for path in self._opened if _is_within(path, {gone}))
        return any(is_matched(each) for path in read for each in (path, *parents(path)) if each)

    def _require_complete_reads(self) -> None:
        """In a place that the job has not read, the daemon cannot tell new files from old ones."""
        removed = self._deletions.directories
        files = filter(is_data_path, self._deletions.files - self._named_files())
        places = {
            *removed,
            *(path.rpartition("/")[0] for path in files),
            *(directory for directory in self._read if _is_within(directory, removed)),
        }
        for place in sorted(places):
            if is_data_path(place) and not self._is_in_tree(place):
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


def _nearest(path: str, directories: Collection[str]) -> str | None:
    return next((each for each in (path, *parents(path)) if each in directories), None)


def _is_within(path: str, directories: Collection[str]) -> bool:
    return _nearest(path, directories) is not None


def _entries(reads: Mapping[str, DirectoryRead]) -> Iterator[ReadDirectory]:
    for path, (extent, files) in reads.items():
        for start in range(0, max(len(files), 1), _FILES_PER_ENTRY):
            named = (
                ReadFile(name=name, size_bytes=size, etag=etag)
                for name, (size, etag) in files[start : start + _FILES_PER_ENTRY]
            )
            yield ReadDirectory(path=path, extent=extent, files=named)
