"""Parses an event stream, and remembers where to resume it. It does no I/O, so both clients share it."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, cast

import httpx

from ._call import Call
from ._errors import ApiError, ConclaveError, log
from .types import AuditRecord

RECONNECT_PAUSE = 0.5
# A node sends a heartbeat every 15 seconds.
_SILENCE = 40.0


@dataclass(frozen=True)
class Event:
    id: str | None
    """The position in the stream. Store it, and pass it as `after` to resume."""
    name: str
    """`message`, `ocsf` or `heartbeat`; `gap` or `reset` if events are lost, so you must reload what you copied."""
    data: Any

    @property
    def record(self) -> AuditRecord | None:
        """The audit record of a `message`."""
        return cast("AuditRecord", self.data) if self.name == "message" else None

    @property
    def ocsf(self) -> dict[str, Any] | None:
        """The OCSF event, in a stream with `format="ocsf"`."""
        return cast("dict[str, Any]", self.data) if self.name == "ocsf" else None


class EventStream:
    def __init__(self, call: Call) -> None:
        call.is_stream = True
        self._call = call
        self._pending = b""
        self._was_open = False
        self.is_complete = False

    def opened(self, response: httpx.Response) -> None:
        if not response.headers.get("content-type", "").startswith("text/event-stream"):
            raise ConclaveError(f"The response from {response.url.host} is no event stream. Is that Conclave's URL?")
        # Only now, so that a node that sends not even the headers is skipped as quickly as in any other call.
        response.request.extensions["timeout"]["read"] = _SILENCE
        self._pending, self._was_open = b"", True

    def feed(self, chunk: bytes) -> Iterator[Event]:
        # Not httpx's `iter_lines`, which also splits at U+2028 within a record.
        *blocks, self._pending = (self._pending + chunk).replace(b"\r\n", b"\n").split(b"\n\n")
        for block in blocks:
            lines = (line.partition(":") for line in block.decode().split("\n"))
            fields = {name: value.removeprefix(" ") for name, _, value in lines}
            data = json.loads(fields.get("data", "null"))
            name = fields.get("event", "heartbeat" if data is None else "message")
            if "id" in fields:
                self._call.query["after"] = fields["id"]
            if name == "end":
                # For other reasons the client reconnects. That either signs in again, or raises the 401 or 403.
                self.is_complete = data["reason"] == "complete"
            else:
                yield Event(self._call.query.get("after"), name, data)

    def survives(self, error: Exception) -> bool:
        """Whether to reconnect. A stream that was open once waits for the cluster, however long that takes."""
        if not self._was_open or (isinstance(error, ApiError) and error.status != 429):
            return False
        log.warning("The event stream reconnects: %s", error)
        return True
