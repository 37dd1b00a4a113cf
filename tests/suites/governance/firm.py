"""The account of all tests. `Staff` may request `Ops`, which admits to the application `app`. Lena and Omar manage `Ops`."""

import csv
import io
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import Any

import servers
from application import Application
from proxy import Proxy
from tenant import Tenant
from vendors import Vendor
from wire import Request, Response, send, wait_for

CALLBACK = "https://app.example.com/callback"
REASON = "Incident 4711"
HOUR_S = 3600
DAY_S = 24 * HOUR_S


class Firm:
    def __init__(self, urls: list[str]) -> None:
        self.root = Tenant(urls)
        self.root.create_group("Staff")
        ops = self.root.create_group("Ops")
        self.root.call("POST", "roles", {"name": "lead", "manages": {"groups": [ops]}})
        self.root.call("PATCH", "groups/Ops", {"requests": {"eligible": ["Staff"], "max_duration_s": DAY_S}})

        client = {"id": "app", "name": "Pager", "redirect_uris": [CALLBACK], "access": {"groups": ["Ops"]}, "groups_claim": "groups"}
        self.client = self.root.call("POST", "clients", client)
        self.client_credentials = {"client_id": "app", "client_secret": self.client["client_secret"]}

        self.amara = self.hire("amara")
        self.lena = self.hire("lena", "lead")
        self.omar = self.hire("omar", "lead")

    def hire(self, name: str, *roles: str) -> Tenant:
        self.root.create_user_with_password(name, "Staff", roles=roles)
        return self.root.act_as(name)

    @contextmanager
    def provision(self) -> Iterator[tuple[Application, Proxy]]:
        """Waits for the end of the first sync, which would hide a change that the leader has missed."""
        application = servers.scim2_server()
        path = "clients/app/provisioning"
        with Proxy(application.url, Vendor()) as proxy:
            self.root.call("PUT", path, {"url": proxy.url, "token": application.token, "groups": ["Ops"], "state": "active"})
            wait_for("the first sync", lambda: "last_sync_at" in self.root.call("GET", path))
            yield application, proxy
            self.root.call("DELETE", path)

    def list_members(self, group: str = "Ops") -> list[str]:
        members = self.root.list_all(f"groups/{group}/members")
        return sorted(self.root.call("GET", f"users/{member['id']}")["name"] for member in members)

    def list_events(self, action: str) -> list[dict[str, Any]]:
        """Only those that succeeded."""
        return [event for event in self.root.call("GET", "audit", action=action)["items"] if event["success"]]

    def start_review(self, due_at: float, **fields: object) -> str:
        """Returns its path, once it is open."""
        settings = {"name": "Q1", "applications": ["app"], "due_at": datetime.fromtimestamp(due_at, UTC).isoformat()}
        review = f"access-reviews/{self.root.call('POST', 'access-reviews', settings | fields)['id']}"
        self.wait_for_state(review, "open")
        return review

    def wait_for_state(self, path: str, state: str) -> None:
        wait_for(path, lambda: self.root.call("GET", path)["state"], state)

    def read_item_states(self, review: str) -> dict[str, str]:
        return {item["holder"]["login"]: item["state"] for item in self.root.list_all(f"{review}/items")}


def request_access(user: Tenant, duration_s: int = HOUR_S) -> str:
    """Returns the path of the request."""
    request = user.call("POST", "access-requests", {"group": "Ops", "reason": REASON, "duration_s": duration_s})
    return f"access-requests/{request['id']}"


def decide_items(reviewer: Tenant, review: str, **decisions: str) -> None:
    """The decisions are by login."""
    ids = {item["holder"]["login"]: item["id"] for item in reviewer.list_all(f"{review}/items")}
    items = [{"id": ids[login], "decision": decision} for login, decision in decisions.items()]
    reviewer.call("POST", f"{review}/decisions", {"items": items})


def send_to(url: str, user: Tenant, method: str, path: str, **query: str) -> Response:
    """One attempt at one node."""
    return send(url, Request(method, f"/v1/accounts/{user.id}/{path}", None, query, {"authorization": f"Bearer {user.token}"}))


def parse_csv(file: bytes) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(file.decode("utf-8-sig"))))
