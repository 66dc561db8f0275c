"""Commits or aborts a job, and keeps track of whether it is published."""

from __future__ import annotations

import logging
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Literal, NamedTuple

from commitbridge._base.unpublished import is_silent
from commitbridge._connection.client import JobClient
from commitbridge._errors import CommitbridgeError
from commitbridge._table.read_check import NamedReads
from commitbridge._table.unchecked import refusal
from commitbridge.v1.common_pb2 import TaskAttemptRef
from commitbridge.v1.job_service_pb2 import CommitJobResponse, SetupJobResponse

Outcome = Literal["published", "not published", "unknown"]

_REFUSALS = (
    *("DESTINATION_EXISTS", "DUPLICATE_KEY", "JOB_ABORTED"),
    *("KEY_IN_DOUBT", "PATH_OUTSIDE_DESTINATION", "STALE_READ", "WINNER_NOT_COMMITTED"),
)
"""After these errors of CommitJob, the protocol guarantees that no file is visible."""
_log = logging.getLogger("commitbridge")


class _Changes(NamedTuple):
    added: int
    """The published files whose names were free."""
    replaced: int
    """The published files that overwrote a file of the same name."""
    deleted: int
    """The old files that were deleted, without the replaced ones."""


class FileChanges(_Changes):
    """What a commit did to the files of its destination."""

    kept: int = 0
    """The files that appeared after the job's read, and stayed because of `keep_new_files`.

    It is not part of the tuple, because programs unpack and compare that.
    """


class Partition(NamedTuple):
    """A `name=value` directory that got data."""

    directory: str
    """Its URI, or its path on a disk."""
    values: dict[str, str | None]
    """The decoded values by column, from the outermost. Hive's default partition is None."""


class _Totals(NamedTuple):
    files: int
    bytes: int
    tasks: int


class Published(_Totals):
    """The numbers of files, bytes and tasks that a commit published.

    Its other attributes are not part of the tuple, because programs unpack and compare that.
    """

    changes: FileChanges | None = None
    paths: list[str] | None = None
    """The sorted URIs of the published files, or their paths on a disk.

    None if the daemon did not send the names, for example because they exceed 16 MiB.
    """
    partitions: list[Partition] | None = None
    """The partitions that got data. A repeated run has those of the first run.

    None if the daemon did not send them.
    """

    @property
    def already_committed(self) -> bool:
        """Whether another run with the same idempotency key was published instead of this one."""
        return isinstance(self, AlreadyCommitted)


class AlreadyCommitted(Published):
    """The result of a repeated run. Its numbers are 0."""


def _published(answer: CommitJobResponse, destination: str) -> Published:
    result = Published(answer.files, answer.bytes, answer.tasks)
    if answer.HasField("changes"):
        changes = answer.changes
        result.changes = FileChanges(changes.added, changes.replaced, changes.deleted)
        result.changes.kept = changes.kept
    if answer.HasField("published_paths"):
        base = _for_readers(destination)
        result.paths = sorted(f"{base}/{path}" for path in answer.published_paths.paths)
    result.partitions = _partitions(answer, destination)
    return result


def _for_readers(destination: str) -> str:
    return destination.removeprefix("file://").removeprefix("localhost")


def _partitions(
    answer: CommitJobResponse | SetupJobResponse, destination: str
) -> list[Partition] | None:
    if not answer.HasField("published_partitions"):
        return None
    return [
        Partition(
            f"{_for_readers(destination)}/{partition.directory}".removesuffix("/"),
            {it.column: it.value if it.HasField("value") else None for it in partition.values},
        )
        for partition in answer.published_partitions.partitions
    ]


def _nothing_published(partitions: list[Partition] | None) -> Published:
    result = AlreadyCommitted(0, 0, 0)
    result.changes, result.paths = FileChanges(0, 0, 0), []
    result.partitions = partitions
    return result


