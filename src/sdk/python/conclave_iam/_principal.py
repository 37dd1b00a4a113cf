"""Who a token belongs to, read alike from the tokens of OIDC, `/v1` and `/api/v1`."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, TypeAlias

Claims: TypeAlias = dict[str, Any]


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
            roles=frozenset(claims.get("roles", [])),
            scopes=frozenset(scopes),
            claims=claims,
        )
