"""Configures a PySpark session to commit its writes through Commitbridge."""

from __future__ import annotations

import atexit
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from commitbridge._arguments.stores import Options
from commitbridge._daemon import ENDPOINTS, Daemon
from commitbridge._private.daemon import Lease, lease
from commitbridge._private.root import find_root, refuse_private_settings
from commitbridge._secrets import hiding_secrets

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

_JARS = Path(__file__).with_name("jars")
"""The directory of the jar in a built wheel. It does not exist in a source checkout."""
_CLASSES = "io.commitbridge.spark"
_EXTENSIONS = "spark.sql.extensions"
_leases: list[Lease] = []
"""These leases last until the exit, because a session may write at any time."""


@hiding_secrets
def configure(
    builder: SparkSession.Builder,
    *destinations: str,
    daemon: Daemon | str | None = None,
    extra_jars: Sequence[str] = (),
    staging: str | None = None,
    store: Options | None = None,
) -> SparkSession.Builder:
    """Lets all DataFrame and SQL writes of a session go through Commitbridge.

    Args:
        builder: the builder of a session that has not been created yet.
        destinations: the URIs that the session writes to, such as `s3a://lake/`. If no daemon is
            configured, a private daemon serves their buckets until this process ends.
        daemon: the daemon to use, such as `127.0.0.1:7420`. The default is taken from
            `COMMITBRIDGE_ENDPOINTS`.
        extra_jars: more jars for `spark.jars`, because this function overwrites that setting.
        staging: where the private daemon keeps job state. The default is the nearest staging root
            above each destination.
        store: keys of `stores.NAME` for the private daemon, as for `commitbridge.job`.
    """
    if isinstance(daemon, str):
        daemon = Daemon(daemon)
    daemon = daemon or Daemon.from_environment()
    if daemon is None:
        daemon = _own_daemon(destinations, staging, store)
    else:
        refuse_private_settings(daemon, staging, store)
    settings = {
        "spark.jars": ",".join([jar(), *extra_jars]),
        "spark.sql.sources.commitProtocolClass": f"{_CLASSES}.BridgeCommitProtocol",
        # The jar's session extension sets this too, but PySpark 3 does not discover extensions.
        "spark.sql.streaming.commitProtocolClass": f"{_CLASSES}.BridgeStreamingCommitProtocol",
        _EXTENSIONS: _extensions(builder),
        "spark.hadoop.commitbridge.endpoints": daemon.endpoints,
        "spark.hadoop.commitbridge.auth.token-file": daemon.token_file,
        "spark.hadoop.commitbridge.tls.enabled": "true" if daemon.tls else None,
        "spark.hadoop.commitbridge.tls.ca-file": daemon.ca_file,
        "spark.hadoop.commitbridge.tls.cert-file": daemon.cert_file,
        "spark.hadoop.commitbridge.tls.key-file": daemon.key_file,
    }
    for key, value in settings.items():
        if value is not None:
            builder = builder.config(key, value)
    return builder


def _extensions(builder: SparkSession.Builder) -> str | None:
    """On PySpark 3, adds the jar's extension to the builder's. Later versions discover it."""
    version = getattr(sys.modules.get("pyspark"), "__version__", "")
    if not version.startswith("3."):
        return None
    named = getattr(builder, "_options", {}).get(_EXTENSIONS)
    return ",".join(filter(None, [named, f"{_CLASSES}.BridgeSessionCheck"]))


def jar() -> str:
    """Returns the path of the jar for Spark and Hadoop that is bundled with this package."""
    found = sorted(_JARS.glob("commitbridge-hadoop-*.jar"))
    if not found:
        raise ValueError(
            "this build of the package has no jar for Spark: install the wheel that"
            " `npm run build:python` builds"
        )
    return str(found[-1])


@atexit.register
def _release_leases() -> None:
    while _leases:
        _leases.pop().release()


def _own_daemon(destinations: Sequence[str], staging: str | None, store: Options | None) -> Daemon:
    if not destinations:
        raise ValueError(
            "neither a destination nor a daemon was given: pass the session's destinations, as in"
            f" configure(builder, 's3a://lake/'), or set {ENDPOINTS} to a daemon's address"
        )
    for destination in destinations:
        if not destination.startswith(("s3://", "s3a://", "s3n://")):
            raise ValueError(
                f"{destination} is not on S3: run a daemon for it, and set {ENDPOINTS}"
            )
    roots = [find_root(destination, {}, staging, store)[1] for destination in destinations]
    # A team's staging root narrows a root. Serve the wider ones that the session may use too.
    wider = {uri.removesuffix("/.commitbridge/jobs") for r in roots for uri in r.former_staging}
    roots += [find_root(uri, {}, store=store)[1] for uri in sorted(wider)]
    leases = [lease(root) for root in roots]
    if len({each.daemon for each in leases}) > 1:
        raise ValueError(
            "a running job uses one of these buckets with other settings: configure the session"
            " before that job begins"
        )
    _leases.extend(leases)
    return leases[0].daemon
