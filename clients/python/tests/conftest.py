"""Shared fixtures: a daemon, the S3 server that it writes to, and an independent reader."""

from __future__ import annotations

import os
import random
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import duckdb
import pytest
from faults import FaultyStore, pass_on
from pyarrow.fs import FileSelector, FileType, S3FileSystem
from s3fs import S3FileSystem as FsspecS3
from servers import DaemonProcess, Store

# With this setting, Ray's servers listen only on the loopback interface.
os.environ["RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"] = "0"
os.environ["RAY_USAGE_STATS_ENABLED"] = "0"


class Lake:
    """Reads and writes the bucket `lake` directly, without Commitbridge."""

    def __init__(self, store: Store, faults: FaultyStore, daemon: DaemonProcess) -> None:
        self.store = store
        self.faults = faults
        self.daemon = daemon
        self.files = reader(store)

    def read(self, destination: str) -> dict[str, bytes]:
        """Returns all objects below the destination, by relative path."""
        base = destination.removeprefix("s3://")
        found = self.files.get_file_info(FileSelector(base, allow_not_found=True, recursive=True))
        return {
            info.path.removeprefix(f"{base}/"): self.files.open_input_file(info.path).readall()
            for info in found
            if info.type == FileType.File
        }

    def write(self, destination: str, files: Mapping[str, bytes]) -> None:
        """Writes files directly, as a program without Commitbridge would."""
        for path, content in files.items():
            with self.files.open_output_stream(f"{destination.removeprefix('s3://')}/{path}") as f:
                f.write(content)

    @property
    def storage_options(self) -> dict[str, Any]:
        return {
            "key": self.store.access_key,
            "secret": self.store.secret_key,
            "endpoint_url": f"http://{self.store.address}",
            "client_kwargs": {"region_name": self.store.region},
        }

    def query(self, destination: str, sql: str) -> list[tuple[Any, ...]]:
        """Runs a DuckDB query on the destination's Parquet files, which form the table `rows`."""
        files = FsspecS3(**self.storage_options, skip_instance_cache=True)
        with duckdb.connect() as connection:
            connection.register_filesystem(files)
            rows = connection.read_parquet(f"{destination}/**/*.parquet", hive_partitioning=True)
            found: list[tuple[Any, ...]] = rows.query("rows", sql).fetchall()
            return found


def files_in(directory: Path) -> dict[str, bytes]:
    """All files below a local directory except the success marker."""
    paths = (path for path in directory.rglob("*") if path.is_file() and path.name != "_SUCCESS")
    return {str(path.relative_to(directory)): path.read_bytes() for path in paths}


def reader(store: Store) -> S3FileSystem:
    return S3FileSystem(
        access_key=store.access_key,
        secret_key=store.secret_key,
        endpoint_override=store.address,
        scheme="http",
        region=store.region,
        allow_bucket_creation=True,
    )


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--one-case", metavar="SEED", help="run one case of each parametrized test")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Runs last, so that it chooses among the cases that `-m` has left."""
    seed = config.getoption("one_case")
    if seed is None:
        return
    cases: dict[str, list[pytest.Item]] = {}
    for item in items:
        cases.setdefault(item.nodeid.partition("[")[0], []).append(item)
    chosen = [random.Random(f"{seed} {name}").choice(each) for name, each in cases.items()]
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


def pytest_pyfunc_call() -> None:
    """A changed environment restarts the process that resolves local paths, which is slow."""
    del os.environ["PYTEST_CURRENT_TEST"]


@pytest.fixture(scope="session", autouse=True)
def _isolated(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Keeps private daemons and Ray out of the home directory and away from instance metadata."""
    home = tmp_path_factory.mktemp("home")
    # Without this file, Ray asks the clouds' metadata services, even if its statistics are off.
    (home / "ray_bootstrap_config.yaml").write_text("provider: {type: local}\n")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(home))
        patch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
        patch.setenv("AWS_EC2_METADATA_DISABLED", "true")
        yield


@pytest.fixture(scope="session")
def _lake(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lake]:
    store = Store(tmp_path_factory.mktemp("store"))
    faults = FaultyStore(store.address)
    reader(store).create_dir("lake")
    daemon = DaemonProcess(store, faults.address)
    yield Lake(store, faults, daemon)
    daemon.remove()
    faults.close()
    store.kill()


@pytest.fixture
def lake(
    _lake: Lake, monkeypatch: pytest.MonkeyPatch, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Lake]:
    monkeypatch.setenv("COMMITBRIDGE_ENDPOINTS", _lake.daemon.endpoint)
    # A read of an existing file without storage_options must not go to AWS. AWS_ENDPOINT_URL would
    # add the check of the daemon's store to every test.
    config = tmp_path_factory.getbasetemp() / "aws-config"
    config.write_text(f"[default]\nendpoint_url = http://{_lake.store.address}\n")
    monkeypatch.setenv("AWS_CONFIG_FILE", str(config))
    yield _lake
    _lake.faults.answer = pass_on


@pytest.fixture
def destination(request: pytest.FixtureRequest) -> str:
    """A destination that only this test uses."""
    return f"s3://lake/{re.sub(r'[^a-z0-9]+', '-', request.node.name.lower()).strip('-')}"


@pytest.fixture
def aws(lake: Lake, monkeypatch: pytest.MonkeyPatch) -> None:
    """Sets the usual AWS variables and no daemon, so that jobs start a private daemon."""
    monkeypatch.delenv("COMMITBRIDGE_ENDPOINTS")
    monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://{lake.store.address}")
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", lake.store.access_key)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", lake.store.secret_key)
    monkeypatch.setenv("AWS_REGION", lake.store.region)
