"""Libraries that write to an fsspec filesystem."""

from __future__ import annotations

import gc
import gzip
import random
import uuid
from pathlib import Path, PurePath
from typing import Any

import duckdb
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pyarrow.parquet as pq
import pytest
from conftest import Lake, files_in

import commitbridge

ROWS = pa.table({"letter": ["a", "a", "b"], "number": [1, 2, 3]})


def rows_of(lake: Lake, destination: str) -> list[tuple[str, int]]:
    path = destination.removeprefix("s3://")
    table = ds.dataset(path, partitioning="hive", filesystem=lake.files).to_table()
    return sorted((row["letter"], row["number"]) for row in table.to_pylist())


def test_a_task_that_runs_again_neither_loses_nor_doubles_rows(
    lake: Lake, destination: str
) -> None:
    """In Dask issues 5284 and 6445, each run of a task wrote files with different names."""

    def write(task: commitbridge.Task, rows: pa.Table) -> commitbridge.Receipt:
        with task.attempt() as attempt:
            ds.write_dataset(
                rows,
                destination,
                filesystem=attempt.filesystem,
                format="parquet",
                partitioning=["letter"],
                partitioning_flavor="hive",
                basename_template=f"{uuid.uuid4()}-{{i}}.parquet",
            )
        return attempt.receipt

    with commitbridge.job(destination) as job:
        write(job.task(0), ROWS)  # its worker died before it could report
        job.add(write(job.task(0), ROWS))
        job.add(write(job.task(1), ROWS.slice(0, 1)))
        job.add(write(job.task(1), ROWS.slice(0, 1)))  # and reported twice
    assert rows_of(lake, destination) == [("a", 1), ("a", 1), ("a", 2), ("b", 3)]


def test_a_parquet_file_truncated_by_an_exception_fails_the_commit(
    lake: Lake, destination: str
) -> None:
    """In Arrow issue 40800, the writer closes the file, which looks valid but lacks rows."""
    with (
        pytest.raises(commitbridge.CommitbridgeError, match="while ZeroDivisionError was being"),
        commitbridge.job(destination) as job,
    ):
        try:
            with pq.ParquetWriter("cut.parquet", ROWS.schema, filesystem=job.filesystem) as writer:
                writer.write_table(ROWS)
                raise ZeroDivisionError
        except ZeroDivisionError:
            pass  # like a program that continues with the next file
        assert job.filesystem.info("cut.parquet")["size"] > 0
    assert lake.read(destination) == {}


def test_a_truncated_parquet_file_can_be_removed_or_rewritten(lake: Lake, destination: str) -> None:
    with commitbridge.job(destination) as job:
        for name in ("left-out.parquet", "again.parquet"):
            with pytest.raises(ZeroDivisionError):
                with pq.ParquetWriter(name, ROWS.schema, filesystem=job.filesystem):
                    raise ZeroDivisionError
            job.filesystem.rm(name)
        pq.write_table(ROWS, "again.parquet", filesystem=job.filesystem)
    assert rows_of(lake, destination) == [("a", 1), ("a", 2), ("b", 3)]


def test_the_filesystem_shows_the_jobs_uncommitted_files(lake: Lake, destination: str) -> None:
    with commitbridge.job(destination, success_marker=False) as job:
        files = job.filesystem
        assert files.ls("") == []
        assert not files.exists("day=1")
        files.makedirs("day=1")
        assert files.isdir("day=1")
        with files.open("day=1/text.csv", "w") as text:
            text.write("é\n")
        with files.open(f"{destination}/day=2/b", "xb") as file:
            file.write(b"1")
        assert files.find("") == ["day=1/text.csv", "day=2/b"]
        assert files.ls("day=1", detail=False) == ["day=1/text.csv"]
        assert files.isdir("day=2")
        assert files.size("day=1/text.csv") == 3
        assert files.cat("day=2/b") == b"1"
        with pytest.raises(FileExistsError):
            files.open("day=2/b", "xb")
        files.rm("day=2", recursive=True)
        assert files.find("") == ["day=1/text.csv"]
    assert lake.read(destination) == {"day=1/text.csv": "é\n".encode()}


OLD = {"day=1/a": b"1a", "day=1/b": b"1b", "day=2/a": b"2a", "top": b"top"}


