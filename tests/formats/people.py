"""What users and their administrators leave behind: phones, trusted addresses, links, registrations and deletions."""

import html
import re
import uuid

from credentials import ALWAYS, DAY, PASSWORD, Browser, Issued, Outcomes
from nodes import Failure, must
from partners import BROKEN_PHONE, PARTNER_URL, SECRET
from peers import BASE, claims_of, wait_for
from tenant import ROOT, Tenant

PHONE = "+447700900456"
# A link with its parameters.
WHOLE_LINK = r"(https://\S+[?&]t=\S+)"


def issue_people(tenant: Tenant) -> Issued:
    issued = issue_phones(tenant)
    issued |= issue_links(tenant)
    issue_registration(tenant)
    issue_deletion(tenant)
    return issued


def list_reads(_: Issued) -> dict[str, int]:
    reads = dict.fromkeys(["/mail/support", "/users/amara", "/users/texter/factors", "/users/vouched"], ALWAYS)
    # The list of all users changes when the deleted one is gone.
    return reads | {"/sms": DAY // 2, "/invitations": 6 * DAY, "/users": 6 * DAY}


def use_people(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_phone(tenant, issued, outcomes)
    use_links(tenant, issued, outcomes)

    note = outcomes.note
    note("approval of a registered user", 6 * DAY, tenant.call_as_root("POST", f"/users/{tenant.email('new')}/enable"))
    note("password of the approved user", 6 * DAY, tenant.sign_in(tenant.email("new")))

    note("password of a deleted user", ALWAYS, tenant.sign_in("deleted").get("access_token"), None)
    note("restore of the deleted user", 6 * DAY, tenant.call_as_root("POST", "/users/deleted/enable"))
    note("password of the restored user", 6 * DAY, tenant.sign_in("deleted"))


def read_code(tenant: Tenant) -> str:
    return tenant.partners.web.messages.get(PHONE, "")[:6]


def issue_phones(tenant: Tenant) -> Issued:
    gateway = {"kind": "http", "url": f"{PARTNER_URL}/sms", "authorization": f"Bearer {SECRET}", "prefixes": ["+44"]}
    must(tenant.call_as_root("PUT", "/sms", gateway | {"daily_limit": 50}))
    must(tenant.call_as_root("PATCH", "/settings", {"second_factor_kinds": ["totp", "passkey", "sms"]}))

    tenant.create_user("texter")
    token = tenant.fetch_token("texter")
    factor = must(tenant.api("POST", "/users/me/factors/sms", {"phone": PHONE}, token))["id"]
    must(tenant.api("POST", f"/users/me/factors/{factor}/confirm", {"code": read_code(tenant)}, token))
    # For a user with a factor, the node keeps which address it trusts.
    must(tenant.call_as_root("PATCH", "/users/texter", {"email": tenant.email("trusted")}))

    tenant.create_user("unconfirmed")
    must(tenant.api("POST", "/users/me/factors/sms", {"phone": "+447700900457"}, tenant.fetch_token("unconfirmed")))
    tenant.call_as_root("POST", "/sms/test", {"phone": BROKEN_PHONE})
    wait_for("error of the gateway", lambda: tenant.call_as_root("GET", "/sms").get("last_error"))
    return {"phone": factor}


def use_phone(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    flow = tenant.sign_in("texter").get("flow") or ""
    tenant.api("POST", "/sign-in/sms", {"flow": flow, "factor": issued["phone"]})
    signed = tenant.api("POST", "/sign-in/factor", {"flow": flow, "code": read_code(tenant)})
    outcomes.note("code by SMS", ALWAYS, "sms" in claims_of(signed.get("access_token")).get("amr", []), True)


def issue_links(tenant: Tenant) -> Issued:
    must(tenant.call_as_root("PUT", "/mail/support", {"email": tenant.email("support")}))
    must(tenant.api("POST", "/email/confirm", {"token": tenant.mailbox.take(tenant.email("support"))}))

    tenant.create_user("vouched")
    must(tenant.call_as_root("POST", "/users/vouched/email/verify", {"email": tenant.email("vouched")}))

    tenant.create_object("/users", {"name": "invited", "email": tenant.email("invited"), "invite": True})
    tenant.create_object("/invitations", {"emails": [tenant.email("guest")], "groups": ["Platform"]})
    return {
        "first password link": tenant.mailbox.take(tenant.email("invited")),
        "invitation to a group": tenant.mailbox.take(tenant.email("guest")),
    }


def use_links(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    reset = {"token": issued["first password link"], "password": PASSWORD}
    note("first password link", 6 * DAY, tenant.api("POST", "/password-reset/complete", reset), 204)

    tenant.api("POST", "/invitations/accept", {"token": issued["invitation to a group"], "password": PASSWORD})
    note(
        "invitation to a group",
        6 * DAY,
        claims_of(tenant.fetch_token(tenant.email("guest"))).get("roles"),
        ["deployer"],
    )
    note("address that was vouched for", ALWAYS, tenant.fetch_claims("portal", "vouched").get("email_verified"), True)


def follow_link(browser: Browser, page: str) -> None:
    link = re.search(rf'href="((?:[^"]*/)?{page}\?[^"]*)"', browser.page)
    if link is None:
        raise Failure(f"no link to {page} on: {browser.page}")
    browser.open(html.unescape(link[1]))


def issue_registration(tenant: Tenant) -> None:
    """Both begin at an application: a user who waits for approval, and a password reset."""
    settings = {"registration": {"open": True}, "registration_needs_approval": True}
    must(tenant.call_as_root("PATCH", "/settings", settings))

    browser = Browser(tenant)
    browser.authorize("portal", ui_locales="de")
    follow_link(browser, "registration")
    browser.submit(email=tenant.email("new"))
    browser.open(tenant.mailbox.take(tenant.email("new"), WHOLE_LINK))
    browser.submit(first_name="Nora", new=PASSWORD)

    browser.authorize("portal")
    follow_link(browser, "reset")
    browser.submit(login="outsider")
    tenant.mailbox.take(tenant.email("outsider"))


def issue_deletion(tenant: Tenant) -> None:
    """Only the console deletes a user so that it can be restored."""
    user = tenant.create_user("deleted")["id"]

    browser = Browser(tenant)
    browser.headers["origin"] = BASE
    browser.open(f"/console/{tenant.account}")
    browser.submit(login=ROOT["email"], password=PASSWORD)
    browser.open(f"/console/{tenant.account}/users/{user}/delete", {"once": str(uuid.uuid4())})

    if not must(tenant.call_as_root("GET", "/users/deleted")).get("deletion_due_at"):
        raise Failure(f"the console has not deleted the user: {browser.page}")
