"""An overwrite hides the old files. A read of them must not end in a commit that loses them."""

from __future__ import annotations

import pickle
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import dask.dataframe as dd
import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pytest
from conftest import Lake, files_in
from faults import pass_on
from tables import PARTITIONS

import commitbridge
from commitbridge import CommitbridgeError, Job, Receipt, Task

OVERWRITE: dict[str, Any] = {"conflict_mode": "overwrite"}
READERS: dict[str, Callable[[str, Any], object]] = {
    "pandas": lambda path, files: pd.read_parquet(path, filesystem=files),
    "pyarrow": lambda path, files: ds.dataset(path, filesystem=files).to_table(),
    "polars": lambda path, files: pl.scan_pyarrow_dataset(ds.dataset(path, filesystem=files)),
    "dask": lambda path, files: dd.read_parquet(path, filesystem=files).compute(),
}


def write(job: Any, path: str, number: int) -> None:
    with job.open(path) as file:
        pd.DataFrame({"n": [number]}).to_parquet(file)


@pytest.fixture
def table(tmp_path: Path) -> Path:
    with commitbridge.job(tmp_path) as job:
        write(job, "t/old.parquet", 1)
    return tmp_path


def guarded_load(job: Any, path: str = ".", reader: str = "pandas") -> None:
    with suppress(Exception):  # The first night has no table.
        READERS[reader](path, job.filesystem)
    write(job, "t/new.parquet", 2)


@contextmanager
def refused_job(table: Path, options: dict[str, Any]) -> Iterator[Job]:
    before = files_in(table)
    remedies = r"such as t/old.parquet.*leave out conflict_mode.*and remove.*drop that listing"
    with pytest.raises(CommitbridgeError, match=remedies):
        with commitbridge.job(table, **options) as job:
            yield job
    assert (files_in(table), job.outcome) == (before, "not published")


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize("path", [".", "t"])
@pytest.mark.parametrize("makes_directory", [False, True])
def test_a_job_that_catches_the_refusal_does_not_commit(
    table: Path, makes_directory: bool, path: str, reader: str, options: Any
) -> None:
    with refused_job(table, options) as job:
        if makes_directory:
            job.filesystem.makedirs(path, exist_ok=True)
        guarded_load(job, path, reader)


@pytest.mark.parametrize("more", [{}, {"ignore_other_writers": True}])
def test_a_merge_that_tests_for_the_old_file_fails_at_that_test(table: Path, more: Any) -> None:
    with refused_job(table, {**OVERWRITE, **more}) as job:
        job.filesystem.exists("t/old.parquet")
        pytest.fail("the program would take the table for new")


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("reader", READERS)
def test_a_merge_that_writes_before_it_reads_fails_at_its_next_write(
    table: Path, reader: str, options: Any
) -> None:
    with refused_job(table, options) as job:
        write(job, "t/today.parquet", 2)
        READERS[reader]("t", job.filesystem)
        write(job, "t/merged.parquet", 2)
        pytest.fail("the merge lacks the old rows")


def in_a_task(job: Job) -> None:
    with job.task(0).attempt() as attempt:
        write(attempt, "t/merged.parquet", 2)
    job.add(attempt.receipt)


@pytest.mark.parametrize(
    "change",
    [
        lambda job, _: job.filesystem.rm("t/today.parquet"),
        lambda _, file: file.discard(),
        lambda job, _: in_a_task(job),
    ],
    ids=["rm", "discard", "task"],
)
def test_any_change_of_the_output_counts_as_a_write(table: Path, change: Any) -> None:
    with refused_job(table, OVERWRITE) as job:
        with job.open("t/today.parquet") as file:
            file.write(b"rows")
        job.filesystem.ls("t")
        change(job, file)


def read_in_a_task(job: Job) -> Receipt:
    with job.task(0).attempt() as attempt:
        write(attempt, "t/today.parquet", 2)
        READERS["pandas"]("t", attempt.filesystem)
    return Receipt.from_text(attempt.receipt.to_text())


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("merge", ["before add", "after add", "in a task"])
def test_a_merge_of_what_a_task_has_read_fails(table: Path, merge: str, options: Any) -> None:
    with refused_job(table, options) as job:
        receipt = read_in_a_task(job)
        if merge == "before add":
            write(job, "t/merged.parquet", 2)
        job.add(receipt)
        if merge == "after add":
            write(job, "t/merged.parquet", 2)
        if merge == "in a task":
            in_a_task(job)


