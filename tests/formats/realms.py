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
from peers import BASE, claims_of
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
    tenant.create_public_client("mapped", token_format="keycloak", keycloak=FORMAT, refresh_token_seconds=366 * DAY)
    tokens = must(sign_in_at_realm(tenant))
    return {"realm": realm, "import": report, "refresh token of the realm": tokens["refresh_token"]}


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/clients/mapped", "/users/seasonal", "/users/awaited", "/users/j%C3%BCrgen/identities"]
    return dict.fromkeys(paths, ALWAYS) | {f"/imports/{issued['import']}/report": 6 * DAY}


def use_realms(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    refreshed = request_tokens(tenant, grant_type="refresh_token", refresh_token=issued["refresh token of the realm"])
    note("refresh token of the realm", 6 * DAY, refreshed)
    note("realm issuer", ALWAYS, claims_of(sign_in_at_realm(tenant).get("id_token")).get("iss"), ISSUER)

    claims = tenant.fetch_claims("mapped", "clerk")
    note("claims from mappers", ALWAYS, [claims.get("sub"), claims.get("branch")], ["clerk", {"number": 17}])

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


def sign_in_at_realm(tenant: Tenant) -> Reply:
    query = CLIENT | {"redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
    query |= {"code_challenge": CHALLENGE, "code_challenge_method": "S256", "claims": '{"userinfo": {"email": null}}'}

    browser = Browser(tenant)
    browser.open(f"{ENDPOINTS}/auth?{urlencode(query)}")
    code = browser.submit(login="clerk", password=PASSWORD, keep="yes") or "none"
    return request_tokens(
        tenant, grant_type="authorization_code", code=code, redirect_uri=CALLBACK, code_verifier=VERIFIER
    )
