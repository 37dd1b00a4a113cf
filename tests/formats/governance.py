"""Access requests and access reviews, in each state that needs no waiting."""

import hashlib
import time

from credentials import ALWAYS, DAY, Issued, Outcomes
from nodes import Reply, must
from peers import totp, wait_for
from saml_peers import format_time
from tenant import Tenant

DURATION_S = DAY
# Each has a request in the state of that name.
REQUESTERS = ["pending", "approved", "denied", "canceled"]


def issue_governance(tenant: Tenant) -> Issued:
    return issue_requests(tenant) | issue_reviews(tenant)


def list_reads(issued: Issued) -> dict[str, int]:
    requests = ["/access-requests", "/groups/Payments/members", "/groups/Emergency/members"]
    reviews = ["/access-reviews", *(f"/access-reviews/{issued[f'{each} review']}/items" for each in ["open", "closed"])]
    return dict.fromkeys(requests, DAY // 2) | dict.fromkeys(reviews, 20 * DAY)


def use_governance(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_requests(tenant, issued["requests"], outcomes)
    use_reviews(tenant, issued, outcomes)


def request_group(tenant: Tenant, group: str, token: str) -> Reply:
    return tenant.api("POST", "/access-requests", {"group": group, "reason": "Audit", "duration_s": DURATION_S}, token)


def sign_in_with_new_app(tenant: Tenant, login: str) -> str:
    token = tenant.fetch_token(login)
    app = must(tenant.api("POST", "/users/me/factors/totp", {}, token))
    code = totp(app["secret"], time.time())
    must(tenant.api("POST", f"/users/me/factors/{app['id']}/confirm", {"code": code}, token))
    return str(must(tenant.factor(login, totp(app["secret"], time.time() + 30)))["access_token"])


def issue_requests(tenant: Tenant) -> Issued:
    responders = tenant.create_object("/groups", {"name": "Responders"})["id"]
    tenant.create_user("responder", groups=[responders])
    responder = sign_in_with_new_app(tenant, "responder")

    rules = {"Payments": {"eligible": "everyone"}, "Emergency": {"eligible": ["Responders"], "approval": False}}
    for name, rule in rules.items():
        tenant.create_object("/groups", {"name": name})
        must(tenant.call_as_root("PATCH", f"/groups/{name}", {"requests": rule | {"max_duration_s": DURATION_S}}))
    must(request_group(tenant, "Emergency", responder))

    paths = {}
    for name in REQUESTERS:
        tenant.create_user(name)
        request = must(request_group(tenant, "Payments", tenant.fetch_token(name)))
        paths[name] = f"/access-requests/{request['id']}"

    tenant.create_object(f"{paths['approved']}/approve", {"comment": "For this audit"})
    tenant.create_object(f"{paths['denied']}/deny", {"comment": "Ask Treasury"})
    must(tenant.api("POST", f"{paths['canceled']}/cancel", None, tenant.fetch_token("canceled")))
    return {"requests": paths}


def use_requests(tenant: Tenant, paths: dict[str, str], outcomes: Outcomes) -> None:
    note = outcomes.note
    note("approval of a pending request", 6 * DAY, tenant.call_as_root("POST", f"{paths['pending']}/approve", {}))
    note("approval of a denied request", 6 * DAY, tenant.call_as_root("POST", f"{paths['denied']}/approve", {}), 409)
    note("new access request", ALWAYS, request_group(tenant, "Payments", tenant.fetch_token("canceled")), 201)

    canceled = tenant.api("POST", f"{paths['approved']}/cancel", None, tenant.fetch_token("approved"))
    note("end of an approved request", DAY // 2, canceled)


def wait_for_review(tenant: Tenant, review: str, state: str) -> None:
    path = f"/access-reviews/{review}"
    wait_for(f"{state} review", lambda: tenant.call_as_root("GET", path).get("state") == state or None)


def decide_item(tenant: Tenant, review: str, login: str, decision: str) -> Reply:
    items = tenant.call_as_root("GET", f"/access-reviews/{review}/items").get("items") or []
    ids = [item["id"] for item in items if item["holder"]["login"] == login]
    decisions = [{"id": each, "decision": decision, "comment": "Asked the team"} for each in ids]
    return tenant.call_as_root("POST", f"/access-reviews/{review}/decisions", {"items": decisions})


def issue_reviews(tenant: Tenant) -> Issued:
    group = tenant.create_object("/groups", {"name": "Traders"})["id"]
    for name in ["kept", "removed", "undecided"]:
        tenant.create_user(name, groups=[group])
    tenant.create_public_client("trading", access={"groups": ["Traders"]})
    tenant.fetch_claims("trading", "kept")

    scope = {"applications": ["trading"], "groups": ["Traders"], "administrators": True}
    due_at = format_time(time.time() + 30 * DAY)
    closed = tenant.create_object("/access-reviews", scope | {"name": "Q1", "due_at": due_at})["id"]
    wait_for_review(tenant, closed, "open")
    must(decide_item(tenant, closed, "kept", "keep"))
    must(decide_item(tenant, closed, "removed", "remove"))
    tenant.create_object(f"/access-reviews/{closed}/close")
    wait_for_review(tenant, closed, "closed")

    repeated = tenant.create_object(f"/access-reviews/{closed}/repeat", {"name": "Q2"})["id"]
    wait_for_review(tenant, repeated, "open")
    must(decide_item(tenant, repeated, "kept", "keep"))

    checksum = must(tenant.call_as_root("GET", f"/access-reviews/{closed}"))["sha256"]
    return {"closed review": closed, "open review": repeated, "hash of the evidence": checksum}


def use_reviews(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    file = tenant.call_as_root("GET", f"/access-reviews/{issued['closed review']}/items?format=csv")
    checksum = hashlib.sha256(str(file.data).encode()).hexdigest()
    outcomes.note("evidence of a closed review", 300 * DAY, checksum == issued["hash of the evidence"], True)

    decided = decide_item(tenant, issued["open review"], "undecided", "remove")
    outcomes.note("decision in an open review", 20 * DAY, decided)
