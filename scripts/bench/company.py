"""Whether a request grows with the company, and whether one account stalls another.

One node has a small and a large account. All their users have one role, and are in one group and in teams of 20.
Times are medians of up to nine requests on one connection.
"""

import os
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

import seed
from bystander import Bystander
from company_account import Company
from company_reads import READS, SCANS, Get, Search
from company_routes import Survey
from earlier import find_earlier
from figures import Figures, settle
from processes import Failed, rss_mb, say, until
from table import shown, version

from cluster import ADMIN, CHEAP, Cluster, ask

SIZES = [int(size) for size in os.environ.get("SIZES", "30000,300000").split(",")]
SMALL, LARGE = SIZES[0], SIZES[-1]
WAIT_AIM_MS = 50
SCAN_S, SETTLE_S, PURGE_S = 2, 60, 600
# label: the path of what is deleted
DELETIONS = {
    "delete the group of all": "/groups/{group}",
    "delete the role of all": "/roles/employee",
    "delete an application": "/clients/portal",
    "delete the LDAP application": "/clients/hosts",
}


class Run:
    """The measurements of one binary."""

    def __init__(self, node: Any, figures: Figures, ours: Run | None) -> None:
        """With `ours`, this is the earlier release."""
        self.node, self.figures, self.ours = node, figures, ours
        self.values: dict[str, float] = {}
        self.failures: list[str] = []
        self.other = seed.account(node.url)

    def report(self, label: str, value: float, unit: str, aim: float | None = None, note: str = "") -> None:
        self.values[label] = value
        if not self.ours:
            self.figures.add(label, value, unit, (), note, **({"at_most": aim} if aim else {}))
        elif ours := self.ours.values.get(label):
            self.figures.add(f"old: {label}", value, unit, (), f"{shown(value / ours)} x ours; {note}".strip("; "))

    def fill(self) -> None:
        self.small = Company(self.node, SMALL)
        self.small.add_ldap_application()
        begun = time.monotonic()
        self.large = Company(self.node, LARGE)
        self.report("import", time.monotonic() - begun, "s")
        settle([self.node.pid], SETTLE_S)

        begun = time.monotonic()
        with Bystander(self.node.url, self.other, writes=True) as other:
            self.large.add_ldap_application()
        self.report("create the LDAP application: until all have POSIX numbers", time.monotonic() - begun, "s")
        self.report("create the LDAP application: others wait", max(other.times_ms), "ms", WAIT_AIM_MS)
        settle([self.node.pid], SETTLE_S)
        self.report("memory", rss_mb(self.node.pid), "MB")

        self.small.sign_in()
        self.large.sign_in()

    def measure_read(self, read: Search | Get) -> None:
        small, large = read.time_ms(self.small), read.time_ms(self.large)
        self.report(read.label, large, "ms", read.aim_ms, f"{shown(small)} ms with {SMALL:,} users")

    def measure_scans(self, scan: Search | Get | None) -> None:
        """As many scans at once as there are cores. Without a scan, the wait to compare with."""
        end = time.monotonic() + SCAN_S

        def repeat(company: Company) -> None:
            while scan and time.monotonic() < end:
                try:
                    scan.time_ms(company)
                except Failed:
                    # A scan that reaches its time limit has run all the same.
                    continue
            time.sleep(max(0, end - time.monotonic()))

        companies = [self.large.reconnect() for _ in range(os.cpu_count() or 1)]
        with Bystander(self.node.url, self.other, writes=False) as other, ThreadPoolExecutor(len(companies)) as pool:
            list(pool.map(repeat, companies))
        self.report(
            f"longest check of others: {scan.label if scan else 'idle'}", max(other.times_ms), "ms", WAIT_AIM_MS
        )

    def measure_deletion(self, label: str, path: str) -> None:
        url, account = self.node.url, self.large.account
        applies = read_applies(url)
        with Bystander(url, self.other, writes=True) as other:
            begun = time.monotonic()
            status, body, _ = ask(url, "DELETE", account.base + path, account.root, timeout=60)
            responded = time.monotonic()
            # After a timeout, the command is still applied.
            if status not in (200, 204, 503):
                raise Failed(f"DELETE {path} answered {status}: {body}")
            until("the deletion", lambda: ask(url, "GET", account.base + path, account.root)[0] == 404, PURGE_S)
            until("the end of the purge", lambda: not read_metrics(url).get("conclave_purges_pending"), PURGE_S, 0.1)
            ended = time.monotonic()

        self.report(f"{label}: response", 1000 * (responded - begun), "ms")
        self.report(f"{label}: others wait", max(other.times_ms), "ms", WAIT_AIM_MS)
        self.report(f"{label}: until all rows are deleted", ended - begun, "s")
        if applies:
            bound = min(bound for bound, above in read_applies(url).items() if above == applies[bound])
            self.report(f"{label}: longest apply, at most", 1000 * bound, "ms", WAIT_AIM_MS)

    @contextmanager
    def note_failure(self, label: str) -> Iterator[None]:
        """One failure does not end the run, which took minutes to fill."""
        try:
            yield
        except (Failed, OSError) as failure:
            say(f"  {label}: FAILED: {failure}")
            self.failures.append(label)

    def measure(self) -> None:
        for read in READS:
            with self.note_failure(read.label):
                self.measure_read(read)
        for scan in (None, *SCANS):
            with self.note_failure("checks of others"):
                self.measure_scans(scan)
        if not self.ours:
            with self.note_failure("routes"):
                Survey(self.small, self.large).run(self.figures)
        for label, path in DELETIONS.items():
            with self.note_failure(label):
                self.measure_deletion(label, path.format(group=self.large.group_id))

        if longest := read_metrics(self.node.url).get("conclave_apply_longest_seconds"):
            self.report("longest apply of the last minute or two", 1000 * longest, "ms")


def read_metrics(url: str) -> dict[str, float]:
    status, text, _ = ask(url, "GET", "/metrics", timeout=60)
    if status != 200:
        raise Failed(f"/metrics answered {status}")
    return {name: float(value) for name, value in re.findall(r"^(conclave_\S+) (\S+)$", text.decode(), re.MULTILINE)}


def read_applies(url: str) -> dict[float, float]:
    """For each bound in seconds, how many log entries have taken longer to apply."""
    start = 'conclave_apply_duration_seconds_bucket{le="'
    within = {
        float(name[len(start) : -2]): count for name, count in read_metrics(url).items() if name.startswith(start)
    }
    return {bound: max(within.values()) - count for bound, count in within.items()}


def run_binary(bench: Any, figures: Figures, ours: Run | None = None) -> Run:
    with Cluster(bench, bench.port, nodes=1, **ADMIN, **CHEAP) as cluster:
        run = Run(cluster.nodes[0], figures, ours)
        run.fill()
        run.measure()
    return run


def company(bench: Any) -> None:
    earlier = find_earlier(bench)
    figures = Figures("company", f"an account with {LARGE:,} users beside a small one with {SMALL:,}; one node")
    figures.table.add("users", ratio=LARGE, unit="")
    ours = run_binary(bench, figures)
    try:
        if earlier:
            say(f"  the same for {version(earlier.binary)}:")
            run_binary(earlier, figures, ours)
    finally:
        figures.table.finish()
    if ours.failures:
        raise Failed(f"these have failed: {', '.join(ours.failures)}")
