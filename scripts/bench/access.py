"""Effective access in a large account: the first page of each kind of list, and exports as CSV."""

import os
import statistics
import time
import urllib.request
from typing import Any

import fill
import seed
from figures import Figures
from load import bearer
from processes import Failed, forget_peaks, peak_mb, rss_mb

from cluster import Cluster, expect

USERS = int(os.environ.get("USERS", "300000"))
# An account may nest at most 10,000 groups.
NESTED_TEAMS = min(USERS // fill.TEAM_SIZE, 10_000)
NESTED_USERS = NESTED_TEAMS * fill.TEAM_SIZE
PAGE, TIMES, AIM_MS = 50, 9, 100

# label, path, and the number of its users. The root user and `dev` belong to everyone.
LISTS = (
    ("application for everyone", "/clients/open/users", USERS + 2),
    ("application for a group of all", "/clients/flat/users", USERS),
    (f"application for {NESTED_TEAMS:,} nested teams", "/clients/nested/users", NESTED_USERS),
    ("group of all", "/groups/all/users", USERS),
    (f"group of {NESTED_TEAMS:,} teams", "/groups/company/users", NESTED_USERS),
    ("role of each user", "/roles/employee/users", USERS),
    ("role through the teams", "/roles/reader/users", NESTED_USERS),
)


class Company:
    """An account whose users are all in the group `all`, and each in one team. The teams are in the group `company`."""

    def __init__(self, url: str) -> None:
        self.url, self.account = url, seed.account(url)
        for role in ("employee", "reader"):
            self.send(201, "POST", "/roles", {"name": role})
        fill.employees(url, self.account, USERS)
        self.nest_teams()
        self.send(201, "POST", "/bindings", {"principal": "groups/company", "role": "reader", "on": "*"})
        for name, rule in (("open", {"everyone": True}), ("flat", {"groups": ["all"]}), ("nested", {"groups": ["company"]})):
            uris = [f"https://{name}.example.com/callback"]
            self.send(201, "POST", "/clients", {"id": name, "name": name, "redirect_uris": uris, "access": rule})

    def send(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return expect(status, self.url, method, self.account.base + path, self.account.root, body)

    def nest_teams(self) -> None:
        self.send(201, "POST", "/groups", {"name": "company"})
        for first in range(0, NESTED_TEAMS, seed.BATCH):
            teams = range(first, min(first + seed.BATCH, NESTED_TEAMS))
            actions = [{"action": "add_group_member", "group": "company", "member": f"groups/team-{n}"} for n in teams]
            self.send(200, "POST", "/transactions", {"actions": actions})

    def page_ms(self, path: str, size: int) -> float:
        """The median time of a first page, which must have `size` users."""
        times = []
        for _ in range(TIMES):
            begun = time.monotonic()
            items = self.send(200, "GET", path)["items"]
            times.append((time.monotonic() - begun) * 1000)
            if len(items) != size:
                raise Failed(f"{path} has {len(items)} users, not {size}")
        return statistics.median(times)

    def export(self, path: str, count: int) -> tuple[float, float]:
        """The seconds until the first user of the file, and until its end."""
        begun = time.monotonic()
        request = urllib.request.Request(f"{self.url}{self.account.base}{path}?format=csv", None, bearer(self.account.root))
        with urllib.request.urlopen(request, timeout=300) as file:
            _header, _first_user = next(file), next(file)
            first_s = time.monotonic() - begun
            rows = 1 + sum(1 for _ in file)
        if rows != count:
            raise Failed(f"the export of {path} has {rows} rows, not {count}")
        return first_s, time.monotonic() - begun


def access(bench: Any) -> None:
    figures = Figures("access", f"effective access among {USERS:,} users; one node")
    with Cluster(bench, bench.port, nodes=1) as cluster:
        node = cluster.leader()
        company = Company(node.url)

        for label, path, count in LISTS:
            figures.add(f"first page: {label}", company.page_ms(path, min(PAGE, count)), "ms", at_most=AIM_MS)
        nested = "/clients/nested/users"
        for label, path, size in (("without MFA, in nested teams", f"{nested}?without_mfa=true", PAGE),
                                  ("search for one user", f"{nested}?search=u{NESTED_USERS - 1}@example", 1),
                                  ("administrators", "/administrators", 1)):
            figures.add(f"first page: {label}", company.page_ms(path, size), "ms", at_most=AIM_MS)

        forget_peaks([node.pid])
        before_mb = rss_mb(node.pid)
        for label, path, count in LISTS[:3]:
            first_s, whole_s = company.export(path, count)
            figures.add(f"CSV, first row: {label}", first_s * 1000, "ms")
            figures.add(f"CSV, all {count:,} rows", whole_s, "s")
        figures.add("memory that the exports add at their peak", peak_mb([node.pid]) - before_mb, "MB", at_most=50)
    figures.table.finish()
