"""One kept process resolves the local destinations of all jobs."""

from __future__ import annotations

import os
from pathlib import Path

import psutil  # type: ignore[import-untyped]
import pytest

from commitbridge._root import find_root


def resolve(path: Path | str, expected: Path) -> psutil.Process:
    """Returns the process that answered."""
    assert find_root(path, {})[0] == f"file://{expected}"
    running = (each for each in psutil.Process().children() if each.status() != "zombie")
    (resolver,) = (each for each in running if "internal-describe-root" in each.cmdline())
    return resolver


def test_the_process_is_reused_and_follows_a_changed_link(tmp_path: Path) -> None:
    first = resolve(tmp_path / "link", tmp_path / "link")
    (tmp_path / "link").symlink_to(tmp_path / "table")
    assert resolve(tmp_path / "link", tmp_path / "table") == first
    first.kill()
    assert find_root(tmp_path / "other", {})[0] == f"file://{tmp_path}/other"


def test_the_process_is_replaced_after_a_change_of_directory_or_umask(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    resolve(tmp_path / "table", tmp_path / "table")
    monkeypatch.chdir(tmp_path)
    second = resolve("table", tmp_path / "table")
    before = os.umask(0o037)
    try:
        assert resolve("table", tmp_path / "table") != second
    finally:
        os.umask(before)
