"""What the files of this process share to reach the store: threads, memory and connections."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TypeVar

import urllib3

PARTS_AT_ONCE = 8
BYTES_AT_ONCE = 128 * 1024 * 1024
"""Of parts that are being sent or wait for it, in all files together, and of spare ones."""
_LARGEST_SPARE_BYTES = 16 * 1024 * 1024
_CONNECT_SECONDS = 30.0
"""Also for each piece of a part that the store takes in."""
_ANSWER_SECONDS = 120.0

_Result = TypeVar("_Result")


class Transfers:
    """Sends parts in the background, as many at once as memory is meant for."""

    def __init__(self) -> None:
        self._threads = ThreadPoolExecutor(PARTS_AT_ONCE, "commitbridge-upload")
        self._room = threading.Condition()
        self._bytes = 0
        self._spares: list[bytearray] = []
        self.http = urllib3.PoolManager(
            maxsize=PARTS_AT_ONCE,
            retries=False,
            cert_reqs="CERT_REQUIRED",  # urllib3 1 would take any
            timeout=urllib3.Timeout(connect=_CONNECT_SECONDS, read=_ANSWER_SECONDS),
        )

    def submit(self, size: int, work: Callable[[], _Result]) -> Future[_Result]:
        """Waits until there is room for `size` bytes; one part alone always has it."""
        with self._room:
            self._room.wait_for(lambda: self._bytes == 0 or self._bytes + size <= BYTES_AT_ONCE)
            self._bytes += size
            # The last one is the part that this writer fills next.
            while sum(map(len, self._spares[:-1])) > max(0, BYTES_AT_ONCE - self._bytes):
                del self._spares[0]

        def run() -> _Result:
            try:
                return work()
            finally:
                self._release(size)

        try:
            return self._threads.submit(run)
        except BaseException:
            self._release(size)
            raise

    def keep(self, stored: bytearray) -> None:
        """For another part: new memory costs its writer a page fault for every 4 KiB."""
        if len(stored) <= _LARGEST_SPARE_BYTES:
            with self._room:
                self._spares.append(stored)

    def spare(self, size: int) -> bytearray:
        """Memory of this size with old bytes in it, or an empty array where none was kept."""
        with self._room:
            if self._spares and len(self._spares[-1]) == size:
                return self._spares.pop()
        return bytearray()

    def _release(self, size: int) -> None:
        with self._room:
            self._bytes -= size
            if self._bytes == 0:
                # One is enough for a writer that the store keeps up with, or that has ended.
                del self._spares[:-1]
            self._room.notify_all()


_transfers: Transfers | None = None
_lock = threading.Lock()


def transfers() -> Transfers:
    global _transfers
    with _lock:
        _transfers = _transfers or Transfers()
        return _transfers


def _forget() -> None:
    """A forked child has neither the threads nor a right to the connections of its parent."""
    global _transfers, _lock
    _transfers = None
    _lock = threading.Lock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget)
