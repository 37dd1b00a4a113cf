"""Builds accounts that are at several limits at once.

Their names are those in the examples of the OpenAPI specification, so that each example asks about the worst case.
"""

import os
import subprocess
import time
import uuid
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from typing import Any

from wire import Headers, bearer, call, sign_in

PASSWORD = os.environ["PASSWORD"]
MEMBER = "dev@example.com"
CALLBACK = "https://app.example.com/callback"
PROXIED_HOST = "wiki.example.com"
ANCESTORS = 64
TEAM_BINDINGS = 5
# As many as a user may send in a day.
REQUESTS = 20


@dataclass(frozen=True)
class Shape:
    """One member is in all teams, and the colleagues through one group. The teams are at the bottom of a chain of groups."""

    name: str
    teams: int
    depth: int
    colleagues: int
    # Of the top group, on records.
    bindings: int
    # Of the top group, each with 1,000 permissions.
    roles: int
    applications: int


class Account:
    def __init__(self, url: str) -> None:
        self.url = url
        root = {"email": f"{uuid.uuid4()}@example.com", "password": PASSWORD}
        self.id = call(url, "POST", "/iam/v1/SignUpAsRootUser", {}, root)["accountId"]
        self.api = f"/v1/accounts/{self.id}"
        self.root = sign_in(url, self.id, root["email"], PASSWORD)

    def call(self, method: str, path: str, body: Any = None) -> Any:
        return call(self.url, method, self.api + path, self.root, body)

    def create_all(self, path: str, bodies: Iterable[Any]) -> list[Any]:
        with ThreadPoolExecutor(8) as pool:
            return list(pool.map(lambda body: self.call("POST", path, body), bodies))

    def run_actions(self, actions: list[Any]) -> None:
        for first in range(0, len(actions), 100):
            self.call("POST", "/transactions", {"actions": actions[first : first + 100]})


