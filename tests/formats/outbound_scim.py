"""Applications that nodes provision by SCIM: their settings and tokens, and links in each state.

The provisioned application stays disabled unless this check has the partners' ports. Otherwise its node would send
requests to the mock of another check.
"""

from credentials import ALWAYS, CALLBACK, Issued, Outcomes
from nodes import must
from partners import PARTNER_URL, SECRET
from peers import wait_for
from scim_peers import REJECTED, STUCK
from tenant import Tenant

CHAT = "/clients/chat/provisioning"
CONNECTION = {"url": f"{PARTNER_URL}/scim/v2", "token": SECRET}
CONFIGURATION = {"version": 1, "name": "applications"}
PROFILES = ["aws", "slack", "github", "atlassian"]


def enable_chat(tenant: Tenant, is_enabled: bool) -> None:
    must(tenant.call_as_root("PATCH", "/clients/chat", {"enabled": is_enabled}))


def list_members(tenant: Tenant) -> list[list[str]]:
    """The usernames in each group of the application."""
    application = tenant.partners.web.application
    with application.lock:
        users, groups = (application.resources[kind] for kind in ["Users", "Groups"])
        members = [group.get("members", []) for group in groups.values()]
        return [sorted(users[member["value"]]["userName"] for member in each) for each in members]


def wait_for_application(tenant: Tenant, states: dict[str, str], members: list[str]) -> None:
    """Waits for these states of the links, and for these members in the application's one group."""

    def find_states() -> bool | None:
        users = must(tenant.call_as_root("GET", f"{CHAT}/users"))["items"]
        groups = must(tenant.call_as_root("GET", f"{CHAT}/groups"))["items"]
        found = {user["login"]: user["state"] for user in users} | {group["name"]: group["state"] for group in groups}
        return states.items() <= found.items() or None

    wait_for(f"provisioned group with {members}", lambda: list_members(tenant) == [members] or None)
    wait_for(f"provisioning with {states}", find_states)


def reactivate(tenant: Tenant, login: str) -> bool | None:
    """True once the account is active again. After a restore, that needs a confirmation."""
    users = must(tenant.call_as_root("GET", f"{CHAT}/users"))["items"]
    user = next(user for user in users if user["login"] == login)
    if user["state"] == "held":
        must(tenant.call_as_root("POST", f"{CHAT}/users/{login}/confirm", {"remote_id": user["remote_id"]}))
    return user["state"] == "active" or None


def issue_outbound_scim(tenant: Tenant) -> Issued:
    group = tenant.create_object("/groups", {"name": "Support"})["id"]
    for name in ["paula", "former", STUCK, REJECTED]:
        tenant.create_user(name, groups=[group], first_name=name.title(), attributes={"title": "Agent"})
    tenant.create_public_client("chat", access={"groups": ["Support"]})

    attributes = [{"name": "userName", "from": "login"}, {"name": "title", "from": "attributes.title"}]
    attributes += [{"name": "organization", "value": "Fernway"}]
    settings = {"state": "active", "groups": ["Support"], "attributes": attributes}
    must(tenant.call_as_root("PUT", CHAT, CONNECTION | settings))
    members = ["former", "paula", STUCK]
    wait_for_application(tenant, dict.fromkeys([*members, "Support"], "active") | {REJECTED: "failed"}, members)

    for name in ["former", STUCK]:
        must(tenant.call_as_root("POST", f"/users/{name}/disable"))
    wait_for_application(tenant, {"former": "deactivated", STUCK: "failed", "Support": "active"}, ["paula"])
    enable_chat(tenant, False)

    return {"remote resources": tenant.partners.web.application.resources, "applications": issue_profiles(tenant)}


def issue_profiles(tenant: Tenant) -> Issued:
    """A configuration owns one application for each profile. None has anything to send."""
    client = {"type": "public", "redirect_uris": [CALLBACK], "access": {"groups": ["Support"]}}
    sections = {
        "clients": {name: client | {"name": name} for name in PROFILES},
        "provisioning": {name: CONNECTION | {"profile": name} for name in PROFILES},
    }
    sections["provisioning"]["github"]["state"] = "removals_only"
    sections["clients"]["github"]["enabled"] = False
    must(tenant.call_as_root("POST", "/config/apply", {"config": CONFIGURATION | sections}))
    return sections


def list_reads(_: Issued) -> dict[str, int]:
    paths = [CHAT, f"{CHAT}/users", f"{CHAT}/groups", "/clients/chat/users", "/users/former/offboarding"]
    paths += [f"/users/{STUCK}/offboarding", *(f"/clients/{name}/provisioning" for name in PROFILES)]
    return dict.fromkeys(paths, ALWAYS)


def use_outbound_scim(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def plan_changes(sections: Issued) -> list[str]:
        plan = tenant.call_as_root("POST", "/config/plan", {"config": CONFIGURATION | sections, "prune": True})
        return sorted(f"{change['action']} {change['name']}" for change in plan.get("changes") or [])

    note = outcomes.note
    note("drift of provisioning settings", ALWAYS, plan_changes(issued["applications"]), [])
    unlisted = plan_changes(issued["applications"] | {"provisioning": {}})
    note("provisioning that the configuration owns", ALWAYS, unlisted, sorted(f"delete {name}" for name in PROFILES))

    application = tenant.partners.web.application
    application.resources = issued["remote resources"]
    application.is_failing = False
    # With another name, only the link can lead to the account.
    must(tenant.call_as_root("PATCH", "/users/paula", {"name": "pauline"}))
    must(tenant.call_as_root("POST", "/users/former/enable"))

    enable_chat(tenant, True)
    must(tenant.call_as_root("PATCH", CHAT, {"state": "active"}))
    must(tenant.call_as_root("POST", f"{CHAT}/sync"))
    wait_for("reactivated user", lambda: reactivate(tenant, "former"))
    members = ["former", "pauline", REJECTED]
    wait_for_application(tenant, dict.fromkeys([*members, "Support"], "active") | {STUCK: "deactivated"}, members)
    enable_chat(tenant, False)

    users = application.resources["Users"]
    accounts = sorted([each["userName"], each["active"]] for each in users.values())
    note("provisioned users", ALWAYS, accounts, [["former", True], ["pauline", True], [REJECTED, True], [STUCK, False]])

    offboarding = tenant.call_as_root("GET", f"/users/{STUCK}/offboarding")
    note("deactivation that waited", ALWAYS, offboarding.get("complete"), True)
