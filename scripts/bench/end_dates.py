"""Whether memberships that expire at one moment stall other accounts, and what end dates cost accounts without any."""

import json
import os
import time
from datetime import UTC, datetime
from typing import Any

import fill
import seed
from bindings import Side, against_old
from bystander import Bystander
from earlier import find_earlier
from figures import Figures, settle
from processes import say, until

from cluster import CHEAP, Cluster

MEMBERS = int(os.environ.get("MEMBERS", "100000"))
# So many dates are set first, to learn how long all will take.
SAMPLE = min(MEMBERS, 5000)
MARGIN, SETTLE_S = 1.4, 10
DAY_S = 86_400
WAIT_AIM_MS = 100


def format_date(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="seconds")


def create_members(side: Side) -> None:
    """The group gives a role and an application, so that each expiry ends access."""
    side.write(201, "POST", "/roles", {"name": "employee"})
    fill.employees(side.leader.url, side.account, MEMBERS)

    group = side.write(200, "GET", "/groups/all")["id"]
    side.write(201, "POST", "/bindings", {"principal": f"groups/{group}", "role": "deployer", "on": "*"})
    client = {"name": "Portal", "redirect_uris": ["https://app.example.com/callback"], "access": {"groups": ["all"]}}
    side.write(201, "POST", "/clients", client)


def set_dates(side: Side, count: int, date: float) -> None:
    """Fails if the date passes first, because a past date is rejected."""
    expires_at = format_date(date)

    def set_date(connection: fill.Connection, number: int) -> None:
        body = json.dumps({"member": f"users/u{number}@example.com", "expires_at": expires_at})
        connection.post(f"{side.account.base}/groups/all/members", body, side.account.root)

    fill.repeat(side.leader.url, "end dates", count, set_date)


def set_common_date(side: Side) -> int:
    begun = time.time()
    set_dates(side, SAMPLE, begun + DAY_S)
    estimate_s = (time.time() - begun) * MEMBERS / SAMPLE

    date = round(time.time() + MARGIN * estimate_s + SETTLE_S)
    set_dates(side, MEMBERS, date)
    return date


def measure_expiry(bench: Any, figures: Figures) -> None:
    with Cluster(bench, bench.port, nodes=1, **CHEAP) as cluster:
        side = Side(cluster)
        url = side.leader.url
        other = seed.account(url)
        create_members(side)
        settle(cluster.pids, SETTLE_S)

        date = set_common_date(side)
        say(f"  they expire in {date - time.time():.0f} s")
        time.sleep(max(0, date - 1 - time.time()))

        with Bystander(url, other, writes=True) as writer, Bystander(url, other, writes=False) as checker:
            until("an empty group", lambda: not side.write(200, "GET", "/groups/all/members?limit=1")["items"], 600, 0.1)
            seconds = time.time() - date

    figures.add("longest write of others", max(writer.times_ms), "ms", at_most=WAIT_AIM_MS)
    figures.add("longest check of others", max(checker.times_ms), "ms", at_most=WAIT_AIM_MS)
    figures.add("until all have expired", seconds, "s")


def compare_checks(bench: Any, earlier: Any, figures: Figures) -> None:
    with Cluster(bench, bench.port) as cluster:
        # A cluster without any date could take a shortcut.
        Side(cluster).write(200, "PATCH", "/users/dev", {"expires_at": format_date(time.time() + DAY_S)})
        against_old(earlier, Side(cluster), figures.table)


def end_dates(bench: Any) -> None:
    earlier = find_earlier(bench)
    figures = Figures("end_dates", f"{MEMBERS:,} memberships expire at one moment; checks in an account without dates")
    measure_expiry(bench, figures)
    if earlier:
        compare_checks(bench, earlier, figures)
    else:
        say("  OLD names no earlier release to compare with")
    figures.table.finish()
