"""Samples what each node uses, and judges how it grows.

While people sign in and change, the data cannot level off within an hour: a node keeps replaced rows and expired sessions
for an hour, and idempotency keys for a day. All of these come from commands, so each command has an allowance. Open files
have none. plateau.py judges the time in which the data is level.
"""

import csv
import json
import re
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import astuple, dataclass, fields
from pathlib import Path

from nodes import Cluster, Node
from outcomes import Unknown, require, retry
from plateau import MB, Usage

INTERVAL_S = 5
ROWS_INTERVAL_S = 30


@dataclass(frozen=True)
class Sample:
    seconds: int
    node: str
    pid: int
    log_entries: int
    # Over distant links, a log entry has several.
    commands: int
    # Of the cluster, when they were last counted.
    rows: int
    # The size of the newest snapshot, which also has replaced rows and idempotency keys.
    data_bytes: int
    rss_bytes: int
    # The resident heap and stacks, without the pages of the binary. The allocator keeps no statistics.
    heap_bytes: int
    disk_bytes: int
    open_files: int
    threads: int
    log_bytes: int
    open_log_bytes: int
    state_bytes: int
    snapshot_bytes: int
    history_bytes: int

    @property
    def usage(self) -> Usage:
        return Usage(self.seconds, self.rows, self.heap_bytes, self.open_log_bytes)


@dataclass(frozen=True)
class Limit:
    """How much a field of the samples may grow: once by the slack, and further with each command."""

    field: str
    slack: int
    per_command: int


LIMITS = (
    # A write takes about 0.7 KB.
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
        self.rows = 0

    @property
    def seconds(self) -> int:
        return round(time.monotonic() - self.started)

    def count_rows(self, stop: threading.Event) -> None:
        """Only a backup tells their number. The survivor saves none, because that would show in its memory."""
        file = self.cluster.directory / "rows.backup"

        def save_backup() -> str:
            return self.cluster.connected_nodes[-1].operate("backup", "save", str(file), "--json")

        while not stop.is_set():
            # A new node first copies the archived audit records.
            self.rows = json.loads(retry(save_backup, patience_s=180))["rows"]
            stop.wait(ROWS_INTERVAL_S)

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
        memory = {name: int(kib) * 1024 for name, kib in re.findall(r"(\w+):\s+(\d+) kB", (proc / "status").read_text())}
        if not memory:
            raise Unknown(f"{node.name} is exiting")

        snapshots = sorted(node.data.glob("state/snapshots/*.snapshot"))
        log_files = sorted(node.data.rglob("*.wal"))
        metrics = node.read_metrics()
        errors = [name for name in metrics if 'status="500"' in name]
        require(not errors, f"{node.name} counts {errors}")

        return Sample(
            seconds=self.seconds,
            node=node.name,
            pid=process.pid,
            log_entries=int(metrics.get("conclave_raft_applied", 0)),
            commands=int(metrics.get("conclave_raft_revision", 0)),
            rows=self.rows,
            data_bytes=snapshots[-1].stat().st_size if snapshots else 0,
            rss_bytes=memory["VmRSS"],
            heap_bytes=memory["RssAnon"],
            disk_bytes=sum(file.stat().st_blocks * 512 for file in node.data.rglob("*")),
            open_files=len(list((proc / "fd").iterdir())),
            threads=len(list((proc / "task").iterdir())),
            log_bytes=int(metrics.get("conclave_log_bytes", 0)),
            open_log_bytes=log_files[-1].stat().st_size if log_files else 0,
            state_bytes=int(metrics.get("conclave_state_bytes", 0)),
            snapshot_bytes=int(metrics.get("conclave_snapshot_bytes", 0)),
            history_bytes=int(metrics.get("conclave_history_bytes", 0)),
        )

    def list_samples(self, from_s: float, to_s: float) -> list[Sample]:
        """Those of the survivor."""
        return [sample for sample in self.samples if sample.node == self.cluster.survivor.name and from_s <= sample.seconds <= to_s]

    def judge_growth(self, period: str, to_s: float) -> Iterator[tuple[str, bool]]:
        """Compares the survivor's second quarter of the period with its last. A leak raises the minimum; a burst does not."""
        samples = self.list_samples(0, to_s)
        quarter = len(samples) // 4

        def read_minimums(field: str) -> tuple[int, int]:
            values = [getattr(sample, field) for sample in samples]
            return min(values[quarter : 2 * quarter]), min(values[-quarter:])

        def find_snapshot_commands(size: int) -> int:
            return next(sample.commands for sample in samples if sample.data_bytes == size)

        for limit in LIMITS:
            early, late = read_minimums(limit.field)
            # A large snapshot can be many minutes older than its sample.
            first, last = map(find_snapshot_commands, (early, late)) if limit.field == "data_bytes" else read_minimums("commands")
            allowed = early + limit.slack + limit.per_command * (last - first)
            label = f"{limit.field}, {period}"
            yield f"{label:36} {late:>12,}   at most {allowed:,}, from {early:,}", late <= allowed