def test_the_filesystem_shows_the_destination_as_it_will_be_after_the_commit(
    lake: Lake, destination: str
) -> None:
    lake.write(destination, OLD)
    with commitbridge.job(destination, storage_options=lake.storage_options) as job:
        files = job.filesystem
        assert files.find("") == sorted(OLD)
        with pytest.raises(FileExistsError):
            files.open("top", "xb")
        files.rm("day=1", recursive=True)
        files.pipe("day=1/b", b"new")
        files.mv("day=2/a", "day=3/a")
        with files.open("top", "ab") as file:
            file.write(b" and more")
        expected = {"day=1/b": b"new", "day=3/a": b"2a", "top": b"top and more"}
        assert files.cat(files.find("")) == expected
        assert lake.read(destination) == OLD
    assert lake.read(destination) == {**expected, "_SUCCESS": b""}


def test_a_failed_job_removes_nothing(lake: Lake, destination: str) -> None:
    lake.write(destination, OLD)
    with pytest.raises(ZeroDivisionError), commitbridge.job(destination) as job:
        job.filesystem.rm("", recursive=True)
        job.task(0)  # This sends the removal to the daemon.
        raise ZeroDivisionError
    assert lake.read(destination) == OLD


def test_the_filesystem_hides_files_that_the_commit_will_replace(
    lake: Lake, destination: str
) -> None:
    lake.write(destination, OLD)
    options: dict[str, Any] = {"conflict_mode": "replace", "success_marker": False}
    with commitbridge.job(destination, conflict_scope="partitions", **options) as job:
        job.filesystem.rm("top")
        job.filesystem.pipe("day=1/c", b"")
        shown = job.filesystem.find("")
    assert shown == sorted(lake.read(destination)) == ["day=1/c", "day=2/a"]
    with commitbridge.job(destination, check_reads=False, **options) as job:
        with job.task(0).attempt() as attempt:
            assert attempt.filesystem.find("") == job.filesystem.find("") == []
        job.add(attempt.receipt)


def test_a_task_sees_the_removals_of_its_job_and_cannot_add_any(
    lake: Lake, destination: str
) -> None:
    lake.write(destination, OLD)
    with commitbridge.job(destination, success_marker=False) as job:
        job.filesystem.rm("day=1/*")
        with job.task(0).attempt() as attempt:
            assert attempt.filesystem.find("") == ["day=2/a", "top"]
            with pytest.raises(commitbridge.CommitbridgeError, match=r"through job\.filesystem"):
                attempt.filesystem.rm("top")
        job.add(attempt.receipt)
    assert sorted(lake.read(destination)) == ["day=2/a", "top"]


def test_pyarrow_rejects_or_replaces_existing_data_according_to_existing_data_behavior(
    lake: Lake, destination: str
) -> None:
    def write(name: str, **options: Any) -> None:
        with commitbridge.job(destination) as job:
            ds.write_dataset(
                *(ROWS, destination.removeprefix("s3://")),
                filesystem=job.filesystem,
                format="parquet",
                partitioning=["letter"],
                partitioning_flavor="hive",
                basename_template=f"{name}-{{i}}.parquet",
                **options,
            )

    write("first")
    with pytest.raises(pa.ArrowInvalid, match="not empty"):
        write("first")
    write("third", existing_data_behavior="delete_matching")
    assert rows_of(lake, destination) == [("a", 1), ("a", 2), ("b", 3)]


@pytest.mark.parametrize("path", ["", ".", "sub"])
@pytest.mark.parametrize("flavor", [None, "hive", "filename"])
def test_pyarrow_adds_a_new_partition_in_an_append_and_replaces_one_only_if_the_job_asks(
    tmp_path: Path, path: str, flavor: str | None
) -> None:
    def load(day: int, number: int, **options: Any) -> None:
        with commitbridge.job(tmp_path, **options) as job:
            ds.write_dataset(
                pa.table({"day": [day], "number": [number]}),
                path,
                filesystem=job.filesystem,
                format="parquet",
                partitioning=["day"],
                partitioning_flavor=flavor,
            )

    def numbers() -> list[int]:
        return sorted(ds.dataset(tmp_path).to_table()["number"].to_pylist())

    load(1, 10)
    load(1, 11, conflict_mode="replace", conflict_scope="partitions")
    load(2, 20, conflict_mode="append")
    with pytest.raises(pa.ArrowInvalid, match="has a file of that name"):
        load(2, 21, conflict_mode="append")
    assert numbers() == [11, 20]
    load(2, 22, conflict_mode="replace")
    assert numbers() == [22]


