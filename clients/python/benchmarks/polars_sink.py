"""Writes one table for `npm run bench:polars`, and prints its seconds and peak memory as JSON.

Usage: polars_sink.py WRITER URI SOURCE MEGABYTES. The `AWS_…` variables name the store. The writer
`source` creates the local file SOURCE, which the others read repeatedly.
"""

from __future__ import annotations

import json
import re
import sys
import time
from pathlib import Path
from typing import Any

import polars as pl

PARTITIONS = 5
"""This is the same for each size, because Polars itself buffers rows for each partition."""
SOURCE_MEGABYTES = 40
ROWS_PER_MEGABYTE = 1_000_000 // 8
ROWS_PER_FILE = 4 * ROWS_PER_MEGABYTE


def with_commitbridge(frame: pl.LazyFrame, uri: str) -> None:
    from commitbridge.polars import sink_parquet

    sink_parquet(
        frame, uri, partition_by="day", max_rows_per_file=ROWS_PER_FILE, compression="uncompressed"
    )


def with_job_open(frame: pl.LazyFrame, uri: str) -> None:
    import commitbridge

    def provide(file: Any) -> commitbridge.OutputFile:
        return job.open(f"day={file.partition_keys.item()}/{file.index_in_partition}.parquet")

    with commitbridge.job(uri) as job:
        target = pl.PartitionBy(
            "", key="day", max_rows_per_file=ROWS_PER_FILE, file_path_provider=provide
        )
        frame.sink_parquet(target, compression="uncompressed")


def with_polars(frame: pl.LazyFrame, uri: str) -> None:
    target = pl.PartitionBy(uri, key="day", max_rows_per_file=ROWS_PER_FILE)
    frame.sink_parquet(target, compression="uncompressed")


def with_delta(frame: pl.LazyFrame, uri: str) -> None:
    from deltalake import WriterProperties

    options = {
        "partition_by": ["day"],
        "target_file_size": 8 * ROWS_PER_FILE,
        "writer_properties": WriterProperties(compression="UNCOMPRESSED"),
    }
    frame.sink_delta(uri, delta_write_options=options)


WRITERS = {
    "Commitbridge": with_commitbridge,
    "job.open": with_job_open,
    "Polars": with_polars,
    "delta-rs": with_delta,
}


def peak_mebibytes() -> float:
    """Adds the peaks of this process and its daemon, although they may not have coincided."""
    lists = Path("/proc/self/task").glob("*/children")
    children = [pid for each in lists for pid in each.read_text().split()]
    statuses = "".join(Path(f"/proc/{pid}/status").read_text() for pid in ("self", *children))
    return sum(map(int, re.findall(r"VmHWM:\s*(\d+)", statuses))) / 1024


def main(writer: str, uri: str, source: str, megabytes: str) -> None:
    if writer == "source":
        numbers = pl.int_range(SOURCE_MEGABYTES * ROWS_PER_MEGABYTE)
        pl.select(value=numbers.hash().reinterpret(signed=True)).write_parquet(source)
        return
    # Each copy gets values of its own, or a dictionary could shrink a file that mixes several.
    frame = pl.concat(
        pl.scan_parquet(source).select(pl.col("value") ^ copy, day=pl.lit(copy % PARTITIONS))
        for copy in range(int(megabytes) // SOURCE_MEGABYTES)
    )
    started = time.perf_counter()
    WRITERS[writer](frame, uri)
    print(json.dumps({"seconds": time.perf_counter() - started, "peak_mib": peak_mebibytes()}))


if __name__ == "__main__":
    main(*sys.argv[1:])
