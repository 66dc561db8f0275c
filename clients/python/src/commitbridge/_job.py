"""A job, whose files all appear when it is committed, or not at all."""

from __future__ import annotations

import logging
import os
import uuid
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import chain
from posixpath import dirname
from types import TracebackType
from typing import Any, Literal, NoReturn

from commitbridge._arguments.attributes import object_attributes
from commitbridge._arguments.destination import (
    is_plain_path,
    shared_daemon,
    spellings_of,
    uri_for_shared_daemon,
)
from commitbridge._arguments.paths import Paths, StrPath
from commitbridge._arguments.polars_options import as_fsspec_options
from commitbridge._arguments.protection import protection_of
from commitbridge._attempt import TaskAttempt
from commitbridge._base.concurrency import new_lock, require_ordinary_thread
from commitbridge._base.owner import Owner
from commitbridge._base.unpublished import exit_status, is_silent, report_exit, report_if_dropped
from commitbridge._connection.client import JobClient
from commitbridge._daemon import Daemon
from commitbridge._errors import CommitbridgeError
from commitbridge._file import OutputFile
from commitbridge._filesystem.hidden import hidden_file_error
from commitbridge._filesystem.opening import OpensFiles
from commitbridge._outcome import Ending, Outcome, Published
from commitbridge._private.daemon import lease
from commitbridge._private.root import find_root, refuse_private_settings
from commitbridge._receipt import Receipt
from commitbridge._secrets import hiding_secrets
from commitbridge._table.commit_checks import (
    SUMMARY,
    check_other_writers,
    check_receipts,
    warn_of_kept_summary,
)
from commitbridge._table.existing import Deletions, RemovableFiles
from commitbridge._table.listings import Listed, Listings, place_of, store_name
from commitbridge._table.overwrite import is_data_path, map_concurrently
from commitbridge._table.read_check import NamedReads, ReadCheck
from commitbridge._table.reads import Reads
from commitbridge._table.same_store import require_same_store
from commitbridge._table.unchecked import CHECKED_WAY
from commitbridge._task import Task, task_name
from commitbridge.v1.common_pb2 import TaskAttemptRef
from commitbridge.v1.job_service_pb2 import (
    CONFLICT_MODE_APPEND,
    CONFLICT_MODE_FAIL,
    CONFLICT_MODE_REPLACE,
    CONFLICT_SCOPE_DESTINATION,
    CONFLICT_SCOPE_NAMED_PARTITIONS,
    CONFLICT_SCOPE_PARTITIONS,
    JobOptions,
    SetupJobRequest,
)

PROTOCOL_VERSION = 4
"""A daemon drops the fields that it does not know, so it must have at least this version."""
MODES = {
    "append": CONFLICT_MODE_APPEND,
    "fail": CONFLICT_MODE_FAIL,
    "replace": CONFLICT_MODE_REPLACE,
    "overwrite": CONFLICT_MODE_REPLACE,
}
_SCOPES = {
    "destination": CONFLICT_SCOPE_DESTINATION,
    "partitions": CONFLICT_SCOPE_PARTITIONS,
}
_OWN_TASK = "d-000000"
_log = logging.getLogger("commitbridge")


