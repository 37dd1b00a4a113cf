"""Provisioned applications that send large groups, or respond slowly.

The node needs open sign-up, no rate limits, and 127.0.0.1 in `outbound_allow`.
"""

import contextlib
import json
import threading
import time
import urllib.parse
import urllib.request
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self

PASSWORD = "plum orbit lantern 47 gravel"
TIMEOUT_SECONDS = 600
# Below the node's timeout of 15 seconds, so that each request keeps its place.
SLOW_SECONDS = 12
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Applications(ThreadingHTTPServer):
    """Any number of SCIM servers on one loopback port, each below its own path."""

    request_queue_size = 1024

    def __init__(self, group_attribute: bytes = b'"members":[]', *, is_slow: bool = False) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.group = b'{"id":"staff","displayName":"staff",' + group_attribute + b"}"
        self.is_slow = is_slow
        self.closed = threading.Event()
        # Both by the path of the user.
        self.users: dict[str, dict[str, Any]] = {}
        self.deactivated_at: dict[str, float] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.closed.set()
        self.shutdown()
        self.server_close()

    def respond(self, method: str, path: str, body: dict[str, Any]) -> bytes:
        if "?" in path:
            found = [{"id": "staff", "displayName": "staff"}] if "/Groups?" in path else self.find_users(path)
            return json.dumps({"totalResults": len(found), "Resources": found}).encode()
        if "/Groups/" in path:
            return self.group

        if "/Users" not in path:
            return b"{}"

        if method == "POST":
            path = f"{path}/{body['userName']}"
            self.users[path] = body | {"id": body["userName"]}
        elif method == "PATCH" and body["Operations"][-1]["value"] is False:
            self.users[path]["active"] = False
            self.deactivated_at.setdefault(path, time.monotonic())
            self.closed.wait(SLOW_SECONDS if self.is_slow else 0)
        elif method == "PATCH":
            self.users[path]["active"] |= any(operation.get("value") is True for operation in body["Operations"])
        return json.dumps(self.users[path]).encode()

    def find_users(self, path: str) -> list[dict[str, Any]]:
        base, _, query = urllib.parse.unquote_plus(path).partition("?")
        name = query.partition('userName eq "')[2].partition('"')[0]
        user = self.users.get(f"{base}/{name}")
        return [user] if user else []


