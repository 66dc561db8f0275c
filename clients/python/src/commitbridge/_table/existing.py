"""The files that a destination already holds, and which of them the commit will delete."""

from __future__ import annotations

import io
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any, BinaryIO, cast

from commitbridge._arguments.paths import parents, split_uri
from commitbridge._base.concurrency import new_lock
from commitbridge._base.threads import Work
from commitbridge._connection.client import JobClient
from commitbridge._errors import CommitbridgeError, DestinationExistsError
from commitbridge._secrets import hiding_secrets
from commitbridge._table.lookups import files_among, first_entry
from commitbridge._table.overwrite import OverwriteWatch, Snapshot, is_overwritten, listing_threads
from commitbridge._table.reads import Reads, Version
from commitbridge._table.recent_listing import RecentListing
from commitbridge._table.same_store import READERS, open_store
from commitbridge.v1.job_service_pb2 import (
    CONFLICT_MODE_FAIL,
    CONFLICT_MODE_REPLACE,
    CONFLICT_SCOPE_DESTINATION,
    CONFLICT_SCOPE_PARTITIONS,
    ConflictMode,
    ConflictScope,
    JobOptions,
    ListedFile,
)


class Deletions:
    """What a job deletes. Paths are relative to its destination."""

    def __init__(self, mode: ConflictMode, scope: ConflictScope, named: Iterable[str] = ()) -> None:
        self.mode = mode
        self.is_append = mode not in (CONFLICT_MODE_REPLACE, CONFLICT_MODE_FAIL)
        self.replaces_all = mode == CONFLICT_MODE_REPLACE and scope == CONFLICT_SCOPE_DESTINATION
        self.replaces_partitions = (
            mode == CONFLICT_MODE_REPLACE and scope == CONFLICT_SCOPE_PARTITIONS
        )
        self.replaced = frozenset([""] if self.replaces_all else named)
        """The directories that the job replaces whatever it writes."""
        self.files: set[str] = set()
        self.directories: set[str] = set()

    @property
    def is_destructive(self) -> bool:
        return self.mode == CONFLICT_MODE_REPLACE or bool(self.files or self.directories)

    def partitions_of(self, written: Iterable[str]) -> set[str]:
        """The directories that are replaced because the job writes these files."""
        return {path.rpartition("/")[0] for path in written} if self.replaces_partitions else set()

    def __contains__(self, path: str) -> bool:
        return self.replaces(path) or self.is_removed(path)

    def replaces(self, path: str) -> bool:
        """Whether the job deletes the path whatever it writes or removes."""
        if not self.replaced:
            return False
        return is_overwritten(path) and not self.replaced.isdisjoint((path, *parents(path)))

    def is_removed(self, path: str) -> bool:
        """Whether the program itself has removed the path."""
        return path in self.files or not self.directories.isdisjoint((path, *parents(path)))


class _LocalReader(io.BufferedReader):
    def __del__(self) -> None:
        """Closes without a ResourceWarning, because PyArrow never closes the files it reads."""
        self.close()


