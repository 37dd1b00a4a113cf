"""Imports of users with bcrypt hashes, and the requests of others meanwhile."""

import dataclasses
import json
import os
import secrets
import time
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any

import seed
import storm
import writes
from figures import Figures
from load import SPAN, Ask, Saw, bearer, wrk
from processes import Failed, cpu_seconds, forget_peaks, peak_mb, rss_mb, say, until

from cluster import Cluster, expect

MANY = int(os.environ.get("USERS", "1000000"))
FEW = MANY // 10
# Of seed.PASSWORD.
BCRYPT = "$2b$10$abcdefghijklmnopqrstuupIrJGZZU7uEnlF7rRF8Rdd3DgfvK.zu"
CONNECTIONS = 64
# The allocator returns freed memory after ten seconds.
SETTLE_S = 20
TEAM = 20
POLL_S = 0.1


def table_of(count: int) -> bytes:
    rows = (f"u{number}@example.com,First{number},Last{number},team-{number % 100},{BCRYPT}\n" for number in range(count))
    return ("email,first_name,last_name,groups,password_hash\n" + "".join(rows)).encode()


def company_of(count: int, has_ids: bool) -> bytes:
    """Each user has one role, and is in the group of all and in a team. The addresses are in no order."""
    rows = (f"{uuid.uuid4() if has_ids else ''},u{number * 2_654_435_761 % 2**32:08x}@example.com,First{number},"
            f"Last{number},all;team-{number // TEAM},staff,{BCRYPT}\n" for number in range(count))
    return ("id,email,first_name,last_name,groups,roles,password_hash\n" + "".join(rows)).encode()


class Import:
    """An import into a new account. It has started when this is created."""

    def __init__(self, url: str, count: int, query: str = "", table: bytes | None = None) -> None:
        self.url, self.count, self.account = url, count, seed.account(url)
        request = urllib.request.Request(f"{url}{self.account.base}/imports?{query}", table or table_of(count),
                                         bearer(self.account.root, content_type="text/csv"))
        self.begun = time.monotonic()
        with urllib.request.urlopen(request, timeout=300) as response:
            self.path = f"{self.account.base}/imports/{json.load(response)['id']}"

    def state(self) -> Any:
        return expect(200, self.url, "GET", self.path, self.account.root)

    def seconds(self) -> float:
        """Waits for the end. The time includes the upload."""
        until("the end of the import", lambda: self.state()["state"] != "running", 850, 0.1)
        took, state = time.monotonic() - self.begun, self.state()
        if (state["state"], state["created"]) != ("finished", self.count):
            raise Failed(f"the import has ended with {state}")
        return took


def single_users(account: Any) -> Ask:
    name = f"s-{secrets.token_hex(4)}-"
    body = json.dumps({"email": name + "{n}@example.com", "passwordless": True})
    return Ask("POST", f"{account.base}/users", lambda user: bool(user["email"].startswith(name)),
               bearer(account.root, content_type="application/json"), body)


def others(url: str, account: Any) -> tuple[Saw, Saw]:
    """The checks and the writes of another account."""
    writing = writes.roles(account)
    writing.pause_ms = 20
    with ThreadPoolExecutor(2) as pool:
        checked = pool.submit(wrk, url, storm.checks_of_others(account), storm.OTHERS)
        written = pool.submit(wrk, url, writing, 2)
        return checked.result(), written.result()


def imports(bench: Any) -> None:
    figures = Figures("import", "imports of a CSV file with bcrypt hashes, sent to a follower of three nodes")
    with Cluster(bench, bench.port) as cluster:
        url = cluster.followers()[0].url
        figures.add(f"dry run of {FEW:,} users", Import(url, FEW, "dry_run=true").seconds(), "s")
        few = Import(url, FEW)
        few_s = few.seconds()
        seed.sign_in(url, few.account.id, f"u{FEW - 1}@example.com")
        figures.add(f"{FEW:,} users", few_s, "s", at_most=15 * FEW / 100_000)
        other = seed.account(url)
        with ThreadPoolExecutor(1) as pool:
            creating = pool.submit(wrk, cluster.leader().url, single_users(few.account), CONNECTIONS, SPAN + 1)
            under_writes = others(url, other)
        figures.add("users a second against single creates", FEW / few_s / creating.result().rate, "x", at_least=5)
    with Cluster(bench, bench.port + 10) as cluster:
        receiver, bystander = cluster.followers()
        other = seed.account(receiver.url)
        forget_peaks([receiver.pid])
        many = Import(receiver.url, MANY)
        under_import = others(receiver.url, other)
        if many.state()["state"] != "running":
            raise Failed("the import has ended before the measurement: raise USERS")
        many_s = many.seconds()
        figures.add(f"{MANY:,} users", many_s, "s")
        figures.add(f"time for each user against {FEW:,}", many_s / MANY / (few_s / FEW), "x", at_most=1)
        for what, now, base, aim in zip(("checks", "writes"), under_import, under_writes, (1.5, 2), strict=True):
            slower = (now.p99_ms or 0) / (base.p99_ms or 1)
            figures.add(f"p99 of others' {what} against that under single creates", slower, "x", [now], at_most=aim)
        figures.add("peak memory of the node with the file", peak_mb([receiver.pid]), "MB")
        time.sleep(SETTLE_S)
        figures.add("its memory afterwards", rss_mb(receiver.pid), "MB")
        figures.add("that against the other follower", rss_mb(receiver.pid) / rss_mb(bystander.pid), "x", at_most=1.2)
    figures.table.finish()


