"""Permission checks through nested groups, and among many role bindings."""

import dataclasses
import json
import os
import random
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import checks
import seed
from earlier import find_earlier
from load import Ask, Saw, bearer, ratio, rounds, together, wrk
from processes import rss_mb, say
from table import Table, version

from cluster import Cluster, expect

DEPTH = 5
FEW, MANY = 1_000, int(os.environ.get("BINDINGS", "1000000"))
# The bindings are spread over these groups, and the user is in every tenth.
GROUPS, JOINED_EVERY = 50, 10
SAMPLE = 10_000
MODES = ("bounded", "linearizable")


def answers(allowed: bool) -> Callable[[Any], bool]:
    return lambda body: bool(body == {"allowed": allowed})


class Side:
    """The leader of a cluster, with an account whose user `dev` has one role directly."""

    def __init__(self, cluster: Any) -> None:
        self.leader = cluster.leader()
        self.account = seed.account(self.leader.url)

    def write(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return expect(status, self.leader.url, method, self.account.base + path, self.account.root, body)

    def group(self, name: str, member: str | None) -> str:
        group = "groups/" + str(self.write(201, "POST", "/groups", {"name": name})["id"])
        if member:
            self.write(200, "PUT", f"/{group}/members/{member}")
        return group

    def user(self, name: str) -> Any:
        """The account, with a user without roles in the place of `dev`."""
        self.write(201, "POST", "/users", {"name": name, "password": seed.PASSWORD})
        return dataclasses.replace(self.account, dev=seed.sign_in(self.leader.url, self.account.id, name))

    def load(self, ask: Ask, connections: int = checks.CONNECTIONS) -> Saw:
        saw: Saw = wrk(self.leader.url, ask, connections, pids=[self.leader.pid])
        return saw


def groups(bench: Any) -> None:
    table = Table("groups", f"permission checks of a direct role, and through {DEPTH} nested groups; three nodes")
    with Cluster(bench, bench.port) as cluster:
        ours = Side(cluster)
        nested, member = ours.user("nested"), "users/nested"
        for depth in range(DEPTH):
            member = ours.group(f"level-{depth}", member)
        ours.write(201, "POST", "/bindings", {"principal": member, "role": "deployer", "on": "*"})
        for mode in MODES:
            seen = rounds({"direct": partial(ours.load, checks.asking(ours.account, mode)),
                           "nested": partial(ours.load, checks.asking(nested, mode))})
            table.add(f"direct, {mode}", seen["direct"])
            table.add(f"{DEPTH} groups, {mode}", seen["nested"], ratio(seen["nested"], seen["direct"]), at_least=0.7)
        if earlier := find_earlier(bench):
            against_old(earlier, ours, table)
        else:
            say("  OLD names no earlier release to compare with")
    table.finish()


def against_old(bench: Any, ours: Side, table: Table) -> None:
    """A denial is the expensive case without groups: only then are the user's groups looked up."""
    with Cluster(bench, bench.port + 10) as cluster:
        sides = {"old": Side(cluster), "ours": ours}
        for what, permission, allowed in (("allowed", seed.PERMISSION, True), ("denied", "orders:read", False)):
            seen = together({label: partial(side.load, Ask(
                "GET", f"{side.account.base}/check?permission={permission}", answers(allowed),
                bearer(side.account.dev, conclave_consistency="bounded"))) for label, side in sides.items()})
            table.add(f"{what}: {version(bench.binary)}", seen["old"])
            table.add(f"{what}: ours", seen["ours"], ratio(seen["ours"], seen["old"]), at_least=0.95)


def fill(side: Side, count: int, work: Path) -> Ask:
    """Binds a role on `count` records. Returns a check on a random one of those that the user may read."""
    side.write(201, "POST", "/roles", {"name": "reader", "permissions": ["record:read"]})
    account = side.user("reader")
    teams = [side.group(f"team-{number}", None if number % JOINED_EVERY else "users/reader")
             for number in range(GROUPS)]

    def bind(first: int) -> None:
        side.write(200, "POST", "/transactions", {"actions": [
            {"action": "create_binding", "principal": teams[number % GROUPS], "role": "reader", "on": f"record/{number}"}
            for number in range(first, min(first + seed.BATCH, count))]})

    with ThreadPoolExecutor(seed.WORKERS) as pool:
        list(pool.map(bind, range(0, count, seed.BATCH)))
    # Filling may outlast a token.
    token = seed.sign_in(side.leader.url, account.id, "reader")
    lines = work / f"records-{side.leader.pid}"
    lines.write_text("\n".join(str(random.randrange(0, count, JOINED_EVERY)) for _ in range(SAMPLE)))
    body = json.dumps({"permission": "record:read", "resource": {"type": "record", "id": "{line}"}})
    return Ask("POST", f"{account.base}/check", answers(True),
               bearer(token, content_type="application/json"), body, lines=lines, spare=["0"], cycle=True)


def bindings(bench: Any) -> None:
    table = Table("bindings", f"checks on a resource among {MANY:,} role bindings and among {FEW:,}; one node each")
    with Cluster(bench, bench.port, nodes=1) as few, Cluster(bench, bench.port + 10, nodes=1) as many:
        small, large = Side(few), Side(many)
        among_many, among_few = fill(large, MANY, bench.work), fill(small, FEW, bench.work)
        seen = rounds({"few": partial(small.load, among_few, 16), "many": partial(large.load, among_many, 16)})
        table.add("few bindings", seen["few"])
        table.add("many bindings: p99", seen["many"], ratio(seen["many"], seen["few"], "p99_ms"), at_most=1.3)
        if MANY > FEW:
            each = (rss_mb(large.leader.pid) - rss_mb(small.leader.pid)) * 1e6 / (MANY - FEW)
            table.add("memory of each binding, with its audit record", (), each, unit="bytes")
    table.finish()
