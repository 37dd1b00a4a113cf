"""Keycloak's Admin API."""

import time
from typing import Any
from urllib.parse import quote

from wire import ORIGIN, REALM, Json, call, post_form


class Admin:
    def __init__(self, realm: str = REALM) -> None:
        self.realm = realm
        self.token = ""
        self.renew_at = 0.0

    def create_realm(self, settings: Json) -> None:
        call("POST", f"{ORIGIN}/admin/realms", {"realm": self.realm, "enabled": True} | settings, self.sign_in())
        # Only a new token has the roles for the new realm.
        self.renew_at = 0.0

    def call(self, method: str, path: str, body: object = None) -> Any:
        return call(method, f"{ORIGIN}/admin/realms/{self.realm}{quote(path, safe='/?&=')}", body, self.sign_in())

    def find(self, path: str, field: str, value: str) -> Json:
        return next(item for item in self.call("GET", path) if item.get(field) == value)

    def find_user(self, username: str) -> Json:
        return self.find(f"/users?exact=true&username={username}", "username", username)

    def client_path(self, client_id: str) -> str:
        return "/clients/" + self.find(f"/clients?clientId={client_id}", "clientId", client_id)["id"]

    def add_role(self, mappings_path: str, role: str) -> None:
        client_id, _, name = role.rpartition("/")
        owner = self.client_path(client_id) if client_id else ""
        self.call("POST", mappings_path + (owner or "/realm"), [self.call("GET", f"{owner}/roles/{name}")])

    def sign_in(self) -> str:
        if time.monotonic() >= self.renew_at:
            form = {"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": "change-me"}
            self.token = post_form(f"{ORIGIN}/realms/master/protocol/openid-connect/token", form).json()["access_token"]
            self.renew_at = time.monotonic() + 30
        return self.token
