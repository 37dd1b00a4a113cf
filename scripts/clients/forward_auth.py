#!/usr/bin/env python3
"""nginx, Caddy, Traefik and HAProxy protect an application, each with the configuration that the console shows for it. A user
signs in, the application gets the user's headers and no forged ones, and access stops with the group membership or a sign-out.
WebSockets and CORS preflights pass too.

Needs the Debian packages caddy, haproxy, nginx and openssl. Traefik comes from conda-forge, unless it is on the PATH.
"""

import base64
import hashlib
import html
import json
import os
import re
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from socketserver import DatagramRequestHandler, UDPServer
from urllib.parse import urljoin, urlsplit

import requests

from cluster import EMAIL, HERE, Cluster, Failed, Person, expect, run

PASSWORD = "a password for the proxies"
# RFC 6455, section 1.3.
WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
NAVIGATE = {"Sec-Fetch-Mode": "navigate"}

# What an operator already has around the console's configuration: listeners, certificates and paths.
NGINX = """
daemon off;
pid {folder}/nginx.pid;
events {{}}
http {{
    access_log off;
    client_body_temp_path {folder}/body;
    client_body_buffer_size 1m;
    proxy_temp_path {folder}/proxy;
    server {{
        listen {host}:{port} ssl ipv6only=off;
        ssl_certificate {certificate};
        ssl_certificate_key {certificate};
        {shown}
    }}
}}
"""
# Ends the first server, and passes its requests to a second one without TLS, as an Ingress does to a sidecar.
INGRESS = """
        location / {{
            proxy_pass http://127.0.0.1:{port};
            proxy_http_version 1.1;
            proxy_set_header Host $host:$server_port;
            proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection $http_connection;
        }}
    }}
    server {{
        listen 127.0.0.1:{port};
"""
CADDY = """
{{
    admin off
    auto_https off
    default_bind {host}
}}
{shown}
"""
TRAEFIK_TLS = """
tls:
  stores:
    default:
      defaultCertificate: {{certFile: {certificate}, keyFile: {certificate}}}
"""
HAPROXY = """
global
    httpclient.ssl.ca-file {ca}
    httpclient.resolvers.prefer ipv4
resolvers default
    nameserver mock 127.0.0.1:{port}
defaults
    mode http
    timeout connect 5s
    timeout client 30s
    timeout server 30s
frontend site
    bind {host}:{port} ssl crt {certificate}
    default_backend application
{shown}
"""


class Echo(BaseHTTPRequestHandler):
    """The application: it answers with the request that it got."""

    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if self.headers.get("Upgrade") == "websocket" and self.headers.get("Connection", "").lower() == "upgrade":
            self.serve_websocket()
            return
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        headers = {name.lower(): value.encode("latin-1").decode() for name, value in self.headers.items()}
        identity = {name: value for name, value in headers.items() if name.startswith("remote") and value}
        echo = {"path": self.path, "identity": identity, "bytes": len(body)}
        answer = json.dumps(headers if self.path == "/headers" else echo).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def do_POST(self) -> None:
        self.do_GET()

    def do_OPTIONS(self) -> None:
        self.do_GET()

    def serve_websocket(self) -> None:
        """Reads one short text message, and responds with it and the user's name."""
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + WEBSOCKET_GUID).encode(), usedforsecurity=False).digest()
        self.send_response(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "websocket")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(digest).decode())
        self.end_headers()

        length, mask = self.rfile.read(2)[1] & 0x7F, self.rfile.read(4)
        message = bytes(byte ^ mask[index % 4] for index, byte in enumerate(self.rfile.read(length)))
        response = message + self.headers["Remote-User"].encode()
        self.wfile.write(bytes([0x81, len(response)]) + response)
        self.close_connection = True

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""


class Resolver(DatagramRequestHandler):
    """A DNS server that resolves every name to 127.0.0.1. The HTTP client of HAProxy does not read /etc/hosts."""

    def handle(self) -> None:
        query = self.rfile.read()
        question = query[12 : query.index(0, 12) + 5]
        header, record = bytes.fromhex("8180 0001 0001 0000 0000"), bytes.fromhex("c00c 0001 0001 0000003c 0004 7f000001")
        self.wfile.write(query[:2] + header + question + record)