class Ending:
    """The calls that end a job, and what they have shown about its outcome."""

    def __init__(self, client: JobClient, token: str, destination: str) -> None:
        self.outcome: Outcome = "not published"
        self.committed_by: str | None = None
        """The token of another run with the same idempotency key, if that run was published."""
        self._client = client
        self._token = token
        self._destination = destination
        self._last_note = ""
        self._first_partitions: list[Partition] | None = None

    def mark_repeated(self, answer: CommitJobResponse | SetupJobResponse) -> None:
        self.outcome, self.committed_by = "published", answer.committed_by
        self._first_partitions = _partitions(answer, self._destination)
        _log.warning("%s", self._describe())

    def commit(
        self, winners: Sequence[TaskAttemptRef], reads: NamedReads | None, *, has_no_rows: bool
    ) -> Published:
        self._learn("unknown")
        try:
            answer = self._request_commit(winners, reads, has_no_rows)
        except CommitbridgeError as error:
            if error.reason in _REFUSALS:
                self._learn("not published")
            if error.reason == "STALE_READ" and reads is not None and reads.names_no_file:
                problem = "the job has read none of the files that it replaces"
                raise refusal(self._destination, problem, error.reason) from None
            if error.reason == "STALE_READ" and reads is not None and reads.covers_all:
                raise type(error)(
                    f"{error}. If that file is not new, check_reads=True has refused it because the"
                    " job replaces it without a read: read it through job.filesystem",
                    error.reason,
                ) from None
            if error.reason == "STALE_READ" and reads is not None and reads.has_listing:
                raise type(error)(
                    f"{error}. The read was a scan of Polars, or this process's last call of"
                    " commitbridge.files for that directory. If the job does not depend on it, pass"
                    " check_reads=False",
                    error.reason,
                ) from None
            raise
        if answer.already_committed:
            self.mark_repeated(answer)
            return _nothing_published(self._first_partitions)
        self._learn("published")
        return _published(answer, self._destination)

    def _request_commit(
        self, winners: Sequence[TaskAttemptRef], reads: NamedReads | None, has_no_rows: bool
    ) -> CommitJobResponse:
        if reads is None:
            return self._client.commit_job(winners, has_no_rows=has_no_rows)
        try:
            return self._client.commit_job_with_reads(
                *(winners, reads.directories, reads.free_paths),
                keep_new_files=reads.keeps_new_files,
                has_no_rows=has_no_rows,
            )
        except CommitbridgeError as error:
            if error.reason != "LIMIT_EXCEEDED":
                raise
            raise type(error)(
                f"cannot check what the job has read of {self._destination}: {error}. To commit"
                " without that check, pass check_reads=False",
                error.reason,
            ) from None

    def discard_repeated(self) -> Published:
        """Never commits: if the key expired first, an overwrite could empty the table."""
        try:
            self.abort(f"already committed by job {self.committed_by}")
        except CommitbridgeError as error:
            _log.warning("Job %s stays open until gc aborts it: %s", self._token, error)
        return _nothing_published(self._first_partitions)

    def abort(self, reason: str) -> bool:
        """Returns False if this job was published before."""
        try:
            is_published = self._client.abort_job(reason)
        except CommitbridgeError as error:
            if error.reason == "TABLE_DAMAGED":
                self._learn("unknown")
            raise
        self._learn("published" if is_published else "not published")
        return not is_published

    @contextmanager
    def explaining_errors(self) -> Iterator[None]:
        try:
            yield
        except BaseException as error:
            self.explain(error)
            raise

    def explain(self, error: BaseException) -> None:
        """Adds the outcome to a traceback. The exception keeps its type and its message."""
        outdated, self._last_note = self._last_note, self._describe()
        if sys.version_info >= (3, 11):
            notes = [note for note in getattr(error, "__notes__", ()) if note != outdated]
            with suppress(AttributeError):  # The exception may be a frozen dataclass.
                error.__notes__ = [*notes, self._last_note]
        if self.outcome == "not published" and (sys.version_info >= (3, 11) or is_silent(error)):
            return
        # A program that catches the exception shows no note, and assumes that the job has failed.
        _log.warning("%s", self._last_note)

    def _learn(self, outcome: Outcome) -> None:
        if self.outcome != "published":  # A published job is never rolled back.
            self.outcome = outcome

    def _describe(self) -> str:
        if self.committed_by is not None:
            return (
                f"Already committed: job {self.committed_by} has published to {self._destination}"
                " with the same idempotency key, so this run publishes nothing."
            )
        if self.outcome == "unknown":
            return (
                f"It is unknown whether job {self._token} is published to {self._destination}."
                " Unless it has an idempotency key, check with `commitbridge jobs show` before you"
                " run it again."
            )
        return f"Job {self._token} is {self.outcome} to {self._destination}."
