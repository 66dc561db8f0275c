"""Overwrites of what `commitbridge.files` has listed, or a lazy Polars frame scans."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import polars as pl
import pytest
from conftest import Lake, files_in
from rewrites import LATE, OLD, Step, Table, read_day, removing, writing
from tables import PARTITIONS

import commitbridge
from commitbridge import CommitbridgeError
from commitbridge.polars import sink_parquet

OVERWRITE: dict[str, Any] = {"conflict_mode": "overwrite"}
REWRITES = pytest.mark.parametrize(
    ("write", "options"),
    [
        (writing("day=1/all.csv"), OVERWRITE),
        (writing("day=1/all.csv"), PARTITIONS),
        (writing("day=1/all.csv"), {"replace_partitions": ["day=1"]}),
        (removing("day=1"), {}),
        (removing("day=1/*.csv"), {}),
    ],
    ids=["table", "written", "named", "rm", "rm by pattern"],
)


@pytest.fixture
def table(lake: Lake, destination: str) -> Table:
    return Table(destination, lake)


def nothing(_: object) -> None:
    pass


@REWRITES
@pytest.mark.parametrize("listed", ["", "/day=1"])
def test_a_rewrite_of_listed_files_keeps_a_later_append_until_they_are_listed_again(
    table: Table, lake: Lake, listed: str, write: Step, options: Any
) -> None:
    commitbridge.files(table.uri + listed)
    lake.write(table.uri, {"day=1/c.csv": LATE})
    for _ in range(2):
        with pytest.raises(CommitbridgeError, match=r"c\.csv has appeared.*commitbridge\.files"):
            table.run(nothing, {}, write, **options)
    assert table.files == {**OLD, "day=1/c.csv": LATE}
    commitbridge.files(table.uri)
    table.run(nothing, {}, write, **options)
    assert "day=1/c.csv" not in table.files


@pytest.mark.parametrize("late", ["day=1/c.csv", "day=3/c.csv"])
def test_an_overlapping_job_of_the_same_process_is_another_writer(
    lake: Lake, tmp_path: Path, late: str
) -> None:
    table = Table(str(tmp_path), lake)
    commitbridge.files(tmp_path)
    table.expect_refusal(nothing, {late: LATE}, writing("day=1/all.csv"), **OVERWRITE)


def test_each_partition_of_a_listed_table_is_checked_until_its_own_rewrite(
    table: Table, lake: Lake
) -> None:
    commitbridge.files(table.uri)
    lake.write(table.uri, {"day=2/c.csv": LATE})
    for _ in range(2):
        table.run(nothing, {}, writing("day=1/all.csv"), **PARTITIONS)
    with pytest.raises(CommitbridgeError, match=r"c\.csv has appeared"):
        commitbridge.job(f"{table.uri}/day=2", **OVERWRITE).commit()


@REWRITES
def test_the_earlier_jobs_of_the_process_cause_no_refusal(
    table: Table, write: Step, options: Any
) -> None:
    commitbridge.files(table.uri)
    table.commit({"day=1/c.csv": LATE, "day=3/hour=1/c.csv": LATE})
    for _ in range(2):
        table.run(nothing, {}, write, **options)
    assert [path for path in table.files if "day=1" in path] == ["day=1/all.csv"]


def test_a_read_through_the_job_replaces_the_listing(table: Table, lake: Lake) -> None:
    commitbridge.files(table.uri)
    lake.write(table.uri, {"day=1/c.csv": LATE})
    table.run(read_day, {}, removing("day=1"))
    assert table.files.keys() == {"day=1/all.csv", "day=2/a.csv"}


@pytest.mark.parametrize("deleted", ["", "day=1"])
@pytest.mark.parametrize("late", [{}, {"day=1/c.csv": LATE}], ids=["alone", "beside an append"])
def test_a_program_that_has_deleted_listed_files_writes_its_only_copy(
    lake: Lake,
    tmp_path: Path,
    deleted: str,
    late: dict[str, bytes],
    caplog: pytest.LogCaptureFixture,
) -> None:
    table = Table(str(tmp_path / "table"), lake)
    commitbridge.files(table.uri)
    shutil.rmtree(tmp_path / "table" / deleted)
    table.run(nothing, late, writing("all.csv"), **OVERWRITE)
    assert table.files.keys() == {"all.csv"}
    assert ("day=1/c.csv is new" in caplog.text) == bool(late)


def test_a_new_partition_of_an_ended_listing_is_not_taken_for_empty(table: Table) -> None:
    commitbridge.files(table.uri)
    table.run(nothing, {}, writing("day=3/a.csv"), **OVERWRITE)
    table.run(nothing, {"day=3/b.csv": LATE}, writing("all.csv"), **OVERWRITE)
    assert table.files.keys() == {"all.csv"}


def append(table: Path, day: int, number: int) -> None:
    sink_parquet(pl.DataFrame({"day": [day], "n": [number]}), table, partition_by="day")


@pytest.fixture
def parquet(tmp_path: Path) -> Path:
    for day in (1, 2):
        append(tmp_path / "table", day, day)
    return tmp_path / "table"


def numbers(table: Path) -> list[int]:
    return sorted(pl.read_parquet(table)["n"])


@pytest.mark.parametrize(
    "options", [OVERWRITE, PARTITIONS, {"replace_partitions": ["day=1", "day=2"]}]
)
@pytest.mark.parametrize("when", ["before the call", "during the call"])
def test_a_scan_that_has_missed_an_append_does_not_delete_it(
    parquet: Path, when: str, options: Any
) -> None:
    def append_once(rows: pl.DataFrame) -> pl.DataFrame:
        if len(files_in(parquet)) == 2:
            with commitbridge.job(parquet) as other, other.open("day=1/late.parquet") as file:
                file.write(late)
        return rows

    late = pl.DataFrame({"day": [1], "n": [9]}).to_pandas().to_parquet()
    frame = pl.scan_parquet(parquet)
    if when == "before the call":
        frame.collect()
        append(parquet, 1, 9)
    else:
        frame = frame.map_batches(append_once)
    with pytest.raises(CommitbridgeError, match="has appeared") as raised:
        sink_parquet(frame, parquet, partition_by="day", **options)
    assert (raised.value.reason, numbers(parquet)) == ("STALE_READ", [1, 2, 9])
    sink_parquet(pl.scan_parquet(parquet), parquet, partition_by="day", **options)
    assert numbers(parquet) == [1, 2, 9]


@pytest.mark.parametrize(
    "scan",
    [
        lambda table: pl.scan_parquet(table).filter(pl.col("day") == 2),
        lambda table: pl.scan_parquet(table / "day=2/*.parquet"),
        lambda table: pl.scan_parquet(commitbridge.files(table)[1:]),
    ],
    ids=["filter", "pattern", "list"],
)
def test_a_scan_may_leave_files_out(parquet: Path, scan: Callable[[Path], pl.LazyFrame]) -> None:
    sink_parquet(scan(parquet), parquet, partition_by="day", **OVERWRITE)
    assert numbers(parquet) == [2]
