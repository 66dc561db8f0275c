"""Overwrites whose reads the job cannot check. They warn, or fail if the check was asked for."""

from __future__ import annotations

import sys
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

import dask.dataframe as dd
import pandas as pd
import polars as pl
import pytest
from conftest import Lake, files_in
from rewrites import LATE, OLD, Step, Table, open_by_name, read_day, removing, scan, writing
from tables import PARTITIONS, run_sink

import commitbridge
import commitbridge.dask
from commitbridge import CommitbridgeError, Job
from commitbridge.polars import sink_parquet
from commitbridge.ray import ParquetDatasink
from commitbridge.v1.job_service_pb2 import CommitJobWithReadsHeader

OVERWRITE: dict[str, Any] = {"conflict_mode": "overwrite"}
ROWS = pd.DataFrame({"p": ["a", "a", "b"], "n": [1, 2, 3]})
Write = Callable[..., object]


@pytest.fixture
def table(lake: Lake, tmp_path: Path) -> Table:
    return Table(str(tmp_path / "table"), lake)


@pytest.fixture
def parquet(tmp_path: Path) -> Path:
    ROWS.to_parquet(tmp_path / "parquet", partition_cols=["p"])
    return tmp_path / "parquet"


@pytest.fixture
def warned(caplog: pytest.LogCaptureFixture) -> Callable[[], list[str]]:
    return lambda: [message for message in caplog.messages if "It is not checked" in message]


Warned = Callable[[], list[str]]


def numbers(table: Path) -> list[int]:
    return sorted(
        pl.read_parquet(f"{table}/**/*.parquet", hive_partitioning=False, columns="n")["n"]
    )


def add_a_row(job: Job) -> None:
    old = pd.read_parquet(".", filesystem=job.filesystem)
    rows = pd.concat([old, pd.DataFrame({"p": ["a"], "n": [4]})])
    rows.to_parquet(".", partition_cols=["p"], filesystem=job.filesystem)


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_reader_of_an_overwritten_table_gets_an_error(parquet: Path, options: Any) -> None:
    with pytest.raises(CommitbridgeError, match="hides its existing files"):
        with commitbridge.job(parquet, **options) as job:
            add_a_row(job)
    assert numbers(parquet) == [1, 2, 3]


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_reader_of_an_empty_overwritten_table_gets_no_rows(tmp_path: Path, options: Any) -> None:
    with commitbridge.job(tmp_path, **options) as job:
        add_a_row(job)
    assert numbers(tmp_path) == [4]


def test_a_program_that_removes_what_it_lists_does_not_get_the_other_partitions(
    parquet: Path,
) -> None:
    with pytest.raises(CommitbridgeError, match="hides its existing files"):
        with commitbridge.job(parquet, **PARTITIONS) as job:
            job.filesystem.rm(job.filesystem.glob("**/*.parquet"))
    assert numbers(parquet) == [1, 2, 3]


def open_each(table: Table, other: dict[str, bytes]) -> Step:
    """The names come from another program. Another job commits after the first read."""

    def read(job: Job) -> None:
        first, *rest = sorted(path for path in table.files if path[0] != "_" and table.files[path])
        job.filesystem.cat_file(first)
        if other:
            table.commit(other)
        job.filesystem.cat(rest)

    return read


@pytest.mark.parametrize("path", ["day=2/c.csv", "day=3/c.csv", "day=2/hour=1/c.csv"])
@pytest.mark.parametrize("removed", [".", "**/*.csv"])
def test_a_rewrite_by_name_warns_of_an_append_that_it_has_not_opened(
    table: Table, path: str, removed: str, warned: Warned
) -> None:
    table.run(open_each(table, {path: LATE}), {}, removing(removed))
    (warning,) = warned()
    assert f"may delete {path}, which" in warning


@pytest.mark.parametrize("options", [{}, {"check_reads": True}])
def test_a_rewrite_by_name_that_opens_every_file_gets_no_warning(
    table: Table, options: Any, warned: Warned
) -> None:
    table.commit({"_notes/old/a": b"x", "day=1/empty": b""})
    table.run(open_each(table, {}), {}, removing("."), **options)
    assert (table.files, warned()) == ({"day=1/all.csv": b"all"}, [])


def test_a_rewrite_by_name_does_not_delete_a_partition_that_appears_at_its_commit(
    table: Table, monkeypatch: pytest.MonkeyPatch
) -> None:
    job = table.job()
    add_removals = job._client.add_removals

    def after_an_append(*removals: Any) -> None:
        table.commit({"day=3/c.csv": LATE})
        add_removals(*removals)

    monkeypatch.setattr(job._client, "add_removals", after_an_append)
    with pytest.raises(CommitbridgeError, match="has appeared"), job:
        open_each(table, {})(job)
        removing(".")(job)
    assert table.files == {**OLD, "day=3/c.csv": LATE}


def test_a_job_that_opens_one_file_replaces_its_directory_with_a_warning(
    table: Table, warned: Warned
) -> None:
    table.run(open_by_name, {}, removing("day=1"))
    assert table.files.keys() == {"day=1/all.csv", "day=2/a.csv"}
    assert "day=1/b.csv" in warned()[0]


