"""An overwrite hides the old files. A read of them must not end in a commit that loses them."""

from __future__ import annotations

import pickle
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import dask.dataframe as dd
import duckdb
import pandas as pd
import polars as pl
import pyarrow.dataset as ds
import pytest
from conftest import Lake, files_in
from tables import PARTITIONS

import commitbridge
from commitbridge import CommitbridgeError, Job, Task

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


def write_and_remove(job: Job) -> None:
    write(job, "t/a.parquet", 3)
    job.filesystem.rm("t/a.parquet")


def append_with_dask(files: Any) -> None:
    rows = dd.from_pandas(pd.DataFrame({"n": [2]}), npartitions=1)
    rows.to_parquet("t", filesystem=files, append=True)


def guarded_load(job: Any, path: str = ".", reader: str = "pandas") -> None:
    with suppress(Exception):  # The first night has no table.
        READERS[reader](path, job.filesystem)
    write(job, "t/new.parquet", 2)


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize("path", [".", "t"])
@pytest.mark.parametrize("makes_directory", [False, True])
def test_a_job_that_catches_the_refusal_does_not_commit(
    table: Path, makes_directory: bool, path: str, reader: str, options: Any, caplog: Any
) -> None:
    before = files_in(table)
    with pytest.raises(CommitbridgeError, match=r"cannot commit.*t/old.parquet.*check_reads=False"):
        with commitbridge.job(table, **options) as job:
            if makes_directory:
                job.filesystem.makedirs(path, exist_ok=True)
            guarded_load(job, path, reader)
    assert (files_in(table), job.outcome) == (before, "not published")
    assert "It is not checked" not in caplog.text


@pytest.mark.parametrize(
    ("first", "options"),
    [
        (lambda job: job.filesystem.glob("t/*"), OVERWRITE),
        (lambda job: job.open("t/open.parquet"), OVERWRITE),
        (write_and_remove, OVERWRITE),
        (lambda job: write(job, "t/_started", 3), OVERWRITE),
        (lambda job: job.filesystem.cat_file("t/old.parquet"), PARTITIONS),
    ],
    ids=["a warning", "an open file", "a removed file", "a marker", "a read by name"],
)
def test_an_earlier_step_does_not_lift_the_refusal(table: Path, first: Any, options: Any) -> None:
    with pytest.raises(CommitbridgeError, match=r"^cannot read .* hides its existing files"):
        with commitbridge.job(table, **options) as job:
            first(job)
            pd.read_parquet("t", filesystem=job.filesystem)


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("look", ["read", "ls", "find", "glob"])
def test_a_log_does_not_pass_for_the_table(
    table: Path, look: str, options: Any, caplog: pytest.LogCaptureFixture
) -> None:
    (table / "t/run.log").write_text("last night")
    with commitbridge.job(table, **options) as job:
        job.filesystem.pipe("t/run.log", b"started")
        if look == "read":
            guarded_load(job, "t")
        else:
            getattr(job.filesystem, look)("t/*" if look == "glob" else "t")
    (warning,) = caplog.messages
    assert "t/old.parquet" in warning


def test_an_open_file_does_not_pass_for_the_table(table: Path, caplog: Any) -> None:
    with commitbridge.job(table, **OVERWRITE) as job, job.open("t/merged.parquet"):
        job.filesystem.glob("t/*.parquet")
    (warning,) = caplog.messages
    assert "t/old.parquet" in warning


@pytest.mark.parametrize("makes_directory", [False, True])
@pytest.mark.parametrize("in_task", [False, True])
def test_a_job_with_output_may_count_an_empty_table(
    table: Path, in_task: bool, makes_directory: bool, caplog: pytest.LogCaptureFixture
) -> None:
    with commitbridge.job(table, **OVERWRITE) as job:
        if in_task:
            with job.task(0).attempt() as attempt:
                write(attempt, "good/a.parquet", 2)
            job.add(attempt.receipt)
        else:
            write(job, "good/a.parquet", 2)
        if makes_directory:
            job.filesystem.makedirs("t")
        with suppress(FileNotFoundError):
            assert ds.dataset("t", filesystem=job.filesystem).count_rows() == 0
    assert ([*files_in(table)], len(caplog.messages)) == (["good/a.parquet"], 1)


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


def query(files: Any) -> None:
    with duckdb.connect() as connection:
        connection.register_filesystem(files)
        connection.sql("FROM 'commitbridge://t/*.parquet'").fetchall()


def run_task(job: Job, task: Task) -> None:
    with task.attempt() as attempt:
        guarded_load(attempt)
    job.add(attempt.receipt)


@pytest.mark.parametrize("send", [lambda task: task, lambda task: Task.from_text(task.to_text())])
def test_a_task_that_catches_the_refusal_does_not_commit(table: Path, send: Any) -> None:
    with pytest.raises(CommitbridgeError, match="cannot commit"):
        with commitbridge.job(table, **OVERWRITE) as job:
            run_task(job, send(job.task(0)))
    assert files_in(table).keys() == {"t/old.parquet"}


def test_a_pickled_task_of_a_job_without_the_check_commits(table: Path) -> None:
    with commitbridge.job(table, check_reads=False, **OVERWRITE) as job:
        run_task(job, pickle.loads(pickle.dumps(job.task(0))))
    assert files_in(table).keys() == {"t/new.parquet"}


@pytest.mark.parametrize(
    "look",
    [
        lambda files: files.exists("t"),
        lambda files: files.isfile("t/old.parquet"),
        lambda files: files.find("."),
        lambda files: files.ls("t"),
        lambda files: files.glob("*"),
        lambda files: files.glob("t/*.parquet"),
        query,
        lambda files: files.open("t/old.parquet"),
        lambda files: pd.read_parquet("t/old.parquet", filesystem=files),
        append_with_dask,
    ],
    ids=[
        "exists",
        "isfile",
        "find",
        "ls",
        "glob",
        "pattern",
        "DuckDB",
        "open",
        "one file",
        "append of Dask",
    ],
)
def test_any_other_look_at_hidden_files_commits_with_a_warning(
    table: Path, look: Any, caplog: pytest.LogCaptureFixture
) -> None:
    with commitbridge.job(table, **OVERWRITE) as job:
        with suppress(FileNotFoundError, duckdb.IOException):
            look(job.filesystem)
        write(job, "new.parquet", 2)
    (warning,) = caplog.messages
    assert "t/old.parquet" in warning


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
    lake: Lake, destination: str, old_files: int, is_shared: bool, monkeypatch: Any, caplog: Any
) -> None:
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_AGE_SECONDS", 3600)
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_FILES", 2)
    destination += f"-{old_files}"
    lake.write(destination, {f"t/old-{number}.csv": b"old" for number in range(old_files)})
    with commitbridge.job(destination, **OVERWRITE) as job:
        files = job.filesystem
        sent = lake.faults.record(destination)
        assert not any(files.exists(f"t/{number}.csv") for number in range(50))
        assert (len(sent) <= 12, caplog.messages) == (is_shared, [])
        assert not files.exists("t/old-4.csv")
        assert "t/old-4.csv" in caplog.text
