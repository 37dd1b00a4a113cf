"""A cluster of three nodes behind TLS, for foreign clients.

HAProxy sends each request to another node than the one before: a sign-in begins on one, its code is redeemed on the next.
"""

import copy
import html
import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request
from http.cookiejar import CookieJar
from pathlib import Path
from types import TracebackType
from typing import Any, NoReturn

HERE = Path(__file__).resolve().parent.parent.parent
EMAIL = "root@dev.conclave.internal"

HAPROXY = """
global
  maxconn 1000
  # As FAPI 2.0 requires.
  ssl-default-bind-options ssl-min-ver TLSv1.2
  ssl-default-bind-ciphers ECDHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-GCM-SHA384
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
frontend tls
  bind 127.0.0.1:{port} ssl crt {folder}/site.pem
  default_backend nodes
backend nodes
  balance roundrobin
  http-reuse never
  option httpchk GET /ready
  default-server check inter 500ms fall 1 rise 2
  {servers}
"""


class Failed(Exception):
    """What a client or a page did otherwise than expected."""


def expect(is_so: bool, what: object) -> None:
    """Fails with `what` unless it is so."""
    if not is_so:
        raise Failed(str(what))


def free_ports() -> tuple[int, socket.socket]:
    """The first of 40 free ports, with 40 free ones 1000 above, and what keeps other scripts from taking them too."""
    for port in range(21000, 30000, 50):
        held = socket.socket()
        try:
            held.bind(("127.0.0.1", port + 49))
            for other in [*range(port, port + 40), *range(port + 1000, port + 1040)]:
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", other))
        except OSError:
            held.close()
            continue
        return port, held
    raise Failed("no ports are free")


class Cluster:
    """Three nodes of `conclave dev`, reached at `base` over TLS, with `environment` beside the variables of the script."""

    balancer_template = HAPROXY

    def __init__(self, **environment: str) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="conclave-clients-"))
        binary = os.environ.get("BIN") or str(HERE / "target/debug/conclave")
        first, self._held = free_ports()
        self.port = first + 30
        self.base = f"https://localhost:{self.port}"
        # For what has to reach one node rather than the next.
        self.nodes = [f"http://127.0.0.1:{first + node}" for node in range(3)]
        self.ca = self.folder / "ca.pem"
        self._make_certificate()
        # What libraries for HTTP read, each another one; the nodes read the first.
        for name in ("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
            os.environ[name] = str(self.ca)
        log = self.folder / "dev.log"
        self._processes: list[subprocess.Popen[bytes]] = []
        with log.open("wb") as out:
            command = [binary, "dev", "--port", str(first), "--data-dir", str(self.folder / "dev")]
            self._processes.append(subprocess.Popen(command, stdout=out, stderr=subprocess.STDOUT, env=os.environ | environment))
        greeting = self._greeting(log)
        self.password = self._said(greeting, "password")
        self.account = self._said(greeting, "account")
        self._serve_tls([f"127.0.0.1:{first + node}" for node in range(3)])
        self._binary = binary
        self.set_address()
        self.issuer = f"{self.base}/oidc/{self.account}"
        self.token = ""
        self.token = self.ask("POST", "/iam/v1/SignInAsRootUser", {"email": EMAIL, "password": self.password})["access_token"]

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        for process in reversed(self._processes):
            process.send_signal(signal.SIGTERM)
        for process in self._processes:
            process.wait(30)
        if error is None:
            shutil.rmtree(self.folder)
        else:
            print(f"what the nodes said is in {self.folder}", flush=True)

    def set_address(self, *options: str) -> None:
        """Tells the cluster at which address browsers and applications reach it."""
        settings = self.folder / "dev/node-1.toml"
        run(self._binary, "openid", "base", self.base, *options, "--confirm", "--config", str(settings))

    def _greeting(self, log: Path) -> str:
        for _ in range(600):
            text = log.read_text()
            if "Ctrl-C stops" in text:
                return text
            if self._processes[0].poll() is not None:
                break
            time.sleep(0.1)
        raise Failed(f"the cluster does not start:\n{log.read_text()}")

    @staticmethod
    def _said(greeting: str, name: str) -> str:
        found = re.search(rf"^ +{name} +(\S+)$", greeting, re.MULTILINE)
        if not found:
            raise Failed(f"`conclave dev` says no {name}:\n{greeting}")
        return found.group(1)

    def _make_certificate(self) -> None:
        """For every server of this machine that is a part of the test: `site.pem` has the key too."""
        folder = self.folder
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=Test CA",
            "-addext", "keyUsage=critical,keyCertSign",
            "-keyout", str(folder / "ca.key"), "-out", str(self.ca))  # fmt: skip
        run("openssl", "req", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
            "-keyout", str(folder / "site.key"), "-out", str(folder / "site.csr"))  # fmt: skip
        (folder / "names").write_text("subjectAltName=DNS:localhost,IP:127.0.0.1")
        run("openssl", "x509", "-req", "-in", str(folder / "site.csr"), "-CA", str(self.ca),
            "-CAkey", str(folder / "ca.key"), "-days", "2", "-extfile", str(folder / "names"),
            "-out", str(folder / "site.crt"))  # fmt: skip
        (folder / "site.pem").write_text((folder / "site.crt").read_text() + (folder / "site.key").read_text())

    def _serve_tls(self, nodes: list[str]) -> None:
        folder = self.folder
        servers = "\n  ".join(f"server node{number} {node}" for number, node in enumerate(nodes, 1))
        (folder / "haproxy.cfg").write_text(self.balancer_template.format(port=self.port, folder=folder, servers=servers))
        self._start_proxy()

    def _start_proxy(self) -> None:
        self._processes.append(subprocess.Popen(["haproxy", "-db", "-f", str(self.folder / "haproxy.cfg")]))
        for _ in range(100):
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return
            time.sleep(0.05)
        raise Failed("HAProxy does not start")

    def cut(self) -> None:
        """Cuts all connections. Whoever connects again may reach another node."""
        proxy = self._processes.pop()
        proxy.kill()
        proxy.wait(30)
        self._start_proxy()

    def another(self, email: str, password: str) -> "Cluster":
        """The same cluster for the root user of a new account."""
        root = {"email": email, "password": password}
        self.ask("POST", "/v1/accounts", root)
        signed = self.ask("POST", "/v1/sign-in", root)
        other = copy.copy(self)
        other.account, other.token, other.password = signed["account"], signed["access_token"], password
        other.issuer = f"{self.base}/oidc/{other.account}"
        return other

    def context(self) -> ssl.SSLContext:
        """Trusts the certificate authority of this cluster alone."""
        return ssl.create_default_context(cafile=str(self.ca))

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """Asks the API as the root user."""
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, headers, method=method)
        try:
            with urllib.request.urlopen(request, context=self.context(), timeout=30) as answer:
                text = answer.read()
        except urllib.error.HTTPError as error:
            raise Failed(f"{method} {path}: {error.code} {error.read().decode()}") from error
        return json.loads(text) if text else None

    def client(self, **settings: object) -> Any:
        """Makes a client; the reply has `id` and, unless it is public, `client_secret`."""
        return self.ask("POST", f"/v1/accounts/{self.account}/clients", {"name": "Test application", **settings})

    def user(self, name: str, password: str, **more: object) -> Any:
        """Makes a user."""
        body = {"name": name, "password": password, **more}
        return self.ask("POST", f"/v1/accounts/{self.account}/users", body)


