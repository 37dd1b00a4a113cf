"""Whether an idle node gives back the memory and disk space of a burst of writes, once their history has expired."""

import os
import time
from pathlib import Path
from typing import Any

import seed
from figures import Figures, disk_by_directory, disk_mb, restart
from idle import SETTLED_S
from load import Ask, bearer, wrk
from processes import Failed, rss_mb, say

from cluster import Cluster, expect

CHANGES = int(os.environ.get("CHANGES", "470000"))
REST_S = float(os.environ.get("REST_S", "600"))
CONNECTIONS = 128
ALLOWED_MB = 60
SLICE_S, PROGRESS_S = 2, 10


def two_days_ahead(binary: Path) -> dict[str, str]:
    """The environment for it. A single node accepts any clock when it starts."""
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if library is None:
        raise Failed("there is no libfaketime: install Debian's package faketime")
    with binary.open("rb") as file:
        if b"/ld-linux" not in file.read(4096):
            raise Failed("libfaketime requires a dynamically linked binary: set BIN to that of a release build with jemalloc")
    return {"LD_PRELOAD": str(library), "FAKETIME": "+2d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


def change(node: Any, account: Any) -> int:
    """Changes the description of one role at least `CHANGES` times, and returns how often."""
    headers = bearer(account.root, content_type="application/json")
    made, begun, reported = 0, time.monotonic(), time.monotonic()
    while made < CHANGES:
        ask = Ask("PATCH", f"{account.base}/roles/deployer", None, headers, f'{{"description":"{made}-{{n}}"}}')
        made += wrk(node.url, ask, CONNECTIONS, SLICE_S, sample=False).requests
        if time.monotonic() - reported >= PROGRESS_S:
            reported = time.monotonic()
            say(f"  {made:,} changes after {reported - begun:.0f} s: {rss_mb(node.pid):,.0f} MB")
    return made


def rest(node: Any, goal_mb: float, disk_goal_mb: float) -> float:
    """Seconds until the node's memory and disk are down to the goals, or `REST_S`."""
    begun, seconds = time.monotonic(), 0
    while (rss_mb(node.pid) > goal_mb or disk_mb(node.data) > disk_goal_mb) and time.monotonic() - begun < REST_S:
        time.sleep(1)
        seconds += 1
        if seconds % PROGRESS_S == 0:
            say(f"  idle for {seconds} s: {rss_mb(node.pid):,.0f} MB, disk {disk_mb(node.data):,.0f} MB")
    return time.monotonic() - begun


def burst(bench: Any) -> None:
    clock = two_days_ahead(bench.binary)
    figures = Figures(
        "burst", f"one node; {CHANGES:,} changes of one role with {CONNECTIONS} connections, then two days pass"
    )
    with Cluster(bench, bench.port, nodes=1) as cluster:
        node = cluster.nodes[0]

        def footprint(when: str) -> float:
            memory: float = rss_mb(node.pid)
            figures.add(f"memory {when}", memory, "MB")
            figures.add(f"disk {when}", disk_mb(node.data), "MB")
            say(f"    {disk_by_directory(node.data)}")
            return memory

        account = seed.account(node.url)
        # The memory of password hashes would count in the first figure, but not after the later starts.
        restart(node)
        time.sleep(SETTLED_S)
        before, disk_before = footprint("before"), disk_mb(node.data)
        figures.add("changes", change(node, account), "")
        footprint("after the burst")
        cluster.settings.update(clock)
        figures.add("start, two days later", restart(node), "s")
        # The token has expired, so the cluster's time has moved.
        expect(401, node.url, "GET", account.base, account.root)
        footprint("two days later")
        figures.add("idle for", rest(node, before + ALLOWED_MB, disk_before + ALLOWED_MB), "s")
        figures.add("memory above that before", footprint("after the rest") - before, "MB", at_most=ALLOWED_MB)
        figures.add("next start", restart(node), "s")
        time.sleep(SETTLED_S)
        footprint("after the next start")
    figures.table.finish()
