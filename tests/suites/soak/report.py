"""The progress lines, the table of resources, and the table with the minimum of everything that a run must have done."""

import os
import threading
from collections.abc import Iterable, Iterator
from statistics import median
from typing import get_args

import faults
import governance
import policies
import tally
from checks import PROBES
from plateau import MB, split_evenly
from resources import Resources, Sample
from team import LOCAL_DEPARTURES, SCIM_DEPARTURES, Source

# Under each of the two loads.
INTERVALS = 6

# For each minute; far below what a busy machine does.
CHANGE_FLOORS = {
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
    **{f"{verdict}: {probe}": 1 for verdict in ("accepted", "rejected") for probe in policies.PROBES},
}
RUN_FLOORS = {
    "rounds of steady load": 20,
    **{f"fault: {kind}": 0.05 for kind in faults.KINDS},
    "digests compared": 0.3,
}
FINAL_FLOORS: dict[str, float] = {"provisioned: active": 0, "provisioned: deactivated": 2, "audit logs verified": 0}


def judge_counts(floors: dict[str, float], minutes: float, round_trip_ms: int) -> Iterator[tuple[str, bool]]:
    # A team sends one request after another, so distance sets its pace.
    slowdown = 1 + round_trip_ms / 50
    for event, per_minute in floors.items():
        count = tally.total(event)
        floor = max(1, int(per_minute * minutes / slowdown))
        yield f"{event:36} {count:>12,}   at least {floor:,}", count >= floor


def print_verdicts(verdicts: Iterable[tuple[str, bool]]) -> list[str]:
    """Returns those that have failed."""
    failures = []
    for text, has_passed in verdicts:
        print("ok    " if has_passed else "FAILED", text)
        if not has_passed:
            failures.append(text)
    return failures


def print_progress(resources: Resources, stop: threading.Event) -> None:
    events = ("writes acknowledged", "joined", "left", "accepted", "rejected", "fault")
    while not stop.wait(60):
        counts = ", ".join(f"{event} {tally.total(event):,}" for event in events)
        last = resources.list_samples(0, resources.seconds)[-1]
        usage = f"{last.rows:,} rows, {last.rss_bytes / MB:.0f} MB of memory; load average {os.getloadavg()[0]:.1f}"
        print(f"{resources.seconds // 60:3} min: {counts}; {usage}")


def print_resources(resources: Resources, steady_from_s: int, end_s: int) -> None:
    print(f"{resources.cluster.survivor.name}, one process throughout. The medians of each interval, with sizes in MB:")
    print(*(f"{title:>12}" for title in ("until minute", "load", "commands", "rows", "snapshot", "RSS", "heap", "open log", "disk")))
    for load, from_s, to_s in (("changes", 0, steady_from_s), ("steady", steady_from_s, end_s)):
        for samples in split_evenly(resources.list_samples(from_s, to_s), INTERVALS):
            counts = [f"{find_median(samples, field):,.0f}" for field in ("commands", "rows")]
            sizes = [f"{find_median(samples, f'{name}_bytes') / MB:.1f}" for name in ("data", "rss", "heap", "open_log", "disk")]
            print(*(f"{cell:>12}" for cell in (f"{samples[-1].seconds / 60:.1f}", load, *counts, *sizes)))


def find_median(samples: list[Sample], field: str) -> float:
    return median(getattr(sample, field) for sample in samples)
