"""Figures of long benchmarks, which are printed as soon as they are known."""

from pathlib import Path
from time import monotonic, sleep
from typing import Any

from processes import cpu_seconds, say, until
from table import Table, shown

# A node with less than this share of a core has finished what filling left to do.
QUIET = 0.1


class Figures:
    """A table whose rows an interrupted run has shown too."""

    def __init__(self, name: str, title: str) -> None:
        self.table = Table(name, title)

    def add(self, label: str, value: float, unit: str, seen: Any = (), note: str = "", /, **aim: float) -> None:
        self.table.add(label, seen, value, unit=unit, **aim)
        aims = "".join(f" (aim: {name.replace('_', ' ')} {shown(bound)})" for name, bound in aim.items())
        say(f"  {label}: {shown(value)} {unit}".rstrip() + aims + (f"; {note}" if note else ""))


def disk_mb(path: Path) -> float:
    """The allocated size of a file or directory."""
    total = 0
    for file in (path, *path.rglob("*")):
        try:
            total += file.stat().st_blocks * 512
        except FileNotFoundError:
            # The node has deleted it meanwhile.
            continue
    return total / 1e6


def disk_by_directory(data: Path) -> str:
    return ", ".join(f"{path.name}/ {disk_mb(path):,.1f} MB" for path in sorted(data.iterdir()) if path.is_dir())


def restart(node: Any) -> float:
    """Seconds from the new start of a node until it is ready."""
    begun = monotonic()
    node.end()
    say(f"  node {node.number} stopped in {monotonic() - begun:.1f} s")
    begun = monotonic()
    node.start()
    until(f"node {node.number} ready", node.is_ready, 600, 0.1)
    return monotonic() - begun


def shares(pids: list[int], seconds: float) -> list[float]:
    """The share of a core that each process uses from now on."""
    before, begun = [cpu_seconds([pid]) for pid in pids], monotonic()
    sleep(seconds)
    return [(cpu_seconds([pid]) - was) / (monotonic() - begun) for pid, was in zip(pids, before, strict=True)]


def settle(pids: list[int], limit_s: float, every_s: float = 2) -> None:
    """Waits until the nodes are quiet, or for `limit_s`."""
    begun = monotonic()
    while (share := max(shares(pids, every_s))) > QUIET and monotonic() - begun < limit_s:
        say(f"  still busy after {monotonic() - begun:.0f} s: {100 * share:.0f} % of a core")
