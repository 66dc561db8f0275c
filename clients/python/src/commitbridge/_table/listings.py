"""Remembers what `commitbridge.files` has listed, because a later overwrite may hold those rows.

Nothing shows where a program's rows come from. So a listing counts as a read of a directory until
the process lists that directory again, or commits a change to it.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from commitbridge._arguments.paths import split_uri
from commitbridge._arguments.stores import Options, store_settings
from commitbridge._daemon import Daemon

Listed = dict[str, dict[str, int] | None]
"""The size of each file by its directory and name. A directory with None counts as unread.

Paths are relative to a destination. A directory without an entry is like the nearest one above it.
"""


@dataclass
class _Directory:
    """Each change is a single step, because a lock could be held during a fork."""

    sizes: dict[str, int] | None = None
    """None if the directory only leads to others."""
    changed_at: float = math.inf
    children: dict[str, _Directory] = field(default_factory=dict)

    def create(self, names: Iterable[str]) -> _Directory:
        directory = self
        for name in names:
            directory = directory.children.setdefault(name, _Directory())
        return directory

    def find(self, names: Iterable[str]) -> tuple[_Directory | None, _Directory | None]:
        """Returns the directory, and the nearest listed one at or above it."""
        directory, listed = self, None
        for name in names:
            if (child := directory.children.get(name)) is None:
                return None, listed
            directory, listed = child, listed if child.sizes is None else child
        return directory, listed

    def walk(self, path: str = "") -> Iterator[tuple[str, _Directory]]:
        """Yields the listed directories at and below this one."""
        if self.sizes is not None:
            yield path, self
        for name, child in self.children.copy().items():
            yield from child.walk(f"{path}/{name}" if path else name)


_stores = _Directory()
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
        self._top = [store, *place_of(uri).split("/")]
        self._created_at = next(_ticks)

    def record(self, files: Iterable[tuple[str, int]]) -> None:
        """`files` has the relative path and the size of each data file."""
        top = _Directory({})
        for path, sizes in by_directory(files).items():
            top.create(_names(path)).sizes = sizes
        _stores.create(self._top[:-1]).children[self._top[-1]] = top

    def listed(self) -> Listed:
        """A job that has committed since this one began counts as another writer."""
        top, above = _stores.find(self._top)
        found = dict(top.walk()) if top else {}
        if above is not None:
            found.setdefault("", _Directory({}, above.changed_at))
        return {
            path: each.sizes if each.changed_at > self._created_at else None
            for path, each in found.items()
        }

    def end(self, changed: Iterable[str]) -> None:
        """A job of this process has changed these directories, with their subdirectories."""
        now = next(_ticks)
        for names in ([*self._top, *_names(path)] for path in changed):
            directory, above = _stores.find(names)
            if above is not None and above is not directory:
                directory = _stores.create(names)
                directory.changed_at, directory.sizes = above.changed_at, {}
            for _, each in directory.walk() if directory else ():
                each.changed_at = min(each.changed_at, now)


def _names(path: str) -> list[str]:
    return path.split("/") if path else []
