"""What a job reports about its commit."""

from __future__ import annotations

import pickle
from pathlib import Path
from typing import Any

import pytest

import commitbridge

pytestmark = pytest.mark.usefixtures("lake")


def write(destination: str, names: str, **options: Any) -> commitbridge.Published:
    with commitbridge.job(destination, **options) as job:
        for number, name in enumerate(names.split()):
            with job.task(number).attempt() as attempt, attempt.open(name) as file:
                file.write(b"x")
            job.add(attempt.receipt)
    return job.commit()


@pytest.mark.parametrize("is_local", [False, True])
def test_an_overwrite_reports_its_changes_and_paths(
    destination: str, tmp_path: Path, is_local: bool
) -> None:
    table = str(tmp_path / "my table") if is_local else destination
    write(table, "a b c d")
    published = write(table, "p=é/z a y", conflict_mode="replace")
    assert published.changes == commitbridge.FileChanges(added=2, replaced=1, deleted=3)
    assert published.paths == [f"{table}/{name}" for name in ("a", "p=é/z", "y")]


def test_a_job_and_its_repeated_run_report_the_partitions(destination: str) -> None:
    names = "day=1/city=K%C3%B6ln/a day=1/city=K%C3%B6ln/b day=2/city=__HIVE_DEFAULT_PARTITION__/c"
    expected = [
        (f"{destination}/day=1/city=K%C3%B6ln", {"day": "1", "city": "Köln"}),
        (f"{destination}/day=2/city=__HIVE_DEFAULT_PARTITION__", {"day": "2", "city": None}),
    ]
    assert write(destination, names, idempotency_key="k").partitions == expected
    assert write(destination, "day=9/city=x/a", idempotency_key="k").partitions == expected
    assert write(destination, "unpartitioned").partitions == []


def test_the_result_is_still_a_tuple_of_three_numbers(destination: str) -> None:
    published = write(destination, "a")
    assert tuple(published) == (1, 1, 1)
    assert published == commitbridge.Published(1, 1, 1)
    assert repr(published) == "Published(files=1, bytes=1, tasks=1)"
    assert pickle.loads(pickle.dumps(published)).paths == [f"{destination}/a"]


def test_a_repeated_run_reports_no_changes(destination: str) -> None:
    write(destination, "a", idempotency_key="day 1")
    repeated = write(destination, "b", idempotency_key="day 1")
    assert (repeated.changes, repeated.paths) == ((0, 0, 0), [])
