"""Who may do what: nested groups, role bindings, delegation, access rules, claims, status lists and configurations."""

import base64
import secrets
import time
import zlib
from typing import Any

from credentials import (
    ALWAYS,
    CALLBACK,
    DAY,
    MINUTE,
    PASSWORD,
    Browser,
    Issued,
    Outcomes,
)
from nodes import call, must
from partners import PARTNER_URL, SECRET
from peers import BASE, Key, claims_of
from saml_peers import format_time
from tenant import Tenant

# The smallest PNG file.
ICON = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
CONFIGURATION = {"version": 1, "name": "platform"}


def issue_access(tenant: Tenant) -> Issued:
    issued = issue_rights(tenant)
    issued |= issue_application_options(tenant)
    issued |= issue_api_access(tenant)
    issued |= issue_configuration(tenant)
    return issued | issue_status_list(tenant)


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/groups", f"/groups/{issued['staff']}/members/groups", "/bindings", "/bindings?on=record/42", "/roles"]
    paths += ["/bindings?role=editor", "/users/amara/attributes", "/users/amara/applications", "/clients", "/webhooks"]
    paths += ["/clients/ledger/access?user=amara"]
    return dict.fromkeys(paths, ALWAYS)


def use_access(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_rights(tenant, issued, outcomes)
    use_application_options(tenant, outcomes)
    use_api_access(tenant, issued, outcomes)
    use_configuration(tenant, issued, outcomes)
    use_status_list(tenant, issued, outcomes)


def issue_rights(tenant: Tenant) -> Issued:
    staff = tenant.create_object("/groups", {"name": "Staff"})["id"]
    finance = tenant.create_object("/groups", {"name": "Finance"})["id"]
    must(tenant.call_as_root("PUT", f"/groups/{staff}/members/groups/{finance}"))

    tenant.create_object("/roles", {"name": "employee", "permissions": ["canteen:enter"]})
    tenant.create_object("/roles", {"name": "editor", "permissions": ["record:write", "report:write"]})
    tenant.create_object("/roles", {"name": "support", "template": "help-desk"})
    tenant.create_object("/roles", {"name": "lead", "manages": {"roles": ["editor"], "groups": [finance]}})
    tenant.create_object("/service-accounts", {"name": "robot"})

    attributes = {"quota": 20, "department": "Audit", "sites": ["Oslo", "Lima"]}
    tenant.create_user("amara", groups=[finance], attributes=attributes, language="fr")
    tenant.create_user("lead", roles=["lead"])
    tenant.create_user("outsider")

    bindings = [
        {"principal": "groups/Staff", "role": "employee", "on": "*"},
        {"principal": "groups/Staff", "role": "editor", "on": "report/*"},
        {"principal": "service-accounts/robot", "role": "editor", "on": "record/7"},
        {"principal": "users/amara", "role": "editor", "on": "record/42", "expires_at": "2099-01-01T00:00:00Z"},
        {"principal": "users/amara", "role": "editor", "on": "record/43", "expires_at": format_time(time.time() + 3)},
    ]
    for binding in bindings:
        tenant.create_object("/bindings", binding)
    return {"staff": staff, "finance": finance}


def use_rights(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def check_permission(permission: str, **more: Any) -> Any:
        return tenant.call_as_root("POST", "/check", {"user": "amara", "permission": permission, **more}).get("allowed")

    note = outcomes.note
    note("role through a nested group", ALWAYS, check_permission("canteen:enter"), True)
    note("binding on a type", ALWAYS, check_permission("write", resource={"type": "report", "id": "1"}), True)
    note("binding on a resource", ALWAYS, check_permission("write", resource={"type": "record", "id": "42"}), True)
    note("expired binding", ALWAYS, check_permission("write", resource={"type": "record", "id": "43"}), False)

    lead = tenant.fetch_token("lead")
    note("managed group", ALWAYS, tenant.api("PUT", f"/groups/{issued['finance']}/members/users/lead", None, lead))
    note("managed role", ALWAYS, tenant.api("PUT", "/users/lead/roles/editor", None, lead))
    note("role that is not managed", ALWAYS, tenant.api("PUT", "/users/lead/roles/support", None, lead), 403)


def issue_application_options(tenant: Tenant) -> Issued:
    claims = [
        {"name": "level", "value": "admin", "if_role": "support"},
        {"name": "level", "value": "staff", "if_group": "Staff"},
        {"name": "quota", "from": "attributes.quota"},
        {"name": "tags", "value": {"fixed": True}, "list": True, "in": ["id_token", "access_token"]},
    ]
    sources = ["id", "login", "email", "name", "given_name", "family_name", "groups", "roles", "amr"]
    tenant.create_public_client(
        "ledger",
        access={"groups": ["Staff"], "roles": ["support"], "users": ["lead"]},
        shared_groups=["Finance"],
        groups_claim="groups",
        claims=claims + [{"name": f"own_{source}", "from": source} for source in sources],
        resources=["https://ledger.example.com/api"],
        home_page="https://ledger.example.com",
        launcher={"description": "Invoices and budgets", "icon": ICON},
        always_scopes=["groups"],
        refresh_idle_seconds=DAY,
        recipe="gitea",
    )
    tenant.create_client("intranet", redirect_uris=["http://intranet.example.com/callback"], allow_http=True)
    tenant.create_public_client("vault", access={"everyone": True, "assurance": "phr"}, shared_groups="all")

    # Disabling a client leaves a cutoff, which must keep its earlier tokens invalid.
    tenant.create_public_client("paused")
    tokens = must(tenant.redeem(Browser(tenant).sign_in("paused", "amara"), {"client_id": "paused"}))
    for is_enabled in [False, True]:
        must(tenant.call_as_root("PATCH", "/clients/paused", {"enabled": is_enabled}))
    return {"cut off token": tokens["refresh_token"]}


def use_application_options(tenant: Tenant, outcomes: Outcomes) -> None:
    claims = tenant.fetch_claims("ledger", "amara")
    mapped = [claims.get(name) for name in ["level", "quota", "tags", "groups", "own_login"]]
    outcomes.note("mapped claims", ALWAYS, mapped, ["staff", 20, [{"fixed": True}], ["Finance"], "amara"])

    outcomes.note("user outside of the access rule", ALWAYS, tenant.fetch_claims("ledger", "outsider"), {})
    outcomes.note("sign-in below the required assurance", ALWAYS, tenant.fetch_claims("vault", "amara"), {})


def issue_api_access(tenant: Tenant) -> Issued:
    tenant.create_public_client("desk", api_access={"user": ["iam:users:*"]}, access_token_seconds=3600)
    tenant.create_user("agent", roles=["support"])
    browser = Browser(tenant)
    browser.authorize("desk", scope="openid conclave")
    token = must(tenant.redeem(browser.submit(login="agent", password=PASSWORD), {"client_id": "desk"}))["access_token"]
    must(tenant.api("POST", "/invitations", {"emails": [tenant.email("caller")]}, token))

    key = Key()
    machine = {"grant_types": ["client_credentials"], "service_account": "robot", "api_access": {"service": True}}
    tenant.create_client("sync", jwks={"keys": [key.jwk()]}, access_token_seconds=3600, **machine)
    now = int(time.time())
    claims = {
        "iss": "sync",
        "sub": "sync",
        "aud": f"{BASE}/oidc/{tenant.account}",
        "iat": now,
        "exp": now + 10 * MINUTE,
    }
    grant = {
        "grant_type": "client_credentials",
        "scope": "conclave",
        "client_assertion": key.jwt(claims | {"jti": secrets.token_hex()}),
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    }

    return {
        "API token of a user": token,
        "API token of a service account": must(tenant.oidc("token", grant))["access_token"],
        "used assertion": grant,
        "invitation by an application": tenant.mailbox.take(tenant.email("caller")),
    }


def use_api_access(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    token = issued["API token of a user"]
    note("API token of a user", 30 * MINUTE, tenant.api("GET", "/users/amara", None, token))
    note("API token beyond its limit", 30 * MINUTE, tenant.api("GET", "/roles", None, token), 403)

    check = tenant.api("POST", "/check", {"permission": "canteen:enter"}, issued["API token of a service account"])
    note("API token of a service account", 30 * MINUTE, check)
    note("token from before a cutoff", ALWAYS, tenant.refresh(issued["cut off token"], {"client_id": "paused"}), 400)

    # An assertion lasts for ten minutes at most, and a slow check may outlast that.
    replayed = tenant.oidc("token", issued["used assertion"])
    is_valid = tenant.clock.now() < claims_of(issued["used assertion"]["client_assertion"])["exp"]
    note("used client assertion", ALWAYS if is_valid else 0, replayed, 401)

    invitee = {"token": issued["invitation by an application"], "password": PASSWORD}
    note("invitation by an application", 6 * DAY, tenant.api("POST", "/invitations/accept", invitee), 201)


def issue_configuration(tenant: Tenant) -> Issued:
    header = {"name": "Authorization", "value": f"Bearer {SECRET}"}
    sections = {
        "roles": {"deployer": {"permissions": ["deploy:staging"]}},
        "groups": {"Platform": {"roles": ["deployer"], "bindings": {"cluster/*": ["deployer"]}}},
        "service_accounts": {"pipeline": {"roles": ["deployer"]}},
        "clients": {"grafana": {"name": "Grafana", "redirect_uris": [CALLBACK], "client_secret": SECRET}},
        "identity_providers": {"google": {"name": "Google", "kind": "google", "client_id": "c", "enabled": False}},
        "directories": {"okta": {}},
        # The event never occurs, so only a test is delivered.
        "webhooks": {f"{PARTNER_URL}/events": {"types": ["account.reopen"], "header": header}},
        "email_templates": {"invitation/de": {"subject": "Willkommen bei {{site}}", "text": "{{link}}"}},
    }
    must(tenant.call_as_root("POST", "/config/apply", {"config": CONFIGURATION | sections}))

    webhook = must(tenant.call_as_root("GET", "/webhooks"))["items"][0]
    return {"configuration": sections, "webhook": webhook["id"]}


def use_configuration(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def plan_changes(sections: Issued) -> list[str]:
        plan = tenant.call_as_root("POST", "/config/plan", {"config": CONFIGURATION | sections, "prune": True})
        return sorted(f"{change['action']} {change['name']}" for change in plan.get("changes") or [])

    note = outcomes.note
    sections = issued["configuration"]
    note("drift of the configuration", ALWAYS, plan_changes(sections), [])
    owned = sorted(f"delete {name}" for section in sections.values() for name in section)
    note("objects that the configuration owns", ALWAYS, plan_changes({}), owned)

    client = {"client_id": "grafana", "client_secret": SECRET}
    note("client secret from the configuration", ALWAYS, tenant.oidc("introspect", {"token": "none", **client}))
    tested = tenant.call_as_root("POST", f"/webhooks/{issued['webhook']}/test")
    note("header of a webhook", ALWAYS, tested.get("delivered"), True)


def issue_status_list(tenant: Tenant) -> Issued:
    issued = {f"{name} token": tenant.fetch_token("outsider") for name in ["valid", "revoked"]}
    must(tenant.api("DELETE", "/sessions/me", None, issued["revoked token"]))
    return issued


def read_status(tenant: Tenant, token: str) -> int | str | None:
    """The token's bit in its status list, or the error code."""
    entry = claims_of(token)["status"]["status_list"]
    response = call(tenant.port, "GET", entry["uri"].removeprefix(BASE))
    if response.status != 200:
        return response.code()

    bits = zlib.decompress(base64.urlsafe_b64decode(claims_of(response.data)["status_list"]["lst"] + "=="))
    return int.from_bytes(bits, "little") >> entry["idx"] & 1


def use_status_list(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    outcomes.note("status of a valid token", DAY // 2, read_status(tenant, issued["valid token"]), 0)
    outcomes.note("status of a revoked token", DAY // 2, read_status(tenant, issued["revoked token"]), 1)
    outcomes.note("status of a new token", ALWAYS, read_status(tenant, tenant.token), 0)