def test_a_task_may_count_its_output(table: Path) -> None:
    with commitbridge.job(table, **OVERWRITE) as job:
        write(job, "t/first.parquet", 2)
        job.add(read_in_a_task(job))
        job.filesystem.pipe("_counts", b"1")
    assert files_in(table).keys() == {"t/first.parquet", "t/today.parquet", "_counts"}


@pytest.mark.parametrize(
    "first",
    [
        lambda job: write(job, "t/_started", 3),
        lambda job: write(job, "other/a.parquet", 3),
        lambda job: job.open("t/open.parquet"),
        lambda job: (job.open("t/a.parquet").close(), job.open("merged.parquet")),
        lambda job: (job.open("t/a.parquet").close(), job.filesystem.rm("t/a.parquet")),
    ],
    ids=["marker", "other directory", "open file", "open file elsewhere", "removed file"],
)
def test_a_listing_without_finished_output_is_no_count(table: Path, first: Any) -> None:
    with refused_job(table, OVERWRITE) as job:
        first(job)
        job.filesystem.glob("t/*")


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("in_task", [False, True])
def test_a_program_may_look_at_a_place_that_it_has_removed(
    table: Path, in_task: bool, options: Any
) -> None:
    with commitbridge.job(table, **options) as job:
        job.filesystem.rm("t", recursive=True)
        if in_task:
            run_task(job, job.task(0))
        else:
            guarded_load(job)
    assert files_in(table).keys() == {"t/new.parquet"}


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_file_that_the_overwrite_keeps_is_not_hidden(table: Path, options: Any) -> None:
    (table / "t/_state").write_bytes(b"7")
    with commitbridge.job(table, **options) as job:
        write(job, "t/new.parquet", 2)
        assert job.filesystem.cat_file("t/_state") == b"7"
    assert files_in(table).keys() == {"t/new.parquet", "t/_state"}


def test_a_second_commit_fails_too(table: Path) -> None:
    job = commitbridge.job(table, **OVERWRITE)
    guarded_load(job)
    for _ in range(2):
        with pytest.raises(CommitbridgeError, match="cannot commit"):
            job.commit()
    assert job.abort()


@pytest.mark.parametrize("path", [".", "t"])
@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_the_guard_works_on_the_first_night_and_without_the_check(
    tmp_path: Path, options: Any, path: str, caplog: pytest.LogCaptureFixture
) -> None:
    for check_reads in (None, False):
        with commitbridge.job(tmp_path, check_reads=check_reads, **options) as job:
            guarded_load(job, path)
        assert (job.outcome, caplog.messages) == ("published", [])


def test_the_guard_works_in_a_repeated_run(tmp_path: Path) -> None:
    for _ in range(2):
        with commitbridge.job(tmp_path, idempotency_key="night", **OVERWRITE) as job:
            guarded_load(job, "t")
    assert job.already_committed


def query(files: Any, source: str) -> None:
    with duckdb.connect() as connection:
        connection.register_filesystem(files)
        connection.sql(f"FROM read_parquet('commitbridge://{source}')").fetchall()


def read_while_pyarrow_writes(files: Any) -> None:
    def batches() -> Iterator[pa.RecordBatch]:
        with suppress(OSError):
            yield from ds.dataset("t", filesystem=files).to_batches()

    schema = pa.schema({"n": pa.int64()})
    ds.write_dataset(
        batches(), "u", schema=schema, filesystem=files, format="parquet", use_threads=False
    )


def run_task(job: Job, task: Task) -> None:
    with task.attempt() as attempt:
        guarded_load(attempt)
    job.add(attempt.receipt)


SENDERS = [
    lambda task: pickle.loads(pickle.dumps(task)),
    lambda task: Task.from_text(task.to_text()),
]


