"""One writer of a history: `history_worker.py ROLE TABLE NAME COUNT`.

Each job has an idempotency key, so a killed writer simply starts again. After each job, the writer
prints a line with the number of kept files. A compaction is the README's recipe.
"""

import errno
import re
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

import commitbridge


def append(table: str, key: str) -> commitbridge.Job:
    with commitbridge.job(table, idempotency_key=key) as job:
        for part in ("a", "b"):
            with job.open(f"day=1/{job.token}-{part}.parquet") as file:
                pq.write_table(pa.table({"id": [f"{key}-{part}"]}), file)
    return job


def increment(table: str, key: str) -> commitbridge.Job:
    with commitbridge.job(table, idempotency_key=key) as job:
        job.filesystem.pipe("counter", b"%09d" % (int(job.filesystem.cat("counter")) + 1))
    return job


def compact(table: str, key: str) -> commitbridge.Job:
    readme = (Path(__file__).parents[1] / "README.md").read_text()
    (recipe,) = re.findall(r"## Compacting.*?```python\n(.*?)```", readme, re.DOTALL)
    names: dict[str, Any] = {}
    exec(recipe.replace("s3://lake/events", table), names)
    job: commitbridge.Job = names["job"]
    return job


def is_stale_read(error: OSError) -> bool:
    """If a killed daemon did not deliver its refusal, the retry of the commit gets JOB_ABORTED."""
    reason = getattr(error, "reason", "")
    return reason == "STALE_READ" or (reason == "JOB_ABORTED" and "its reads" in str(error))


def until_published(run: Callable[[], commitbridge.Job]) -> commitbridge.Published:
    while True:
        try:
            return run().commit()
        except OSError as error:
            # These two come from s3fs, if a file is deleted or replaced while it is open.
            is_outdated = isinstance(error, FileNotFoundError) or error.errno == errno.EBUSY
            if not is_outdated and not is_stale_read(error):
                raise


def main(role: str, table: str, name: str, jobs: str) -> None:
    write = {"append": append, "increment": increment, "compact": compact}[role]
    for number in range(int(jobs)):
        changes = until_published(partial(write, table, f"{name}-{number}")).changes
        print(changes and changes.kept, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
