"""Writes one table for `npm run bench:first`, and prints the seconds since the writer's import.

Usage: first_job.py WRITER URI ROWS PARTITIONS. The `AWS_…` variables name the store.
"""

from __future__ import annotations

import os
import sys
import time

import numpy
import pyarrow


def write_dataset(table: pyarrow.Table, directory: str, filesystem: object) -> None:
    from pyarrow import dataset

    dataset.write_dataset(
        table,
        directory,
        filesystem=filesystem,
        format="parquet",
        partitioning=["day"],
        partitioning_flavor="hive",
        # delta-rs writes row groups of this size. PyArrow's default ones have 32,768 rows.
        min_rows_per_group=1024 * 1024,
        # S3 needs no directories, and PyArrow would create a marker for each, one at a time.
        create_dir=False,
    )


def with_commitbridge(table: pyarrow.Table, uri: str) -> None:
    import commitbridge

    with commitbridge.job(uri) as job:
        write_dataset(table, ".", job.filesystem)


def with_delta(table: pyarrow.Table, uri: str) -> None:
    from deltalake import write_deltalake

    write_deltalake(uri, table, partition_by=["day"])


def with_pyarrow(table: pyarrow.Table, uri: str) -> None:
    from pyarrow.fs import S3FileSystem

    filesystem = S3FileSystem(
        endpoint_override=os.environ["AWS_ENDPOINT_URL"],
        region=os.environ["AWS_REGION"],
        # A small file then needs one PUT instead of a multipart upload.
        allow_delayed_open=True,
    )
    write_dataset(table, uri.removeprefix("s3://"), filesystem)


WRITERS = {"Commitbridge": with_commitbridge, "delta-rs": with_delta, "PyArrow": with_pyarrow}


def main(writer: str, uri: str, rows: str, partitions: str) -> None:
    days = pyarrow.array(numpy.arange(int(rows)) * int(partitions) // int(rows))
    table = pyarrow.table({"day": days, "value": numpy.random.default_rng(1).random(int(rows))})
    started = time.perf_counter()
    WRITERS[writer](table, uri)
    print(time.perf_counter() - started)


if __name__ == "__main__":
    main(*sys.argv[1:])