@dataclass
class Setup:
    """What a proxy is started with. `shown` has the console's texts."""

    cluster: Cluster
    folder: Path
    port: int
    shown: list[str]
    host: str = "127.0.0.1"

    @property
    def certificate(self) -> Path:
        return self.cluster.folder / "site.pem"

    def write(self, name: str, text: str) -> str:
        (self.folder / name).write_text(text)
        return str(self.folder / name)


def nginx(setup: Setup) -> list[str]:
    shown = setup.shown[0].replace("/etc/ssl/certs/ca-certificates.crt", str(setup.cluster.ca))
    text = NGINX.format(folder=setup.folder, host=setup.host, port=setup.port, certificate=setup.certificate, shown=shown)
    return ["nginx", "-e", "stderr", "-c", setup.write("nginx.conf", text)]


def sidecar(setup: Setup) -> list[str]:
    """The manual's way for ingress-nginx."""
    setup.shown[0] = INGRESS.format(port=setup.cluster.port + 9) + setup.shown[0].replace("$scheme", "https")
    return nginx(setup)


def caddy(setup: Setup) -> list[str]:
    return ["caddy", "run", "--config", setup.write("Caddyfile", CADDY.format(host=setup.host, shown=setup.shown[0]))]


def traefik(setup: Setup) -> list[str]:
    binary = shutil.which("traefik") or str(HERE / "target/traefik/bin/traefik")
    if not Path(binary).exists():
        run("micromamba", "create", "-y", "-q", "-p", str(HERE / "target/traefik"), "-c", "conda-forge", "traefik")
    file = setup.write("dynamic.yaml", setup.shown[0] + TRAEFIK_TLS.format(certificate=setup.certificate))
    listener = [f"--entryPoints.site.address={setup.host}:{setup.port}", "--entryPoints.site.http.tls=true"]
    return [binary, *listener, f"--providers.file.filename={file}", "--global.checkNewVersion=false"]


def haproxy(setup: Setup) -> list[str]:
    shown = setup.shown[0].replace("/etc/haproxy/conclave.lua", setup.write("conclave.lua", setup.shown[1]))
    threading.Thread(target=UDPServer(("127.0.0.1", setup.port), Resolver).serve_forever, daemon=True).start()
    text = HAPROXY.format(ca=setup.cluster.ca, host=setup.host, port=setup.port, certificate=setup.certificate, shown=shown)
    return ["haproxy", "-db", "-f", setup.write("haproxy.cfg", text)]


# For https, Caddy would install a certificate authority of its own.
PROXIES: dict[str, tuple[str, Callable[[Setup], list[str]]]] = {
    "nginx": ("https", nginx),
    "sidecar": ("https", sidecar),
    "caddy": ("http", caddy),
    "traefik": ("https", traefik),
    "haproxy": ("https", haproxy),
}


class Browser:
    """A user's browser."""

    def __init__(self, cluster: Cluster, login: str, password: str) -> None:
        self.person = Person(cluster, login, password)
        self.session = requests.Session()

    def open(self, url: str) -> requests.Response:
        """Follows redirects, and fills in the hosted pages that ask something."""
        page = self.session.get(url, headers=NAVIGATE, timeout=30)
        if "/oidc/" in page.url and page.ok and (filled := self.person.fill(page.text)):
            return self.session.post(urljoin(page.url, filled[0]), filled[1], headers=NAVIGATE, timeout=30)
        return page

    def fetch(self, url: str, headers: dict[str, str] | None = None) -> requests.Response:
        """The request of a script."""
        return self.session.get(url, headers=headers, allow_redirects=False, timeout=30)


def has_status(response: requests.Response, status: int, what: str) -> None:
    expect(response.status_code == status, f"{what}: {response.status_code} at {response.url}: {response.text[:500]}")


@contextmanager
def running(setup: Setup, command: list[str], origin: str) -> Iterator[None]:
    """Runs a proxy, from the moment when it passes on a public path."""
    log = setup.folder / "log"
    homes = dict.fromkeys(("XDG_CONFIG_HOME", "XDG_DATA_HOME"), str(setup.folder))
    with log.open("wb") as out, subprocess.Popen(command, stdout=out, stderr=out, env=os.environ | homes) as process:
        try:
            deadline = time.monotonic() + 30
            while not is_ready(origin):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise Failed(f"{command[0]} does not start:\n{log.read_text()[-2000:]}")
                time.sleep(0.2)
            yield
        finally:
            process.terminate()


