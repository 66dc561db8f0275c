"""Spells partition values as an existing table does."""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Sequence
from itertools import combinations, product
from urllib.parse import quote, unquote

import pandas as pd
import pyarrow as pa

_NULL = ("__HIVE_DEFAULT_PARTITION__",)


class PartitionNames:
    """The directory names of a table. This object is sent to the workers."""

    def __init__(
        self, is_dask_table: bool, directories: Sequence[str], *, is_replaced: bool
    ) -> None:
        """`is_replaced`: whether the job replaces the partitions that it writes."""
        self.is_dask_table = is_dask_table
        # The keys are decoded paths, and decoded names from any level of a path.
        self._existing: dict[tuple[str, ...], list[str]] = {}
        self._replaceable: set[str] = set()
        """Each run of names in a path. Dask turns a value with a slash into several names."""
        for path in (directory.split("/") for directory in directories):
            for names in (path, *([name] for name in path)):
                values = [name.partition("=")[2] for name in names]
                self._existing.setdefault(tuple(map(unquote, names)), values)
            if is_dask_table and is_replaced:
                runs = combinations(range(len(path) + 1), 2)
                self._replaceable.update("/".join(path[start:end]) for start, end in runs)

    def spell(
        self, rows: pd.DataFrame, schema: pa.Schema, columns: list[str]
    ) -> tuple[pd.DataFrame, pa.Schema]:
        """Replaces the partition values with their text in directory names.

        That also drops unused categories. Dask would write an empty file for each, and an overwrite
        of partitions would then delete their rows.
        """
        if not columns:
            return rows, schema
        codes, spellings = pd.DataFrame(), []
        for column in columns:
            codes[column], values = rows[column].factorize()  # Null has the code -1.
            self._refuse_unescaped(column, values)
            spellings.append([*self._spellings(schema.field(column).type, values), _NULL])
        paths = [
            self._choose(columns, [spellings[level][code] for level, code in enumerate(group)])
            for group in codes.drop_duplicates().to_numpy()
        ]
        groups = codes.groupby(columns, sort=False).ngroup().to_numpy()
        rows = rows.copy(deep=False)
        for level, column in enumerate(columns):
            rows[column] = pd.array([path[level] for path in paths], "string").take(groups)
            schema = schema.set(schema.get_field_index(column), pa.field(column, pa.large_string()))
        return rows, schema

    def _spellings(self, kind: pa.DataType, values: Collection[object]) -> list[tuple[str, ...]]:
        """Each value as Dask and PyArrow spell it, with the table's writer first."""
        as_dask = [_escaped(f"{value}") for value in values]
        try:
            as_arrow = _as_arrow(kind, values)
        except (pa.ArrowException, TypeError):  # PyArrow cannot name the bins of `pd.cut`.
            as_arrow = as_dask
        order = (as_dask, as_arrow) if self.is_dask_table else (as_arrow, as_dask)
        return [tuple(dict.fromkeys(pair)) for pair in zip(*order, strict=True)]

    def _refuse_unescaped(self, column: str, values: Collection[object]) -> None:
        for text in (f"{value}" for value in values):
            directory = posixpath.normpath(f"{column}={text}")
            if _escaped(text) != text and directory in self._replaceable:
                raise ValueError(
                    f"cannot replace the partition {text!r}, because Dask has written it to"
                    f" {directory}, which readers take for another value: move those files to"
                    f" {column}={_escaped(text)}, or overwrite the whole table"
                )

    def _choose(self, columns: list[str], spellings: list[tuple[str, ...]]) -> list[str]:
        """Tries the whole path first, because two writers may have spelled a value differently."""
        for path in product(*spellings):
            names = tuple(unquote("=".join(pair)) for pair in zip(columns, path, strict=True))
            if names in self._existing:
                return self._existing[names]
        if len(columns) == 1:
            return [spellings[0][0]]
        parent = self._choose(columns[:-1], spellings[:-1])
        return parent + self._choose(columns[-1:], spellings[-1:])


def _as_arrow(kind: pa.DataType, values: Collection[object]) -> list[str]:
    array = pa.array(values, kind, from_pandas=True)
    if pa.types.is_dictionary(array.type):
        array = array.cast(array.type.value_type)
    if pa.types.is_timestamp(array.type) and array.type.tz:  # PyArrow's names are in UTC.
        array = array.cast(pa.timestamp(array.type.unit, "UTC"))
    return [quote(text, safe="") for text in array.cast(pa.string()).to_pylist()]


def _escaped(text: str) -> str:
    """Dask escapes nothing, so readers would take some of its names for other values."""
    return quote(text, safe="") if "/" in text or unquote(text) != text else text
