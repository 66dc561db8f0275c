"""Random programs of looks, reads, writes and removals in an overwrite.

The oracle is the same program on a plain directory, where it sees the old files. Each file that a
program writes holds all that it has seen so far, so a missed file changes its output.
"""

from __future__ import annotations

import os
import random
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from posixpath import dirname
from typing import Any, NamedTuple

import pytest
from conftest import files_in
from fsspec.implementations.local import LocalFileSystem

import commitbridge
from commitbridge import CommitbridgeError

SEED = os.environ.get("COMMITBRIDGE_TEST_SEED", "0")
PARTITIONS = ["p=1", "p=2"]
FILES = [f"{partition}/{name}" for partition in PARTITIONS for name in ("a.csv", "b.csv", "c.txt")]
PLACES = [*FILES, *PARTITIONS * 2]
PATTERNS = ["*", "*/*", "**/*.csv", "p=1/*", "p=2/*.txt", "*/a.*"]

LOOKS: dict[str, tuple[list[str], Callable[[Any, str], Any]]] = {
    "exists": (PLACES, lambda files, path: files.exists(path)),
    "isfile": (PLACES, lambda files, path: files.isfile(path)),
    "isdir": (PLACES, lambda files, path: files.isdir(path)),
    "info": (PLACES, lambda files, path: files.info(path)["type"]),
    "read": (FILES, lambda files, path: files.cat_file(path)),
    "ls": ([*PLACES, "", ""], lambda files, path: files.ls(path, detail=False)),
    "find": ([*PLACES, "", ""], lambda files, path: files.find(path)),
    "glob": (PATTERNS, lambda files, path: files.glob(path)),
    "walk": (
        [*PARTITIONS, ""],
        lambda files, path: [name for *_, names in files.walk(path) for name in names],
    ),
}
WRITES = {"write": "wb", "write if found": "wb", "append": "ab", "create": "xb"}


class Step(NamedTuple):
    action: str
    path: str


def random_step(rng: random.Random) -> Step:
    action = rng.choice([rng.choice([*LOOKS])] * 3 + [*WRITES, "write", "remove", "remove"])
    paths = LOOKS[action][0] if action in LOOKS else PLACES if action == "remove" else FILES
    return Step(action, rng.choice(paths))


def run(program: list[Step], files: Any, root: Path) -> set[str]:
    """Catches every error, as a guard for a first run does. Returns the written paths."""
    seen: list[object] = [None]
    written: set[str] = set()
    for action, path in program:
        result: Any = None
        with suppress(OSError):
            if action in LOOKS:
                result = LOOKS[action][1](files, str(root / path))
            elif action == "remove":
                files.rm(str(root / path), recursive=True)
                written = {each for each in written if path not in (each, dirname(each))}
                result = True
            elif action != "write if found" or seen[-1]:
                with files.open(str(root / path), WRITES[action]) as file:
                    file.write(repr(seen).encode())
                written.add(path)
                result = True
        if isinstance(result, list):
            result = sorted(name.removeprefix(f"{root}/") for name in result)
        seen.append(result)
    return written


class PlainDirectory(LocalFileSystem):  # type: ignore[misc]  # fsspec has no types
    def open(self, path: str, mode: str = "rb", **options: Any) -> Any:
        if mode != "rb":
            self.makedirs(dirname(path), exist_ok=True)
        return super().open(path, mode, **options)


def fill(directory: Path, old: dict[str, bytes]) -> Path:
    directory.mkdir()
    for path, content in old.items():
        (directory / path).parent.mkdir(exist_ok=True)
        (directory / path).write_bytes(content)
    return directory


def expected_table(program: list[Step], plain: Path, scope: str) -> dict[str, bytes]:
    written = run(program, PlainDirectory(), plain)
    replaced = set(PARTITIONS if scope == "destination" else map(dirname, written))
    found = files_in(plain).items()
    return {path: data for path, data in found if path in written or dirname(path) not in replaced}


@pytest.mark.parametrize("scope", ["destination", "partitions"])
@pytest.mark.parametrize("count", [100, pytest.param(1000, marks=pytest.mark.full)])
def test_an_overwrite_fails_or_commits_what_it_would_after_seeing_the_old_files(
    tmp_path: Path, scope: Any, count: int
) -> None:
    ends: set[tuple[bool, bool]] = set()
    for number in range(count):
        rng = random.Random(f"{SEED} {scope} {number}")
        old = {path: path.encode() for path in rng.sample(FILES, rng.randrange(5))}
        program = [random_step(rng) for _ in range(rng.randint(1, 6))]
        if number % 5 == 0:
            program = [step for step in program if step.action not in WRITES]
        expected = expected_table(program, fill(tmp_path / f"plain-{number}", old), scope)
        table = fill(tmp_path / f"table-{number}", old)
        refusal = None
        try:
            with commitbridge.job(table, conflict_mode="overwrite", conflict_scope=scope) as job:
                written = run(program, job.filesystem, table)
        except CommitbridgeError as error:
            refusal = str(error)
        assert files_in(table) == (old if refusal else expected), (old, program)
        assert refusal is None or (old and "hides its existing files" in refusal), (old, program)
        if old and any(step.action in LOOKS for step in program):
            ends.add((refusal is None, bool(written)))
    # Programs that look at an old table have been committed and refused, with and without files.
    assert len(ends) == 4, ends


@pytest.mark.parametrize("scope", ["destination", "partitions"])
@pytest.mark.parametrize("look", [Step("isdir", "p=2"), Step("ls", ""), Step("ls", "p=2")])
def test_a_directory_outlasts_its_last_old_file(tmp_path: Path, scope: Any, look: Step) -> None:
    old = {"p=2/b.csv": b"old"}
    program = [Step("remove", "p=2/b.csv"), look, Step("write", "p=1/a.csv")]
    table = fill(tmp_path / "table", old)
    with commitbridge.job(table, conflict_mode="overwrite", conflict_scope=scope) as job:
        run(program, job.filesystem, table)
    assert files_in(table) == expected_table(program, fill(tmp_path / "plain", old), scope)
