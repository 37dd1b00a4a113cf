"""State that must not cross a fork, or pass from one event loop to another."""

import os
from collections.abc import Callable

from anyio.lowlevel import current_token


class PerProcess[T]:
    """A value that each process creates for itself.

    A worker of gunicorn or Celery inherits its parent's sockets and locks, but not the threads that would release them.
    This compares process IDs, because servers that fork in C do not run the hooks of `os.register_at_fork`.
    """

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[int, T] = {}

    def get(self) -> T:
        process = os.getpid()
        if process not in self._values:
            self._values.setdefault(process, self._create())
        return self._values[process]


class PerEventLoop[T]:
    """A value that is replaced when another event loop uses it, as after each `asyncio.run`.

    Connections and locks work only in their own loop. The garbage collector closes those of a loop that has ended.
    """

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._current: tuple[object, T] | None = None

    def get(self) -> T:
        owner, current = (os.getpid(), current_token()), self._current
        if current is None or current[0] != owner:
            current = self._current = owner, self._create()
        return current[1]
