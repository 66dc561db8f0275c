"""Makes one RPC, with the retries and the failover that proto/README.md specifies."""

from __future__ import annotations

import json
import logging
import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar, cast

import grpc
from google.rpc.error_details_pb2 import ErrorInfo, RetryInfo
from google.rpc.status_pb2 import Status

from commitbridge._base.backoff import Backoff
from commitbridge._base.threads import on_python_thread
from commitbridge._connection.advice import reword
from commitbridge._connection.channels import with_channel
from commitbridge._daemon import ENDPOINTS, Daemon, PrivateAddress, is_private_socket, read_text
from commitbridge._errors import (
    AccessDeniedError,
    CommitbridgeError,
    DaemonUnreachableError,
    DestinationExistsError,
)

TRY_SECONDS = 60.0
"""The timeout of one try of an ordinary call."""
PATIENCE_SECONDS = 120.0
"""How long a failing call is retried. This is long enough for a daemon to restart."""

Response = TypeVar("Response")
Metadata = tuple[tuple[str, str | bytes], ...]
Send = Callable[[grpc.Channel, float, Metadata], Response]
"""A function that tries a call once, given the channel, the timeout and the metadata."""
_CUT_SECONDS = 1.0
"""A try that fails sooner was refused rather than cut."""
_JOB_ENDS = ("CommitJob", "CommitJobWithReads", "AbortJob")
"""The calls whose work survives a cut."""
_Code = grpc.StatusCode
_UNANSWERED = (
    _Code.UNAVAILABLE,
    _Code.DEADLINE_EXCEEDED,
    _Code.UNKNOWN,
    _Code.INTERNAL,
    _Code.CANCELLED,
    _Code.UNIMPLEMENTED,
)
"""Without a daemon's details, these statuses come from a proxy or a broken connection."""
_turns: dict[Daemon, int] = {}
"""The index of the endpoint that gets the next call."""
_log = logging.getLogger("commitbridge")


def call(
    daemon: Daemon,
    name: str,
    send: Send[Response],
    seconds: float = TRY_SECONDS,
    patience: float = PATIENCE_SECONDS,
) -> Response:
    """Calls `send` until it succeeds, fails permanently, or the time for retries is over.

    Every RPC is safe to retry unchanged, because the daemon detects what an earlier try did.
    """
    return on_python_thread(lambda: _call(daemon, name, send, seconds, patience))


def _call(
    daemon: Daemon, name: str, send: Send[Response], seconds: float, patience: float
) -> Response:
    backoff = Backoff(patience)
    begun = answered = time.monotonic()
    addresses = daemon.addresses
    while True:
        turn = _turns.get(daemon, 0)
        address = addresses[turn]
        started = time.monotonic()
        try:
            return with_channel(daemon, address, lambda to: send(to, seconds, _identity(daemon)))
        except grpc.RpcError as error:
            ended = time.monotonic()
            is_private = isinstance(daemon, PrivateAddress)
            failure = Failure.of(error, ended - started, is_private=is_private)
        if not failure.is_retryable:
            raise failure.exception(name, address)
        # Concurrent calls that fail on one daemon must move on by only one endpoint.
        if failure.should_fail_over and len(addresses) > 1 and _turns.get(daemon, 0) == turn:
            _turns[daemon] = (turn + 1) % len(addresses)
        continues = name in _JOB_ENDS and failure.is_cut
        if (continues or failure.seconds > patience) and ended - begun < seconds:
            if continues and ended - answered > patience:
                # A proxy that waits in vain for a connection to a daemon cuts calls too.
                _call(daemon, "GetServerInfo", _ping, TRY_SECONDS, patience)
                answered = time.monotonic()
            backoff.reset()
        if not backoff.wait(at_least=failure.retry_seconds):
            raise failure.exception(name, address, backoff)
        if name == "SetupJob" and failure.reason == "STORE_UNAVAILABLE" and backoff.failures == 1:
            # The cause is often a wrong setting, and the user should not wait to learn of it.
            _log.warning("Retrying for up to %.0f s, because %s", patience, failure.text)
        else:
            _log.info("Retrying %s after a failure: %s at %s", name, failure.text, address)


def _ping(channel: grpc.Channel, timeout: float, metadata: Metadata) -> object:
    method = "/commitbridge.v1.AdminService/GetServerInfo"
    stub: grpc.UnaryUnaryMultiCallable[bytes, bytes] = channel.unary_unary(method)
    return stub(b"", timeout=timeout, metadata=metadata)


