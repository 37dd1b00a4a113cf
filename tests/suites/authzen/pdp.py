"""A client for Conclave as a policy decision point, and for the account that it decides about."""

import base64
import http.client
import itertools
import json
import secrets
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

type Json = dict[str, Any]

PASSWORD = "seven kettles on a shelf"
JSON = {"content-type": "application/json"}
PATIENCE_S, POLL_S = 60, 0.05
# So many characters of a body appear in a failure.
SHOWN = 1000


class Failed(Exception):
    """Conclave has responded otherwise than expected."""


def expect(is_so: bool, what: object) -> None:
    if not is_so:
        raise Failed(str(what))


def compare(what: object, actual: object, expected: object) -> None:
    expect(actual == expected, f"{what}: got {actual}, expected {expected}")


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    text: str

    def json(self) -> Any:
        return json.loads(self.text) if self.text else None


def begin(url: str, method: str, path: str, body: str | None, headers: dict[str, str]) -> http.client.HTTPConnection:
    """Sends a request without waiting for its response."""
    connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=PATIENCE_S)
    connection.request(method, path, None if body is None else body.encode(), headers)
    return connection


def receive(connection: http.client.HTTPConnection) -> Response:
    try:
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read().decode())
    finally:
        connection.close()


def send(url: str, method: str, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> Response:
    """Repeats the request while the node is unavailable, as during an election."""
    deadline = time.monotonic() + PATIENCE_S
    while (response := receive(begin(url, method, path, body, headers or {}))).status == 503 and time.monotonic() < deadline:
        time.sleep(POLL_S)
    return response


def require(url: str, method: str, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> Response:
    response = send(url, method, path, body, headers)
    expect(response.status < 400, f"{method} {path} {body}: {response.status} {response.text[:SHOWN]}")
    return response


def entity(name: str, **properties: object) -> Json:
    """`name` is `TYPE/ID`, or only the type."""
    parts: Json = dict(zip(("type", "id"), name.split("/", 1), strict=False))
    return parts | ({"properties": properties} if properties else {})


def public_url(urls: Sequence[str]) -> str:
    """The URL that `conclave dev` gives its cluster."""
    return f"http://localhost:{urlsplit(urls[0]).port}"


def read_claims(token: str) -> Json:
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


class Account:
    """A new account. Requests go to the nodes in turn, so most read what another node has written."""

    def __init__(self, urls: Sequence[str]) -> None:
        self.urls = urls
        self.turns = itertools.cycle(urls)

        self.root_email = f"root-{secrets.token_hex(6)}@example.com"
        root = json.dumps({"email": self.root_email, "password": PASSWORD})
        self.id = require(urls[0], "POST", "/iam/v1/SignUpAsRootUser", root, JSON).json()["accountId"]
        self.root_token = require(urls[0], "POST", "/v1/sign-in", root, JSON).json()["access_token"]
        self.root_id = read_claims(self.root_token)["sub"]

        self.create_role("checker", "iam:checks:read", "iam:tokens:introspect")
        key = self.manage("POST", "service-accounts", {"name": "backend", "roles": ["checker"]})["api_key"]
        token = self.manage("POST", "service-accounts/sign-in", {"api_key": key})["access_token"]
        self.backend_headers = JSON | {"authorization": f"Bearer {token}"}

    def manage(self, method: str, path: str, body: Json | None = None, url: str | None = None) -> Any:
        # Without the key, a repeated write could be applied again after a later one.
        headers = JSON | {"authorization": f"Bearer {self.root_token}", "idempotency-key": secrets.token_hex(16)}
        text = None if body is None else json.dumps(body)
        return require(url or next(self.turns), method, f"/v1/accounts/{self.id}/{path}", text, headers).json()

    def create_role(self, name: str, *permissions: str) -> None:
        self.manage("POST", "roles", {"name": name, "permissions": permissions})

    def create_user(self, name: str, roles: Sequence[str], attributes: Json | None = None, **fields: str) -> str:
        user = self.manage("POST", "users", {"name": name, "roles": roles, "passwordless": "password" not in fields, **fields})
        if attributes:
            self.manage("PUT", f"users/{user['id']}/attributes", attributes)
        return user["id"]

    def enforce(self, name: str, permission: str, *alternatives: list[Json]) -> None:
        self.manage("PUT", f"conditions/{name}", {"permissions": [permission], "state": "enforced", "any": alternatives})

    def post(self, endpoint: str, body: Json | str, headers: dict[str, str] | None = None) -> Response:
        text = body if isinstance(body, str) else json.dumps(body)
        return send(next(self.turns), "POST", f"/access/v1/{endpoint}", text, self.backend_headers | (headers or {}))

    def ask(self, endpoint: str, body: Json) -> Json:
        response = self.post(endpoint, body)
        what = f"{endpoint} {str(body)[:SHOWN]}: {response.text[:SHOWN]}"
        compare(what, (response.status, response.headers.get_content_type()), (200, "application/json"))
        return response.json()

    def search(self, kind: str, body: Json, **page: object) -> list[Json]:
        """The results of all pages."""
        results = []
        while True:
            response = self.ask(f"search/{kind}", body | ({"page": page} if page else {}))
            results += response["results"]
            page["token"] = response["page"]["next_token"]
            if page["token"] == "":
                return results
