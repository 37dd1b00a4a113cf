"""The requests of another account, which show whether the work of one account stalls the rest."""

import json
import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from threading import Event
from typing import Any, Self

import fill
from load import bearer
from processes import Failed

PAUSE_S = 0.005


class Bystander:
    """Sends one request after the other, from `with` to its end. The time of a write includes its retries."""

    def __init__(self, url: str, account: Any, writes: bool) -> None:
        self.connection, self.account = fill.Connection(url), account
        self.send = self.write if writes else self.check
        self.times_ms: list[float] = []
        self.over, self.pool = Event(), ThreadPoolExecutor(1)

    def __enter__(self) -> Self:
        self.send()
        self.running = self.pool.submit(self.repeat)
        return self

    def __exit__(self, *_: object) -> None:
        self.over.set()
        self.pool.shutdown()
        self.connection.http.close()
        self.running.result()

    def repeat(self) -> None:
        while not self.times_ms or not self.over.wait(PAUSE_S):
            begun = time.perf_counter()
            self.send()
            self.times_ms.append(1000 * (time.perf_counter() - begun))

    def write(self) -> None:
        role = json.dumps({"name": f"r-{secrets.token_hex(8)}"})
        self.connection.post(f"{self.account.base}/roles", role, self.account.root)

    def check(self) -> None:
        self.connection.http.request("GET", self.account.check, headers=bearer(self.account.dev))
        response = self.connection.http.getresponse()
        text = response.read()
        if response.status != 200:
            raise Failed(f"a check of another account answered {response.status}: {text[:300]!r}")
