"""Pages of the console with many users, beside those with few, in turns; and a node with many event feeds open."""

import contextlib
import functools
import gzip
import html
import math
import os
import random
import re
import resource
import secrets
import select
import socket
import statistics
import time
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import urlsplit

import seed
from cluster import CHEAP, Cluster, ask, expect
from growth import ABOVE, Side, slower
from idle import MANY, SETTLED_S
from load import Ask, Saw, median, rounds, wrk
from openid import Provider, send
from processes import Failed, rss_mb, say, until
from storm import OTHERS, checks_of_others
from table import Table

FEW = 1_000
CONNECTIONS = 2
# Users on a page of the list.
PAGE = 50
SAMPLE = 200
FEEDS = int(os.environ.get("FEEDS", "10000"))
# A user has so many feeds on a node at most.
OF_ONE = 20
# Feeds that are opened at once: fewer than connections can wait to be accepted.
AT_ONCE = 500
# Changes in each round that all feeds have to tell.
CHANGES = 5
PATIENCE_S = 30
# Each feed has a connection, and all come from one address.
ROOM = {
    "CONCLAVE_MAX_FEEDS": str(FEEDS),
    "CONCLAVE_MAX_CONNECTIONS": str(FEEDS + 1_000),
    "CONCLAVE_MAX_CONNECTIONS_PER_ADDRESS": str(FEEDS + 1_000),
}


def allow(url: str, account: seed.Account, permission: str, names: Sequence[str]) -> None:
    """Gives these users a role with a permission."""
    role = {"name": "allowed", "permissions": [permission]}
    expect(201, url, "POST", f"{account.base}/roles", account.root, role)
    actions = [{"action": "assign_role", "principal": f"users/{name}", "role": role["name"]} for name in names]
    for at in range(0, len(actions), seed.BATCH):
        part = {"actions": actions[at : at + seed.BATCH]}
        expect(200, url, "POST", f"{account.base}/transactions", account.root, part)


