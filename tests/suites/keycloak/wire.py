"""HTTP to the servers of this suite, which are all on loopback."""

import http.client
import json
import os
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

Json = dict[str, Any]

WORK = Path(os.environ["WORK"])
PORT = int(os.environ["PORT"])
# Keycloak listens here first, and Conclave's first node after it.
ORIGIN = f"http://127.0.0.1:{PORT}"
REALM = "demo"
ISSUER = f"{ORIGIN}/realms/{REALM}"
LDAP_URL = f"ldap://127.0.0.1:{PORT + 7}"


@dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    text: str

    def json(self) -> Any:
        assert self.status < 300, f"{self.status}: {self.text}"
        return json.loads(self.text or "null")


def is_server(url: str) -> bool:
    parts = urlsplit(url)
    return parts.hostname in ("127.0.0.1", "localhost") and parts.port == PORT


def send(method: str, url: str, body: str | None = None, headers: Json | None = None) -> Response:
    assert is_server(url), url
    parts = urlsplit(url)
    target = parts.path + (f"?{parts.query}" if parts.query else "")

    with closing(http.client.HTTPConnection(parts.netloc, timeout=180)) as connection:
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        text = response.read().decode()

    # Neither must count as a refused user.
    assert response.status < 500 and response.status != 429, f"{method} {parts.path}: {response.status} {text}"
    return Response(response.status, response.headers, text)


def post_form(url: str, fields: Json, headers: Json | None = None) -> Response:
    return send("POST", url, urlencode(fields), {"content-type": "application/x-www-form-urlencoded"} | (headers or {}))


def call(method: str, url: str, body: object = None, token: str = "") -> Any:
    headers = {"content-type": "application/json"}
    if token:
        headers["authorization"] = f"Bearer {token}"
    return send(method, url, None if body is None else json.dumps(body), headers).json()
