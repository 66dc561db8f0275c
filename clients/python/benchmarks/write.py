"""Writes one large file with Commitbridge, s3fs and PyArrow in turn, each in its own process.

`write.py [--mib 1024] [--rounds 3] [--writers commitbridge,s3fs,pyarrow]` prints one line per
writer, with the medians and the throughput relative to the first writer. `commitbridge:32` requests
parts of 32 MiB. The store is the fake S3 server that docs/reference/performance.md describes.

This needs Go. Run `npm test -- --only python` first, then run this script with
`.cache/python-package-venv/bin/python`.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import resource
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median
from types import SimpleNamespace
from typing import Any, BinaryIO

PACKAGE = Path(__file__).resolve().parents[1]
sys.path += [str(PACKAGE / "tests"), str(PACKAGE.parents[1] / ".cache/python-package-installed")]

MIB = 1024 * 1024
PIECE = os.urandom(MIB)
KEYS = {"access_key": "bench", "secret_key": "bench-secret"}


def open_with_s3fs(endpoint: str, path: str) -> BinaryIO:
    import s3fs

    files = s3fs.S3FileSystem(
        key=KEYS["access_key"], secret=KEYS["secret_key"], endpoint_url=endpoint
    )
    return files.open(path, "wb")  # type: ignore[no-any-return]


def open_with_pyarrow(endpoint: str, path: str) -> BinaryIO:
    from pyarrow.fs import S3FileSystem

    files = S3FileSystem(**KEYS, endpoint_override=endpoint, region="us-east-1")
    return files.open_output_stream(path)  # type: ignore[no-any-return]


def write(writer: str, endpoint: str, path: str, mib: int) -> None:
    """Runs in a child process, and measures the time and the peak memory of one write."""
    import commitbridge

    def fill(file: BinaryIO) -> None:
        for _ in range(mib):
            file.write(PIECE)

    name, _, part_mib = writer.partition(":")
    started = time.perf_counter()
    if name == "commitbridge":
        part_bytes = int(part_mib) * MIB if part_mib else None
        with commitbridge.job(f"s3://{Path(path).parent}") as job:
            with job.open(Path(path).name, part_bytes=part_bytes) as output:
                fill(output)
    else:
        opener = {"s3fs": open_with_s3fs, "pyarrow": open_with_pyarrow}[name]
        with opener(endpoint, path) as file:
            fill(file)
    used = resource.getrusage(resource.RUSAGE_SELF)
    figures = {
        "mib_per_s": mib / (time.perf_counter() - started),
        "cpu_s": used.ru_utime + used.ru_stime,
        "peak_mib": used.ru_maxrss / 1024,  # Linux counts in KiB
    }
    print(json.dumps(figures))


def start_sink(directory: Path) -> tuple[Any, str]:
    from servers import REPOSITORY, Server

    program = directory / "sink"
    subprocess.run(
        ["go", "build", "-o", program, "./cmd/sink"], cwd=REPOSITORY / "bench/go", check=True
    )
    log = directory / "sink.log"
    listening = re.compile(r"http:\S+")
    sink = Server([str(program)], log, {}, lambda: listening.search(log.read_text()) is not None)
    return sink, listening.findall(sink.output)[0]


def compare(writers: list[str], mib: int, rounds: int) -> None:
    from servers import DaemonProcess

    with tempfile.TemporaryDirectory() as directory:
        sink, endpoint = start_sink(Path(directory))
        store = SimpleNamespace(region="us-east-1", **KEYS)
        daemon = DaemonProcess(store, endpoint.removeprefix("http://"))  # type: ignore[arg-type]
        found: dict[str, list[dict[str, float]]] = {writer: [] for writer in writers}
        try:
            for number in range(rounds):
                for writer in writers:
                    arguments = [
                        "--write",
                        writer,
                        endpoint,
                        f"lake/{number}/{writer.replace(':', '-')}",
                        str(mib),
                    ]
                    variables = {**os.environ, "COMMITBRIDGE_ENDPOINTS": daemon.endpoint}
                    command = [sys.executable, __file__, *arguments]
                    said = subprocess.run(
                        command, env=variables, stdout=subprocess.PIPE, check=True
                    )
                    found[writer].append(json.loads(said.stdout))
        finally:
            daemon.remove()
            sink.kill()
    middle = {
        writer: {name: median(run[name] for run in runs) for name in runs[0]}
        for writer, runs in found.items()
    }
    first = middle[writers[0]]["mib_per_s"]
    for writer, figures in middle.items():
        ratio = f"{figures['mib_per_s'] / first:.2f} of {writers[0]}"
        print(writer, *(f"{name}={value:.1f}" for name, value in figures.items()), ratio)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--write"]:
        writer, endpoint, path, mib = sys.argv[2:]
        write(writer, endpoint, path, int(mib))
        sys.exit()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=1024)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--writers", default="commitbridge,s3fs,pyarrow")
    chosen = parser.parse_args()
    compare(chosen.writers.split(","), chosen.mib, chosen.rounds)
