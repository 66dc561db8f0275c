"""Publishes a directory with the Python package: SOURCE TABLE append|overwrite.

The variable JOB_KEY may hold an idempotency key.
"""

import os
import sys
from pathlib import Path

import commitbridge

source, table, mode = sys.argv[1:]
with commitbridge.job(
    table,
    conflict_mode="replace" if mode == "overwrite" else "append",
    idempotency_key=os.environ.get("JOB_KEY"),
) as job:
    for path in sorted(Path(source).glob("*/*")):
        with job.open(str(path.relative_to(source)), "wb") as file:
            file.write(path.read_bytes())
