"""A proxy in front of an application. It records requests, applies a vendor's rules, and injects faults."""

import json
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from quirks import retry_after_seconds
from vendors import Vendor, Violation
from wire import (
    PATIENCE_S,
    SCIM_JSON,
    Request,
    Response,
    Send,
    encode,
    scim_error,
    send,
)

BASE_PATH = "/scim/v2"

# Responds in the application's place, and may call it. `None` closes the connection without a response.
Fault = Callable[[Request, Send], Response | None]


@dataclass
class Exchange:
    at: float
    route: str
    path: str
    body: bytes
    # `None` until the response is sent, and for ever if it is lost.
    status: int | None = None


class Proxy(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, upstream_url: str, vendor: Vendor) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}{BASE_PATH}"
        self.upstream_url, self.vendor = upstream_url, vendor
        self.fault: Fault | None = None
        self.exchanges: list[Exchange] = []
        self.violations: list[str] = []
        # A vendor's rule may take several requests to the server, which must not interleave.
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def forward(self, request: Request) -> Response:
        with self.lock:
            try:
                return self.vendor.handle(request, partial(send, self.upstream_url))
            except Violation as violation:
                self.violations.append(f"{request.route}: {violation}")
                return scim_error(400, str(violation))

    def list_writes(self) -> list[Exchange]:
        return [exchange for exchange in self.exchanges if not exchange.route.startswith("GET")]


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Proxy

    def handle(self) -> None:
        # A node that is killed, or has waited long enough, resets the connection.
        with suppress(ConnectionError):
            super().handle()

    def respond(self) -> None:
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        names = ("accept", "authorization", "content-type", "user-agent")
        headers = {name: self.headers[name] for name in names if name in self.headers}
        request = Request(self.command, url.path.removeprefix(BASE_PATH), json.loads(body or "null"), query, headers)

        exchange = Exchange(time.monotonic(), request.route, request.path, body)
        self.server.exchanges.append(exchange)
        fault = self.server.fault
        response = fault(request, self.server.forward) if fault else self.server.forward(request)
        if response is None:
            self.close_connection = True
            return

        exchange.status = response.status
        content = encode(response.body)
        self.send_response_only(response.status)
        for name, value in ({"content-type": SCIM_JSON, "content-length": str(len(content))} | response.headers).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond


def down(_request: Request, _forward: Send) -> None:
    return None


def always(response: Response) -> Fault:
    return lambda _request, _forward: response


def throttle(seconds: int) -> Fault:
    return always(retry_after_seconds(seconds))


def echo_token(status: int) -> Fault:
    return lambda request, _forward: scim_error(status, f"Not accepted: {request.headers['authorization']}")


def lose_response(request: Request, forward: Send) -> None:
    forward(request)


def hold_response(is_held: threading.Event, is_released: threading.Event) -> Fault:
    """The application has done the work, but is slow to say so."""

    def hold(request: Request, forward: Send) -> Response:
        response = forward(request)
        is_held.set()
        is_released.wait(PATIENCE_S)
        return response

    return hold


def once(route: str, fault: Fault) -> Fault:
    """Limits a fault to the first request to this route."""
    unused = threading.Semaphore(1)

    def choose(request: Request, forward: Send) -> Response | None:
        is_first = request.route == route and unused.acquire(blocking=False)
        return fault(request, forward) if is_first else forward(request)

    return choose
