"""Runs the examples from the docs of earlier releases. Each one that writes runs twice."""

from __future__ import annotations

import glob
from pathlib import Path

import duckdb
import pandas as pd
import polars
import pyarrow
import pyarrow.dataset
import pytest
import s3fs
from conftest import files_in
from fake_airflow import run_task
from servers import REPOSITORY

import commitbridge

EXAMPLES = REPOSITORY / "test/golden/examples"


@pytest.mark.parametrize(
    ("example", "files"),
    [
        ("2639255/python-readme.py", ["day=1/part-0.parquet"]),
        ("293e3c4/readme.py", ["day=1/part-0.csv"]),
        ("293e3c4/python-readme.py", ["day=1/part-0.csv", "day=2/part-0.csv"]),
    ],
)
def test_a_released_program_publishes_its_files(
    example: str, files: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    program = (EXAMPLES / example).read_text().replace("s3://lake/", "")
    for _ in range(2):
        exec(program, {"frame": pd.DataFrame({"number": [1]})})
        assert sorted(files_in(tmp_path / "events")) == files
        assert (tmp_path / "events/_SUCCESS").exists()


@pytest.mark.parametrize(
    "call", (EXAMPLES / "2639255/python-libraries.txt").read_text().splitlines()
)
def test_a_released_library_call_adds_one_day_per_job(call: str, tmp_path: Path) -> None:
    for day in (1, 2):
        frame = pd.DataFrame({"day": [day], "number": [day]})
        data = {"day": day, "frame": frame, "table": pyarrow.table(frame)}
        with commitbridge.job(tmp_path) as job, duckdb.connect() as connection:
            libraries = {"polars": polars, "pyarrow": pyarrow, "connection": connection}
            exec(call, {"job": job, **data, **libraries})
    assert sorted(pyarrow.dataset.dataset(tmp_path).to_table()["number"].to_pylist()) == [1, 2]


@pytest.mark.usefixtures("aws")
def test_the_released_readers_read_the_committed_files(destination: str) -> None:
    with commitbridge.job(destination) as job, job.open("day=1/part-0.parquet") as file:
        file.write(pd.DataFrame({"number": [7]}).to_parquet())
    program = (EXAMPLES / "502ea4e/reading.py").read_text().replace("s3://lake/events", destination)
    listing, *reads = program.splitlines()
    # A cached file system would have the endpoint of an earlier test.
    s3fs.S3FileSystem.clear_instance_cache()
    with duckdb.connect() as connection:
        # DuckDB would download an extension to read S3 itself.
        connection.register_filesystem(s3fs.S3FileSystem())
        modules = (commitbridge, glob, polars, pyarrow, s3fs)
        names = {"duckdb": connection, **{module.__name__: module for module in modules}}
        exec(listing, names)
        relation, frame, dataset = (eval(read, names) for read in reads)
        rows = [{"number": 7, "day": 1}]
        assert relation.pl().to_dicts() == rows
        assert frame.to_dicts() == rows
        assert dataset.to_table().to_pylist() == rows


def test_the_released_airflow_task_publishes_only_in_its_first_try(tmp_path: Path) -> None:
    dag = (EXAMPLES / "86516a3/airflow.py").read_text().replace("s3://lake", str(tmp_path))
    for _ in range(2):
        run_task(dag, "monday")
        assert list(files_in(tmp_path / "orders").values()) == [b"id,total\n1,9.90\n"]


def test_the_released_overwrite_and_keyed_append_add_one_file_each(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    exec((EXAMPLES / "293e3c4/readme.py").read_text(), {})
    for example in 2 * ["1b1bfd3/python-overwrite.py", "1b1bfd3/python-key.py"]:
        exec((EXAMPLES / example).read_text(), {"commitbridge": commitbridge})
    days = sorted(Path(file).parent.name for file in files_in(tmp_path / "events"))
    assert days == ["day=1", "day=2", "day=3"]


def test_the_released_polars_sink_publishes_only_its_first_run(tmp_path: Path) -> None:
    program = (EXAMPLES / "26ca31e/python-polars.py").read_text()
    for number in (1, 2):
        frame = polars.LazyFrame({"day": [1], "number": [number]})
        exec(program.replace("s3://lake", str(tmp_path)), {"frame": frame})
        assert pyarrow.dataset.dataset(tmp_path / "events").to_table()["number"].to_pylist() == [1]


def test_the_released_compaction_merges_the_files_of_its_partition(tmp_path: Path) -> None:
    partition = tmp_path / "events/day=1"
    partition.mkdir(parents=True)
    for number in (1, 2):
        pd.DataFrame({"number": [number]}).to_parquet(partition / f"{number}.parquet")
    program = (EXAMPLES / "75e23d6/python-compact.py").read_text()
    for _ in range(2):
        exec(program.replace("s3://lake", str(tmp_path)), {})
        (merged,) = partition.iterdir()
        assert sorted(pd.read_parquet(merged)["number"]) == [1, 2]