class LargeAccount(Account):
    def __init__(self, url: str, shape: Shape, mock: str) -> None:
        super().__init__(url)
        self.shape = shape
        self.teams = [f"team-{number}" for number in range(shape.teams)]
        self.chain = [f"level-{number}" for number in range(shape.depth)]
        self.roles = [f"role-{number}" for number in range(shape.roles)]
        # The values of the routes' parameters.
        self.names = {"account": self.id, "role": self.roles[0], "client": "app-0", "permission": "orders:read"}

        self.create_groups()
        self.create_roles()
        self.create_resources()
        self.create_members()
        self.nest_groups()
        self.create_applications()
        self.connect_other_systems(mock)
        self.create_organization(mock)
        self.import_users()
        self.add_realm_issuer()
        self.call("PATCH", "/settings", {"status_lists": True})

        self.member = sign_in(url, self.id, MEMBER, PASSWORD)
        self.scim = self.create_scim_key()
        self.request_groups()
        self.start_review()

    def create_groups(self) -> None:
        groups = self.create_all("/groups", ({"name": name} for name in ["crowd", *self.teams, *self.chain]))
        self.inner_group = groups[0]["id"]
        self.names["group"] = groups[-1]["id"]

    def create_roles(self) -> None:
        permissions = ["orders:read", *(f"record:action-{number}" for number in range(999))]
        self.create_all("/roles", ({"name": name, "permissions": permissions} for name in self.roles))
        self.call("POST", "/roles", {"name": "reader", "permissions": ["record:read"]})
        chief = {"name": "chief", "permissions": ["iam:*", "admin:users", "admin:clients", "read:profile"], "manages": {"roles": ["reader"]}}
        self.call("POST", "/roles", chief)

        top = self.chain[-1]
        self.run_actions([bind(top, role, "*") for role in ["chief", *self.roles]])
        self.run_actions([bind(top, "reader", f"record/r{number}") for number in range(self.shape.bindings)])
        self.run_actions([bind(team, "reader", f"record/t{number}") for team in self.teams for number in range(TEAM_BINDINGS)])

    def create_resources(self) -> None:
        """No binding reaches `record/42`, so a check must try all."""
        line = [{"type": f"folder{number}", "id": "1"} for number in range(ANCESTORS)] + [{"type": "record", "id": "42"}]
        self.run_actions([{"action": "set_resource", **child, "parents": [parent]} for parent, child in pairwise(line)])

    def create_members(self) -> None:
        self.names["user"] = self.call("POST", "/users", {"name": "dev", "email": MEMBER, "password": PASSWORD})["id"]
        self.names["service"] = self.call("POST", "/service-accounts", {"name": "payment-service"})["id"]
        self.run_actions([add("users/dev", team) for team in self.teams] + [add("service-accounts/payment-service", "crowd")])

        emails = (f"colleague-{number}@example.com" for number in range(self.shape.colleagues))
        self.create_all("/users", ({"email": email, "passwordless": True, "groups": ["crowd"]} for email in emails))

    def nest_groups(self) -> None:
        self.run_actions([add("groups/crowd", team) for team in self.teams])
        self.run_actions([add(f"groups/{team}", self.chain[0]) for team in self.teams])
        self.run_actions([add(f"groups/{inner}", outer) for inner, outer in pairwise(self.chain)])

    def create_applications(self) -> None:
        access = {"groups": [*self.teams, *self.chain][-50:], "roles": self.roles[:50]}
        client = {"redirect_uris": [CALLBACK], "access": access}
        for number in range(self.shape.applications):
            self.call("POST", "/clients", {"id": f"app-{number}", "name": f"App {number}", **client})
        self.call("POST", "/clients", {"id": "portal", "name": "Portal", "type": "public", **client})
        self.call("POST", "/clients", {"id": "mail", "name": "Mail", "ldap": {}, "access": access})

        proxied = {"proxy": {"origins": [f"https://{PROXIED_HOST}"]}, "shared_groups": self.teams[:10], "access": access}
        self.call("POST", "/clients", {"id": "wiki", "name": "Wiki", **proxied})

    def connect_other_systems(self, mock: str) -> None:
        saml = {"entity_id": "https://app.example.com", "acs_urls": ["https://app.example.com/acs"], "idp_initiated": True}
        self.call("PATCH", "/clients/app-0", {"saml": saml})
        self.call("PUT", "/clients/app-0/provisioning", {"url": mock, "token": "of-the-mock", "groups": self.teams[:500]})

        provider = {"id": "corp", "kind": "oidc", "name": "Corp", "issuer": mock, "client_id": "conclave", "client_secret": "secret"}
        self.names["provider"] = self.call("POST", "/identity-providers", provider)["id"]
        self.names["webhook"] = self.call("POST", "/webhooks", {"url": mock, "types": ["role.delete"]})["id"]

        self.names["network"] = self.call("PUT", "/networks/office", {"ranges": ["127.0.0.1"]})["name"]
        policy = {"applications": "all", "outside": ["office"], "require": "aal2"}
        self.names["policy"] = self.call("PUT", "/access-policies/remote", policy)["name"]

    def create_organization(self, mock: str) -> None:
        """Its provider has the same ID as the account's."""
        self.names["organization"] = self.call("POST", "/organizations", {"slug": "acme", "name": "Acme"})["slug"]
        self.call("PUT", "/organizations/acme/members/dev", {"administrator": True})
        self.call("POST", "/organizations/acme/domains", {"domain": "acme.example"})
        self.call("POST", "/organizations/acme/domains/acme.example/verify", {"skip_dns": True})

        provider = {"id": "corp", "kind": "oidc", "name": "Corp", "issuer": mock, "client_id": "conclave", "client_secret": "secret"}
        self.call("POST", "/organizations/acme/identity-providers", provider)
        directory = self.call("POST", "/organizations/acme/directories", {"name": "hr"})
        self.names_in_organization = {"directory": directory["id"], "key": directory["key_id"], "domain": "acme.example"}

    def import_users(self) -> None:
        """No email address is valid, so the report has a line for each."""
        lines = ["email,first name", *(f"invalid {number},Ada" for number in range(10 * self.shape.colleagues))]
        headers = self.root | {"content-type": "text/csv"}
        self.names["import"] = call(self.url, "POST", f"{self.api}/imports", headers, "\n".join(lines))["id"]

    def add_realm_issuer(self) -> None:
        self.names["realm"] = self.id
        arguments = ["openid", "realm", "add", f"{self.url}/realms/{self.id}", "--account", self.id]
        subprocess.run([os.environ["BIN"], *arguments, "--config", os.environ["CONFIG"]], check=True, stdout=subprocess.DEVNULL)

    def create_scim_key(self) -> Headers:
        directory = self.call("POST", "/directories", {"name": "hr"})
        self.names["directory"] = directory["id"]
        return bearer(directory["api_key"])

    def request_groups(self) -> None:
        """All teams can be requested, and each gives everything that the top group has. The last request is for all of them."""
        settings = {"requests": {"eligible": "everyone", "max_duration_s": 3600}}
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda group: self.call("PATCH", f"/groups/{group}", settings), ["crowd", *self.teams[1:]]))

        self.call("POST", "/users", {"name": "applicant", "password": PASSWORD})
        self.applicant = sign_in(self.url, self.id, "applicant", PASSWORD)
        for group in [*self.teams[1:REQUESTS], "crowd"]:
            request = {"group": group, "reason": "x" * 500, "duration_s": 3600}
            self.names["request"] = call(self.url, "POST", f"{self.api}/access-requests", self.applicant, request)["id"]

    def start_review(self) -> None:
        everything = {"applications": [f"app-{number}" for number in range(self.shape.applications)], "administrators": True}
        # A review has 4 MiB of paths, and in a deep account those to one application take most of that.
        scope = everything if self.shape.depth < 1000 else {"applications": ["app-0"]}
        due_at = (datetime.now(UTC) + timedelta(days=7)).isoformat()
        review = self.call("POST", "/access-reviews", {"name": "Q1", "due_at": due_at, **scope})
        self.names["review"] = review["id"]

        deadline = time.monotonic() + 600
        while review["state"] == "listing" and time.monotonic() < deadline:
            time.sleep(0.2)
            review = self.call("GET", f"/access-reviews/{review['id']}")
        assert review["state"] == "open", review


def create_key_account(url: str, roles: int) -> Headers:
    """An account of `/api`, whose user `dev` has that many roles."""
    key = bearer(str(uuid.uuid4()))
    for number in range(roles):
        for path in (f"role/role-{number}", f"permission/role-{number}/read", f"membership/dev/role-{number}"):
            call(url, "POST", f"/api/{path}", key)
    return key


def bind(group: str, role: str, on: str) -> Any:
    return {"action": "create_binding", "principal": f"groups/{group}", "role": role, "on": on}


def add(member: str, group: str) -> Any:
    return {"action": "add_group_member", "group": group, "member": member}
