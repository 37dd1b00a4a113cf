"""JSON over HTTP, and waiting for conditions."""

import http.client
import json
import os
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlencode, urlsplit

# Longer than Conclave's first two delays together: 5 seconds and a minute.
PATIENCE_S = float(os.environ.get("PATIENCE_S", "120"))
POLL_S = 0.1
SCIM_JSON = "application/scim+json"


@dataclass
class Request:
    method: str
    # Below the server's base URL, as in `/Users/7`.
    path: str
    body: Any = None
    query: dict[str, str] = field(default_factory=dict)
    # The names are in lower case.
    headers: dict[str, str] = field(default_factory=dict)

    @property
    def route(self) -> str:
        """For example `PATCH /Users/{id}`."""
        kind, _, resource_id = self.path[1:].partition("/")
        return f"{self.method} /{kind}" + ("/{id}" if resource_id else "")

    @property
    def operations(self) -> list[dict[str, Any]]:
        return self.body["Operations"] if self.method == "PATCH" else []


@dataclass
class Response:
    status: int
    # JSON, or the bytes of anything else.
    body: Any = b""
    headers: dict[str, str] = field(default_factory=dict)

    @property
    def is_success(self) -> bool:
        return 200 <= self.status < 300


Send = Callable[[Request], Response]


def encode(body: Any) -> bytes:
    return body if isinstance(body, bytes) else json.dumps(body).encode()


def send(base_url: str, request: Request) -> Response:
    url = urlsplit(base_url)
    target = url.path + request.path + (f"?{urlencode(request.query)}" if request.query else "")
    body = None if request.body is None else encode(request.body)

    with closing(http.client.HTTPConnection(url.netloc, timeout=PATIENCE_S)) as connection:
        connection.request(request.method, target, body, request.headers)
        response = connection.getresponse()
        content = response.read()

    is_json = content and "json" in response.headers.get_content_type()
    kept = ("location", "set-cookie", "x-amz-server-side-encryption")
    headers = {name: response.headers[name] for name in kept if name in response.headers}
    return Response(response.status, json.loads(content) if is_json else content, headers)


def scim_error(status: int, detail: str) -> Response:
    schemas = ["urn:ietf:params:scim:api:messages:2.0:Error"]
    return Response(status, {"schemas": schemas, "status": str(status), "detail": detail})


def wait_for(what: str, read: Callable[[], object], expected: object = True) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while (seen := read()) != expected:
        assert time.monotonic() < deadline, f"timeout: {what}\nexpected: {expected}\nlast seen: {seen}"
        time.sleep(POLL_S)
