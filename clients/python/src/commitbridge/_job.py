"""A job: what is written in it appears when it is committed, all of it or nothing."""

from __future__ import annotations

import logging
import threading
import uuid
from collections.abc import Callable
from types import TracebackType
from typing import TYPE_CHECKING, Literal, NamedTuple, NoReturn

from commitbridge._attempt import TaskAttempt
from commitbridge._client import JobClient
from commitbridge._daemon import Daemon
from commitbridge._errors import CommitbridgeError
from commitbridge._file import OutputFile
from commitbridge._private import PrivateDaemon
from commitbridge._receipt import Receipt
from commitbridge._task import Task, task_name
from commitbridge.v1.common_pb2 import TaskAttemptRef
from commitbridge.v1.job_service_pb2 import (
    CONFLICT_MODE_APPEND,
    CONFLICT_MODE_FAIL,
    CONFLICT_MODE_REPLACE,
    CONFLICT_SCOPE_DESTINATION,
    CONFLICT_SCOPE_PARTITIONS,
    JobOptions,
    SetupJobRequest,
)

if TYPE_CHECKING:
    from commitbridge._filesystem import OutputFileSystem

PROTOCOL_VERSION = 1
_MODES = {
    "append": CONFLICT_MODE_APPEND,
    "fail": CONFLICT_MODE_FAIL,
    "replace": CONFLICT_MODE_REPLACE,
}
_SCOPES = {
    "destination": CONFLICT_SCOPE_DESTINATION,
    "partitions": CONFLICT_SCOPE_PARTITIONS,
}
_log = logging.getLogger("commitbridge")


class Published(NamedTuple):
    """What a commit made visible."""

    files: int
    bytes: int
    tasks: int


def job(
    destination: str,
    *,
    conflict_mode: Literal["append", "fail", "replace"] = "append",
    conflict_scope: Literal["destination", "partitions"] = "destination",
    success_marker: bool = True,
    publish_manifest: bool = False,
    daemon: Daemon | str | None = None,
    description: str = "",
) -> Job:
    """Begins a job, which a `with` block commits, or aborts on an exception.

    Args:
        destination: the directory that it writes into, as `s3://bucket/table`.
        conflict_mode: what the commit does with data that is there already. `append` leaves it, but
            for files of the same names; `fail` refuses to commit; `replace` deletes it.
        conflict_scope: where: in the whole destination, or only in the directories that the job
            writes files into.
        success_marker: whether `_SUCCESS` is written after the last file.
        publish_manifest: whether the commit replaces `_manifest.json` and a symlink manifest, by
            which readers see the old files or the new ones, never a mix.
        daemon: where it listens, as `127.0.0.1:7420`; by default what `COMMITBRIDGE_ENDPOINTS`
            says, and else a daemon of the job's own.
        description: for people who look at the running job.
    """
    for value, known in ((conflict_mode, _MODES), (conflict_scope, _SCOPES)):
        if value not in known:
            raise ValueError(f"{value!r} is none of {', '.join(known)}")
    if isinstance(daemon, str):
        daemon = Daemon(daemon)
    options = JobOptions(
        conflict_mode=_MODES[conflict_mode],
        conflict_scope=_SCOPES[conflict_scope],
        skip_success_marker=not success_marker,
        publish_manifest=publish_manifest,
    )
    destination = destination.rstrip("/")
    known_daemon = daemon or Daemon.from_environment()
    if known_daemon is not None:
        return Job(known_daemon, destination, options, description)
    own_daemon = PrivateDaemon(destination)
    try:
        return Job(own_daemon.daemon, destination, options, description, own_daemon.stop)
    except BaseException:
        own_daemon.stop()
        raise


