"""Whether a large access review stalls other accounts, how fast its pages are, and how soon an approval reaches an application."""

import os
import random
import statistics
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import fill
import seed
from bystander import Bystander
from end_dates import DAY_S, format_date
from figures import Figures, settle
from load import bearer
from openid import Provider, send
from processes import Failed, until
from provisioning import PAUSE_S, SETTLE_S, create_company, provision, report

from cluster import CHEAP, Cluster, expect

ITEMS = int(os.environ.get("ITEMS", "50000"))
APPROVALS = int(os.environ.get("COUNT", "300"))
# Each user is two items: one in the group `all`, and one in a team.
USERS = ITEMS // 2
TEAMS = USERS // fill.TEAM_SIZE
TIMES = 9
BASELINE_S = 5
WAIT_AIM_MS = 50
PAGE_AIM_MS = 100


class Company:
    """An application admits the group `all` and all teams. `lead` manages the last team and `ops`, and `head` manages `all`."""

    def __init__(self, node: Any) -> None:
        self.node = node
        self.account = create_company(node, USERS)
        for group in ("teams", "ops"):
            self.call(201, "POST", "/groups", {"name": group})

        actions = [{"action": "add_group_member", "group": "teams", "member": f"groups/team-{number}"} for number in range(TEAMS)]
        for first in range(0, TEAMS, fill.BATCH):
            self.call(200, "POST", "/transactions", {"actions": actions[first : first + fill.BATCH]})
        client = {"redirect_uris": ["https://app.example.com/callback"], "access": {"groups": ["all", "teams"]}}
        self.call(201, "POST", "/clients", {"id": "portal", "name": "Portal", **client})

        self.create_reviewer("admin", permissions=["*"])
        self.create_reviewer("lead", manages={"groups": self.find_group_ids(f"team-{TEAMS - 1}", "ops")})
        self.create_reviewer("head", manages={"groups": self.find_group_ids("all")})

    def call(self, status: int, method: str, path: str, body: Any = None, token: str = "") -> Any:
        return expect(status, self.node.url, method, self.account.base + path, token or self.account.root, body)

    def create_reviewer(self, name: str, **role: object) -> None:
        self.call(201, "POST", "/roles", {"name": name, **role})
        self.call(201, "POST", "/users", {"name": name, "password": seed.PASSWORD, "roles": [name]})

    def find_group_ids(self, *names: str) -> list[str]:
        return [self.call(200, "GET", f"/groups/{name}")["id"] for name in names]

    def sign_in(self, login: str) -> str:
        return seed.sign_in(self.node.url, self.account.id, login)

    def wait_for_review(self, state: str) -> None:
        until(f"a review that is {state}", lambda: self.call(200, "GET", "/access-reviews/1")["state"] == state, 120, 0.25)


@contextmanager
def watch_others(node: Any, figures: Figures, label: str, **aim: float) -> Iterator[None]:
    other = seed.account(node.url)
    with Bystander(node.url, other, writes=True) as writer, Bystander(node.url, other, writes=False) as checker:
        yield

    for kind, times_ms in (("write", writer.times_ms), ("check", checker.times_ms)):
        note = f"median {statistics.median(times_ms):.1f} ms of {len(times_ms)}"
        figures.add(f"{label}: longest {kind} of others", max(times_ms), "ms", (), note, **aim)


def measure_start(company: Company, figures: Figures) -> None:
    with watch_others(company.node, figures, "without a review"):
        time.sleep(BASELINE_S)

    with watch_others(company.node, figures, "start", at_most=WAIT_AIM_MS):
        begun = time.time()
        company.call(201, "POST", "/access-reviews", {"name": "Quarterly", "applications": ["portal"], "due_at": format_date(begun + DAY_S)})
        company.wait_for_review("open")
        figures.add("until the review is open", time.time() - begun, "s")
        # The leader now looks for the reviewers.
        time.sleep(2)

    total = company.call(200, "GET", "/access-reviews/1")["progress"]["total"]
    if total != ITEMS:
        raise Failed(f"the review has {total} items, not {ITEMS}")


