"""Sign-ins through identity providers of OAuth, OIDC and SAML, and the identities that link them to users."""

from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

import ber
from ber import encode_element, encode_number
from credentials import ALWAYS, DAY, Browser, Issued, Outcomes
from nodes import must
from partners import APPLE_KEY, BROKEN_LOGIN, PARTNER_URL, PROVIDER_KEY, SECRET
from peers import claims_of
from saml_peers import (
    EC_PUBLIC_KEY,
    P256,
    create_certificate,
    create_response,
    encode_base64,
    encode_public_key,
    read_request_id,
    verify_redirect,
)
from tenant import PORTAL, Tenant

DOMAIN = "partner.example.com"
ENTRA_TENANT = "11111111-2222-4333-8444-555555555555"
SAML_ISSUER = "https://idp.example.com/saml"
# The providers that sign in by an authorization code. Each has its kind as ID.
ISSUERS = {
    "oidc": f"{PARTNER_URL}/oidc",
    "entra": f"{PARTNER_URL}/{ENTRA_TENANT}/v2.0",
    "github": f"{PARTNER_URL}/github",
    "apple": f"{PARTNER_URL}/apple",
}


def encode_apple_key() -> str:
    """The content of a `.p8` file."""
    public = encode_element(0xA1, encode_public_key(APPLE_KEY))
    private = encode_element(ber.OCTETS, APPLE_KEY.private.to_bytes(32))
    key = encode_element(ber.OCTETS, encode_element(ber.SEQUENCE, encode_number(1), private, public))
    der = encode_element(ber.SEQUENCE, encode_number(0), encode_element(ber.SEQUENCE, EC_PUBLIC_KEY, P256), key)

    label = "PRIVATE KEY"
    return f"-----BEGIN {label}-----\n{encode_base64(der)}\n-----END {label}-----\n"


def sign_in_by_code(tenant: Tenant, provider: str, code: str | None = None, **more: Any) -> dict[str, Any]:
    """The tokens after a sign-in at the provider. Each provider has one person."""
    browser = Browser(tenant)
    browser.authorize("portal", idp_hint=provider, scope="openid profile email groups")
    request = dict(parse_qsl(urlsplit(browser.url).query))

    now = int(tenant.clock.now())
    claims = {"iss": ISSUERS[provider], "aud": "conclave", "iat": now, "exp": now + 300, "nonce": request.get("nonce")}
    claims |= {"sub": "person", "tid": ENTRA_TENANT, "oid": ENTRA_TENANT, "groups": ["accounting"]}
    claims |= {"email": f"{provider}@{DOMAIN}", "email_verified": True, "xms_edov": True, **more}
    response = {"state": request.get("state", ""), "code": code or PROVIDER_KEY.jwt(claims)}
    return dict(tenant.redeem(browser.open(f"providers/{provider}/callback?{urlencode(response)}"), PORTAL).data)


def sign_in_by_saml(tenant: Tenant, node: dict[str, str]) -> tuple[str, dict[str, Any]]:
    """The URL with the node's request, and the tokens after the provider's response."""
    browser = Browser(tenant)
    browser.authorize("portal", idp_hint="saml")
    url = browser.url

    response = create_response(
        PROVIDER_KEY, SAML_ISSUER, node, read_request_id(url), f"saml@{DOMAIN}", tenant.clock.now()
    )
    return url, dict(tenant.redeem(browser.open(node["acs_url"], {"SAMLResponse": response}), PORTAL).data)


def issue_federation(tenant: Tenant) -> Issued:
    def create_provider(kind: str, **settings: Any) -> Issued:
        provider = {"id": kind, "name": kind, "kind": kind, "create": True, "domains": [DOMAIN]}
        return tenant.create_object("/identity-providers", provider | settings)

    group = tenant.create_object("/groups", {"name": "Accounting"})["id"]
    secret = {"client_secret": SECRET}
    own_settings = {
        "oidc": secret | {"groups": {"claim": "groups", "map": {"accounting": group}}, "link": "verified-email"},
        "entra": secret | {"tenants": [ENTRA_TENANT], "exclusive": True},
        "github": secret | {"api_url": ISSUERS["github"], "link": "never"},
        "apple": {"team_id": "TEAM123456", "key_id": "KEY1234567", "private_key": encode_apple_key()},
    }
    for kind, settings in own_settings.items():
        create_provider(kind, issuer=ISSUERS[kind], client_id="conclave", **settings)
    # Sessions are valid only in the epoch of their provider, which disabling raises.
    for is_enabled in [False, True]:
        must(tenant.call_as_root("PATCH", "/identity-providers/oidc", {"enabled": is_enabled}))

    saml = {
        "entity_id": SAML_ISSUER,
        "sso_url": f"{SAML_ISSUER}/sso",
        "certificates": [create_certificate(PROVIDER_KEY)],
    }
    saml |= {"attributes": {"email": "contact"}, "sign_requests": True, "encrypt": True, "trust_mfa": True}
    node = create_provider("saml", **saml)["service_provider"]
    certificate = must(tenant.call_as_root("GET", "/identity-providers/saml/saml/keys"))["items"][0]["certificate"]

    tokens = {kind: sign_in_by_code(tenant, kind) for kind in ISSUERS}
    tokens["saml"] = sign_in_by_saml(tenant, node)[1]
    sign_in_by_code(tenant, "oidc", BROKEN_LOGIN)
    tenant.create_object("/users/amara/identities", {"provider": "google", "subject": "108204268033311374519"})

    # With another address, only the identity can lead to the user.
    users = {kind: claims_of(each.get("id_token"))["sub"] for kind, each in tokens.items()}
    for kind, user in users.items():
        must(tenant.call_as_root("PATCH", f"/users/{user}", {"email": tenant.email(kind)}))

    return {
        "federated users": users,
        "federated sessions": {kind: tokens[kind]["refresh_token"] for kind in ["oidc", "saml"]},
        "service provider": node,
        "service provider's certificate": certificate,
    }


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/identity-providers", "/identity-providers/saml/saml/keys"]
    paths += [f"/users/{user}/identities" for user in ["amara", *issued["federated users"].values()]]
    return dict.fromkeys(paths, ALWAYS)


def use_federation(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    for kind, token in issued["federated sessions"].items():
        note(f"session through the {kind} provider", DAY // 4, tenant.refresh(token, PORTAL))

    url, saml_tokens = sign_in_by_saml(tenant, issued["service provider"])
    note("key for SAML requests", ALWAYS, verify_redirect(issued["service provider's certificate"], url), True)

    tokens = {kind: sign_in_by_code(tenant, kind) for kind in ISSUERS} | {"saml": saml_tokens}
    claims = {kind: claims_of(each.get("id_token")) for kind, each in tokens.items()}
    for kind, user in issued["federated users"].items():
        note(f"sign-in through the {kind} provider", ALWAYS, claims[kind].get("sub"), user)
    note("group from a provider", ALWAYS, claims["oidc"].get("groups"), ["Accounting"])
    note("MFA at a provider", ALWAYS, claims["saml"].get("acr"), "aal2")
