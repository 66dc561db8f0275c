"""Generates backfills, and compares their rows with those of Delta's `replaceWhere`."""

from __future__ import annotations

import os
import random
from collections.abc import Callable
from itertools import count, product
from pathlib import Path
from urllib.parse import quote

import pyarrow as pa
import pyarrow.dataset as ds
from conftest import Lake
from deltalake import DeltaTable, write_deltalake

COLUMNS = ["a", "b"]
KEYS = pa.schema([(name, pa.string()) for name in COLUMNS])
SCHEMA = KEYS.append(pa.field("id", pa.int64()))
_VALUES = [["1", "10", None, "New York", "a/b=c", "50%", "é:'x'"], ["1", None, "x y"]]
_NULL = "__HIVE_DEFAULT_PARTITION__"

Key = tuple[str | None, ...]
"""The values of a partition, or of only its outer column."""
Backfill = Callable[[pa.Table, str, list[str]], object]
"""Takes the rows, the destination and the names of the partitions."""


def compare_with_delta(
    backfill: Backfill, lake: Lake, destination: str, delta: Path, *, steps: int, safe: str = ""
) -> None:
    """`safe` has the punctuation that the writer does not escape."""
    draw, ids = random.Random(os.environ.get("COMMITBRIDGE_TEST_SEED", "") + destination), count()
    leaves = [*product(*_VALUES)]
    outer: list[Key] = [(value,) for value in _VALUES[0]]
    write_deltalake(delta, SCHEMA.empty_table(), partition_by=COLUMNS)
    for step in range(steps):
        # The first step loads the table, and the second has no input.
        keys = draw.sample(outer, draw.randint(0, 2)) + draw.sample(leaves, draw.randint(1, 4))
        keys = outer if step == 0 else keys
        share = 0.8 if step == 0 else 0 if step == 1 else draw.choice([0, 0.5, 0.5, 1])
        named = [leaf for leaf in leaves if leaf in keys or leaf[:1] in keys]
        filled = [leaf for leaf in named * 2 if draw.random() < share / (1 + (step > 0))]
        records = [{"a": a, "b": b, "id": next(ids)} for a, b in filled]
        rows = pa.Table.from_pylist(records, SCHEMA)
        write_deltalake(delta, rows, mode="overwrite", predicate=" OR ".join(map(_predicate, keys)))
        backfill(rows, destination, [_directory(key, safe) for key in keys])
        hive = ds.partitioning(KEYS, flavor="hive")
        ours = ds.dataset(destination[5:], SCHEMA, partitioning=hive, filesystem=lake.files)
        stored = DeltaTable(delta).to_pyarrow_table(engine="datafusion").select(SCHEMA.names)
        expected = stored.cast(SCHEMA).sort_by("id").to_pylist()
        assert ours.to_table().sort_by("id").to_pylist() == expected, (step, keys)
        assert expected or step > 0


def _predicate(key: Key) -> str:
    def test(column: str, value: str | None) -> str:
        quoted = (value or "").replace("'", "''")
        return f"{column} IS NULL" if value is None else f"{column} = '{quoted}'"

    return f"({' AND '.join(map(test, COLUMNS, key))})"


def _directory(key: Key, safe: str) -> str:
    values = (_NULL if value is None else quote(value, safe) for value in key)
    return "/".join(map("{}={}".format, COLUMNS, values))
