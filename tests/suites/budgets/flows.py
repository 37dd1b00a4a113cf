"""Begins sign-ins to applications, for the routes that require a token or the state of an earlier step."""

import base64
import hashlib
import json
import time
import zlib
from urllib.parse import parse_qs, urlencode, urlsplit

from accounts import CALLBACK, PROXIED_HOST, LargeAccount
from wire import Headers, bearer, call, send

VERIFIER = "A" * 43
CHALLENGE = base64.urlsafe_b64encode(hashlib.sha256(VERIFIER.encode()).digest()).decode().rstrip("=")
REQUEST = f"response_type=code&scope=openid+profile+groups&redirect_uri={CALLBACK}&code_challenge={CHALLENGE}&code_challenge_method=S256"
AUTHORIZATION = f"client_id=portal&{REQUEST}"
FORWARDED = {
    "accept": "text/html",
    "x-forwarded-method": "GET",
    "x-forwarded-proto": "https",
    "x-forwarded-host": PROXIED_HOST,
    "x-forwarded-uri": "/",
}


def build_queries(account: LargeAccount) -> dict[str, list[str]]:
    """By the end of the pattern."""
    saml = build_saml_request()
    return {
        "/{account}/consent": [read_redirect(account, f"/oidc/{account.id}/authorize?{AUTHORIZATION}&prompt=consent", account.member)],
        "/{account}/forward-auth": [read_redirect(account, f"/forward-auth/{account.id}/wiki", FORWARDED)],
        "/{account}/saml": [read_redirect(account, f"/saml/{account.id}/idp/app-0/sso?{saml}", {})],
        "/{client}/sso": [saml],
    }


def issue_token(account: LargeAccount) -> Headers:
    """An application's access token for the member."""
    query = read_redirect(account, f"/oidc/{account.id}/authorize?{AUTHORIZATION}", account.member)
    assert "code=" in query, query
    grant = {"grant_type": "authorization_code", "code": parse_qs(query)["code"][0], "code_verifier": VERIFIER}
    form = urlencode(grant | {"client_id": "portal", "redirect_uri": CALLBACK})
    return bearer(call(account.url, "POST", f"/oidc/{account.id}/token", {}, form)["access_token"])


def sign_in_at_proxy(account: LargeAccount) -> Headers:
    """What a proxy sends for a request of the member."""
    check = f"/forward-auth/{account.id}/wiki"
    start = send(account.url, "GET", check, FORWARDED).headers
    query = read_redirect(account, f"/oidc/{account.id}/forward-auth?{urlsplit(start['location']).query}", account.member)

    callback = {"x-forwarded-uri": f"/.conclave/callback?{query}", "cookie": start["set-cookie"].partition(";")[0]}
    cookie = send(account.url, "GET", check, FORWARDED | callback).headers["set-cookie"]
    # Without a session, a script gets 401 instead of a redirect.
    return FORWARDED | {"accept": "application/json", "cookie": cookie.partition(";")[0]}


def find_status_list(caller: Headers) -> str:
    claims = json.loads(base64.urlsafe_b64decode(caller["authorization"].split(".")[1] + "=="))
    return str(claims["status"]["status_list"]["uri"]).rpartition("/")[2]


def build_saml_request() -> str:
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    xml = (
        f'<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0" IssueInstant="{now}">'
        '<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">https://app.example.com</Issuer></AuthnRequest>'
    )
    return urlencode({"SAMLRequest": base64.b64encode(zlib.compress(xml.encode(), wbits=-15))})


def read_redirect(account: LargeAccount, path: str, headers: Headers) -> str:
    """The query of the URL to which the path redirects."""
    response = send(account.url, "GET", path, headers)
    assert "location" in response.headers, (path, response.status, response.body[-500:])
    return urlsplit(response.headers["location"]).query
