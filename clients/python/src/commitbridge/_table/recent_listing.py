"""Answers many lookups below a directory with one request."""

from __future__ import annotations

import time
from collections.abc import Callable

from commitbridge._arguments.paths import parents
from commitbridge._base.concurrency import new_lock
from commitbridge._errors import CommitbridgeError
from commitbridge.v1.job_service_pb2 import ListedFile, ListFilesResponse

MAX_FILES = 1_000
"""The size of one page."""
MAX_AGE_SECONDS = 5.0
"""A long write must notice the files that other jobs commit meanwhile."""


class RecentListing:
    """PyArrow opens at most 8 files at once, so a request for each would delay it for seconds."""

    def __init__(self, try_page: Callable[[int, str], ListFilesResponse], max_pages: int) -> None:
        """Each lookup lists at most one more page. A directory above `max_pages` is given up."""
        self._try_page = try_page
        self._max_pages = max_pages
        self._pages = 0
        self._next_page = ""
        self._files: dict[str, list[ListedFile]] | None = {}
        """None once the directory has turned out to be too large, or its listing has failed."""
        self._expiry = 0.0
        self._lock = new_lock()

    def expire(self) -> None:
        with self._lock:
            self._expiry = 0.0

    def may_have(self, path: str) -> bool:
        return self.files_at(path) != []

    def files_at(self, path: str) -> list[ListedFile] | None:
        """Returns the files at or below a path, or None if the listing cannot tell."""
        with self._lock:
            if self._files is not None and time.monotonic() >= self._expiry:
                self._pages, self._next_page = 0, ""
                self._files = self._with_next_page({})
            elif self._files is not None and self._next_page:
                self._files = self._with_next_page(self._files)
            return None if self._files is None or self._next_page else self._files.get(path, [])

    def _with_next_page(
        self, files: dict[str, list[ListedFile]]
    ) -> dict[str, list[ListedFile]] | None:
        try:
            page = self._try_page(MAX_FILES, self._next_page)
        except CommitbridgeError:  # The cause may be a file or a partition that the job never uses.
            return None
        if page.next_page_token and self._pages + 1 == self._max_pages:
            return None
        for file in page.files:
            for path in (file.path, *parents(file.path)):
                files.setdefault(path, []).append(file)
        self._pages, self._next_page = self._pages + 1, page.next_page_token
        self._expiry = time.monotonic() + MAX_AGE_SECONDS
        return files
