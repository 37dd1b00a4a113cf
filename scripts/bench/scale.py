"""The largest clusters that the manual promises, each beside a small one of the same shape, under the mixed load.

The load has one write in 37 requests, and cheap password hashes.
"""

import math
import os
import time
from collections.abc import Callable
from typing import Any

import fill
import seed
from figures import Figures, disk_by_directory, disk_mb, restart, settle, shares
from load import ratio, rounds
from mixed import MIX, Load, describe
from processes import Failed, peak_mb, rss_mb, say

from cluster import CHEAP, Cluster

USERS = int(os.environ.get("USERS", "10000000"))
# `growth` takes a list.
ACCOUNTS = int(os.environ.get("ACCOUNTS", "100000").split(",")[-1])
# More than the 10,000 accounts whose keys a node caches.
SESSIONS = int(os.environ.get("SESSIONS", "12000"))
FILL_S = float(os.environ.get("FILL_S", "inf"))
IDLE_S = float(os.environ.get("IDLE_S", "30"))
SMALL_USERS, SMALL_ACCOUNTS = 1_000, 100
# Users who have a role, and sign in.
ACTIVE = 100_000
WITH_WRITES = {**MIX, "write": 1}
# After ten million users, audit records move to files for minutes, and a snapshot follows.
SETTLE_S = 600


def with_users(cluster: Any, count: int, limit_s: float) -> tuple[int, Load]:
    url = cluster.leader().url
    account = seed.account(url)
    made, names = fill.users(url, account, count, CHEAP, ACTIVE, limit_s)
    return made, Load.of_users(cluster, account, names)


def with_accounts(cluster: Any, count: int, limit_s: float) -> tuple[int, Load]:
    made = fill.accounts(cluster.leader().url, count, limit_s)
    fill.openid_keys(cluster.leader().url, math.ceil(made / 100))
    return made, Load(cluster, "/v1/sign-in", [fill.root(number) for number in range(made)])


def idle(figures: Figures, small: Any, large: Any) -> None:
    """Of the busiest node, which is usually the leader."""
    settle(large.pids, SETTLE_S, IDLE_S / 6)
    used = shares(small.pids + large.pids, IDLE_S)
    figures.add("idle node, small cluster", 100 * max(used[: len(small.pids)]), "% of a core")
    figures.add("idle node", 100 * max(used[len(small.pids) :]), "% of a core", at_most=3)


def compare(figures: Figures, loads: dict[str, Load]) -> None:
    def turn(size: str) -> Callable[[], dict[str, Any]]:
        def run() -> dict[str, Any]:
            seen = loads[size].run(WITH_WRITES)
            say(f"  {size}: {describe(seen)}")
            return seen

        return run

    seen = rounds({size: turn(size) for size in loads})
    for kind in ("all", *WITH_WRITES):
        small, large = ([each[kind] for each in seen[size]] for size in ("small", "large"))
        figures.table.add(f"{kind}, small cluster", small)
        aim = {"at_most": 1.3} if kind in ("check", "sign-in", "write") else {}
        figures.add(f"{kind}: p99 to the small cluster's", ratio(large, small, "p99_ms"), "x", large, **aim)
    figures.add("errors", sum(load.errors.total() for load in loads.values()), "", at_most=0)


def measure(
    bench: Any, what: str, nodes: int, sizes: tuple[int, int], filled: Callable[[Any, int, float], tuple[int, Load]]
) -> None:
    figures = Figures(
        f"scale_{what}",
        f"{nodes} node{'s' * (nodes > 1)} with {sizes[1]:,} {what}, in turns with a cluster of {sizes[0]:,}; the mixed "
        "load with one write in 37 requests, and cheap password hashes",
    )
    with Cluster(bench, bench.port, nodes, **CHEAP) as small, Cluster(bench, bench.port + 10, nodes, **CHEAP) as large:
        loads = {"small": filled(small, sizes[0], math.inf)[1]}
        begun = time.monotonic()
        made, loads["large"] = filled(large, sizes[1], FILL_S)
        figures.add("time to fill", time.monotonic() - begun, "s")
        figures.add(what, made, "", at_least=sizes[1])
        figures.add("peak memory while filling", peak_mb(large.pids), "MB")
        idle(figures, small, large)
        figures.add("memory", max(map(rss_mb, large.pids)), "MB")
        figures.add("disk", disk_mb(large.nodes[0].data), "MB")
        say(f"  {disk_by_directory(large.nodes[0].data)}")
        # Before the load, which changes little of it and takes long.
        node = (large.followers() or large.nodes)[0]
        figures.add("from start to ready", restart(node), "s", at_most=45)
        figures.add("memory after the start", rss_mb(node.pid), "MB")
        # A node caches keys for each account, so only many accounts need many sessions.
        sessions = min(SESSIONS, made) if what == "accounts" else min(SESSIONS, SMALL_USERS)
        for load in loads.values():
            load.open_sessions(sessions)
        compare(figures, loads)
    figures.table.finish()
    if any(load.errors for load in loads.values()):
        raise Failed("there were unexpected responses")


def users(bench: Any) -> None:
    measure(bench, "users", 1, (SMALL_USERS, USERS), with_users)


def accounts(bench: Any) -> None:
    measure(bench, "accounts", 3, (SMALL_ACCOUNTS, ACCOUNTS), with_accounts)


def scale(bench: Any) -> None:
    users(bench)
    accounts(bench)
