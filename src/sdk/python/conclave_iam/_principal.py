"""Who a token belongs to, read alike from the tokens of OIDC, `/v1` and `/api/v1`."""

from dataclasses import dataclass, field
from typing import Any

type Claims = dict[str, Any]


@dataclass(frozen=True)
class Organization:
    """The organization that a user has signed in to, with the user's roles there."""

    id: str
    slug: str
    roles: frozenset[str]


@dataclass(frozen=True)
class Principal:
    """A user or a machine, as it was when its token was issued."""

    id: str
    is_service: bool
    username: str | None
    email: str | None
    client_id: str | None
    roles: frozenset[str]
    scopes: frozenset[str]
    claims: Claims = field(repr=False, compare=False)
    organization: Organization | None = None

    @classmethod
    def from_claims(cls, claims: Claims) -> Principal:
        # In an OIDC token, `kind`, `scopes` and `username` would be claim mappings with any meaning.
        if claims.get("iss", "").startswith(("https://", "http://")):
            # Not `sub == client_id`: after a token exchange, a machine's token has another `client_id`.
            is_service = "auth_time" not in claims
            scopes, username = claims.get("scope", "").split(), claims.get("preferred_username")
        else:
            is_service = claims.get("kind") == "service-account"
            scopes, username = claims.get("scopes", []), claims.get("username")
        return cls(
            id=claims["sub"],
            is_service=is_service,
            username=username,
            email=claims.get("email"),
            client_id=claims.get("client_id"),
            roles=_read_roles(claims),
            scopes=frozenset(scopes),
            claims=claims,
            organization=read_organization(claims),
        )


def read_organization(claims: Claims) -> Organization | None:
    # For an API that does not use organizations, these could be claim mappings of any type.
    match claims:
        case {"org_id": str(id), "org_name": str(slug), "org_roles": list(roles)}:
            return Organization(id, slug, frozenset(role for role in roles if isinstance(role, str)))
        case _:
            return None


def _read_roles(claims: Claims) -> frozenset[str]:
    # In other formats than Keycloak's, `realm_access` would be a claim mapping with any meaning.
    if claims.get("typ") != "Bearer":
        return frozenset(claims.get("roles", []))

    by_client = claims.get("resource_access", {})
    of_clients = (f"{client}:{role}" for client, access in by_client.items() for role in access["roles"])
    return frozenset(claims.get("realm_access", {}).get("roles", [])).union(of_clients)