class Handler(BaseHTTPRequestHandler):
    server: Applications

    def do_GET(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = self.server.respond(self.command, self.path, json.loads(sent or "{}"))

        # The node closes the connection if it has no memory for the response.
        with contextlib.suppress(ConnectionError):
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_POST = do_PATCH = do_GET

    def log_message(self, *_: object) -> None:
        pass


class ProvisionedAccount:
    """A new account whose applications get the users with the role `employee`, until the end of `with`."""

    def __init__(self, url: str, server: Applications, count: int) -> None:
        self.url = url
        self.root = {"email": f"{uuid.uuid4().hex}@example.com", "password": PASSWORD}
        self.id = send("POST", f"{url}/v1/accounts", self.root)["account"]["id"]
        self.sign_in()
        self.call("POST", "/roles", {"name": "employee", "permissions": []})

        self.clients = [f"app-{number}" for number in range(count)]
        for client in self.clients:
            self.call("POST", "/clients", {"id": client, "name": client, "access": {"roles": ["employee"]}})
            settings = {
                "url": f"http://127.0.0.1:{server.server_port}/{self.id}/{client}",
                "token": "token-of-the-mock-application",
                "state": "active",
                "attributes": [{"name": "userName", "from": "login"}],
            }
            self.call("PUT", f"/clients/{client}/provisioning", settings)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        """Deletes the applications, or the node would keep calling a port that is no longer ours."""
        if failure is None:
            self.sign_in()
            for client in self.clients:
                self.call("DELETE", f"/clients/{client}")

    def sign_in(self) -> None:
        self.token = send("POST", f"{self.url}/v1/sign-in", self.root)["access_token"]

    def call(self, method: str, path: str, body: object = None) -> Any:
        return send(method, f"{self.url}/v1/accounts/{self.id}{path}", body, self.token)

    def hire(self) -> str:
        """Creates a user, and waits until all applications have them."""
        name = f"user-{uuid.uuid4().hex[:12]}"
        self.call("POST", "/users", {"name": name, "passwordless": True, "roles": ["employee"]})

        def is_active(client: str) -> bool:
            users = self.call("GET", f"/clients/{client}/provisioning/users?state=active")["items"]
            return any(user["login"] == name for user in users)

        wait_until(f"the accounts of {name}", lambda: all(map(is_active, self.clients)))
        return name

    def send_group(self) -> None:
        self.call("POST", "/groups", {"name": "staff"})
        for client in self.clients:
            self.call("PATCH", f"/clients/{client}/provisioning", {"groups": ["staff"]})

    def list_group_states(self) -> set[str]:
        """The states of the group in all applications. `delayed` is one that waits for a retry, for lack of memory."""
        states = set()
        for client in self.clients:
            path = f"/clients/{client}/provisioning"
            state = self.call("GET", f"{path}/groups")["items"][0]["state"]
            is_delayed = state == "pending" and "max_outbound_bytes" in json.dumps(self.call("GET", path))
            states.add("delayed" if is_delayed else state)
        return states


class QuietAccount(contextlib.ExitStack):
    """An account with one quick application. Use it in `with`, or call `close`."""

    def __init__(self, url: str) -> None:
        super().__init__()
        self.server = self.enter_context(Applications())
        self.account = self.enter_context(ProvisionedAccount(url, self.server, 1))
        self.leaver = self.account.hire()

    def time_deactivation(self) -> float:
        """Seconds from sending `disable` until the application has the request. Then prepares the next leaver."""
        path = f"/{self.account.id}/app-0/Users/{self.leaver}"
        begun = time.monotonic()
        self.account.call("POST", f"/users/{self.leaver}/disable")
        wait_until("the deactivation", lambda: path in self.server.deactivated_at)

        self.account.sign_in()
        self.leaver = self.account.hire()
        return self.server.deactivated_at[path] - begun


def check_large_groups(url: str, applications: int = 10, group_bytes: int = 15 << 20) -> None:
    """Syncs groups of tiny members, and one of other values, beside the honest large group of another account.

    `group_bytes` must be at least 2 MiB, or the other values fit.
    """
    tiny = repeat(b'{"value":"1"}', group_bytes)
    member = b'{"value":"%036d","display":"Amara Okafor","$ref":"https://scim.example.com/v2/Users/%036d"}'
    honest = b",".join(member % (number, number) for number in range(group_bytes // 160))

    with contextlib.ExitStack() as stack:

        def provision(attribute: bytes, count: int) -> ProvisionedAccount:
            server = stack.enter_context(Applications(attribute))
            return stack.enter_context(ProvisionedAccount(url, server, count))

        crowded = provision(b'"members":[%b]' % tiny, applications)
        large = provision(b'"members":[%b]' % honest, 1)
        faulty = provision(b'"other":[%b]' % tiny, 1)

        crowded.send_group()
        large.send_group()
        wait_until("the honest group", lambda: large.list_group_states() == {"active"})
        wait_until("the groups of tiny members", lambda: crowded.list_group_states() <= {"active", "delayed"})

        faulty.send_group()
        wait_until("the group of other values", lambda: faulty.list_group_states() <= {"active", "failed"})
        if faulty.list_group_states() != {"failed"}:
            raise AssertionError("the node has parsed a group of other values whole")


def time_deactivation(url: str, accounts: int = 6, applications: int = 50) -> float:
    """Seconds for a deactivation, while those of other accounts wait for their slow applications."""
    with contextlib.ExitStack() as stack:
        quiet = stack.enter_context(QuietAccount(url))
        server = stack.enter_context(Applications(is_slow=True))
        slow = [stack.enter_context(ProvisionedAccount(url, server, applications)) for _ in range(accounts)]

        leavers = [account.hire() for account in slow]
        for account, leaver in zip(slow, leavers, strict=True):
            account.call("POST", f"/users/{leaver}/disable")
        places = min(accounts * applications, 256)
        wait_until("the slow deactivations", lambda: len(server.deactivated_at) >= places)

        return quiet.time_deactivation()


def repeat(item: bytes, total_bytes: int) -> bytes:
    return b",".join([item] * (total_bytes // (len(item) + 1)))


def send(method: str, url: str, body: object = None, token: str | None = None) -> Any:
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    data = None if body is None else json.dumps(body).encode()
    with OPENER.open(urllib.request.Request(url, data, headers, method=method), timeout=60) as response:
        return json.loads(response.read() or "null")


def wait_until(what: str, is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited in vain for {what}")
        time.sleep(0.2)
