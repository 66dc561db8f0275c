"""A job that names its partitions replaces exactly those."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import Any

import dask.dataframe as dd
import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from backfills import COLUMNS, Backfill, compare_with_delta
from conftest import Lake
from rewrites import LATE, OLD, Step, Table
from tables import run_sink

import commitbridge
import commitbridge.dask
from commitbridge import CommitbridgeError
from commitbridge.polars import sink_parquet
from commitbridge.ray import ParquetDatasink


def with_pyarrow(rows: pa.Table, destination: str, names: list[str]) -> None:
    with commitbridge.job(destination, replace_partitions=names) as job:
        pq.write_to_dataset(rows, ".", COLUMNS, filesystem=job.filesystem)


def with_polars(rows: pa.Table, destination: str, names: list[str]) -> None:
    options: dict[str, Any] = {"partition_by": COLUMNS, "include_key": False}
    sink_parquet(pl.DataFrame(rows), destination, replace_partitions=names, **options)


def with_dask(rows: pa.Table, destination: str, names: list[str]) -> None:
    frame = dd.from_pandas(rows.to_pandas(types_mapper=pd.ArrowDtype), npartitions=2)
    commitbridge.dask.to_parquet(frame, destination, partition_on=COLUMNS, replace_partitions=names)


def with_ray(rows: pa.Table, destination: str, names: list[str]) -> None:
    run_sink(ParquetDatasink(destination, partition_cols=COLUMNS, replace_partitions=names), rows)


@pytest.mark.parametrize("steps", [3, pytest.param(25, marks=pytest.mark.full)])
@pytest.mark.parametrize("write", [with_pyarrow, with_polars, with_dask, with_ray])
def test_backfills_give_the_rows_of_delta(
    lake: Lake, destination: str, tmp_path: Path, write: Backfill, steps: int
) -> None:
    safe = "'" if write is with_polars else ""
    compare_with_delta(write, lake, destination, tmp_path, steps=steps, safe=safe)


@pytest.fixture
def table(lake: Lake, destination: str) -> Table:
    return Table(destination, lake)


def test_a_file_outside_the_names_fails_the_job(table: Table) -> None:
    job = table.job(replace_partitions=["day=1"])
    with pytest.raises(CommitbridgeError, match=r"day=2.* to replace_partitions, spelled"), job:
        job.filesystem.pipe("day=2/new.csv", LATE)
    assert (table.files, job.outcome) == (OLD, "not published")


@pytest.mark.parametrize("option", ["", ", OVERWRITE"])
def test_duckdb_keeps_the_other_partitions(table: Table, option: str) -> None:
    with table.job(replace_partitions=["day=1"]) as job, duckdb.connect() as connection:
        connection.register_filesystem(job.filesystem)
        options = f"FORMAT csv, PARTITION_BY (day){option}"
        connection.sql(f"COPY (SELECT 9 AS n, 1 AS day) TO 'commitbridge://.' ({options})")
    assert table.files == {"day=1/data_0.csv": LATE, "day=2/a.csv": OLD["day=2/a.csv"]}


@pytest.mark.parametrize("path", [".", "day=2", "day=2/a.csv"])
def test_a_removal_outside_the_names_fails_the_job(table: Table, path: str) -> None:
    job = table.job(replace_partitions=["day=1"])
    with pytest.raises(CommitbridgeError, match="outside the partitions"), job:
        job.filesystem.rm(path, recursive=True)
    assert table.files == OLD


def test_names_that_may_be_a_mistake_are_refused(table: Table) -> None:
    with pytest.raises(CommitbridgeError, match="replace_partitions is empty"):
        table.job(conflict_mode="overwrite", replace_partitions=[])
    with pytest.raises(CommitbridgeError, match="conflict_mode is append"):
        table.job(conflict_mode="append", replace_partitions=["day=1"])
    with pytest.raises(TypeError, match="must be a list"):
        table.job(replace_partitions="day=1")


@pytest.mark.parametrize(
    "look",
    [
        lambda files: files.exists("day=1/a.csv"),
        lambda files: files.cat_file("day=1/a.csv"),
        lambda files: files.ls("."),
        lambda files: files.glob("**/*.csv"),
    ],
    ids=["exists", "read", "ls", "glob"],
)
@pytest.mark.parametrize("in_task", [False, True])
def test_a_look_for_the_old_files_fails_the_job(table: Table, look: Step, in_task: bool) -> None:
    job = table.job(replace_partitions=["day=1"])
    with pytest.raises(CommitbridgeError, match="hides its existing files, such as day=1/"), job:
        writer: Any = job.task(0).attempt() if in_task else job
        with writer, suppress(OSError):
            look(writer.filesystem)
    assert table.files == OLD


def test_the_other_partitions_stay_visible(table: Table) -> None:
    with table.job(replace_partitions=["day=1", "day=3"]) as job:
        (rows,) = job.filesystem.cat("day=2/*.csv").values()
        job.filesystem.pipe("day=3/copy.csv", rows)
    assert table.files == dict.fromkeys(["day=2/a.csv", "day=3/copy.csv"], OLD["day=2/a.csv"])


def test_a_file_that_bypasses_the_job_is_not_deleted(table: Table, lake: Lake) -> None:
    job = table.job(replace_partitions=["day=1"])
    with pytest.raises(CommitbridgeError, match=r"day=1/c\.csv, which was written while"), job:
        lake.write(table.uri, {"day=1/c.csv": LATE})
    assert table.files == {**OLD, "day=1/c.csv": LATE}
