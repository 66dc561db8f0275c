"""One kept process resolves the destinations of all jobs."""

from __future__ import annotations

import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil  # type: ignore[import-untyped]
import pytest
from conftest import Lake

import commitbridge
from commitbridge._private.root import find_root


def resolve(path: Path | str, expected: Path) -> psutil.Process:
    """Returns the process that answered."""
    assert find_root(path, {})[0] == f"file://{expected}"
    running = (each for each in psutil.Process().children() if each.status() != "zombie")
    (resolver,) = (each for each in running if each.environ().get("TEST") == os.environ["TEST"])
    return resolver


@pytest.fixture(autouse=True)
def _own_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Keeps the daemons of other tests from answering."""
    monkeypatch.setenv("TEST", tmp_path.name)


def test_the_process_is_reused_and_follows_a_changed_link(tmp_path: Path) -> None:
    first = resolve(tmp_path / "link", tmp_path / "link")
    (tmp_path / "link").symlink_to(tmp_path / "table")
    assert resolve(tmp_path / "link", tmp_path / "table") == first
    first.kill()
    assert find_root(tmp_path / "other", {})[0] == f"file://{tmp_path}/other"


def test_the_process_is_replaced_after_a_change_of_directory_or_umask(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    resolve(tmp_path / "table", tmp_path / "table")
    monkeypatch.chdir(tmp_path)
    second = resolve("table", tmp_path / "table")
    before = os.umask(0o037)
    try:
        assert resolve("table", tmp_path / "table") != second
    finally:
        os.umask(before)


@pytest.mark.usefixtures("aws")
def test_a_search_that_hangs_or_is_interrupted_does_not_disturb_other_jobs(
    lake: Lake, destination: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://{lake.faults.address}")
    held, released = threading.Event(), threading.Event()

    def hold(method: str, path: str) -> None:
        if "slow-table" in path:
            held.set()
            released.wait(240)

    def resolve_and_interrupt() -> str:
        assert held.wait(240)
        uri, _ = find_root(f"{destination}/meanwhile", {})
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGUSR1)
        return uri

    lake.faults.answer = hold
    handler = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    with commitbridge.job(destination) as job, ThreadPoolExecutor() as threads:
        meanwhile = threads.submit(resolve_and_interrupt)
        with pytest.raises(KeyboardInterrupt):
            commitbridge.job("s3://lake/slow-table")
        signal.signal(signal.SIGUSR1, handler)
        released.set()
        assert meanwhile.result() == f"{destination}/meanwhile"
        assert find_root(f"{destination}/next", {})[0] == f"{destination}/next"
        job.filesystem.pipe("file", b"x")
    assert lake.read(destination) == {"file": b"x", "_SUCCESS": b""}


def test_a_kept_process_reads_the_aws_profile_again(
    lake: Lake, destination: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("COMMITBRIDGE_ENDPOINTS")
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://{lake.store.address}")
    for profile in ("first", "second"):
        (tmp_path / "config").write_text(
            f"[profile {profile}]\nregion = {lake.store.region}\n"
            f"aws_access_key_id = {lake.store.access_key}\n"
            f"aws_secret_access_key = {lake.store.secret_key}\n"
        )
        staging = f"{destination}/{profile}/.commitbridge/jobs"
        lake.write(staging, {".staging-root": b""})
        assert find_root(f"{destination}/{profile}/t", {"profile": profile})[1].staging == staging
