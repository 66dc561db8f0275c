"""Support for programs whose threads gevent has replaced with greenlets."""

from __future__ import annotations

import os
import sys
import threading

_event_loop_thread: int | None = None


def adapt_grpc() -> None:
    """Makes gRPC yield while it waits. Otherwise the greenlet that sends a stream never runs."""
    global _event_loop_thread
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("threading"):
        from grpc.experimental.gevent import init_gevent

        init_gevent()
        _event_loop_thread = threading.get_native_id()


def is_outside_event_loop() -> bool:
    """Whether a greenlet that this thread started would not run, as on a thread of Polars."""
    return _event_loop_thread not in (None, threading.get_native_id())


def _forget_in_child() -> None:
    global _event_loop_thread
    _event_loop_thread = None


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget_in_child)
