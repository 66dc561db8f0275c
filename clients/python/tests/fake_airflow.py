"""Airflow is too large for the tests, so fake decorators collect the function of a DAG's task."""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import SimpleNamespace

import pytest


def run_task(dag: str, run_id: str) -> None:
    """Loads the source of a DAG, and runs one try of its only task."""
    tasks: list[Callable[..., None]] = []
    sdk = SimpleNamespace(
        dag=lambda **_: lambda function: function,
        task=lambda **_: lambda function: lambda: tasks.append(function),
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(sys.modules, "airflow.sdk", sdk)
        exec(dag, {})
    (task,) = tasks
    task(SimpleNamespace(dag_id="orders", task_id="load", run_id=run_id, map_index=-1))