class Site(Side):
    """One of the two clusters: an account with so many users, and the browser of an administrator."""

    def __init__(self, cluster: Cluster, size: int) -> None:
        super().__init__(cluster)
        self.add_users(size)
        allow(self.lead.url, self.account, "iam:*", ["dev"])
        browser = Provider(self.lead.url, self.account, f"/oidc/{self.account.id}")
        browser.sign_in()
        self.headers = {"cookie": browser.cookie}
        self.path = f"/console/{self.account.id}"

    def read(self, path: str) -> str:
        return send(self.lead.url, "GET", path, **self.headers)[1].decode()

    def page(self, path: str, text: str, count: int = 1) -> Ask:
        """Asks for a page that has the text so many times."""
        return Ask("GET", path, lambda page: page.count(text.encode()) == count, self.headers)

    def each(self, bench: Any, path: str, lines: Sequence[str], text: str) -> Ask:
        """Asks for one page after the other. The first one has the text."""
        file = bench.work / f"lines-{self.cluster.port}-{secrets.token_hex(4)}"
        file.write_text("\n".join(lines))
        return Ask(
            "GET", path, lambda page: text.encode() in page, self.headers, lines=file, cycle=True, spare=list(lines[:1])
        )

    def asks(self, bench: Any) -> dict[str, Ask]:
        users = f"{self.path}/users"
        following = re.search(r'href="([^"]+)"[^>]*>Next<', self.read(users))
        if not following:
            raise Failed(f"{users} has no second page")
        numbers = random.sample(range(self.size // 10, self.size), SAMPLE)
        # Without the beginning and the end of the name. Some twenty users have each in their names, in both accounts.
        parts = [str(number)[:-1] for number in numbers]
        api, root = f"{self.account.base}/users", self.account.root
        ids = [expect(200, self.lead.url, "GET", f"{api}/u-{number}", root)["id"] for number in numbers]
        return {
            "list of users": self.page(users, 'name="user"', PAGE),
            "its second page": self.page(html.unescape(following[1]), 'name="user"', PAGE),
            "page of a user": self.each(bench, f"{users}/{{line}}", ids, f"u-{numbers[0]}<"),
            "overview": self.page(self.path, "<h1>Overview<"),
            "list by a part of a name": self.each(bench, f"{users}?q={{line}}", parts, f"u-{parts[0]}<"),
            "search": self.each(bench, f"{self.path}/search?q={{line}}", parts, f"u-{parts[0]}<"),
        }

    def load(self, ask: Ask) -> Saw:
        return wrk(self.lead.url, ask, CONNECTIONS, pids=[self.lead.pid])


STEADY = ("list of users", "page of a user")
SEARCHES = ("list by a part of a name", "search")


def pages(bench: Any, table: Table, few: Site, many: Site) -> None:
    asks, slowest = many.asks(bench), {"p50": 0.0, "p99": 0.0, "search": 0.0}
    for label, ask_few in few.asks(bench).items():
        seen = rounds({
            "few": functools.partial(few.load, ask_few),
            "many": functools.partial(many.load, asks[label]),
        })  # fmt: skip
        table.add(f"{label}, {few.size:,} users", seen["few"])
        table.add(
            f"{label}, {many.size:,} users: p99",
            seen["many"],
            slower(seen["few"], seen["many"]),
            at_most=1.3 if label in STEADY else None,
        )
        for saws in seen.values():
            if label in SEARCHES:
                slowest["search"] = max(slowest["search"], median(saws, "p99_ms"))
            else:
                slowest["p50"] = max(slowest["p50"], median(saws, "p50_ms"))
                slowest["p99"] = max(slowest["p99"], median(saws, "p99_ms"))
    table.add("slowest page: p50", ratio=slowest["p50"], at_most=20, unit="ms")
    table.add("slowest page: p99", ratio=slowest["p99"], at_most=50, unit="ms")
    table.add("slowest search: p99", ratio=slowest["search"], at_most=100, unit="ms")


def sizes(table: Table, site: Site) -> None:
    """What a browser gets that has nothing yet, compressed as it travels."""
    page = site.read(f"{site.path}/users")
    linked = re.findall(r'<(?:link|script|img)\b[^>]* (?:href|src)="([^"]+)"', page)
    table.add(f"list of {PAGE} users", ratio=len(gzip.compress(page.encode())) / 1000, at_most=15, unit="KB")
    for label, ending, most in (("style sheet", ".css", 8), ("script", ".js", 6)):
        files = [send(site.lead.url, "GET", file)[1] for file in linked if file.endswith(ending)]
        if not files:
            raise Failed(f"the list of users has no {label}")
        table.add(label, ratio=sum(len(gzip.compress(file)) for file in files) / 1024, at_most=most, unit="KB")
    table.add("requests for a page", ratio=1 + len(linked), at_most=3, unit="")


class Feeds:
    """Event feeds of an account at one node, each on a connection of its own."""

    def __init__(self, url: str, account: seed.Account, tokens: Sequence[str]) -> None:
        self.url, self.account = url, account
        self.ready = select.epoll()
        self.open: dict[int, socket.socket] = {}
        try:
            for at in range(0, len(tokens), AT_ONCE):
                # What each feed begins with.
                self.hear(b"retry: ", [self.connect(token) for token in tokens[at : at + AT_ONCE]])
        except (OSError, Failed) as error:
            count = len(self.open)
            self.close()
            raise Failed(f"not all feeds can be opened; there were {count:,} connections: {error}") from error

    def connect(self, token: str) -> int:
        place = urlsplit(self.url)
        connection = socket.create_connection((place.hostname, place.port), 10)
        self.open[connection.fileno()] = connection
        head = f"GET {self.account.base}/events HTTP/1.1\r\nhost: {place.netloc}\r\n"
        connection.sendall(f"{head}authorization: Bearer {token}\r\n\r\n".encode())
        connection.setblocking(False)
        self.ready.register(connection, select.EPOLLIN)
        return connection.fileno()

    def hear(self, text: bytes, feeds: Iterable[int]) -> None:
        """Reads until each of these has told the text."""
        heard = dict.fromkeys(feeds, b"")
        end = time.monotonic() + PATIENCE_S
        while heard:
            if time.monotonic() > end:
                told = next(iter(heard.values()))[:300]
                raise Failed(f"{len(heard):,} feeds do not tell {text!r}; one of them told {told!r}")
            for number, _ in self.ready.poll(1):
                part = self.open[number].recv(65_536)
                if not part:
                    raise Failed(f"a feed has ended after {heard.get(number, b'')[:300]!r}")
                if number in heard:
                    heard[number] += part
                    if text in heard[number]:
                        del heard[number]

    def tell(self) -> float:
        """Milliseconds from the request for a change until all feeds have told of it."""
        role = f"told-{secrets.token_hex(4)}"
        begun = time.perf_counter()
        body = {"name": role, "permissions": []}
        expect(201, self.url, "POST", f"{self.account.base}/roles", self.account.root, body)
        self.hear(role.encode(), self.open)
        return 1000 * (time.perf_counter() - begun)

    def close(self) -> None:
        self.ready.close()
        for connection in self.open.values():
            connection.close()


def connections(url: str) -> int:
    """How many the node has open."""
    found = re.search(rb"^http_connections (\d+)$", ask(url, "GET", "/metrics")[1], re.MULTILINE)
    if not found:
        raise Failed(f"{url}/metrics does not say how many connections are open")
    return int(found[1])


def feeds(table: Table, cluster: Cluster) -> None:
    node = cluster.leader()
    account = seed.account(node.url)
    listeners = [f"u-{number}" for number in range(math.ceil(FEEDS / OF_ONE))]
    seed.users(node.url, account.id, account.root, len(listeners))
    allow(node.url, account, "iam:audit:read", listeners)
    with ThreadPoolExecutor(8) as pool:
        tokens = list(pool.map(functools.partial(seed.sign_in, node.url, account.id), listeners))
    checks = checks_of_others(account)
    without_mb: list[float] = []
    with_mb: list[float] = []
    told_ms: list[float] = []

    def load() -> Saw:
        return wrk(node.url, checks, OTHERS, pids=[node.pid])

    def alone() -> Saw:
        saw = load()
        without_mb.append(rss_mb(node.pid))
        return saw

    def beside_feeds() -> Saw:
        with contextlib.closing(Feeds(node.url, account, (tokens * OF_ONE)[:FEEDS])) as open_feeds:
            told_ms.extend(open_feeds.tell() for _ in range(CHANGES))
            saw = load()
            with_mb.append(rss_mb(node.pid))
        until("the end of all feeds", lambda: connections(node.url) < OF_ONE)
        return saw

    seen = rounds({"alone": alone, "beside feeds": beside_feeds})
    # Later rounds begin with memory that the node has kept from the feeds before.
    each = 1024 * (statistics.median(with_mb) - without_mb[0]) / FEEDS
    table.add("checks, no feeds", seen["alone"])
    table.add(f"checks, {FEEDS:,} feeds: p99", seen["beside feeds"], slower(seen["alone"], seen["beside feeds"]))
    table.add("memory of each feed, with its connection", ratio=each, unit="KB")
    spread = [min(told_ms), max(told_ms)]
    table.add("until all feeds have an event", ratio=statistics.median(told_ms), unit="ms", spread_of=spread)


def console(bench: Any) -> None:
    table = Table(
        "console",
        f"pages of the console, until they are whole, on {CONNECTIONS} connections to the leader of three nodes; the "
        f"ratio compares the p99 with that in an account of {FEW:,} users. Before that, permission checks on {OTHERS} "
        f"connections, without and with {FEEDS:,} event feeds on the same node",
    )
    # As the nodes do themselves.
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with Cluster(bench, bench.port, **CHEAP, **ROOM) as one:
        # As long as no other cluster needs the processors.
        feeds(table, one)
        few = Site(one, FEW)
        with Cluster(bench, bench.port + ABOVE, **CHEAP) as other:
            begun = time.monotonic()
            many = Site(other, MANY)
            say(f"  {MANY:,} users, after {time.monotonic() - begun:.0f} s")
            time.sleep(SETTLED_S)
            pages(bench, table, few, many)
            sizes(table, many)
    table.finish()
