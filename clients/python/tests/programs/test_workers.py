"""Jobs in long-lived programs: signals, limits, exit handlers, threads and gevent."""

from __future__ import annotations

import os
import random
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import psutil  # type: ignore[import-untyped]
import pytest
from conftest import Lake, files_in
from servers import Server, answers, free_port

import commitbridge

TESTS = Path(__file__).parents[1]
SEED = os.environ.get("COMMITBRIDGE_TEST_SEED", "0")
CONTENT = b"x" * 1_000_000


def run(program: str, *arguments: object, limit: str = "true") -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-c", program, *map(str, arguments)]
    ended = subprocess.run(
        ["/bin/sh", "-c", f'{limit} && exec "$@"', "sh", *command],
        capture_output=True,
        text=True,
        timeout=590,
    )
    assert ended.returncode == 0, ended.stderr
    return ended


def wait_until(is_reached: Callable[[], bool]) -> None:
    give_up = time.monotonic() + 240
    while not is_reached():
        assert time.monotonic() < give_up
        time.sleep(0.02)


MANY_FILES = """
import sys, commitbridge
with commitbridge.job(sys.argv[1], success_marker=False) as job:
    for number in range(800):
        with job.open(str(number)) as file:
            file.write(b"x" * 20_000)
"""


def test_a_job_adapts_to_a_memory_limit(tmp_path: Path) -> None:
    run(MANY_FILES, tmp_path, limit="ulimit -d 524288")
    assert len(files_in(tmp_path)) == 800


def test_a_warning_of_the_private_daemon_reaches_the_logger(tmp_path: Path) -> None:
    (tmp_path / "warn.js").write_text(
        'process.once("exit", () => console.error("a line of Node.js"));'
        'setTimeout(function warn() { process.emitWarning("careful", "CommitbridgeWarning");'
        " setTimeout(warn, 5).unref(); }).unref();"
    )
    program = "import sys, commitbridge; commitbridge.job(sys.argv[1]).commit()"
    options = f"export NODE_OPTIONS='--require {tmp_path}/warn.js'"
    said = run(program, tmp_path / "table", limit=options).stderr.splitlines()
    assert {"The private daemon: careful", "The private daemon: a line of Node.js"} <= {*said}


DISTURBED = """
import os, shutil, signal, sys, threading, time, psutil, commitbridge
from concurrent.futures import ProcessPoolExecutor

def kill_and_await_popen():
    pipes, pipe = threading.Semaphore(0), os.pipe
    def slow_pipe():
        ends = pipe()
        if threading.current_thread() is not threading.main_thread():
            pipes.release()
            time.sleep(0.3)
        return ends
    os.pipe = slow_pipe
    daemon.kill()
    assert all(pipes.acquire(timeout=60) for _ in ("stdin", "stdout", "stderr", "errors of exec"))

def write(task):
    with task.attempt() as attempt, attempt.open(task.name) as file:
        file.write(b"x" * 1_000_000)
    return attempt.receipt

with commitbridge.job(sys.argv[1], success_marker=False) as job:
    job.add(write(job.task(0)))
    task = job.task(1)
    socket = task.daemon.endpoints.removeprefix("unix://")
    (daemon,) = psutil.Process().children()
    {disturbance}
    with ProcessPoolExecutor(1) as worker:  # This process makes no call meanwhile.
        job.add(worker.submit(write, task).result())
print(daemon.is_running())
"""


@pytest.mark.parametrize(
    ("disturbance", "survives"),
    [
        (
            "[*map(daemon.send_signal, (signal.SIGTERM, signal.SIGINT, signal.SIGHUP))]",
            True,
        ),
        ("daemon.kill()", False),
        ("kill_and_await_popen()", False),
        ("os.unlink(socket)", False),
        pytest.param("shutil.rmtree(os.path.dirname(socket))", False, marks=pytest.mark.full),
    ],
    ids=["signals", "killed", "fork in a restart", "socket removed", "directory removed"],
)
def test_a_running_job_keeps_its_private_daemon(
    tmp_path: Path, disturbance: str, survives: bool
) -> None:
    ended = run(DISTURBED.format(disturbance=disturbance), tmp_path)
    assert files_in(tmp_path) == {"m-000000": CONTENT, "m-000001": CONTENT}
    assert (ended.stdout.strip(), "was restarted" in ended.stderr) == (str(survives), not survives)


KILLED_WITH_CHILD = """
import os, signal, sys, psutil, commitbridge

job = commitbridge.job(sys.argv[1])
print(psutil.Process().children()[0].pid, flush=True)
if os.fork() == 0:
    sys.stdin.read()
    os._exit(0)
os.kill(os.getpid(), signal.SIGKILL)
"""


