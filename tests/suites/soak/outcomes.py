"""How a step can end besides success, and how to wait for a known outcome."""

import threading
import time
from collections.abc import Callable

# A quorum exists throughout the run, so nothing may stay unavailable for this long.
PATIENCE_S = 60
POLL_S = 0.2

_interrupted = threading.Event()


class Violation(Exception):
    """The cluster has broken a promise."""


class Unknown(Exception):
    """A request got no response, or 503. It may or may not have taken effect."""


def interrupt_run(_signal: int, _frame: object) -> None:
    """The nodes get the signal too, so no thread may go on waiting for them."""
    _interrupted.set()
    raise KeyboardInterrupt


def require(condition: object, message: str) -> None:
    if not condition:
        raise Violation(message)


def retry[T](attempt: Callable[[], T], patience_s: float = PATIENCE_S) -> T:
    """Repeats the attempt until its outcome is known."""
    deadline = time.monotonic() + patience_s
    while True:
        try:
            return attempt()
        except Unknown as unknown:
            require(time.monotonic() < deadline, f"after {patience_s} s: {unknown}")
            if _interrupted.wait(POLL_S):
                raise


def wait_until(what: str, has_happened: Callable[[], object]) -> None:
    def look() -> None:
        if not has_happened():
            raise Unknown(f"still waiting until {what}")

    retry(look)