@dataclass(frozen=True)
class Failure:
    """The failure of one try of a call."""

    code: grpc.StatusCode
    text: str
    reason: str
    """The daemon's error reason. It is empty if the error did not come from a daemon."""
    retry_seconds: float
    seconds: float
    """How long the try lasted."""

    @staticmethod
    def of(error: grpc.RpcError, seconds: float, *, is_private: bool) -> Failure:
        ended = cast(grpc.Call, error)
        reason = ""
        advice = []
        retry_seconds = 0.0
        for key, value in ended.trailing_metadata() or ():
            if key != "grpc-status-details-bin":
                continue
            info, retry = ErrorInfo(), RetryInfo()
            for detail in Status.FromString(cast(bytes, value)).details:
                if detail.Unpack(info):
                    reason = info.reason
                    advice = json.loads(info.metadata.get("advice", "[]"))
                elif detail.Unpack(retry):
                    retry_seconds = retry.retry_delay.ToTimedelta().total_seconds()
        text = reword(ended.details() or ended.code().name, advice, is_private=is_private)
        return Failure(ended.code(), text.split("last error: ")[-1], reason, retry_seconds, seconds)

    @property
    def is_retryable(self) -> bool:
        if self.reason:
            return self.code in (_Code.UNAVAILABLE, _Code.ABORTED)
        return self.code in _UNANSWERED and not self._is_http(_Code.UNKNOWN, 413)

    @property
    def is_cut(self) -> bool:
        """Whether the call had been running for a while, and ended without a daemon's response."""
        is_deadline = self.code == _Code.DEADLINE_EXCEEDED
        return not self.reason and not is_deadline and self.seconds >= _CUT_SECONDS

    def _is_http(self, code: grpc.StatusCode, status: int) -> bool:
        """gRPC maps several HTTP statuses to one code, and keeps the number only in its message."""
        numbers = re.findall(r"\b\d{3}\b", self.text)
        return not self.reason and self.code == code and numbers[:1] == [str(status)]

    @property
    def should_fail_over(self) -> bool:
        """Whether the call might succeed on another daemon."""
        return self.reason not in ("CONCURRENT_OPERATION", "STORE_UNAVAILABLE")

    def exception(
        self, name: str, address: str, backoff: Backoff | None = None
    ) -> CommitbridgeError:
        tried = ""
        if backoff is not None and backoff.failures > 1:
            tried = f"; tried {backoff.failures} times in {backoff.seconds:.0f} s"
        if not self.reason and self.is_retryable and is_private_socket(address):
            return DaemonUnreachableError(
                f"{name} failed, because the private daemon at {address} does not respond"
                f" ({self.text}{tried}): check that the program that began the job still runs on"
                " this host, and read its log"
            )
        if self._is_http(_Code.UNKNOWN, 413):
            return CommitbridgeError(
                f"{name} failed, because a proxy at {address} limits the size of requests (HTTP"
                " status 413): remove that limit, with `client_max_body_size 0` in nginx or the"
                ' annotation `proxy-body-size: "0"` in ingress-nginx',
                "LIMIT_EXCEEDED",
            )
        if not self.reason and self.is_retryable:
            return DaemonUnreachableError(
                f"{name} failed, because no daemon responds at {address} ({self.text}{tried}):"
                f" start one, or set {ENDPOINTS} to its address, and check whether it expects TLS"
                f". To survive the loss of a daemon, list a second endpoint{self._cut_advice()}"
            )
        message = f"{name} failed: {self.text}{tried}"
        if self.code in (_Code.PERMISSION_DENIED, _Code.UNAUTHENTICATED):
            return AccessDeniedError(message, self.reason)
        if self.reason == "DESTINATION_EXISTS":
            return DestinationExistsError(message, self.reason)
        return CommitbridgeError(message, self.reason)

    def _cut_advice(self) -> str:
        if not self.is_cut:
            return ""
        return (
            f". The last try was cut after {self.seconds:.0f} s. If a proxy did that, raise its"
            " timeout, such as grpc_read_timeout in nginx"
        )


def _identity(daemon: Daemon) -> Metadata:
    if daemon.token_file is None:
        return ()
    token = read_text(daemon.token_file).strip()
    if not (token and token.isascii() and token.isprintable()):
        # gRPC would report this with the status of a broken connection.
        raise CommitbridgeError(f"{daemon.token_file} must hold one bearer token and nothing else")
    return (("authorization", f"Bearer {token}"),)
