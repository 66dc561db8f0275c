"""What a client must know about a destination, because a shared daemon takes only URIs."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from typing import Any

from commitbridge._arguments.paths import split_uri
from commitbridge._arguments.stores import azure_host
from commitbridge._daemon import Daemon
from commitbridge._secrets import without_credentials

# A client of a shared daemon may have no Node.js to ask. Both this pattern and the daemon's are
# tested against test/clients/plain-paths.json.
_MISTYPED_URI = re.compile(
    r"://|^\s*(file:|[a-z][a-z0-9]+:/|(s3[an]?|gs|gcs|abfss?|wasbs?|az|oss)(:|[^\w/]?//))",
    re.IGNORECASE,
)


def is_plain_path(text: str) -> bool:
    """Raises ValueError for a mistyped URI, which would name a local directory such as `s3:`."""
    if split_uri(text) is not None or text.startswith("file:/"):
        return False
    if text == "":
        raise ValueError('the destination is empty: write "." for the current directory')
    if _MISTYPED_URI.search(text):
        raise ValueError(
            f"{without_credentials(text)!r} looks like a URI with a typing error. Because"
            " pathlib.Path drops one of its slashes, pass a URI as a string. For a local directory,"
            " pass its absolute path"
        )
    return True


def shared_daemon(text: str, named: Daemon | str | None) -> Daemon | None:
    """Returns the running daemon to use for a destination, if there is one."""
    if isinstance(named, str):
        return Daemon(named)
    # A shared daemon may run on another machine, where a plain path means something else.
    return named or (None if is_plain_path(text) else Daemon.from_environment())


def spellings_of(text: str) -> tuple[str, ...]:
    """The paths by which a program may refer to a destination on this machine."""
    path = re.sub(r"^(file|local):(//(localhost)?)?(?=/)", "", text, flags=re.IGNORECASE)
    absolute = os.path.abspath(os.path.expanduser(path))
    return tuple({absolute, os.path.normpath(path), path.rstrip("/")} - {".", ""})


def uri_for_shared_daemon(text: str, storage_options: Mapping[str, Any]) -> str:
    if is_plain_path(text):
        return f"file://{os.path.realpath(os.path.expanduser(text))}"
    uri = split_uri(text)
    if uri is None:
        return f"file://{text.removeprefix('file:').rstrip('/')}"
    scheme, place = uri
    container, slash, key = place.rstrip("/").partition("/")
    if scheme == "abfss" and "@" not in container:
        container += f"@{azure_host(storage_options)}"
    written = text.partition(":")[0].lower()
    # These aliases are fsspec's own, and the daemon does not know them.
    known = scheme if written in ("az", "gcs", "local") else written
    return f"{known}://{container}{slash}{key}"
