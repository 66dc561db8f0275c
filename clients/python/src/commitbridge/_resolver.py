"""Runs the command of the bundled daemon that resolves destinations."""

from __future__ import annotations

import atexit
import json
import os
import subprocess
import tempfile
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import IO, Any

from commitbridge._daemon_process import daemon_command
from commitbridge._errors import DaemonUnreachableError

Notify = Callable[[Any], None]
"""Receives each notice that comes before an answer."""


def ask_new_process(question: str, variables: Mapping[str, str], notify: Notify) -> Any:
    with tempfile.TemporaryFile() as log:
        process = _start(variables, log)
        try:
            answer = _exchange(process, question, notify)
        finally:
            process.kill()
            process.communicate()
        if answer is None:
            log.seek(0)
            said = log.read().decode(errors="replace").strip()
            raise DaemonUnreachableError(f"the private daemon did not start: {said}")
    return answer


def ask_kept_process(question: str, variables: Mapping[str, str], notify: Notify) -> Any:
    """Saves the start of Node.js. Not for buckets, because the SDKs cache their settings."""
    # A forked child must not use the pipes or the lock of its parent.
    kept = _kept.setdefault(os.getpid(), _KeptProcess())
    # The kept process exits when it is idle. If it failed instead, a new one reports why.
    return kept.ask(question, variables, notify) or ask_new_process(question, variables, notify)


class _KeptProcess:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None
        self._inherited: object = None

    def ask(self, question: str, variables: Mapping[str, str], notify: Notify) -> Any:
        """Returns None if the process did not answer."""
        answer = None
        with self._lock, suppress(OSError):
            try:
                answer = _exchange(self._start(variables), question, notify)
            finally:
                # After Ctrl-C, the next job must not receive the answer for this one.
                if not answer:
                    self.stop()
        return answer

    def stop(self) -> None:
        process, self._process = self._process, None
        if process is not None:
            process.kill()
            process.communicate()

    def _start(self, variables: Mapping[str, str]) -> subprocess.Popen[bytes]:
        inherited = (_command(), variables, _process_state())
        if not self._process or self._process.poll() is not None or inherited != self._inherited:
            self.stop()
            self._inherited = inherited
            self._process = _start(variables, subprocess.DEVNULL)
        return self._process


def _start(variables: Mapping[str, str], log: IO[bytes] | int) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        _command(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=variables
    )


def _exchange(process: subprocess.Popen[bytes], question: str, notify: Notify) -> Any:
    """Returns None if the process ends without an answer."""
    assert process.stdin is not None
    assert process.stdout is not None
    with suppress(BrokenPipeError):
        process.stdin.write(f"{question}\n".encode())
        process.stdin.flush()
    for line in process.stdout:
        reply = json.loads(line)
        if "notice" not in reply:
            return reply
        notify(reply)
    return None


def _command() -> list[str]:
    return [*daemon_command(), "internal-describe-root"]


def _process_state() -> object:
    """What a child inherits that affects the meaning of a path, or the choice of a staging root."""
    # os.umask reads the mask only by changing it, which would affect the files of other threads.
    umask = subprocess.run(["/bin/sh", "-c", "umask"], capture_output=True, check=False).stdout
    return umask, os.getcwd(), os.stat(".").st_ino, os.geteuid(), os.getegid(), os.getgroups()


@atexit.register
def _stop() -> None:
    if kept := _kept.get(os.getpid()):
        kept.stop()


_kept: dict[int, _KeptProcess] = {}
