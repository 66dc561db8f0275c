"""Writes a Dask DataFrame as Parquet files that are published together."""

from __future__ import annotations

import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Literal

import pyarrow as pa
from dask.dataframe.io.parquet.core import get_engine
from pandas.api.types import is_integer_dtype

from commitbridge._arguments.paths import StrPath
from commitbridge._dask_engine import JobEngine, Written
from commitbridge._files import list_sizes
from commitbridge._job import job
from commitbridge._outcome import Published
from commitbridge._secrets import hiding_secrets
from commitbridge._table.commit_checks import SUMMARY
from commitbridge._writers.dask_table import DASK_INDEX, ExistingTable
from commitbridge._writers.options import refuse_read_options, split_options
from commitbridge._writers.parquet import DATASET_OPTIONS, set_mode

if TYPE_CHECKING:
    import pandas as pd
    from dask.dataframe import DataFrame

_CANNOT_WRITE_SUMMARY = (
    f"cannot write {SUMMARY}, because it would hide the table's other files from Dask: remove"
    " write_metadata_file, or overwrite the whole table"
)
_log = logging.getLogger("commitbridge")


@hiding_secrets
def to_parquet(
    frame: DataFrame,
    destination: StrPath,
    *,
    partition_on: str | Sequence[str] | None = (),
    write_index: bool | None = None,
    overwrite: bool = False,
    append: bool = False,
    schema: pa.Schema | dict[str, pa.DataType] | Literal["infer"] | None = None,
    compute_kwargs: Mapping[str, Any] | None = None,
    ignore_divisions: bool = True,
    name_function: Callable[[int], str] | None = None,
    write_metadata_file: bool | None = None,
    engine: str | type | None = None,
    **options: Any,
) -> Published:
    """Runs Dask's `to_parquet` with each partition in a task of one job, and commits it.

    Each partition is published once, even if Dask computes it again, for example after a worker
    has died. If an earlier run with the same `idempotency_key` was published, nothing is computed.
    The new files get the index column and the directory names of the existing table.

    Args:
        frame: the DataFrame to write.
        destination: a directory, such as `s3://lake/events`.
        partition_on: columns whose values become directories, such as `day=1`.
        write_index: whether to write the index to the files. By default it is written, unless it
            is an unnamed integer index that the existing table does not have.
        overwrite: as in Dask; the same as `conflict_mode="replace"`.
        append: as in Dask. Appending is the default, because each job has its own file names.
        schema: the schema of all files, or the types of some columns. By default it is inferred
            from the frame, which fails if the frame has columns of dtype `object`.
        compute_kwargs: arguments for `dask.compute`, such as `scheduler`.
        ignore_divisions: as in Dask, but true by default.
        name_function: as in Dask. A file replaces an existing one of the same name. The numbers
            start at 0, so that a rerun replaces its files. They start after the table's files with
            `append=True`, an explicit `conflict_mode="append"` or an `idempotency_key`.
        write_metadata_file: as in Dask. An existing `_metadata` that is not updated is deleted.
        engine: as in Dask.
        options: arguments of `commitbridge.job`, such as `conflict_mode`. All others are passed to
            Dask, such as `compression`.
    """
    columns = [partition_on] if isinstance(partition_on, str) else list(partition_on or ())
    job_options, dask_options = split_options(options)
    if overwrite:
        set_mode(job_options, "replace", "overwrite")
    if append:
        set_mode(job_options, "append", "append")
    refuse_read_options(job_options)
    if not dask_options.get("compute", True) or dask_options.get("filesystem") is not None:
        raise ValueError(
            "compute=False and filesystem are not supported, because the call runs a whole job:"
            " remove them, and pass the store's settings as storage_options"
        )
    writer = get_engine(engine or "auto")
    # A run with an unused key is no rerun, so it must not replace the files of an earlier one.
    is_new_data = "conflict_mode" in job_options or job_options.get("idempotency_key") is not None
    continues_numbers = is_new_data or name_function is None
    with job(destination, **job_options) as running:
        if running.already_committed:
            return running.commit()
        # The job reads only footers and the summary, so overlapping appends must both succeed.
        running._existing.records_reads = False
        deletions = running._existing.deletions
        is_append = not deletions.is_destructive
        is_kept = is_append or (not deletions.replaces_all and bool(columns))
        table = ExistingTable(running._existing, running.destination, is_kept=is_kept)
        writes_summary = _writes_summary(table, write_metadata_file, is_append)
        _refuse_dataset_options(dask_options)
        frame, write_index = _match_index(frame, write_index, columns, table, schema)
        written: list[Written] = frame.to_parquet(
            ".",
            engine=JobEngine(
                *(
                    writer,
                    running,
                    table,
                    running.task(0),
                    table.partition_names(is_replaced=is_kept and not is_append),
                ),
                first_number=table.file_count if is_append and continues_numbers else 0,
                name_function=name_function,
                writes_summary=writes_summary,
                is_append=is_append,
            ),
            name_function=str,
            write_metadata_file=True,
            partition_on=columns,
            write_index=write_index,
            schema="infer" if schema is None else schema,
            ignore_divisions=ignore_divisions,
            compute_kwargs=compute_kwargs,
            **dask_options,
        )
        for task in written:
            # An overlapping append may have continued from the same number.
            free = tuple(path for path in task.paths if is_new_data and path not in table.paths)
            running.add(replace(task.receipt, free_paths=free))
        running._has_no_rows = not any(task.rows for task in written)
        if is_append:
            _warn_of_replaced_files(table, written, running.destination)
        summary = None
        parts = [task.metadata for task in written]
        if writes_summary and table.has_summary and table.file_count:
            # This read comes last, because another append may have committed during the tasks.
            summary = table.read_summary()
            old = _paths_in(summary)
            new = {path for part in parts for each in part for path in _paths_in(each.get("meta"))}
            if old & new:  # The summary would list a replaced file twice.
                summary, writes_summary = None, old <= new
        if writes_summary:
            writer.write_metadata(
                parts, summary, running.filesystem, ".", append=summary is not None
            )
        elif write_metadata_file:
            raise ValueError(_CANNOT_WRITE_SUMMARY)
        elif table.has_summary:
            running.filesystem.rm(SUMMARY)
            _log.warning(
                "The job deletes %s/%s, which would hide the new files from Dask",
                *(running.destination, SUMMARY),
            )
    if summary is not None and not running.already_committed:
        _check_summary(summary, destination, job_options)
    assert running.published is not None
    return running.published


