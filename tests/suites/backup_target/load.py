"""Creates groups in the background, and records when each was acknowledged."""

import http.client
import secrets
import threading
import time
from contextlib import suppress

from tenant import Tenant
from wire import Request, send, wait_for

PAUSE_S = 0.05


class Load:
    def __init__(self, tenant: Tenant, urls: list[str]) -> None:
        self.path = f"/v1/accounts/{tenant.id}/groups"
        self.headers = {"content-type": "application/json", "authorization": f"Bearer {tenant.token}"}
        self.acknowledged: list[tuple[str, float]] = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=[url], daemon=True) for url in urls]

        for thread in self.threads:
            thread.start()

    def write(self, url: str) -> None:
        while not self.stopping.wait(PAUSE_S):
            name = f"load-{secrets.token_hex(8)}"
            with suppress(OSError, http.client.HTTPException):
                if send(url, Request("POST", self.path, {"name": name}, headers=self.headers)).is_success:
                    self.acknowledged.append((name, time.time()))

    def expect_writes(self, count: int = 20) -> None:
        goal = len(self.acknowledged) + count
        wait_for(f"{count} more writes", lambda: len(self.acknowledged) >= goal)

    def list_before(self, moment: float) -> set[str]:
        return {name for name, at in self.acknowledged if at < moment}

    def stop(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()