def run(*command: str) -> str:
    """Runs a command to its end and gives what it says."""
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise Failed(f"{' '.join(command)}: {done.stdout}{done.stderr}")
    return done.stdout


class _Stay(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_: Any) -> None:
        return None


class Person:
    """Somebody at a browser without scripts, who fills in the pages until the application is reached again."""

    def __init__(self, cluster: Cluster, login: str = EMAIL, password: str = "") -> None:
        self.cluster = cluster
        self.login = login
        self.password = password or cluster.password
        self.cookies = CookieJar()
        self._opener = urllib.request.build_opener(
            _Stay(), urllib.request.HTTPSHandler(context=cluster.context()), urllib.request.HTTPCookieProcessor(self.cookies)
        )
        self.pages: list[str] = []

    def go(self, url: str, form: dict[str, str] | None = None) -> str:
        """Follows a link as far as the cluster answers; gives the first address elsewhere, or raises on a page that asks nothing."""
        for _ in range(20):
            if not url.startswith(self.cluster.base + "/"):
                return url
            data = None if form is None else urllib.parse.urlencode(form).encode()
            request = urllib.request.Request(url, data, {"Origin": self.cluster.base} if data else {})
            try:
                answer = self._opener.open(request, timeout=30)
            except urllib.error.HTTPError as error:
                answer = error
            text = answer.read().decode()
            if answer.status in (302, 303):
                url, form = urllib.parse.urljoin(url, answer.headers["Location"]), None
                continue
            self.pages.append(text)
            filled = self.fill(text)
            if filled is None:
                self.stuck(text)
            action, form = filled
            url = urllib.parse.urljoin(url, action)
        raise Failed("the pages lead around in a circle")

    def fill(self, page: str) -> tuple[str, dict[str, str]] | None:
        """What this person answers to a page: where the form goes, and its fields."""
        action = re.search(r'<form method="post" action="([^"]+)"', page)
        if not action:
            return None
        fields = re.findall(r'<input type="hidden" name="([^"]*)" value="([^"]*)">', page)
        form = {html.unescape(name): html.unescape(value) for name, value in fields}
        if 'name="password"' in page:
            form |= {"login": self.login, "password": self.password}
        elif 'value="allow"' in page:
            form["answer"] = "allow"
        elif 'name="confirmed"' in page:
            form["confirmed"] = "yes"
        else:
            return None
        return html.unescape(action.group(1)), form

    @staticmethod
    def stuck(page: str) -> NoReturn:
        """Fails with what the page says."""
        main = page.partition("<main>")[2]
        raise Failed("stuck at: " + " ".join(html.unescape(re.sub(r"<[^>]+>", " ", main)).split()))
