"""Makes one RPC, with retries and failover between the daemons."""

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

from commitbridge._advice import reword
from commitbridge._backoff import Backoff
from commitbridge._channels import with_channel
from commitbridge._daemon import ENDPOINTS, Daemon, PrivateAddress, is_private_socket, read_text
from commitbridge._errors import (
    AccessDeniedError,
    CommitbridgeError,
    DaemonUnreachableError,
    DestinationExistsError,
    OutdatedDaemonError,
)

TRY_SECONDS = 60.0
"""The timeout of one try of an ordinary call."""
PATIENCE_SECONDS = 120.0
"""How long a failing call is retried. This is long enough for a daemon to restart."""

Response = TypeVar("Response")
Metadata = tuple[tuple[str, str | bytes], ...]
Send = Callable[[grpc.Channel, float, Metadata], Response]
"""A function that tries a call once, given the channel, the timeout and the metadata."""
# Matches gRPC's messages for a connection that broke during a call.
_BROKEN_CONNECTION = re.compile("RST_STREAM|GOAWAY|stream|socket|connection", re.IGNORECASE)
_Code = grpc.StatusCode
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
    backoff = Backoff(patience)
    give_up = time.monotonic() + seconds + patience
    addresses = daemon.addresses
    turn = 0
    while True:
        address = addresses[turn % len(addresses)]
        started = time.monotonic()
        try:
            return with_channel(daemon, address, lambda to: send(to, seconds, _identity(daemon)))
        except grpc.RpcError as error:
            failure = Failure.of(error, is_private=isinstance(daemon, PrivateAddress))
        if not failure.is_retryable:
            raise failure.exception(name, address)
        if time.monotonic() - started > patience:
            # This try ran for so long that its failure is unrelated to the earlier ones.
            backoff.reset()
        is_over = time.monotonic() > give_up
        if is_over or not backoff.wait(at_least=failure.retry_seconds):
            raise failure.exception(name, address, backoff)
        if name == "SetupJob" and failure.reason == "STORE_UNAVAILABLE" and backoff.failures == 1:
            # The cause is often a wrong setting, and the user should not wait to learn of it.
            _log.warning("Retrying for up to %.0f s, because %s", patience, failure.text)
        else:
            _log.info("Retrying %s after a failure: %s at %s", name, failure.text, address)
        if failure.should_fail_over:
            turn += 1


@dataclass(frozen=True)
class Failure:
    """The failure of one try of a call."""

    code: grpc.StatusCode
    text: str
    reason: str
    """The daemon's error reason. It is empty if the error did not come from a daemon."""
    retry_seconds: float

    @staticmethod
    def of(error: grpc.RpcError, *, is_private: bool) -> Failure:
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
        return Failure(ended.code(), text.split("last error: ")[-1], reason, retry_seconds)

    @property
    def is_retryable(self) -> bool:
        if self.code in (_Code.UNAVAILABLE, _Code.DEADLINE_EXCEEDED):
            return True
        if self.reason:
            return self.reason == "CONCURRENT_OPERATION"
        is_transport = self.code in (_Code.CANCELLED, _Code.INTERNAL, _Code.UNKNOWN)
        return is_transport and _BROKEN_CONNECTION.search(self.text) is not None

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
        if not self.reason and self.is_retryable:
            return DaemonUnreachableError(
                f"{name} failed, because no daemon responds at {address} ({self.text}{tried}):"
                f" start one, or set {ENDPOINTS} to its address, and check whether it expects TLS"
            )
        if self.code == _Code.UNIMPLEMENTED and not self.reason:
            return OutdatedDaemonError(
                f"the daemon at {address} is too old for the call {name}: update the daemon",
                "UNSUPPORTED",
            )
        message = f"{name} failed: {self.text}{tried}"
        if self.code in (_Code.PERMISSION_DENIED, _Code.UNAUTHENTICATED):
            return AccessDeniedError(message, self.reason)
        if self.reason == "DESTINATION_EXISTS":
            return DestinationExistsError(message, self.reason)
        return CommitbridgeError(message, self.reason)


def _identity(daemon: Daemon) -> Metadata:
    if daemon.token_file is None:
        return ()
    return (("authorization", f"Bearer {read_text(daemon.token_file).strip()}"),)