@pytest.mark.parametrize(
    ("read", "write", "options"),
    [
        (lambda _: None, writing("new.csv"), OVERWRITE),
        (lambda _: None, writing("day=1/new.csv"), PARTITIONS),
        (lambda _: None, removing("day=1"), {}),
        (lambda _: None, writing("day=1/a.csv"), {}),
        (open_by_name, removing("day=1"), {}),
        (read_day, removing("day=2"), {}),
    ],
)
def test_a_job_that_asks_for_the_check_deletes_nothing_without_it(
    table: Table, read: Step, write: Step, options: Any
) -> None:
    with pytest.raises((ValueError, CommitbridgeError), match="check_reads=True"):
        table.run(read, {}, write, check_reads=True, **options)
    assert table.files == OLD


@pytest.mark.parametrize("read", [read_day, lambda job: scan(job, day=1)], ids=["glob", "pruned"])
@pytest.mark.parametrize(
    ("write", "options"),
    [
        (removing("day=2"), {}),
        (writing("day=2/a.csv"), {}),
        (writing("day=2/a.csv"), {"keep_new_files": True}),
    ],
)
def test_a_job_that_asks_for_the_check_replaces_only_the_partitions_that_it_has_read(
    table: Table, read: Step, write: Step, options: Any
) -> None:
    job = table.job(check_reads=True, **options)
    with pytest.raises(CommitbridgeError, match=r"day=2/a\.csv.*check_reads=True"), job:
        read(job)
        writing("day=1/a.csv")(job)
        write(job)
    assert table.files == OLD
    table.run(read, {}, writing("day=1/a.csv"), check_reads=True, **options)
    assert table.files["day=1/a.csv"] == b"new"


def test_a_compaction_that_asks_for_the_check_keeps_new_files(table: Table) -> None:
    late = {"day=1/c.csv": LATE, "day=3/c.csv": LATE}
    table.run(read_day, late, removing("day=1"), check_reads=True, keep_new_files=True)
    assert table.files.keys() == {*late, "day=1/all.csv", "day=2/a.csv"}


@pytest.mark.parametrize("options", [{}, PARTITIONS])
def test_a_job_that_asks_for_the_check_writes_a_new_partition(table: Table, options: Any) -> None:
    table.run(lambda _: None, {}, writing("day=3/a.csv"), check_reads=True, **options)
    assert table.files == {**OLD, "day=3/a.csv": b"new"}


def with_polars(source: Any, table: Path, **options: Any) -> None:
    frame = pl.scan_parquet(source, hive_partitioning=True).map_batches(lambda rows: rows)
    sink_parquet(frame, table, partition_by="p", include_key=False, **options)


def with_dask(source: Any, table: Path, **options: Any) -> None:
    commitbridge.dask.to_parquet(dd.read_parquet(source), table, partition_on="p", **options)


def with_ray(source: Any, table: Path, **options: Any) -> None:
    run_sink(ParquetDatasink(table, partition_cols=["p"], **options), pd.read_parquet(source))


@pytest.mark.parametrize("write", [with_polars, with_dask, with_ray])
@pytest.mark.parametrize(
    "options",
    [
        {"keep_new_files": True},
        {"keep_new_files": True, **OVERWRITE},
        {"check_reads": True, **OVERWRITE},
        {"check_reads": True, **PARTITIONS},
    ],
)
def test_a_writer_refuses_a_protection_that_it_cannot_give(
    parquet: Path, write: Write, options: Any
) -> None:
    before = files_in(parquet)
    with pytest.raises(ValueError, match=r"is not supported.*begin commitbridge.job"):
        write(parquet, parquet, **options)
    assert files_in(parquet) == before


def test_polars_refuses_to_keep_new_files_if_its_rows_are_in_memory(parquet: Path) -> None:
    with pytest.raises(ValueError, match="could double"):
        sink_parquet(pl.read_parquet(parquet), parquet, partition_by="p", keep_new_files=True)
    assert numbers(parquet) == [1, 2, 3]


def test_a_rewrite_by_a_pattern_works_with_an_fsspec_that_cannot_translate_it(
    table: Table, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr("fsspec.utils.glob_translate")  # It is new in fsspec 2023.12.
    monkeypatch.delitem(sys.modules, "commitbridge._filesystem.filesystem")
    monkeypatch.delattr("commitbridge._filesystem.filesystem")
    import_module("commitbridge._filesystem.filesystem")
    table.expect_refusal(read_day, {"day=1/c.csv": LATE}, removing("day=1"))
    table.run(read_day, {}, removing("day=1/*.csv"))
    assert table.files.keys() == {"day=1/all.csv", "day=2/a.csv"}


@pytest.mark.parametrize("write", [with_polars, with_dask])
@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_writer_overwrites_the_table_that_it_scans(
    parquet: Path, write: Write, options: Any
) -> None:
    write(parquet, parquet, **options)
    assert numbers(parquet) == [1, 2, 3]


def test_a_commit_whose_reads_exceed_the_limit_fails_and_names_the_switch(
    table: Table, monkeypatch: pytest.MonkeyPatch
) -> None:
    def header(**fields: Any) -> CommitJobWithReadsHeader:
        return CommitJobWithReadsHeader(**{**fields, "read_count": 1_100_001})

    monkeypatch.setattr("commitbridge._connection.client.CommitJobWithReadsHeader", header)
    with pytest.raises(CommitbridgeError, match=r"at most 1100000 .*check_reads=False"):
        table.run(read_day, {}, removing("day=1"))
    assert table.files == OLD
    table.run(read_day, {}, removing("day=1"), check_reads=False)
    assert table.files.keys() == {"day=1/all.csv", "day=2/a.csv"}
