"""A client with FAPI 2.0, claims that were requested by name, and an API that offers its scopes to dynamic clients."""

import hashlib
import secrets
from urllib.parse import urlencode

from credentials import (
    ALWAYS,
    CALLBACK,
    CHALLENGE,
    DAY,
    FORM,
    MINUTE,
    PASSWORD,
    VERIFIER,
    Browser,
    Issued,
    Outcomes,
)
from nodes import Reply, call, must
from partners import PROVIDER_KEY
from peers import BASE, claims_of, encode
from tenant import PORTAL, Tenant

API = "https://notes.example.com/mcp"
SCOPE = "notes:write"


def issue_clients(tenant: Tenant) -> Issued:
    tenant.create_object("/roles", {"name": "writer", "permissions": [SCOPE]})
    tenant.create_user("customer", roles=["writer"])
    return issue_fapi(tenant) | issue_requested_claims(tenant) | issue_offer(tenant)


def list_reads(_: Issued) -> dict[str, int]:
    return dict.fromkeys(["/clients/payments", "/clients/notes"], ALWAYS)


def use_clients(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_fapi(tenant, issued, outcomes)

    refreshed = tenant.refresh(issued["session with requested claims"], PORTAL)
    claims = tenant.oidc("userinfo", token=refreshed.get("access_token"))
    outcomes.note("claim that was requested by name", 6 * DAY, claims.get("email") == tenant.email("customer"), True)

    # 0.5.0 offered no scopes. A client that 0.6.0 has created must go on offering them.
    stored = issued["dynamic client"]
    outcomes.note("scope of an API for a stored dynamic client", 6 * DAY, has_scope(tenant, stored), True)
    outcomes.note("scope of an API for a new dynamic client", ALWAYS, has_scope(tenant, register_client(tenant)), True)


def create_assertion(tenant: Tenant, client: str) -> dict[str, str]:
    now = int(tenant.clock.now())
    claims = {"iss": client, "sub": client, "aud": f"{BASE}/oidc/{tenant.account}", "iat": now, "exp": now + MINUTE}
    return {
        "client_id": client,
        "client_assertion": PROVIDER_KEY.jwt(claims | {"jti": secrets.token_hex()}),
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    }


def create_proof(tenant: Tenant, method: str, endpoint: str, **more: str) -> dict[str, str]:
    """The header `DPoP`."""
    claims = {"htm": method, "htu": f"{BASE}/oidc/{tenant.account}/{endpoint}", "iat": int(tenant.clock.now())}
    header = {"typ": "dpop+jwt", "jwk": PROVIDER_KEY.jwk()}
    return {"dpop": PROVIDER_KEY.jwt(claims | {"jti": secrets.token_hex()} | more, header)}


def request_bound_tokens(tenant: Tenant, **grant: str) -> Reply:
    form = urlencode(grant | create_assertion(tenant, "payments")).encode()
    headers = FORM | create_proof(tenant, "POST", "token")
    return call(tenant.port, "POST", f"/oidc/{tenant.account}/token", form, None, headers)


def sign_in_with_fapi(tenant: Tenant) -> Reply:
    request = {"redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
    request |= {"code_challenge": CHALLENGE, "code_challenge_method": "S256"}
    pushed = tenant.oidc("par", request | create_assertion(tenant, "payments"))

    browser = Browser(tenant)
    browser.open(f"authorize?{urlencode({'client_id': 'payments', 'request_uri': pushed.get('request_uri')})}")
    code = browser.submit(login="customer", password=PASSWORD, keep="yes") or "none"
    return request_bound_tokens(
        tenant, grant_type="authorization_code", code=code, redirect_uri=CALLBACK, code_verifier=VERIFIER
    )


def issue_fapi(tenant: Tenant) -> Issued:
    tenant.create_client("payments", profile="fapi2", redirect_uris=[CALLBACK], jwks={"keys": [PROVIDER_KEY.jwk()]})
    return {"session with FAPI": must(sign_in_with_fapi(tenant))["refresh_token"]}


def use_fapi(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    refreshed = request_bound_tokens(tenant, grant_type="refresh_token", refresh_token=issued["session with FAPI"])
    outcomes.note("session with FAPI", 6 * DAY, refreshed.get("token_type"), "DPoP")

    # Only the profile makes a proof single-use at UserInfo.
    token = str(sign_in_with_fapi(tenant).get("access_token"))
    headers = create_proof(tenant, "GET", "userinfo", ath=encode(hashlib.sha256(token.encode()).digest()))
    headers["authorization"] = f"DPoP {token}"
    statuses = [call(tenant.port, "GET", f"/oidc/{tenant.account}/userinfo", headers=headers).status for _ in range(2)]
    outcomes.note("DPoP proof with FAPI, used twice", ALWAYS, statuses, [200, 401])


def issue_requested_claims(tenant: Tenant) -> Issued:
    browser = Browser(tenant)
    browser.authorize("portal", scope="openid", claims='{"userinfo": {"email": null}}')
    tokens = must(tenant.redeem(browser.submit(login="customer", password=PASSWORD, keep="yes"), PORTAL))

    # From the second rotation on, the node stores the tokens that were replaced a moment ago.
    for _ in range(2):
        tokens = must(tenant.refresh(tokens["refresh_token"], PORTAL))
    return {"session with requested claims": tokens["refresh_token"]}


def register_client(tenant: Tenant) -> str:
    keys = {"token_endpoint_auth_method": "private_key_jwt", "jwks": {"keys": [PROVIDER_KEY.jwk()]}}
    metadata = {"client_name": "Agent", "redirect_uris": [CALLBACK], **keys}
    return str(call(tenant.port, "POST", f"/oidc/{tenant.account}/register", metadata).get("client_id"))


def has_scope(tenant: Tenant, client: str) -> bool:
    browser = Browser(tenant)
    browser.authorize(client, scope=f"openid {SCOPE}", resource=API)
    code = browser.submit(login="customer", password=PASSWORD, keep="yes") or browser.submit(answer="allow")

    token = tenant.redeem(code, create_assertion(tenant, client)).get("access_token")
    return SCOPE in claims_of(token).get("scope", "").split()


def issue_offer(tenant: Tenant) -> Issued:
    must(tenant.call_as_root("PATCH", "/openid", {"registration": "open"}))
    tenant.create_client("notes", resources=[API], scopes=[SCOPE])

    client = register_client(tenant)
    has_scope(tenant, client)
    return {"dynamic client": client}
