"""What all stories begin with: a new account, and an application that admits its group `Staff`."""

import os
import unittest
from typing import Any

import browser
import servers
from application import Application
from proxy import Proxy
from quirks import Quirk, Quirky
from tenant import Tenant
from vendors import Vendor
from wire import wait_for

URLS = os.environ["URLS"].split()
SETTINGS = "clients/app/provisioning"


class Story(unittest.TestCase):
    maxDiff = None
    vendor: type[Vendor] = Vendor
    urls = URLS

    def start_application(self) -> Application:
        return servers.scim2_server()

    def setUp(self) -> None:
        self.app = self.start_application()
        self.proxy = self.enterContext(Proxy(self.app.url, self.vendor()))
        self.tenant = Tenant(self.urls)
        self.tenant.secrets.add(self.app.token)
        self.tenant.create_group("Staff")
        self.clients: dict[str, dict[str, Any]] = {}
        self.create_client("app")

    def tearDown(self) -> None:
        self.assertEqual(self.proxy.violations, [])
        self.assertNotIn("DELETE", [exchange.route.split()[0] for exchange in self.proxy.exchanges])

        logs = list((servers.WORK / "dev").rglob("*.log"))
        self.assertTrue(logs)
        for log in [servers.WORK / "dev.log", *logs]:
            self.assertFalse(self.app.token.encode() in log.read_bytes(), f"{log} has the token")

    def create_client(self, client: str) -> None:
        settings = {"redirect_uris": [f"https://{client}.example.com/callback"], "access": {"groups": ["Staff"]}}
        self.clients[client] = self.tenant.call("POST", "clients", {"id": client, "name": client.title(), **settings})

    def sign_in(self, name: str, client: str = "app") -> None:
        browser.sign_in(self.tenant, self.clients[client], name)

    def set_quirks(self, *quirks: Quirk) -> None:
        self.proxy.vendor = Quirky(*quirks)

    def provision(self, *groups: str, client: str = "app", **changes: object) -> None:
        path = f"clients/{client}/provisioning"
        settings = {"url": self.proxy.url, "token": self.app.token, "profile": self.vendor.profile, "groups": groups}
        self.tenant.call("PUT", path, settings | {"state": "active"} | changes)
        self.addCleanup(self.tenant.call, "DELETE", path)

    def admit(self, **rule: list[str]) -> None:
        self.tenant.call("PATCH", "clients/app", {"access": {"groups": [], "roles": [], "users": []} | rule})

    def expect_active(self, *names: str) -> None:
        wait_for("the application's active users", self.app.list_active, sorted(names))

    def expect_groups(self, **members: list[str]) -> None:
        expected = sorted((group, sorted(names)) for group, names in members.items())
        wait_for("the application's groups", self.app.list_groups, expected)

    def list_links(self) -> list[dict[str, Any]]:
        return self.tenant.list_all(f"{SETTINGS}/users")

    def expect_links(self, **counts: int) -> None:
        """Waits until Conclave has recorded so many users in each state, and none in another."""
        expected = sorted(state for state, count in counts.items() for _ in range(count))
        wait_for("the states of the links", lambda: sorted(link["state"] for link in self.list_links()), expected)

    def sync(self) -> None:
        self.tenant.call("POST", f"{SETTINGS}/sync")
        wait_for("the end of the sync", lambda: self.read_status()["sync_pending"], False)

    def read_status(self) -> dict[str, Any]:
        return self.tenant.call("GET", SETTINGS)

    def list_errors(self) -> list[str]:
        """That of the application as a whole, and those of its users."""
        return [holder["error"] for holder in (self.read_status(), *self.list_links()) if "error" in holder]

    def wait_for_error(self) -> None:
        wait_for("an error", lambda: bool(self.list_errors()))

    def expect_items(self, user: str, *, is_complete: bool, **items: str) -> None:
        """Waits for the evidence, or else the reason, of each channel of an offboarding."""

        def read() -> tuple[bool, dict[str, str]]:
            view = self.tenant.call("GET", f"users/{user}/offboarding")
            seen = {item["by"]: item.get("evidence") or item.get("reason") or item["state"] for item in view["items"]}
            return view["complete"], seen

        wait_for("the offboarding", read, (is_complete, items))

    def confirm_hold(self, user: str, reason: str) -> None:
        [hold] = [link["hold"] for link in self.list_links() if link.get("login") == user]
        self.assertEqual(hold["reason"], reason)
        self.tenant.call("POST", f"{SETTINGS}/users/{user}/confirm", {"remote_id": hold["remote_id"]})

    def preview(self, *tallies: str) -> list[list[str]]:
        """The names in each of these parts of a preview."""
        preview = self.tenant.call("POST", f"{SETTINGS}/preview")
        return [sorted(user["name"].partition("@")[0] for user in preview[tally]["first"]) for tally in tallies]

    def list_orphans(self) -> dict[str, str]:
        """The reason for each name."""
        page = self.tenant.call("GET", f"{SETTINGS}/orphans")
        accounts = page["accounts"]
        while "next" in page:
            page = self.tenant.call("GET", f"{SETTINGS}/orphans", cursor=page["next"])
            accounts += page["accounts"]

        self.assertTrue(page["complete"], page)
        return {account["email"].partition("@")[0]: account["reason"] for account in accounts}

    def deactivate_orphan(self, name: str) -> None:
        path = f"{SETTINGS}/deactivations"
        self.tenant.call("POST", path, {"remote_ids": [self.app.find_user(name)["id"]]})
        wait_for("the deactivation", lambda: [one["state"] for one in self.tenant.list_all(path)], ["verified"])

    def read_offboarding(self, user: str) -> tuple[bool, str]:
        """Whether the offboarding is complete, and the state of its SCIM item for the application."""
        view = self.tenant.call("GET", f"users/{user}/offboarding")
        [item] = [item for item in view["items"] if (item["client"], item["by"]) == ("app", "scim")]
        return view["complete"], item["state"]
