"""The options that the writers for Dask, Polars and Ray share."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from typing import Any

from commitbridge._job import job

_JOB_PARAMETERS = frozenset(inspect.signature(job).parameters)


def split_options(options: Mapping[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Splits options into those for `commitbridge.job` and those for the library's writer."""
    job_options = {name: value for name, value in options.items() if name in _JOB_PARAMETERS}
    return job_options, {
        name: value for name, value in options.items() if name not in _JOB_PARAMETERS
    }
