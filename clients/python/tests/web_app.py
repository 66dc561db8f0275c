"""A WSGI application that runs one job for each request: `/?KIND@TABLE`."""

import random
from collections.abc import Callable
from typing import Any

import commitbridge


def write(kind: str, job: commitbridge.Job) -> None:
    if kind not in ("polars", "pyarrow"):
        with job.open("file") as file:
            file.write(random.Random(0).randbytes(9_000_000 if kind == "large" else 100_000))
        return
    # These libraries write on their own threads, while the event loop is blocked.
    import numpy

    columns = {"n": numpy.random.default_rng(0).random(1_200_000)}
    if kind == "polars":
        import polars

        with job.open("file") as file:
            polars.LazyFrame(columns).sink_parquet(file)
    else:
        import pyarrow.dataset

        pyarrow.dataset.write_dataset(
            pyarrow.table(columns), ".", filesystem=job.filesystem, format="parquet"
        )


def app(request: dict[str, Any], respond: Callable[..., object]) -> list[bytes]:
    kind, table = request["QUERY_STRING"].split("@")
    with commitbridge.job(f"{table}/{kind}", success_marker=False) as job:
        write(kind, job)
    respond("200 OK", [])
    return [job.outcome.encode()]