@pytest.mark.parametrize("send", SENDERS)
def test_a_task_that_catches_the_refusal_does_not_commit(table: Path, send: Any) -> None:
    with pytest.raises(CommitbridgeError, match="cannot commit"):
        with commitbridge.job(table, **OVERWRITE) as job:
            run_task(job, send(job.task(0)))
    assert files_in(table).keys() == {"t/old.parquet"}


@pytest.mark.parametrize("send", SENDERS)
def test_a_task_of_a_job_without_the_check_commits(table: Path, send: Any) -> None:
    with commitbridge.job(table, check_reads=False, **OVERWRITE) as job:
        run_task(job, send(job.task(0)))
    assert files_in(table).keys() == {"t/new.parquet"}


LOOKS: dict[str, Callable[[Any], object]] = {
    "isdir": lambda files: files.isdir("t"),
    "modified": lambda files: files.modified("t/old.parquet"),
    "du": lambda files: files.du("."),
    "rmdir": lambda files: (files.mkdir("t"), files.rmdir("t")),
    "move": lambda files: files.mv("t/old.parquet", "kept.parquet"),
    "DuckDB's spelling": lambda files: files.protocol and files.ls("commitbridge://t"),
    "append of Dask": lambda files: dd.from_pandas(pd.DataFrame({"n": [2]})).to_parquet(
        "t", filesystem=files, append=True
    ),
    "DuckDB, pattern": lambda files: query(files, "t/*.parquet"),
    "DuckDB, file": lambda files: query(files, "t/old.parquet"),
    "DuckDB, directory": lambda files: query(files, "t"),
    "pandas, file": lambda files: pd.read_parquet("t/old.parquet", filesystem=files),
    "reader in a writer": read_while_pyarrow_writes,
    "reader in Dask's writer": lambda files: dd.read_parquet("t", filesystem=files).to_parquet(
        "u", filesystem=files
    ),
}


@pytest.mark.parametrize("look", LOOKS)
def test_a_look_fails_the_commit_even_if_nothing_is_written(table: Path, look: str) -> None:
    with refused_job(table, OVERWRITE) as job, suppress(Exception):
        LOOKS[look](job.filesystem)


def test_a_look_that_cannot_be_checked_fails_the_commit(lake: Lake, destination: str) -> None:
    lake.write(destination, {"t/old.csv": b"old"})
    with pytest.raises(CommitbridgeError, match=r"cannot commit.*caught this error"):
        with commitbridge.job(destination, **OVERWRITE) as job:
            files = job.filesystem
            lake.faults.answer = lambda *_: (403, "AccessDenied")
            with suppress(PermissionError):
                files.exists("t")
            lake.faults.answer = pass_on
    assert lake.read(destination) == {"t/old.csv": b"old"}


@pytest.mark.parametrize("old_files", [1, 3], ids=["small table", "table above one page"])
def test_calls_of_exists_share_a_listing(
    lake: Lake, destination: str, old_files: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_AGE_SECONDS", 3600)
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_FILES", 2)
    lake.write(destination, {f"day={day}/old.csv": b"old" for day in range(old_files)})
    with commitbridge.job(destination, **OVERWRITE) as job:
        files = job.filesystem
        sent = lake.faults.record(destination)
        assert not any(files.exists(f"day=0/{number}.csv") for number in range(50))
        assert 0 < len(sent) <= 4


@pytest.mark.parametrize(("old_files", "is_shared"), [(5, True), (21, False)])
def test_calls_of_exists_in_a_large_directory_miss_no_file(
    lake: Lake, destination: str, old_files: int, is_shared: bool, monkeypatch: Any
) -> None:
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_AGE_SECONDS", 3600)
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_FILES", 2)
    destination += f"-{old_files}"
    lake.write(destination, {f"t/old-{number}.csv": b"old" for number in range(old_files)})
    with commitbridge.job(destination, **OVERWRITE) as job:
        files = job.filesystem
        sent = lake.faults.record(destination)
        assert not any(files.exists(f"t/{number}.csv") for number in range(50))
        assert (len(sent) <= 12) == is_shared
        with pytest.raises(CommitbridgeError, match=r"t/old-4\.csv"):
            files.exists("t/old-4.csv")
        job.abort()
