"""The multipart upload of one file."""

from __future__ import annotations

import logging
import threading
import time

from commitbridge._backoff import Backoff
from commitbridge._client import AttemptClient
from commitbridge._errors import CommitbridgeError, UploadError
from commitbridge._put import put
from commitbridge._transfers import transfers
from commitbridge.v1.common_pb2 import PendingFile, SignedPart, UploadedPart

PATIENCE_SECONDS = 120.0
"""How long after its first failure a part is sent again."""
_SIGNED_AT_ONCE = 8
_TRIES_OF_SIGNATURES = 3
_EXPIRY_MARGIN_SECONDS = 10.0
_LARGEST_DIVIDED_BYTES = 1024 * 1024 * 1024
"""Files that get there, after 500 GiB, need the parts as planned: the store takes 10,000."""
_log = logging.getLogger("commitbridge")


class Upload:
    """Opened with its first part. Parts may be sent at the same time, by any thread."""

    def __init__(
        self, client: AttemptClient, uri: str, content_type: str, part_bytes: int | None
    ) -> None:
        """`part_bytes`: wanted for all parts; by default the daemon has its own plan."""
        self.uri = uri
        self.pending: PendingFile | None = None
        self.failure: BaseException | None = None
        """Of the first part that couldn't be stored; the others are given up then."""
        self._client = client
        self._content_type = content_type
        self._wanted_part_bytes = part_bytes or 0
        self._signed: dict[int, SignedPart] = {}
        self._first_part_bytes = 0
        self._lock = threading.Lock()
        self._stopped = threading.Event()

    def part_bytes(self, number: int) -> int:
        """What a part has, unless it's the last one.

        A quarter of what the daemon plans: eight are sent at once in the memory that two would
        take. Where the plan doesn't grow, the store or the program wants parts of one size.
        """
        with self._lock:
            planned = (self._signed.get(number) or self._sign(number)).size_bytes
            if planned > _LARGEST_DIVIDED_BYTES or planned == self._first_part_bytes:
                return planned
            return max(self._first_part_bytes, planned // 4)

    def send(self, number: int, body: bytearray | memoryview) -> UploadedPart:
        """Sends a part until the store has it."""
        try:
            etag = self._send(number, memoryview(body))
        except BaseException as error:
            self.failure = self.failure or error
            self.stop()
            raise
        return UploadedPart(part_number=number, etag=etag, size_bytes=len(body))

    def send_rest(self, first: int, rest: bytearray) -> list[UploadedPart]:
        """Sends the end of the file, whose size may be that of no part or of several."""
        parts: list[UploadedPart] = []
        view = memoryview(rest)
        while view or not parts:
            number = first + len(parts)
            size = self.part_bytes(number)
            parts.append(self.send(number, view[:size]))
            view = view[size:]
        return parts

    def stop(self) -> None:
        """No more tries; what is under way ends by itself."""
        self._stopped.set()

    def abort(self) -> None:
        """After `stop`, once no part is under way."""
        if self.pending is None:
            return
        try:
            self._client.abort_file(self.pending)
        except CommitbridgeError as error:
            _log.warning("The upload of %s ends with its job: %s", self.uri, error)

    def _send(self, number: int, body: memoryview) -> str:
        backoff = Backoff(PATIENCE_SECONDS, pause=self._stopped.wait)
        refused = 0
        part = self._part(number)
        while not self._stopped.is_set():
            if self.pending is not None and self.pending.streamed:
                return self._client.upload_part(self.pending, number, body)
            answer = put(transfers().http, part, body)
            if answer.is_stored and answer.etag:
                with self._lock:
                    self._signed.pop(number, None)
                return answer.etag
            _log.info("Part %d of %s is sent again: %s", number, self.uri, answer.text)
            if answer.is_signature_refused and refused < _TRIES_OF_SIGNATURES:
                refused += 1
            elif not answer.may_repeat:
                raise UploadError(f"part {number} of {self.uri} was not stored: {answer.text}")
            if not backoff.wait():
                raise UploadError(
                    f"part {number} of {self.uri} was not stored: {answer.text}; tried"
                    f" {backoff.failures} times in {backoff.seconds:.0f} s"
                )
            # A store that refuses early may cut the connection, and nobody hears of its 403.
            part = self._part(number, refused=part)
        raise UploadError(f"{self.uri} was given up")

    def _part(self, number: int, refused: SignedPart | None = None) -> SignedPart:
        with self._lock:
            known = self._signed.get(number)
            if known is None or known == refused or _is_expiring(known):
                known = self._sign(number)
            return known

    def _sign(self, number: int) -> SignedPart:
        if self.pending is None:
            opened = self._client.open_file(self.uri, self._content_type, self._wanted_part_bytes)
            self.pending = opened.file
            signed = opened.signed_parts
            self._first_part_bytes = signed[0].size_bytes
        else:
            signed = self._client.sign_parts(self.pending, number, _SIGNED_AT_ONCE).signed_parts
        self._signed.update({part.part_number: part for part in signed})
        return self._signed[number]


def _is_expiring(part: SignedPart) -> bool:
    return part.expire_time.seconds - time.time() < _EXPIRY_MARGIN_SECONDS
