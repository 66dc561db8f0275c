"""Keeps credentials out of error messages and tracebacks."""

from __future__ import annotations

import inspect
import re
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import wraps
from typing import ParamSpec, TypeVar

_GET_SECRETS = {"commitbridge", "fsspec", "grpc", "json", "subprocess", "urllib3"}
"""This package, and those to which it passes credentials, signed URLs or the environment."""
_RESUMABLE = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")


def without_credentials(address: str) -> str:
    """Shortens a rejected address for a message. A secret key may contain `/` and `@`."""
    return re.sub(r"(?s)\?.*", "?…", re.sub(r"(?s)^(\w+:/+)?.*@", r"\1…@", address))


def hiding_secrets(function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Marks a function that handles credentials, and applies `clear_variables` to its errors."""

    @wraps(function)
    def call(*args: _Parameters.args, **kwargs: _Parameters.kwargs) -> _Result:
        try:
            return function(*args, **kwargs)
        except BaseException as error:
            del args, kwargs
            clear_variables(error)
            raise

    return call


def clear_variables(error: BaseException) -> None:
    """Sentry, pytest and Rich print the variables of each frame in a traceback.

    The program's own frames keep their variables, and all frames keep their lines.
    """
    errors = [error]
    for each in errors:
        for frame, _ in traceback.walk_tb(each.__traceback__):
            package = str(frame.f_globals.get("__name__")).partition(".")[0]
            # Clearing the frame of a suspended generator would close that generator.
            if package in _GET_SECRETS and not frame.f_code.co_flags & _RESUMABLE:
                with suppress(RuntimeError):  # The frame is still running.
                    frame.clear()
        for cause in (each.__cause__, each.__context__):
            if cause is not None and not any(cause is known for known in errors):
                errors.append(cause)
