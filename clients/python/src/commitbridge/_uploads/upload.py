"""The multipart upload of one file."""

from __future__ import annotations

import logging
import time
from collections.abc import Sequence

from commitbridge._base.backoff import Backoff
from commitbridge._base.concurrency import new_lock
from commitbridge._base.threads import Latch
from commitbridge._connection.checksum import checksums_to_sign
from commitbridge._connection.client import AttemptClient
from commitbridge._errors import CommitbridgeError, UploadError
from commitbridge._uploads.put import put
from commitbridge._uploads.transfers import transfers
from commitbridge.v1.common_pb2 import PartChecksum, PendingFile, SignedPart, UploadedPart

PATIENCE_SECONDS = 120.0
"""How long a part is retried after its first failure."""
_SIGNED_AT_ONCE = 8
_MAX_SIGNATURE_RETRIES = 5
_EXPIRY_MARGIN_SECONDS = 10.0
_LARGEST_DIVIDED_BYTES = 1024 * 1024 * 1024
"""Larger planned parts (after 500 GiB) are not divided, to stay within S3's 10,000 parts."""
_log = logging.getLogger("commitbridge")


class Upload:
    """A multipart upload that starts with its first part. Only shielded code may send parts."""

    def __init__(
        self, client: AttemptClient, uri: str, content_type: str, part_bytes: int | None
    ) -> None:
        """`part_bytes` requests one size for all parts. With None, the daemon chooses."""
        self.uri = uri
        self.pending: PendingFile | None = None
        self.failure: BaseException | None = None
        """The error of the first part that failed. The other parts are then no longer retried."""
        self._client = client
        self._content_type = content_type
        self._wanted_part_bytes = part_bytes or 0
        self._signed: dict[int, SignedPart] = {}
        self._first_part_bytes = 0
        self._lock = new_lock()
        self._stopped = Latch()

    def part_bytes(self, number: int) -> int:
        """Returns the size of this part. Only the last part of a file may be smaller.

        It is a quarter of the daemon's planned size, so that eight parts can be in flight in the
        memory of two. If the planned size has not grown, it is used unchanged, because the store or
        the program may require equal parts.
        """
        pending = self._open()
        with self._lock:
            planned = (self._signed.get(number) or self._sign(pending, number)).size_bytes
            if planned > _LARGEST_DIVIDED_BYTES or planned == self._first_part_bytes:
                return planned
            return max(self._first_part_bytes, planned // 4)

    def send(self, number: int, body: bytearray | memoryview) -> UploadedPart:
        """Uploads one part, with retries."""
        try:
            etag = self._send(number, memoryview(body))
        except BaseException as error:
            self.failure = self.failure or error
            self.stop()
            raise
        return UploadedPart(part_number=number, etag=etag, size_bytes=len(body))

    def send_rest(self, first: int, rest: bytearray) -> list[UploadedPart]:
        """Uploads the remaining bytes of the file, as one part or as several."""
        parts: list[UploadedPart] = []
        view = memoryview(rest)
        if first == 1:
            self._open(whole=view)
        while view or not parts:
            number = first + len(parts)
            size = self.part_bytes(number)
            parts.append(self.send(number, view[:size]))
            view = view[size:]
        return parts

    def stop(self) -> None:
        """Stops further retries. Requests in flight are not cancelled."""
        self._stopped.set()

    def abort(self) -> None:
        """Aborts the upload at the store. Call it after `stop`, once no part is in flight."""
        if self.pending is None:
            return
        try:
            self._client.abort_file(self.pending)
        except CommitbridgeError as error:
            _log.warning(
                "Could not abort the upload of %s. It is aborted when the job ends: %s",
                self.uri,
                error,
            )

    def _send(self, number: int, body: memoryview) -> str:
        backoff = Backoff(PATIENCE_SECONDS, pause=self._stopped.wait)
        refused = 0
        pending = self._open()
        while not self._stopped.is_set:
            if pending.streamed:
                with transfers().streaming:
                    # The file may have been discarded while this part waited for its turn.
                    if self._stopped.is_set:
                        break
                    return self._client.upload_part(pending, number, body)
            # Get a new signature for every retry. A store that rejects a signature may close the
            # connection early, so the client sees a network error instead of the 403.
            part = self._part(pending, number, body, is_retry=backoff.failures > 0)
            result = put(transfers().http, part, body)
            if result.is_stored and result.etag:
                with self._lock:
                    self._signed.pop(number, None)
                return result.etag
            _log.info("Uploading part %d of %s failed: %s", number, self.uri, result.text)
            if result.is_signature_refused and refused < _MAX_SIGNATURE_RETRIES:
                refused += 1
            elif not result.is_retryable:
                raise UploadError(f"part {number} of {self.uri} was not stored: {result.text}")
            if not backoff.wait():
                raise UploadError(
                    f"part {number} of {self.uri} was not stored: {result.text}; tried"
                    f" {backoff.failures} times in {backoff.seconds:.0f} s"
                )
        raise UploadError(
            f"the upload of {self.uri} stopped: it was discarded or another part failed"
        )

    def _open(self, whole: memoryview | None = None) -> PendingFile:
        """Starts the upload, once. With `whole`, a file of one part needs no further call."""
        with self._lock:
            if self.pending is None:
                opened = self._client.open_file(
                    self.uri, self._content_type, self._wanted_part_bytes, whole
                )
                self.pending = opened.file
                first = self._signed[1] = opened.signed_parts[0]
                self._first_part_bytes = first.size_bytes
                if whole is not None and len(whole) > first.size_bytes:
                    first.url = ""  # Its checksum covers more than this part.
            return self.pending

    def _part(
        self, pending: PendingFile, number: int, body: memoryview, *, is_retry: bool
    ) -> SignedPart:
        known = self._signed.get(number)
        if known is not None and known.url and not is_retry and not _is_expiring(known):
            return known
        checksums = checksums_to_sign(pending.part_checksum, body)
        with self._lock:
            return self._sign(pending, number, checksums)

    def _sign(
        self, pending: PendingFile, number: int, checksums: Sequence[PartChecksum] = ()
    ) -> SignedPart:
        signed = self._client.sign_parts(pending, number, _SIGNED_AT_ONCE, checksums).signed_parts
        self._signed.update({part.part_number: part for part in signed})
        return self._signed[number]


def _is_expiring(part: SignedPart) -> bool:
    return part.expire_time.seconds - time.time() < _EXPIRY_MARGIN_SECONDS
