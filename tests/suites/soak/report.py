"""The progress lines, and the table with the minimum of everything that a run must have done."""

from collections.abc import Iterator
from typing import get_args

import faults
import governance
import tally
from checks import PROBES
from resources import MB, Resources
from team import LOCAL_DEPARTURES, SCIM_DEPARTURES, Source

# For each minute of the run; far below what a busy machine does.
FLOORS = {
    "writes acknowledged": 30,
    "writes retried": 0.5,
    "records read back": 30,
    **{f"joined: {source}": 1 for source in get_args(Source)},
    "moved": 20,
    **{f"left: {way}": 0.25 for way in LOCAL_DEPARTURES + SCIM_DEPARTURES},
    "rehired": 0.1,
    **dict.fromkeys(governance.EVENTS, 0.5),
    "OIDC code flows": 20,
    **{f"{verdict}: {probe}": 10 for verdict in ("accepted", "rejected") for probe in PROBES},
    "revoked, tried at a cut-off node": 1,
    "provisioned: active": 0,
    "provisioned: deactivated": 2,
    **{f"fault: {kind}": 0.05 for kind in faults.KINDS},
    "digests compared": 0.3,
    "audit logs verified": 0,
}


def judge_counts(minutes: float, round_trip_ms: int) -> Iterator[tuple[str, bool]]:
    # A team sends one request after another, so distance sets its pace.
    slowdown = 1 + round_trip_ms / 50
    for event, per_minute in FLOORS.items():
        count = tally.total(event)
        floor = max(1, int(per_minute * minutes / slowdown))
        yield f"{event:36} {count:>12,}   at least {floor:,}", count >= floor


def print_progress(minute: int, resources: Resources) -> None:
    events = ("writes acknowledged", "joined", "left", "accepted", "rejected", "fault")
    counts = ", ".join(f"{event} {tally.total(event):,}" for event in events)
    last = [sample for sample in resources.samples if sample.node == resources.cluster.survivor.name][-1]
    usage = f"{last.rss_bytes / MB:.0f} MB of memory, {last.disk_bytes / MB:.0f} MB on disk, {last.open_files} open files"
    print(f"{minute:3} min: {counts}; {last.node}: {usage}")
