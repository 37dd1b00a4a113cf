"""Exports the moved realm and the sample company, and checks that Keycloak takes both."""

import json
from functools import partial

from admin import Admin
from attempts import enroll_and_sign_in, expect_user
from conclave import ROOT, Account, run
from people import PASSWORD, USERS
from wire import ORIGIN, REALM, WORK, call


def export_moved_realm() -> None:
    # Only the root user can export passwords.
    token = call("POST", f"{ORIGIN}/v1/sign-in", ROOT)["access_token"]
    export(Account().id, token, REALM)


def export_sample() -> None:
    lines = map(str.split, (WORK / "sample.log").read_text().splitlines())
    printed = {words[0]: words[1] for words in lines if len(words) == 2}
    api = f"{ORIGIN}/v1/accounts/default"
    token = call("POST", f"{api}/sign-in", {"login": printed["email"], "password": printed["password"]})["access_token"]
    ask = partial(call, token=token)

    # The second is not nested in the first, although its name looks like a path.
    existing = {group["name"] for group in ask("GET", f"{api}/groups?limit=100")["items"]}
    for name in sorted({"Sales", "Sales/EMEA"} - existing):
        ask("POST", f"{api}/groups", {"name": name})
    ask("POST", f"{api}/roles", {"name": "seller", "permissions": ["orders:read"]})
    cli("default", token, "role", "assign", "seller", "--group", "Sales")
    ask("POST", f"{api}/users", {"name": "vera", "email": "vera@example.com", "password": PASSWORD})
    ask("PUT", f"{api}/groups/Sales%2FEMEA/members/users/vera")
    ask("POST", f"{api}/clients", {"id": "spa", "name": "SPA", "type": "public", "redirect_uris": ["https://spa.example.com/callback"]})
    export("default", token, "fernway")


def import_sample() -> None:
    admin = import_realm("fernway")
    vera = expect_user("admitted", "vera", issuer=f"{ORIGIN}/realms/fernway")["id"]["sub"]
    (group,) = admin.call("GET", f"/users/{vera}/groups")
    assert "EMEA" in group["name"], group
    assert "seller" not in {role["name"] for role in admin.call("GET", f"/users/{vera}/role-mappings/realm/composite")}
    print("Keycloak imports the sample company, and a member of Sales/EMEA signs in.")


def import_moved_realm() -> None:
    # A user's ID is unique among all realms.
    Admin().call("DELETE", "")
    import_realm(REALM)

    expect_user("must add a factor", "mara")
    claims = enroll_and_sign_in("mara", "spa")["access"]
    assert claims["sub"] == next(user["id"] for user in USERS if user["username"] == "mara"), claims
    assert "employee" in claims["realm_access"]["roles"], claims
    assert sorted(claims["resource_access"]["orders-api"]["roles"]) == ["read", "write"], claims
    expect_user("refused", "kiosk")
    print("Keycloak imports the moved realm, and a user signs in with the same subject.")


def export(account: str, token: str, realm: str) -> None:
    cli(account, token, "export", "--realm", realm, "--out", f"{realm}-realm.json", "--with-passwords")


def cli(account: str, token: str, *arguments: str) -> None:
    run(*arguments, CONCLAVE_URL=ORIGIN, CONCLAVE_ACCOUNT=account, CONCLAVE_TOKEN=token)


def import_realm(realm: str) -> Admin:
    content = json.loads((WORK / f"{realm}-realm.json").read_text())
    admin = Admin(realm)
    admin.create_realm(content)
    assert admin.call("GET", "/users/count") == sum("serviceAccountClientId" not in user for user in content["users"])
    return admin
