"""Interrupts jobs at random moments, and retries them: `interrupted_worker.py TABLE COUNT SEED`.

It ends after COUNT interrupted jobs, and prints the number of all jobs.
"""

import faulthandler
import random
import signal
import sys
import time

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


def main(table: str, count: str, seed: str) -> None:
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


main(*sys.argv[1:])
