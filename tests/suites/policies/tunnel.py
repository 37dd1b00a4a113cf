"""Gives Chromium an IP address. It cannot choose one itself, so it connects through this HTTP proxy."""

import select
import socket
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from addresses import connect_from


def start_tunnel(address: str, port: int) -> str:
    """Returns the URL of a proxy that leads only to this port on loopback."""

    class Handler(BaseHTTPRequestHandler):
        def do_CONNECT(self) -> None:
            if self.path != f"localhost:{port}":
                self.send_error(403)
                return

            with connect_from(address, port) as upstream, suppress(ConnectionError):
                self.send_response(200)
                self.end_headers()
                relay_bytes(self.connection, upstream)

        def log_message(self, format: str, *args: object) -> None:
            """Logs nothing."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


def relay_bytes(first: socket.socket, second: socket.socket) -> None:
    peers = {first: second, second: first}
    while True:
        for source in select.select(list(peers), [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            peers[source].sendall(data)
