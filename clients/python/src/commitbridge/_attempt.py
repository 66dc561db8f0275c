"""A task attempt, which writes files and commits them together."""

from __future__ import annotations

import errno
import logging
import secrets
import shutil
import uuid
from collections import deque
from types import TracebackType
from typing import IO, Any, NoReturn

from commitbridge._arguments.paths import Paths
from commitbridge._base.concurrency import new_lock
from commitbridge._base.owner import Owner
from commitbridge._base.unpublished import is_silent, report_exit
from commitbridge._connection.client import JobClient
from commitbridge._errors import CommitbridgeError
from commitbridge._file import OutputFile
from commitbridge._filesystem.opening import OpensFiles
from commitbridge._filesystem.view import View, error_of
from commitbridge._layers import Compressor, TextOptions, for_reading, for_writing
from commitbridge._receipt import Receipt
from commitbridge._table.existing import ExistingFiles
from commitbridge._uploads.content import Content, InlineBudget
from commitbridge._uploads.copies import Copies
from commitbridge._uploads.upload import Upload
from commitbridge.v1.common_pb2 import ClosedFile, TaskAttemptRef
from commitbridge.v1.job_service_pb2 import ListedFile

_log = logging.getLogger("commitbridge")


class TaskAttempt(OpensFiles):
    """The output of one run of a task. A `with` block commits it, or aborts it on an exception.

    After its commit, the attempt has a `receipt`. Its files become visible only when the job
    commits with that receipt.
    """

    def __init__(
        self,
        client: JobClient,
        token: str,
        destination: str,
        task: str,
        *,
        paths: Paths | None = None,
        existing: ExistingFiles | None = None,
        owner: Owner | None = None,
    ) -> None:
        """The job's own attempt shares the job's `paths`, `existing` and `owner`."""
        # The number can be random. The daemon uses it to choose between attempts only if CommitJob
        # does not name the winners, and this client always names them.
        self._ref = TaskAttemptRef(
            task=task, attempt_number=secrets.randbelow(2**31), attempt_id=str(uuid.uuid4())
        )
        self._client = client.attempt(self._ref)
        self.token = token
        self.destination = destination
        self.paths = paths or Paths(destination)
        self.has_ended = False
        self._existing = existing or ExistingFiles(client, destination)
        self._view = View(self._existing)
        self._owner = owner or Owner()
        limits = self._client.setup_task()
        self._inline = InlineBudget(limits.max_inline_bytes, limits.max_inline_bytes_per_attempt)
        self._copies = Copies()
        self._unsettled: deque[OutputFile] = deque()
        self._lock = new_lock()
        self._sealed: list[ClosedFile] | None = None
        self._receipt: Receipt | None = None

    def _attempt(self) -> TaskAttempt:
        return self

    @property
    def view(self) -> View:
        self._owner.require()  # The commit would not learn what a forked child has read.
        self._require_running()
        return self._view

    def open_resolved(
        self,
        path: str,
        access: str,
        text: TextOptions | None,
        *,
        compressor: Compressor | None = None,
        content_type: str = "",
        part_bytes: int | None = None,
    ) -> IO[Any]:
        """Implements `open` for a path that is already relative to the destination."""
        if access == "r":
            return for_reading(self.view.read(path), compressor, text)
        self._owner.require()
        if path == "":
            raise error_of(errno.EISDIR, self.destination)
        is_lookup = access != "w" and not self.view.is_repeated_run
        exists = is_lookup and self.view.lookup(path) is not None
        if is_lookup and not exists:
            self.view.check_missing(path, "file")
        if exists and access == "x":
            raise error_of(errno.EEXIST, f"{self.destination}/{path}")
        if access == "x":
            self.view.free_names.claim(path)
        if exists and self.view.own_file(path) is None:
            with self.view.read(path) as old:
                file = self._create(path, content_type, part_bytes, "w")
                with file.breaking_on_error():
                    shutil.copyfileobj(old, file)
        else:
            file = self._create(path, content_type, part_bytes, access)
        return for_writing(file, compressor, text)

    def remove(self, path: str, *, recursive: bool, listed: ListedFile | None = None) -> None:
        self._owner.require()
        # Without the lock, a commit on another thread could seal the attempt between the checks of
        # this removal and its effect, and so miss the removal.
        with self._lock:
            self.before_write()
            self.view.remove(path, recursive=recursive, listed=listed)

    def empty_directory(self, path: str, *, in_background: bool = False) -> bool:
        self._owner.require()
        with self._lock:
            self.before_write()
            return self.view.empty_directory(path, in_background=in_background)

    def before_write(self) -> None:
        """Raises if the program has missed an old file, because the write may depend on that."""
        self._view.hidden.before_write()

    def _create(
        self, path: str, content_type: str, part_bytes: int | None, access: str
    ) -> OutputFile:
        uri = f"{self.destination}/{path}"
        with self._lock:
            old = self.view.own_file(path)
            self.before_write()
            if old is not None and access == "x":
                raise error_of(errno.EEXIST, uri)
            if old is not None:
                old.require_closed()
            self._raise_failure(but=old)
            upload = Upload(self._client, uri, content_type, part_bytes)
            new = OutputFile(Content(upload, content_type, self._inline, self._copies), self._owner)
            new.before_close = self._existing.await_listings
            if old is not None and access == "a":
                new.continue_after(old)
            self._view.add_file(path, new)
            self._unsettled.append(new)
        if old is not None:
            old.discard()
        return new

    def _require_running(self) -> None:
        if self.has_ended:
            raise CommitbridgeError(
                f"the job or task attempt for {self.destination} has ended: begin a new one, and"
                " use its open method or its filesystem"
            )

    def _raise_failure(self, but: OutputFile | None) -> None:
        """Raises if an earlier upload has failed, because the commit would fail too."""
        while self._unsettled and self._unsettled[0].is_settled:
            file = self._unsettled[0]
            if file.upload.failure is not None and not file.is_discarded and file is not but:
                raise file.upload.failure
            self._unsettled.popleft()

    @property
    def files(self) -> dict[str, OutputFile]:
        """The attempt's files by path, without the discarded ones."""
        return self._view.files

    @property
    def has_written(self) -> bool:
        return self._view.has_written

    @property
    def receipt(self) -> Receipt:
        if self._receipt is None:
            raise CommitbridgeError("the task attempt has no receipt yet: commit it first")
        return self._receipt

    def seal(self) -> list[ClosedFile]:
        """Waits until all files are uploaded. After that, no file can be added."""
        self._owner.refuse_if_misused()
        with self._lock:
            if self._sealed is None:
                if self.has_ended:
                    raise CommitbridgeError("cannot commit an aborted attempt: begin a new attempt")
                self._view.check_commit()
                files = self.files.values()
                for file in files:
                    file.require_closed()
                for file in files:
                    file.send_rest()
                self._sealed = [file.result() for file in files]
                self.has_ended = True
                self._copies.scratch.close()
            return self._sealed

    def commit(self) -> Receipt:
        """Waits until all files are uploaded, and records them with the daemon.

        Calling it again returns the same receipt.
        """
        if self._receipt is not None:
            return self._receipt
        answer = self._client.commit_task(self.seal())
        self._receipt = Receipt(
            token=self.token,
            task=self._ref.task,
            attempt_number=self._ref.attempt_number,
            attempt_id=self._ref.attempt_id,
            files=answer.files,
            bytes=answer.bytes,
            free_paths=tuple(self._view.free_names.among(self.files, self.token)),
            missed=self._view.hidden.missed,
        )
        return self._receipt

    def abort(self) -> None:
        """Discards all files. If the daemon is unreachable, it cleans up when the job ends."""
        is_aborted = self.has_ended and self._sealed is None
        if is_aborted or self._receipt is not None or not self._owner.is_current:
            return
        self.has_ended = True
        self._sealed = None
        self._copies.scratch.close()
        files = list(self.files.values())
        for file in files:
            file.abandon()
        for file in files:
            file.settle()
        pending = [file.upload.pending for file in files if file.upload.pending is not None]
        try:
            self._client.abort_task(pending)
        except CommitbridgeError as error:
            _log.warning(
                "Could not abort task %s. Its uploads are aborted when the job ends: %s",
                self._ref.task,
                error,
            )

    def __repr__(self) -> str:
        """fsspec and Dask tell filesystems apart by this text."""
        return f"<TaskAttempt {self._ref.attempt_id} of {self.token}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError(
            "cannot pickle a task attempt or its filesystem: send job.task(number) to the other"
            " process and call task.attempt() there. For Dask, use commitbridge.dask.to_parquet"
        )

    def __enter__(self) -> TaskAttempt:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        if error is not None:
            has_output = self._owner.is_current and not self.has_ended and self.has_written
            self.abort()
            if has_output and is_silent(error) and not self._existing.is_repeated_run:
                report_exit(f"task {self._ref.task}", self.destination, error)
            return
        try:
            self.commit()
        except BaseException:
            self.abort()
            raise
