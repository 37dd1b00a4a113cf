"""Who has set a machine credential, what outlasts a deletion, and the smaller additions to clients and branding."""

import base64
import random
import struct
import zlib

from credentials import ALWAYS, CALLBACK, DAY, PASSWORD, Issued, Outcomes
from federation import ISSUERS
from leavers import FAR_FUTURE
from nodes import must
from partners import PROVIDER_KEY, SECRET
from tenant import Tenant

AGENT_PERMISSIONS = [
    f"iam:{kind}:{verb}" for kind in ["users", "clients", "service-accounts"] for verb in ["read", "write"]
]


def issue_authors(tenant: Tenant) -> Issued:
    must(tenant.call_as_root("PATCH", "/settings", {"review_manual_grants": True, "mfa_for_resource_roles": True}))
    tenant.create_object("/roles", {"name": "support", "permissions": AGENT_PERMISSIONS})
    tenant.create_object("/roles", {"name": "owner", "permissions": ["*"]})
    tenant.create_user("agent", roles=["support"])

    agent = tenant.fetch_token("agent")
    tenant.create_object("/service-accounts", {"name": "batch"})
    key = must(tenant.api("POST", "/service-accounts/batch/keys", {"label": "Nightly"}, agent))["api_key"]
    must(tenant.api("POST", "/clients", {"id": "tickets", "name": "Tickets", "redirect_uris": [CALLBACK]}, agent))

    issue_deletions(tenant)
    return {"key from the help desk": key} | issue_options(tenant)


def list_reads(_: Issued) -> dict[str, int]:
    paths = ["/service-accounts/batch/credential-authors", "/identity-providers", "/clients/payments", "/openid"]
    return dict.fromkeys(paths, ALWAYS) | {"/invitations": 6 * DAY}


def use_authors(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    login = {"name": "batch", "api_key": issued["key from the help desk"]}
    note("key from the help desk", ALWAYS, tenant.api("POST", "/service-accounts/sign-in", login))
    tenant.create_object("/bindings", {"principal": "service-accounts/batch", "role": "owner", "on": "*"})
    note(
        "key from the help desk after a promotion", ALWAYS, tenant.api("POST", "/service-accounts/sign-in", login), 401
    )

    tenant.api("POST", "/invitations/accept", {"token": issued["invitation with an end date"], "password": PASSWORD})
    end_date = tenant.call_as_root("GET", "/users/temporary").get("expires_at")
    note("invitation with an end date", 6 * DAY, str(end_date)[:10], FAR_FUTURE[:10])


def issue_deletions(tenant: Tenant) -> None:
    provider = {"id": "oidc", "name": "oidc", "kind": "oidc", "issuer": ISSUERS["oidc"], "hidden": True}
    tenant.create_object("/identity-providers", provider | {"client_id": "conclave", "client_secret": SECRET})

    tenant.create_user("gone", expires_at=FAR_FUTURE)
    identity = tenant.create_object("/users/gone/identities", {"provider": "oidc", "subject": "gone"})
    must(tenant.call_as_root("DELETE", f"/users/gone/identities/{identity['id']}"))
    must(tenant.call_as_root("DELETE", "/users/gone"))

    tenant.create_object("/service-accounts", {"name": "retired"})
    must(tenant.call_as_root("DELETE", "/service-accounts/retired"))


def issue_options(tenant: Tenant) -> Issued:
    tenant.create_client("payments", profile="fapi2", redirect_uris=[CALLBACK], jwks={"keys": [PROVIDER_KEY.jwk()]})
    must(tenant.call_as_root("PATCH", "/openid", {"brand": {"name": "Bank", "logo": create_large_logo()}}))

    email = tenant.email("temporary")
    tenant.create_object("/invitations", {"emails": [email], "name": "temporary", "user_expires_at": FAR_FUTURE})
    return {"invitation with an end date": tenant.mailbox.take(email)}


def create_large_logo() -> str:
    """A PNG of gray noise, in Base64. With more than 8 KiB, it is stored outside the settings."""
    side = 96
    noise = random.Random(1)
    pixels = b"".join(b"\0" + noise.randbytes(side) for _ in range(side))

    image = b"\x89PNG\r\n\x1a\n"
    for chunk in [b"IHDR" + struct.pack(">IIB4x", side, side, 8), b"IDAT" + zlib.compress(pixels), b"IEND"]:
        image += struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk))
    return base64.b64encode(image).decode()
