"""Tells the user why a call to the daemon takes long."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from commitbridge._errors import CommitbridgeError

_INTERVAL_SECONDS = 2.0
_log = logging.getLogger("commitbridge")


@contextmanager
def reporting_waits(explain: Callable[[], str]) -> Iterator[None]:
    """Polls `explain` while the block runs, and logs each new explanation as a warning."""
    ended = threading.Event()

    def watch() -> None:
        last = ""
        while not ended.wait(_INTERVAL_SECONDS):
            # An older daemon lacks the call. The watched call reports any other failure.
            with suppress(CommitbridgeError):
                explanation = explain()
                if explanation not in ("", last):
                    last = explanation
                    _log.warning("%s", explanation)

    # A job may end in an exit handler, where Python starts no more threads.
    with suppress(RuntimeError):
        threading.Thread(target=watch, name="commitbridge-waits", daemon=True).start()
    try:
        yield
    finally:
        ended.set()
