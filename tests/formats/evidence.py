"""A held link, a deactivated orphan and a strict offboarding. The application is stored disabled: see outbound_scim.py."""

from credentials import ALWAYS, DAY, PASSWORD, Issued, Outcomes
from nodes import must
from outbound_scim import CHAT, CONNECTION, enable_chat
from peers import wait_for
from scim_peers import ScimApplication
from tenant import Tenant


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
    return {"remote resources": application.resources}


def list_reads(_: Issued) -> dict[str, int]:
    return dict.fromkeys([CHAT, f"{CHAT}/users", f"{CHAT}/deactivations", "/users/leaver/offboarding"], DAY // 2)


def use_evidence(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    tenant.partners.web.application.resources = issued["remote resources"]
    enable_chat(tenant, True)
    must(tenant.call_as_root("PATCH", CHAT, {"state": "active"}))
    wait_for_states(tenant, "users", ["deactivated", "held"])

    confirmed = tenant.call_as_root("POST", f"{CHAT}/users/doubtful/confirm", {"remote_id": "doubtful"})
    outcomes.note("confirmation of a held link", ALWAYS, confirmed, 204)
    wait_for_states(tenant, "users", ["active", "deactivated"])
    enable_chat(tenant, False)


def wait_for_states(tenant: Tenant, kind: str, states: list[str]) -> None:
    def find_states() -> bool | None:
        items = must(tenant.call_as_root("GET", f"{CHAT}/{kind}"))["items"]
        return sorted(item["state"] for item in items) == states or None

    wait_for(f"list of {kind} with {states}", find_states)
