"""Notices a program that looks for the old rows which its own overwrite hides."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from itertools import islice
from posixpath import dirname, splitext

from commitbridge._errors import CommitbridgeError
from commitbridge._table.existing import ExistingFiles
from commitbridge._table.overwrite import has_rows
from commitbridge._table.reads import MAX_UNREQUESTED_ENTRIES
from commitbridge._table.recent_listing import RecentListing
from commitbridge._table.unchecked import CHECKED_WAY
from commitbridge.v1.job_service_pb2 import ListedFile

_MAX_PAGES = 10
"""Limits the memory for the listing of one directory."""

IsSought = Callable[[str], object]
"""Whether the program's search would have shown it the file with this path."""


def kind_of(path: str) -> str:
    """The suffix tells the files of a table from others, such as a log."""
    return splitext(path)[1]


class HiddenFiles:
    """Call its methods only for paths that the job's conflict mode hides."""

    def __init__(self, existing: ExistingFiles, table_listing: RecentListing) -> None:
        self._existing = existing
        self._table_listing = table_listing
        self._latest: tuple[str, RecentListing] | None = None
        """The directory of the latest lookup in a table that is too large for `_table_listing`."""
        self._refusal: str | None = None

    def report(
        self, path: str, is_sought: IsSought = bool, own_kinds: Collection[str] = ()
    ) -> None:
        """The program may be a reader, which has now missed its rows.

        Writers look in the same way, such as Dask in an append, so this is no error by default.
        A search that shows the job's own files is taken to want no old files of their kinds.
        """
        unchecked, reads = self._existing.unchecked, self._existing.reads
        if not unchecked.would_report or (reads is not None and reads.has_opened_within(path)):
            return
        if (hidden := self._find(path, is_sought, own_kinds)) is not None:
            unchecked.report(
                f"the program has looked for existing files such as {hidden}, which job.filesystem"
                " hides in this conflict_mode, so a reader has got none of their rows. If the"
                " program needs none of them, pass check_reads=False"
            )

    def refuse_table(self, directory: str) -> None:
        """Raises if the path is a directory with rows."""
        if not self._existing.unchecked.is_wanted:
            return
        if (hidden := self._find(directory, lambda path: path != directory)) is not None:
            self._refusal = (
                f"cannot read {self._existing.destination} through job.filesystem, because the"
                f" overwrite hides its existing files, such as {hidden}. To rewrite the table,"
                f" {CHECKED_WAY}. To read it as empty, pass check_reads=False"
            )
            raise CommitbridgeError(self._refusal)

    def require_no_refusal(self) -> None:
        """A guard for a table's first run catches the refusal, and goes on without the old rows."""
        if self._refusal is not None:
            raise CommitbridgeError(
                "cannot commit, because the commit would delete rows that the program has tried to"
                f" read. The program has caught this error: {self._refusal}"
            )

    def _find(self, path: str, is_sought: IsSought, own_kinds: Collection[str] = ()) -> str | None:
        if self._existing.is_repeated_run:
            return None
        # An overwrite needs neither a new daemon nor the right to list this path.
        with suppress(CommitbridgeError):
            paths = (file.path for file in self._files_at(path) if has_rows("", file))
            for count, each in enumerate(islice(paths, MAX_UNREQUESTED_ENTRIES + 1)):
                # The last file stands for the unlisted rest, of which any file may be sought.
                may_be_sought = count == MAX_UNREQUESTED_ENTRIES or is_sought(each)
                if may_be_sought and kind_of(each) not in own_kinds:
                    return each
        return None

    def _files_at(self, path: str) -> Iterable[ListedFile]:
        if (files := self._table_listing.files_at(path)) is not None:
            return files
        directory, latest = dirname(path), self._latest
        if latest is None or latest[0] != directory:
            latest = self._latest = (directory, self._existing.new_listing(directory, _MAX_PAGES))
        files = latest[1].files_at(path)
        return self._existing.list_all(path) if files is None else files