@pytest.mark.parametrize("in_task", [False, True])
def test_pyarrow_refuses_a_rerun_with_unique_names_unless_the_job_expects_data(
    lake: Lake, destination: str, in_task: bool
) -> None:
    def load(**options: Any) -> None:
        with commitbridge.job(destination, **options) as job:
            names = {"format": "parquet", "basename_template": f"{job.token}-{{i}}.parquet"}
            if in_task:
                with commitbridge.Task.from_text(job.task(0).to_text()).attempt() as attempt:
                    ds.write_dataset(ROWS, ".", filesystem=attempt.filesystem, **names)
                job.add(attempt.receipt)
            else:
                ds.write_dataset(ROWS, ".", filesystem=job.filesystem, **names)

    lake.write(destination, {"_SUCCESS": b""})
    load()
    with pytest.raises(pa.ArrowInvalid, match="not empty"):
        load()
    assert len(rows_of(lake, destination)) == len(ROWS)
    load(conflict_mode="append")
    load(idempotency_key="third")
    assert len(rows_of(lake, destination)) == 3 * len(ROWS)


def test_pyarrow_appends_files_that_are_named_after_the_job(lake: Lake, destination: str) -> None:
    for _ in range(2):
        with commitbridge.job(destination, conflict_mode="append") as job:
            options = {"format": "parquet", "basename_template": f"{job.token}-{{i}}.parquet"}
            ds.write_dataset(ROWS, "", filesystem=job.filesystem, **options)
            with pytest.raises(pa.ArrowInvalid, match="not empty"):
                ds.write_dataset(ROWS, "", filesystem=job.filesystem, **options)
    assert len(rows_of(lake, destination)) == 2 * len(ROWS)


@pytest.mark.parametrize("use_threads", [False, True])
def test_delete_matching_with_an_empty_path_raises_instead_of_doubling_rows(
    lake: Lake, destination: str, use_threads: bool
) -> None:
    def write(path: str, name: str, rows_per_file: int) -> None:
        with commitbridge.job(destination) as job:
            ds.write_dataset(
                *(ROWS, path),
                filesystem=job.filesystem,
                format="parquet",
                basename_template=f"{name}-{{i}}.parquet",
                existing_data_behavior="delete_matching",
                max_rows_per_file=rows_per_file,
                max_rows_per_group=rows_per_file,
                use_threads=use_threads,
            )

    write("", "first", 1)
    for name in ("first", "second"):
        with pytest.raises(ValueError, match=r'write to "\." instead'):
            write("", name, 3)
    write(".", "second", 3)
    write("", "second", 3)  # This replaces the only file.
    assert rows_of(lake, destination) == [("a", 1), ("a", 2), ("b", 3)]


@pytest.mark.parametrize(
    ("source", "target", "options", "moved"),
    [
        ("*", "n/", {"recursive": True}, {"a1": "n/a1", "a[1]": "n/a[1]", "d/": "n/d/"}),
        ("**/?", "n/", {}, {"d/b": "n/b", "d/c": "n/c", "d/e/b": "n/e/b"}),
        (["a1", "d/b"], "d/", {}, {"a1": "d/a1"}),
        (["d"], ["n"], {"recursive": True}, {"d/": "n/"}),
        ("d", "n", {"recursive": True, "maxdepth": 1}, {"d/b": "n/b", "d/c": "n/c"}),
        ("d/e", "d", {"recursive": True}, {}),
        ("a[1]", "n", {}, {"a[1]": "n"}),
        ("a[1]", ".", {}, {}),
    ],
)
def test_a_move_removes_only_what_it_has_copied(
    lake: Lake,
    destination: str,
    source: str | list[str],
    target: str | list[str],
    options: dict[str, Any],
    moved: dict[str, str],
) -> None:
    def new_name(name: str) -> str:
        prefix = next((prefix for prefix in moved if name.startswith(prefix)), "")
        return moved.get(prefix, "") + name.removeprefix(prefix)

    old = {name: name.encode() for name in ("a1", "a[1]", "d/b", "d/c", "d/e/b")}
    lake.write(destination, old)
    settings = lake.storage_options
    with commitbridge.job(destination, success_marker=False, storage_options=settings) as job:
        job.filesystem.mv(source, target, **options)
    assert lake.read(destination) == {new_name(name): content for name, content in old.items()}


def test_a_move_is_refused_if_one_of_its_files_would_replace_another(
    lake: Lake, destination: str
) -> None:
    written = {"a": b"1", "d/a": b"2"}
    with commitbridge.job(destination, success_marker=False) as job:
        job.filesystem.pipe(written)
        for target in ("n/", "d/", ["d/a", "b"]):
            with pytest.raises(ValueError, match="one at a time"):
                job.filesystem.mv(["a", "d/a"], target)
    assert lake.read(destination) == written


