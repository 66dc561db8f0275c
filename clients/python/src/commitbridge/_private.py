"""The private daemon, which serves all jobs of this process and ends with it.

A daemon reads its roots at its start, so it is restarted on the same socket when a job needs a new
root. Running jobs retry their calls meanwhile, and all their state is in the store. A second daemon
runs only while jobs need conflicting settings, such as two credentials for one bucket.
"""

from __future__ import annotations

import atexit
import os
import secrets
import tempfile
import threading
import weakref
from collections.abc import Mapping
from pathlib import Path

from commitbridge._daemon import PrivateAddress
from commitbridge._daemon_process import DaemonProcess, daemon_environment
from commitbridge._processes import processes
from commitbridge._root import Root, configuration

_STORE_VARIABLES = (
    *("AWS_", "AZURE_", "GOOGLE_", "OSS_", "ALIBABA_", "NODE_", "HOME", "HTTPS_PROXY"),
    *("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"),
)
"""If one of these changes, the next job must not use a daemon that has the old value."""
_MAX_SOCKET_PATH = 100


class Lease:
    """Keeps a private daemon serving a root until the lease is released or garbage-collected."""

    def __init__(self, private: _PrivateDaemon, root: Root) -> None:
        self.daemon = PrivateAddress(f"unix://{private.socket}")
        self.root = root
        self._private = private
        private.leases.add(self)

    def release(self) -> None:
        with _lock:
            self._private.leases.discard(self)
            if len(_daemons) > 1 and self._private in _daemons and not self._private.leases:
                _daemons.remove(self._private)
                self._private.stop()


class _PrivateDaemon:
    def __init__(self) -> None:
        name = f"commitbridge-{secrets.token_hex(8)}/daemon.sock"
        self.socket = Path(tempfile.gettempdir(), name)
        if len(os.fsencode(self.socket)) > _MAX_SOCKET_PATH:
            self.socket = Path("/tmp", name)
        self.leases: weakref.WeakSet[Lease] = weakref.WeakSet()
        self._roots: dict[str, Root] = {}
        self._environment: Mapping[str, str] = {}
        self._process: DaemonProcess | None = None

    def is_compatible(self, root: Root, environment: Mapping[str, str]) -> bool:
        if _store_variables(environment) != _store_variables(self._environment):
            return False
        return not any(root.conflicts_with(lease.root) for lease in self.leases)

    def serve(self, root: Root, environment: Mapping[str, str]) -> None:
        if not self.is_compatible(root, environment):
            self._roots = {}
        elif self._roots.get(root.uri) == root and self._process and self._process.is_running:
            return
        kept = {uri: each for uri, each in self._roots.items() if not root.conflicts_with(each)}
        try:
            self._start({**kept, root.uri: root}, environment)
        except BaseException:
            # The new root may be misconfigured. The running jobs still need their daemon.
            self._roots = {lease.root.uri: lease.root for lease in self.leases}
            if self._roots:
                self._start(self._roots, self._environment)
            raise

    def stop(self) -> None:
        if self._process is not None:
            self._process.stop()
            self._process = None

    def _start(self, roots: dict[str, Root], environment: Mapping[str, str]) -> None:
        self.stop()
        settings = configuration([*roots.values()])
        self._process = processes().start_daemon(self.socket, settings, environment)
        self._roots, self._environment = roots, environment


def lease(root: Root) -> Lease:
    """Returns once a private daemon serves the root."""
    environment = {**daemon_environment(), **root.variables}
    with _lock:
        compatible = (each for each in _daemons if each.is_compatible(root, environment))
        idle = (each for each in _daemons if not each.leases)
        private = next(compatible, None) or next(idle, None)
        if private is None:
            private = _PrivateDaemon()
            _daemons.append(private)
        private.serve(root, environment)
        return Lease(private, root)


def _store_variables(environment: Mapping[str, str]) -> dict[str, str]:
    return {name: text for name, text in environment.items() if name.startswith(_STORE_VARIABLES)}


@atexit.register
def _stop_all() -> None:
    while _daemons:
        _daemons.pop().stop()


def _forget_in_child() -> None:
    """A forked child must not stop or restart the daemons of its parent."""
    global _lock
    _lock = threading.Lock()
    _inherited.extend(_daemons)  # A garbage-collected Popen would warn that its process runs.
    _daemons.clear()


_daemons: list[_PrivateDaemon] = []
_inherited: list[_PrivateDaemon] = []
_lock = threading.Lock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget_in_child)
