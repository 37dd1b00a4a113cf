"""An account that has what 0.4.0 or a later release added, as its root user and its partners reach it."""

import pathlib
from typing import Any

from credentials import CALLBACK, PASSWORD, Browser, Issued, Site
from nodes import Node, Reply, call, must
from partners import Partners
from peers import Mailbox, claims_of

ROOT = {"email": "company@example.com", "password": PASSWORD}
# A public client that admits all users.
PORTAL = {"client_id": "portal"}


class Tenant(Site):
    def __init__(self, node: Node, mailbox: Mailbox, partners: Partners, ldap_port: int, root: Issued = ROOT) -> None:
        signed = must(call(node.port, "POST", "/v1/sign-in", root))
        super().__init__([node.port], node.clock, mailbox, signed["account"])
        self.port = node.port
        self.ldap_port = ldap_port
        self.partners = partners
        self.root = root
        self.token = signed["access_token"]

    def restore(self, node: Node, backup: pathlib.Path) -> None:
        """Also signs the root user in again, because a restore ends all sessions."""
        node.run("backup", "restore", backup, "--account", self.account)
        self.token = must(call(node.port, "POST", "/v1/sign-in", self.root))["access_token"]

    def call_as_root(self, method: str, path: str, body: Any = None) -> Reply:
        return self.api(method, path, body, self.token)

    def create_object(self, path: str, body: Any = None) -> Issued:
        return dict(must(self.call_as_root("POST", path, body)))

    def create_user(self, name: str, **more: Any) -> Issued:
        return self.create_object("/users", {"name": name, "email": self.email(name), "password": PASSWORD, **more})

    def create_client(self, name: str, **settings: Any) -> Issued:
        return self.create_object("/clients", {"id": name, "name": name, **settings})

    def create_public_client(self, name: str, **settings: Any) -> Issued:
        return self.create_client(name, type="public", redirect_uris=[CALLBACK], **settings)

    def fetch_token(self, login: str) -> str:
        return str(self.sign_in(login).get("access_token"))

    def fetch_claims(self, client: str, login: str) -> dict[str, Any]:
        """The claims of the ID token after a sign-in on the hosted pages; empty if that fails."""
        return claims_of(self.redeem(Browser(self).sign_in(client, login), {"client_id": client}).get("id_token"))