def test_a_task_accepts_paths_that_start_with_the_jobs_relative_destination(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    with commitbridge.job("events") as job:
        task = commitbridge.Task.from_text(job.task(0).to_text())
        assert task == job.task(0)
        with task.attempt() as attempt:
            attempt.filesystem.pipe("events/a", b"a")
        job.add(attempt.receipt)
    assert files_in(tmp_path / "events") == {"a": b"a"}


def test_the_filesystem_accepts_the_same_path_forms_as_s3fs(lake: Lake, destination: str) -> None:
    bare = destination.removeprefix("s3://")
    prefixes = ["", "/", "./", "commitbridge://", f"{destination}/", f"s3a://{bare}/", f"{bare}/"]
    with commitbridge.job(destination, success_marker=False) as job:
        files = job.filesystem
        for number, prefix in enumerate(prefixes):
            files.pipe(f"{prefix}d/{number}", b"")
        files.pipe_file(PurePath(bare, "d/7"), b"")
        assert files.glob(f"{bare}/d/[01]") == [f"{bare}/d/0", f"{bare}/d/1"]
        for outside in ("lake/elsewhere/a", f"{destination}-2/a", "gs://lake/a", "d/../../a"):
            with pytest.raises(ValueError, match="not below the job's destination"):
                files.pipe(outside, b"")
        files.pipe(f"./{bare}/nested", b"")
        assert files.cat(files.find("")[0]) == b""
        files.rm(next(name for name in files.ls("", detail=False) if name != "d"), recursive=True)
    assert sorted(lake.read(destination)) == [f"d/{number}" for number in range(8)]


def test_a_large_file_is_read_back_only_up_to_a_limit(
    lake: Lake, destination: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    content = random.Random(0).randbytes(9_000_000)
    monkeypatch.setattr("commitbridge._uploads.copies.FILE_BYTES", len(content))
    with commitbridge.job(destination, success_marker=False) as job:
        files = job.filesystem
        files.pipe({"fits": content, "too large": content + b"!"})
        assert files.cat_file("fits", start=8_000_000) == content[8_000_000:]
        files.mv("fits", "moved")
        with pytest.raises(OSError, match="under its final name"):
            files.mv("too large", "lost")
    assert lake.read(destination) == {"moved": content, "too large": content + b"!"}


def test_one_duckdb_connection_serves_one_job_after_another(lake: Lake, destination: str) -> None:
    copy = "COPY (SELECT 1 AS p, {} AS n) TO '{}' (FORMAT parquet, PARTITION_BY p, OVERWRITE)"
    targets = ["commitbridge://.", f"commitbridge://{destination.removeprefix('s3://')}"]
    with duckdb.connect() as connection:
        for number, target in enumerate(targets * 2):
            with commitbridge.job(destination) as job:
                connection.register_filesystem(job.filesystem)
                connection.execute(copy.format(number, target))
                with pytest.raises(duckdb.Error, match=r"write 'commitbridge://\.'"):
                    connection.execute(copy.format(number, "commitbridge://"))
            assert sorted(lake.read(destination)) == ["_SUCCESS", "p=1/data_0.parquet"]
            assert lake.query(destination, "SELECT n FROM rows") == [(number,)]
        with pytest.raises(duckdb.Error, match="has ended"):
            connection.execute(copy.format(0, targets[0]))


def test_duckdb_can_unregister_the_filesystem_by_its_usual_name(
    lake: Lake, destination: str
) -> None:
    gc.collect()  # Earlier tests may have left filesystems in reference cycles.
    with duckdb.connect() as connection:
        for number in range(2):
            with commitbridge.job(destination, success_marker=False) as job:
                files = job.filesystem
                connection.register_filesystem(files)
                connection.execute(f"COPY (SELECT {number} AS n) TO 'commitbridge://a.csv'")
                connection.unregister_filesystem("commitbridge")
    assert lake.read(destination) == {"a.csv": b"n\n1\n"}


def test_a_compressed_file_is_closed_with_its_compressor(lake: Lake, destination: str) -> None:
    with commitbridge.job(destination) as job:
        with job.filesystem.open("a.gz", "wt", compression="gzip") as file:
            file.write("rows")
    assert gzip.decompress(lake.read(destination)["a.gz"]) == b"rows"


def test_files_that_a_polars_sink_leaves_open_are_closed_and_published(
    lake: Lake, destination: str
) -> None:
    def provide(arguments: Any) -> Any:
        return job.open(f"letter={arguments.partition_keys.item()}/0.parquet")

    with commitbridge.job(destination) as job:
        parts = pl.PartitionBy("", key="letter", include_key=False, file_path_provider=provide)
        pl.from_arrow(ROWS).lazy().sink_parquet(parts)
    assert rows_of(lake, destination) == [("a", 1), ("a", 2), ("b", 3)]
