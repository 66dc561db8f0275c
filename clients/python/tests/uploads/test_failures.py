"""Transient and permanent failures of calls and uploads."""

from __future__ import annotations

import re
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import get_args

import pytest
from conftest import Lake
from faults import FaultyDaemon, Moment
from servers import REPOSITORY

import commitbridge

LARGE = b"0123456789abcdef" * 2_000_000
"""Content that needs several parts."""


@pytest.mark.parametrize("moment", get_args(Moment))
def test_every_rpc_is_retried_after_a_transient_error(
    lake: Lake, destination: str, tmp_path: Path, moment: Moment, monkeypatch: pytest.MonkeyPatch
) -> None:
    # During a slow call, the client also polls GetCommitStatus, which it never retries.
    monkeypatch.setattr("commitbridge._connection.waits._INTERVAL_SECONDS", 3600)
    daemon = FaultyDaemon(tmp_path, lake.daemon.endpoint, moment)
    with commitbridge.job(destination, success_marker=False, daemon=daemon.endpoint) as job:
        with pytest.raises(ZeroDivisionError), job.task(1).attempt() as attempt:
            attempt.open("half").write(LARGE)
            raise ZeroDivisionError
        job.skip(job.task(1))
        for content in (b"old" * 10_000, LARGE):
            with job.open("file") as file:
                file.write(content)
    assert commitbridge.job(destination, daemon=daemon.endpoint).abort()
    daemon.close()
    assert daemon.failed == {
        *("GetServerInfo", "SetupJob", "SetupTask", "OpenFile", "SignParts", "AbortFile"),
        *("CommitTask", "AbortTask", "FindOmittedTasks", "CommitJob", "AbortJob"),
    }
    assert lake.read(destination) == {"file": LARGE}
    assert lake.daemon.uploads_left(destination) == []


def test_a_job_survives_a_daemon_restart(lake: Lake, destination: str) -> None:
    with commitbridge.job(destination, success_marker=False) as job:
        with job.open("before") as file:
            file.write(LARGE)
        lake.daemon.kill()
        lake.daemon.start()
        with job.open("after") as file:
            file.write(LARGE)
    assert lake.read(destination) == {"before": LARGE, "after": LARGE}


@pytest.mark.parametrize(
    "fault", [(503, "SlowDown"), (403, "AccessDenied"), (400, "RequestTimeout")]
)
def test_a_part_is_retried_if_the_store_rejects_it_once(
    lake: Lake, destination: str, fault: tuple[int, str]
) -> None:
    tries: Counter[str] = Counter()

    def refuse_each_once(method: str, path: str) -> tuple[int, str] | None:
        part = re.search(r"/file\?.*partNumber=\d+", path)  # ignores the daemon's store probe
        if part is None:
            return None
        tries[part[0]] += 1
        return fault if tries[part[0]] == 1 else None

    lake.faults.answer = refuse_each_once
    with commitbridge.job(destination, success_marker=False) as job:
        with job.open("file") as file:
            file.write(LARGE)
    assert set(tries.values()) == {2}
    assert lake.read(destination) == {"file": LARGE}


PART_CASES = (REPOSITORY / "test/clients/retry/parts.txt").read_text().splitlines()


@pytest.mark.parametrize("case", [line for line in PART_CASES if not line.startswith("#")])
def test_the_client_follows_the_contract_for_a_part(
    lake: Lake, destination: str, case: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("commitbridge._base.backoff.Backoff.wait", lambda *_, **__: True)
    status, code, times, result = case.split()
    answers = [(int(status), code)] * int(times)
    lake.faults.answer = lambda _, path: (
        answers.pop() if answers and re.search(r"/file\?.*partNumber=", path) else None
    )
    with suppress(commitbridge.UploadError), commitbridge.job(destination) as job:
        job.filesystem.pipe("file", LARGE[:20_000])
    assert ("failed" if job.published is None else "stored", answers) == (result, [])


def refuse_second_parts(method: str, path: str) -> tuple[int, str] | None:
    return (400, "EntityTooSmall") if "partNumber=2&" in path else None


def test_a_failed_upload_does_not_publish_a_truncated_file(lake: Lake, destination: str) -> None:
    """In aws-sdk-pandas issue 2987, the rest of the buffer was published as the whole file."""
    lake.faults.answer = refuse_second_parts
    with (
        pytest.raises(commitbridge.UploadError, match=r"part 2 of .*EntityTooSmall") as caught,
        commitbridge.job(destination) as job,
    ):
        file = job.open("cut-off.parquet")
        with suppress(OSError):  # like a library that continues with its other files
            for _ in range(10):
                file.write(LARGE)
        with suppress(OSError):
            file.close()
    assert "X-Amz-Signature" not in str(caught.value)
    assert lake.read(destination) == {}
    assert lake.daemon.open_uploads(destination) == []


def test_an_upload_that_fails_after_close_fails_the_commit(lake: Lake, destination: str) -> None:
    lake.faults.answer = refuse_second_parts
    with pytest.raises(commitbridge.UploadError), commitbridge.job(destination) as job:
        with job.open("file") as file:
            file.write(LARGE[: 9 * 1024 * 1024])
    assert lake.read(destination) == {}
