"""Judges whether memory levels off under the steady load.

A node keeps the newest file of its Raft log in memory, until that is full at 16 MiB. Such a cycle takes about an hour here,
so the trend leaves out the size of that file, and the drop at its end, which would hide a leak.
"""

from dataclasses import dataclass
from itertools import combinations
from statistics import median

MB = 1_000_000
# A node keeps replaced rows for an hour, such as the heads of the audit log. Only then is the data level.
SETTLE_S = 3600
MIN_STEADY_S = SETTLE_S + 1200
# Audit records leave the rows when a log has more than this.
ROWS_SLACK = 2048
# For fragmentation, and for the index of the open log file.
HEAP_SLACK = 4 * MB
TREND_S = 900
# Closer samples differ mostly by noise.
MIN_DISTANCE_S = 240


@dataclass(frozen=True)
class Usage:
    seconds: int
    rows: int
    heap_bytes: int
    open_log_bytes: int


def judge_memory(steady_s: int, samples: list[Usage]) -> tuple[str, bool] | None:
    """Takes the samples after SETTLE_S. Returns nothing if the run was too short."""
    if steady_s < MIN_STEADY_S:
        return None

    early, *_, late = (median(sample.rows for sample in quarter) for quarter in split_evenly(samples, 4))
    growth = find_slope(samples) * TREND_S
    trend = f"{growth / MB:+.1f} MB in {TREND_S // 60} minutes, at most {HEAP_SLACK // MB}"
    figures = f"from {early:,.0f} to {late:,.0f} rows; heap without the open log file {trend}"

    # Shrinking data would hide a leak.
    if abs(late - early) > ROWS_SLACK:
        return f"cannot tell whether memory levels off, because the data does not: {figures}", False
    if growth > HEAP_SLACK:
        return f"memory grows although the data is level: {figures}", False
    return f"memory levels off with the data: {figures}", True


def find_slope(samples: list[Usage]) -> float:
    """Bytes per second, as the median over pairs (Theil-Sen). A leak raises it; a snapshot or a turn as the leader does not."""
    cycles: list[list[Usage]] = []
    for sample in samples:
        if not cycles or sample.open_log_bytes < cycles[-1][-1].open_log_bytes:
            cycles.append([])
        cycles[-1].append(sample)

    return median(
        (late.heap_bytes - late.open_log_bytes - early.heap_bytes + early.open_log_bytes) / (late.seconds - early.seconds)
        for cycle in cycles
        for early, late in combinations(cycle, 2)
        if late.seconds - early.seconds >= MIN_DISTANCE_S
    )


def split_evenly[T](items: list[T], parts: int) -> list[list[T]]:
    return [items[len(items) * part // parts : len(items) * (part + 1) // parts] for part in range(parts)]
