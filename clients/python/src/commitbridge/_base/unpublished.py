"""Tells the program if written files are dropped and no traceback says so."""

from __future__ import annotations

import logging
import os
import weakref
from collections.abc import Callable

from commitbridge._base.owner import Owner

_log = logging.getLogger("commitbridge")


def is_silent(error: BaseException) -> bool:
    """Whether the exception usually shows no traceback, like `sys.exit` or a cancellation."""
    if isinstance(error, Exception):
        return hasattr(error, "exit_code")  # Click and Typer exit with such an exception.
    return not isinstance(error, KeyboardInterrupt)


def report_exit(what: str, destination: str, error: BaseException) -> None:
    """Warns, or replaces an exit that would report success with one that fails.

    That is a `SystemExit` too, so that no handler of ordinary errors stops it.
    """
    problem = (
        f"The files of {what} are not published to {destination}, because {type(error).__name__}"
        " left its `with` block. To keep them, let the block end or call commit() first"
    )
    code = error.code if isinstance(error, SystemExit) else getattr(error, "exit_code", 1)
    if code in (0, None):
        raise SystemExit(problem) from error
    _log.warning("%s", problem)


def report_if_dropped(
    job: object, owner: Owner, token: str, destination: str, has_changes: Callable[[], bool]
) -> Callable[[], object]:
    """Reports when the job is collected or the process exits, unless the result is called first."""

    def report() -> None:
        if owner.is_current and has_changes():
            _log.warning(
                "The files of job %s are not published to %s, because the program never committed"
                " it. Use the job in a `with` block, or call commit()",
                *(token, destination),
            )
            exit_status.note_dropped_job()

    return weakref.finalize(job, report).detach


class _ExitStatus:
    """Makes a process fail that has dropped a job's changes, unless it has committed any job.

    A scheduler reruns a failed process, which would repeat such a commit.
    """

    def __init__(self) -> None:
        self._committing_pid: int | None = None
        self._fail: Callable[[int | None], None] | None = None

    def note_commit(self) -> None:
        self._committing_pid = os.getpid()

    def note_dropped_job(self) -> None:
        import ctypes

        # Python cannot change the status from an exit handler, and `os._exit` would lose the
        # program's unflushed files. A handler of the C library runs after Python's shutdown.
        library, pid, getpid = ctypes.CDLL(None), os.getpid(), os.getpid
        register, arguments = library["__cxa_atexit"], (library["_exit"], ctypes.c_void_p(1), None)

        def fail(committing_pid: int | None) -> None:
            if getpid() == pid and committing_pid != pid:
                register(*arguments)

        self._fail = fail

    def __del__(self) -> None:
        """Runs after all exit handlers, any of which may still commit a job."""
        if self._fail is not None:
            self._fail(self._committing_pid)


exit_status = _ExitStatus()
