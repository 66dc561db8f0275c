"""The options that the writers for Dask, Polars and Ray share."""

from __future__ import annotations

import inspect
import logging
import os
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from commitbridge._arguments.paths import StrPath
from commitbridge._job import MODES, Job, job
from commitbridge._table.known_reads import may_read
from commitbridge._table.unchecked import CHECKED_WAY
from commitbridge.v1.job_service_pb2 import CONFLICT_MODE_REPLACE

_JOB_PARAMETERS = frozenset(inspect.signature(job).parameters)
_log = logging.getLogger("commitbridge")

FindSources = Callable[[], Iterable[str] | None]
"""Returns the paths or patterns that a frame scans, or None if its library does not tell."""


def split_options(options: Mapping[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Splits options into those for `commitbridge.job` and those for the library's writer."""
    job_options = {name: value for name, value in options.items() if name in _JOB_PARAMETERS}
    return job_options, {
        name: value for name, value in options.items() if name not in _JOB_PARAMETERS
    }


class WriterOptions:
    """The job options of a writer. Its library reads without the job, so no read is checked."""

    def __init__(self, destination: StrPath, options: Mapping[str, Any]) -> None:
        self._destination = os.fspath(destination)
        self._options = dict(options)
        self.keeps_new_files = bool(self._options.pop("keep_new_files", False))
        self._asked = "keep_new_files" if self.keeps_new_files else None
        if options.get("check_reads"):
            self._asked = self._asked or "check_reads=True"
        self._deletes = MODES.get(options.get("conflict_mode", "")) == CONFLICT_MODE_REPLACE
        if self._asked and self._deletes:
            raise ValueError(
                f"{self._asked} is not supported in this overwrite, because the library reads the"
                f" table without the job: {CHECKED_WAY}"
            )

    def begin(self, **more: Any) -> Job:
        return job(self._destination, **self._options, **more)

    def check_sources(self, find_sources: FindSources) -> set[str]:
        """Returns the sources that overlap the destination. Call this before the frame runs."""
        may_warn = self._deletes and self._options.get("check_reads") is None
        if not (self._asked or may_warn):
            return set()
        sources = find_sources()
        read = {source for source in sources or () if may_read(source, self._destination)}
        if self.keeps_new_files and (read or sources is None):
            raise ValueError(
                "keep_new_files is not supported, because this call appends, which would double any"
                f" rows that it reads from {self._destination}. To append, remove that option. To"
                f" compact the table, {CHECKED_WAY}"
            )
        if self._asked:
            _log.warning(
                "%s does not apply to what the library reads for this append to %s, so any rows"
                " that came from that table are doubled: remove the option",
                *(self._asked, self._destination),
            )
        return read
