"""What the `storage_options` of a job mean for a shared daemon."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from conftest import Lake, reader
from servers import Store

import commitbridge
from commitbridge import CommitbridgeError

OLD = {"old": b"old"}


@pytest.fixture
def other_store(tmp_path: Path) -> Iterator[dict[str, Any]]:
    """The options for a second server, which also has a bucket `lake`."""
    store = Store(tmp_path)
    reader(store).create_dir("lake")
    keys = {"key": store.access_key, "secret": store.secret_key}
    yield {**keys, "endpoint_url": f"http://{store.address}"}
    store.kill()


def test_a_daemon_is_not_used_for_another_store_than_the_program_names(
    lake: Lake, destination: str, other_store: dict[str, Any]
) -> None:
    lake.write(destination, OLD)
    assert commitbridge.files(destination, storage_options=lake.storage_options)
    with pytest.raises(CommitbridgeError, match="the store of storage_options is not"):
        with commitbridge.job(destination, conflict_mode="overwrite", storage_options=other_store):
            pass
    with pytest.raises(CommitbridgeError, match="the store of storage_options is not"):
        commitbridge.files(destination, storage_options=other_store)
    assert lake.read(destination) == OLD


@pytest.mark.parametrize("variable", ["AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"])
def test_a_daemon_is_not_used_for_another_store_than_the_environment_names(
    lake: Lake,
    destination: str,
    other_store: dict[str, Any],
    monkeypatch: pytest.MonkeyPatch,
    variable: str,
) -> None:
    lake.write(destination, OLD)
    monkeypatch.setenv(variable, other_store["endpoint_url"])
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", other_store["key"])
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", other_store["secret"])
    with pytest.raises(CommitbridgeError, match=f"the store of {variable} is not"):
        commitbridge.job(destination, conflict_mode="overwrite").commit()
    assert lake.read(destination) == OLD


def test_the_same_store_is_checked_once_and_causes_no_warning(
    lake: Lake, destination: str, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("commitbridge._table.same_store._proven", set())
    witnesses = []
    for _ in range(2):
        sent = lake.faults.record("-witness")
        commitbridge.job(destination, storage_options=lake.storage_options).abort()
        witnesses.append(bool(sent))
    assert (witnesses, caplog.messages) == ([True, False], [])


@pytest.mark.usefixtures("lake")
def test_an_endpoint_that_cannot_be_checked_is_refused(
    destination: str, other_store: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "fsspec", None)
    with pytest.raises(CommitbridgeError, match="pip install s3fs, or remove storage_options"):
        commitbridge.job(destination, storage_options=other_store).abort()


@pytest.mark.parametrize(
    "options",
    [
        {"s3_additional_kwargs": {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "team-key"}},
        {"aws_server_side_encryption": "aws:kms", "aws_sse_kms_key_id": "team-key"},
    ],
    ids=["fsspec", "Polars"],
)
def test_the_encryption_travels_with_the_job(lake: Lake, destination: str, options: Any) -> None:
    lake.faults.kms_keys.clear()
    with commitbridge.job(destination, storage_options=options) as job:
        job.filesystem.pipe("a", b"rows")
    assert lake.faults.kms_keys[f"/{destination.removeprefix('s3://')}/a"] == "team-key"


@pytest.mark.usefixtures("lake")
def test_an_encryption_that_cannot_travel_is_refused(destination: str) -> None:
    options = {"s3_additional_kwargs": {"SSECustomerAlgorithm": "AES256"}}
    with pytest.raises(ValueError, match="SSECustomerAlgorithm is not supported"):
        commitbridge.job(destination, storage_options=options).abort()
