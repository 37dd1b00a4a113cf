"""The time of a whole command of the remote CLI, from the start of its process to its end."""

import select
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from socketserver import BaseRequestHandler, ThreadingTCPServer
from statistics import median
from threading import Thread
from time import perf_counter
from typing import Any
from urllib.parse import urlsplit

import seed
from processes import run
from table import Table

from cluster import CHEAP, Cluster, expect

TIMES = 50
USERS = 100


@contextmanager
def tls_proxy(directory: Path, url: str) -> Iterator[tuple[str, str]]:
    """Terminates TLS in front of a node. Yields its URL, and the file of its certificate."""
    key, certificate = str(directory / "key.pem"), str(directory / "certificate.pem")
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=bench",
        "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE", "-keyout", key, "-out", certificate)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)

    class Relay(BaseRequestHandler):
        def handle(self) -> None:
            self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with (suppress(OSError), context.wrap_socket(self.request, server_side=True) as client,
                  socket.create_connection(("127.0.0.1", urlsplit(url).port)) as node):
                while data := (source := select.select([client, node], [], [])[0][0]).recv(65536):
                    (node if source is client else client).sendall(data)

    with ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"https://127.0.0.1:{server.server_address[1]}", certificate
        server.shutdown()


def cli(bench: Any) -> None:
    table = Table("cli", f"whole commands against three nodes, median of {TIMES}")

    def milliseconds(*arguments: str, stdin: str = "") -> float:
        begun = perf_counter()
        run(bench.binary, *arguments, env={"XDG_CONFIG_HOME": str(bench.work)}, input=stdin)
        return (perf_counter() - begun) * 1000

    def measure(label: str, *arguments: str, **aim: float) -> None:
        table.add(label, ratio=median(milliseconds(*arguments) for _ in range(TIMES)), unit="ms", **aim)

    with Cluster(bench, bench.port, **CHEAP) as cluster:
        url = cluster.followers()[0].url
        account, token = seed.sign_up(url)
        seed.users(url, account, token, USERS)
        root = expect(200, url, "GET", f"/v1/accounts/{account}/users/me", token)["email"]
        measure("conclave --version", "--version")
        with tls_proxy(bench.work, url) as (https, certificate):
            over_tls = [https, "--ca-file", certificate]
            for label, cluster_at in [(f"conclave user list, {USERS} users", [url]), ("the same over TLS", over_tls)]:
                milliseconds("login", *cluster_at, "--account", account, "-u", root, "--password-stdin", stdin=seed.PASSWORD)
                measure(label, "user", "list", at_most=50)
    table.finish()
