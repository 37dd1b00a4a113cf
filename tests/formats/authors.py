"""Who has set a credential or created a link, and the smaller additions to invitations and branding."""

import base64
import random
import struct
import zlib

from credentials import ALWAYS, CALLBACK, DAY, PASSWORD, Issued, Outcomes
from leavers import FAR_FUTURE
from nodes import must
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

    tenant.create_object("/service-accounts", {"name": "retired"})
    must(tenant.call_as_root("DELETE", "/service-accounts/retired"))
    return {"key from the help desk": key} | issue_shared_link(tenant, agent) | issue_options(tenant)


def list_reads(_: Issued) -> dict[str, int]:
    paths = ["/service-accounts/batch/credential-authors", "/openid"]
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

    acceptance = {"token": issued["link with two authors"], "password": PASSWORD}
    note("link with two authors", 6 * DAY, tenant.api("POST", "/invitations/accept", acceptance), 201)

    logo = tenant.oidc("logo").headers.get("content-length")
    note("size of a large logo", ALWAYS, logo, str(len(base64.b64decode(create_large_logo()))))


def issue_shared_link(tenant: Tenant, agent: str) -> Issued:
    """The agent has set the trainee's password, and so is an author of the trainee's invitation too."""
    must(tenant.api("POST", "/users", {"name": "trainee", "password": PASSWORD, "roles": ["support"]}, agent))

    email = tenant.email("guest")
    must(tenant.api("POST", "/invitations", {"emails": [email]}, tenant.fetch_token("trainee")))
    return {"link with two authors": tenant.mailbox.take(email)}


def issue_options(tenant: Tenant) -> Issued:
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
