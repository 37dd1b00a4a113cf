"""A new account of a Conclave cluster, and what its administrator does there."""

import copy
import http.client
import itertools
import secrets
import time
from collections.abc import Iterable
from typing import Any

from application import DOMAIN, Application
from wire import PATIENCE_S, POLL_S, Request, Response, encode, send

# A user with groups takes several of the 100 actions of a transaction.
BATCH = 25
PASSWORD = "seven kettles on a shelf"


class Tenant:
    def __init__(self, urls: list[str]) -> None:
        self.urls, self.token = itertools.cycle(urls), ""
        # No response may contain one of these.
        self.secrets: set[str] = set()

        self.root = {"email": f"root-{secrets.token_hex(6)}@conclave.example", "password": PASSWORD}
        self.id = self.call("POST", "/iam/v1/SignUpAsRootUser", self.root)["accountId"]
        self.sign_in_as_root()

    def sign_in_as_root(self) -> None:
        self.token = ""
        self.token = self.call("POST", "/v1/sign-in", self.root)["access_token"]

    def act_as(self, name: str) -> Tenant:
        other = copy.copy(self)
        other.token = ""
        other.token = other.call("POST", "sign-in", {"login": name, "password": PASSWORD})["access_token"]
        return other

    def call(self, method: str, path: str, body: Any = None, **query: str) -> Any:
        """A relative path is below the account."""
        headers = {"content-type": "application/json"}
        if self.token:
            headers["authorization"] = f"Bearer {self.token}"
            if method != "GET":
                headers["idempotency-key"] = secrets.token_hex(16)
        request = Request(method, path if path[0] == "/" else f"/v1/accounts/{self.id}/{path}", body, query, headers)

        response = self.send(request)
        assert response.is_success, f"{method} {path}: {response}"
        return response.body

    def send(self, request: Request) -> Response:
        """Each request goes to the next node, until one can serve it."""
        path = request.path
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            try:
                response = send(next(self.urls), request)
            except (ConnectionError, http.client.IncompleteRead):
                continue
            assert not any(secret.encode() in encode(response.body) for secret in self.secrets), f"{path} shows the token"
            if response.status != 503:
                return response
            time.sleep(POLL_S)
        raise AssertionError(f"no node serves {request.method} {path}")

    def list_all(self, path: str) -> list[dict[str, Any]]:
        page = self.call("GET", path, limit="200")
        items = page["items"]
        while page.get("next"):
            page = self.call("GET", path, limit="200", cursor=page["next"])
            items += page["items"]
        return items

    def commit(self, actions: list[dict[str, Any]]) -> None:
        for start in range(0, len(actions), BATCH):
            self.call("POST", "transactions", {"actions": actions[start : start + BATCH]})

    def create_group(self, name: str) -> str:
        return self.call("POST", "groups", {"name": name})["id"]

    def create_users(self, names: Iterable[str], *groups: str, **fields: object) -> None:
        common = {"action": "create_user", "last_name": "Example", "passwordless": True, "groups": groups}
        users = ({"name": name, "email": f"{name}@{DOMAIN}", "first_name": name.title()} for name in names)
        self.commit([common | user | fields for user in users])

    def create_user_with_password(self, name: str, *groups: str, **fields: object) -> str:
        user = {"name": name, "email": f"{name}@{DOMAIN}", "password": PASSWORD, "groups": groups}
        return self.call("POST", "users", user | fields)["id"]

    def find_user_id(self, name: str) -> str:
        return self.call("GET", f"users/{name}")["id"]

    def create_directory(self, trusted_domains: list[str]) -> Application:
        """The account as a SCIM server."""
        directory = self.call("POST", "directories", {"name": "upstream", "trusted_domains": trusted_domains})
        return Application(f"{next(self.urls)}/scim/v2", directory["api_key"])
