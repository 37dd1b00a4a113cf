"""Federated credentials with each source of keys, and what workloads hold after they have signed in."""

import secrets

from credentials import ALWAYS, DAY, MINUTE, Issued, Outcomes
from nodes import Reply, must
from partners import PARTNER_URL, PROVIDER_KEY
from tenant import Tenant

CREDENTIALS = "/clients/deploy/federated-credentials"
AUDIENCE = "conclave-of-the-agency"
# By label. Each has an issuer of its own.
KEYS = {
    "discovery": {},
    "url": {"jwks_uri": f"{PARTNER_URL}/jwks"},
    "inline": {"jwks": {"keys": [PROVIDER_KEY.jwk()]}},
    "single-use": {"single_use": True},
    "deleted": {},
}


def create_token(tenant: Tenant, label: str, ref: str = "refs/tags/v1") -> str:
    now = int(tenant.clock.now())
    claims = {"iss": f"{PARTNER_URL}/{label}", "aud": AUDIENCE, "sub": "job", "iat": now, "exp": now + DAY // 2}
    return PROVIDER_KEY.jwt(claims | {"jti": secrets.token_hex(), "ref": ref, "project": {"id": 42}})


def sign_in(tenant: Tenant, token: str) -> Reply:
    grant = {"grant_type": "client_credentials", "client_id": "deploy", "scope": "conclave", "client_assertion": token}
    return tenant.oidc(
        "token", grant | {"client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}
    )


def issue_workloads(tenant: Tenant) -> Issued:
    tenant.create_object("/service-accounts", {"name": "deploy"})
    machine = {"grant_types": ["client_credentials"], "service_account": "deploy", "api_access": {"service": True}}
    tenant.create_client("deploy", access_token_seconds=3600, **machine)

    rules = {"audience": AUDIENCE, "claims": {"/project/id": "42", "ref": ["refs/heads/main", "refs/tags/*"]}}
    ids = {
        label: tenant.create_object(CREDENTIALS, {"label": label, "issuer": f"{PARTNER_URL}/{label}"} | rules | keys)[
            "id"
        ]
        for label, keys in KEYS.items()
    }

    used = create_token(tenant, "single-use")
    issued = {
        "used workload token": used,
        "workload's session": must(sign_in(tenant, used))["access_token"],
        "revoked workload's session": must(sign_in(tenant, create_token(tenant, "deleted")))["access_token"],
    }
    must(tenant.call_as_root("DELETE", f"{CREDENTIALS}/{ids['deleted']}"))
    return issued


def list_reads(_: Issued) -> dict[str, int]:
    return {CREDENTIALS: ALWAYS}


def use_workloads(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    for name, status in [("workload's session", 200), ("revoked workload's session", 401)]:
        note(name, 30 * MINUTE, tenant.api("POST", "/check", {"permission": "deploy:run"}, issued[name]), status)

    for label in KEYS:
        response = sign_in(tenant, create_token(tenant, label))
        note(f"federated credential: {label}", ALWAYS, response, 401 if label == "deleted" else 200)
    note(
        "workload token of another branch", ALWAYS, sign_in(tenant, create_token(tenant, "inline", "refs/heads/x")), 401
    )
    note("used workload token", DAY // 4, sign_in(tenant, issued["used workload token"]), 401)
