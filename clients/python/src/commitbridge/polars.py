"""Writes a Polars frame as Parquet files that are published together."""

from __future__ import annotations

import io
import string
import weakref
from collections import deque
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Literal
from urllib.parse import quote

import polars as pl

from commitbridge._arguments.paths import StrPath
from commitbridge._arguments.polars_options import as_fsspec_options
from commitbridge._file import OutputFile
from commitbridge._job import Job, job
from commitbridge._outcome import Published
from commitbridge._secrets import hiding_secrets
from commitbridge._writers.options import is_overwrite, refuse_read_options, split_options
from commitbridge._writers.polars_scans import listed_by

if TYPE_CHECKING:
    from typing_extensions import Buffer

_UNESCAPED = "".join(set(string.punctuation) - set("%/:="))
"""The punctuation that Polars keeps in the name of a partition."""
_MAX_SCHEMA_BYTES = 16 * 1024 * 1024
"""A larger file is assumed to have rows."""
_UNSUPPORTED = {
    "lazy": "the call runs a whole job: remove it",
    "credential_provider": "the daemon writes the files: pass storage_options or store instead",
    "sinked_paths_callback": "Polars does not know the paths: use the result's `paths` instead",
}


@hiding_secrets
def sink_parquet(
    frame: pl.LazyFrame | pl.DataFrame,
    destination: StrPath,
    *,
    partition_by: str | pl.Expr | Sequence[str | pl.Expr] | Mapping[str, pl.Expr] | None = None,
    include_key: bool | None = None,
    max_rows_per_file: int | None = None,
    approximate_bytes_per_file: int | Literal["auto"] | None = "auto",
    metadata: Any = None,
    object_metadata: Mapping[str, str] | None = None,
    **options: Any,
) -> Published:
    """Runs Polars' `sink_parquet` in a job, and commits the job.

    It appends by default, because each job has its own file names. If an earlier run with the same
    `idempotency_key` was published, nothing is computed.

    Args:
        frame: the rows to write. If it scans the table that the call overwrites, the call fails
            with `STALE_READ` rather than delete rows that the scan has missed.
        destination: a directory, such as `s3://lake/events`.
        partition_by: the `key` of `polars.PartitionBy`. Its values become directories.
        include_key: as in `polars.PartitionBy`.
        max_rows_per_file: as in `polars.PartitionBy`.
        approximate_bytes_per_file: as in `polars.PartitionBy`.
        metadata: the key-value metadata of each Parquet file, as in Polars.
        object_metadata: the argument `metadata` of `commitbridge.job`.
        options: arguments of `commitbridge.job`, such as `conflict_mode` and `conflict_scope`. All
            others are passed to Polars, such as `compression`.
    """
    for name, why in _UNSUPPORTED.items():
        if options.get(name) not in (None, False, "auto"):
            raise ValueError(f"{name} is not supported, because {why}")
    job_options, polars_options = split_options(options)
    if isinstance(partition_by, Sequence | Mapping) and len(partition_by) == 0:
        partition_by = None
    is_split = max_rows_per_file is not None or approximate_bytes_per_file not in ("auto", None)
    refuse_read_options(job_options)
    with job(destination, metadata=object_metadata, **job_options) as running:
        if running.already_committed:
            return running.commit()
        frame = frame.lazy()
        if is_overwrite(job_options) and running._existing.reads is not None:
            access = as_fsspec_options(running.destination, job_options.get("storage_options"))
            running._listed = listed_by(frame, running, access)
        files = _Files(running)
        target: Any
        if partition_by is None and not is_split:
            target = files.open("", 0)
        else:
            target = pl.PartitionBy(
                "",
                key=partition_by,
                include_key=include_key,
                max_rows_per_file=max_rows_per_file,
                approximate_bytes_per_file=approximate_bytes_per_file,
                file_path_provider=lambda file: files.open(
                    _directory(file.partition_keys), file.index_in_partition
                ),
            )
        try:
            frame.sink_parquet(target, metadata=metadata, **polars_options)
        finally:
            _handle_pending_signals()
        files.close_all()
        if job_options.get("idempotency_key") is not None:
            running._has_no_rows = files.hold_only_a_schema()
    assert running.published is not None
    return running.published


def _handle_pending_signals() -> None:
    """Python runs pending signal handlers when it enters a function, such as this one.

    On Ctrl-C, Polars raises KeyboardInterrupt itself and also leaves the signal pending. The
    second exception would otherwise end the job's `__exit__` at its start, and skip the abort.
    """


def _directory(keys: pl.DataFrame) -> str:
    """Spells a partition as Polars does. Polars does not tell a provider that name."""
    texts = ((column.name, column.cast(pl.String).item()) for column in keys.iter_columns())
    return "".join(
        f"{name}={'__HIVE_DEFAULT_PARTITION__' if text is None else quote(text, _UNESCAPED)}/"
        for name, text in texts
    )


class _Handle(io.RawIOBase):
    """What Polars gets instead of a file. Polars drops it after the last write, unclosed."""

    def __init__(self, file: OutputFile) -> None:
        self._file = file

    def writable(self) -> bool:
        return True

    def write(self, data: Buffer, /) -> int:
        return self._file.write(data)


class _Files:
    """Uploads each file once Polars has dropped it. If the sink fails, the whole job is aborted."""

    def __init__(self, running: Job) -> None:
        self._job = running
        self._open: dict[weakref.ref[_Handle], OutputFile] = {}
        self._dropped: deque[weakref.ref[_Handle]] = deque()
        self._has_uploaded = False

    def open(self, directory: str, number: int) -> _Handle:
        while dropped := self._next_dropped():
            dropped.close_for_library()
            self._has_uploaded = True
        unique = self._job.token.removeprefix("python-")
        file = self._job.open(f"./{directory}part-{number:06d}-{unique}.parquet")
        handle = _Handle(file)
        self._open[weakref.ref(handle, self._dropped.append)] = file
        return handle

    def close_all(self) -> None:
        for file in self._open.values():
            file.close_for_library()

    def hold_only_a_schema(self) -> bool:
        """Polars reports no number of rows. For an empty frame, it writes at most one file."""
        if self._has_uploaded or len(self._open) != 1:
            return False
        (file,) = self._open.values()
        if file.tell() > _MAX_SCHEMA_BYTES:
            return False
        try:
            with file.read_back() as content:
                return bool(pl.scan_parquet(content.read()).select(pl.len()).collect().item() == 0)
        except io.UnsupportedOperation:  # The temporary directory had no space for a copy.
            return False

    def _next_dropped(self) -> OutputFile | None:
        with suppress(IndexError):  # Polars opens files on several threads.
            return self._open.pop(self._dropped.popleft())
        return None