def is_ready(origin: str) -> bool:
    try:
        return requests.get(f"{origin}/public", timeout=5).ok
    except requests.RequestException:
        return False


def connect(cluster: Cluster, origin: str) -> socket.socket:
    url = urlsplit(origin)
    stream = socket.create_connection((url.hostname, url.port), timeout=30)
    return cluster.context().wrap_socket(stream, server_hostname=url.hostname) if url.scheme == "https" else stream


def greet_by_websocket(cluster: Cluster, origin: str, cookie: str) -> str:
    """The application's response to a message, or the status if no WebSocket opens."""
    handshake = (
        f"GET /socket HTTP/1.1\r\nHost: {urlsplit(origin).netloc}\r\nCookie: {cookie}\r\nConnection: keep-alive, Upgrade\r\n"
        "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
    )
    with connect(cluster, origin) as stream, stream.makefile("rb") as reader:
        stream.sendall(handshake.encode())
        status = reader.readline().split()[1].decode()
        if status != "101":
            return status
        while reader.readline().strip():
            pass

        # A mask of zeros leaves the text as it is.
        stream.sendall(b"\x81\x86\0\0\0\0hello ")
        return reader.read(reader.read(2)[1]).decode()


def check_upgrades(cluster: Cluster, name: str, origin: str, browser: Browser) -> None:
    cookie = "; ".join(f"{one.name}={one.value}" for one in browser.session.cookies if one.domain == "127.0.0.1")
    greeting = greet_by_websocket(cluster, origin, cookie)
    expect(greeting == f"hello {name}", f"a WebSocket: {greeting}")
    expect(greet_by_websocket(cluster, origin, "a=b") == "401", "a WebSocket opens without a session")
    if name != "nginx":
        return

    headers = browser.fetch(f"{origin}/headers", {"Connection": "Upgrade", "Upgrade": "h2c"}).json()
    expect("upgrade" not in headers, f"another upgrade reaches the application: {headers}")
    authority = urlsplit(origin).netloc
    passed = [headers.get(one) for one in ("host", "x-forwarded-host", "x-forwarded-proto", "x-forwarded-for")]
    expect(passed == [authority, authority, "https", "127.0.0.1"], f"the application gets {passed}")

    # As with HTTP/3, nginx has the host, but no header `Host`.
    with connect(cluster, origin) as stream, stream.makefile("rb") as reader:
        stream.sendall(f"GET {origin}/public HTTP/1.0\r\n\r\n".encode())
        expect(reader.readline().split()[1] == b"200", "a request without `Host` is denied")


def check_preflights(cluster: Cluster, name: str, origin: str) -> None:
    def send(headers: dict[str, str]) -> requests.Response:
        return requests.options(f"{origin}/api", headers=headers, timeout=30)

    preflight = {"Origin": "https://other.example.com", "Access-Control-Request-Method": "PUT"}
    has_status(send(preflight), 401, "a preflight by default")

    cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/clients/{name}", {"proxy": {"allow_preflight": True}})
    has_status(passed := send(preflight), 200, "an allowed preflight")
    expect(passed.json()["identity"] == {}, "a preflight has an identity")
    has_status(send({}), 401, "another OPTIONS request")
    has_status(send(preflight | {"X-HTTP-Method-Override": "PUT"}), 401, "a preflight with another method")
    forged = preflight | {"X-Forwarded-Method": "OPTIONS"}
    has_status(requests.post(f"{origin}/api", headers=forged, timeout=30), 401, "a forged method")