@dataclasses.dataclass
class Progress:
    """What was seen during an import."""

    # Each time with the number of created users.
    samples: list[tuple[float, int]] = dataclasses.field(default_factory=list)
    others_writes_ms: list[float] = dataclasses.field(default_factory=list)

    def rate(self, first: int, last: int) -> float:
        """Users a second, between the last sample before these users and the first one after them."""
        begun, before = max((sample for sample in self.samples if sample[1] <= first), default=self.samples[0])
        ended, after = min(sample for sample in self.samples if sample[1] >= last and sample[0] > begun)
        return (after - before) / (ended - begun)


def watch(running: Import, other: Any) -> Progress:
    """Until the import has ended. Another account creates a role between two looks."""
    progress = Progress()
    while True:
        state = running.state()
        progress.samples.append((time.monotonic(), state["created"]))
        if state["state"] != "running":
            return progress

        begun = time.monotonic()
        expect(201, running.url, "POST", f"{other.base}/roles", other.root, {"name": f"r{len(progress.samples)}"})
        progress.others_writes_ms.append((time.monotonic() - begun) * 1000)
        time.sleep(POLL_S)


def measure_company(bench: Any) -> dict[str, tuple[float, str]]:
    """The figures of one binary, each with its unit."""
    with Cluster(bench, bench.port, nodes=1) as cluster:
        node = cluster.nodes[0]
        other, table = seed.account(node.url), company_of(MANY, has_ids=False)
        empty_mb, cpu_before = rss_mb(node.pid), cpu_seconds([node.pid])
        forget_peaks([node.pid])

        running = Import(node.url, MANY, table=table)
        progress = watch(running, other)
        seconds, cpu = running.seconds(), cpu_seconds([node.pid]) - cpu_before

        peak = peak_mb([node.pid])
        time.sleep(SETTLE_S)
        resting = rss_mb(node.pid)
        user_bytes = (resting - empty_mb) * 2**20 / MANY

    with Cluster(bench, bench.port, nodes=1) as cluster:
        with_ids = Import(cluster.nodes[0].url, FEW, table=company_of(FEW, has_ids=True)).seconds()

    waits = sorted(progress.others_writes_ms) or [0.0]
    return {
        "users a second": (MANY / seconds, "/s"),
        "in the first tenth": (progress.rate(0, FEW), "/s"),
        "in the last tenth": (progress.rate(MANY - FEW, MANY), "/s"),
        "a tenth as many, with UUIDs in the file": (FEW / with_ids, "/s"),
        "CPU time per user": (cpu / MANY * 1e6, "µs"),
        "memory per user": (user_bytes, "bytes"),
        "peak memory": (peak, "MB"),
        "peak over resting memory": (peak / resting, "x"),
        "another account's write, median": (median(waits), "ms"),
        "another account's write, p99": (waits[len(waits) * 99 // 100], "ms"),
    }


def import_rate(bench: Any) -> None:
    figures = Figures("import_rate", f"an import of {MANY:,} users with two groups and a role each, on one node")
    ours = measure_company(bench)
    for label, (value, unit) in ours.items():
        aim = {"at_least": 15_000.0} if label == "users a second" else {}
        figures.add(label, value, unit, (), **aim)
    linearity = ours["in the last tenth"][0] / ours["in the first tenth"][0]
    figures.add("the last tenth against the first", linearity, "x", at_least=0.8)

    if old := os.environ.get("OLD"):
        theirs = measure_company(dataclasses.replace(bench, binary=Path(old).resolve()))
        for label, (value, unit) in theirs.items():
            figures.add(f"OLD: {label}", value, unit)
        for label in ("users a second", "memory per user"):
            figures.add(f"{label} against OLD", ours[label][0] / theirs[label][0], "x")
    else:
        say("  OLD names no earlier release to compare with")
    figures.table.finish()
