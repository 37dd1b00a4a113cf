"""Real nodes on 127.0.0.1, started from stored folders, and their HTTP API."""

import http.client
import json
import os
import pathlib
import random
import socket
import subprocess
import time
from typing import Any

HOST = "127.0.0.1"

# What the stored nodes ran with. No limit stands in the way of the questions, and what was issued lasts as long as it may.
SETTINGS: dict[str, Any] = {
    "rate_limit_login": "off",
    "rate_limit_refresh": "off",
    "rate_limit_service": "off",
    "rate_limit_register": "off",
    "rate_limit_api": "off",
    "promote_after": "0s",
    "access_token_lifetime": "1d",
    "refresh_token_lifetime": "366d",
    "api_key_lifetime": "3660d",
    "keystone_access_token_lifetime": "1d",
    "keystone_refresh_token_lifetime": "366d",
    "node_certificate_lifetime": "3650d",
}


# For nodes that check many passwords.
CHEAP_HASHES = {"argon2_memory_kib": 7168, "argon2_iterations": 1}
# Nodes hash passwords and create RSA keys at a low priority, so on a busy machine these take longer than the default.
PATIENCE = {"request_timeout": "60s"}


class Failure(Exception):
    """A node or a command did not do what it must; the text says which, and the end of its log."""


class Clock:
    """The time that nodes have: the real one, or one turned back by libfaketime."""

    def __init__(self, now: float | None = None) -> None:
        self.behind = 0 if now is None else int(time.time() - now)

    def now(self) -> float:
        return time.time() - self.behind

    def environment(self) -> dict[str, str]:
        """Nothing of ours: a variable of the caller's must not change a setting."""
        plain = {"PATH": os.environ["PATH"], "HOME": "/tmp", "TZ": "UTC"}
        if not self.behind:
            return plain
        library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
        if library is None:
            raise Failure("there is no libfaketime; install Debian's package faketime")
        offset = f"{-self.behind:+d}"
        # Timers go on by the monotonic clock.
        return plain | {"LD_PRELOAD": str(library), "FAKETIME": offset, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


class Reply:
    """An answer over HTTP. `data` is its body, read as JSON where it is that."""

    def __init__(self, status: int, headers: dict[str, str], data: Any, cookies: list[str] | None = None) -> None:
        self.status, self.headers, self.data, self.cookies = status, headers, data, cookies or []

    def get(self, member: str) -> Any:
        """A member of the body, if that is an object."""
        return self.data.get(member) if isinstance(self.data, dict) else None

    def code(self) -> Any:
        """Why it was refused, for programs: each API says it in a place of its own."""
        if self.status < 400 or not isinstance(self.data, dict):
            return None
        details = self.data.get("details")
        inner = details.get("code") if isinstance(details, dict) else None
        own = self.data.get("code")
        return own if isinstance(own, str) else inner or self.data.get("error") or self.data.get("reason")


def call(
    port: int,
    method: str,
    path: str,
    body: Any = None,
    token: str | None = None,
    headers: dict[str, str] | None = None,
) -> Reply:
    """Sends a request; a body of bytes as it is, any other as JSON. Status 0: no answer."""
    sent = {"content-type": "application/json", **(headers or {})}
    if token:
        sent["authorization"] = f"Bearer {token}"
    connection = http.client.HTTPConnection(HOST, port, timeout=70)
    try:
        is_ready = body is None or isinstance(body, bytes)
        connection.request(method, path, body if is_ready else json.dumps(body).encode(), sent)
        reply = connection.getresponse()
        raw = reply.read()
    except (OSError, http.client.HTTPException) as error:
        return Reply(0, {}, str(error))
    finally:
        connection.close()
    try:
        data = json.loads(raw) if raw else None
    except ValueError:
        data = raw.decode(errors="replace")
    cookies = reply.headers.get_all("set-cookie")
    return Reply(reply.status, {name.lower(): value for name, value in reply.getheaders()}, data, cookies)


def must(reply: Reply) -> Any:
    """The body of a response that has to be a success."""
    if not 200 <= reply.status < 300:
        raise Failure(f"status {reply.status}: {reply.data}")
    return reply.data


# A TCP port looks free until its node has started. The UDP port of that number reserves it, also against other processes.
RESERVATIONS: list[socket.socket] = []


def free_port() -> int:
    """One above those of other suites, and below those that the system gives to clients."""
    while True:
        port = random.randrange(31_000, 32_768)
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        RESERVATIONS.append(reservation)
        with socket.socket() as listener:
            try:
                reservation.bind((HOST, port))
                listener.bind((HOST, port))
            except OSError:
                continue
            return port


class Node:
    """A node whose data, key file and settings lie in `folder` under `name`. Ends with the `with` block."""

    def __init__(
        self,
        program: pathlib.Path,
        clock: Clock,
        folder: pathlib.Path,
        name: str,
        address: str,
        settings: dict[str, Any],
    ) -> None:
        self.program, self.clock, self.folder, self.port = program, clock, folder, free_port()
        self.log, self.toml = folder / f"{name}.log", folder / f"{name}.toml"
        # More environment variables of the node.
        self.variables: dict[str, str] = {}
        # `data` and `peer_advertise` are earlier names, which every release knows.
        values = {
            "data": str(folder / name),
            "key_file": str(folder / f"{name}.kek"),
            "http_listen": f"{HOST}:{self.port}",
            "peer_listen": f"{HOST}:{free_port()}",
            # How the other members know it. There are none, so nobody connects to it.
            "peer_advertise": address,
            **SETTINGS,
            **settings,
        }
        self.toml.write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in values.items()))

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [self.program, "start", "--config", self.toml],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=self.clock.environment() | self.variables,
                cwd=self.folder,
            )

    def wait_until_ready(self) -> None:
        end = time.monotonic() + 60
        while call(self.port, "GET", "/ready").status != 200:
            if self.process.poll() is not None or time.monotonic() > end:
                self.process.kill()
                raise Failure(f"the node does not get ready:\n{self.tail()}")
            time.sleep(0.05)

    def stop(self) -> None:
        self.process.terminate()
        try:
            status = self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise Failure(f"the node did not stop within 30 s:\n{self.tail()}") from None
        if status:
            raise Failure(f"the node stopped with status {status}:\n{self.tail()}")

    def __enter__(self) -> "Node":
        self.start()
        self.wait_until_ready()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def tail(self) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-8:])

    def run(self, *arguments: str | pathlib.Path) -> str:
        """What `conclave ARGUMENTS` prints for this node."""
        command = [self.program, *arguments, "--config", self.toml]
        done = subprocess.run(command, capture_output=True, text=True, env=self.clock.environment(), timeout=120)
        if done.returncode:
            raise Failure(f"conclave {' '.join(map(str, arguments))}: status {done.returncode}: {done.stderr.strip()}")
        return done.stdout

    def ask(self, *arguments: str | pathlib.Path) -> Any:
        """The same, as JSON."""
        return json.loads(self.run(*arguments, "--json"))
