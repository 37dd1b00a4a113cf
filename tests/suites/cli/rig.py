"""A user's shell, terminal and browser, a proxy that loses responses, and a SCIM application.

tests/run cli starts the cluster.
"""

import base64
import hmac
import html
import http.client
import json
import os
import pty
import re
import secrets
import select
import subprocess
import tempfile
import termios
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from shlex import split

BIN = os.path.abspath(os.environ["BIN"])
WORK = Path(os.environ["WORK"])
URLS = os.environ["URLS"].split()
PASSWORD = "correct horse on a quiet meadow"
TIMEOUT = 120


class Shell:
    """An empty home directory, and a new account."""

    def __init__(self):
        self.home = Path(tempfile.mkdtemp(dir=WORK))
        self.file = self.home / ".config/conclave/contexts.toml"
        self.env = {"HOME": str(self.home), "PATH": os.environ["PATH"]}
        self.slug = f"team-{secrets.token_hex(4)}"
        self.root = f"{self.slug}@example.com"
        self.operate(f"account create --email {self.root} --slug {self.slug} --password-stdin", PASSWORD)

    def start(self, line, **env):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        return subprocess.Popen([BIN, *split(line)], cwd=self.home, env=self.env | env, text=True, **pipes)

    def run(self, line, stdin="", code=0, **env):
        return finish(self.start(line, **env), stdin, code)

    def json(self, line):
        return json.loads(self.run(f"{line} --json"))

    def operate(self, line, stdin=""):
        return self.run(f"{line} --config {WORK}/dev/node-1.toml", stdin)

    def login(self, urls=URLS[0], code="", context="work"):
        flags = f"--account {self.slug} --context {context} --username {self.root} --password-stdin"
        self.run(f"login {urls} {flags}", f"{PASSWORD}\r\n{code}")
        return self

    def expire_tokens(self):
        self.file.write_text(re.sub(r"refresh_at = \d+", "refresh_at = 0", self.file.read_text()))

    def enrol(self):
        """Adds an authenticator app. Returns its next code, and recovery codes."""
        app = self.json("api POST users/me/factors/totp")
        self.run(f"api POST users/me/factors/{app['id']}/confirm -d @-", json.dumps({"code": totp(app["secret"], 0)}))
        return totp(app["secret"], 1), self.json("api POST users/me/factors/recovery-codes")["codes"]


def finish(process, stdin="", code=0):
    """Standard output, or standard error if the command is expected to fail."""
    stdout, stderr = process.communicate(stdin, TIMEOUT)
    assert process.returncode == code, f"{process.args[1:]}: exit code {process.returncode}\n{stdout}{stderr}"
    return stderr if code else stdout


def totp(secret, ahead):
    step = int(time.time()) // 30 + ahead
    mac = hmac.digest(base64.b32decode(secret.replace(" ", "")), step.to_bytes(8, "big"), "sha1")
    return f"{(int.from_bytes(mac[mac[-1] & 15 :][:4], 'big') & 0x7FFFFFFF) % 1_000_000:06}"


class Terminal:
    """A command on a pseudo-terminal."""

    def __init__(self, shell, line):
        self.screen, self.seen = "", 0
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.execve(BIN, [BIN, *split(line)], shell.env)

    def shows(self, pattern):
        while not (found := re.compile(pattern).search(self.screen, self.seen)):
            assert select.select([self.fd], [], [], TIMEOUT)[0], self.screen
            try:
                self.screen += os.read(self.fd, 65536).decode()
            except OSError:
                raise AssertionError(f"no {pattern!r} in:\n{self.screen}") from None
        self.seen = found.end()
        return found

    def answer(self, question, text):
        self.shows(question)
        os.write(self.fd, f"{text}\n".encode())
        return self

    def device(self):
        return self.shows(r"Open (\S+)\s+and enter the code (\w{4}-\w{4})").groups()

    def ends(self, pattern, code=0):
        self.shows(pattern)
        assert os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1]) == code, self.screen
        assert termios.tcgetattr(self.fd)[3] & termios.ECHO and PASSWORD not in self.screen
        os.close(self.fd)


