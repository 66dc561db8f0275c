"""Writes a Ray dataset as Parquet files that are published together."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

import pyarrow as pa
from ray.data import Datasink
from ray.data.block import BlockAccessor

from commitbridge._arguments.paths import StrPath
from commitbridge._job import Job, job
from commitbridge._outcome import Outcome, Published
from commitbridge._receipt import Receipt
from commitbridge._secrets import hiding_secrets
from commitbridge._table.commit_checks import warn_of_kept_summary
from commitbridge._task import Task
from commitbridge._writers.options import is_overwrite, refuse_read_options, split_options
from commitbridge._writers.parquet import DATASET_OPTIONS, set_mode, write_table

if TYPE_CHECKING:
    from ray.data.block import Block
    from ray.data.datasource import WriteResult

_MODES = {"append": "append", "overwrite": "replace", "error": "fail", "create": "fail"}
_SINK_OPTIONS = {
    *("arrow_parquet_args_fn", "filename_provider", "max_rows_per_file", "min_bytes_per_file"),
    "try_create_dir",
}
_RAY_OPTIONS = {*_SINK_OPTIONS, "partitioning_flavor", "schema"}
"""These select Ray's own writer. It is not the default, because it is private to Ray."""


class ParquetDatasink(Datasink):  # type: ignore[misc]  # Ray has no types
    """A sink for `dataset.write_datasink` that runs the whole write as one job.

    The output of each task is published once, even if Ray runs the task several times.
    """

    @hiding_secrets
    def __init__(
        self,
        destination: StrPath,
        *,
        partition_cols: Sequence[str] | None = (),
        min_rows_per_file: int | None = None,
        mode: str | None = None,
        **options: Any,
    ) -> None:
        """Stores the settings. The job begins when Ray starts the write.

        Args:
            destination: a directory, such as `s3://lake/events`.
            partition_cols: columns whose values become directories, such as `day=1`.
            min_rows_per_file: the minimum number of rows per task. By default Ray decides.
            mode: Ray's name for the conflict mode: `append`, `overwrite` or `error`.
            options: arguments of `commitbridge.job`, such as `conflict_mode`, of Ray's
                `write_parquet`, such as `max_rows_per_file`, or of PyArrow's writer, such as
                `compression`.
        """
        self.published: Published | None = None
        """What the commit published, or None before the commit."""
        self.outcome: Outcome = "not published"
        """The `outcome` of the job, once the write has ended."""
        self._destination = destination
        self._partition_cols = list(partition_cols or ())
        self._min_rows = min_rows_per_file
        self._job_options, self._file_options = split_options(options)
        if mode is not None:
            if mode not in _MODES:
                raise ValueError(f"mode {mode!r} is not supported: use one of {', '.join(_MODES)}")
            set_mode(self._job_options, _MODES[mode], "mode")
        refuse_read_options(self._job_options)
        self._job: Job | None = None
        self._first_task: Task | None = None

    def __getstate__(self) -> dict[str, Any]:
        """Leaves out the job when Ray sends the sink to workers, because it cannot be pickled."""
        return {**self.__dict__, "_job": None}

    @property
    def min_rows_per_write(self) -> int | None:
        return self._min_rows

    @property
    def min_bytes_per_write(self) -> int | None:
        return self._file_options.get("min_bytes_per_file")

    def on_write_start(self, schema: pa.Schema | None = None) -> None:
        self._job = job(self._destination, **self._job_options)
        self._first_task = self._job.task(0)
        existing = self._job._existing
        if self._partition_cols or not existing.deletions.is_destructive:
            warn_of_kept_summary(existing.lookup, self._job.destination)

    def write(self, blocks: Iterable[Block], ctx: Any) -> Receipt | None:
        """Runs in a Ray task. Ray calls it again if the worker dies."""
        assert self._first_task is not None
        if self._first_task.already_committed:
            return None
        tables = [BlockAccessor.for_block(block).to_arrow() for block in blocks]
        table = pa.concat_tables(tables, promote_options="default") if tables else None
        if table is None or table.num_rows == 0:
            return None
        task = self._first_task.sibling(ctx.task_idx)
        given = self._file_options.keys()
        if given & _RAY_OPTIONS and not given & (DATASET_OPTIONS - _RAY_OPTIONS):
            return self._write_with_ray(task, table, ctx)
        return write_table(task, table, self._partition_cols, self._file_options)

    def _write_with_ray(self, task: Task, table: pa.Table, ctx: Any) -> Receipt:
        from ray.data import SaveMode
        from ray.data._internal.datasource.parquet_datasink import ParquetDatasink as RaySink

        options = dict(self._file_options)
        sink_options = {name: options.pop(name) for name in _SINK_OPTIONS & options.keys()}
        mode = self._job_options.get("conflict_mode", "append")
        is_append = mode == "append" and not is_overwrite(self._job_options)
        with task.attempt() as attempt:
            RaySink(
                ".",
                filesystem=attempt.filesystem,
                partition_cols=self._partition_cols or None,
                arrow_parquet_args=options,
                # In a task, the mode decides only whether Ray requires unique file names.
                mode=SaveMode.APPEND if is_append else SaveMode.OVERWRITE,
                **sink_options,
            ).write([table], ctx)
        return attempt.receipt

    def on_write_complete(self, write_result: WriteResult[Receipt | None]) -> None:
        if self._job is None:  # Ray skips on_write_start if the dataset has no rows.
            self.on_write_start()
        assert self._job is not None
        # Ray reports every task, and a task without rows has no receipt.
        self._job.skip(self._job.task(0))
        for receipt in write_result.write_returns:
            if receipt is not None:
                self._job.add(receipt)
        self._end(None)

    def on_write_failed(self, error: Exception) -> None:
        self._end(error)

    def _end(self, error: Exception | None) -> None:
        """Commits the job, or aborts it after an error, as the end of a `with` block does."""
        ended, self._job = self._job, None
        if ended is not None:
            kind = None if error is None else type(error)
            try:
                ended.__exit__(kind, error, None if error is None else error.__traceback__)
            finally:
                self.published, self.outcome = ended.published, ended.outcome
