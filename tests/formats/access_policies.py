"""Networks and access policies with their sessions, reports and denials; alerts; and a webhook for a SIEM."""

from credentials import ALWAYS, DAY, NEW_PASSWORD, Browser, Issued, Outcomes
from nodes import HOST, call, must
from partners import PARTNER_URL
from peers import wait_for
from protocols import WIKI
from tenant import Tenant

VAULT = {"client_id": "vault"}
# From a peer that is no trusted proxy, this makes the address unknown, which is outside every network.
OUTSIDE = {"x-forwarded-for": "198.51.100.7"}
OFFICE_ONLY = {"outside": ["office"], "require": "deny", "state": "enforced"}
POLICIES = {
    "vault": OFFICE_ONLY | {"applications": ["vault", "wiki"], "except_groups": ["Travelers"]},
    "administration": OFFICE_ONLY | {"administration": True},
    "daily": {"applications": ["vault"], "max_age_s": DAY, "state": "enforced"},
    "mfa": {"applications": ["vault"], "require": "aal2", "state": "report_only"},
    "passkeys": {"applications": "all", "outside": ["office"], "require": "phr", "state": "report_only"},
}
ALERT_THRESHOLD = 5


def issue_policies(tenant: Tenant) -> Issued:
    options = {"format": "ocsf", "describe": True, "denials": True}
    webhook = tenant.create_object("/webhooks", {"url": f"{PARTNER_URL}/siem", "types": ["client.*"]} | options)
    must(tenant.call_as_root("PATCH", f"/webhooks/{webhook['id']}", {"state": "paused"}))

    group = tenant.create_object("/groups", {"name": "Travelers"})["id"]
    tenant.create_user("traveler", groups=[group])
    tenant.create_user("teller")
    tenant.create_public_client("vault", contact_url="mailto:it@example.com")
    proxy = {"origins": [f"https://{WIKI}"], "sends_address": True}
    tenant.create_client("wiki", type="public", proxy=proxy, access={"everyone": True})

    must(tenant.call_as_root("PUT", "/networks/office", {"ranges": [f"{HOST}/32", "2001:db8::/32"]}))
    for name, policy in POLICIES.items():
        must(tenant.call_as_root("PUT", f"/access-policies/{name}", policy))

    issue_alerts(tenant)
    is_admitted_outside(tenant, "teller")
    first = must(tenant.redeem(Browser(tenant).sign_in("vault", "teller"), VAULT))
    second = must(tenant.refresh(first["refresh_token"], VAULT))
    wait_for("policy report", lambda: tenant.call_as_root("GET", "/access-policies/mfa/report").get("users") or None)
    return {"session under a policy": second["refresh_token"], "SIEM webhook": webhook["id"]}


def list_reads(_: Issued) -> dict[str, int]:
    paths = ["/networks", "/access-policies", "/clients/vault", "/clients/wiki", "/webhooks"]
    passing = ["/access-policies/mfa/report", "/alerts", "/users/teller/sign-in-failures"]
    return dict.fromkeys(paths, ALWAYS) | dict.fromkeys(passing, 3000)


def use_policies(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    note("session under a policy", DAY // 2, tenant.refresh(issued["session under a policy"], VAULT))
    note("sign-in inside a network", ALWAYS, bool(tenant.fetch_claims("vault", "teller")), True)
    note("sign-in outside a network", ALWAYS, is_admitted_outside(tenant, "teller"), False)
    note("sign-in of an exempt user", ALWAYS, is_admitted_outside(tenant, "traveler"), True)

    users = call(tenant.port, "GET", f"/v1/accounts/{tenant.account}/users", None, tenant.token, OUTSIDE)
    note("administration outside a network", ALWAYS, users.code(), "denied_by_policy")

    tenant.call_as_root("POST", f"/webhooks/{issued['SIEM webhook']}/test")
    note("OCSF at a webhook", ALWAYS, "class_uid" in tenant.partners.web.received.get("/siem", {}), True)
    use_alerts(tenant, outcomes)


def is_admitted_outside(tenant: Tenant, login: str) -> bool:
    browser = Browser(tenant)
    browser.headers |= OUTSIDE
    return browser.sign_in("vault", login) is not None


def issue_alerts(tenant: Tenant) -> None:
    thresholds = {"spraying_users": ALERT_THRESHOLD, "user_failures": ALERT_THRESHOLD, "email": True}
    must(tenant.call_as_root("PATCH", "/settings", {"alerts": thresholds}))

    tenant.create_user("guessed")
    for number in range(ALERT_THRESHOLD):
        tenant.sign_in("guessed", NEW_PASSWORD)
        tenant.sign_in(f"unknown-{number}")
    wait_for("alert of each kind", lambda: len(must(tenant.call_as_root("GET", "/alerts"))["items"]) == 2 or None)


def use_alerts(tenant: Tenant, outcomes: Outcomes) -> None:
    def list_alerts() -> list[Issued]:
        return list(must(tenant.call_as_root("GET", "/alerts"))["items"])

    dismissed = [tenant.call_as_root("DELETE", f"/alerts/{alert['id']}").status for alert in list_alerts()]
    outcomes.note("dismissal of alerts", 3000, dismissed, [204, 204])

    user = tenant.create_user("attacked")["id"]
    for _ in range(ALERT_THRESHOLD):
        tenant.sign_in("attacked", NEW_PASSWORD)
    has_alert = wait_for("alert about a user", lambda: user in str(list_alerts()) or None)
    outcomes.note("alert at the stored threshold", ALWAYS, has_alert, True)
