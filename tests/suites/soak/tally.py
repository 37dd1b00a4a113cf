"""Counts what has happened, so that a run in which something never happened fails."""

import threading
from collections import Counter

_counts: Counter[str] = Counter()
_lock = threading.Lock()


def count(event: str) -> None:
    with _lock:
        _counts[event] += 1


def total(prefix: str) -> int:
    with _lock:
        return sum(number for event, number in _counts.items() if event.startswith(prefix))
