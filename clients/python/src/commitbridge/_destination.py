"""Converts a destination given by the user into the URI that the daemon expects."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from commitbridge._paths import StrPath, split_uri
from commitbridge._stores import azure_account

_MISTYPED_URI = re.compile(r"[a-z][a-z0-9]+:/|(file|s3[an]?|gs|gcs|abfss?|az|oss):", re.IGNORECASE)


class Destination(NamedTuple):
    uri: str
    spellings: tuple[str, ...] = ()
    """For a plain local path: other paths that name the same directory."""


def parse_destination(destination: StrPath, storage_options: Mapping[str, Any]) -> Destination:
    text = os.fspath(destination)
    uri = split_uri(text)
    if uri is None and not text.startswith("file:/"):
        return _local(text)
    if uri is None:
        return Destination(f"file://{text.removeprefix('file:').rstrip('/')}")
    scheme, place = uri
    container, slash, key = place.rstrip("/").partition("/")
    if scheme == "abfss" and "@" not in container:
        container += f"@{azure_account(storage_options)}.dfs.core.windows.net"
    written = text.partition(":")[0].lower()
    # These aliases are fsspec's own, and the daemon does not know them.
    known = scheme if written in ("az", "gcs", "local") else written
    return Destination(f"{known}://{container}{slash}{key}")


def _local(path: str) -> Destination:
    if path == "":
        raise ValueError('the destination is empty: write "." for the current directory')
    # Without this check, the job would publish to a local directory called `s3:` or `dbfs:`.
    if _MISTYPED_URI.match(path):
        raise ValueError(
            f"{path} looks like a URI without its two slashes. Because pathlib.Path drops one of"
            " them, pass a URI as a string. For a local directory, pass its absolute path"
        )
    expanded = os.path.expanduser(path)
    spellings = {os.path.abspath(expanded), os.path.normpath(path), path.rstrip("/")} - {".", ""}
    return Destination(f"file://{os.path.realpath(expanded)}", tuple(spellings))


def without_links(destination: Destination) -> Destination:
    """A daemon follows no symbolic link below its root, so a private one needs the real path."""
    scheme, path = split_uri(destination.uri) or ("", "")
    if scheme != "file" or destination.spellings:
        return destination
    return _local(path.removeprefix("localhost"))
