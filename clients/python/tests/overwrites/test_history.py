"""Appends, compactions and increments of a counter run at once, and are killed at random."""

from __future__ import annotations

import os
import random
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import history_worker
import pytest
from conftest import Lake
from faults import LostRefusalDaemon
from servers import DaemonProcess

import commitbridge

SEED = os.environ.get("COMMITBRIDGE_TEST_SEED", "0")


class Writer:
    def __init__(self, directory: Path, role: str, table: str, name: str, jobs: int) -> None:
        self._command = [sys.executable, history_worker.__file__, role, table, name, str(jobs)]
        self._output = directory / f"{role}-{name}"
        self.start()

    def start(self) -> None:
        with self._output.open("ab") as output:
            self._process = subprocess.Popen(self._command, stdout=output)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    @property
    def is_running(self) -> bool:
        assert self._process.poll() in (None, 0), f"{self._output.name} has failed"
        return self._process.returncode is None

    @property
    def kept(self) -> list[int]:
        """The number of files that each finished job has kept."""
        return [int(line) for line in self._output.read_text().split()]


@pytest.fixture
def daemon(lake: Lake, monkeypatch: pytest.MonkeyPatch) -> Iterator[DaemonProcess]:
    """Its commits wait only briefly for a killed job."""
    own = DaemonProcess(lake.store, lake.store.address, {"recovery": {"after": "15s"}})
    monkeypatch.setenv("COMMITBRIDGE_ENDPOINTS", own.endpoint)
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", lake.store.access_key)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", lake.store.secret_key)
    yield own
    own.remove()


@pytest.mark.parametrize(
    ("jobs", "kills", "daemon_kills"), [(4, 2, 0), pytest.param(40, 16, 2, marks=pytest.mark.full)]
)
def test_each_row_is_there_once_and_no_increment_is_lost(
    lake: Lake,
    daemon: DaemonProcess,
    destination: str,
    tmp_path: Path,
    jobs: int,
    kills: int,
    daemon_kills: int,
) -> None:
    choices = random.Random(SEED)
    events, state = f"{destination}/events", f"{destination}/state"
    history_worker.append(events, "first")
    lake.write(state, {"counter": b"%09d" % 0})
    with ExitStack() as cleanup:
        roles = {"append": events, "increment": state, "compact": events}
        writers = [
            Writer(tmp_path, role, table, name, sys.maxsize if role == "compact" else jobs)
            for role, table in roles.items()
            for name in "xy"
        ]
        for writer in writers:
            cleanup.callback(writer.kill)
        finite, compactions = writers[:4], writers[4:]

        def wait_for_jobs(number: int) -> None:
            while all(each.is_running for each in compactions):
                is_running = [each.is_running for each in finite]
                if sum(len(each.kept) for each in finite) >= number or not any(is_running):
                    return
                time.sleep(0.02)

        moments = sorted(choices.sample(range(1, 4 * jobs), kills + daemon_kills))
        victims: list[Writer | DaemonProcess] = [*choices.choices(writers, k=kills)]
        victims += [daemon] * daemon_kills
        choices.shuffle(victims)
        for moment, victim in zip(moments, victims, strict=True):
            wait_for_jobs(moment)
            time.sleep(choices.uniform(0, 0.3))
            victim.kill()
            victim.start()
        wait_for_jobs(sys.maxsize)
        # Appends go on until a compaction has kept one, so this does not depend on timing.
        keys = ["first", *(f"{name}-{number}" for name in "xy" for number in range(jobs))]
        while not any(each.is_running and any(each.kept) for each in compactions):
            assert len(keys) < 1_000, "no compaction has succeeded during the appends"
            keys.append(f"more-{len(keys)}")
            history_worker.append(events, keys[-1])
    # The commit of a killed compaction may still be running. One more waits for it.
    last = [sys.executable, history_worker.__file__, "compact", events, "z", "1"]
    subprocess.run(last, check=True)
    assert len(lake.read(f"{events}/day=1")) == 1
    rows = lake.query(events, "SELECT id FROM rows ORDER BY id")
    assert [row for (row,) in rows] == sorted(f"{key}-{part}" for key in keys for part in "ab")
    assert int(lake.read(state)["counter"]) == 2 * jobs


def test_a_writer_runs_again_if_the_refusal_of_its_stale_read_is_lost(
    lake: Lake, destination: str, tmp_path: Path
) -> None:
    lake.write(destination, {"counter": b"0"})

    def increment() -> commitbridge.Job:
        access = lake.storage_options
        with commitbridge.job(destination, daemon=proxy.endpoint, storage_options=access) as job:
            counter = int(job.filesystem.cat("counter"))
            job.filesystem.pipe("counter", b"%d" % (counter + 1))
            if counter == 0:
                lake.write(destination, {"counter": b"10"})
        return job

    with closing(LostRefusalDaemon(tmp_path, lake.daemon.endpoint)) as proxy:
        history_worker.until_published(increment)
    assert "/commitbridge.v1.JobService/CommitJobWithReads" in proxy.failed
    assert lake.read(destination)["counter"] == b"11"
