"""Interrupts and retries jobs, and prints their number: `interrupted_worker.py TABLE [COUNT SEED]`.

With COUNT, a time limit interrupts that many jobs at random moments. Without it, one job is
interrupted at each place where its thread has just taken a lock.
"""

import faulthandler
import itertools
import random
import signal
import sys
import time
import traceback
from contextlib import suppress
from types import FrameType
from typing import Any

import commitbridge


class TimeLimitError(Exception):
    pass


def on_alarm(*_: object) -> None:
    raise TimeLimitError


def write(table: str, number: int) -> None:
    with commitbridge.job(table, idempotency_key=str(number), success_marker=False) as job:
        for rows in (1, 3_000):  # The first file is inline, and the second needs an upload.
            with job.open(f"{job.token}-{rows}") as file:
                file.write(b"%09d\n" % number * rows)


def after_each_lock(table: str) -> None:
    """A signal handler runs when a C function has returned, which is when a profiler is called."""
    kept: dict[object, BaseException] = {}

    def interrupt(frame: FrameType, event: str, function: Any) -> None:
        is_lock = event == "c_return" and function.__name__ in ("acquire", "__enter__")
        if is_lock and frame.f_globals["__name__"] != "logging":
            place = tuple(
                each.f_code for each, _ in itertools.islice(traceback.walk_stack(frame), 3)
            )
            if place not in kept:
                raise kept.setdefault(place, TimeLimitError())

    for jobs in itertools.count():
        faulthandler.dump_traceback_later(200, exit=True)
        with suppress(TimeLimitError):
            sys.setprofile(interrupt)
            write(table, jobs)
        sys.setprofile(None)
        write(table, jobs)
        if len(kept) == jobs:
            print(jobs + 1)
            return


def at_random_moments(table: str, count: str, seed: str) -> None:
    moments = random.Random(seed)
    signal.signal(signal.SIGALRM, on_alarm)
    kept: list[BaseException] = []  # A traceback keeps all that the interrupted frames refer to.
    longest, jobs = 0.5, 0
    while len(kept) < int(count):
        faulthandler.dump_traceback_later(200, exit=True)
        started = time.monotonic()
        try:
            signal.setitimer(signal.ITIMER_REAL, moments.uniform(1e-5, longest))
            write(table, jobs)
            signal.setitimer(signal.ITIMER_REAL, 0)
            longest = time.monotonic() - started
        except TimeLimitError as error:
            kept.append(error)
            longest *= 1.05  # The limit grows until it also covers the end of a job.
            write(table, jobs)
        jobs += 1
    print(jobs)


if len(sys.argv) > 2:
    at_random_moments(*sys.argv[1:])
else:
    after_each_lock(sys.argv[1])
