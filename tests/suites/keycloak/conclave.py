"""Moves the exported realm into an account, as an operator would."""

import csv
import os
import subprocess
import time
from typing import Any

from applications import Client
from recording import EXPORT
from wire import ISSUER, LDAP_URL, ORIGIN, WORK, Json, call


class Account:
    """Acts as a service account, which the realm's MFA requirement does not affect."""

    def __init__(self) -> None:
        self.id, self.api_key = (WORK / "account").read_text().split()

    def cli(self, *arguments: object) -> str:
        return run(*arguments, CONCLAVE_URL=ORIGIN, CONCLAVE_ACCOUNT=self.id, CONCLAVE_API_KEY=self.api_key)

    def call(self, method: str, path: str, body: object = None) -> Any:
        api = f"{ORIGIN}/v1/accounts/{self.id}"
        token = call("POST", f"{api}/service-accounts/sign-in", {"api_key": self.api_key})["access_token"]
        return call(method, api + path, body, token)

    def find_issuer(self) -> str:
        if has_realm_issuers():
            return ISSUER
        return call("GET", f"{ORIGIN}/oidc/{self.id}/.well-known/openid-configuration")["issuer"]

    def find_sso_url(self, client: Client) -> str | None:
        for imported in self.call("GET", "/clients?limit=100")["items"]:
            if (imported.get("saml") or {}).get("entity_id") == client.id:
                return self.call("GET", f"/clients/{imported['id']}/saml")["sso_url"]
        return None


def move() -> None:
    # The realm has no SMTP server either. With one, Conclave emails a code before a user's first factor.
    run("mail", "remove", "--config", WORK / "dev/node-1.toml")
    account = create_account()
    print(account.cli("import", *sorted(EXPORT.iterdir()), "--yes", "--report", REPORT))
    account.call("POST", "/identity-providers", DIRECTORY)
    sync_directory(account)

    if has_realm_issuers():
        run("openid", "realm", "add", ISSUER, "--account", account.id, "--config", WORK / "dev/node-1.toml")
    else:
        print("This binary cannot take over a realm's issuer, so the applications use its own.")


def read_report() -> list[Json]:
    with REPORT.open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))


def create_account() -> Account:
    account_id = call("POST", f"{ORIGIN}/iam/v1/SignUpAsRootUser", ROOT)["accountId"]
    token = call("POST", f"{ORIGIN}/v1/sign-in", ROOT)["access_token"]

    api = f"{ORIGIN}/v1/accounts/{account_id}"
    call("POST", f"{api}/roles", {"name": "mover", "permissions": ["*"]}, token)
    service = call("POST", f"{api}/service-accounts", {"name": "mover", "roles": ["mover"]}, token)
    (WORK / "account").write_text(f"{account_id} {service['api_key']}")
    return Account()


def sync_directory(account: Account) -> None:
    path = "/identity-providers/corp/sync"
    account.call("POST", path)

    deadline = time.monotonic() + 120
    while (sync := account.call("GET", path))["state"] == "running" and time.monotonic() < deadline:
        time.sleep(0.1)
    assert sync["state"] == "done", sync


def has_realm_issuers() -> bool:
    return "\n  realm " in run("openid", "--help")


def run(*arguments: object, **environment: str) -> str:
    command = [os.environ["BIN"], *map(str, arguments)]
    return subprocess.check_output(command, cwd=WORK, env=os.environ | environment, text=True)


REPORT = WORK / "report.csv"
ROOT = {"email": "root@conclave.example", "password": "seven kettles on a shelf"}

DIRECTORY = {
    "id": "corp",
    "kind": "ldap",
    "name": "Corp",
    "preset": "openldap",
    "create": True,
    "urls": [LDAP_URL],
    "bind_dn": "cn=conclave,dc=example,dc=com",
    "bind_password": "change-me",
    "users_base": "ou=people,dc=example,dc=com",
}
