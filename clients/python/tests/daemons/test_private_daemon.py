"""The daemon that a process starts for its own jobs."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from importlib.metadata import version
from pathlib import Path

import pytest
from conftest import Lake, files_in

import commitbridge


def socket_of(job: commitbridge.Job) -> Path:
    task = job.task(0)
    job.skip(task)
    return Path(task.daemon.endpoints.removeprefix("unix://"))


def run(program: str, *arguments: object) -> str:
    command = [sys.executable, "-W", "error", "-c", program, *map(str, arguments)]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


NOTEBOOK = """
import sys
import psutil
import commitbridge

jobs = [commitbridge.job(destination) for destination in sys.argv[1:]]
task = jobs[0].task(0)
jobs[0].skip(task)
endpoint = task.daemon.endpoints
for job in jobs:
    with job.open("file") as file:
        file.write(b"x" * 100_000)
    job.commit()
children = psutil.Process().children(recursive=True)
print(len(children), jobs[0].token)
print(endpoint.removeprefix("unix://"))
"""


@pytest.mark.usefixtures("aws")
def test_one_daemon_serves_all_jobs_and_ends_with_the_process(
    lake: Lake, destination: str, tmp_path: Path
) -> None:
    places = [f"{destination}/1", f"{destination}/2", tmp_path / "1", tmp_path / "2"]
    daemons, token, socket = run(NOTEBOOK, *places).split()
    assert daemons == "1"
    assert not Path(socket).parent.exists()
    assert lake.read(f"{destination}/1") == {"file": b"x" * 100_000, "_SUCCESS": b""}
    assert files_in(tmp_path) == {"1/file": b"x" * 100_000, "2/file": b"x" * 100_000}
    records = lake.read(f"s3://lake/.commitbridge/jobs/{token}")
    assert [path for path in records if "/tasks/" in path or "/opened/" in path] == []


COUNTED = """
import sys
import commitbridge

started = []
sys.addaudithook(lambda event, details: event == "subprocess.Popen" and started.append(details[1]))
for table in "ab":
    with commitbridge.job(f"{sys.argv[1]}/{table}") as job, job.open("file") as file:
        file.write(b"x")
# Without /proc, a shell reads the umask.
print(sum(command[-1] != "umask" for command in started))
"""


@pytest.mark.usefixtures("aws")
@pytest.mark.parametrize("is_local", [False, True])
def test_a_program_starts_one_process_for_jobs_in_several_tables(
    destination: str, tmp_path: Path, is_local: bool
) -> None:
    assert run(COUNTED, tmp_path if is_local else destination) == "1\n"


def test_a_killed_daemon_is_replaced_for_the_next_job(tmp_path: Path) -> None:
    program = """
import signal, sys, psutil, commitbridge

signal.signal(signal.SIGPIPE, signal.SIG_DFL)
for name in "ab":
    with commitbridge.job(sys.argv[1]) as job:
        job.open(name).close()
    (daemon,) = psutil.Process().children()
    daemon.kill()
    daemon.wait()
"""
    run(program, tmp_path)
    assert files_in(tmp_path) == {"a": b"", "b": b""}


TERMINATING = """
import gc, sys, psutil, commitbridge

def terminate_children():
    (child,) = psutil.Process().children()
    child.terminate()
    child.wait(60)

for name in "ab":
    with commitbridge.job(sys.argv[1]) as job:
        job.open(name).close()
    terminate_children()
commitbridge.job(sys.argv[1])  # The program drops this job.
gc.collect()
terminate_children()
"""


def test_sigterm_ends_a_daemon_without_a_job_and_the_next_job_starts_another(
    tmp_path: Path,
) -> None:
    run(TERMINATING, tmp_path)
    assert files_in(tmp_path) == {"a": b"", "b": b""}


ON_TERMINAL = """
import fcntl, os, signal, sys, termios, commitbridge