def _warn_of_replaced_files(table: ExistingTable, written: list[Written], destination: str) -> None:
    if replaced := [path for task in written for path in task.paths if path in table.paths]:
        _log.warning(
            "The job replaces %d existing files of %s, such as %s, because name_function repeats"
            " their names. To keep their rows, pass append=True or use new names",
            *(len(replaced), destination, replaced[0]),
        )


def _check_summary(summary: Any, destination: StrPath, job_options: Mapping[str, Any]) -> None:
    """The new summary lacks the files of an append that committed after the old one was read."""
    access = {
        key: job_options.get(key) for key in ("daemon", "storage_options", "staging", "store")
    }
    try:
        _, sizes, _ = list_sizes(destination, **access)
    except OSError as error:  # The job is published, so it must not fail.
        _log.warning("Could not check that %s/%s is complete: %s", destination, SUMMARY, error)
        return
    listed, stored = len(_paths_in(summary)), sum(name.endswith(".parquet") for name in sizes)
    if listed < stored:
        _log.warning(
            "%s/%s lists only %d of %d files, and Dask does not read the others. To include them,"
            " delete it",
            *(destination, SUMMARY, listed, stored),
        )


def _paths_in(summary: Any) -> set[str]:
    groups = () if summary is None else map(summary.row_group, range(summary.num_row_groups))
    return {group.column(0).file_path for group in groups}


def _writes_summary(table: ExistingTable, requested: bool | None, is_append: bool) -> bool:
    """PyArrow can add files to a summary, but cannot remove any."""
    can_extend = table.has_summary and is_append
    if requested and table.file_count and not can_extend:
        raise ValueError(_CANNOT_WRITE_SUMMARY)
    if can_extend and requested is not False and table.schema is None:
        table.read_summary()  # If the job cannot read the table, it should fail before its work.
    return can_extend if requested is None else requested


def _refuse_dataset_options(options: Mapping[str, Any]) -> None:
    if names := ", ".join(sorted(DATASET_OPTIONS & options.keys())):
        raise ValueError(
            f"cannot write the table, because Dask's writer lacks these options of PyArrow's:"
            f" {names}. Remove them. To limit the size of files, repartition the frame"
        )


def _match_index(
    frame: DataFrame,
    write_index: bool | None,
    partition_on: list[str],
    table: ExistingTable,
    schema: object,
) -> tuple[DataFrame, bool]:
    """Gives an unnamed index the table's column name. Also returns whether to write the index."""
    if write_index is not None and not write_index:
        return frame, False
    index = frame._meta.index
    # These are PyArrow's names for a level that has no name, or the name of a column.
    names = [
        f"__index_level_{level}__" if name is None or name in frame.columns else name
        for level, name in enumerate(index.names)
    ]
    if index.names == [None]:
        stored = schema if isinstance(schema, pa.Schema) else table.schema
        if table.is_from_dask if stored is None else DASK_INDEX in stored.names:
            return frame, True
        is_absent = stored is not None and names[0] not in stored.names
        if is_absent and write_index is None and is_integer_dtype(index):
            return frame, False
    levels = [name for name in names if name in partition_on]  # Dask partitions only on columns.
    if levels or names != index.names:
        meta = _rename_index(frame._meta, names, levels)
        frame = frame.map_partitions(_rename_index, names, levels, meta=meta)
    return frame, levels != names


def _rename_index(rows: pd.DataFrame, names: list[str], to_columns: list[str]) -> pd.DataFrame:
    renamed = rows.rename_axis(index=names)
    return renamed.reset_index(to_columns) if to_columns else renamed