def walk(cluster: Cluster, name: str, origin: str, group: str) -> None:
    """A user's way through one proxy."""
    user = cluster.user(name, PASSWORD, email=f"{name}@example.com", first_name="Zoë", last_name="Berg")
    membership = f"/v1/accounts/{cluster.account}/groups/{group}/members/users/{user['id']}"
    cluster.ask("PUT", membership)
    browser = Browser(cluster, name, PASSWORD)

    has_status(browser.fetch(origin), 401, "a script without a session")
    expect(browser.fetch(f"{origin}/public/a").json()["identity"] == {}, "a public path has an identity")
    has_status(browser.fetch(f"{origin}/public/..%2Fsecret"), 401, "a path out of a public one")
    forged_uri = {"X-Forwarded-Uri": "/public", "X-Original-URI": "/public"}
    has_status(browser.fetch(f"{origin}/secret", forged_uri), 401, "a forged URI")

    page = browser.open(f"{origin}/a%20page?b=1&c=%26")
    has_status(page, 200, "the sign-in")
    identity = {
        "remote-user": name,
        "remote-id": user["id"],
        "remote-email": f"{name}@example.com",
        "remote-name": "Zoë Berg",
        "remote-groups": "Staff",
    }
    expect(page.json() == {"path": "/a%20page?b=1&c=%26", "identity": identity, "bytes": 0}, page.text)
    upload = browser.session.post(origin, b"x" * 200_000, timeout=30)
    expect(upload.ok and upload.json()["bytes"] == 200_000, f"an upload: {upload.text}")
    has_status(browser.fetch(origin, {"Authorization": "Bearer of-the-application"}), 200, "a foreign token")
    check_upgrades(cluster, name, origin, browser)
    check_preflights(cluster, name, origin)

    has_status(browser.fetch(origin, {"Remote-User": "root"}), 403, "a forged header")
    # nginx drops such a header.
    forged = browser.fetch(origin, {"Remote_User": "root"})
    expect(forged.status_code == 403 or forged.json()["identity"] == identity, f"Remote_User: {forged.text}")

    cluster.ask("DELETE", membership)
    has_status(browser.fetch(origin), 401, "a script after the removal")
    denied = browser.open(origin)
    has_status(denied, 403, "a page after the removal")
    expect(denied.url.startswith(cluster.issuer), f"the denial is at {denied.url}")
    cluster.ask("PUT", membership)
    has_status(browser.open(origin), 200, "a page after the return")

    copied = browser.session.cookies.copy()
    has_status(browser.open(f"{origin}/.conclave/sign-out"), 200, "the sign-out")
    has_status(requests.get(origin, cookies=copied, timeout=30), 401, "a copy of the cookie")
    again = browser.session.get(origin, headers=NAVIGATE, timeout=30)
    expect('name="password"' in again.text, f"after the sign-out, {again.url} asks for no password")


def read_recipe(cluster: Cluster, administrator: Browser, name: str, upstream_port: int) -> list[str]:
    """The console's texts for the application that is named after its proxy."""
    product = "nginx" if name == "sidecar" else name
    tab = administrator.open(f"{cluster.base}/console/{cluster.account}/applications/{name}?tab=proxy&proxy={product}")
    texts = re.findall(r'<code id="configuration-\d">(.*?)</code>', tab.text, re.DOTALL)
    expect(bool(texts), f"{tab.url} shows no configuration")
    return [re.sub(r"127\.0\.0\.1:3000\b", f"127.0.0.1:{upstream_port}", html.unescape(text)) for text in texts]


def main() -> None:
    with Cluster() as cluster, ThreadingHTTPServer(("127.0.0.1", cluster.port + 1), Echo) as application:
        threading.Thread(target=application.serve_forever, daemon=True).start()
        group = cluster.ask("POST", f"/v1/accounts/{cluster.account}/groups", {"name": "Staff"})["id"]
        administrator = Browser(cluster, EMAIL, cluster.password)
        for port, (name, (scheme, command)) in enumerate(PROXIES.items(), cluster.port + 2):
            origin = f"{scheme}://127.0.0.1:{port}"
            cluster.client(id=name, proxy={"origins": [origin], "public_paths": ["/public"]}, access={"groups": [group]})
            shown = read_recipe(cluster, administrator, name, application.server_port)
            setup = Setup(cluster, cluster.folder / name, port, shown)
            setup.folder.mkdir()
            with running(setup, command(setup), origin):
                walk(cluster, name, origin, group)
            print(f"{name}: sign-in, headers, WebSockets, preflights, forged headers, removal and sign-out work", flush=True)
        application.shutdown()


if __name__ == "__main__":
    main()
