"""Puts the settings and commands that the daemon recommends into this package's words."""

from __future__ import annotations

import shlex
import shutil
import sys
from collections.abc import Iterable, Mapping

_OF_JOB = {
    "conflictMode": "conflict_mode",
    "replacePartitions": "replace_partitions",
    "publishManifest": "publish_manifest",
    "skipSuccessMarker": "success_marker=False",
    "tokenFile": "COMMITBRIDGE_AUTH_TOKEN_FILE",
    "hadoop": "",
}
_OF_PRIVATE_DAEMON = {
    "root": "the destination",
    "staging": "the argument staging",
    "store.credentials": "your credentials (storage_options)",
    "store.endpoint": "the endpoint (storage_options)",
}


def reword(message: str, advice: Iterable[Mapping[str, str]], *, is_private: bool) -> str:
    """`advice` names pieces of the message, in their order. proto/README.md has its format."""
    done, rest = "", message
    for piece in advice:
        before, found, after = rest.partition(piece["text"])
        if found:
            done, rest = done + before + _words(piece, is_private=is_private), after
    return done + rest


def _words(piece: Mapping[str, str], *, is_private: bool) -> str:
    setting = piece.get("setting", "")
    if setting in _OF_JOB:
        return _OF_JOB[setting]
    if "command" in piece and shutil.which("commitbridge") is None:
        # A scheduler often runs the Python of a virtual environment without activating it.
        return f"{shlex.quote(sys.executable)} -m {piece['command']}"
    if not setting or not is_private:
        # The keys of a shared daemon keep their names, because its operator must change them.
        return piece["text"]
    return _OF_PRIVATE_DAEMON.get(setting) or _as_argument(setting)


def _as_argument(setting: str) -> str:
    """Spells `store.proxy.url` as `store={"proxy": {"url": ...}}`."""
    argument, *keys = setting.split(".")
    value = "..."
    for key in reversed(keys):
        value = f'{{"{key}": {value}}}'
    return f"{argument}={value}"
