"""The ways to take access away and give it back. Each has its own principal and permission, so their histories are independent."""

import json
from abc import ABC, abstractmethod
from urllib.parse import parse_qs, urlencode, urlsplit

from pdp import PASSWORD, Account, Json, entity, public_url, require

API, CALLBACK = "https://api.example.com", "https://app.example.com/callback"
FORM = {"content-type": "application/x-www-form-urlencoded"}


class Switch(ABC):
    """`url` is the node that gets the writes. A method returns when they are acknowledged."""

    name: str
    # Of the denials while access is revoked.
    reason: str

    def __init__(self, account: Account) -> None:
        self.account = account
        self.issuer_path = f"/oidc/{account.id}"
        self.token = ""
        account.create_role(self.name, f"record:{self.name}")
        self.prepare(account.urls[0])

    @abstractmethod
    def prepare(self, url: str) -> None: ...

    @abstractmethod
    def grant(self, url: str) -> None: ...

    @abstractmethod
    def revoke(self, url: str) -> None: ...

    def build_question(self, token: str) -> str:
        subject = entity(f"access_token/{token}", audience=API)
        return json.dumps({"subject": subject, "action": {"name": self.name}, "resource": entity(f"record/{self.name}")})

    def create_client(self, **settings: object) -> None:
        client = self.account.manage("POST", "clients", {"name": self.name, "algorithm": "ES256", **settings})
        self.credentials = {"client_id": client["id"], "client_secret": client["client_secret"]}

    def post_form(self, url: str, endpoint: str, **form: str) -> Json:
        return require(url, "POST", f"{self.issuer_path}/{endpoint}", urlencode(self.credentials | form), FORM).json()

    def create_user(self, *roles: str) -> None:
        self.account.create_user(self.name, roles, password=PASSWORD)
        self.create_client(redirect_uris=[CALLBACK], pkce="optional")

    def sign_in(self, url: str) -> None:
        form = urlencode({"login": self.name, "password": PASSWORD})
        signed_in = require(url, "POST", f"{self.issuer_path}/sign-in", form, FORM | {"origin": public_url(self.account.urls)})
        cookie = signed_in.headers["set-cookie"].partition(";")[0]

        query = {"client_id": self.credentials["client_id"], "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
        path = f"{self.issuer_path}/authorize?{urlencode(query | {'resource': API, 'prompt': 'none'})}"
        (code,) = parse_qs(urlsplit(require(url, "GET", path, None, {"cookie": cookie}).headers["location"]).query)["code"]
        self.token = self.post_form(url, "token", grant_type="authorization_code", code=code, redirect_uri=CALLBACK)["access_token"]


class MachineToken(Switch):
    name, reason = "machine_token", "invalid_token"

    def prepare(self, url: str) -> None:
        self.account.manage("POST", "service-accounts", {"name": "job", "roles": [self.name]})
        self.create_client(service_account="job")

    def grant(self, url: str) -> None:
        self.token = self.post_form(url, "token", grant_type="client_credentials", resource=API)["access_token"]

    def revoke(self, url: str) -> None:
        self.post_form(url, "revoke", token=self.token)


class Session(Switch):
    name, reason = "session", "invalid_token"

    def prepare(self, url: str) -> None:
        self.create_user(self.name)

    def grant(self, url: str) -> None:
        self.sign_in(url)

    def revoke(self, url: str) -> None:
        self.account.manage("DELETE", f"users/{self.name}/sessions", url=url)


class Binding(Switch):
    name, reason = "binding", "no_role"

    def prepare(self, url: str) -> None:
        self.create_user()
        self.sign_in(url)

    def grant(self, url: str) -> None:
        binding = {"principal": f"users/{self.name}", "role": self.name, "on": f"record/{self.name}"}
        self.binding_id = self.account.manage("POST", "bindings", binding, url)["id"]

    def revoke(self, url: str) -> None:
        self.account.manage("DELETE", f"bindings/{self.binding_id}", url=url)


class Conditional(Switch):
    reason = "condition_failed"
    path: str

    def prepare(self, url: str) -> None:
        self.create_user(self.name)
        self.sign_in(url)
        self.set_condition(url, "enforced")

    def set_condition(self, url: str, state: str) -> None:
        condition = {"permissions": [f"record:{self.name}"], "state": state, "any": [[{"path": self.path, "op": "eq", "value": True}]]}
        self.account.manage("PUT", f"conditions/{self.name}", condition, url)


class UserAttribute(Conditional):
    name, path = "user_attribute", "subject.cleared"

    def grant(self, url: str) -> None:
        self.account.manage("PUT", f"users/{self.name}/attributes", {"cleared": True}, url)

    def revoke(self, url: str) -> None:
        self.account.manage("PUT", f"users/{self.name}/attributes", {"cleared": False}, url)


class ResourceAttribute(Conditional):
    name, path = "resource_attribute", "resource.live"

    def grant(self, url: str) -> None:
        self.account.manage("PUT", f"resources/record/{self.name}", {"attributes": {"live": True}}, url)

    def revoke(self, url: str) -> None:
        self.account.manage("PUT", f"resources/record/{self.name}", {"attributes": {"live": False}}, url)


class Enforcement(Conditional):
    name, path = "enforcement", "context.never_sent"

    def grant(self, url: str) -> None:
        self.set_condition(url, "report_only")

    def revoke(self, url: str) -> None:
        self.set_condition(url, "enforced")


def create_switches(account: Account) -> list[Switch]:
    account.manage("POST", "clients", {"name": "API", "resources": [API], "grant_types": []})
    return [kind(account) for kind in (MachineToken, Session, Binding, UserAttribute, ResourceAttribute, Enforcement)]
