"""Tells the program if a commit cannot be checked for lost updates."""

from __future__ import annotations

import logging

from commitbridge._errors import CommitbridgeError

CHECKED_WAY = (
    "begin commitbridge.job without conflict_mode, list and read the old files through"
    " job.filesystem, and remove them with job.filesystem.rm"
)
_log = logging.getLogger("commitbridge")


def refusal(destination: str, problem: str, reason: str = "") -> CommitbridgeError:
    return CommitbridgeError(
        f"cannot check the overwrite of {destination} as check_reads=True requires, because"
        f" {problem}. Nothing was published or deleted. To have it checked, {CHECKED_WAY}",
        reason,
    )


class Unchecked:
    """Warns once per job, or raises if the program has asked for the check."""

    def __init__(self, destination: str, *, is_wanted: bool, is_required: bool = False) -> None:
        self.is_wanted = is_wanted
        self.is_required = is_required
        self._destination = destination
        self._has_warned = False

    @property
    def would_report(self) -> bool:
        """Whether `report` has any effect. If not, callers can save their requests."""
        return self.is_required or (self.is_wanted and not self._has_warned)

    def report(self, problem: str) -> None:
        if self.is_required:
            raise refusal(self._destination, problem)
        self.warn(problem)

    def warn(self, problem: str) -> None:
        """Never raises. It is for a read that the overwrite may not depend on."""
        if self.would_report:
            self._has_warned = True
            _log.warning(
                "The overwrite of %s may delete rows that the program has not read. It is not"
                " checked, because %s. To have it checked, %s",
                *(self._destination, problem, CHECKED_WAY),
            )
