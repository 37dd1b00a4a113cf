"""A company's account with one object of each kind that routes name, and the credentials to read it."""

import copy
import http.client
import json
import time
import tomllib
from contextlib import closing
from dataclasses import dataclass
from typing import Any, Self
from urllib.parse import urlsplit

import fill
import ldap_client
import seed
from end_dates import DAY_S, format_date
from load import bearer
from openid import CALLBACK, Provider
from processes import until

from cluster import expect

# Nothing listens this far above the node's port, and the node has no reason to connect.
UNUSED_ABOVE = 50
FIRST_POSIX_NUMBER = 100_000
PATIENCE_S = 600


@dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class Company:
    """All users have the role `employee`, and are in the group `all` and in a team. `dev` is an administrator."""

    def __init__(self, node: Any, size: int) -> None:
        self.node, self.size = node, size
        self.http = http.client.HTTPConnection(urlsplit(node.url).netloc, timeout=60)
        self.account = seed.account(node.url)

        self.create("/roles", name="employee", permissions=["canteen:enter"])
        self.create("/roles", name="owner", permissions=["*", "admin:users", "admin:clients", "read:profile"])
        self.send(200, "PUT", "/users/dev/roles/owner")
        self.import_id = fill.employees(node.url, self.account, size)

        # One from the end, whose number is a part of no other.
        self.number = size - 7
        self.login = f"u{self.number}@example.com"
        self.user_id = self.send(200, "GET", f"/users/{self.login}")["id"]
        self.team = f"team-{self.number // fill.TEAM_SIZE}"
        # Release 0.4.0 finds a group only by its ID.
        self.group_id, self.team_id = (self.find_group(name) for name in ("all", self.team))
        self.send(200, "PUT", f"/groups/{self.group_id}/members/users/dev")

        self.portal = self.create(
            "/clients", id="portal", name="Portal", redirect_uris=[CALLBACK], access={"groups": ["all"]}
        )
        self.directory = self.create("/directories", name="entra", trusted_domains=["example.com"])

    def find_group(self, name: str) -> str:
        return self.send(200, "GET", f"/groups?name={name}")["items"][0]["id"]

    def add_ldap_application(self) -> None:
        """Its tree has all users and groups. Waits until they have POSIX numbers."""
        settings = {"ldap": {"posix": True}, "access": {"everyone": True}, "shared_groups": "all"}
        client = self.create("/clients", id="hosts", name="Hosts", **settings)
        self.base_dn, self.ldap_secret = client["ldap"]["base_dn"], client["client_secret"]

        # Groups get their numbers first. Either number can be that of the root user.
        self.last_posix_number = FIRST_POSIX_NUMBER + self.size + self.size // fill.TEAM_SIZE
        condition = f"(|(uidNumber={self.last_posix_number})(uidNumber={self.last_posix_number + 1}))"
        with closing(self.bind()) as ldap:
            until("the last POSIX number", lambda: ldap.search(self.base_dn, condition, ["cn"]), PATIENCE_S, 0.2)

    def bind(self) -> ldap_client.Client:
        address = tomllib.loads(self.node.config.read_text())["ldap_listen"]
        return ldap_client.Client(address, f"cn=reader,{self.base_dn}", self.ldap_secret)

    def add_samples(self) -> dict[str, list[str]]:
        """Creates the other objects. Returns the values to try for each parameter of a path, the largest object first."""
        unused = f"127.0.0.1:{self.node.cluster.port + UNUSED_ABOVE}"
        saml = {
            "entity_id": "https://crm.example.com",
            "acs_urls": ["https://crm.example.com/acs"],
            "idp_initiated": True,
        }
        self.create("/clients", id="crm", name="CRM", type="public", saml=saml, access={"groups": ["all"]})
        saml_key = self.send(200, "GET", "/clients/crm/saml/keys")["items"][0]
        spare_key = self.create("/clients/crm/saml/keys")

        partner = {"entity_id": "https://idp.example.com", "sso_url": f"https://{unused}/sso", "sign_requests": True}
        self.create(
            "/identity-providers",
            id="partner",
            name="Partner",
            kind="saml",
            certificates=[saml_key["certificate"]],
            **partner,
        )
        provider_key = self.send(200, "GET", "/identity-providers/partner/saml/keys")["items"][0]
        source = {
            "urls": [f"ldaps://{unused}"],
            "bind_dn": "cn=reader",
            "bind_password": seed.PASSWORD,
            "users_base": "dc=corp",
        }
        self.create("/identity-providers", id="corp", name="Corp", kind="ldap", enabled=False, sync_minutes=0, **source)
        identity = self.create("/users/dev/identities", provider="partner", subject="dev")

        service = self.create("/service-accounts", name="robot", roles=["employee"])
        webhook = self.create("/webhooks", url=f"http://{unused}/", types=["account.*"])
        app_password = expect(
            201,
            self.node.url,
            "POST",
            f"{self.account.base}/users/me/app-passwords",
            self.account.dev,
            {"client": "hosts", "label": "Phone"},
        )
        machine = {"clientId": "machine", "name": "Machine", "scopes": ["read:trades"], "audiences": ["trading-api"]}
        machine = expect(201, self.node.url, "POST", "/api/v1/admin/clients", self.keystone_token, machine)
        keys = [spare_key["id"], provider_key["id"], service["key_id"], self.directory["key_id"]]

        self.send(201, "PUT", "/networks/office", {"ranges": ["203.0.113.0/24"]})
        policy = {"applications": ["crm"], "except_groups": ["all"], "outside": ["office"], "require": "aal2"}
        self.send(201, "PUT", "/access-policies/remote", policy)

        users = [self.user_id, self.send(200, "GET", "/users/dev")["id"]]
        return {
            "account": [self.account.id], "user": users, "user_id": users, "group": [self.group_id], "role": ["employee"],
            "client": ["portal", "crm", "hosts"], "provider": ["partner", "corp"], "directory": [self.directory["id"]],
            "service": [service["id"]], "webhook": [webhook["id"]], "import": [self.import_id], "identity": [identity["id"]],
            "app_password": [app_password["id"]], "secret": [self.portal["secret_id"]], "key": keys, "kind": ["invitation"],
            "language": ["en"], "sequence": ["1"], "node": ["1"], "client_id": [machine["id"]],
            "network": ["office"], "policy": ["remote"], "request": [self.request_group()], "review": [self.start_review()],
            "realm": [self.add_realm_issuer()],
            "id": [self.user_id, self.group_id, self.account.id, "User", "urn:ietf:params:scim:schemas:core:2.0:User"],
        }  # fmt: skip

    def request_group(self) -> str:
        """A new user requests the group `all`."""
        self.send(200, "PATCH", "/groups/all", {"requests": {"eligible": "everyone", "max_duration_s": DAY_S}})
        self.create("/users", name="applicant", password=seed.PASSWORD)
        token = seed.sign_in(self.node.url, self.account.id, "applicant")

        request = {"group": "all", "reason": "First day", "duration_s": DAY_S}
        return expect(201, self.node.url, "POST", f"{self.account.base}/access-requests", token, request)["id"]

    def start_review(self) -> str:
        """Reviews one team. The benchmark `governance` has a large review."""
        review = self.create("/access-reviews", name="Q1", groups=[self.team], due_at=format_date(time.time() + DAY_S))
        path = f"/access-reviews/{review['id']}"
        until("an open review", lambda: self.send(200, "GET", path)["state"] == "open", PATIENCE_S, 0.2)
        return review["id"]

    def add_realm_issuer(self) -> str:
        base_url = self.read_json(f"{self.browser.path}/.well-known/openid-configuration")["issuer"].partition("/oidc/")[0]
        self.node.operate("openid", "realm", "add", f"{base_url}/realms/{self.account.id}", "--account", self.account.id)
        return self.account.id

    def sign_in(self) -> None:
        """Signs `dev` in for each kind of route. Some of these sessions are too short to outlast an import."""
        self.browser = Provider(self.node.url, self.account, f"/oidc/{self.account.id}")
        self.browser.sign_in()
        client = {"client_id": "portal", "client_secret": self.portal["client_secret"]}
        grant = {"grant_type": "password", "username": "dev", "password": seed.PASSWORD}
        keystone = expect(200, self.node.url, "POST", "/api/v1/auth/token", None, grant, x_account_id=self.account.id)
        self.keystone_token = keystone["access_token"]

        # By the start of a path; the first that matches.
        self.credentials = {
            "/scim/": bearer(self.directory["api_key"]),
            "/api/v1/": bearer(self.keystone_token),
            f"{self.browser.path}/userinfo": bearer(self.browser.tokens(client)["access_token"]),
            "/v1/": bearer(self.account.root),
            "/iam/": bearer(self.account.root),
            "/": {"cookie": self.browser.cookie},
        }

    def reconnect(self) -> Self:
        """The same company with a connection of its own, for another thread."""
        other = copy.copy(self)
        other.http = http.client.HTTPConnection(self.http.host, self.http.port, timeout=60)
        return other

    def get(self, path: str) -> Response:
        headers = next(headers for start, headers in self.credentials.items() if path.startswith(start))
        try:
            self.http.request("GET", path, headers=headers)
            response = self.http.getresponse()
        except ConnectionError:
            # The node has closed the idle connection.
            self.http.close()
            self.http.request("GET", path, headers=headers)
            response = self.http.getresponse()

        if response.headers.get_content_type() == "text/event-stream":
            self.http.close()
            return Response(response.status, response.headers, b"")
        try:
            return Response(response.status, response.headers, response.read())
        except (http.client.IncompleteRead, TimeoutError):
            self.http.close()
            return Response(http.client.GATEWAY_TIMEOUT, response.headers, b"")

    def read_json(self, path: str) -> Any:
        return json.loads(self.get(path).body)

    def create(self, path: str, **body: Any) -> Any:
        return self.send(201, "POST", path, body)

    def send(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return expect(status, self.node.url, method, self.account.base + path, self.account.root, body)
