"""A program that drops written files without a traceback fails, or gets a warning."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from contextlib import suppress

import pytest
from click.exceptions import Exit
from conftest import Lake

import commitbridge


@pytest.mark.parametrize(
    ("program", "warnings", "status"),
    [
        ("job.open('a').close()", 1, 1),
        ("job.open('a').close(); del job", 1, 1),
        ("job.open('a').close(); commitbridge.job('s3://lake/other').commit()", 1, 0),
        ("job.open('a').close(); job.abort()", 0, 0),
        ("job.filesystem.exists('a')", 0, 0),
        ("with job: sys.exit(0)", 0, 0),
    ],
)
def test_a_program_that_drops_files_warns_once_and_fails_unless_it_has_committed_a_job(
    lake: Lake, destination: str, program: str, warnings: int, status: int
) -> None:
    code = f"import sys, commitbridge\njob = commitbridge.job({destination!r})\n{program}"
    ended = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert (ended.stderr.count(destination), ended.returncode) == (warnings, status)
    assert lake.read(destination) == {}


@pytest.mark.usefixtures("lake")
@pytest.mark.parametrize(("handler", "status"), [("None", 1), ("job.commit()", 0)])
def test_earlier_exit_handlers_run_before_the_status_is_decided(
    destination: str, handler: str, status: int
) -> None:
    code = (
        f"import atexit; atexit.register(lambda: print('handled') or {handler})\n"
        f"import commitbridge; job = commitbridge.job({destination!r}); job.open('a').close()"
    )
    ended = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert (ended.stdout, ended.returncode) == ("handled\n", status)


@pytest.mark.parametrize(
    ("program", "status"),
    [
        ("with job: job.open('a').close(); sys.exit(0)", 1),
        ("with job, job.open('a'): sys.exit()", 1),
        ("with job: job.filesystem.rm('old'); sys.exit(0)", 1),
        ("with job: job.open('a').close(); sys.exit(3)", 3),
    ],
)
def test_an_exit_that_drops_a_change_is_no_success(
    lake: Lake, destination: str, program: str, status: int
) -> None:
    lake.write(destination, {"old": b"old"})
    code = f"import sys, commitbridge\njob = commitbridge.job({destination!r})\n{program}"
    ended = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert (ended.returncode, lake.read(destination)) == (status, {"old": b"old"})
    assert f"are not published to {destination}" in ended.stderr


@pytest.mark.usefixtures("lake")
def test_the_exit_of_click_from_a_task_is_no_success(destination: str) -> None:
    job = commitbridge.job(destination)
    with pytest.raises(SystemExit, match="task m-000000 are not published"):
        with job.task(0).attempt() as attempt:
            attempt.open("a").close()
            raise Exit(0)
    job.abort()


@pytest.mark.usefixtures("lake")
@pytest.mark.parametrize(
    "kind", [SystemExit, GeneratorExit, asyncio.CancelledError, Exit, KeyError]
)
def test_only_an_exception_without_a_traceback_is_logged(
    destination: str, kind: type[BaseException], caplog: pytest.LogCaptureFixture
) -> None:
    with suppress(kind), commitbridge.job(destination) as job, job.task(0).attempt() as attempt:
        attempt.open("a").close()
        raise kind(1)
    for what in (f"job {job.token}", "task m-000000"):
        assert (f"{what} are not published" in caplog.text) == (kind is not KeyError)


def test_an_exit_after_the_commit_is_not_called_unpublished(
    lake: Lake, destination: str, caplog: pytest.LogCaptureFixture
) -> None:
    with suppress(SystemExit), commitbridge.job(destination) as job:
        job.open("a").close()
        job.commit()
        sys.exit(0)
    assert f"not published to {destination}" not in caplog.text
    assert "a" in lake.read(destination)
