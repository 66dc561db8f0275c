"""A task: a part of a job's work that can be sent to another process."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, replace

from commitbridge._arguments.paths import Paths
from commitbridge._attempt import TaskAttempt
from commitbridge._connection.client import JobClient
from commitbridge._daemon import Daemon
from commitbridge._errors import CommitbridgeError
from commitbridge._receipt import Receipt
from commitbridge._table.existing import ExistingFiles

__all__ = ["Receipt", "Task"]


@dataclass(frozen=True)
class Task:
    """Identifies a task of a job. It may be pickled or sent as text, and may run many times."""

    daemon: Daemon
    token: str
    """The job's token."""
    destination: str
    name: str
    spellings: tuple[str, ...] = ()
    """Other paths that name a local destination, as in the job."""
    already_committed: bool = False
    """Whether the job is a repeated run, which discards the output of its tasks."""
    check_reads: bool = True
    """The job's setting."""
    expects_data: bool = False
    """Whether the job has an idempotency key or names its conflict mode."""

    def attempt(self) -> TaskAttempt:
        """Begins an attempt of the task. Its files are kept separate from other attempts' files."""
        client = JobClient(self.daemon, self.token, self.destination)
        paths = Paths(self.destination, self.spellings)
        existing = ExistingFiles(client, self.destination)
        existing.is_repeated_run = self.already_committed
        existing.checks_reads = self.check_reads
        existing.expects_data = self.expects_data
        return TaskAttempt(
            client, self.token, self.destination, self.name, paths=paths, existing=existing
        )

    def sibling(self, number: int) -> Task:
        """Returns another task of the same job, equal to the result of `Job.task(number)`."""
        return replace(self, name=task_name(number))

    def to_text(self) -> str:
        return json.dumps(asdict(self))

    @staticmethod
    def from_text(text: str) -> Task:
        fields = json.loads(text)
        # A task from a job in Go or Rust has only the required fields.
        if not fields.keys() <= Task.__annotations__.keys():
            raise CommitbridgeError(
                "cannot run the task, because it comes from another release of commitbridge:"
                " install the same release for the job and its workers"
            )
        fields["spellings"] = tuple(fields.get("spellings", ()))
        return Task(**{**fields, "daemon": Daemon(**fields["daemon"])})


def task_name(number: int) -> str:
    if not 0 <= number < 10**10:
        raise ValueError(f"a task number must be from 0 to {10**10 - 1}, not {number}")
    return f"m-{number:06d}"
