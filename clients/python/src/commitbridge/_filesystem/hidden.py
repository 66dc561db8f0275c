"""Refuses an overwrite whose program has looked for an old data file that the overwrite hides.

Such a program may have taken the table for empty, so its commit could lose the old rows.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import islice
from posixpath import dirname

from commitbridge._errors import CommitbridgeError
from commitbridge._table.existing import ExistingFiles
from commitbridge._table.overwrite import is_data_path
from commitbridge._table.recent_listing import RecentListing
from commitbridge.v1.job_service_pb2 import ListedFile

_MAX_PAGES = 10
"""Limits the memory for the listing of one directory."""

IsMissed = Callable[[str], bool]
"""Whether the old file with this path would have changed what the program has seen."""


def hidden_file_error(destination: str, missed: str) -> CommitbridgeError:
    return CommitbridgeError(
        f"the overwrite of {destination} hides its existing files, such as {missed}, from a"
        " listing, test or read of the program, so its commit could lose their rows. To work with"
        " the old files, leave out conflict_mode and replace_partitions, and remove them with"
        " job.filesystem.rm. Otherwise drop that listing, test or read, or pass check_reads=False"
    )


class HiddenFiles:
    def __init__(self, existing: ExistingFiles, table_listing: RecentListing) -> None:
        self._existing = existing
        self._table_listing = table_listing
        self._latest: tuple[str, RecentListing] | None = None
        """The directory of the latest lookup in a table that is too large for `_table_listing`."""
        self.missed: str | None = None
        """The first old file that the program has missed. It must write nothing after that."""
        self._failure: str | None = None

    def find(self, place: str, is_missed: IsMissed, limit: int | None = None) -> str | None:
        """Returns a missed data file among the first `limit` old files at or below a path."""
        try:
            paths = (file.path for file in islice(self._files_at(place), limit))
            return next((path for path in paths if is_data_path(path) and is_missed(path)), None)
        except CommitbridgeError as error:
            self._failure = self._failure or str(error)
            raise

    def refusal(self, missed: str) -> CommitbridgeError:
        """Returns the error for the program. The commit fails even if the program catches it."""
        error = hidden_file_error(self._existing.destination, missed)
        self._failure = self._failure or str(error)
        return error

    def before_write(self) -> None:
        if self.missed is not None:
            raise self.refusal(self.missed)

    def before_commit(self) -> None:
        if self._failure is not None:
            raise CommitbridgeError(
                f"cannot commit, because the program has caught this error: {self._failure}"
            )

    def _files_at(self, path: str) -> Iterable[ListedFile]:
        if (files := self._table_listing.files_at(path)) is not None:
            return files
        directory, latest = dirname(path), self._latest
        if latest is None or latest[0] != directory:
            latest = self._latest = (directory, self._existing.new_listing(directory, _MAX_PAGES))
        files = latest[1].files_at(path)
        return self._existing.list_all(path) if files is None else files
