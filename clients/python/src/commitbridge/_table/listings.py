"""Remembers what `commitbridge.files` has listed, because a later overwrite may hold those rows.

Nothing shows where a program's rows come from. So a listing counts as a read of a directory until
the process lists that directory again, or commits a change to it.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterable
from dataclasses import dataclass

from commitbridge._arguments.paths import parents, split_uri
from commitbridge._arguments.stores import Options, store_settings
from commitbridge._daemon import Daemon

Listed = dict[str, dict[str, int] | None]
"""The size of each file by its directory and name. A directory with None counts as unread.

Paths are relative to a destination. A directory without an entry is like the nearest one above it.
"""


@dataclass
class _Directory:
    sizes: dict[str, int]
    changed_at: float = math.inf


# Each change of the dictionary is a single step. A lock could be held during a fork.
_directories: dict[str, _Directory] = {}
_ticks = itertools.count()


def place_of(uri: str) -> str:
    """Spells a URI like all others that mean the same directory."""
    scheme, rest = split_uri(uri) or ("file", uri)
    path = rest.removeprefix("localhost") if scheme == "file" else rest
    return f"{scheme}:{path.rstrip('/')}"


def by_directory(files: Iterable[tuple[str, int]]) -> dict[str, dict[str, int]]:
    directories: dict[str, dict[str, int]] = {}
    for path, size in files:
        directory, _, name = path.rpartition("/")
        directories.setdefault(directory, {})[name] = size
    return directories


def store_name(text: str, shared: Daemon | None, options: Options, store: Options | None) -> str:
    """Two stores may have buckets of the same name, as in a migration."""
    if (split_uri(text) or ("file", ""))[0] == "file":
        return ""
    if shared is not None:
        return shared.endpoints
    return str(store_settings(text, options, store).keys.get("endpoint", ""))


class Listings:
    """This process's listings of one directory. A job creates this object when it begins."""

    def __init__(self, uri: str, store: str) -> None:
        self._top = f"{store.replace('/', ' ')} {place_of(uri)}"
        self._created_at = next(_ticks)

    def record(self, files: Iterable[tuple[str, int]]) -> None:
        """`files` has the relative path and the size of each data file."""
        for place in self._places():
            _directories.pop(place, None)
        for path, sizes in {"": {}, **by_directory(files)}.items():
            _directories[self._place(path)] = _Directory(sizes)

    def listed(self) -> Listed:
        """A job that has committed since this one began counts as another writer."""
        found = {place[len(self._top) + 1 :]: each for place, each in self._places().items()}
        above = next(filter(None, map(_directories.get, parents(self._top))), None)
        if above is not None:
            found.setdefault("", _Directory({}, above.changed_at))
        return {
            path: each.sizes if each.changed_at > self._created_at else None
            for path, each in found.items()
        }

    def end(self, changed: Iterable[str]) -> None:
        """A job of this process has changed these directories, with their subdirectories."""
        if not _directories:
            return
        places, now = {*map(self._place, changed)}, next(_ticks)
        for place in places:
            if any(each in _directories for each in parents(place)):
                _directories.setdefault(place, _Directory({}))
        for place, directory in self._places().items():
            if not places.isdisjoint((place, *parents(place))):
                directory.changed_at = min(directory.changed_at, now)

    def _place(self, path: str) -> str:
        return f"{self._top}/{path}" if path else self._top

    def _places(self) -> dict[str, _Directory]:
        start, known = f"{self._top}/", _directories.copy()
        return {place: each for place, each in known.items() if f"{place}/".startswith(start)}
