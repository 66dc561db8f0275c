"""Overwrites whose reads the job cannot check. They warn, or fail if the check was asked for."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import Any

import dask.dataframe as dd
import fsspec
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pytest
from conftest import Lake, files_in
from pyarrow.fs import LocalFileSystem
from rewrites import LATE, OLD, Step, Table, open_by_name, read_day, removing, scan, writing
from tables import PARTITIONS, RECIPES, lazy, run_sink

import commitbridge
import commitbridge.dask
from commitbridge import CommitbridgeError, Job
from commitbridge.polars import sink_parquet
from commitbridge.ray import ParquetDatasink

OVERWRITE: dict[str, Any] = {"conflict_mode": "overwrite"}
ROWS = pd.DataFrame({"p": ["a", "a", "b"], "n": [1, 2, 3]})
Write = Callable[..., object]


@pytest.fixture
def table(lake: Lake, tmp_path: Path) -> Table:
    return Table(str(tmp_path / "table"), lake)


@pytest.fixture
def parquet(tmp_path: Path) -> Path:
    ROWS.to_parquet(tmp_path / "parquet", partition_cols=["p"])
    return tmp_path / "parquet"


@pytest.fixture
def warned(caplog: pytest.LogCaptureFixture) -> Callable[[], list[str]]:
    return lambda: [message for message in caplog.messages if "It is not checked" in message]


Warned = Callable[[], list[str]]


def numbers(table: Path) -> list[int]:
    return sorted(
        pl.read_parquet(f"{table}/**/*.parquet", hive_partitioning=False, columns="n")["n"]
    )


def add_a_row(job: Job) -> None:
    old = pd.read_parquet(".", filesystem=job.filesystem)
    rows = pd.concat([old, pd.DataFrame({"p": ["a"], "n": [4]})])
    rows.to_parquet(".", partition_cols=["p"], filesystem=job.filesystem)


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_reader_of_an_overwritten_table_gets_an_error(parquet: Path, options: Any) -> None:
    with pytest.raises(CommitbridgeError, match="hides its existing files"):
        with commitbridge.job(parquet, **options) as job:
            add_a_row(job)
    assert numbers(parquet) == [1, 2, 3]


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_reader_of_an_empty_overwritten_table_gets_no_rows(tmp_path: Path, options: Any) -> None:
    with commitbridge.job(tmp_path, **options) as job:
        add_a_row(job)
    assert numbers(tmp_path) == [4]


def test_a_program_that_removes_what_it_lists_keeps_the_partitions_that_it_does_not_write(
    parquet: Path, warned: Warned
) -> None:
    with commitbridge.job(parquet, **PARTITIONS) as job:
        for path in job.filesystem.glob("**/*.parquet"):
            job.filesystem.rm(path)
        with job.open("p=a/new.parquet") as file:
            pd.DataFrame({"n": [4]}).to_parquet(file)
    assert (numbers(parquet), len(warned())) == ([3, 4], 1)


def try_to_open(job: Job) -> None:
    with suppress(FileNotFoundError):
        job.open("day=1/a.csv", "rb")


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize(
    "search",
    [
        lambda job: job.filesystem.glob("*/*.csv"),
        lambda job: job.filesystem.exists("day=1/a.csv"),
        try_to_open,
    ],
    ids=["glob", "exists", "open"],
)
def test_a_search_for_hidden_files_warns_once(
    table: Table, search: Step, options: Any, warned: Warned
) -> None:
    with table.job(**options) as job:
        writing("day=1/new.txt")(job)
        search(job)
        search(job)
    (warning,) = warned()
    assert "day=1/a.csv" in warning


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("library", sorted(RECIPES.keys() - {"dask_threads", "pyarrow"}))
def test_a_writer_that_reads_nothing_gets_no_warning(
    parquet: Path, library: str, options: Any, warned: Warned
) -> None:
    for _ in range(2):
        RECIPES[library][1](ROWS, parquet, options)
    assert (numbers(parquet), warned()) == ([1, 2, 3], [])


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
@pytest.mark.parametrize("behavior", ["error", "delete_matching"])
def test_the_checks_of_pyarrow_for_existing_data_get_no_warning(
    parquet: Path, behavior: str, options: Any, warned: Warned
) -> None:
    layout = {"format": "parquet", "partitioning": ["p"], "partitioning_flavor": "hive"}
    with commitbridge.job(parquet, **options) as job:
        rows, files = pa.table(ROWS), job.filesystem
        ds.write_dataset(rows, ".", filesystem=files, existing_data_behavior=behavior, **layout)
    assert (numbers(parquet), warned()) == ([1, 2, 3], [])


def test_the_check_of_pyarrow_in_a_subdirectory_gets_no_warning(
    parquet: Path, warned: Warned
) -> None:
    with commitbridge.job(parquet, **OVERWRITE) as job:
        ds.write_dataset(pa.table({"n": [4]}), "p=a", filesystem=job.filesystem, format="parquet")
    assert (numbers(parquet), warned()) == ([4], [])


def test_the_footers_that_dask_reads_for_an_append_are_no_read(
    tmp_path: Path, warned: Warned
) -> None:
    for start in (0, 3):
        frame = dd.from_pandas(ROWS.set_axis(range(start, start + 3)), npartitions=1)
        commitbridge.dask.to_parquet(
            frame, tmp_path, ignore_divisions=False, write_metadata_file=True
        )
    commitbridge.dask.to_parquet(frame, tmp_path, **OVERWRITE)
    assert (numbers(tmp_path), warned()) == ([1, 2, 3], [])


@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_an_append_of_dask_is_not_matched_to_the_files_that_the_job_replaces(
    parquet: Path, options: Any
) -> None:
    RECIPES["dask_threads"][1](ROWS.assign(added=1), parquet, options)
    assert list(pd.read_parquet(parquet)["added"]) == [1, 1, 1]


def open_each(table: Table, other: dict[str, bytes]) -> Step:
    """Another job commits after the first read."""

    def read(job: Job) -> None:
        first, *rest = commitbridge.files(table.uri)
        job.filesystem.cat_file(first)
        if other:
            table.commit(other)
        job.filesystem.cat(rest)

    return read


@pytest.mark.parametrize("path", ["day=2/c.csv", "day=3/c.csv", "day=2/hour=1/c.csv"])
@pytest.mark.parametrize("removed", [".", "**/*.csv"])
def test_a_rewrite_by_name_warns_of_an_append_that_it_has_not_opened(
    table: Table, path: str, removed: str, warned: Warned
) -> None:
    table.run(open_each(table, {path: LATE}), {}, removing(removed))
    (warning,) = warned()
    assert f"may delete {path}, which" in warning


@pytest.mark.parametrize("options", [{}, {"check_reads": True}])
def test_a_rewrite_by_name_that_opens_every_file_gets_no_warning(
    table: Table, options: Any, warned: Warned
) -> None:
    table.commit({"_notes/old/a": b"x", "day=1/empty": b""})
    table.run(open_each(table, {}), {}, removing("."), **options)
    assert (table.files, warned()) == ({"day=1/all.csv": b"all"}, [])


def test_a_rewrite_by_name_does_not_delete_a_partition_that_appears_at_its_commit(
    table: Table, monkeypatch: pytest.MonkeyPatch
) -> None:
    job = table.job()
    add_removals = job._client.add_removals

    def after_an_append(*removals: Any) -> None:
        table.commit({"day=3/c.csv": LATE})
        add_removals(*removals)

    monkeypatch.setattr(job._client, "add_removals", after_an_append)
    with pytest.raises(CommitbridgeError, match="has appeared"), job:
        open_each(table, {})(job)
        removing(".")(job)
    assert table.files == {**OLD, "day=3/c.csv": LATE}


def test_a_job_that_opens_one_file_replaces_its_directory_with_a_warning(
    table: Table, warned: Warned
) -> None:
    table.run(open_by_name, {}, removing("day=1"))
    assert table.files.keys() == {"day=1/all.csv", "day=2/a.csv"}
    assert "day=1/b.csv" in warned()[0]


def read_in_another_job(table: Table) -> None:
    table.run(read_day, {}, lambda _: None)


@pytest.mark.parametrize("read", [lambda table: commitbridge.files(table.uri), read_in_another_job])
@pytest.mark.parametrize(
    ("write", "options"),
    [
        (writing("new.csv"), OVERWRITE),
        (writing("day=1/new.csv"), PARTITIONS),
        (removing("day=1"), {}),
        (writing("day=1/a.csv"), {}),
    ],
)
def test_an_overwrite_after_a_read_without_the_job_warns_once(
    table: Table, read: Callable[[Table], object], write: Step, options: Any, warned: Warned
) -> None:
    read(table)
    for _ in range(2):
        table.run(lambda _: None, {}, write, **options)
    (warning,) = warned()
    assert "job.filesystem.rm" in warning


@pytest.mark.parametrize(
    ("read", "write", "options"),
    [
        (lambda _: None, writing("day=1/new.csv"), {}),
        (lambda _: None, writing("day=2/new.csv"), PARTITIONS),
        (lambda _: None, writing("new.csv"), {**OVERWRITE, "check_reads": False}),
        (scan, removing("."), {}),
    ],
    ids=["append", "other partition", "no check", "checked"],
)
def test_other_commits_after_a_read_do_not_warn(
    table: Table, read: Step, write: Step, options: Any, warned: Warned
) -> None:
    commitbridge.files(f"{table.uri}/day=1")
    table.run(read, {}, write, **options)
    assert warned() == []


def test_a_task_warns_if_it_replaces_what_it_has_read(table: Table, warned: Warned) -> None:
    with table.job(**PARTITIONS) as job:
        with job.task(0).attempt() as attempt:
            attempt.filesystem.pipe("day=1/z.csv", attempt.filesystem.cat_file("day=1/a.csv"))
        job.add(attempt.receipt)
    (warning,) = warned()
    assert "a task has read" in warning


@pytest.mark.parametrize(
    ("read", "write", "options"),
    [
        (lambda _: None, writing("new.csv"), OVERWRITE),
        (lambda _: None, writing("day=1/new.csv"), PARTITIONS),
        (lambda _: None, removing("day=1"), {}),
        (lambda _: None, writing("day=1/a.csv"), {}),
        (open_by_name, removing("day=1"), {}),
        (read_day, removing("day=2"), {}),
        (writing("day=1/new.csv"), read_day, PARTITIONS),
        (read_day, writing("day=1/new.csv"), PARTITIONS),
    ],
)
def test_a_job_that_asks_for_the_check_deletes_nothing_without_it(
    table: Table, read: Step, write: Step, options: Any
) -> None:
    with pytest.raises((ValueError, CommitbridgeError), match="check_reads=True"):
        table.run(read, {}, write, check_reads=True, **options)
    assert table.files == OLD


@pytest.mark.parametrize("read", [read_day, lambda job: scan(job, day=1)], ids=["glob", "pruned"])
@pytest.mark.parametrize(
    ("write", "options"),
    [
        (removing("day=2"), {}),
        (writing("day=2/a.csv"), {}),
        (writing("day=2/a.csv"), {"keep_new_files": True}),
    ],
)
def test_a_job_that_asks_for_the_check_replaces_only_the_partitions_that_it_has_read(
    table: Table, read: Step, write: Step, options: Any
) -> None:
    job = table.job(check_reads=True, **options)
    with pytest.raises(CommitbridgeError, match=r"day=2/a\.csv.*check_reads=True"), job:
        read(job)
        writing("day=1/a.csv")(job)
        write(job)
    assert table.files == OLD
    table.run(read, {}, writing("day=1/a.csv"), check_reads=True, **options)
    assert table.files["day=1/a.csv"] == b"new"


def test_a_compaction_that_asks_for_the_check_keeps_new_files(table: Table) -> None:
    late = {"day=1/c.csv": LATE, "day=3/c.csv": LATE}
    table.run(read_day, late, removing("day=1"), check_reads=True, keep_new_files=True)
    assert table.files.keys() == {*late, "day=1/all.csv", "day=2/a.csv"}


@pytest.mark.parametrize("options", [{}, PARTITIONS])
def test_a_job_that_asks_for_the_check_writes_a_new_partition(table: Table, options: Any) -> None:
    table.run(lambda _: None, {}, writing("day=3/a.csv"), check_reads=True, **options)
    assert table.files == {**OLD, "day=3/a.csv": b"new"}


def with_polars(source: Any, table: Path, **options: Any) -> None:
    frame = pl.scan_parquet(source, hive_partitioning=True).map_batches(lambda rows: rows)
    sink_parquet(frame, table, partition_by="p", include_key=False, **options)


def with_dask(source: Any, table: Path, **options: Any) -> None:
    commitbridge.dask.to_parquet(dd.read_parquet(source), table, partition_on="p", **options)


def with_ray(source: Any, table: Path, **options: Any) -> None:
    run_sink(ParquetDatasink(table, partition_cols=["p"], **options), pd.read_parquet(source))


@pytest.mark.parametrize("write", [with_polars, with_dask, with_ray])
@pytest.mark.parametrize(
    "options",
    [
        {"keep_new_files": True},
        {"keep_new_files": True, **OVERWRITE},
        {"check_reads": True, **OVERWRITE},
        {"check_reads": True, **PARTITIONS},
    ],
)
def test_a_writer_refuses_a_protection_that_it_cannot_give(
    parquet: Path, write: Write, options: Any
) -> None:
    before = files_in(parquet)
    with pytest.raises(ValueError, match=r"is not supported.*begin commitbridge.job"):
        write(parquet, parquet, **options)
    assert files_in(parquet) == before


@pytest.mark.parametrize("write", [with_polars, with_dask])
def test_a_writer_finds_its_destination_among_other_files_and_in_a_pattern(
    parquet: Path, tmp_path: Path, write: Write
) -> None:
    ROWS.to_parquet(tmp_path / "other", partition_cols=["p"])
    for source in (sorted(map(str, tmp_path.rglob("*.parquet"))), f"{parquet}/*/*.parquet"):
        with pytest.raises(ValueError, match="would double"):
            write(source, parquet, keep_new_files=True)


@pytest.mark.parametrize("filesystem", [fsspec.filesystem("file"), LocalFileSystem()])
def test_dask_finds_its_destination_behind_a_filesystem(parquet: Path, filesystem: Any) -> None:
    frame = dd.read_parquet(str(parquet), filesystem=filesystem)
    with pytest.raises(ValueError, match="would double"):
        commitbridge.dask.to_parquet(frame, parquet, keep_new_files=True)


@pytest.mark.parametrize("load", [lambda rows: rows.persist(), lambda rows: lazy(rows.compute())])
def test_dask_refuses_to_keep_new_files_if_its_rows_are_in_memory(parquet: Path, load: Any) -> None:
    with pytest.raises(ValueError, match="would double"):
        commitbridge.dask.to_parquet(load(dd.read_parquet(parquet)), parquet, keep_new_files=True)
    assert numbers(parquet) == [1, 2, 3]


def test_polars_refuses_to_keep_new_files_if_python_does_the_scan(parquet: Path) -> None:
    with pytest.raises(ValueError, match="would double"):
        sink_parquet(pl.scan_pyarrow_dataset(ds.dataset(parquet)), parquet, keep_new_files=True)
    assert numbers(parquet) == [1, 2, 3]


def test_a_rewrite_by_a_pattern_works_with_an_fsspec_that_cannot_translate_it(
    table: Table, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr("fsspec.utils.glob_translate")  # It is new in fsspec 2023.12.
    monkeypatch.delitem(sys.modules, "commitbridge._filesystem.filesystem")
    monkeypatch.delattr("commitbridge._filesystem.filesystem")
    import_module("commitbridge._filesystem.filesystem")
    table.expect_refusal(read_day, {"day=1/c.csv": LATE}, removing("day=1"))
    table.run(read_day, {}, removing("day=1/*.csv"))
    assert table.files.keys() == {"day=1/all.csv", "day=2/a.csv"}


@pytest.mark.parametrize(
    ("write", "option"),
    [
        *((write, "keep_new_files") for write in (with_polars, with_dask)),
        *((write, "check_reads") for write in (with_polars, with_dask, with_ray)),
    ],
)
def test_a_writer_that_appends_another_table_only_warns(
    parquet: Path, write: Write, option: str, caplog: pytest.LogCaptureFixture
) -> None:
    copy = parquet.with_name("parquet-copy")
    for _ in range(2):
        write(parquet, copy, **{option: True})
    assert numbers(copy) == [1, 1, 2, 2, 3, 3]
    assert caplog.text.count("does not apply") == 2


@pytest.mark.parametrize("write", [with_polars, with_dask])
@pytest.mark.parametrize("options", [OVERWRITE, PARTITIONS])
def test_a_writer_warns_if_it_overwrites_the_table_that_it_scans(
    parquet: Path, write: Write, options: Any, warned: Warned
) -> None:
    for _ in range(2):
        write(parquet, parquet.with_name("parquet-copy"), **options)
    assert warned() == []
    write(parquet, parquet, **options)
    assert (numbers(parquet), len(warned())) == ([1, 2, 3], 1)


@pytest.mark.parametrize("library", ["polars", "dask"])
def test_the_search_for_a_scan_of_the_destination_sends_no_request(
    lake: Lake, destination: str, tmp_path: Path, library: str
) -> None:
    lake.write(destination, {f"{name}.parquet": ROWS.to_parquet() for name in "abc"})
    keys = {"aws_access_key_id": lake.store.access_key, "aws_region": lake.store.region}
    keys["aws_secret_access_key"] = lake.store.secret_key
    endpoint = {"endpoint_url": f"http://{lake.faults.address}"}

    def requests(**options: Any) -> int:
        sent = lake.faults.record(destination)
        if library == "polars":
            frame = pl.scan_parquet(f"{destination}/", storage_options={**keys, **endpoint})
            sink_parquet(frame, tmp_path, **{**OVERWRITE, **options})
        else:
            access = {**lake.storage_options, **endpoint, "use_listings_cache": False}
            rows = dd.read_parquet(destination, storage_options=access)
            commitbridge.dask.to_parquet(rows, tmp_path, **{**OVERWRITE, **options})
        return len(sent)

    requests(check_reads=False)  # Dask caches what it learns about a table.
    assert requests() == requests(check_reads=False) > 0
    assert requests(conflict_mode="append", keep_new_files=True) == requests(conflict_mode="append")
