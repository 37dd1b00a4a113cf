"""A new account of a Conclave cluster, and what its administrator does there."""

import http.client
import itertools
import secrets
import time
from collections.abc import Iterable
from typing import Any

from application import DOMAIN, Application
from wire import PATIENCE_S, POLL_S, Request, encode, send

# A user with groups takes several of the 100 actions of a transaction.
BATCH = 25


class Tenant:
    def __init__(self, urls: list[str]) -> None:
        self.urls, self.token = itertools.cycle(urls), ""
        # No response may contain one of these.
        self.secrets: set[str] = set()

        root = {"email": f"root-{secrets.token_hex(6)}@conclave.example", "password": "seven kettles on a shelf"}
        self.id = self.call("POST", "/iam/v1/SignUpAsRootUser", root)["accountId"]
        self.token = self.call("POST", "/v1/sign-in", root)["access_token"]

    def call(self, method: str, path: str, body: Any = None, **query: str) -> Any:
        """Each request goes to the next node, until one can serve it. A relative path is below the account."""
        headers = {"content-type": "application/json"}
        if self.token:
            headers["authorization"] = f"Bearer {self.token}"
            if method != "GET":
                headers["idempotency-key"] = secrets.token_hex(16)
        request = Request(method, path if path[0] == "/" else f"/v1/accounts/{self.id}/{path}", body, query, headers)

        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            try:
                response = send(next(self.urls), request)
            except (ConnectionError, http.client.IncompleteRead):
                continue
            assert not any(secret.encode() in encode(response.body) for secret in self.secrets), f"{path} shows the token"
            if response.status != 503:
                assert response.is_success, f"{method} {path}: {response}"
                return response.body
            time.sleep(POLL_S)
        raise AssertionError(f"no node serves {method} {path}")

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

    def find_user_id(self, name: str) -> str:
        return self.call("GET", f"users/{name}")["id"]

    def create_directory(self, trusted_domains: list[str]) -> Application:
        """The account as a SCIM server."""
        directory = self.call("POST", "directories", {"name": "upstream", "trusted_domains": trusted_domains})
        return Application(f"{next(self.urls)}/scim/v2", directory["api_key"])
