"""Lists the files of a table so that a reader sees each job completely or not at all."""

from __future__ import annotations

import logging
import os

import grpc

from commitbridge._arguments.destination import shared_daemon, uri_for_shared_daemon
from commitbridge._arguments.paths import StrPath
from commitbridge._arguments.polars_options import as_fsspec_options
from commitbridge._arguments.stores import Options
from commitbridge._base.threads import on_interruption
from commitbridge._connection.client import FIRST_PATIENCE_SECONDS
from commitbridge._connection.rpc import Metadata, call
from commitbridge._daemon import Daemon
from commitbridge._private.root import list_without_daemon, refuse_private_settings
from commitbridge._secrets import hiding_secrets
from commitbridge._table.listings import Listings, store_name
from commitbridge._table.same_store import require_same_store
from commitbridge.v1.job_service_pb2 import ListCommittedFilesRequest, ListCommittedFilesResponse

_LISTING_SECONDS = 660.0
"""The daemon itself gives a listing up after ten minutes, and says why."""


@hiding_secrets
def files(
    directory: StrPath,
    *,
    daemon: Daemon | str | None = None,
    storage_options: Options | None = None,
    staging: StrPath | None = None,
    store: Options | None = None,
) -> list[str]:
    """Returns the sorted URIs of the data files below a directory, or their paths on a disk.

    The list has all files of a job or none, also during a commit and after a crash. A later
    overwrite can delete the files before they are read. A missing directory has no files.

    If this process then overwrites the files, and another writer has added one since this call,
    that job fails with `STALE_READ`.

    Args:
        directory: a table or one of its partitions, as a path or a URI.
        daemon: a running daemon. The default for a URI is `COMMITBRIDGE_ENDPOINTS`. Without a
            daemon, the call reads the store itself and writes nothing.
        storage_options: credentials and settings of the store, as for `job`.
        staging: the staging root, if the table's writers chose one.
        store: keys of `stores.NAME`, as for `job`.
    """
    base, sizes, listings = list_sizes(directory, daemon, storage_options, staging, store)
    listings.record(sizes.items())
    return sorted(f"{base}/{path}" for path in sizes)


@hiding_secrets
def list_sizes(
    directory: StrPath,
    daemon: Daemon | str | None,
    storage_options: Options | None,
    staging: StrPath | None,
    store: Options | None,
) -> tuple[str, dict[str, int], Listings]:
    """Returns the directory as readers spell it, its files, and where to record them as a read."""
    text = os.path.expanduser(directory)
    storage_options = as_fsspec_options(text, storage_options)
    shared = shared_daemon(text, daemon)
    if shared is None:
        base, sizes = list_without_daemon(text, storage_options, staging, store)
        uri = base
    else:
        refuse_private_settings(shared, staging, store)
        uri = uri_for_shared_daemon(text, storage_options)
        require_same_store(shared, uri, storage_options, read_only=True)
        path = uri.removeprefix("file://").removeprefix("localhost")
        base = path if uri.startswith("file://") else text.rstrip("/")
        sizes = _list_with_daemon(shared, uri)
    return base, sizes, Listings(uri, store_name(text, shared, storage_options, store))


def _list_with_daemon(shared: Daemon, uri: str) -> dict[str, int]:
    def send(channel: grpc.Channel, timeout: float, metadata: Metadata) -> dict[str, int]:
        stub = channel.unary_stream(
            "/commitbridge.v1.JobService/ListCommittedFiles",
            request_serializer=ListCommittedFilesRequest.SerializeToString,
            response_deserializer=ListCommittedFilesResponse.FromString,
        )
        request = ListCommittedFilesRequest(directories=[uri])
        sizes: dict[str, int] = {}
        messages = stub(request, timeout=timeout, metadata=metadata)
        on_interruption(messages.cancel)
        for message in messages:
            sizes.update((file.path, file.size_bytes) for file in message.files)
            for warning in message.warnings:
                logging.getLogger("commitbridge").warning("%s", warning)
        return sizes

    return call(shared, "ListCommittedFiles", send, _LISTING_SECONDS, FIRST_PATIENCE_SECONDS)
