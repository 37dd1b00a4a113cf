"""Fills a cluster through its API, with little CPU time for the client."""

import http.client
import itertools
import json
import math
import secrets
import threading
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any
from urllib.parse import urlsplit

import seed
from load import bearer
from processes import Failed, run, say, until

from cluster import expect

# The most that a transaction holds.
BATCH = 100
CONNECTIONS = 32
PROGRESS_S = 15
PATIENCE_S = 120
TEAM_SIZE = 20


class Connection:
    """A keep-alive connection that retries what the node cannot do now."""

    def __init__(self, url: str) -> None:
        self.http = http.client.HTTPConnection(urlsplit(url).netloc, timeout=30)
        self.retries = 0

    def post(self, path: str, body: str, token: str | None = None) -> bytes:
        headers = {"content-type": "application/json", "idempotency-key": secrets.token_hex(16)}
        if token:
            headers["authorization"] = f"Bearer {token}"
        deadline = time.monotonic() + PATIENCE_S
        while True:
            try:
                self.http.request("POST", path, body.encode(), headers)
                response = self.http.getresponse()
                status, text = response.status, response.read()
            except (OSError, http.client.HTTPException) as error:
                self.http.close()
                status, text = 0, str(error).encode()
            if status in (200, 201):
                return text
            if status not in (0, 429, 503) or time.monotonic() > deadline:
                raise Failed(f"POST {path} answered {status}: {text[:300]!r}")
            self.retries += 1
            time.sleep(0.2)


def repeat(
    url: str, what: str, count: int, job: Callable[[Connection, int], object], each: int = 1, limit_s: float = math.inf
) -> int:
    """Runs `job` for the numbers below `count`, each of which makes `each` of `what`. Returns how many ran in time."""
    numbers, stop, begun = itertools.count(), threading.Event(), time.monotonic()
    connections, done = [Connection(url) for _ in range(CONNECTIONS)], [0] * CONNECTIONS

    def work(worker: int) -> None:
        try:
            while not stop.is_set() and time.monotonic() - begun < limit_s and (number := next(numbers)) < count:
                job(connections[worker], number)
                done[worker] += 1
        finally:
            stop.set()
            connections[worker].http.close()

    def progress() -> None:
        made, seconds = each * sum(done), time.monotonic() - begun
        retries = sum(connection.retries for connection in connections)
        retried = f", {retries:,} retries" if retries else ""
        say(f"  {made:,} of {each * count:,} {what} after {seconds:.0f} s, {made / seconds:,.0f} a second{retried}")

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        try:
            workers = [pool.submit(work, worker) for worker in range(CONNECTIONS)]
            while wait(workers, PROGRESS_S).not_done:
                progress()
        finally:
            stop.set()
    for worker in workers:
        worker.result()
    progress()
    return sum(done)


def users(
    url: str, account: Any, count: int, cost: dict[str, str], active: int, limit_s: float = math.inf
) -> tuple[int, list[str]]:
    """Imports users with a password hash. About `active` of them, evenly spread, get the role `deployer`. Returns the
    number of users, and the names of those with the role."""
    passes, memory = cost["CONCLAVE_ARGON2_ITERATIONS"], cost["CONCLAVE_ARGON2_MEMORY_KIB"]
    hashed = run("argon2", "sixteen bytes...", "-id", "-t", passes, "-k", memory, "-e", input=seed.PASSWORD).strip()
    with_role = min(BATCH, math.ceil(BATCH * active / count))
    actions = [
        {"action": "create_user", "name": f"u-#-{at}", "password_hash": hashed, "roles": ["deployer"] * (at < with_role)}
        for at in range(BATCH)
    ]
    template = json.dumps({"actions": actions}, separators=(",", ":"))

    def create(connection: Connection, batch: int) -> None:
        connection.post(f"{account.base}/transactions", template.replace("#", str(batch)), account.root)

    batches = repeat(url, "users", math.ceil(count / BATCH), create, BATCH, limit_s)
    return batches * BATCH, [f"u-{batch}-{at}" for batch in range(batches) for at in range(with_role)]


def employees(url: str, account: Any, count: int) -> str:
    """Imports users who have the role `employee`, and are in the group `all` and in a team. Returns the import's ID."""
    rows = (f"u{n}@example.com,First{n},Last{n},all;team-{n // TEAM_SIZE},employee\n" for n in range(count))
    table = ("email,first_name,last_name,groups,roles\n" + "".join(rows)).encode()
    request = urllib.request.Request(f"{url}{account.base}/imports", table, bearer(account.root, content_type="text/csv"))
    with urllib.request.urlopen(request, timeout=300) as response:
        path = f"{account.base}/imports/{json.load(response)['id']}"

    until("the end of the import", lambda: expect(200, url, "GET", path, account.root)["state"] != "running", 850, 0.1)
    state = expect(200, url, "GET", path, account.root)
    if state["created"] < count:
        raise Failed(f"the import has ended with {state}")
    return state["id"]


def root(number: int) -> dict[str, str]:
    """The credentials of an account's root user."""
    return {"email": f"root-{number}@example.com", "password": seed.PASSWORD}


def accounts(url: str, count: int, limit_s: float = math.inf) -> int:
    """Creates accounts, and returns how many. Each costs a password hash: root users cannot be imported."""

    def create(connection: Connection, number: int) -> None:
        connection.post("/v1/accounts", json.dumps(root(number)))

    return repeat(url, "accounts", count, create, limit_s=limit_s)


def openid_keys(url: str, count: int) -> None:
    """Gives the first accounts a client, and with it the keys of an OpenID Provider."""
    client = json.dumps({"name": "Bench", "redirect_uris": ["https://app.example.com/callback"]})

    def create(connection: Connection, number: int) -> None:
        tokens = json.loads(connection.post("/v1/sign-in", json.dumps(root(number))))
        connection.post(f"/v1/accounts/{tokens['account']}/clients", client, tokens["access_token"])

    repeat(url, "accounts with OpenID keys", count, create)
