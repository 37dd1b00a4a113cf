"""The key of the clients that sign assertions. run.sh generates it for each run."""

import functools
import json
import secrets
import time
from typing import Any

import jwt
from wire import WORK


@functools.cache
def load_key() -> Any:
    return jwt.get_algorithm_by_name("RS256").prepare_key((WORK / "client.key").read_text())


def public_jwks() -> str:
    key = jwt.get_algorithm_by_name("RS256").to_jwk(load_key().public_key(), as_dict=True)
    return json.dumps({"keys": [{"kty": "RSA", "kid": "client", "use": "sig", "alg": "RS256", "n": key["n"], "e": key["e"]}]})


def sign_assertion(client_id: str, audience: str) -> str:
    now = int(time.time())
    claims = {"iss": client_id, "sub": client_id, "aud": audience, "jti": secrets.token_hex(), "iat": now, "exp": now + 60}
    return jwt.encode(claims, load_key(), "RS256", {"kid": "client"})
