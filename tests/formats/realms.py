"""A realm of Keycloak with its issuer and mappers, and what an import remembers for its next update."""

import json
from urllib.parse import urlencode

from credentials import (
    ALWAYS,
    CALLBACK,
    CHALLENGE,
    DAY,
    FORM,
    PASSWORD,
    VERIFIER,
    Browser,
    Issued,
    Outcomes,
)
from leavers import FAR_FUTURE
from migration import create_realm, run_import
from nodes import Reply, call, must
from partners import PARTNER_URL
from peers import BASE, claims_of, wait_for
from tenant import Tenant

ISSUER = f"{BASE}/realms/demo"
ENDPOINTS = "/realms/demo/protocol/openid-connect"
CLIENT = {"client_id": "mapped"}
FORMAT = {
    "optional_scopes": ["audit"],
    "mappers": [{"claim": "branch.number", "from": "attributes.branch", "type": "long"}, {"role": "guest"}],
    "subject_from": "login",
    "web_origins": ["https://app.example.com"],
    "jwt_refresh_tokens": True,
}
IMPORTED_USERS = [
    {
        "id": "11111111-2222-4333-8444-000000000003",
        "username": "jürgen",
        "email": "juergen@example.com",
        "attributes": {"saml.persistent.name.id.for.urn:crm": ["G-11111111-2222-4333-8444-000000000001"]},
        "federatedIdentities": [{"identityProvider": "oidc", "userId": "juergen", "userName": "juergen"}],
    },
    {
        "id": "11111111-2222-4333-8444-000000000004",
        "username": "awaited",
        "federationLink": "ldap",
        "attributes": {"LDAP_ID": ["11111111-2222-4333-8444-000000000002"]},
    },
]


def issue_realms(tenant: Tenant) -> Issued:
    realm = json.loads(create_realm())
    realm["users"] += [user | {"enabled": True} for user in IMPORTED_USERS]
    report = run_import(tenant, {"file": json.dumps(realm)})["id"]
    import_end_date(tenant, FAR_FUTURE)

    tenant.create_user("clerk", attributes={"branch": "17"})
    settings = {"refresh_token_seconds": 366 * DAY, "backchannel_logout_uri": f"{PARTNER_URL}/realm/logout"}
    tenant.create_public_client("mapped", token_format="keycloak", keycloak=FORMAT, **settings)
    tenant.create_user("cashier")
    must(tenant.call_as_root("PATCH", "/users/cashier", {"name": "treasurer"}))

    browser = Browser(tenant)
    tokens = must(sign_in_at_realm(browser, tenant))
    session = {"cookies": browser.cookies, "id_token": tokens["id_token"], "refresh_token": tokens["refresh_token"]}
    return {"realm": realm, "import": report, "session at the realm": session}


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/clients/mapped", "/users/seasonal", "/users/awaited", "/users/j%C3%BCrgen/identities"]
    return dict.fromkeys(paths, ALWAYS) | {f"/imports/{issued['import']}/report": 6 * DAY}


def use_realms(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    session = issued["session at the realm"]
    refreshed = request_tokens(tenant, grant_type="refresh_token", refresh_token=session["refresh_token"])
    note("refresh token of the realm", 6 * DAY, refreshed)

    is_open = refreshed.status == 200 and outcomes.age < 6 * DAY
    note("issuer of a logout token", 6 * DAY, sign_out(tenant, session).get("iss") if is_open else None, ISSUER)

    tokens = sign_in_at_realm(Browser(tenant), tenant)
    note("realm issuer", ALWAYS, claims_of(tokens.get("id_token")).get("iss"), ISSUER)

    claims = tenant.fetch_claims("mapped", "clerk")
    note("claims from mappers", ALWAYS, [claims.get("sub"), claims.get("branch")], ["clerk", {"number": 17}])

    successor = tenant.create_user("cashier", email=tenant.email("successor"))["id"]
    subject = tenant.fetch_claims("mapped", "cashier").get("sub")
    note("ID in place of a subject that another user had", ALWAYS, subject == successor, True)

    again = run_import(tenant, {"file": json.dumps(issued["realm"])}, "update=true")
    note("update of an unchanged realm", ALWAYS, again["unchanged"], len(issued["realm"]["users"]))

    import_end_date(tenant, "never")
    note(
        "end date that its source removes",
        ALWAYS,
        tenant.call_as_root("GET", "/users/seasonal").get("expires_at"),
        None,
    )


def import_end_date(tenant: Tenant, date: str) -> None:
    run_import(tenant, {"file": f"username,expires_at\nseasonal,{date}\n"}, "source=staff&update=true")


def request_tokens(tenant: Tenant, **grant: str) -> Reply:
    return call(tenant.port, "POST", f"{ENDPOINTS}/token", urlencode(CLIENT | grant).encode(), None, FORM)


def sign_out(tenant: Tenant, session: Issued) -> Issued:
    """The claims of the logout token."""
    Browser(tenant, session["cookies"]).open(f"{ENDPOINTS}/logout?id_token_hint={session['id_token']}")
    notice = wait_for("logout token of the realm", lambda: tenant.partners.web.received.get("/realm/logout"))
    return claims_of(notice["logout_token"])


def sign_in_at_realm(browser: Browser, tenant: Tenant) -> Reply:
    query = CLIENT | {"redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
    query |= {"code_challenge": CHALLENGE, "code_challenge_method": "S256"}

    browser.open(f"{ENDPOINTS}/auth?{urlencode(query)}")
    code = browser.submit(login="clerk", password=PASSWORD, keep="yes") or "none"
    return request_tokens(
        tenant, grant_type="authorization_code", code=code, redirect_uri=CALLBACK, code_verifier=VERIFIER
    )