def measure_pages(company: Company, figures: Figures, login: str, title: str) -> None:
    account = company.account
    provider = Provider(company.node.url, account, f"/oidc/{account.id}")
    provider.sign_in(login)
    token = bearer(company.sign_in(login))
    cookie = {"cookie": provider.cookie}

    # The last text proves that the response has the content.
    pages = [
        ("API, reviews", f"{account.base}/access-reviews", token, "Quarterly"),
        ("API, review", f"{account.base}/access-reviews/1", token, "Quarterly"),
        ("API, items", f"{account.base}/access-reviews/1/items?mine=true&state=open&limit=100", token, "@example.com"),
        ("My account, reviews", f"/me/{account.id}/reviews", cookie, "Quarterly"),
        ("My account, items", f"/me/{account.id}/reviews/1", cookie, 'name="item"'),
    ]
    if login == "admin":
        pages += [
            ("console, reviews", f"/console/{account.id}/access-reviews", cookie, "Quarterly"),
            ("console, items", f"/console/{account.id}/access-reviews/1", cookie, 'name="item"'),
        ]

    for label, path, headers, text in pages:
        times_ms = []
        for _ in range(TIMES):
            begun = time.perf_counter()
            _, body = send(company.node.url, "GET", path, None, **headers)
            times_ms.append(1000 * (time.perf_counter() - begun))
            if text.encode() not in body:
                raise Failed(f"{path} shows {login} no {text}")
        figures.add(f"{title}: {label}", statistics.median(times_ms), "ms", (), f"longest {max(times_ms):.0f} ms", at_most=PAGE_AIM_MS)


def measure_approvals(bench: Any, company: Company, figures: Figures) -> None:
    """The review is still open, so the leader looks through its items after these changes."""
    account = company.account
    company.call(200, "PATCH", "/groups/ops", {"requests": {"eligible": "everyone", "max_duration_s": DAY_S}})
    seed.users(company.node.url, account.id, account.root, APPROVALS, domain="example.com")
    body = {"group": "ops", "reason": "On call", "duration_s": DAY_S}
    requests = [company.call(201, "POST", "/access-requests", body, company.sign_in(f"u-{number}")) for number in range(APPROVALS)]
    lead = company.sign_in("lead")

    with provision(bench, company.node, account, "pager", ["ops"]) as application:
        until("the first sync", lambda: not company.call(200, "GET", "/clients/pager/provisioning")["sync_pending"], 60, PAUSE_S)
        approved_at = {}
        for request in requests:
            approved_at[request["user"]["id"]] = time.monotonic()
            company.call(200, "POST", f"/access-requests/{request['id']}/approve", {}, lead)
            time.sleep(PAUSE_S * random.uniform(0.5, 1.5))

        until("all accounts", lambda: application.read_progress()["users"] == APPROVALS, 60, PAUSE_S)
        created_at = expect(200, application.url, "GET", "/creations")
    report(figures, "from an approval to the SCIM request", [1000 * (created_at[user] - at) for user, at in approved_at.items()])


def measure_close(company: Company, figures: Figures) -> None:
    with watch_others(company.node, figures, "close"):
        begun = time.time()
        company.call(200, "POST", "/access-reviews/1/close")
        company.wait_for_review("closed")
        figures.add("until the review is closed", time.time() - begun, "s")


def governance(bench: Any) -> None:
    if ITEMS % (2 * fill.TEAM_SIZE):
        raise Failed(f"ITEMS must be a multiple of {2 * fill.TEAM_SIZE}")

    figures = Figures("governance", f"a review of {ITEMS:,} items in {TEAMS + 1:,} groups, and {APPROVALS} approvals; three nodes")
    with Cluster(bench, bench.port, CONCLAVE_OUTBOUND_ALLOW="127.0.0.1", **CHEAP) as cluster:
        company = Company(cluster.leader())
        settle(cluster.pids, SETTLE_S)

        measure_start(company, figures)
        for login, title in (("admin", "administrator"), ("lead", "team lead"), ("head", "manager of half")):
            measure_pages(company, figures, login, title)
        measure_approvals(bench, company, figures)
        measure_close(company, figures)
    figures.table.finish()
