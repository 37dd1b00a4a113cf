"""A large node starts again, and a second node joins it under load.

During the join, another account sends the first node the mixed load, with one write in 37 requests. The users have
just been created, so the new node gets a snapshot and then a long log.
"""

import json
import os
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event
from typing import Any

import fill
import seed
from arrivals import Arrivals, Outcome
from earlier import find_earlier
from figures import Figures, disk_mb, settle
from mixed import CONNECTIONS, Load, cycle, summary
from processes import Failed, forget_peaks, peak_mb, rss_mb, say, until
from scale import SMALL_USERS, WITH_WRITES
from table import version

from cluster import CHEAP, Cluster, Node

USERS = int(os.environ.get("USERS", "3000000"))
RATE = float(os.environ.get("RATE", "300"))
# After filling, audit records move to files, and a snapshot follows.
SETTLE_S = 180
# The allocator returns freed memory after ten seconds.
REST_S = 12
# The load runs so long before the join, and after it.
MARGIN_S = 3
PATIENCE_S = 900


def fill_node(node: Any, figures: Figures) -> None:
    """Leaves the node stopped. FILLED keeps a copy of its data for later runs."""
    cluster = node.cluster
    # The data has the node's port.
    kept = (
        Path(os.environ["FILLED"], f"{version(cluster.binary)}-{USERS}-{cluster.port}")
        if "FILLED" in os.environ
        else None
    )
    if kept and kept.exists():
        node.end()
        config = node.config.read_text()
        shutil.rmtree(cluster.folder)
        shutil.copytree(kept, cluster.folder)
        node.config.write_text(config)
    else:
        begun = time.monotonic()
        fill.users(node.url, seed.account(node.url), USERS, CHEAP, SMALL_USERS)
        figures.add("time to fill", time.monotonic() - begun, "s")
        settle([node.pid], SETTLE_S)
        figures.add("memory after filling", rss_mb(node.pid), "MB")
        node.end()
        if kept:
            shutil.copytree(cluster.folder, kept.with_name("partial"))
            kept.with_name("partial").rename(kept)

    # Otherwise the disk would write the copy during the measurement.
    os.sync()
    figures.add("disk", disk_mb(node.data), "MB")


def measure_start(node: Any, figures: Figures, prefix: str) -> None:
    begun = time.monotonic()
    node.start()
    until("the node ready", node.is_ready, PATIENCE_S, 0.1)
    figures.add(f"{prefix}start", time.monotonic() - begun, "s")

    time.sleep(REST_S)
    peak, resting = peak_mb([node.pid]), rss_mb(node.pid)
    figures.add(f"{prefix}peak memory of the start", peak, "MB")
    figures.add(f"{prefix}memory {REST_S} s later", resting, "MB")
    figures.add(f"{prefix}peak over resting memory", peak / resting, "x")


def add_node(cluster: Any) -> Any:
    """Starts a second node, with default settings."""
    first, second = cluster.nodes[0], Node(cluster, 2)
    settings = {
        "data_dir": second.data,
        "key_file": cluster.folder / "node-2.kek",
        "http_listen": f"127.0.0.1:{cluster.port + 1}",
        "peer_listen": f"127.0.0.1:{cluster.port + 2}",
    }
    second.config.write_text("".join(f'{name} = "{value}"\n' for name, value in settings.items()))
    second.start("join", json.loads(first.operate("token", "create", "--json"))["token"])
    cluster.nodes.append(second)
    return second


def measure_join(cluster: Any, figures: Figures) -> Outcome:
    first = cluster.nodes[0]
    account = seed.account(first.url)
    load = Load.of_users(cluster, account, fill.users(first.url, account, SMALL_USERS, CHEAP, SMALL_USERS)[1])
    load.open_sessions(8 * CONNECTIONS)
    arrivals, over = Arrivals(load, cycle(WITH_WRITES)), Event()

    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(arrivals.run, RATE, lambda _: over.is_set())
        try:
            time.sleep(MARGIN_S)
            forget_peaks([first.pid])
            resting, begun = rss_mb(first.pid), time.monotonic()
            second = add_node(cluster)
            until("the new node ready", second.is_ready, PATIENCE_S, 0.2)
            until("the new node as a voter", lambda: first.members()["voters"] == 2, PATIENCE_S, 0.2)
            figures.add("join: until the node votes", time.monotonic() - begun, "s")
            time.sleep(MARGIN_S)
        finally:
            over.set()

    figures.add("join: memory of the leader before", resting, "MB")
    figures.add("join: peak memory of the leader", peak_mb([first.pid]), "MB")
    peak = peak_mb([second.pid])
    figures.add("join: peak memory of the new node", peak, "MB")
    figures.add("join: that over the leader's memory before", peak / resting, "x")
    return running.result()


def report_load(outcome: Outcome, figures: Figures) -> None:
    for kind, micros in outcome.micros.items():
        figures.add(f"join: longest {kind}", max(micros) / 1000, "ms", [summary(micros, outcome.seconds)])
    requests = sum(map(len, outcome.micros.values()))
    figures.add("join: errors", outcome.errors.total(), f"of {requests:,} requests", at_most=0)


def compare_digests(cluster: Any) -> None:
    def read_digests() -> set[str]:
        """Empty unless the nodes are at one revision."""
        states = [node.members() for node in cluster.nodes]
        return {state["digest"] for state in states} if len({state["revision"] for state in states}) == 1 else set()

    digests = until("both nodes at one revision", read_digests, every=0.2)
    if len(digests) > 1:
        raise Failed(f"the digests differ: {digests}")
    say("  the digests are equal")


def join(bench: Any) -> None:
    earlier = find_earlier(bench)
    figures = Figures(
        "join",
        f"a node with {USERS:,} users starts, and a second joins it; meanwhile {RATE:.0f} requests a second of the mixed "
        "load, with one write in 37 and cheap password hashes",
    )
    with Cluster(earlier or bench, bench.port, nodes=1, **CHEAP) as cluster:
        first = cluster.nodes[0]
        fill_node(first, figures)
        if earlier:
            measure_start(first, figures, "old: ")
            first.end()
            cluster.binary = bench.binary
        measure_start(first, figures, "")

        # Each start was an election.
        cluster.first_term = cluster.term()
        outcome = measure_join(cluster, figures)
        report_load(outcome, figures)
        compare_digests(cluster)
    figures.table.finish()
    if outcome.errors:
        raise Failed(f"unexpected responses: {dict(outcome.errors)}")
