"""The cost of a job that writes or replaces many partitions."""

from __future__ import annotations

import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path

import pyarrow as pa
import pyarrow.dataset as ds
import pytest
from conftest import Lake, files_in

import commitbridge


class Listings:
    """Counts the listings of partitions, and holds the first until `together` are in flight."""

    def __init__(self, together: int) -> None:
        self.paths: list[str] = []
        self.overlap = False
        self._barrier = threading.Barrier(together, self._note_overlap)

    def answer(self, method: str, path: str) -> None:
        if method == "GET" and "list-type" in path and "day%3D" in path:
            self.paths.append(path)
            with suppress(threading.BrokenBarrierError):
                self._barrier.wait(timeout=20)
            self._barrier.abort()

    def _note_overlap(self) -> None:
        self.overlap = True


def replace_days(job: commitbridge.Job, days: int) -> None:
    write_days(job, range(days), "delete_matching")


def write_days(job: commitbridge.Job, days: range, behavior: str = "error") -> None:
    ds.write_dataset(
        pa.table({"day": days, "value": days}),
        ".",
        filesystem=job.filesystem,
        format="csv",
        partitioning=["day"],
        partitioning_flavor="hive",
        existing_data_behavior=behavior,
    )


@pytest.mark.parametrize("days", [3, 30])
def test_delete_matching_lists_the_partitions_concurrently(
    lake: Lake, destination: str, days: int
) -> None:
    lake.write(destination, {"day=0/old": b"", "day=kept/old": b""})
    while_writing, at_commit = Listings(together=3), Listings(together=3)
    with commitbridge.job(destination, success_marker=False) as job:
        lake.faults.answer = while_writing.answer
        replace_days(job, days)
        lake.faults.answer = at_commit.answer
    written = {f"day={day}/part-0.csv" for day in range(days)}
    assert lake.read(destination).keys() == {*written, "day=kept/old"}
    assert (len(while_writing.paths), while_writing.overlap) == (days, True)
    # The client and the daemon list each partition, and the daemon looks for existing names once.
    assert (len(at_commit.paths), at_commit.overlap) == (2 * days + 1, True)


def test_pyarrow_does_not_look_for_each_new_file(lake: Lake, destination: str) -> None:
    lake.write(destination, {"day=0/old": b""})
    listings = Listings(together=1)
    with commitbridge.job(destination, conflict_mode="append") as job:
        lake.faults.answer = listings.answer
        write_days(job, range(10))
        assert listings.paths == []


@pytest.mark.parametrize("max_files", [1, 1_000])
def test_pyarrow_does_not_replace_a_file_that_appeared_since_its_last_write(
    lake: Lake, destination: str, monkeypatch: pytest.MonkeyPatch, max_files: int
) -> None:
    monkeypatch.setattr("commitbridge._table.recent_listing.MAX_FILES", max_files)
    with commitbridge.job(destination, conflict_mode="append") as job:
        write_days(job, range(1))
        job.filesystem.rm("day=0", recursive=True)
        lake.write(destination, {"a": b"", "day=1/part-0.csv": b"old"})
        with pytest.raises(pa.ArrowInvalid, match="has a file of that name"):
            write_days(job, range(1, 2))
    assert lake.read(destination)["day=1/part-0.csv"] == b"old"


def test_pyarrow_looks_for_each_file_if_the_table_cannot_be_listed(
    lake: Lake, destination: str
) -> None:
    lake.write(destination, {"day=1/part-0.csv": b"old"})
    with commitbridge.job(destination, conflict_mode="append") as job:
        lake.faults.answer = lambda _, path: (400, "Invalid") if "max-keys=1000" in path else None
        with pytest.raises(pa.ArrowInvalid, match="has a file of that name"):
            write_days(job, range(1, 2))
        lake.faults.answer = lambda *_: None


def test_a_failed_listing_fails_both_pyarrow_and_the_commit(lake: Lake, destination: str) -> None:
    lake.write(destination, {"day=1/old": b""})
    with pytest.raises(PermissionError), commitbridge.job(destination) as job:
        lake.faults.answer = lambda _, path: (403, "AccessDenied") if "day%3D1%2F" in path else None
        with pytest.raises(PermissionError):
            replace_days(job, 3)
        lake.faults.answer = lambda *_: None
    assert lake.read(destination) == {"day=1/old": b""}


def test_a_stray_write_right_after_delete_matching_is_noticed(lake: Lake, destination: str) -> None:
    with pytest.raises(FileExistsError, match="stray"), commitbridge.job(destination) as job:
        replace_days(job, 3)
        lake.write(destination, {"day=2/stray": b""})


def test_delete_matching_replaces_a_file_with_the_name_of_a_partition(tmp_path: Path) -> None:
    (tmp_path / "day=0").touch()
    with commitbridge.job(tmp_path) as job:
        replace_days(job, 1)
    assert list(files_in(tmp_path)) == ["day=0/part-0.csv"]


def test_a_garbage_collection_on_a_thread_of_pyarrow_does_not_deadlock(
    lake: Lake, destination: str
) -> None:
    program = Path(__file__).parents[1] / "collections_during_writes.py"
    subprocess.run([sys.executable, program, destination], check=True, timeout=180)
    assert len(lake.read(destination)) == 8


def test_a_garbage_collection_does_not_crash_the_search_for_the_calls_of_pyarrow() -> None:
    program = Path(__file__).parents[1] / "collections_during_stack_reads.py"
    subprocess.run([sys.executable, program], check=True, timeout=180)
