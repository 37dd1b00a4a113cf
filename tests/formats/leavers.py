"""People who leave: end dates, offboardings, and the logins of deleted users."""

import time

from credentials import ALWAYS, DAY, Browser, Issued, Outcomes
from nodes import must
from partners import PARTNER_URL
from peers import wait_for
from saml_peers import format_time
from tenant import Tenant

FAR_FUTURE = "2099-01-01T00:00:00Z"


def issue_leavers(tenant: Tenant) -> Issued:
    return issue_end_dates(tenant) | issue_offboardings(tenant)


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/users/contractor", "/users/contractor/access", "/users/expired", "/users/olga/offboarding"]
    paths += [f"/groups/{issued['on-call']}/{each}" for each in ["members", "users"]]

    # The intern's end date changes both.
    reads = dict.fromkeys(paths, ALWAYS) | dict.fromkeys(["/users/intern", "/offboardings"], DAY)
    return reads | {"/users/parting": 6 * DAY, f"/users/{issued['deleted user']}/offboarding": 89 * DAY}


def use_leavers(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_end_dates(tenant, issued, outcomes)
    use_offboardings(tenant, issued, outcomes)


def read_status(tenant: Tenant, user: str) -> str | None:
    return tenant.call_as_root("GET", f"/users/{user}").get("status")


def issue_end_dates(tenant: Tenant) -> Issued:
    def add_member(member: str, date: str) -> None:
        tenant.create_object(f"/groups/{group}/members", {"member": member, "expires_at": date})

    group = tenant.create_object("/groups", {"name": "On-call"})["id"]
    tenant.create_user("contractor", expires_at=FAR_FUTURE)
    add_member("users/contractor", FAR_FUTURE)
    add_member("service-accounts/gateway", FAR_FUTURE)

    # This date passes while no node runs.
    date = int(time.time()) + 2 * DAY
    tenant.create_user("intern", expires_at=format_time(date))

    tenant.create_user("expired")
    soon = format_time(time.time() + 3)
    add_member("users/rita", soon)
    must(tenant.call_as_root("PATCH", "/users/expired", {"expires_at": soon}))
    wait_for("expiry", lambda: read_status(tenant, "expired") == "disabled" or None)
    return {"on-call": group, "end date": date}


def use_end_dates(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def follows_date() -> bool | None:
        return (
            read_status(tenant, "intern") == ("active" if tenant.clock.now() < issued["end date"] else "disabled")
            or None
        )

    note = outcomes.note
    note("end date between two starts", ALWAYS, wait_for("status by the end date", follows_date), True)
    note("sign-in before the end date", ALWAYS, tenant.sign_in("contractor"))
    note("sign-in after the end date", ALWAYS, tenant.sign_in("expired").get("access_token"), None)

    tenant.call_as_root("POST", "/users/expired/enable")
    note("sign-in after enabling an expired user", ALWAYS, tenant.sign_in("expired"))


def issue_offboardings(tenant: Tenant) -> Issued:
    """Olga's offboarding has an acknowledged logout, a confirmation, and an item that is open."""

    def find_logout() -> bool | None:
        items = must(tenant.call_as_root("GET", "/users/olga/offboarding"))["items"]
        return any(item["state"] == "ended" for item in items) or None

    tenant.create_public_client("notified", backchannel_logout_uri=f"{PARTNER_URL}/logout")
    tenant.create_public_client("confirmed")
    users = {name: tenant.create_user(name)["id"] for name in ["olga", "erased", "parting"]}
    for client, user in [("notified", "olga"), ("confirmed", "olga"), ("portal", "olga"), ("portal", "erased")]:
        must(tenant.redeem(Browser(tenant).sign_in(client, user), {"client_id": client}))

    must(tenant.call_as_root("POST", "/users/olga/disable"))
    wait_for("acknowledged logout", find_logout)
    must(tenant.call_as_root("POST", "/users/olga/offboarding/confirmed/confirm"))

    must(tenant.call_as_root("PATCH", "/settings", {"keep_deleted_logins": True}))
    must(tenant.call_as_root("DELETE", "/users/erased"))
    must(tenant.call_as_root("PUT", "/users/parting/deletion"))
    return {"deleted user": users["erased"]}


def use_offboardings(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    confirmed = tenant.call_as_root("POST", "/users/olga/offboarding/portal/confirm")
    note("confirmation of the last open item", ALWAYS, confirmed.get("complete"), True)

    records = tenant.call_as_root("GET", f"/audit?describe=true&action=user.delete&about={issued['deleted user']}")
    note("login of a deleted user", 300 * DAY, "erased" in str(records.get("items")), True)

    tenant.call_as_root("DELETE", "/users/parting/deletion")
    note("sign-in after a canceled deletion", 6 * DAY, tenant.sign_in("parting"))
