"""Correct everyday programs log no warning, and give the same rows as on a plain directory."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import dask.dataframe as dd
import duckdb
import fsspec
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pytest
from tables import PARTITIONS

import commitbridge
import commitbridge.dask
from commitbridge.polars import sink_parquet

OVERWRITE: dict[str, Any] = {"conflict_mode": "overwrite"}


def rows_of(day: int, night: int) -> pd.DataFrame:
    return pd.DataFrame({"day": day, "n": [10 * night, 10 * night + 1]})


def read(table: Path) -> list[tuple[Any, ...]]:
    rows = duckdb.read_parquet(f"{table}/**/*.parquet", hive_partitioning=True)
    return sorted(rows.select("day, n").fetchall())


def query(files: Any, root: str) -> object:
    with duckdb.connect() as connection:
        if root == ".":
            connection.register_filesystem(files)
            root = "commitbridge:/"
        return connection.sql(f"SELECT count(*) FROM '{root}/day=1/*.parquet'").fetchall()


def rename(files: Any, root: str) -> object:
    files.pipe(f"{root}/report.tmp", b"done")
    files.mv(f"{root}/report.tmp", f"{root}/report.txt")
    return files.cat_file(f"{root}/report.txt")


def count_beside_an_empty_directory(files: Any, root: str) -> object:
    files.makedirs(f"{root}/day=0", exist_ok=True)
    return len(pd.read_parquet(root, filesystem=files))


LOOKS: dict[str, Callable[[Any, str], object]] = {
    "pandas": lambda files, root: len(pd.read_parquet(root, filesystem=files)),
    "pyarrow": lambda files, root: ds.dataset(f"{root}/day=1", filesystem=files).count_rows(),
    "dask": lambda files, root: len(dd.read_parquet(root, filesystem=files)),
    "duckdb": query,
    "ls": lambda files, root: len(files.ls(f"{root}/day=1")),
    "glob": lambda files, root: len(files.glob(f"{root}/*/*.parquet")),
    "find": lambda files, root: len(files.find(f"{root}/day=1")),
    "du": lambda files, root: files.du(f"{root}/day=1"),
    "other pattern": lambda files, root: files.glob(f"{root}/**/*.tmp"),
    "other name": lambda files, root: files.exists(f"{root}/day=1/other.csv"),
    "isfile": lambda files, root: files.isfile(f"{root}/day=0"),
    "rename": rename,
    "empty directory": count_beside_an_empty_directory,
}


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS], ids=["table", "partitions"])
@pytest.mark.parametrize("look", LOOKS)
def test_an_overwrite_looks_at_its_own_output(
    tmp_path: Path, look: str, options: Any, caplog: pytest.LogCaptureFixture
) -> None:
    plain, table = tmp_path / "plain", tmp_path / "table"
    for directory in (plain, table):
        rows_of(0, 0).to_parquet(directory, partition_cols=["day"])
    for night in (1, 2):
        shutil.rmtree(plain if options == OVERWRITE else plain / "day=1", ignore_errors=True)
        rows_of(1, night).to_parquet(plain, partition_cols=["day"])
        with commitbridge.job(table, **options) as job:
            rows_of(1, night).to_parquet(".", partition_cols=["day"], filesystem=job.filesystem)
            seen = LOOKS[look](job.filesystem, ".")
        assert seen == LOOKS[look](fsspec.filesystem("file"), str(plain))
        assert (read(table), caplog.messages) == (read(plain), [])


@pytest.mark.parametrize("options", [{}, PARTITIONS], ids=["default", "partitions"])
def test_a_job_tests_for_a_partition_before_it_removes_it(
    tmp_path: Path, options: Any, caplog: pytest.LogCaptureFixture
) -> None:
    for night in (1, 2):
        with commitbridge.job(tmp_path, **options) as job:
            for day in (1, 2):
                if job.filesystem.exists(f"day={day}"):
                    job.filesystem.rm(f"day={day}", recursive=True)
                with_pandas(rows_of(day, night), job)
    assert (read(tmp_path), caplog.messages) == ([(1, 20), (1, 21), (2, 20), (2, 21)], [])


def test_an_overwrite_makes_a_directory_unless_it_exists(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    for night in (1, 2):
        with commitbridge.job(tmp_path, **OVERWRITE) as job:
            if not job.filesystem.isdir("day=1"):
                job.filesystem.makedirs("day=1")
            with_pandas(rows_of(1, night), job)
    assert (read(tmp_path), caplog.messages) == ([(1, 20), (1, 21)], [])


def with_pandas(rows: pd.DataFrame, job: commitbridge.Job) -> None:
    rows.to_parquet(".", partition_cols=["day"], filesystem=job.filesystem)


def replace_day(library: str, rows: pd.DataFrame, table: Path) -> None:
    if library == "polars":
        sink_parquet(pl.from_pandas(rows), table, partition_by="day", **PARTITIONS)
    elif library == "dask":
        frame = dd.from_pandas(rows, npartitions=1)
        commitbridge.dask.to_parquet(frame, table, partition_on="day", **PARTITIONS)
    elif library == "pandas":
        with commitbridge.job(table, **PARTITIONS) as job:
            with_pandas(rows, job)
    else:
        layout = {"format": "parquet", "partitioning": ["day"], "partitioning_flavor": "hive"}
        with commitbridge.job(table) as job:
            options = {"filesystem": job.filesystem, "existing_data_behavior": "delete_matching"}
            ds.write_dataset(pa.table(rows), ".", **options, **layout)


@pytest.mark.parametrize("library", ["pandas", "pyarrow", "polars", "dask"])
def test_a_backfill_counts_its_files_after_each_day(
    tmp_path: Path, library: str, caplog: pytest.LogCaptureFixture
) -> None:
    rows_of(2, 0).to_parquet(tmp_path, partition_cols=["day"])
    for night in (1, 2):
        for day in (1, 2):
            replace_day(library, rows_of(day, night), tmp_path)
            assert len(commitbridge.files(tmp_path)) == 2
    assert (read(tmp_path), caplog.messages) == ([(1, 20), (1, 21), (2, 20), (2, 21)], [])
    # This overwrite may be a rewrite of the files that the program has just listed.
    replace_day(library, rows_of(2, 3), tmp_path)
    assert caplog.text.count("It is not checked") == 1


def commit_without_replacing(kind: str, table: Path) -> None:
    options = {} if kind == "new" else PARTITIONS
    with commitbridge.job(table, idempotency_key="day 1", **options) as job:
        if kind != "empty":
            with_pandas(rows_of(1, 1), job)


@pytest.mark.parametrize("first_day", ["new", "empty", "repeated"])
@pytest.mark.parametrize("then", ["next day", "whole table", "compaction"])
def test_a_list_after_a_day_that_replaces_nothing_counts_only_for_a_rewrite(
    tmp_path: Path, first_day: str, then: str, caplog: pytest.LogCaptureFixture
) -> None:
    table = tmp_path / "t"
    rows_of(2, 0).to_parquet(table, partition_cols=["day"])
    if first_day == "repeated":
        with pytest.MonkeyPatch.context() as earlier_process:
            earlier_process.setattr("commitbridge._table.known_reads._outputs", {})
            commit_without_replacing(first_day, table)
    commit_without_replacing(first_day, table)
    listed = commitbridge.files(table)
    options = {"next day": PARTITIONS, "whole table": OVERWRITE, "compaction": {}}[then]
    with commitbridge.job(table, **options) as job:
        if then == "compaction":
            job.filesystem.rm([path for path in listed if "day=2" in path])
        with_pandas(rows_of(2, 1), job)
    assert caplog.text.count("It is not checked") == (then != "next day")


def test_an_append_does_not_hide_the_rewrite_of_a_listed_day(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    replace_day("pandas", rows_of(1, 1), tmp_path)
    commitbridge.files(tmp_path)
    with commitbridge.job(tmp_path) as job:
        with_pandas(rows_of(2, 1), job)
    replace_day("pandas", rows_of(1, 2), tmp_path)
    assert caplog.text.count("It is not checked") == 1


@pytest.mark.parametrize(
    ("pattern", "warnings"),
    [("*.parquet", 0), ("in*/*.parquet", 0), ("*/*.parquet", 1), ("**/*.parquet", 1)],
)
def test_dask_warns_only_if_its_pattern_can_match_the_destination(
    tmp_path: Path, pattern: str, warnings: int, caplog: pytest.LogCaptureFixture
) -> None:
    for path in ("a.parquet", "inbox/a.parquet", "t/old.parquet"):
        (tmp_path / path).parent.mkdir(exist_ok=True)
        rows_of(1, 1).to_parquet(tmp_path / path)
    frame = dd.read_parquet(f"{tmp_path}/{pattern}")
    expected = sorted(frame.compute().itertuples(index=False))
    commitbridge.dask.to_parquet(frame, tmp_path / "t", overwrite=True)
    assert (read(tmp_path / "t"), len(caplog.messages)) == (expected, warnings)


@pytest.mark.parametrize("source", ["path", "filter", "dask", "pattern"])
def test_a_writer_warns_only_if_it_replaces_the_partition_that_it_scans(
    tmp_path: Path, source: str, caplog: pytest.LogCaptureFixture
) -> None:
    def copy(old: int, new: int) -> None:
        if source in ("dask", "pattern"):
            day = f"day={old}*" if source == "pattern" else f"day={old}"
            rows = dd.read_parquet(f"{tmp_path}/{day}/*.parquet", columns=["n"]).assign(day=new)
            commitbridge.dask.to_parquet(rows, tmp_path, partition_on="day", **PARTITIONS)
            return
        frame = pl.scan_parquet(tmp_path).filter(pl.col("day") == old)
        if source == "path":
            frame = pl.scan_parquet(tmp_path / f"day={old}")
        frame = frame.select("n", day=new)
        sink_parquet(frame, tmp_path, partition_by="day", include_key=False, **PARTITIONS)

    for day in (1, 2, 3):
        rows_of(day, day).to_parquet(tmp_path, partition_cols=["day"])
    copy(2, 3)
    copy(1, 2)
    expected = [(1, 10), (1, 11), (2, 10), (2, 11), (3, 20), (3, 21)]
    assert (read(tmp_path), caplog.messages) == (expected, [])
    copy(2, 2)
    assert (read(tmp_path), caplog.text.count("It is not checked")) == (expected, 1)
