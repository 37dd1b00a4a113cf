"""The public keys of an issuer, and the checks that access tokens and status lists share."""

import math
import time
from dataclasses import dataclass
from typing import Any

import jwt

from ._cache import Cache
from ._call import Call, ReadOptions
from ._client import Client
from ._errors import ConclaveError, InvalidTokenError
from ._principal import Claims

# A request of the application waits for the verifier, which is therefore less patient than a client.
TIMEOUT = 5.0
ATTEMPT_TIMEOUT = 1.5


@dataclass(frozen=True)
class _KeySet:
    issuer: str | None
    by_id: dict[str, jwt.PyJWK]


class Keys:
    def __init__(self, client: Client, issuer: str | None, leeway: float, *, is_oidc: bool) -> None:
        self._client, self._issuer, self._leeway, self._is_oidc = client, issuer, leeway, is_oidc
        self._cache = Cache("the signing keys", self._fetch, refresh_after=30, max_age=60)
        self._missed_at = -math.inf
        self._has_keys = False

    def decode(
        self, token: str, typ: str, audience: str | None, *, block: bool = True, keycloak_format: bool = False
    ) -> Claims:
        """Checks the type, signature, issuer, audience and times of a JWT."""
        header = _read_header(token, typ, keycloak_format=keycloak_format)
        key_id = str(header["kid"])
        keys = self._cache.get(block=block)
        if key_id not in keys.by_id:
            # A key that replaces a leaked one signs at once. But anybody can invent key IDs, so they share a request.
            if time.monotonic() - self._missed_at >= _MISS_PAUSE:
                self._missed_at = time.monotonic()
            keys = self._cache.get(block=block, since=self._missed_at)
        if not (key := keys.by_id.get(key_id)):
            raise InvalidTokenError("The token is from another issuer, or its signing key was removed.")
        try:
            # The key determines the algorithm, never the token.
            claims: Claims = jwt.decode(
                token,
                key,
                algorithms=[key.algorithm_name],
                audience=audience,
                issuer=keys.issuer,
                leeway=self._leeway,
                options={"require": ["iss", "sub", "iat", "exp"], "verify_exp": False},
            )
        except jwt.PyJWTError as error:
            raise InvalidTokenError(f"The token is invalid: {error}.") from None
        # ID tokens have the same header. No claim mapping can write this claim.
        if header["typ"] == "JWT" and claims.get("typ") != "Bearer":
            raise InvalidTokenError("The token is an ID token. Send the access token.")
        # The issuer of `/v1` is not public. Its keys sign only for this account, but also the tokens of `/api/v1`.
        if keys.issuer is None and not claims["iss"].startswith("urn:conclave:"):
            raise InvalidTokenError("The token is from another issuer.")
        # PyJWT would apply the leeway to the expiry too.
        if time.time() >= claims["exp"]:
            raise InvalidTokenError("The token has expired.")
        return claims

    def _fetch(self) -> tuple[_KeySet, float]:
        try:
            issuer = self._issuer
            if issuer is None and self._is_oidc:
                issuer = self._get(".well-known/openid-configuration")["issuer"]
            keys = {key["kid"]: jwt.PyJWK(key) for key in self._get("jwks.json")["keys"] if key["alg"] in _ALGORITHMS}
        except (KeyError, TypeError, jwt.PyJWTError) as error:
            raise ConclaveError("The issuer's metadata or key set is malformed.") from error
        self._has_keys = True
        return _KeySet(issuer, keys), time.time() + _KEPT_IN_OUTAGE

    def _get(self, name: str) -> Any:
        path = ("/oidc/{account}/" if self._is_oidc else "/v1/accounts/{account}/") + name
        # A node that is cut off would otherwise serve its old keys, while another node has the current ones.
        options = {"timeout": TIMEOUT, "consistency": "linearizable" if self._has_keys else None}
        call = Call("GET", path, ReadOptions, options, attempt_timeout=ATTEMPT_TIMEOUT, authenticated=False)
        return self._client._json(call)


def is_v1_token(token: str) -> bool:
    """Reads the issuer without verifying it, so this may only choose the text of an error."""
    try:
        claims = jwt.decode(token, options={"verify_signature": False}) if len(token) <= _MAX_TOKEN_BYTES else {}
    except jwt.PyJWTError, ValueError, RecursionError:
        return False
    return str(claims.get("iss")).startswith("urn:conclave:")


def _read_header(token: str, typ: str, *, keycloak_format: bool) -> dict[str, Any]:
    if len(token) > _MAX_TOKEN_BYTES:
        raise InvalidTokenError("The token is too long.")
    try:
        header = jwt.get_unverified_header(token)
    except jwt.PyJWTError, ValueError, RecursionError:
        header = {}
    if header.get("alg") == "HS256":
        raise InvalidTokenError("The token is signed with the nodes' jwt_secret (HS256), which has no public key.")
    # No node writes other fields, and those that exist (`jwk`, `jku`, `crit`) ask for trust in the sender.
    if header.keys() != {"alg", "typ", "kid"} or header["alg"] not in _ALGORITHMS:
        raise InvalidTokenError("The token is malformed.")
    if header["typ"] == "JWT" and not keycloak_format:
        raise InvalidTokenError("The token is an ID token, or has Keycloak's format, which requires keycloak_format.")
    if header["typ"] not in (typ, "JWT"):
        raise InvalidTokenError(f"The token's type is not {typ}.")
    return header


_ALGORITHMS = ("EdDSA", "ES256", "RS256")
_MAX_TOKEN_BYTES = 8 * 1024
_MISS_PAUSE = 1.0
_KEPT_IN_OUTAGE = 24 * 3600
