"""The package's own threads, which hold all locks that jobs share.

A signal handler can raise between any two steps of a program's thread, as the time limits of Celery
and Airflow do. That can leave a lock of `threading`, `subprocess` or gRPC held forever. So the
program's threads only start such work and wait for it, through this module. They do not use
`threading.Thread` or a future for that, because those have such locks themselves.
"""

from __future__ import annotations

import _thread
import math
import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from contextvars import ContextVar, copy_context
from typing import Any, Generic, TypeVar

from commitbridge._base.concurrency import (
    is_restricted_thread,
    new_lock,
    poll,
    start_restricted_thread,
    thread_body,
)
from commitbridge._secrets import clear_variables

_POLL_SECONDS = 0.2
"""An exception that another thread sends, as Dramatiq's time limit does, ends no blocking wait."""
_Result = TypeVar("_Result")
_running: ContextVar[Work[Any] | None] = ContextVar("commitbridge_work", default=None)


class Latch:
    """A `threading.Event` that an interrupted thread cannot leave locked."""

    def __init__(self) -> None:
        self.is_set = False
        self.needs_ordinary_thread = True
        """Whether an ordinary thread may be the one that sets the latch."""
        self._gate = threading.Lock()
        self._gate.acquire()

    def set(self) -> None:
        self.is_set = True
        with suppress(RuntimeError):  # Another thread has opened the gate.
            self._gate.release()

    def wait(self, seconds: float = math.inf) -> bool:
        if is_restricted_thread():
            return poll(lambda: self.is_set, lambda: self.needs_ordinary_thread, seconds)
        give_up = time.monotonic() + seconds
        while not self.is_set and (left := give_up - time.monotonic()) > 0:
            if self._gate.acquire(timeout=min(left, _POLL_SECONDS)):
                self.set()  # This wakes the next thread that waits.
        return self.is_set


def _nothing() -> None:
    pass


class Work(Generic[_Result]):
    """A function that runs once, and its result."""

    def __init__(self, function: Callable[[], _Result]) -> None:
        self.done = Latch()
        self._functions = [function]
        self._result: _Result
        self._error: BaseException | None = None
        self._is_cancelled = False
        self._stop: Callable[[], object] = _nothing

    def run(self) -> None:
        self.done.needs_ordinary_thread = not is_restricted_thread()
        outer = _running.set(self)
        try:
            # The function is not kept, because it may refer to the buffer of a part.
            self._result = self._functions.pop()()
        except BaseException as error:
            # Calls, uploads and the daemon's start all run here, and each handles secrets.
            clear_variables(error)
            self._error = error
        finally:
            # This frees a gRPC call here, where no signal can interrupt its finalizer.
            self._stop = _nothing
            _running.reset(outer)
            self.done.set()

    def result(self) -> _Result:
        self.done.wait()
        if self._error is not None:
            raise self._error
        return self._result

    def cancel(self) -> None:
        self._is_cancelled = True
        self._stop()

    def on_cancel(self, stop: Callable[[], object]) -> None:
        self._stop = stop
        if self._is_cancelled:  # `cancel` may have run before `stop` was known.
            stop()


def shielded(function: Callable[[], _Result]) -> _Result:
    """Runs a function where no signal can interrupt it. The wait for it can be interrupted.

    The function then continues in the background, unless it has called `on_interruption`.
    """
    if _running.get() is not None:
        return function()
    work = Work(function)
    try:
        if not _start(work):
            return function()
        return work.result()
    except BaseException:
        if not work.done.is_set:
            start(work.cancel)
        raise


def on_interruption(stop: Callable[[], object]) -> None:
    """Lets a shielded function say how to stop it if its caller no longer waits."""
    if work := _running.get():
        work.on_cancel(stop)


def start(function: Callable[[], object]) -> bool:
    """Runs a function on a new thread. Returns False if no thread can start."""
    return _start(Work(function))


def _start(work: Work[Any]) -> bool:
    if sys.is_finalizing() or is_restricted_thread():
        return False
    run = thread_body(work.run)
    try:
        _thread.start_new_thread(copy_context().run, (run,))
    except RuntimeError as error:
        if error.__traceback__ is not None and error.__traceback__.tb_next is not None:
            raise  # Only the exception of a signal handler has passed through another frame.
        return False
    return True


def on_python_thread(function: Callable[[], _Result]) -> _Result:
    """Lets a library's restricted thread call code that waits, such as gRPC and `time.sleep`."""
    if not is_restricted_thread():
        return function()
    work = Work(function)
    with _native_turn():  # Two restricted threads cannot share the locks of gRPC.
        work.done.needs_ordinary_thread = False
        start_restricted_thread(work.run)
        return work.result()


def wait_for_all(works: Iterable[Work[Any]], seconds: float = math.inf) -> None:
    give_up = time.monotonic() + seconds
    for work in works:
        work.done.wait(give_up - time.monotonic())


class Pool:
    """Runs functions on a limited number of threads. Unlike an executor, it also works at exit."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._threads = 0
        self._queue: deque[Work[Any]] = deque()
        self._lock = new_lock()

    def submit(self, function: Callable[[], _Result]) -> Work[_Result]:
        work = Work(function)
        shielded(lambda: self._add(work))
        return work

    def _add(self, work: Work[Any]) -> None:
        with self._lock:
            self._queue.append(work)
            if self._threads == self._limit:
                return
            self._threads += 1
        if not start(self._drain):
            self._drain()

    def _drain(self) -> None:
        while True:
            with self._lock:
                if not self._queue:
                    self._threads -= 1
                    return
                work = self._queue.popleft()
            work.run()


class PerProcess(Generic[_Result]):
    """State that each process creates at its first use, and that a forked child does not share.

    A server may import this package before it patches `threading`. Locks that were created at the
    import would then block all of its patched threads.
    """

    def __init__(self, create: Callable[[], _Result]) -> None:
        self.current: _Result | None = None
        self._create = create
        self._inherited: list[_Result | None] = []
        """A child keeps its parent's state referenced, because freeing a gRPC channel may hang."""
        self._lock = new_lock()
        if hasattr(os, "register_at_fork"):
            # A fork while another thread creates the state could leave a lock of OpenSSL held.
            os.register_at_fork(
                before=self._lock.acquire,
                after_in_parent=self._lock.release,
                after_in_child=self._forget,
            )

    def __call__(self) -> _Result:
        return self.current or shielded(self._create_once)

    def _create_once(self) -> _Result:
        with self._lock:
            self.current = self.current or self._create()
            return self.current

    def _forget(self) -> None:
        self._inherited.append(self.current)
        self.current = None
        self._lock.release()


_native_turn = PerProcess(_thread.RLock)
