"""HTTP requests to the node."""

import json
import time
import uuid
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from typing import Any
from urllib.parse import urlencode, urlsplit

Headers = dict[str, str]

# An export can have terabytes, and a feed has no end.
STREAM_SECONDS = 1
KEPT_BYTES = 1024 * 1024


@dataclass(frozen=True)
class Response:
    status: int
    headers: HTTPMessage
    # Only its beginning.
    body: bytes
    size: int
    seconds: float


def send(url: str, method: str, path: str, headers: Headers, body: Any = None) -> Response:
    """A text as the body is a form, unless the headers name another type."""
    if isinstance(body, str):
        headers = {"content-type": "application/x-www-form-urlencoded", "origin": url} | headers
    elif body is not None:
        headers = headers | {"content-type": "application/json"}
        body = json.dumps(body)

    begun = time.monotonic()
    with closing(HTTPConnection(urlsplit(url).netloc, timeout=120)) as connection:
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        is_feed = response.headers.get_content_type() == "text/event-stream"

        kept = b""
        size = 0
        while not is_feed and (part := response.read1(KEPT_BYTES)):
            kept += part[: KEPT_BYTES - len(kept)]
            size += len(part)
            if response.chunked and time.monotonic() - begun > STREAM_SECONDS:
                break
        return Response(response.status, response.headers, kept, size, time.monotonic() - begun)


def call(url: str, method: str, path: str, headers: Headers, body: Any = None) -> Any:
    """Sends a request that must succeed, and repeats it if a slow machine has timed out, or a sweep is pending."""
    headers = headers | {"idempotency-key": str(uuid.uuid4())}
    for _ in range(20):
        response = send(url, method, path, headers, body)
        if response.status == 409 and b"revocation_pending" in response.body:
            # The same key would get the same rejection.
            headers["idempotency-key"] = str(uuid.uuid4())
        elif response.status != 503:
            break
        time.sleep(1)

    assert response.status < 300, (method, path, response.status, response.body[:500])
    return json.loads(response.body or "null")


def bearer(token: str) -> Headers:
    return {"authorization": f"Bearer {token}"}


def sign_in(url: str, account: str, login: str, password: str) -> Headers:
    """An access token for the API, and a cookie for the pages."""
    credentials = {"login": login, "password": password}
    token = call(url, "POST", f"/v1/accounts/{account}/sign-in", {}, credentials)["access_token"]
    page = send(url, "POST", f"/oidc/{account}/sign-in", {}, urlencode(credentials))
    assert "set-cookie" in page.headers, (page.status, page.body[-500:])
    return bearer(token) | {"cookie": page.headers["set-cookie"].partition(";")[0]}
