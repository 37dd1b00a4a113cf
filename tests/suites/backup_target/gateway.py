"""A reverse proxy in front of an S3 server, which records requests and injects faults."""

import http.client
import random
import ssl
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Literal

from wire import PATIENCE_S, POLL_S

SLOW_S = 4


@dataclass
class SeenRequest:
    method: str
    path: str
    body: bytes
    source: str


# The status and the error code with which the gateway responds in place of the server.
Rejection = tuple[int, str]
Rule = Callable[[SeenRequest], Rejection | None]


class Gateway(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, upstream: str, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.upstream = upstream
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.fault: Literal["down", "hung", "slow", "full"] | None = None
        self.requests: list[SeenRequest] = []
        self.rules: list[Rule] = []
        self.denies_missing_keys = False
        # The paths that the server has accepted.
        self.stored: set[str] = set()

        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def list_changes(self) -> list[SeenRequest]:
        return [request for request in self.requests if request.method != "GET"]

    def throttle(self) -> None:
        """One request in five gets `SlowDown`."""
        dice = random.Random(108)
        self.rules.append(lambda _: (503, "SlowDown") if dice.random() < 1 / 5 else None)

    def protect_objects(self) -> None:
        """As a retention policy does, without an error code of its own."""
        self.rules.append(lambda request: (403, "AccessDenied") if request.method != "GET" and request.path in self.stored else None)

    def close(self) -> None:
        self.fault = None
        self.shutdown()
        self.server_close()


class Forwarder(BaseHTTPRequestHandler):
    server: Gateway
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        # Nodes are killed during their requests.
        with suppress(ConnectionError, ssl.SSLError):
            super().handle()

    def do_GET(self) -> None:
        length = int(self.headers.get("content-length", "0"))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionAbortedError
        request = SeenRequest(self.command, self.path.partition("?")[0], body, self.client_address[0])
        self.server.requests.append(request)

        while self.server.fault == "hung":
            time.sleep(POLL_S)
        if self.server.fault == "slow":
            time.sleep(SLOW_S)
        if self.server.fault == "down":
            raise ConnectionAbortedError
        if self.server.fault == "full" and self.command == "PUT":
            self.reject(507, "XMinioStorageFull")
            return
        for rule in self.server.rules:
            if rejection := rule(request):
                self.reject(*rejection)
                return

        with closing(http.client.HTTPConnection(self.server.upstream, timeout=PATIENCE_S)) as connection:
            connection.request(self.command, self.path, body or None, dict(self.headers))
            response = connection.getresponse()
            if self.command == "PUT" and response.status == 200:
                self.server.stored.add(request.path)
            if response.status == 404 and self.server.denies_missing_keys:
                self.reject(403, "AccessDenied")
            else:
                self.respond(response.status, response.getheaders(), response.read())

    def reject(self, status: int, code: str) -> None:
        self.respond(status, [], f"<Error><Code>{code}</Code></Error>".encode())

    def do_CONNECT(self) -> None:
        """As an outbound proxy, it stands in for every host name."""
        self.send_response_only(200)
        self.end_headers()
        self.close_connection = False

    def do_PUT(self) -> None:
        self.do_GET()

    def do_DELETE(self) -> None:
        self.do_GET()

    def respond(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