class Job:
    """Begun by `commitbridge.job`. A `with` block commits it, or aborts it on an exception."""

    def __init__(
        self,
        daemon: Daemon,
        destination: str,
        options: JobOptions,
        description: str,
        on_exit: Callable[[], object] = lambda: None,
    ) -> None:
        """`on_exit`: called at the end of a `with` block."""
        self.destination = destination
        self.token = f"python-{uuid.uuid4()}"
        """Names the job in the daemon's logs and commands."""
        self.published: Published | None = None
        """Set by the commit."""
        self._on_exit = on_exit
        self._daemon = daemon
        self._client = JobClient(daemon, self.token, destination)
        self._receipts: dict[str, Receipt] = {}
        self._own: TaskAttempt | None = None
        self._lock = threading.Lock()
        self._has_ended = False
        self._check_daemon()
        self._client.setup_job(
            SetupJobRequest(
                setup_id=str(uuid.uuid4()),
                options=options,
                description=description,
                protocol_version=PROTOCOL_VERSION,
            )
        )

    def open(
        self, path: str, *, content_type: str = "", part_bytes: int | None = None
    ) -> OutputFile:
        """Opens a file for binary writing, as `TaskAttempt.open` does."""
        return self._own_attempt().open(path, content_type=content_type, part_bytes=part_bytes)

    @property
    def filesystem(self) -> OutputFileSystem:
        """The job as an fsspec filesystem, for what takes one: pandas, PyArrow and others."""
        return self._own_attempt().filesystem

    def task(self, number: int) -> Task:
        """Names a part of the work, which other processes may do; see `add`."""
        return Task(self._daemon, self.token, self.destination, task_name(number))

    def add(self, receipt: Receipt) -> None:
        """Takes the output of a task into the commit; without it, it is never published.

        Of several receipts of one task the last one counts.
        """
        if receipt.token != self.token:
            raise ValueError(f"the receipt is of job {receipt.token}, and this one is {self.token}")
        self._receipts[receipt.task] = receipt

    def commit(self) -> Published:
        """Publishes what was written here, and what `add` was given. It may be called again."""
        if self._own is not None:
            self.add(self._own.commit())
        winners = [
            TaskAttemptRef(
                task=receipt.task,
                attempt_number=receipt.attempt_number,
                attempt_id=receipt.attempt_id,
            )
            for receipt in self._receipts.values()
        ]
        answer = self._client.commit_job(winners)
        self._has_ended = True
        self.published = Published(answer.files, answer.bytes, answer.tasks)
        return self.published

    def abort(self, reason: str = "aborted by its program") -> bool:
        """Ends the job without output; False where it was published before, and so stays."""
        if self._own is not None:
            self._own.abort()
        is_published = self._client.abort_job(reason)
        self._has_ended = True
        return not is_published

    def __reduce__(self) -> NoReturn:
        raise TypeError("a job stays in its process: give job.task(number) to others")

    def __enter__(self) -> Job:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        try:
            self._end(error)
        finally:
            self._on_exit()

    def _end(self, error: BaseException | None) -> None:
        if error is not None:
            self._abort_after(error)
            return
        if self._has_ended:
            return
        try:
            self.commit()
        except BaseException as failure:
            is_aborted = self._abort_after(failure)
            if is_aborted or not isinstance(failure, CommitbridgeError):
                raise
            # Only its reply was lost: this one says what is published.
            self.commit()

    def _abort_after(self, error: BaseException) -> bool:
        """Whether nothing of the job is published, as far as anybody can tell."""
        try:
            return self.abort(f"{type(error).__name__}: {error}"[:250])
        except CommitbridgeError as failure:
            _log.error(
                "Job %s could not be aborted, and may be published in part: %s. End it by"
                " `commitbridge jobs commit %s` or `commitbridge jobs abort %s`",
                *(self.token, failure, self.token, self.token),
            )
            return True

    def _own_attempt(self) -> TaskAttempt:
        """Of the process that has the job."""
        with self._lock:
            if self._own is None:
                self._own = TaskAttempt(self._client, self.token, self.destination, "d-000000")
            return self._own

    def _check_daemon(self) -> None:
        info = self._client.server_info()
        if not info.min_protocol_version <= PROTOCOL_VERSION <= info.max_protocol_version:
            raise CommitbridgeError(
                f"the daemon {info.version} speaks protocol versions {info.min_protocol_version}"
                f" to {info.max_protocol_version}, this package {PROTOCOL_VERSION}: update the"
                " older one",
                "UNSUPPORTED",
            )
