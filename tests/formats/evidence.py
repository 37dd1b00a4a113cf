"""Held users, a deactivated orphan and a strict offboarding. Applications are stored disabled: see outbound_scim.py."""

from credentials import ALWAYS, DAY, PASSWORD, Issued, Outcomes
from nodes import must
from outbound_scim import CHAT, CONNECTION, enable_chat
from peers import wait_for
from scim_peers import ScimApplication
from tenant import Tenant

PAYROLL = "/clients/payroll/provisioning"


def issue_evidence(tenant: Tenant) -> Issued:
    application = ScimApplication()
    tenant.partners.web.application = application
    for name in ["doubtful", "orphan"]:
        application.resources["Users"][name] = {"id": name, "userName": tenant.email(name), "active": True}

    must(tenant.call_as_root("PATCH", "/settings", {"strict_offboarding": True}))
    group = tenant.create_object("/groups", {"name": "Chatters"})["id"]
    tenant.create_user("leaver", groups=[group])
    # An address from the help desk links no existing account without a confirmation.
    doubtful = {"name": "doubtful", "email": tenant.email("doubtful"), "password": PASSWORD}
    must(tenant.api("POST", "/users", doubtful, tenant.fetch_token("agent")))
    must(tenant.call_as_root("POST", f"/groups/{group}/members", {"member": "users/doubtful"}))

    for client in ["chat", "ledger"]:
        tenant.create_public_client(client, access={"groups": ["Chatters"]})
        tenant.fetch_claims(client, "leaver")
    must(tenant.call_as_root("PUT", CHAT, CONNECTION | {"state": "active", "rejects_duplicates": True}))
    wait_for_states(tenant, "users", ["active", "held"])

    tenant.create_object(f"{CHAT}/deactivations", {"remote_ids": ["orphan"]})
    wait_for_states(tenant, "deactivations", ["verified"])

    must(tenant.call_as_root("POST", "/users/leaver/disable"))
    wait_for_states(tenant, "users", ["deactivated", "held"])
    must(tenant.api("POST", "/users/leaver/offboarding/ledger/confirm", None, tenant.fetch_token("agent")))

    enable_chat(tenant, False)
    issue_held_creation(tenant)
    return {"remote resources": application.resources}


def list_reads(_: Issued) -> dict[str, int]:
    paths = [CHAT, f"{CHAT}/users", f"{CHAT}/deactivations", "/users/leaver/offboarding", PAYROLL, f"{PAYROLL}/users"]
    return dict.fromkeys(paths, DAY // 2)


def use_evidence(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    tenant.partners.web.application.resources = issued["remote resources"]
    enable_chat(tenant, True)
    must(tenant.call_as_root("PATCH", CHAT, {"state": "active"}))
    wait_for_states(tenant, "users", ["deactivated", "held"])

    confirmed = tenant.call_as_root("POST", f"{CHAT}/users/doubtful/confirm", {"remote_id": "doubtful"})
    outcomes.note("confirmation of a held link", ALWAYS, confirmed, 204)
    wait_for_states(tenant, "users", ["active", "deactivated"])
    enable_chat(tenant, False)

    use_held_creation(tenant, outcomes)


def issue_held_creation(tenant: Tenant) -> None:
    """This application has no inactive account, so nothing shows that a creation would overwrite none."""
    tenant.partners.web.application = ScimApplication()
    tenant.create_object("/groups", {"name": "Hires"})
    tenant.create_public_client("payroll", access={"groups": ["Hires"]})
    must(tenant.call_as_root("PUT", PAYROLL, CONNECTION | {"state": "active"}))

    hire_user(tenant, "first-hire")
    must(tenant.call_as_root("PATCH", "/clients/payroll", {"enabled": False}))


def use_held_creation(tenant: Tenant, outcomes: Outcomes) -> None:
    """0.5.0 created such accounts. An application that 0.6.0 has set up must go on holding them."""
    application = ScimApplication()
    tenant.partners.web.application = application
    must(tenant.call_as_root("PATCH", "/clients/payroll", {"enabled": True}))
    must(tenant.call_as_root("PATCH", PAYROLL, {"state": "active"}))

    outcomes.note("new user from the help desk", ALWAYS, hire_user(tenant, "second-hire"), "held")
    outcomes.note("accounts of held users", ALWAYS, len(application.resources["Users"]), 0)
    must(tenant.call_as_root("PATCH", "/clients/payroll", {"enabled": False}))


def hire_user(tenant: Tenant, login: str) -> str:
    """The help desk creates the user. Returns the state of the link, once it is decided."""

    def find_state() -> str | None:
        users = must(tenant.call_as_root("GET", f"{PAYROLL}/users"))["items"]
        return next((user["state"] for user in users if user["login"] == login and user["state"] != "pending"), None)

    user = {"name": login, "email": tenant.email(login), "password": PASSWORD}
    must(tenant.api("POST", "/users", user, tenant.fetch_token("agent")))
    tenant.create_object("/groups/Hires/members", {"member": f"users/{login}"})
    return wait_for(f"link of {login}", find_state)


def wait_for_states(tenant: Tenant, kind: str, states: list[str]) -> None:
    def find_states() -> bool | None:
        items = must(tenant.call_as_root("GET", f"{CHAT}/{kind}"))["items"]
        return sorted(item["state"] for item in items) == states or None

    wait_for(f"list of {kind} with {states}", find_states)
