"""A value from the cluster that is refreshed in the background while it is in use.

Readers start the refreshes, not a timer. So an idle process sends no requests, and a process that was idle, frozen or
just forked cannot mistake an old value for a current one: the value's age decides.
"""

import math
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from ._errors import ConclaveError, UnavailableError, log


class WouldBlock(Exception):
    """The reader would have to wait for the cluster, and has asked not to."""


@dataclass(frozen=True)
class _Entry[T]:
    value: T
    requested_at: float
    expires_at: float  # Unix time, like `exp`. All other times are monotonic.


@dataclass
class _Refresh:
    started_at: float
    wait_until: float
    """Until then, readers that have an older value wait for this refresh."""
    done: threading.Event = field(default_factory=threading.Event)
    error: str = "Conclave did not respond in time."
    failed_at: float = -math.inf


class Cache[T]:
    """`fetch` returns a value and its expiry.

    After `refresh_after` seconds, a reader starts a refresh. After `max_age`, it also waits for it. Only while refreshes
    fail is an older value used, until it expires. One refresh runs at a time, so an old value never replaces a new one.
    """

    def __init__(self, name: str, fetch: Callable[[], tuple[T, float]], refresh_after: float, max_age: float) -> None:
        self._name, self._fetch, self._refresh_after, self._max_age = name, fetch, refresh_after, max_age
        self._entry: _Entry[T] | None = None
        self._refresh: _Refresh | None = None
        self._lock = threading.Lock()

    def get(self, *, block: bool = True, since: float | None = None) -> T:
        """With `since`, only a value that was requested at that time or later will do."""
        now = time.monotonic()
        oldest = now - self._max_age if since is None else since
        while True:
            entry = self._usable(since)
            if entry and entry.requested_at >= oldest:
                if now - entry.requested_at >= self._refresh_after:
                    self._start()
                return entry.value
            refresh = self._start()
            if entry and time.monotonic() >= refresh.wait_until:
                return entry.value
            if not block:
                raise WouldBlock
            is_done = refresh.done.wait(refresh.wait_until - time.monotonic() if entry else None)
            if is_done and refresh.started_at < oldest and refresh.failed_at == -math.inf:
                continue  # It began too early for this reader.
            if entry := self._usable(since):
                return entry.value
            raise UnavailableError(f"Cannot fetch {self._name}: {refresh.error}")

    def is_idle(self, seconds: float) -> bool:
        return self._refresh is not None and time.monotonic() - self._refresh.started_at > seconds

    def _usable(self, since: float | None) -> _Entry[T] | None:
        entry = self._entry
        is_usable = entry and time.time() < entry.expires_at and (since is None or entry.requested_at >= since)
        return entry if is_usable else None

    def _start(self) -> _Refresh:
        with self._lock:
            now, last = time.monotonic(), self._refresh
            if last and (not last.done.is_set() or now - last.failed_at < _RETRY_PAUSE):
                return last
            is_outage = last is not None and now - last.failed_at < _OUTAGE
            refresh = _Refresh(now, now if is_outage else now + _PATIENCE)
            threading.Thread(target=self._run, args=[refresh], name="conclave-refresh", daemon=True).start()
            self._refresh = refresh
            return refresh

    def _run(self, refresh: _Refresh) -> None:
        try:
            value, expires_at = self._fetch()
            self._entry = _Entry(value, refresh.started_at, expires_at)
        # httpx raises RuntimeError once the client is closed.
        except (ConclaveError, RuntimeError) as error:
            log.warning("Cannot fetch %s: %s", self._name, error)
            refresh.error, refresh.failed_at = str(error), time.monotonic()
        finally:
            refresh.done.set()


# Long enough to give up on one silent node and to ask another.
_PATIENCE = 2.0
_RETRY_PAUSE = 0.25
# For this long after a failed refresh, the next one is expected to fail too, and readers do not wait for it.
_OUTAGE = 1.0
