"""The cost of a job that replaces many partitions."""

from __future__ import annotations

import threading
from contextlib import suppress

import pyarrow as pa
import pyarrow.dataset as ds
import pytest
from conftest import Lake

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


@pytest.mark.parametrize("days", [3, 30])
def test_delete_matching_waits_for_one_listing_per_partition(
    lake: Lake, destination: str, days: int
) -> None:
    lake.write(destination, {"day=0/old": b"", "day=kept/old": b""})
    # PyArrow empties one partition after the other.
    while_writing, at_commit = Listings(together=1), Listings(together=3)
    with commitbridge.job(destination, success_marker=False) as job:
        lake.faults.answer = while_writing.answer
        ds.write_dataset(
            pa.table({"day": range(days), "value": range(days)}),
            ".",
            filesystem=job.filesystem,
            format="csv",
            partitioning=["day"],
            partitioning_flavor="hive",
            existing_data_behavior="delete_matching",
        )
        lake.faults.answer = at_commit.answer
    written = {f"day={day}/part-0.csv" for day in range(days)}
    assert lake.read(destination).keys() == {*written, "day=kept/old"}
    assert len(while_writing.paths) == days
    # The client and the daemon list each partition, and the daemon looks for existing names once.
    assert (len(at_commit.paths), at_commit.overlap) == (2 * days + 1, True)
