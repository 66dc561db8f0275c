"""Pickles name modules, and cross between releases during a rolling upgrade."""

from __future__ import annotations

import os
import pickle
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import Lake
from servers import REPOSITORY

import commitbridge

RELEASES = {"0.2.0": "26ca31e1", "0.3.0": "75e23d6a"}
PROGRAM = Path(__file__).parents[1] / "mixed_releases.py"


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("upgraded", ["driver", "worker"])
def test_a_driver_and_a_worker_cooperate_if_only_one_is_upgraded(
    upgraded: str, release: str, lake: Lake, destination: str, tmp_path: Path
) -> None:
    archive = ["git", "archive", f"{RELEASES[release]}:clients/python/src"]
    source = subprocess.check_output(archive, cwd=REPOSITORY)
    subprocess.run(["tar", "xf", "-"], input=source, cwd=tmp_path, check=True)
    current = Path(commitbridge.__file__).parents[1]
    driver, worker = (current, tmp_path) if upgraded == "driver" else (tmp_path, current)

    printed = subprocess.check_output(
        [sys.executable, PROGRAM, destination, worker],
        env={**os.environ, "PYTHONPATH": str(driver)},
        text=True,
    )

    assert [Path(line).parents[1] for line in printed.splitlines()] == [driver, worker]
    assert lake.read(f"{destination}/task")["a"] == b"a"
    for table in ("dask", "ray"):
        numbers = lake.query(f"{destination}/{table}", "select number from rows order by 1")
        assert numbers == [(1,), (2,)]


def test_a_result_that_release_502ea4e6_has_pickled_still_loads() -> None:
    """That release and the earlier ones define `Published` in `_job`."""
    pickled = b"\x80\x02ccommitbridge._job\nPublished\nq\x00K\x01K\x02K\x03\x87q\x01\x81q\x02."
    published = pickle.loads(pickled)
    assert (published, published.changes, published.already_committed) == ((1, 2, 3), None, False)