@hiding_secrets
def job(
    destination: StrPath,
    *,
    conflict_mode: Literal["append", "fail", "replace", "overwrite"] | None = None,
    conflict_scope: Literal["destination", "partitions"] = "destination",
    replace_partitions: Sequence[str] | None = None,
    idempotency_key: str | None = None,
    success_marker: bool | Literal["json"] = True,
    publish_manifest: bool = False,
    daemon: Daemon | str | None = None,
    description: str = "",
    storage_options: Mapping[str, Any] | None = None,
    store: Mapping[str, Any] | None = None,
    staging: StrPath | None = None,
    ignore_other_writers: bool = False,
    check_reads: bool | None = None,
    keep_new_files: bool = False,
    content_type: str = "",
    content_encoding: str = "",
    cache_control: str = "",
    tags: Mapping[str, str] | None = None,
    metadata: Mapping[str, str] | None = None,
) -> Job:
    """Begins a job, which a `with` block commits, or aborts on an exception.

    Args:
        destination: a local directory, or an `s3://`, `gs://`, `abfs://` or `oss://` URI.
        conflict_mode: what the commit does with existing data. `append` keeps it, except for files
            with the same names. `fail` refuses to commit. `replace` or `overwrite` deletes it.
            The default appends too, but lets PyArrow refuse a directory that has data.
        conflict_scope: whether `conflict_mode` applies to the whole destination, or only to the
            directories that the job writes files into.
        replace_partitions: directories such as `day=1`. The job is then an overwrite of exactly
            these, also of those that get no file. A data file outside them fails the job.
        idempotency_key: names the work, such as `orders/2026-03-01`. Of all runs with this key and
            destination, only one is published. The others succeed with `already_committed`.
        success_marker: whether an empty `_SUCCESS` is written after the last file. With `"json"` it
            holds a summary of the job, which Polars mistakes for data.
        publish_manifest: whether the commit replaces `_manifest.json` and a symlink manifest.
            Readers that use a manifest see either the old files or the new ones, never a mix.
        daemon: the daemon to use, such as `127.0.0.1:7420`. The default is taken from
            `COMMITBRIDGE_ENDPOINTS`. If that is unset, or if the destination is a plain local
            path, the process starts a private daemon.
        description: free text that is shown to operators who inspect the job.
        storage_options: credentials and settings of the store, as for fsspec or Polars.
        store: any keys of `stores.NAME` for the private daemon, such as `{"client": "sdk"}`. They
            take precedence over `storage_options`.
        staging: where the private daemon keeps job state. The default is the nearest staging root
            above the destination. All writers of a table must use the same one.
        ignore_other_writers: whether to commit even if that deletes a file that was written during
            the job without Commitbridge. By default such a commit is refused.
        check_reads: whether the commit fails with `STALE_READ` if another writer has changed data
            that the job replaces, and has read through its filesystem or `commitbridge.files`. It
            does by default, except with `ignore_other_writers`. `True` also refuses to replace data
            that the job has not read. `False` also lets an overwrite look for the files it hides.
        keep_new_files: for a compaction. Files that appear in a directory after the job has read
            it stay, although the job removes that directory, and do not fail the commit.
        content_type: the Content-Type of each file that is opened without one.
        content_encoding: the Content-Encoding of every file. It does not change the bytes.
        cache_control: the Cache-Control of every file.
        tags: the object tags of every file.
        metadata: the user metadata of every file, without a prefix such as `x-amz-meta-`.
    """
    require_ordinary_thread("begin a job")
    expects_data = conflict_mode is not None or idempotency_key is not None
    if conflict_mode is None:
        conflict_mode = "append" if replace_partitions is None else "replace"
    for value, known in ((conflict_mode, MODES), (conflict_scope, _SCOPES)):
        if value not in known:
            raise ValueError(f"invalid option {value!r}: use one of {', '.join(known)}")
    if isinstance(replace_partitions, str):
        raise TypeError(f"replace_partitions must be a list: pass [{replace_partitions!r}]")
    scope = (
        _SCOPES[conflict_scope] if replace_partitions is None else CONFLICT_SCOPE_NAMED_PARTITIONS
    )
    requires_check, checks_looks = bool(check_reads), check_reads is not False
    if check_reads is None:
        check_reads = keep_new_files or not ignore_other_writers
    if keep_new_files and (conflict_mode != "append" or not check_reads):
        raise ValueError(
            "keep_new_files needs to know what the job reads, which rules out check_reads=False and"
            f' any conflict_mode but "append": {CHECKED_WAY}'
        )
    if requires_check and Deletions(MODES[conflict_mode], scope).replaces_all:
        raise ValueError(
            "check_reads=True is impossible in an overwrite of the whole destination, because"
            f" job.filesystem then hides the old files: {CHECKED_WAY}"
        )
    _require_text(
        idempotency_key=idempotency_key,
        description=description,
        content_type=content_type,
        content_encoding=content_encoding,
        cache_control=cache_control,
    )
    options = JobOptions(
        conflict_mode=MODES[conflict_mode],
        conflict_scope=scope,
        replace_partitions=replace_partitions,
        idempotency_key=idempotency_key,
        skip_success_marker=not success_marker,
        empty_success_marker=success_marker != "json",
        publish_manifest=publish_manifest,
        object_attributes=object_attributes(
            content_type, content_encoding, cache_control, tags, metadata
        ),
    )
    text = os.fspath(destination)
    storage_options = as_fsspec_options(text, storage_options)
    is_local = is_plain_path(text)
    daemon = shared_daemon(text, daemon)
    named_store = store_name(text, daemon, storage_options, store)
    release: Callable[[], object] = _nothing
    if daemon is None:
        uri, root = find_root(text, storage_options, staging, store)
        is_local = uri.startswith("file:")
        private = lease(root)
        daemon, release = private.daemon, private.release
    else:
        refuse_private_settings(daemon, staging, store)
        uri = uri_for_shared_daemon(text, storage_options)
        if (protection := protection_of(storage_options)) is not None:
            options.protection.CopyFrom(protection)
        require_same_store(daemon, uri, storage_options)
    try:
        return Job(
            *(daemon, uri, options, description, release),
            spellings=spellings_of(text) if is_local else (),
            storage_options=storage_options,
            ignore_other_writers=ignore_other_writers,
            check_reads=check_reads,
            checks_looks=checks_looks,
            requires_check=requires_check,
            keep_new_files=keep_new_files,
            expects_data=expects_data,
            named_store=named_store,
        )
    except BaseException:
        release()
        raise


