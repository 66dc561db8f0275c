"""Finds what a lazy Polars frame reads of the table that it overwrites."""

from __future__ import annotations

import io
import posixpath
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import cache
from typing import Any

import polars as pl

from commitbridge._arguments.destination import uri_for_shared_daemon
from commitbridge._job import Job
from commitbridge._table.listings import Listed, by_directory, place_of
from commitbridge._table.overwrite import has_rows, map_concurrently
from commitbridge._table.unchecked import report_unchecked


def listed_by(frame: pl.LazyFrame, job: Job, storage_options: Mapping[str, Any]) -> Listed | None:
    """Returns None if the frame scans nothing there, or only what `commitbridge.files` has listed.

    The files that a pattern or a filter leaves out count as read, because that is deliberate.
    """
    scanned = _scanned(frame, job.destination, storage_options)
    if not scanned:
        return None
    deletions = job._existing.deletions
    shared = posixpath.commonpath([*map(posixpath.dirname, scanned)])
    places = deletions.replaced or {shared}
    listings = map_concurrently(lambda place: [*job._existing.list_all(place)], places)
    sizes = {it.path: it.size_bytes for files in listings for it in files if has_rows("", it)}
    # Polars keeps the files that a frame has found at its first use. A copy looks for them again.
    late: set[str] = set()
    if sizes.keys() - scanned:
        try:
            copy = pl.LazyFrame.deserialize(io.BytesIO(frame.serialize()))
        except Exception as error:  # A function in the plan may fail to pickle in any way.
            problem = f"Polars cannot copy the query, which may have missed new files ({error})"
            report_unchecked(job.destination, problem, is_required=False)
        else:
            late = _scanned(copy, job.destination, storage_options) - scanned
    earlier = job._listings.listed()
    if not late and all(
        name in (earlier.get(up) or ()) for up, name in map(posixpath.split, scanned)
    ):
        return None
    read = by_directory((path, size) for path, size in sizes.items() if path not in late)
    return {**{place: {} for place in places}, **read}


def _scanned(frame: pl.LazyFrame, destination: str, options: Mapping[str, Any]) -> set[str]:
    """The paths of the scanned files in the destination, relative to it."""
    top = f"{place_of(destination)}/"

    @cache
    def place(directory: str) -> str:
        try:
            return place_of(uri_for_shared_daemon(directory or ".", options))
        except ValueError:  # It cannot be in the destination, such as a URI of another account.
            return ""

    files = (f"{place(up)}/{name}" for up, name in map(posixpath.split, _sources(frame)))
    return {file.removeprefix(top) for file in files if file.startswith(top)}


def _sources(frame: pl.LazyFrame) -> Iterator[str]:
    """Walks the plan as Polars' GPU engine does. The text of `explain` has only the first file."""
    plan: Any = frame._ldf.with_optimizations(pl.QueryOptFlags.none()._pyoptflags).visit()
    nodes = [plan.get_node()]
    while nodes:
        plan.set_node(nodes.pop())
        nodes += plan.get_inputs()
        # Polars cannot show every node, such as a function or a scan of memory.
        with suppress(Exception, pl.exceptions.PanicException):
            yield from map(str, getattr(plan.view_current_node(), "paths", ()))
