"""The HTTP API of a running conformance suite."""

import json
import ssl
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

from browser_tasks import LAST_TASK
from clients.cluster import Failed

Log = list[dict[str, Any]]

RESULTS = {"PASSED": "passed", "WARNING": "warned", "REVIEW": "to review", "SKIPPED": "skipped", "FAILED": "failed"}
MODULE_SECONDS = 240
STUCK_SECONDS = 15


class Suite:
    """It gets passwords and private keys, and its certificate is trusted as it is, so it must be on this machine."""

    def __init__(self, url: str) -> None:
        parts = urllib.parse.urlsplit(url)
        if parts.scheme != "https" or parts.hostname != "localhost":
            raise Failed("SUITE_URL must begin with https://localhost")

        self.url = url.rstrip("/")
        self.certificate = ssl.get_server_certificate(("localhost", parts.port or 443))
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cadata=self.certificate))
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)

    def call(self, method: str, path: str, body: object = None, **query: object) -> Any:
        texts = {name: value if isinstance(value, str) else json.dumps(value) for name, value in query.items() if value}
        url = f"{self.url}/api/{path}?{urllib.parse.urlencode(texts)}"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)

        try:
            with self._opener.open(request, timeout=120) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            raise Failed(f"{method} {url}: {error.code} {error.read().decode()[:500]}") from None

    def run_module(self, plan_id: str, module: dict[str, Any]) -> tuple[str, Log]:
        """Returns the result and the log. A module that does not finish has failed."""
        test = self.call("POST", "runner", test=module["testModule"], plan=plan_id, variant=module.get("variant"))["id"]
        deadline = time.monotonic() + MODULE_SECONDS

        while (info := self.call("GET", f"info/{test}"))["status"] not in ("FINISHED", "INTERRUPTED"):
            if time.monotonic() > deadline or (info["status"] == "WAITING" and self._is_stuck(test)):
                self.call("DELETE", f"runner/{test}")
                break
            time.sleep(1)

        is_complete = info["status"] == "FINISHED" and info.get("result") in RESULTS
        return info["result"] if is_complete else "FAILED", self.call("GET", f"log/{test}")

    def _is_stuck(self, test: str) -> bool:
        """Whether the browser has stopped on a page of Conclave that the module did not expect."""
        log: Log = self.call("GET", f"log/{test}")
        if any(entry.get("page_source") for entry in log):
            return False

        last = log[-1]
        has_stopped = last.get("task") == LAST_TASK and last.get("browser") == "complete"
        return has_stopped and time.time() - float(last["time"]) / 1000 > STUCK_SECONDS
