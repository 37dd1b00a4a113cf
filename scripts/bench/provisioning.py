"""How soon an application learns that a user is disabled: when nothing else is sent, and during a first sync.

Also what a rate limit adds to that delay, and to the requests of a first sync.

Each disabled user is a random one whom the application already has. The idle application has 200 of the account's
users, and the first sync sends all users and their group.
"""

import math
import os
import random
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import fill
import seed
from figures import Figures, settle
from processes import Failed, end, start, until
from revocation import at

from cluster import CHEAP, Cluster, ask, expect

USERS = int(os.environ.get("USERS", "100000"))
SYNC_S = float(os.environ.get("SYNC_S", "90"))
# The idle application has these teams, and half of their users leave.
IDLE_TEAMS = 10
IDLE_USERS = IDLE_TEAMS * fill.TEAM_SIZE
PAUSE_S = 0.1
AIM_MS = 2000
SETTLE_S = 15
ABOVE = 60

LIMITED_USERS = int(os.environ.get("LIMITED_USERS", "1000"))
LIMIT_PER_S = 5
# With its group and the reads that verify it, a leaver costs five requests. This leaves half of the limit to the sync.
LIMITED_PAUSE_S = 2
AIM_REQUEST_RATIO = 1.2


class Application:
    """A client with provisioning, and the server that it names."""

    def __init__(self, node: Any, account: Any, url: str) -> None:
        self.node, self.account, self.url = node, account, url

    def send(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return expect(status, self.node.url, method, self.account.base + path, self.account.root, body)

    def read_progress(self) -> Any:
        return expect(200, self.url, "GET", "/progress")

    def disable_users(self, is_over: Callable[[int], bool], pause_s: float = PAUSE_S) -> dict[str, float]:
        """Disables random users whom the application has, until `is_over` accepts their number. Returns when."""
        disabled_at: dict[str, float] = {}
        while not disabled_at or not is_over(len(disabled_at)):
            user = self.read_progress()["any_user"]
            if user not in disabled_at:
                disabled_at[user] = time.monotonic()
                self.send(200, "POST", f"/users/{user}/disable")
            # A fixed pause would always meet the same moment of a rate limit's window.
            time.sleep(pause_s * random.uniform(0.5, 1.5))
        return disabled_at

    def measure_delays_ms(self, disabled_at: dict[str, float]) -> list[float]:
        until("all deactivations", lambda: disabled_at.keys() <= self.read_arrivals().keys(), 120, PAUSE_S)
        arrived_at = self.read_arrivals()
        return [1000 * (arrived_at[user] - begun) for user, begun in disabled_at.items()]

    def read_arrivals(self) -> dict[str, float]:
        return expect(200, self.url, "GET", "/deactivations")


@contextmanager
def provision(
    bench: Any, node: Any, account: Any, client: str, groups: list[str], per_second: float = math.inf
) -> Iterator[Application]:
    """Starts an empty server, and provisions it with these groups and their users."""
    port = bench.port + ABOVE
    command = [sys.executable, Path(__file__).with_name("scim_application.py"), port, per_second]
    server = start(command, bench.work / f"{client}.log")
    application = Application(node, account, f"http://127.0.0.1:{port}")
    try:
        until("the application", lambda: ask(application.url, "GET", "/progress")[0] == 200)
        settings = {"redirect_uris": ["https://app.example.com/callback"], "access": {"groups": groups}}
        application.send(201, "POST", "/clients", {"id": client, "name": client, **settings})

        path = f"/clients/{client}/provisioning"
        application.send(200, "PUT", path, {"url": application.url, "token": "bench", "state": "active", "groups": groups})
        yield application
        application.send(200, "PATCH", path, {"state": "paused"})
    finally:
        end(server)


def report(figures: Figures, label: str, times_ms: list[float]) -> None:
    figures.add(f"{label}: p50", at(times_ms, 0.5), "ms")
    figures.add(f"{label}: p99", at(times_ms, 0.99), "ms", (), f"{len(times_ms)} users", at_most=AIM_MS)


def measure_idle(application: Application, figures: Figures) -> None:
    until("the users of the teams", lambda: application.read_progress()["users"] >= IDLE_USERS, 120, PAUSE_S)
    settle(application.node.cluster.pids, SETTLE_S)
    disabled_at = application.disable_users(lambda count: count >= IDLE_USERS // 2)
    report(figures, "idle", application.measure_delays_ms(disabled_at))


def measure_first_sync(application: Application, figures: Figures) -> None:
    begun = time.monotonic()
    # Those who left the idle application are not sent.
    wanted = USERS - IDLE_USERS // 2

    def is_over(_: int) -> bool:
        return application.read_progress()["users"] >= wanted or time.monotonic() - begun > SYNC_S

    until("the first user", lambda: application.read_progress()["users"], 120)
    disabled_at = application.disable_users(is_over)
    sent, seconds = application.read_progress()["users"], time.monotonic() - begun

    report(figures, "during a first sync", application.measure_delays_ms(disabled_at))
    figures.add("first sync", sent / seconds, "users/s", (), f"{sent:,} of {wanted:,} users in {seconds:.0f} s")


def count_requests(application: Application, figures: Figures, label: str) -> int:
    """Those of a whole first sync, in which nobody leaves."""
    begun = time.monotonic()
    until("the first user", lambda: application.read_progress()["users"], 120, PAUSE_S)
    until("all members", lambda: application.read_progress()["members"] >= LIMITED_USERS, 120 + LIMITED_USERS, PAUSE_S)
    seconds = time.monotonic() - begun

    # Any reads that follow the last write count too.
    before = None
    while (progress := application.read_progress())["requests"] != before:
        before = progress["requests"]
        time.sleep(3)

    note = f"{LIMITED_USERS:,} users in {seconds:.0f} s; {progress['rejected']:.0f} requests got 429"
    figures.add(f"{label}: first sync", progress["requests"], "requests", (), note)
    return progress["requests"]


def measure_rate_limit(bench: Any, node: Any, figures: Figures) -> None:
    account = create_company(node, LIMITED_USERS)
    with provision(bench, node, account, "unlimited", ["all"]) as application:
        unlimited = count_requests(application, figures, "without a rate limit")
    with provision(bench, node, account, "limited", ["all"], LIMIT_PER_S) as application:
        limited = count_requests(application, figures, "under a rate limit")
    figures.add("requests with a rate limit against without", limited / unlimited, "×", at_most=AIM_REQUEST_RATIO)

    account = create_company(node, LIMITED_USERS)
    with provision(bench, node, account, "leavers", ["all"], LIMIT_PER_S) as application:
        until("the first user", lambda: application.read_progress()["users"], 120, PAUSE_S)
        disabled_at = application.disable_users(lambda count: count >= LIMITED_USERS // 10, LIMITED_PAUSE_S)
        report(figures, "during a first sync under a rate limit", application.measure_delays_ms(disabled_at))


def create_company(node: Any, users: int) -> Any:
    account = seed.account(node.url)
    expect(201, node.url, "POST", f"{account.base}/roles", account.root, {"name": "employee"})
    fill.employees(node.url, account, users)
    return account


def provisioning(bench: Any) -> None:
    if USERS < IDLE_USERS:
        raise Failed(f"USERS must be at least {IDLE_USERS}")
    figures = Figures("provisioning", f"from disabling a user to the SCIM request, among {USERS:,} users; three nodes")
    with Cluster(bench, bench.port, CONCLAVE_OUTBOUND_ALLOW="127.0.0.1", **CHEAP) as cluster:
        leader = cluster.leader()
        account = create_company(leader, USERS)

        with provision(bench, leader, account, "teams", [f"team-{number}" for number in range(IDLE_TEAMS)]) as teams:
            measure_idle(teams, figures)
        with provision(bench, leader, account, "everybody", ["all"]) as everybody:
            measure_first_sync(everybody, figures)
        if LIMITED_USERS:
            measure_rate_limit(bench, leader, figures)
    figures.table.finish()
