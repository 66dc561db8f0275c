"""The gRPC channels of this process. All calls to the same daemon share one."""

from __future__ import annotations

import os
import ssl
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import TypeVar

import grpc

from commitbridge._base.concurrency import prepare_grpc
from commitbridge._base.threads import PerProcess, shielded
from commitbridge._daemon import Daemon, read_text

_OPTIONS = (
    # `rpc` does the retries, because it knows the error reasons and the other endpoints.
    ("grpc.enable_retries", 0),
    ("grpc.max_receive_message_length", 32 * 1024 * 1024),  # CommitJob lists the published paths.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 2_000),
    # The daemon is on the local network, so ignore any HTTP proxy in the environment.
    ("grpc.enable_http_proxy", 0),
    ("grpc.keepalive_time_ms", 60_000),
    ("grpc.keepalive_timeout_ms", 60_000),
    ("grpc.http2.max_pings_without_data", 0),
)
_MAX_FORK_WAIT_SECONDS = 10.0
_Answer = TypeVar("_Answer")


class Channels:
    """Opens each channel once, and delays a fork until no call is in flight.

    If the process forks during a call, the child inherits gRPC locks that are never released, and
    its first call hangs. `multiprocessing` forks by default on Linux up to Python 3.13.
    """

    def __init__(self) -> None:
        prepare_grpc()
        self._idle = threading.Condition()
        self._calls = 0
        self._channels: dict[tuple[Daemon, str], grpc.Channel] = {}

    def use(self, daemon: Daemon, address: str, send: Callable[[grpc.Channel], _Answer]) -> _Answer:
        with self._idle:
            channel = self._channels.get((daemon, address))
            if channel is None:
                channel = _open(daemon, address)
                self._channels[daemon, address] = channel
            self._calls += 1
        try:
            return send(channel)
        finally:
            with self._idle:
                self._calls -= 1
                self._idle.notify_all()

    def before_fork(self) -> None:
        self._idle.acquire()
        give_up = time.monotonic() + _MAX_FORK_WAIT_SECONDS
        while self._calls > 0 and (left := give_up - time.monotonic()) > 0:
            self._idle.wait(left)

    def after_fork_in_parent(self) -> None:
        # Another thread may have created this object after the hook before the fork had run.
        with suppress(RuntimeError):
            self._idle.release()


def with_channel(daemon: Daemon, address: str, send: Callable[[grpc.Channel], _Answer]) -> _Answer:
    """Makes one call. An interrupted call continues, unless `send` has used `on_interruption`."""
    return shielded(lambda: _channels().use(daemon, address, send))


def _before_fork() -> None:
    if _channels.current is not None:
        _channels.current.before_fork()


def _after_fork_in_parent() -> None:
    if _channels.current is not None:
        _channels.current.after_fork_in_parent()


_channels = PerProcess(Channels)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent)


def _open(daemon: Daemon, address: str) -> grpc.Channel:
    if address.startswith("unix:"):
        # By default gRPC sends the socket path as the host name, which Node's HTTP/2 server
        # rejects.
        options = (*_OPTIONS, ("grpc.default_authority", "localhost"))
        return grpc.insecure_channel(address, options)
    if not daemon.tls:
        return grpc.insecure_channel(address, _OPTIONS)
    credentials = grpc.ssl_channel_credentials(
        root_certificates=_read(daemon.ca_file),
        private_key=_read(daemon.key_file),
        certificate_chain=_read(daemon.cert_file),
    )
    _check_tls_files(daemon)
    return grpc.secure_channel(address, credentials, _OPTIONS)


def _check_tls_files(daemon: Daemon) -> None:
    """gRPC aborts the process if a key is missing, and takes an empty CA file for no CA file."""
    if (daemon.cert_file is None) != (daemon.key_file is None):
        raise ValueError("a client certificate needs both cert_file and key_file")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        if daemon.ca_file is not None:
            context.load_verify_locations(daemon.ca_file)
    except ssl.SSLError as error:
        raise ValueError(f"{daemon.ca_file} contains no PEM certificate") from error
    try:
        if daemon.cert_file is not None:
            # Without a password, OpenSSL would ask for one on the terminal.
            context.load_cert_chain(daemon.cert_file, daemon.key_file, password="")
    except ssl.SSLError as error:
        raise ValueError(
            f"{daemon.cert_file} and {daemon.key_file} must hold a PEM certificate and its"
            " unencrypted private key"
        ) from error


def _read(path: str | None) -> bytes | None:
    return None if path is None else read_text(path).encode()
