"""Runs the daemon and a real S3 server in processes that never outlive the test process."""

from __future__ import annotations

import json
import os
import secrets
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

import pytest

REPOSITORY = Path(__file__).parents[3]
_DAEMON = REPOSITORY / "dist/main.js"
_START_TIMEOUT_SECONDS = 120.0
# The shell kills the program when the pipe that it reads from breaks.
_SUPERVISOR_SCRIPT = """
exec 3<&0
"$@" </dev/null 3<&- &
program=$!
(cat <&3 >/dev/null; kill -KILL $program) &
wait $program
"""


class Server:
    """A program that runs until it is stopped or killed."""

    def __init__(
        self, command: list[str], log: Path, variables: Mapping[str, str], is_up: Callable[[], bool]
    ) -> None:
        self._log = log
        with log.open("wb") as output:
            self._process = subprocess.Popen(
                ["/bin/sh", "-c", _SUPERVISOR_SCRIPT, "sh", *command],
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=output,
                env={**_environment(), **variables},
                start_new_session=True,
            )
        give_up = time.monotonic() + _START_TIMEOUT_SECONDS
        while not is_up():
            if self._process.poll() is not None or time.monotonic() > give_up:
                self.kill()
                pytest.fail(f"{command[0]} did not start:\n{self.output}")
            time.sleep(0.02)

    @property
    def output(self) -> str:
        return self._log.read_text(errors="replace")

    def kill(self) -> None:
        """Sends SIGKILL. No test depends on a clean shutdown of these servers."""
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.communicate()


class Store:
    """versitygw, which keeps objects as files."""

    region = "us-east-1"
    access_key = "commitbridge-test"

    def __init__(self, directory: Path) -> None:
        self.secret_key = secrets.token_hex(15)
        self.address = f"127.0.0.1:{free_port()}"
        objects, metadata = directory / "objects", directory / "metadata"
        objects.mkdir()
        metadata.mkdir()
        server = [_versitygw(), "--port", self.address, "--region", self.region, "--quiet"]
        self._server = Server(
            [*server, "posix", "--sidecar", str(metadata), str(objects)],
            directory / "store.log",
            {"ROOT_ACCESS_KEY": self.access_key, "ROOT_SECRET_KEY": self.secret_key},
            lambda: answers(self.address),
        )
        self.kill = self._server.kill


class DaemonProcess:
    """`commitbridge serve` on a unix socket, for everything in one bucket."""

    def __init__(self, store: Store, address: str, more: Mapping[str, object] = {}) -> None:
        """`address` is that of the store or its proxy. `more` adds configuration keys."""
        # The path of a Unix socket must be short.
        self._directory = Path(tempfile.mkdtemp(prefix="commitbridge-", dir="/tmp"))
        self.endpoint = f"unix://{self._directory}/daemon.sock"
        self._config = self._directory / "config.json"
        credentials = {"accessKeyId": store.access_key, "secretAccessKey": store.secret_key}
        config = {
            "listen": [self.endpoint],
            "stores": {
                "main": {
                    "type": "s3",
                    "endpoint": f"http://{address}",
                    "region": store.region,
                    "credentials": credentials,
                }
            },
            "roots": [
                {"uri": "s3://lake/", "store": "main"},
                {"uri": "s3://lake/streamed/", "store": "main", "dataPlane": "stream"},
            ],
            **more,
        }
        self._config.write_text(json.dumps(config))  # JSON is YAML
        self.start()

    def start(self) -> None:
        """Starts the daemon, or restarts it after `kill`."""
        log = self._directory / "daemon.log"
        self._server = Server(
            [*_daemon(), "serve", "--config", str(self._config)],
            log,
            {},
            lambda: '"listening"' in log.read_text(errors="replace"),
        )

    def kill(self) -> None:
        self._server.kill()

    def remove(self) -> None:
        self.kill()
        shutil.rmtree(self._directory)

    def uploads_left(self, destination: str) -> list[object]:
        """Returns the uploads that are still open after the daemon's background cleanup."""
        patience = time.monotonic() + 60
        while (uploads := self.open_uploads(destination)) and time.monotonic() < patience:
            time.sleep(0.2)
        return uploads

    def open_uploads(self, destination: str) -> list[object]:
        """Returns the open uploads that `commitbridge uploads list` shows."""
        command = [*_daemon(), "uploads", "list", "--config", str(self._config), "--json"]
        command += ["--prefix", destination, "--older-than", "0s"]
        listed = subprocess.run(
            command, env=_environment(), capture_output=True, check=True, text=True
        ).stdout
        return [json.loads(line) for line in listed.splitlines()]


def _environment() -> dict[str, str]:
    """Omits the client's variables, which the daemon would reject as unknown configuration keys."""
    return {name: text for name, text in os.environ.items() if not name.startswith("COMMITBRIDGE_")}


def _daemon() -> list[str]:
    return ["node", str(_DAEMON)]


def _versitygw() -> str:
    """Returns the path of the binary that `npm test -- --only python` builds."""
    found = sorted((REPOSITORY / ".cache").glob("versitygw-*/versitygw"))
    if not found or not _DAEMON.exists():
        pytest.fail("run `npm test -- --only python` first: it builds the servers of these tests")
    return str(found[-1])


def free_port() -> int:
    """Returns a port below the ephemeral range, so that the kernel gives it to nobody else."""
    while True:
        port = 10_000 + secrets.randbelow(22_000)
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port


def answers(address: str) -> bool:
    host, port = address.split(":")
    try:
        with socket.create_connection((host, int(port))):
            return True
    except OSError:
        return False
