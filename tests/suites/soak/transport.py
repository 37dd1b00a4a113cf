"""HTTP requests to ports of this network namespace. Redirects are not followed."""

import http.client
import json
from contextlib import closing
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from outcomes import Unknown, require

# Nodes respond within 5 seconds.
TIMEOUT_S = 7
# The two addresses of the test network's hub. Access policies tell them apart.
OFFICE_IP = "127.0.0.1"
OUTSIDE_IP = "192.0.2.1"


@dataclass(frozen=True)
class Response:
    request: str
    status: int
    headers: http.client.HTTPMessage
    text: str

    def expect(self, *statuses: int) -> Response:
        require(self.status in statuses, f"{self.request}: status {self.status}, not one of {statuses}: {self.excerpt}")
        return self

    @property
    def excerpt(self) -> str:
        # Only a success can contain a secret.
        return self.text[:400] if self.status >= 400 else ""

    @property
    def json(self) -> Any:
        return json.loads(self.text) if self.text else None


def send(
    port: int, method: str, path: str, body: str | None = None, headers: dict[str, str] | None = None, source_ip: str = OFFICE_IP
) -> Response:
    request = f"{method} :{port}{path.partition('?')[0]}"
    # A bound socket could not reuse the ports of closed connections.
    source = None if source_ip == OFFICE_IP else (source_ip, 0)
    try:
        with closing(http.client.HTTPConnection("127.0.0.1", port, TIMEOUT_S, source)) as connection:
            connection.request(method, path, body, headers or {})
            raw = connection.getresponse()
            response = Response(request, raw.status, raw.headers, raw.read().decode())
    except (OSError, http.client.HTTPException) as error:
        raise Unknown(f"{request}: {error!r}") from error

    if response.status == 503:
        raise Unknown(f"{request}: status 503: {response.excerpt}")
    require(response.status < 500, f"{request}: status {response.status}: {response.excerpt}")
    return response


def send_json(port: int, method: str, path: str, body: object, headers: dict[str, str] | None = None) -> Response:
    text = None if body is None else json.dumps(body)
    return send(port, method, path, text, {"content-type": "application/json", **(headers or {})})


def post_form(port: int, path: str, form: dict[str, str], **headers: str) -> Response:
    return send(port, "POST", path, urlencode(form), {"content-type": "application/x-www-form-urlencoded", **headers})


def bearer(token: str) -> dict[str, str]:
    return {"authorization": f"Bearer {token}"}