class Browser:
    def __init__(self):
        self.cookies = urllib.request.HTTPCookieProcessor()
        self.opener = urllib.request.build_opener(self.cookies, urllib.request.ProxyHandler({}))
        self.url = self.page = ""

    def open(self, url, form=None):
        with self.opener.open(url, form and urllib.parse.urlencode(form).encode(), TIMEOUT) as response:
            self.url, self.page = response.url, response.read().decode()
        return self

    def submit(self, **typed):
        """Sends the form that has the first of these fields."""
        forms = re.findall(r'<form[^>]* action="([^"]*)"(.*?)</form>', self.page, re.DOTALL)
        forms = [form for form in forms if f'name="{next(iter(typed))}"' in form[1]]
        assert forms, f"{self.url} has no such form"
        hidden = re.findall(r'type="hidden" name="([^"]*)" value="([^"]*)"', forms[0][1])
        fields = {name: html.unescape(value) for name, value in hidden} | typed
        return self.open(urllib.parse.urljoin(self.url, forms[0][0]), fields)

    def sign_in(self, url, login):
        return self.open(url).submit(login=login, password=PASSWORD)

    def decide(self, code, answer="allow"):
        self.submit(user_code=code).submit(answer=answer)


class Proxy(ThreadingHTTPServer):
    """Forwards to the first node. With `loses`, it acts like a node that dies right after each successful write."""

    def __init__(self, test, loses=False):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.url, self.loses = f"http://127.0.0.1:{self.server_port}", loses
        self.requests, self.lost = [], []
        # Responses that it gives itself first: status and JSON.
        self.canned = []
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class Forwarder(BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        endpoint = self.path.rsplit("/", 1)[-1]
        self.server.requests.append((endpoint, body))
        if self.server.canned:
            status, content = self.server.canned.pop(0)
            self.respond(status, [], json.dumps(content).encode())
            return
        node = http.client.HTTPConnection(URLS[0].removeprefix("http://"), timeout=TIMEOUT)
        node.request(self.command, self.path, body or None, dict(self.headers))
        response = node.getresponse()
        content = response.read()
        node.close()
        if self.server.loses and self.command != "GET" and response.status < 300:
            self.server.lost.append(endpoint)
        else:
            self.respond(response.status, response.getheaders(), content)

    do_GET = do_POST = do_DELETE = forward

    def respond(self, status, headers, content):
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)


class ScimApplication(ThreadingHTTPServer):
    """Has users only. It rejects another token with a text that would clear the screen."""

    TOKEN = "t0ken-of-the-application"

    def __init__(self, test):
        super().__init__(("127.0.0.1", 0), ScimHandler)
        self.url, self.users = f"http://127.0.0.1:{self.server_port}/scim", {}
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class ScimHandler(BaseHTTPRequestHandler):
    def handle_request(self):
        body = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "{}")
        status, result = self.decide(body)
        content = json.dumps(result).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/scim+json")
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PATCH = handle_request

    def decide(self, body):
        users, (path, _, query) = self.server.users, self.path.partition("?")
        if self.headers["authorization"] != f"Bearer {self.server.TOKEN}":
            return 401, {"detail": "\x1b[2J"}
        if self.command == "POST":
            key = f"remote-{len(users)}"
            return 201, users.setdefault(key, body | {"id": key})
        if path.endswith("/Users"):
            found = [user for user in users.values() if f'"{user["userName"]}"' in urllib.parse.unquote(query)]
            return 200, {"totalResults": len(found), "Resources": found}
        if user := users.get(path.rsplit("/", 1)[-1]):
            user |= {operation["path"]: operation.get("value") for operation in body.get("Operations", [])}
            return 200, user
        return 404, {}
