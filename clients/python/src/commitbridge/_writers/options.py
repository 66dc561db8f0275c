"""The options that the writers for Dask, Polars and Ray share."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from typing import Any

from commitbridge._job import MODES, job
from commitbridge._table.unchecked import CHECKED_WAY
from commitbridge.v1.job_service_pb2 import CONFLICT_MODE_REPLACE

_JOB_PARAMETERS = frozenset(inspect.signature(job).parameters)


def split_options(options: Mapping[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Splits options into those for `commitbridge.job` and those for the library's writer."""
    job_options = {name: value for name, value in options.items() if name in _JOB_PARAMETERS}
    return job_options, {
        name: value for name, value in options.items() if name not in _JOB_PARAMETERS
    }


def is_overwrite(options: Mapping[str, Any]) -> bool:
    has_names = options.get("replace_partitions") is not None
    return has_names or MODES.get(options.get("conflict_mode", "")) == CONFLICT_MODE_REPLACE


def refuse_read_options(options: Mapping[str, Any]) -> None:
    """A writer's library reads without the job, so the job cannot know where the rows are from."""
    if options.get("keep_new_files"):
        raise ValueError(
            "keep_new_files is not supported, because the library reads without the job, so this"
            " call could double or lose rows. To append, remove that option. To compact the table,"
            f" {CHECKED_WAY}"
        )
    if is_overwrite(options) and options.get("check_reads"):
        raise ValueError(
            "check_reads=True is not supported in this overwrite, because the library reads"
            f" without the job: {CHECKED_WAY}"
        )
