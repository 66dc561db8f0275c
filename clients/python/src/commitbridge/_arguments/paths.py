"""Normalizes the different ways to write a path below a job's destination."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence

from commitbridge._secrets import without_credentials

StrPath = str | os.PathLike[str]

_URI = re.compile(r"([a-z][a-z0-9+.-]*)://(.*)", re.IGNORECASE | re.DOTALL)
_SCHEMES = {
    **dict.fromkeys(("s3a", "s3n"), "s3"),
    **dict.fromkeys(("abfs", "az", "wasb", "wasbs"), "abfss"),
    "gcs": "gs",
    "local": "file",
}


def split_uri(text: str) -> tuple[str, str] | None:
    """Returns the canonical scheme and the rest, or None for a plain path."""
    found = _URI.match(text)
    return found and (_SCHEMES.get(found[1].lower(), found[1].lower()), found[2])


def parents(path: str) -> Iterator[str]:
    """Yields the parent directories, from the nearest one up to the destination."""
    while path:
        path = path.rpartition("/")[0]
        yield path


def _shown(path: str) -> str:
    """Hides the password or signature of a URI. An Azure container before `@` is no secret."""
    uri = split_uri(path)
    return without_credentials(path) if uri and re.search(r"(?s):.*@|\?", uri[1]) else path


class Paths:
    """Converts paths to a canonical relative form, in which the destination itself is empty."""

    def __init__(self, destination: str, spellings: Sequence[str] = ()) -> None:
        """`spellings`: other paths that name a local destination, such as a relative one."""
        self._destination = destination
        self._scheme, self._place = split_uri(destination) or ("", destination)
        # fsspec names an Azure container without its account.
        self._bare = re.sub(r"^([^/@]+)@[^/]+", r"\1", self._place)
        self._prefixes = [self._place, self._bare, *spellings]

    def file(self, path: StrPath) -> str:
        """Resolves a path for `open`. Rejects any path that is not a file in the destination."""
        text = os.fspath(path)
        # If the destination is a whole bucket, a path that begins with the bucket's name is still
        # relative.
        is_relative = "/" not in self._bare and split_uri(text) is None
        found = None if is_relative else self._without_destination(text)
        segments = (text if found is None else found).split("/")
        if "" in segments or ".." in segments or segments[-1] == ".":
            raise ValueError(
                f"{_shown(text)!r} is not a file path below {self._destination}: use a path such as"
                " day=1/part-0.parquet"
            )
        return "/".join(segment for segment in segments if segment != ".")

    def resolve(self, path: str) -> str:
        """Resolves a path for the filesystem.

        A leading slash is allowed, because libraries add one when they join a name to an empty
        path.
        """
        found = self._without_destination(path)
        segments = [each for each in (path if found is None else found).split("/") if each != "."]
        if ".." in segments or (found is None and self._is_elsewhere(path)):
            raise self._outside(path)
        return "/".join(filter(None, segments))

    def spell(self, relative: str) -> str:
        """Prefixes a relative path with ./ if `resolve` would otherwise misread it."""
        is_ambiguous = self._without_destination(relative) is not None or self._is_elsewhere(
            relative
        )
        return f"./{relative}" if is_ambiguous else relative

    def _without_destination(self, path: str) -> str | None:
        uri = split_uri(path)
        scheme, rest = uri or (self._scheme, path)
        for prefix in self._prefixes if scheme == self._scheme else ():
            if rest == prefix or rest.startswith(f"{prefix}/"):
                return rest[len(prefix) + 1 :]
        if uri is not None:
            raise self._outside(path)
        if self._scheme != "file" and path.startswith(f"/{self._bare}/") and "/" in self._bare:
            return path[len(self._bare) + 2 :]
        return None

    def _is_elsewhere(self, path: str) -> bool:
        """Whether the store's own filesystem would read this as a path outside the destination."""
        if self._scheme != "file":
            return path.partition("/")[0] == self._bare.partition("/")[0]
        top = path.split("/")[1] if path.startswith("/") and path != "/" else "."
        return top != "." and os.path.isdir(f"/{top}/")  # Dask reads "." as "/.".

    def _outside(self, path: str) -> ValueError:
        return ValueError(
            f"{_shown(path)} is not below the job's destination, {self._destination}: begin a job"
            " there, or start a path that is relative to the destination with ./"
        )
