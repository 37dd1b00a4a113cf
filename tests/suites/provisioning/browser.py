"""A user's sign-in to an application, by the authorization code flow."""

import base64
import hashlib
import secrets
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from tenant import PASSWORD, Tenant
from wire import Request

FORM = {"content-type": "application/x-www-form-urlencoded"}


def sign_in(tenant: Tenant, client: dict[str, Any], name: str, scope: str = "openid") -> dict[str, Any]:
    """Returns the tokens."""
    path = f"/oidc/{tenant.id}"
    origin = tenant.call("GET", f"{path}/.well-known/openid-configuration")["issuer"].removesuffix(path)
    form = urlencode({"login": name, "password": PASSWORD}).encode()
    page = tenant.send(Request("POST", f"{path}/sign-in", form, headers=FORM | {"origin": origin}))
    cookie = page.headers["set-cookie"].partition(";")[0]

    verifier = secrets.token_urlsafe(32)
    challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")
    common = {"client_id": client["id"], "redirect_uri": client["redirect_uris"][0]}
    query = {"response_type": "code", "scope": scope, "code_challenge": challenge, "code_challenge_method": "S256"}
    redirect = tenant.send(Request("GET", f"{path}/authorize", None, common | query, {"cookie": cookie}))
    code = dict(parse_qsl(urlsplit(redirect.headers["location"]).query))["code"]

    grant = {"grant_type": "authorization_code", "code": code, "code_verifier": verifier}
    form = urlencode(common | grant | {"client_secret": client["client_secret"]}).encode()
    tokens = tenant.send(Request("POST", f"{path}/token", form, headers=FORM))
    assert tokens.is_success, tokens
    return tokens.body
