"""Samples what each node uses, and judges how it grows.

Memory and disk cannot level off within the run: a node keeps replaced rows for an hour, idempotency keys for a day, and
audit records for longer. All of these come from log entries, so each entry has an allowance. Open files have none.
"""

import csv
import resource
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import astuple, dataclass, fields
from pathlib import Path

from nodes import Cluster, Node
from outcomes import Unknown, require

INTERVAL_S = 5
MB = 1_000_000


@dataclass(frozen=True)
class Sample:
    seconds: int
    node: str
    pid: int
    log_entries: int
    # The size of the newest snapshot.
    data_bytes: int
    rss_bytes: int
    disk_bytes: int
    open_files: int
    threads: int
    log_bytes: int
    state_bytes: int
    snapshot_bytes: int
    history_bytes: int


@dataclass(frozen=True)
class Limit:
    """How much a field of the samples may grow: once by the slack, and further with each log entry."""

    field: str
    slack: int
    per_entry: int


LIMITS = (
    # A write takes about 0.7 KB. The slack is for the time between snapshots.
    Limit("data_bytes", 2 * MB, 1000),
    # Caches take up to 32 MB. Rows take more in memory than in a snapshot, and have older versions.
    Limit("rss_bytes", 32 * MB, 2000),
    # The disk has four times the memory of the data, and up to 32 MB of log until the next snapshot.
    Limit("disk_bytes", 32 * MB, 8000),
    Limit("open_files", 10, 0),
    Limit("threads", 10, 0),
)


class Resources:
    def __init__(self, cluster: Cluster, file: Path) -> None:
        self.cluster = cluster
        self.file = file
        self.started = time.monotonic()
        self.samples: list[Sample] = []

    def run(self, stop: threading.Event) -> None:
        with self.file.open("w", buffering=1) as file:
            writer = csv.writer(file)
            writer.writerow(field.name for field in fields(Sample))
            while not stop.wait(INTERVAL_S):
                for node in self.cluster.nodes:
                    node.check_process()
                    # The node may be killed, and its files deleted, at any moment.
                    with suppress(Unknown, FileNotFoundError, ProcessLookupError):
                        self.samples.append(self.take_sample(node))
                        writer.writerow(astuple(self.samples[-1]))

    def take_sample(self, node: Node) -> Sample:
        process = node.process
        if not process:
            raise Unknown(f"{node.name} is down")

        proc = Path(f"/proc/{process.pid}")
        pages = int((proc / "statm").read_text().split()[1])
        snapshots = sorted(node.data.glob("state/snapshots/*.snapshot"))
        metrics = node.read_metrics()
        errors = [name for name in metrics if 'status="500"' in name]
        require(not errors, f"{node.name} counts {errors}")

        return Sample(
            seconds=round(time.monotonic() - self.started),
            node=node.name,
            pid=process.pid,
            log_entries=int(metrics.get("conclave_raft_applied", 0)),
            data_bytes=snapshots[-1].stat().st_size if snapshots else 0,
            rss_bytes=pages * resource.getpagesize(),
            disk_bytes=sum(file.stat().st_blocks * 512 for file in node.data.rglob("*")),
            open_files=len(list((proc / "fd").iterdir())),
            threads=len(list((proc / "task").iterdir())),
            log_bytes=int(metrics.get("conclave_log_bytes", 0)),
            state_bytes=int(metrics.get("conclave_state_bytes", 0)),
            snapshot_bytes=int(metrics.get("conclave_snapshot_bytes", 0)),
            history_bytes=int(metrics.get("conclave_history_bytes", 0)),
        )

    def judge_growth(self) -> Iterator[tuple[str, bool]]:
        """Compares the survivor's second quarter of the run with its last. A leak raises the minimum; a burst does not."""
        samples = [sample for sample in self.samples if sample.node == self.cluster.survivor.name]
        quarter = len(samples) // 4

        def read_minimums(field: str) -> tuple[int, int]:
            values = [getattr(sample, field) for sample in samples]
            return min(values[quarter : 2 * quarter]), min(values[-quarter:])

        early_entries, late_entries = read_minimums("log_entries")
        for limit in LIMITS:
            early, late = read_minimums(limit.field)
            allowed = early + limit.slack + limit.per_entry * (late_entries - early_entries)
            yield f"{limit.field:36} {late:>12,}   at most {allowed:,}, from {early:,}", late <= allowed