class ExistingFiles:
    """The existing files as a task sees them. Listings use the daemon, and reads use the store."""

    def __init__(
        self, client: JobClient, destination: str, storage_options: Mapping[str, Any] | None = None
    ) -> None:
        self.is_repeated_run = False
        """Whether an earlier run was published. Its changes must not fail this run's writes."""
        self.is_on_disk = destination.startswith("file:")
        self.reads: Reads | None = None
        """None if the commit will not check what was read."""
        self.records_reads = True
        """False if only a writer of this package reads, and no rows."""
        self.checks_reads = True
        self.expects_data = False
        """Whether the program has said what a write onto existing data, or a rerun, should do."""
        self.destination = destination
        self._client = client
        self._storage_options = storage_options or {}
        self._deletions: Deletions | None = None

    @property
    def deletions(self) -> Deletions:
        # Up to Python 3.11, `functools.cached_property` has one lock for all jobs.
        if self._deletions is None:
            self._deletions = self._describe_deletions()
        return self._deletions

    def _describe_deletions(self) -> Deletions:
        answer = self._client.describe_deletions()
        deletions = Deletions(
            answer.conflict_mode, answer.conflict_scope, answer.replace_partitions
        )
        deletions.files.update(answer.files)
        deletions.directories.update(answer.directories)
        return deletions

    def prepare_removal(self, directory: str) -> Snapshot | None:
        """Lists a directory for `remove`. Returns None if this process cannot remove files."""
        return None

    def begin_removal(self, path: str) -> bool:
        """Removes a path, and lists it in the background. Returns False if it has done nothing."""
        return False

    def await_listings(self) -> None:
        """Waits for the listings that `begin_removal` has started.

        Closing a file calls this, and PyArrow closes its files before it returns. Otherwise a late
        listing could take a file that the program then writes without the job for an old one, and
        the commit would silently delete it.
        """

    def lookup(self, path: str, listed: ListedFile | None = None) -> ListedFile | None:
        """Returns the file or directory, unless it is absent or will be deleted."""
        return None if path in self.deletions else self.lookup_stored(path, listed)

    def lookup_stored(self, path: str, listed: ListedFile | None = None) -> ListedFile | None:
        found = listed or first_entry(self._client, path)
        return found if found is None or found.path == path else ListedFile(path=f"{path}/")

    def files_among(self, paths: set[str]) -> dict[str, ListedFile]:
        return files_among(self._client, {path for path in paths if path not in self.deletions})

    def children(self, directory: str) -> Iterator[ListedFile]:
        if directory in self.deletions:
            return
        entries = list(self._client.list_files(directory))
        if self.reads is not None:
            # This includes the files that the job has removed, which would otherwise count as new.
            self.reads.add_listing(directory, entries)
        for entry in entries:
            path = entry.path.removesuffix("/")
            if path != directory and path not in self.deletions:
                yield entry

    def list_all(self, path: str = "") -> Iterator[ListedFile]:
        """Lists all files at or below a path, including what the commit will delete."""
        return self._client.list_files(path, recursive=True)

    def new_listing(self, directory: str, max_pages: int) -> RecentListing:
        return RecentListing(partial(self._client.try_page, directory), max_pages)

    def read(self, file: ListedFile) -> BinaryIO:
        if self.reads is None or not self.records_reads:
            return self._open(file)
        self.reads.before_opening(file.path)
        reader = self._open(file)
        # The file may have changed since its lookup. s3fs knows which version it reads. With other
        # readers the commit names the earlier version, and fails.
        etag = getattr(reader, "details", {}).get("ETag") or file.etag
        self.reads.add_file(file.path, Version(file.size_bytes, etag))
        return reader

    @hiding_secrets
    def _open(self, file: ListedFile) -> BinaryIO:
        uri = f"{self.destination}/{file.path}"
        scheme, place = split_uri(uri) or ("file", uri)
        if scheme == "file":
            return _LocalReader(io.FileIO(place))
        try:
            store, name = open_store(uri, self._storage_options)
            reader = store.open(name, "rb")
        except ImportError as error:
            raise CommitbridgeError(
                f"cannot read the existing file {uri}: pip install {READERS[scheme]}"
            ) from error
        except OSError as error:
            if isinstance(error, FileNotFoundError):
                self._require_unchanged(file)
            # Change the error's type. fsspec treats FileNotFoundError as a missing file, and
            # silently skips such a file when it copies.
            raise CommitbridgeError(
                f"cannot read the existing file {uri}: {error!r}. Reads do not go through the"
                " daemon: give the job the storage_options of the store"
            ) from error
        if reader.size != file.size_bytes:
            reader.close()
            self._require_unchanged(file)
            raise CommitbridgeError(
                f"cannot read the existing file {uri}, because its size differs from what the"
                " daemon sees: check whether storage_options name another store"
            )
        return cast(BinaryIO, reader)

    def _require_unchanged(self, file: ListedFile) -> None:
        now = first_entry(self._client, file.path)
        if now is None or (now.path, now.etag) != (file.path, file.etag):
            raise CommitbridgeError(
                f"cannot read the existing file {self.destination}/{file.path}, because another"
                " writer has just replaced or deleted it: run the job again",
                "STALE_READ",
            )

    def remove(self, entry: ListedFile, snapshot: Snapshot | None = None) -> None:
        raise CommitbridgeError(
            f"a task cannot remove {self.destination}/{entry.path}, because it may run twice or"
            " fail: remove it through job.filesystem before calling job.task, or begin the job with"
            ' conflict_mode="replace"'
        )

    def remove_hidden(self, entry: ListedFile) -> None:
        """A task may remove what the overwrite deletes anyway. Only the task knows of that."""
        deletions = self.deletions
        paths = deletions.directories if entry.path.endswith("/") else deletions.files
        paths.add(entry.path.removesuffix("/"))


class RemovableFiles(ExistingFiles):
    """The existing files as the job's own process sees them. Only that process may remove files."""

    def __init__(
        self,
        client: JobClient,
        destination: str,
        storage_options: Mapping[str, Any] | None,
        options: JobOptions,
    ) -> None:
        super().__init__(client, destination, storage_options)
        self._deletions = Deletions(
            options.conflict_mode, options.conflict_scope, options.replace_partitions
        )
        self.watch = OverwriteWatch(client)
        self._has_unsent = False
        self._listings: dict[str, Work[Snapshot]] = {}
        self._threads = listing_threads()
        self._lock = new_lock()

    def begin_removal(self, path: str) -> bool:
        if self.deletions.mode == CONFLICT_MODE_FAIL or path in self.deletions:
            return False
        with self._lock:
            self._listings[path] = self._threads.submit(partial(self.watch.snapshot, path))
            self.deletions.directories.add(path)
        return True

    def await_listings(self) -> None:
        with self._lock:
            for path, listing in list(self._listings.items()):
                # A failed listing stays, so that the commit fails too.
                snapshot = listing.result()
                if snapshot.file is not None:
                    self.deletions.directories.discard(path)
                self.remove(snapshot.file or ListedFile(path=f"{path}/"), snapshot)
                del self._listings[path]

    def prepare_removal(self, directory: str) -> Snapshot | None:
        if self.deletions.mode == CONFLICT_MODE_FAIL:
            return None
        if directory in self.deletions:
            return Snapshot(file=None, versions=set())
        return self.watch.snapshot(directory)

    def remove(self, entry: ListedFile, snapshot: Snapshot | None = None) -> None:
        if self.deletions.mode == CONFLICT_MODE_FAIL:
            raise DestinationExistsError(
                f'cannot remove {self.destination}/{entry.path} with conflict_mode="fail": use'
                ' "append"',
                "DESTINATION_EXISTS",
            )
        with self._lock:
            self._has_unsent = True
            if entry.path.endswith("/"):
                self.watch.add_directory(entry.path[:-1], snapshot)
                self.deletions.directories.add(entry.path[:-1])
            else:
                self.watch.add_file(entry)
                self.deletions.files.add(entry.path)

    def remove_hidden(self, entry: ListedFile) -> None:
        self.remove(entry)

    def send_removals(self) -> None:
        """Makes the removals durable, so that tasks see them and no commit can skip them."""
        with self._lock:
            self.await_listings()
            if self._has_unsent:
                self._client.add_removals(self.deletions.files, self.deletions.directories)
                self._has_unsent = False
