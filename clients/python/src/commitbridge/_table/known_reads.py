"""Remembers what this process has read, so that an overwrite without a check can say so.

These reads only ever cause a warning, because the overwrite may not depend on them.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from glob import has_magic
from itertools import chain, islice
from typing import Any

from commitbridge._arguments.paths import parents, split_uri

_MAX_PLACES = 10_000
"""One read of a table is enough for its warning, so a long-lived program may forget the oldest."""
_MAX_OUTPUT_PLACES = 100
"""Limits the memory for each table. A rewrite of a larger output also replaces these places."""
_places: dict[str, None] = {}
"""The read files and directories. Each change is a single step, so none needs a lock."""


@dataclass
class _Output:
    places: set[str]
    listed: set[str] = field(default_factory=set)
    """The directories whose listing has shown some of the places."""
    ends_in_addition: bool = False


_outputs: dict[str, _Output] = {}
"""What this process has written to each destination, from its latest overwrite on."""


def note_read(location: str) -> None:
    """Records the path or URI of a file, or of a directory with everything below it."""
    _places[_canonical(location)] = None
    _forget_oldest(_places)


def note_listing(directory: str) -> None:
    """A listing that shows the latest output to a table counts as a read of only that output.

    A backfill that counts its files after each day has not read the day that it replaces next.
    """
    place = _canonical(directory)
    latest = next(filter(None, map(_outputs.get, (place, *parents(place)))), None)
    if latest is not None and any(place in (each, *parents(each)) for each in latest.places):
        latest.listed.add(place)
    else:
        note_read(directory)


def note_overwrite(destination: str, replaced: Iterable[str]) -> None:
    base = _canonical(destination)
    _outputs[base] = _Output(_below(base, islice(replaced, _MAX_OUTPUT_PLACES)))
    _forget_oldest(_outputs)


def note_addition(destination: str, added: Iterable[str]) -> None:
    """Records a commit that replaces nothing, such as a new, empty or repeated day."""
    base = _canonical(destination)
    earlier = _outputs.get(base) or _Output(set())
    new = _below(base, islice(added, _MAX_OUTPUT_PLACES))
    # With the marker, even an empty output overlaps a later overwrite of the whole table.
    places = {f"{base}/_SUCCESS", *islice(chain(new, earlier.places), _MAX_OUTPUT_PLACES)}
    _outputs[base] = _Output(places, earlier.listed, ends_in_addition=True)
    _forget_oldest(_outputs)


def take_reads(
    destination: str,
    replaced: Iterable[str],
    scanned: Iterable[str] = (),
    removed_files: Iterable[str] = (),
) -> bool:
    """Forgets the reads that overlap these paths of a destination, and tells if there were any.

    `scanned` has the paths and patterns of further reads, which concern only the caller's job.
    """
    base = _canonical(destination)
    paths = _below(base, replaced)
    above = {parent for path in paths for parent in parents(path)}

    def is_replaced(place: str) -> bool:
        return place in above or not paths.isdisjoint((place, *parents(place)))

    was_read = any(
        any(_overlaps(source, path) for path in paths) if has_magic(source) else is_replaced(source)
        for source in map(_canonical, scanned)
    )
    thinned = {parent for file in _below(base, removed_files) for parent in parents(file)}
    for latest in [*_outputs.values()]:
        if not (listed := latest.listed.copy()):
            continue
        shown = (each for each in latest.places if not listed.isdisjoint((each, *parents(each))))
        # A job that removes single files after an append is a compaction, and not the next day.
        is_compacted = latest.ends_in_addition and not listed.isdisjoint(thinned)
        if is_compacted or any(map(is_replaced, shown)):
            latest.listed, was_read = set(), True
    for place in filter(is_replaced, [*_places]):
        with suppress(KeyError):  # Another job has taken it, and warns.
            del _places[place]
            was_read = True
    return was_read


def may_read(source: str, destination: str) -> bool:
    """Whether a path, URI or pattern may include a part of the destination."""
    return _overlaps(_canonical(source), _canonical(destination))


def _overlaps(pattern: str, place: str) -> bool:
    for part, name in zip(pattern.split("/"), place.split("/"), strict=False):
        if "**" in part:
            return True
        if part != name and not fnmatchcase(name, part):
            return False
    return True


def _below(base: str, paths: Iterable[str]) -> set[str]:
    return {f"{base}/{path}".removesuffix("/") for path in paths}


def _forget_oldest(known: dict[str, Any]) -> None:
    if len(known) > _MAX_PLACES:
        for place in [*known][: _MAX_PLACES // 2]:
            known.pop(place, None)


def _canonical(location: str) -> str:
    scheme, place = split_uri(location) or ("file", location.removeprefix("file:"))
    if scheme == "file":
        path = os.path.expanduser(re.sub(r"^localhost(?=/)", "", place))
        with suppress(OSError):  # The working directory may have been deleted.
            path = os.path.realpath(path)
        return path.rstrip("/")
    # fsspec names an Azure container without its account.
    return f"{scheme}:{re.sub(r'^([^/@]+)@[^/]+', lambda found: found[1], place)}".rstrip("/")
