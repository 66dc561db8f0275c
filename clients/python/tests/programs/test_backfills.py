"""Compares the backfills of the other clients with Delta's, whose library needs Python."""

from __future__ import annotations

import subprocess
from pathlib import Path
from tempfile import mkdtemp

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from backfills import COLUMNS, compare_with_delta
from conftest import Lake
from servers import REPOSITORY

_NODE = """
import { readdirSync, readFileSync } from 'node:fs';
import { runJob } from './dist/index.js';
const [source, destination, ...replacePartitions] = process.argv.slice(1);
const names = readdirSync(source, { recursive: true }).filter((name) => name.endsWith('.parquet'));
await runJob(destination, { replacePartitions }, (job) =>
  Promise.all(names.map((name) => job.writeFile(name, readFileSync(`${source}/${name}`)))));
"""
_RUST_TARGET = f"--target-dir={REPOSITORY}/.cache/rust-target"
_CLIENTS = {
    "node": (".", ["node", "--input-type=module", "-e", _NODE]),
    "publish": (".", ["node", "dist/main.js", "publish", "--allow-empty"]),
    "go": ("clients/go", ["go", "run", "./examples/backfill"]),
    "rust": ("clients/rust", ["cargo", "run", "--locked", _RUST_TARGET, "--example=backfill"]),
}
_HOME = str(Path.home())
"""The tests get another home directory, which lacks the caches of Go and Cargo."""


@pytest.mark.full
@pytest.mark.parametrize("client", _CLIENTS)
def test_a_client_backfills_like_delta(
    lake: Lake, destination: str, tmp_path: Path, client: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder, command = _CLIENTS[client]
    if client in ("go", "rust"):
        monkeypatch.setenv("HOME", _HOME)

    def backfill(rows: pa.Table, destination: str, names: list[str]) -> None:
        source = mkdtemp(dir=tmp_path)
        pq.write_to_dataset(rows, source, COLUMNS)
        partitions = [f"--partition={name}" for name in names] if client == "publish" else names
        subprocess.run(
            [*command, source, destination, *partitions], cwd=REPOSITORY / folder, check=True
        )

    compare_with_delta(backfill, lake, destination, tmp_path / "delta", steps=25)