def _require_text(**arguments: object) -> None:
    """Protobuf's own error names neither the argument nor its type."""
    for name, value in arguments.items():
        if not isinstance(value, str | bytes | None):
            raise TypeError(
                f"{name} must be a string, not a {type(value).__name__}: convert it with str()"
            )


def _nothing() -> None:
    pass


def _has_changes(tasks: set[str], own: TaskAttempt | None, deletions: Deletions) -> bool:
    has_written = own is not None and own.has_written
    return has_written or bool(tasks or deletions.files or deletions.directories)


class Job(OpensFiles):
    """Created by `commitbridge.job`. A `with` block commits it, or aborts it on an exception."""

    def __init__(
        self,
        daemon: Daemon,
        destination: str,
        options: JobOptions,
        description: str,
        on_exit: Callable[[], object] = _nothing,
        *,
        spellings: Sequence[str] = (),
        storage_options: Mapping[str, Any] | None = None,
        ignore_other_writers: bool = False,
        check_reads: bool = True,
        checks_looks: bool = True,
        requires_check: bool = False,
        keep_new_files: bool = False,
        expects_data: bool = False,
        named_store: str = "",
    ) -> None:
        """`on_exit` is called when the job has ended. It may be called more than once."""
        self.destination = destination
        self.token = f"python-{uuid.uuid4()}"
        """The job's ID in the daemon's logs and commands."""
        self.published: Published | None = None
        """What the commit published, or None before the commit."""
        self._on_exit = on_exit
        self._daemon = daemon
        self._client = JobClient(daemon, self.token, destination)
        self._requires_check = requires_check
        self._ending = Ending(self._client, self.token, destination)
        self._spellings = tuple(spellings)
        self._paths = Paths(destination, spellings)
        self._existing = RemovableFiles(self._client, destination, storage_options, options)
        self._existing.checks_reads = checks_looks
        self._existing.expects_data = expects_data
        if check_reads and options.conflict_mode != CONFLICT_MODE_FAIL:
            self._existing.reads = Reads(self._client)
        self._keeps_new_files = keep_new_files
        self._named_reads: NamedReads | None = None
        self._listings = Listings(destination, named_store)
        self._listed: Listed | None = None
        """A writer sets this if it knows of a later read than the process's listings."""
        self._before_tasks: set[OutputFile] | None = None
        """The job's own files that were complete when it created its first task."""
        self._missed: str | None = None
        """An old file that the overwrite has hidden from a task whose receipt was added."""
        # If new files are kept, the commit deletes no file of another writer.
        self._ignores_other_writers = ignore_other_writers or keep_new_files
        self._owner = Owner()
        self._tasks: set[str] = set()
        self._skipped: set[str] = set()
        self._receipts: dict[str, Receipt] = {}
        self._own: TaskAttempt | None = None
        self._lock = new_lock()
        self._is_sealed = False
        """Whether the daemon may already have decided the job. It would ignore later changes."""
        self._has_ended = False
        self._has_no_rows = False
        """A writer sets this if its files hold only a schema. They then do not use up the key."""
        self._cancel_warning: Callable[[], object] = _nothing
        self._check_daemon()
        answer = self._client.setup_job(
            SetupJobRequest(
                setup_id=str(uuid.uuid4()),
                options=options,
                description=description,
                protocol_version=PROTOCOL_VERSION,
                list_partitions=True,
            )
        )
        if answer.already_committed:
            self._ending.mark_repeated(answer)
            self._existing.is_repeated_run = True
        elif not ignore_other_writers:
            map_concurrently(self._existing.watch.add_directory, self._existing.deletions.replaced)

    @property
    def already_committed(self) -> bool:
        """Whether another run with the same idempotency key was published.

        If this is true at the start, the program can skip its work, because all writes are
        discarded. It can also become true at the commit.
        """
        return self._ending.committed_by is not None

    @property
    def outcome(self) -> Outcome:
        """Whether the work is published, by this run or by another one with its idempotency key."""
        return self._ending.outcome

    def task(self, number: int) -> Task:
        """Returns a task that another process can run. Pass the task's receipt to `add`."""
        task = Task(
            self._daemon,
            self.token,
            self.destination,
            task_name(number),
            self._spellings,
            self.already_committed,
            self._existing.checks_reads,
            self._existing.expects_data,
        )
        if self._owner.is_current:
            with self._lock:
                self._before_task_output()
                if self._missed is not None:  # This task may get what the other one has read.
                    raise hidden_file_error(self.destination, self._missed)
                if self._before_tasks is None:
                    self._before_tasks = {file for file in self._own_data() if file.is_written}
                self._existing.send_removals()
                self._tasks.add(task.name)
                self._expect_commit()
        return task

    def add(self, receipt: Receipt) -> None:
        """Includes a task's output in the commit. Output without a receipt is never published.

        If several receipts of one task are added, the last one is used.
        """
        self._owner.require()
        if receipt.token != self.token:
            raise ValueError(f"cannot add a receipt of job {receipt.token} to job {self.token}")
        with self._lock:
            if self._receipts.get(receipt.task) != receipt:
                self._before_task_output()
                self._receipts[receipt.task] = receipt
                self._missed = self._missed or receipt.missed

    def skip(self, task: Task) -> None:
        """Allows the job to commit without a receipt of this task."""
        self._owner.require()
        with self._lock:
            self._skipped.add(task.name)

    def commit(self) -> Published:
        """Publishes the job's own files and those of the receipts passed to `add`.

        It may be called again after an error. A job publishes once, and accepts no more output
        after that.
        """
        with self._ending.explaining_errors():
            return self._commit()

    def _commit(self) -> Published:
        require_ordinary_thread("commit a job")
        self._cancel_warning()
        self._owner.refuse_if_misused()
        with self._lock:
            if self.published is not None:
                return self.published
            if self._has_ended:
                raise CommitbridgeError(f"job {self.token} was aborted", "JOB_ABORTED")
            if self.already_committed:
                self._discard_output()
                return self._finish(self._ending.discard_repeated())
            if not self._is_sealed:
                self._prepare()
            receipts = [*self._receipts.values(), *([self._own.commit()] if self._own else [])]
        winners = [
            TaskAttemptRef(
                task=receipt.task,
                attempt_number=receipt.attempt_number,
                attempt_id=receipt.attempt_id,
            )
            for receipt in receipts
        ]
        exit_status.note_commit()
        try:
            published = self._ending.commit(
                winners, self._reads_with(receipts), has_no_rows=self._has_no_rows
            )
        except CommitbridgeError as error:
            if error.reason == "WINNER_NOT_COMMITTED":  # Nothing was decided.
                self._is_sealed = False
            raise
        is_empty = published.files == 0 and not published.already_committed
        if is_empty and self._existing.deletions.replaces_all:
            _log.warning("The job wrote no file, so the overwrite left %s empty", self.destination)
        if not published.already_committed:
            self._end_listings(published)
        return self._finish(published)

    def _end_listings(self, published: Published) -> None:
        """The next overwrite must not take this job for another writer."""
        deletions, start = self._existing.deletions, len(place_of(self.destination)) + 1
        paths = (place_of(uri)[start:] for uri in published.paths or ())
        changed = {dirname(path) for path in chain(paths, deletions.files) if is_data_path(path)}
        if published.paths is None:
            changed.add("")
        self._listings.end(changed | deletions.directories | deletions.replaced)

    def _own_data(self) -> set[OutputFile]:
        files = self._own.files if self._own else {}
        return {file for path, file in files.items() if is_data_path(path)}

    def _reads_with(self, receipts: Sequence[Receipt]) -> NamedReads | None:
        """Adds the names that the job has found free, unless it replaces those files anyway."""
        deletions = self._existing.deletions
        found = {path for receipt in receipts for path in receipt.free_paths}
        free = sorted(path for path in found if deletions.is_append and path not in deletions)
        if not free:
            return self._named_reads
        return (self._named_reads or NamedReads([], False))._replace(free_paths=free)

    def _finish(self, published: Published) -> Published:
        self.published = published
        self._has_ended = True
        self._on_exit()
        return published

    def abort(self, reason: str = "aborted by its program") -> bool:
        """Aborts the job. Returns False if it was already published, and its output is kept."""
        self._owner.require()
        if self._has_ended:
            return self.published is None
        self._discard_output()
        if not self._ending.abort(reason):
            return False
        self._has_ended = True
        self._on_exit()
        return True

    def _expect_commit(self) -> None:
        self._cancel_warning()
        if not self.already_committed:
            # This must not refer to the job, which would then never be collected.
            has_changes = partial(_has_changes, self._tasks, self._own, self._existing.deletions)
            self._cancel_warning = report_if_dropped(
                self, self._owner, self.token, self.destination, has_changes
            )
        if self._is_sealed:  # Another thread has aborted the job meanwhile.
            self._cancel_warning()

    def _discard_output(self) -> None:
        self._is_sealed = True
        self._cancel_warning()
        if self._own is not None:
            self._own.abort()

    def _prepare(self) -> None:
        """Runs the checks and seals the job. After a failed check, the program can try again."""
        self._existing.await_listings()
        deletions = self._existing.deletions
        if self._tasks:
            check_receipts(self._client, self._tasks, {*self._receipts, *self._skipped, _OWN_TASK})
        if self._missed is not None and self._own_data() - (self._before_tasks or set()):
            raise hidden_file_error(self.destination, self._missed)
        if not self._ignores_other_writers:
            check_other_writers(self._existing.watch, self.destination)
        if (reads := self._existing.reads) is not None:
            self._named_reads = ReadCheck(
                *(self._client, reads, deletions, self.destination),
                is_required=self._requires_check,
                keeps_new_files=self._keeps_new_files,
            ).named_reads(
                self._own.files if self._own else (),
                (self._listed or self._listings.listed()) if deletions.is_destructive else {},
                is_scan=self._listed is not None,
                has_tasks=bool(self._receipts),
            )
        if self._own is not None:
            paths = () if self._own.has_ended else self._own.files
            if SUMMARY not in paths and any(path.endswith(".parquet") for path in paths):
                warn_of_kept_summary(self._own.view.lookup, self.destination)
            self._own.seal()
        # The removals are stored first, so that no operator can publish the files without them.
        self._existing.send_removals()
        self._is_sealed = True

    def _before_task_output(self) -> None:
        self._require_open()
        if self._own is not None:
            self._own.before_write()

    def _require_open(self) -> None:
        if self._is_sealed:
            raise CommitbridgeError(
                f"job {self.token} has been committed or aborted, and takes no more output: commit"
                " once after the last write, or begin a new job for each batch"
            )

    def __reduce__(self) -> NoReturn:
        raise TypeError("cannot pickle a job: give job.task(number) to other processes instead")

    def __enter__(self) -> Job:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        # A forked child that exits unwinds through the `with` block of its parent.
        if not self._owner.is_current:
            return
        with self._ending.explaining_errors():
            try:
                self._end(error)
            finally:
                self._on_exit()
        if error is not None:
            self._ending.explain(error)

    def _end(self, error: BaseException | None) -> None:
        if error is not None:
            has_changes = _has_changes(self._tasks, self._own, self._existing.deletions)
            is_dropped = has_changes and not (self._is_sealed or self.already_committed)
            self._end_after(error)
            if is_dropped and is_silent(error):
                report_exit(f"job {self.token}", self.destination, error)
            return
        if self._has_ended:
            return
        try:
            self._commit()
        except BaseException as failure:
            self._end_after(failure)
            # Ctrl-C must stop the program, even if the job is published.
            if self.published is None or not isinstance(failure, CommitbridgeError):
                raise

    def _end_after(self, error: BaseException) -> None:
        """Aborts the job, or finishes a commit that can no longer be rolled back."""
        try:
            try:
                if self.abort(f"{type(error).__name__}: {error}"[:250]):
                    return
            except CommitbridgeError as refusal:
                if refusal.reason != "OVERWROTE_OBJECTS":
                    raise
            self._commit()
        except CommitbridgeError as failure:
            _log.error("Job %s could be neither aborted nor committed: %s", self.token, failure)

    def _attempt(self) -> TaskAttempt:
        self._owner.require()
        with self._lock:
            self._require_open()
            if self._own is None:
                self._own = TaskAttempt(
                    *(self._client, self.token, self.destination, _OWN_TASK),
                    paths=self._paths,
                    existing=self._existing,
                    owner=self._owner,
                )
                self._expect_commit()
            return self._own

    def _check_daemon(self) -> None:
        info = self._client.server_info()
        if info.max_protocol_version < PROTOCOL_VERSION:
            raise CommitbridgeError(
                f"cannot use the daemon {info.version}, because it is older than this package:"
                " upgrade the daemons first",
                "UNSUPPORTED",
            )
