"""Checks that a shared daemon uses the store that a program's options or variables name."""

from __future__ import annotations

import logging
import os
from collections.abc import Mapping
from typing import Any

from commitbridge._arguments.paths import split_uri
from commitbridge._arguments.stores import access_options
from commitbridge._connection.client import FIRST_PATIENCE_SECONDS, JobClient
from commitbridge._daemon import Daemon
from commitbridge._errors import CommitbridgeError
from commitbridge._secrets import hiding_secrets
from commitbridge.v1.admin_service_pb2 import (
    SIGHTING_ABSENT,
    SIGHTING_FAILED,
    SIGHTING_PRESENT,
    STORE_VERDICT_DIFFERENT,
    STORE_VERDICT_SAME,
    CheckStoreRequest,
    CheckStoreResponse,
    Sighting,
)

READERS = {"s3": "s3fs", "gs": "gcsfs", "abfss": "adlfs", "oss": "ossfs"}
"""The package with which fsspec reads each scheme."""
_ENDPOINTS = {
    "s3": ("endpoint_url", ("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")),
    "oss": ("endpoint", ("OSS_ENDPOINT",)),
}
"""The option that names each scheme's server, and the variables that do so without it."""
_proven: set[int] = set()
"""Hashes of a daemon, a bucket or directory, and options. The options may hold secrets."""
_log = logging.getLogger("commitbridge")


@hiding_secrets
def open_store(uri: str, storage_options: Mapping[str, Any]) -> tuple[Any, str]:
    """Returns fsspec's filesystem for a URI, and its name for that URI."""
    import fsspec

    scheme, place = split_uri(uri) or ("file", uri)
    protocol = "abfs" if scheme == "abfss" else scheme
    options = {**storage_options, "use_listings_cache": False}
    return fsspec.filesystem(protocol, **options), f"{protocol}://{place}"


@hiding_secrets
def require_same_store(
    daemon: Daemon, uri: str, storage_options: Mapping[str, Any], *, read_only: bool = False
) -> None:
    """The daemon writes a new object, and the program's own connection looks for it."""
    scheme, place = split_uri(uri) or ("file", uri)
    storage_options, source = _with_endpoint(scheme, storage_options)
    access = access_options(storage_options)
    bucket = f"{scheme}://{place.partition('/')[0]}"
    names = {each: hash((daemon, each, repr(access))) for each in (uri, bucket)}
    if scheme not in READERS or not access or not _proven.isdisjoint(names.values()):
        return
    try:
        store, base = open_store(bucket, storage_options)
    except ImportError as error:
        if not any("endpoint" in name or name == "connection_string" for name in access):
            return
        raise CommitbridgeError(
            f"cannot check that the daemon at {daemon.endpoints} uses the store of {source}: pip"
            f" install {READERS[scheme]}, or remove {source} to use the daemon's store"
        ) from error

    client = JobClient(daemon, "", uri)
    request = CheckStoreRequest(directory=uri, read_only=read_only)
    while True:
        answer = client.call(
            "AdminService/CheckStore", request, CheckStoreResponse, patience=FIRST_PATIENCE_SECONDS
        )
        if not answer.witness_key:
            break
        request.witness_key = answer.witness_key
        request.sighting = _look_for(store, f"{base}/{answer.witness_key}")

    if answer.verdict == STORE_VERDICT_DIFFERENT:
        raise CommitbridgeError(
            f"cannot use {uri}, because the store of {source} is not that of the daemon at"
            f" {daemon.endpoints}: {answer.explanation}. Correct {source}, or use another daemon or"
            " none"
        )
    if answer.verdict == STORE_VERDICT_SAME:
        _proven.add(names[bucket if answer.covers_bucket else uri])
    else:
        _log.warning(
            "The daemon at %s may use another store for %s than that of %s: %s",
            *(daemon.endpoints, uri, source, answer.explanation),
        )


def _with_endpoint(scheme: str, options: Mapping[str, Any]) -> tuple[Mapping[str, Any], str]:
    """Adds the server that the environment names. Also returns the setting that names the store."""
    option, names = _ENDPOINTS.get(scheme, ("", ()))
    is_ignored = os.environ.get("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "").lower() == "true"
    has_own = any("endpoint" in name for name in access_options(options))
    for name in () if has_own or (scheme == "s3" and is_ignored) else names:
        if endpoint := os.environ.get(name, "").strip():
            return {**options, option: endpoint}, name
    return options, "storage_options"


def _look_for(store: Any, path: str) -> Sighting:
    try:
        store.info(path)
    except FileNotFoundError:
        return SIGHTING_ABSENT
    except Exception:  # The library of each store has its own exceptions.
        return SIGHTING_FAILED
    return SIGHTING_PRESENT
