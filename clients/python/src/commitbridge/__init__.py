"""Writes files to an object store or a disk so that either all of them appear or none do.

with commitbridge.job("s3://lake/events") as job:
    with job.open("day=1/part-0.parquet") as file:
        table.write_parquet(file)
"""

from commitbridge._attempt import TaskAttempt
from commitbridge._daemon import Daemon
from commitbridge._errors import (
    AccessDeniedError,
    CommitbridgeError,
    DaemonUnreachableError,
    DestinationExistsError,
    UploadError,
)
from commitbridge._file import OutputFile
from commitbridge._files import files
from commitbridge._job import Job, job
from commitbridge._layers import TextOutputFile
from commitbridge._outcome import FileChanges, Partition, Published
from commitbridge._task import Receipt, Task

__all__ = [
    "AccessDeniedError",
    "CommitbridgeError",
    "Daemon",
    "DaemonUnreachableError",
    "DestinationExistsError",
    "FileChanges",
    "Job",
    "OutputFile",
    "Partition",
    "Published",
    "Receipt",
    "Task",
    "TaskAttempt",
    "TextOutputFile",
    "UploadError",
    "files",
    "job",
]
