"""Runs the README's merge and inbox as printed, with reruns."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any

import duckdb
import pandas as pd
import pytest
from conftest import files_in

import commitbridge

README = (Path(__file__).parents[2] / "README.md").read_text()
MERGE, INBOX = re.findall(r"```python\n(.*?)```", README, re.DOTALL)[3:5]


@pytest.fixture(autouse=True)
def _in_a_new_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run(recipe: str, **names: Any) -> None:
    exec(recipe, {"commitbridge": commitbridge, "os": os, **names})


def test_a_rerun_of_the_merge_changes_no_row(caplog: pytest.LogCaptureFixture) -> None:
    expected: dict[int, str] = {}
    for changes in ({1: "Ada", 2: "Grace"}, {2: "Edsger", 3: "Alan"}, {}):
        expected |= changes
        frame = pd.DataFrame(changes.items(), columns=["id", "name"])
        for _ in range(2):
            run(MERGE, changes=frame.astype({"id": "int64", "name": "str"}))
            rows = duckdb.sql("FROM 'users/*.parquet' ORDER BY id").fetchall()
            assert rows == [*expected.items()]
    assert caplog.messages == []


def test_the_merge_keeps_a_column_that_only_newer_files_have() -> None:
    os.mkdir("users")
    pd.DataFrame({"id": [1], "name": ["Ada"]}).to_parquet("users/a.parquet")
    pd.DataFrame({"id": [2], "name": ["Alan"], "card": [2**60 + 1]}).to_parquet("users/b.parquet")
    run(MERGE, changes=pd.DataFrame({"id": [3], "name": ["Grace"]}))
    rows = duckdb.sql("FROM 'users/*.parquet' ORDER BY id").fetchall()
    assert rows == [(1, "Ada", None), (2, "Alan", 2**60 + 1), (3, "Grace", None)]


def test_a_rerun_of_the_inbox_loads_each_file_once(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def crash(path: str) -> None:
        raise KeyboardInterrupt

    os.mkdir("inbox")
    Path("inbox/a.csv").write_bytes(b"1")
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(os, "remove", crash)
        run(INBOX)
    assert files_in(Path("orders")) == files_in(Path("inbox")) == {"a.csv": b"1"}
    Path("inbox/b.csv").write_bytes(b"2")
    for _ in range(2):
        run(INBOX)
        assert files_in(Path("orders")) == {"a.csv": b"1", "b.csv": b"2"}
        assert (os.listdir("inbox"), caplog.messages) == ([], [])
