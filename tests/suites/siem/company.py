"""The sample company's cluster, as its administrator and its users see it."""

import json
import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import (
    HTTPCookieProcessor,
    HTTPRedirectHandler,
    Request,
    build_opener,
    urlopen,
)

ROOT = Path(__file__).parents[3]
WORK = Path(os.environ["WORK"])
PORT = int(os.environ["PORT"])
PIDS = dict(enumerate(map(int, os.environ["NODE_PIDS"].split()), 1))
PRINTED = dict(
    re.findall(
        r"^ +(account|email|password) +(\S+)$",
        (WORK / "dev.log").read_text(),
        re.MULTILINE,
    )
)
ACCOUNT = PRINTED["account"]
PASSWORD = PRINTED["password"]


def wait_for(what: str, is_done: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not is_done():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.1)


def run_on(node: int, *arguments: str) -> str:
    command = [
        os.environ["BIN"],
        *arguments,
        "--config",
        str(WORK / f"dev/node-{node}.toml"),
    ]
    return subprocess.check_output(command, cwd=WORK, text=True)


def find_leader() -> int:
    return json.loads(run_on(min(PIDS), "members", "--json"))["leader"]


def parse_lines(text: str) -> list[Any]:
    return [json.loads(line) for line in text.split("\n") if line]


class NoRedirects(HTTPRedirectHandler):
    def redirect_request(self, *_: object) -> None:
        return None


class Company:
    """Uses a follower, which outlives the leader."""

    def __init__(self) -> None:
        self.node = min(PIDS.keys() - {find_leader()})
        self.url = f"http://127.0.0.1:{PORT + self.node - 1}"
        self.token = ""
        self.token = self.call(
            "POST", "sign-in", {"login": PRINTED["email"], "password": PASSWORD}
        )["access_token"]

    def send(
        self, method: str, path: str, body: object = None, agent: str = "siem"
    ) -> tuple[int, str]:
        headers = {"content-type": "application/json", "user-agent": agent}
        if path != "sign-in":
            headers["authorization"] = f"Bearer {self.token}"
        data = None if body is None else json.dumps(body).encode()

        request = Request(
            f"{self.url}/v1/accounts/{ACCOUNT}/{path}", data, headers, method=method
        )
        try:
            with urlopen(request, timeout=30) as response:
                return response.status, response.read().decode()
        except HTTPError as error:
            return error.code, error.read().decode()

    def call(self, method: str, path: str, body: object = None) -> Any:
        status, text = self.send(method, path, body)
        assert status in (200, 201), (path, status, text)
        return json.loads(text)

    def sign_in(self, login: str, password: str, agent: str, status: int) -> None:
        """Repeats the attempt while there is no leader."""
        body = {"login": login, "password": password}
        wait_for(
            f"status {status} for {login}",
            lambda: self.send("POST", "sign-in", body, agent)[0] == status,
        )

    def be_denied(self, login: str, client: str, agent: str) -> None:
        """Signs in with a browser, to an application that does not admit the user."""
        browser = build_opener(HTTPCookieProcessor, NoRedirects)
        # The node stands behind the issuer's host, as it would behind a load balancer.
        browser.addheaders = [("User-agent", agent), ("Host", f"localhost:{PORT}")]

        def visit(path: str, form: bytes | None = None) -> tuple[int, str]:
            try:
                with browser.open(self.url + path, form, timeout=30) as response:
                    return response.status, response.read().decode()
            except HTTPError as error:
                location = error.headers.get("location", "").removeprefix(
                    f"http://localhost:{PORT}"
                )
                return (
                    visit(location)
                    if location.startswith("/")
                    else (error.code, error.read().decode())
                )

        query = {
            "client_id": client,
            "redirect_uri": self.call("GET", f"clients/{client}")["redirect_uris"][0],
            "response_type": "code",
            "scope": "openid",
            "code_challenge": "A" * 43,
            "code_challenge_method": "S256",
        }
        _, page = visit(f"/oidc/{ACCOUNT}/authorize?{urlencode(query)}")
        form = {
            "r": re.findall(r'name="r" value="([^"]+)"', page)[0],
            "login": login,
            "password": PASSWORD,
        }
        status, page = visit(f"/oidc/{ACCOUNT}/sign-in", urlencode(form).encode())
        assert status == 403, (status, page)

    def run(self, *arguments: str) -> str:
        """Runs the CLI as the administrator."""
        signed_in = {
            "CONCLAVE_URL": self.url,
            "CONCLAVE_ACCOUNT": ACCOUNT,
            "CONCLAVE_TOKEN": self.token,
        }
        return subprocess.check_output(
            [os.environ["BIN"], *arguments], env=os.environ | signed_in, text=True
        )

    def export(self, trail: str) -> list[Any]:
        options = ("--ocsf", "--all", "--oldest-first", "--trail", trail)
        return parse_lines(self.run("audit", "list", *options))

    def stream(self, query: str) -> list[dict[str, str]]:
        """The events with a record. The query must have `until`."""
        status, text = self.send("GET", f"events?{query}")
        assert status == 200, text

        events = [
            dict(re.findall(r"^(\w+): (.*)$", block, re.MULTILINE))
            for block in text.split("\n\n")
        ]
        return [event for event in events if "id" in event and "data" in event]
