"""Connections to a shared daemon over TCP."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from conftest import Lake
from servers import REPOSITORY, DaemonProcess, free_port

import commitbridge

CERTIFICATES = REPOSITORY / "test/e2e/daemon/tls"
TOKEN = "a-token-of-the-tests"


def test_a_job_connects_over_tls_and_is_denied_without_a_token(
    lake: Lake, destination: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "tokens").write_text(f"etl {TOKEN}\n")
    address = f"127.0.0.1:{free_port()}"
    tls = {"cert": f"{CERTIFICATES}/server.pem", "key": f"{CERTIFICATES}/server.key"}
    shared = DaemonProcess(
        lake.store,
        lake.store.address,
        {"listen": [address], "tls": tls, "auth": {"tokensFile": str(tmp_path / "tokens")}},
    )
    # Nothing listens at the first endpoint, so the client must fail over.
    monkeypatch.setenv("COMMITBRIDGE_ENDPOINTS", f"unix:///nowhere.sock, {address}")
    monkeypatch.setenv("COMMITBRIDGE_TLS_ENABLED", "true")
    monkeypatch.setenv("COMMITBRIDGE_TLS_CA_FILE", f"{CERTIFICATES}/ca.pem")
    with pytest.raises(commitbridge.AccessDeniedError, match="set COMMITBRIDGE_AUTH_TOKEN_FILE"):
        commitbridge.job(destination)
    monkeypatch.setenv("COMMITBRIDGE_AUTH_TOKEN_FILE", str(tmp_path / "token"))
    (tmp_path / "token").write_text(TOKEN, "utf-16")
    with pytest.raises(ValueError, match="token is not UTF-8 text"):
        commitbridge.job(destination)
    for encoding in ("utf-8", "utf-8-sig"):
        (tmp_path / "token").write_text(f"{TOKEN}\r\n", encoding)
        authority = tmp_path / f"{encoding}.pem"
        authority.write_text((CERTIFICATES / "ca.pem").read_text(), encoding)
        monkeypatch.setenv("COMMITBRIDGE_TLS_CA_FILE", str(authority))
        with commitbridge.job(destination, success_marker=False) as job:
            with job.open("file") as file:
                file.write(b"x")
    shared.remove()
    assert lake.read(destination) == {"file": b"x"}


@pytest.mark.parametrize(
    ("field", "file", "message"),
    [
        ("ca_file", os.devnull, "null contains no PEM certificate"),
        ("cert_file", os.devnull, "null and .*client.key must hold a PEM certificate"),
        ("key_file", os.devnull, "client.pem and .*null must hold a PEM certificate"),
        ("key_file", f"{CERTIFICATES}/server.key", "server.key must hold a PEM certificate"),
        ("key_file", None, "needs both cert_file and key_file"),
        ("token_file", os.devnull, "null must hold one bearer token"),
    ],
)
def test_an_unusable_file_is_named(field: str, file: str | None, message: str) -> None:
    files = {
        "ca_file": f"{CERTIFICATES}/ca.pem",
        "cert_file": f"{CERTIFICATES}/client.pem",
        "key_file": f"{CERTIFICATES}/client.key",
        field: file,
    }
    daemon = commitbridge.Daemon(f"127.0.0.1:{free_port()}", tls=True, **files)
    with pytest.raises((ValueError, commitbridge.CommitbridgeError), match=message):
        commitbridge.job("s3://lake/table", daemon=daemon)
