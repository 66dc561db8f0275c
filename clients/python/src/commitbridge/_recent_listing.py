"""Shows with one request that many paths are free."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from itertools import islice

from commitbridge._errors import AccessDeniedError
from commitbridge._existing import parents
from commitbridge.v1.job_service_pb2 import ListedFile

MAX_FILES = 1_000
"""The size of one page. A larger destination is not listed."""
MAX_AGE_SECONDS = 5.0
"""A long write must notice the files that other jobs commit meanwhile."""


class RecentListing:
    """PyArrow opens at most 8 files at once, so a request for each would delay it for seconds."""

    def __init__(self, list_all: Callable[[], Iterator[ListedFile]]) -> None:
        self._list_all = list_all
        self._paths: set[str] | None = set()
        """None once the destination has turned out to be too large, or its listing was denied."""
        self._expiry = 0.0
        self._lock = threading.Lock()

    def expire(self) -> None:
        with self._lock:
            self._expiry = 0.0

    def may_have(self, path: str) -> bool:
        with self._lock:
            if self._paths is not None and time.monotonic() >= self._expiry:
                self._paths = self._list()
                self._expiry = time.monotonic() + MAX_AGE_SECONDS
            return self._paths is None or path in self._paths

    def _list(self) -> set[str] | None:
        try:
            paths = [file.path for file in islice(self._list_all(), MAX_FILES)]
        except AccessDeniedError:  # The job may have rights on its own partitions only.
            return None
        if len(paths) == MAX_FILES:
            return None
        return {each for path in paths for each in (path, *parents(path))}