def test_the_private_daemon_ends_with_a_killed_program_whose_child_lives_on(tmp_path: Path) -> None:
    command = [sys.executable, "-c", KILLED_WITH_CHILD, str(tmp_path)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
        assert program.stdout is not None
        pid = int(program.stdout.readline())
        assert program.wait() == -signal.SIGKILL

        def has_ended() -> bool:
            try:
                return bool(psutil.Process(pid).status() == psutil.STATUS_ZOMBIE)
            except psutil.NoSuchProcess:
                return True

        wait_until(has_ended)


def test_the_error_about_a_lost_private_daemon_advises_no_shared_settings(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    program = (
        "import sys, commitbridge; job = commitbridge.job(sys.argv[1]);"
        " print(job.task(0).to_text()); job.abort()"
    )
    task = commitbridge.Task.from_text(run(program, tmp_path).stdout)
    wait_until(lambda: not os.path.exists(task.daemon.endpoints.removeprefix("unix://")))
    monkeypatch.setattr("commitbridge._base.backoff.Backoff.wait", lambda *_, **__: False)
    with pytest.raises(commitbridge.DaemonUnreachableError, match="job still runs") as caught:
        task.attempt()
    assert "TLS" not in str(caught.value)
    assert "COMMITBRIDGE_" not in str(caught.value)


LATE = """
import atexit, sys, threading

def write(job=None):
    import commitbridge
    with job or commitbridge.job(sys.argv[1], conflict_mode="replace") as job:
        with job.open("file") as file:
            file.write(b"x" * 1_000_000)

{start}
"""


@pytest.mark.parametrize(
    "start",
    [
        "import commitbridge; atexit.register(write)",
        "atexit.register(write)",
        "atexit.register(lambda: write(job)); from commitbridge import job; job = job(sys.argv[1])",
        "threading.Thread(target=lambda: (threading.main_thread().join(), write())).start()",
    ],
    ids=["exit handler", "imported at exit", "begun before the exit", "late thread"],
)
def test_a_job_works_after_the_main_thread_has_ended(tmp_path: Path, start: str) -> None:
    assert run(LATE.format(start=start), tmp_path).stderr == ""
    assert files_in(tmp_path) == {"file": CONTENT}


@pytest.mark.parametrize(
    ("is_local", "moments"),
    [
        pytest.param(True, [], id="after each lock"),
        pytest.param(True, [10, SEED], id="10 on a disk"),
        pytest.param(True, [500, SEED], id="500 on a disk", marks=pytest.mark.full),
        pytest.param(False, [500, SEED], id="500 on S3", marks=pytest.mark.full),
    ],
)
@pytest.mark.usefixtures("aws")
def test_a_worker_survives_time_limits_and_publishes_each_job_once(
    lake: Lake, destination: str, tmp_path: Path, moments: list[object], is_local: bool
) -> None:
    program = (TESTS / "interrupted_worker.py").read_text()
    jobs = int(run(program, tmp_path if is_local else destination, *moments).stdout)
    assert jobs > 1
    stored = files_in(tmp_path) if is_local else lake.read(destination)
    rows = Counter(line for content in stored.values() for line in content.split())
    assert rows == {b"%09d" % number: 1 + 3_000 for number in range(jobs)}


def test_threads_can_share_a_binary_file(tmp_path: Path) -> None:
    lines = [[b"%d %9999d\n" % (thread, line) for line in range(250)] for thread in range(8)]
    with commitbridge.job(tmp_path) as job, job.open("file") as file:
        with ThreadPoolExecutor(8) as threads:
            list(threads.map(file.writelines, lines))
    stored = files_in(tmp_path)["file"].splitlines(keepends=True)
    assert Counter(stored) == Counter(line for each in lines for line in each)


@pytest.mark.parametrize("options", [pytest.param([], marks=pytest.mark.full), ["--preload"]])
@pytest.mark.usefixtures("aws")
def test_jobs_run_in_a_gevent_worker_of_gunicorn(
    lake: Lake, destination: str, tmp_path: Path, options: list[str]
) -> None:
    address = f"127.0.0.1:{free_port()}"
    gunicorn = [sys.executable, "-m", "gunicorn", "-k", "gevent", "--no-control-socket", *options]
    server = Server(
        [
            *gunicorn,
            "--timeout",
            "3600",
            "--bind",
            address,
            "--pythonpath",
            str(TESTS),
            "web_app:app",
        ],
        tmp_path / "log",
        {},
        lambda: answers(address),
    )
    places = [destination, str(tmp_path / "table")]
    kinds = ["small-1", "small-2", "small-3", "large", "polars", "pyarrow"]

    def request(query: str) -> bytes:
        opener = build_opener(ProxyHandler({}))
        with opener.open(f"http://{address}/?{query}", timeout=240) as response:
            return bytes(response.read())

    try:
        with ThreadPoolExecutor(12) as clients:
            replies = list(
                clients.map(request, [f"{k}@{place}" for place in places for k in kinds])
            )
    finally:
        server.kill()
        print(server.output)
    assert replies == [b"published"] * 12
    for stored in (lake.read(destination), files_in(tmp_path / "table")):
        assert {path.partition("/")[0] for path in stored} == {*kinds}
        assert stored["large/file"] == random.Random(0).randbytes(9_000_000)
