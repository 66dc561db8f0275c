"""No signature, repr, message or traceback shows a secret."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from traceback import TracebackException
from typing import Any

import pandas as pd
import polars as pl
import pytest
from conftest import Lake
from tables import lazy

import commitbridge
import commitbridge.dask
import commitbridge.polars
import commitbridge.ray
import commitbridge.spark

SECRET = "-".join(["very", "secret"])  # A traceback shows lines of this file.
KEYS = {"key": "a", "secret": SECRET}

DESCRIBE_ALL_MODULES = """
import importlib, pkgutil, pydoc, commitbridge
print(pydoc.plain(pydoc.render_doc(commitbridge)))
for module in pkgutil.walk_packages(commitbridge.__path__, "commitbridge."):
    print(pydoc.plain(pydoc.render_doc(importlib.import_module(module.name))))
"""


def report_of(call: Callable[[], object]) -> str:
    """Formats a failure with the variables of each frame, as Sentry and pytest do."""
    with pytest.raises((OSError, TypeError, ValueError)) as raised:
        call()
    return "".join(TracebackException.from_exception(raised.value, capture_locals=True).format())


def test_help_shows_no_variable_of_the_environment() -> None:
    environment = {**os.environ, "AWS_SECRET_ACCESS_KEY": SECRET}
    command = [sys.executable, "-c", DESCRIBE_ALL_MODULES]
    text = subprocess.check_output(command, env=environment, text=True)
    assert ("from_environment" in text, SECRET in text) == (True, False)


def test_an_empty_mapping_does_not_stand_for_the_environment(lake: Lake) -> None:
    assert commitbridge.Daemon.from_environment() == commitbridge.Daemon(lake.daemon.endpoint)
    assert commitbridge.Daemon.from_environment({}) is None


@pytest.mark.usefixtures("aws")
@pytest.mark.parametrize(
    "call",
    [
        lambda: commitbridge.job("s3://lake/t", store={"unknown": 1}),
        lambda: commitbridge.job("s3://lake/t", storage_options={**KEYS, "token": b"bytes"}),
        lambda: commitbridge.job(Path(f"s3://key:{SECRET}@lake/t")),
        lambda: commitbridge.job(f"s3://key:{SECRET}@lake/t"),
        lambda: commitbridge.job(f"https://127.0.0.1/t?sig={SECRET}"),
        lambda: commitbridge.job("s3://lake/t", daemon=f"http://user:{SECRET}@127.0.0.1:1"),
        lambda: commitbridge.Daemon(f"http://user:{SECRET}@127.0.0.1:1"),
        lambda: commitbridge.files("s3://lake/t"),
        lambda: commitbridge.spark.configure(None, "s3a://lake/", store={"unknown": 1}),
        lambda: commitbridge.ray.ParquetDatasink("s3://lake/t", mode="?", storage_options=KEYS),
        lambda: commitbridge.polars.sink_parquet(
            pl.DataFrame(), "s3://lake/t", lazy=True, storage_options=KEYS
        ),
        lambda: commitbridge.dask.to_parquet(
            lazy(pd.DataFrame({"n": [1]})), "s3://lake/t", compute=False, storage_options=KEYS
        ),
    ],
)
def test_a_failed_call_shows_no_secret(call: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)
    assert SECRET not in report_of(call)


@pytest.mark.parametrize("uri", ["s3://key:{}@lake/t/a", "https://127.0.0.1/a?sig={}"])
def test_a_rejected_path_shows_no_secret(tmp_path: Path, uri: str) -> None:
    with commitbridge.job(tmp_path) as job:
        assert SECRET not in report_of(lambda: job.open(uri.format(SECRET)))
        assert SECRET not in report_of(lambda: job.filesystem.open(uri.format(SECRET)))


def test_a_failed_read_shows_no_secret(lake: Lake, destination: str) -> None:
    lake.write(destination, {"a": b"old"})
    with commitbridge.job(destination, storage_options={**lake.storage_options, **KEYS}) as job:
        assert SECRET not in report_of(lambda: job.open("a", "rb"))


def test_a_malformed_token_file_shows_no_secret(lake: Lake, tmp_path: Path) -> None:
    (tmp_path / "token").write_text(f"{SECRET}\nsecond line")
    daemon = commitbridge.Daemon(lake.daemon.endpoint, token_file=str(tmp_path / "token"))
    task = commitbridge.Task(daemon, "token", "s3://lake/t", "m-000000")
    assert SECRET not in report_of(task.attempt)


def test_a_failed_upload_shows_no_signed_url(lake: Lake, destination: str) -> None:
    def upload() -> None:
        with commitbridge.job(destination) as job, job.open("a") as file:
            lake.faults.answer = lambda _, path: (400, "Bad") if "partNumber" in path else None
            file.write(bytes(2_000_000))

    report = report_of(upload)
    assert ("UploadError" in report, "X-Amz-Signature" in report) == (True, False)


def test_the_frames_of_the_program_keep_their_variables(tmp_path: Path) -> None:
    def name(number: int) -> str:
        raise ValueError

    rows = lazy(pd.DataFrame({"n": [1]}))
    report = report_of(lambda: commitbridge.dask.to_parquet(rows, tmp_path, name_function=name))
    assert "number = 0" in report


def test_the_objects_of_a_job_show_no_secret(lake: Lake, destination: str) -> None:
    with commitbridge.job(destination, storage_options=lake.storage_options) as job:
        with job.open("a") as file:
            task = job.task(0)
            objects = [job, file, task, job.filesystem]
            text = repr([*objects, *(getattr(each, "__dict__", None) for each in objects)])
        job.skip(task)
    assert lake.store.secret_key not in text + task.to_text()