os.setsid()
signal.signal(signal.SIGHUP, signal.SIG_IGN)
fcntl.ioctl(os.openpty()[1], termios.TIOCSCTTY, 0)
commitbridge.job(sys.argv[1], storage_options={"profile": "mfa"}).commit()
"""


def test_a_credential_helper_can_prompt_on_the_terminal(
    lake: Lake, destination: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    keys = {"AccessKeyId": lake.store.access_key, "SecretAccessKey": lake.store.secret_key}
    (tmp_path / "keys").write_text(json.dumps({"Version": 1, **keys}))
    (tmp_path / "helper").write_text("cat cache || { echo Code: >/dev/tty && tee cache <keys; }")
    (tmp_path / "config").write_text(
        f"[profile mfa]\nregion = {lake.store.region}\ncredential_process = sh helper\n"
    )
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("COMMITBRIDGE_ENDPOINTS")
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://{lake.store.address}")
    run(ON_TERMINAL, destination)
    assert lake.read(destination) == {"_SUCCESS": b""}


def test_jobs_with_different_settings_for_one_bucket_do_not_share_a_daemon(
    lake: Lake, destination: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("COMMITBRIDGE_ENDPOINTS")
    wrong = {**lake.storage_options, "secret": "wrong"}
    with commitbridge.job(destination, storage_options=lake.storage_options) as job:
        with pytest.raises(commitbridge.AccessDeniedError):
            commitbridge.job(destination, storage_options=wrong)
        # The daemon rejects this endpoint at its start, and must come back for the running job.
        with pytest.raises(commitbridge.DaemonUnreachableError, match="endpoint"):
            commitbridge.job("s3://other/table", storage_options={"endpoint_url": "no url"})
        job.filesystem.pipe("file", b"x")
    assert lake.read(destination) == {"file": b"x", "_SUCCESS": b""}


KILLED = """
import os, signal, sys
import commitbridge

job = commitbridge.job(sys.argv[1])
job.open("half").write(b"x" * 20_000_000)
print(job.token, job.task(0).daemon.endpoints.removeprefix("unix://"), flush=True)
os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.mark.usefixtures("aws")
@pytest.mark.parametrize("is_local", [False, True])
def test_the_cli_aborts_the_job_of_a_killed_process_given_its_destination(
    lake: Lake, destination: str, tmp_path: Path, is_local: bool
) -> None:
    place = str(tmp_path) if is_local else destination
    killed = subprocess.run(
        [sys.executable, "-c", KILLED, place], stdout=subprocess.PIPE, text=True, check=False
    )
    assert killed.returncode == -signal.SIGKILL
    token, socket = killed.stdout.split()
    while Path(socket).parent.exists():
        time.sleep(0.05)
    abort = [sys.executable, "-m", "commitbridge", "jobs", "abort", token]
    assert "No root was given" in subprocess.run(abort, capture_output=True, text=True).stderr
    aborted = subprocess.run([*abort, place, "--json"], stdout=subprocess.PIPE, check=True)
    assert json.loads(aborted.stdout)["state"] == "aborted"
    assert (lake.read(destination), files_in(tmp_path)) == ({}, {})
    assert lake.daemon.open_uploads(destination) == []


@pytest.mark.usefixtures("aws")
def test_a_private_daemon_that_cannot_start_reports_the_cause(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("AWS_ENDPOINT_URL", "no url")
    with pytest.raises(commitbridge.DaemonUnreachableError, match="endpoint"):
        commitbridge.job("s3://lake/table")


def test_the_module_runs_the_daemons_cli_and_returns_its_exit_code(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("COMMITBRIDGE_ENDPOINTS", "127.0.0.1:7420")  # not a daemon setting
    command = [sys.executable, "-m", "commitbridge"]
    said = subprocess.run([*command, "version"], capture_output=True, text=True, check=True).stdout
    assert said.strip() == version("commitbridge")
    assert subprocess.run([*command, "no-command"], capture_output=True).returncode == 2


def test_a_missing_daemon_bundle_or_node_is_reported_with_advice(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.delenv("COMMITBRIDGE_ENDPOINTS", raising=False)
    monkeypatch.setenv("PATH", "")
    with pytest.raises(ValueError, match=r"needs Node.js: .*commitbridge\[daemon"):
        commitbridge.job("s3://unserved/table")
    monkeypatch.setattr("commitbridge._private.process._BUNDLE", Path(os.devnull) / "none")
    with pytest.raises(ValueError, match="has no daemon, because it was not built"):
        commitbridge.job("s3://unserved/table")
