"""The threads, buffers and HTTP connections that all uploads of this process share."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TypeVar

import urllib3

from commitbridge._trust import store_context

BYTES_AT_ONCE = 128 * 1024 * 1024
"""The memory limit for queued parts, parts in flight and spare buffers, across all files."""
PARTS_AT_ONCE = 64
"""Only parts below 2 MiB reach this limit. Each needs a thread and a connection."""
STREAMED_AT_ONCE = 8
"""The limit for parts that pass through the daemon, which has one short queue for all clients."""
_LARGEST_SPARE_BYTES = 16 * 1024 * 1024

_Result = TypeVar("_Result")


class Transfers:
    """Uploads parts in the background, within a memory limit."""

    def __init__(self) -> None:
        self._threads = ThreadPoolExecutor(PARTS_AT_ONCE, "commitbridge-upload")
        self._has_thread = False
        self._capacity = threading.Condition()
        self._bytes = 0
        self._spares: list[bytearray] = []
        self.streaming = threading.Semaphore(STREAMED_AT_ONCE)
        self.http = urllib3.PoolManager(
            num_pools=2,  # Each host keeps its idle sockets, and macOS allows 256 open files.
            maxsize=PARTS_AT_ONCE,
            retries=False,
            ssl_context=store_context(),
            cert_reqs="CERT_REQUIRED",  # Older urllib3 does not verify certificates by default.
        )

    def submit(self, size: int, work: Callable[[], _Result]) -> Future[_Result]:
        """Waits until `size` bytes fit into the limit, then queues the work.

        A part that exceeds the limit is accepted once no other part is queued or in flight.
        """
        with self._capacity:
            self._capacity.wait_for(lambda: self._bytes == 0 or self._bytes + size <= BYTES_AT_ONCE)
            self._bytes += size
            # Drop spare buffers that exceed the limit, but keep the last: this writer fills it
            # next.
            while sum(map(len, self._spares[:-1])) > max(0, BYTES_AT_ONCE - self._bytes):
                del self._spares[0]

        future: Future[_Result] = Future()

        def run() -> None:
            if not future.set_running_or_notify_cancel():
                return
            try:
                try:
                    result = work()
                finally:
                    self._release(size)
            except BaseException as error:
                future.set_exception(error)
            else:
                future.set_result(result)

        try:
            self._enqueue(run)
        except BaseException:
            if future.cancel():
                self._release(size)
            raise
        return future

    def _enqueue(self, run: Callable[[], None]) -> None:
        try:
            self._threads.submit(run)
            self._has_thread = True
        except RuntimeError as error:
            # The executor queues the work before it adds a thread, so an existing one will run it.
            if not self._has_thread or "can't start new thread" not in str(error):
                raise

    def keep(self, stored: bytearray) -> None:
        """Keeps a buffer for reuse, because new memory costs a page fault for every 4 KiB."""
        if len(stored) <= _LARGEST_SPARE_BYTES:
            with self._capacity:
                self._spares.append(stored)

    def spare(self, size: int) -> bytearray:
        """Returns a spare buffer of this size, with stale content, or an empty one if none fits."""
        with self._capacity:
            if self._spares and len(self._spares[-1]) == size:
                return self._spares.pop()
        return bytearray()

    def _release(self, size: int) -> None:
        with self._capacity:
            self._bytes -= size
            if self._bytes == 0:
                # Nothing is in flight, so the writer is slower than the store or has finished. One
                # spare buffer is enough.
                del self._spares[:-1]
            self._capacity.notify_all()


_transfers: Transfers | None = None
_lock = threading.Lock()


def transfers() -> Transfers:
    global _transfers
    with _lock:
        _transfers = _transfers or Transfers()
        return _transfers


def _forget() -> None:
    """Resets a forked child, which lacks the parent's threads and must not use its connections."""
    global _transfers
    _transfers = None
    _lock.release()


if hasattr(os, "register_at_fork"):
    # If the process forked while another thread loads certificates for Transfers, the child would
    # inherit a lock of OpenSSL that is never released.
    os.register_at_fork(before=_lock.acquire, after_in_parent=_lock.release, after_in_child=_forget)
