"""How many parts are in flight, and the reuse of their buffers."""

from __future__ import annotations

import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import pytest
from conftest import Lake

import commitbridge
from commitbridge._connection.client import AttemptClient
from commitbridge._uploads.transfers import BYTES_AT_ONCE, Transfers

PART = BYTES_AT_ONCE // 8


class Waves:
    """Holds each part until `size` parts are in flight, and records the most that were."""

    def __init__(self, size: int) -> None:
        self.most = 0
        self._barrier = threading.Barrier(size, timeout=240)
        self._lock = threading.Lock()
        self._in_flight = 0

    def send(self, work: Callable[[], str] = str) -> str:
        self._count(1)
        self._barrier.wait()
        result = work()
        self._count(-1)
        return result

    def _count(self, change: int) -> None:
        with self._lock:
            self._in_flight += change
            self.most = max(self.most, self._in_flight)


@pytest.mark.parametrize(("size", "count"), [(100_000, 64), (8 << 20, 16), (200 << 20, 1)])
def test_the_size_of_parts_decides_how_many_are_in_flight(size: int, count: int) -> None:
    transfers, waves = Transfers(), Waves(count)
    for sent in [transfers.submit(size, waves.send) for _ in range(3 * count)]:
        sent.result()
    assert waves.most == count


def test_the_parts_of_one_large_file_fill_the_memory_limit(lake: Lake, destination: str) -> None:
    """Three parts of 8 MiB and six of 16 MiB fit, and the next one must wait."""
    in_flight: set[int] = set()
    peaks: list[tuple[int, int]] = []
    lock, all_arrived = threading.Lock(), threading.Event()

    def hold(method: str, path: str) -> None:
        query = dict(parse_qsl(urlsplit(path).query))
        if "partNumber" not in query:
            return
        sizes, number = lake.faults.parts[query["uploadId"]], int(query["partNumber"])
        with lock:
            in_flight.add(number)
            peaks.append((len(in_flight), sum(sizes[each] for each in in_flight) >> 20))
            if len(in_flight) == 9:
                all_arrived.set()
        all_arrived.wait(240)
        with lock:
            in_flight.remove(number)

    content = b"0123456" * (21 << 20)
    with commitbridge.job(destination, success_marker=False) as job:
        lake.faults.answer = hold
        job.filesystem.pipe("file", content)
    assert max(peaks) == (9, 120)
    assert lake.read(destination) == {"file": content}


def test_eight_parts_at_once_pass_through_the_daemon(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    waves, upload_part = Waves(8), AttemptClient.upload_part

    def counted(*arguments: Any) -> str:
        return waves.send(lambda: upload_part(*arguments))

    monkeypatch.setattr(AttemptClient, "upload_part", counted)
    with commitbridge.job(tmp_path) as job:
        job.filesystem.pipe({str(number): bytes(100_000) for number in range(24)})
    assert waves.most == 8


def test_uploads_continue_if_no_more_threads_can_start(monkeypatch: pytest.MonkeyPatch) -> None:
    transfers, released = Transfers(), threading.Event()
    transfers.submit(1, lambda: released.wait(240))
    with monkeypatch.context() as patch:
        patch.setattr("commitbridge._base.threads._start", lambda _: False)
        assert transfers.submit(1, lambda: "sent").result() == "sent"
    released.set()


def test_idle_connections_are_kept_for_two_hosts_only() -> None:
    http = Transfers().http
    for port in range(1, 5):
        http.connection_from_host("127.0.0.1", port)  # This opens no connection.
    assert len(http.pools) == 2


def with_spares(count: int) -> Transfers:
    transfers = Transfers()
    for _ in range(count):
        transfers.keep(bytearray(PART))
    return transfers


def spares_of(transfers: Transfers) -> int:
    return len(list(iter(lambda: len(transfers.spare(PART)), 0)))


def test_spare_buffers_are_dropped_if_parts_in_flight_need_the_memory() -> None:
    transfers = with_spares(8)
    assert transfers.submit(5 * PART, lambda: spares_of(transfers)).result() == 3 + 1


def test_one_spare_buffer_is_kept_when_no_part_is_in_flight() -> None:
    transfers = with_spares(4)
    transfers.submit(1, lambda: None).result()
    assert transfers.spare(PART - 1) == b""
    assert spares_of(transfers) == 1
