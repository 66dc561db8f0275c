"""Runs the examples from the docs of earlier releases, each twice in a row."""

from __future__ import annotations

from pathlib import Path

import duckdb
import pandas as pd
import polars
import pyarrow
import pyarrow.dataset
import pytest
from conftest import files_in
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
