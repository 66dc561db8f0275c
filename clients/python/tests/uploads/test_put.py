"""The timeout of a part's PUT."""

from __future__ import annotations

import socket
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from commitbridge._uploads.put import put
from commitbridge._uploads.transfers import Transfers
from commitbridge.v1.common_pb2 import SignedPart


@pytest.mark.parametrize("size", [1, 32 << 20], ids=["waiting for the response", "sending"])
def test_a_stalled_part_can_be_retried(monkeypatch: pytest.MonkeyPatch, size: int) -> None:
    monkeypatch.setattr("commitbridge._uploads.put._STALL_SECONDS", 0.05)
    monkeypatch.setattr("commitbridge._uploads.put._MAX_DRAIN_SECONDS", 0.05)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        part = SignedPart(url=f"http://127.0.0.1:{silent.getsockname()[1]}/part")
        result = put(Transfers().http, part, memoryview(bytes(size)))
    assert result.is_retryable
    assert "timed out" in result.text


class _Store(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        self.rfile.read(1)
        self.send_response(200)
        self.end_headers()


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux can limit the time per address")
def test_a_part_leaves_an_address_that_never_answers(monkeypatch: pytest.MonkeyPatch) -> None:
    store = HTTPServer(("127.0.0.1", 0), _Store)
    # The store stops listening before the system's default of 127 s would bring the part there.
    store.timeout = 60

    def serve() -> None:
        with store:
            store.handle_request()

    # Linux ignores further connections once the backlog is full.
    silent = socket.create_server(("127.0.0.1", 0), backlog=0)
    with silent, socket.create_connection(silent.getsockname()):
        nodes = [silent.getsockname(), store.server_address]
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", node) for node in nodes]
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_: found)
        threading.Thread(target=serve).start()
        part = SignedPart(url="http://two-nodes.test/part")
        assert put(Transfers().http, part, memoryview(b"x")).is_stored
