"""The receipt that a committed task attempt returns to its job."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass


@dataclass(frozen=True)
class Receipt:
    """Identifies a committed task attempt. It may be pickled, or sent as text."""

    token: str
    """The job's token."""
    task: str
    attempt_number: int
    attempt_id: str
    files: int
    bytes: int
    free_paths: tuple[str, ...] = ()
    """The files whose names the attempt has found free. The job's commit checks them again."""
    missed: str | None = None
    """An old file that the overwrite has hidden from the attempt, after its last write."""

    def to_text(self) -> str:
        fields = asdict(self).items()
        return json.dumps({name: value for name, value in fields if value not in ((), None)})

    @staticmethod
    def from_text(text: str) -> Receipt:
        fields = json.loads(text)
        return Receipt(**{**fields, "free_paths": tuple(fields.get("free_paths", ()))})
