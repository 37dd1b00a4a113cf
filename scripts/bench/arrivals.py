"""The mixed load at a fixed arrival rate (an open loop).

Requests are due at even intervals, whatever the nodes do, and latency counts from that time. So a stall shows in every
request that it delays. One thread writes prepared text to plain sockets, because it shares the cores with the nodes.
"""

import json
import random
import re
import secrets
import select
import socket
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

import seed
from processes import Failed

# Further requests wait here, and their latency counts the wait. `select` takes file descriptors below 1,024.
MAX_IN_FLIGHT = 250
PATIENCE_S = 30
LENGTH = re.compile(rb"content-length: (\d+)")
# kind: the status and a text of a correct response
EXPECTED = {
    "check": (b"200", b'"allowed":true'),
    "introspection": (b"200", b'"active":true'),
    "refresh": (b"200", b'"refresh_token"'),
    "sign-in": (b"200", b'"refresh_token"'),
    "write": (b"201", b""),
}


@dataclass
class Request:
    kind: str
    due: float
    node: int
    received: bytes = b""


@dataclass
class Outcome:
    # The latencies by kind, also of errors.
    micros: dict[str, list[int]]
    # By kind and status.
    errors: Counter[str] = field(default_factory=Counter)
    seconds: float = 0
    # The share of a core that the generator has used.
    own_share: float = 0


class Arrivals:
    def __init__(self, load: Any, kinds: list[str]) -> None:
        """Repeats `kinds` with the logins and sessions of a `mixed.Load`, on the nodes that its cluster has now."""
        self.load, self.kinds = load, kinds
        self.hosts = [urlsplit(node.url).netloc for node in load.cluster.nodes]
        self.turns: Counter[str] = Counter()
        self.idle: list[list[socket.socket]] = [[] for _ in self.hosts]
        self.in_flight: dict[socket.socket, Request] = {}

    def run(self, rate: float, is_over: Callable[[float], bool]) -> Outcome:
        """Sends `rate` requests a second, until `is_over` for the second in which the next is due."""
        outcome = Outcome({kind: [] for kind in self.kinds})
        begun, cpu_before, sent = time.perf_counter(), time.thread_time(), 0

        while (has_next := not is_over(sent / rate)) or self.in_flight:
            due = begun + sent / rate
            may_send = has_next and len(self.in_flight) < MAX_IN_FLIGHT
            wait = max(0, due - time.perf_counter()) if may_send else PATIENCE_S
            readable = select.select(self.in_flight, [], [], wait)[0]
            if not readable and not may_send:
                raise Failed(f"no response for {PATIENCE_S} s")

            for connection in readable:
                self.receive(connection, outcome)
            if may_send and time.perf_counter() >= due:
                self.send(self.kinds[sent % len(self.kinds)], due)
                sent += 1

        for connections in self.idle:
            while connections:
                connections.pop().close()
        outcome.seconds = sent / rate
        outcome.own_share = (time.thread_time() - cpu_before) / (time.perf_counter() - begun)
        return outcome

    def send(self, kind: str, due: float) -> None:
        # Each kind takes its own turns. Otherwise one node could get all sign-ins.
        self.turns[kind] += 1
        node = self.turns[kind] % len(self.hosts)
        connection = self.take_connection(node)

        line, token, body = self.compose(kind)
        authorization = f"authorization: Bearer {token}\r\n" if token else ""
        content = f"content-type: application/json\r\ncontent-length: {len(body)}\r\n" if body else ""
        connection.sendall(
            f"{line} HTTP/1.1\r\nhost: {self.hosts[node]}\r\n{authorization}{content}\r\n{body}".encode()
        )
        self.in_flight[connection] = Request(kind, due, node)

    def take_connection(self, node: int) -> socket.socket:
        """The one that has been idle longest, so that the node closes none for being idle."""
        if self.idle[node]:
            return self.idle[node].pop(0)
        host, _, port = self.hosts[node].partition(":")
        return socket.create_connection((host, int(port)))

    def compose(self, kind: str) -> tuple[str, str, str]:
        """Method and path, token, and body."""
        sessions = self.load.sessions
        if kind == "sign-in":
            return f"POST {self.load.path}", "", random.choice(self.load.logins)
        if not sessions:
            raise Failed("all sessions are being refreshed")

        place = random.randrange(len(sessions))
        account, access, refresh = sessions[place].split()
        base, admin = f"/v1/accounts/{account}", self.load.admin or access
        if kind == "check":
            return f"GET {base}/check?permission={seed.PERMISSION}", access, ""
        if kind == "introspection":
            return f"POST {base}/tokens/introspect", admin, f'{{"token":"{access}"}}'
        if kind == "write":
            return f"POST {base}/roles", admin, f'{{"name":"r-{secrets.token_hex(8)}","permissions":["p:read"]}}'

        # A second use of a refresh token ends its session. So the session returns only with the response.
        del sessions[place]
        return f"POST {base}/tokens/refresh", "", f'{{"refresh_token":"{refresh}"}}'

    def receive(self, connection: socket.socket, outcome: Outcome) -> None:
        request = self.in_flight[connection]
        try:
            chunk = connection.recv(65536)
        except ConnectionError:
            chunk = b""
        request.received += chunk
        head, _, body = request.received.partition(b"\r\n\r\n")
        length = LENGTH.search(head)
        if chunk and not (length and len(body) >= int(length[1])):
            return

        outcome.micros[request.kind].append(int(1e6 * (time.perf_counter() - request.due)))
        del self.in_flight[connection]
        if chunk:
            self.idle[request.node].append(connection)
        else:
            connection.close()

        status, text = EXPECTED[request.kind]
        if head[9:12] != status or text not in body:
            outcome.errors[f"{request.kind} {head[9:12].decode() or 'no response'}"] += 1
        elif request.kind in ("refresh", "sign-in"):
            tokens = json.loads(body)
            self.load.sessions.append(f"{tokens['account']} {tokens['access_token']} {tokens['refresh_token']}")
