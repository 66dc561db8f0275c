"""Asks the bundled daemon for the root, the staging root or the files of a destination."""

from __future__ import annotations

import json
import logging
import os
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache, partial
from typing import Any

from commitbridge._arguments.paths import StrPath, split_uri
from commitbridge._arguments.stores import Options, StoreSettings, merged, store_settings
from commitbridge._base.backoff import Backoff
from commitbridge._base.threads import on_interruption, shielded
from commitbridge._connection.advice import reword
from commitbridge._connection.rpc import PATIENCE_SECONDS
from commitbridge._daemon import Daemon
from commitbridge._errors import AccessDeniedError, CommitbridgeError, ConfigurationError
from commitbridge._private.process import DaemonProcess, Notify, daemon_environment
from commitbridge._private.processes import processes

_ANSWER_SECONDS = 60
"""How long the answer for a bucket is reused. Another writer may create a nearer staging root."""
_CONNECTION_KEYS = {"proxy", "caFile"}
"""Only the daemon applies these store keys, so with one of them it must send the parts too."""
_log = logging.getLogger("commitbridge")


@dataclass(frozen=True)
class Root:
    """A root of a daemon, with its store."""

    uri: str
    staging: str
    former_staging: Sequence[str] = field(compare=False)
    is_staging_chosen: bool
    store: Mapping[str, Any] = field(repr=False)
    variables: Mapping[str, str] = field(repr=False)
    """Environment variables that the daemon needs for this store."""

    def conflicts_with(self, other: Root) -> bool:
        """Whether a daemon with both roots would give the jobs of one the settings of the other."""
        outer, inner = sorted((f"{self.uri}/", f"{other.uri}/"), key=len)
        if self == other or not inner.startswith(outer):
            return False
        is_chosen = self.is_staging_chosen or other.is_staging_chosen
        return outer == inner or is_chosen or self.store != other.store


def find_root(
    destination: StrPath,
    storage_options: Options,
    staging: StrPath | None = None,
    store: Options | None = None,
) -> tuple[str, Root]:
    """Returns the destination's URI and its root."""
    text = os.path.expanduser(destination)
    scheme, _ = split_uri(text) or ("file", "")
    settings = store_settings(text, storage_options, store)
    chosen = None if staging is None else os.path.expanduser(staging)
    question, variables = _question(text, chosen, settings)
    # A path can mean something else for each job, because links and directories change.
    if scheme == "file" or (chosen is not None and split_uri(chosen) is None):
        answer = _ask(question, variables, is_local=scheme == "file")
    else:
        period = time.monotonic() // _ANSWER_SECONDS
        answer = _ask_once(question, tuple(variables.items()), period)
    _log_warnings(answer)
    (root,) = answer["roots"]
    # The daemon has completed the endpoint, which may have lacked its scheme.
    given = {key: value for key, value in settings.keys.items() if key != "endpoint"}
    return answer["destination"], Root(
        uri=root["uri"],
        staging=root["staging"],
        former_staging=root["formerStaging"],
        is_staging_chosen=staging is not None,
        store=merged(answer["store"], given),
        variables=settings.variables,
    )


def list_without_daemon(
    text: str, storage_options: Options, staging: StrPath | None, store: Options | None
) -> tuple[str, dict[str, int]]:
    """Returns the directory as readers spell it, and the size of each file by its relative path.

    It starts no private daemon, because a daemon writes to its store when it probes it.
    """
    chosen = None if staging is None else os.path.expanduser(staging)
    settings = store_settings(text, storage_options, store)
    question, variables = _question(text, chosen, settings, list=True)
    # A long list would keep the daemon of running jobs busy, and would enlarge its heap.
    answer = _ask_attached(question, variables)
    _log_warnings(answer)
    base: str = answer["directory"].removesuffix("/")
    return base, {file["uri"][len(base) + 1 :]: file["size"] for file in answer["files"]}


def refuse_private_settings(shared: Daemon, staging: StrPath | None, store: Options | None) -> None:
    if store:
        raise ValueError(
            f"the daemon at {shared.endpoints} has its own store settings: remove the argument"
            " store, or do not use a shared daemon"
        )
    if staging is not None:
        raise ValueError(
            f"the daemon at {shared.endpoints} has its own staging root: remove the argument"
            " staging, or do not use a shared daemon"
        )


def configuration(roots: Sequence[Root]) -> dict[str, object]:
    """Returns the daemon's `stores` and `roots`. The first store is `main`, as in the manual."""
    names = ["main", *(f"store-{number}" for number in range(2, len(roots) + 1))]
    return {
        "stores": {name: root.store for name, root in zip(names, roots, strict=True)},
        "roots": [
            {
                "uri": root.uri,
                "store": name,
                "staging": root.staging,
                "formerStaging": root.former_staging,
                **({"dataPlane": "stream"} if root.store.keys() & _CONNECTION_KEYS else {}),
            }
            for name, root in zip(names, roots, strict=True)
        ],
    }


def _question(
    destination: str, staging: str | None, settings: StoreSettings, **more: bool
) -> tuple[str, dict[str, str]]:
    """Returns the question, and the environment of the process that answers it."""
    question = {"destination": destination, "staging": staging, "store": settings.keys, **more}
    request = {"kind": "question", "variables": settings.account, **question}
    return json.dumps(request), {**daemon_environment(), **settings.variables}


def _log_warnings(answer: Any) -> None:
    for warning in answer["warnings"]:
        _log.warning("%s", warning)


@lru_cache(maxsize=256)
def _ask_once(question: str, variables: tuple[tuple[str, str], ...], _period: float) -> Any:
    return _ask(question, dict(variables))


def _ask(question: str, variables: Mapping[str, str], *, is_local: bool = False) -> Any:
    try:
        answer = _retry(partial(processes().ask, question, variables, is_local=is_local))
        if not (answer["isSearchRefused"] and _has_terminal()):
            return answer
    except AccessDeniedError:
        if not _has_terminal():
            raise
    # A credential helper may have to prompt for a code. The daemon then uses what it caches.
    return _ask_attached(question, variables)


def _ask_attached(question: str, variables: Mapping[str, str]) -> Any:
    """Asks a new process, which shares the program's terminal."""

    def ask(notify: Notify) -> Any:
        process = DaemonProcess(variables, is_detached=False)
        on_interruption(process.interrupt)
        try:
            return process.ask(question, notify)
        finally:
            process.stop()

    return _retry(ask)


def _has_terminal() -> bool:
    try:
        os.close(os.open("/dev/tty", os.O_RDONLY))
    except OSError:
        return False
    return True


def _retry(ask: Callable[[Notify], Any]) -> Any:
    backoff = Backoff(PATIENCE_SECONDS)

    def notify(reply: Any) -> None:
        if backoff.failures == 0:
            _log.warning("%s", reword(reply["notice"], reply["advice"], is_private=True))

    while True:
        answer = shielded(lambda: ask(notify))
        if "reason" not in answer:
            return answer
        message = reword(answer["message"], answer.get("advice", ()), is_private=True)
        if answer["reason"] != "STORE_UNAVAILABLE" or not backoff.wait():
            raise _error(answer["reason"], message)
        if backoff.failures == 1:
            _log.warning("Retrying for up to %.0f s, because %s", PATIENCE_SECONDS, message)


def _error(reason: str, message: str) -> Exception:
    match reason:
        case "invalid argument":
            return ValueError(message)
        case "invalid configuration":
            return ConfigurationError(f"the private daemon did not start: {message}")
        case "STORE_ACCESS_DENIED":
            return AccessDeniedError(message, reason)
    return CommitbridgeError(message, reason)
