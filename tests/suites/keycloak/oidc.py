"""An OIDC application that knows only its issuer, and notes what it gets."""

import base64
import hashlib
import secrets
from urllib.parse import urlencode

import jwt
from applications import Client
from browser import Browser, totp_code
from client_key import sign_assertion
from people import PASSWORD
from wire import Json, call, post_form, send


class Provider:
    def __init__(self, issuer: str) -> None:
        self.issuer = issuer
        self.metadata = call("GET", f"{issuer}/.well-known/openid-configuration")
        self.keys = jwt.PyJWKSet.from_dict(call("GET", self.metadata["jwks_uri"]))

    def sign_in(self, browser: Browser, client: Client, flow: str, scope: str) -> Json:
        query = {
            "client_id": client.id,
            "redirect_uri": client.redirect_uri,
            "response_type": "code" if flow == "code" else "id_token token",
            "scope": scope,
            "state": "sample-state",
            "nonce": "sample-nonce",
        }
        grant = {"grant_type": "authorization_code", "redirect_uri": client.redirect_uri}
        if client.sends_pkce and flow == "code":
            grant["code_verifier"] = secrets.token_urlsafe(32)
            challenge = base64.urlsafe_b64encode(hashlib.sha256(grant["code_verifier"].encode()).digest())
            query |= {"code_challenge": challenge.decode().rstrip("="), "code_challenge_method": "S256"}

        visit = browser.visit(f"{self.metadata['authorization_endpoint']}?{urlencode(query)}", client.redirect_uri)
        if visit.outcome != "admitted":
            return {"outcome": visit.outcome}

        steps = {"factors": sorted(browser.factors), "consent": visit.asked_consent}
        if flow == "implicit":
            return self.read_tokens(visit.parameters) | steps
        return self.request_tokens(client, grant | {"code": visit.parameters["code"]}) | steps

    def send_password(self, username: str, client: Client, scope: str) -> Json:
        grant = {"grant_type": "password", "scope": scope, "username": username, "password": PASSWORD}
        seen = self.request_tokens(client, grant)
        if seen["outcome"] == "admitted":
            return seen | {"factors": ["password"]}
        return self.request_tokens(client, grant | {"otp": totp_code(username)}) | {"factors": ["password", "totp"]}

    def request_tokens(self, client: Client, grant: Json) -> Json:
        endpoint = self.metadata["token_endpoint"]
        form = grant | {"client_id": client.id}
        if client.signs_assertions:
            form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
            form["client_assertion"] = sign_assertion(client.id, endpoint)
        elif not client.is_public:
            form["client_secret"] = client.secret

        response = post_form(endpoint, form)
        return self.read_tokens(response.json()) if response.status == 200 else {"outcome": "refused"}

    def read_tokens(self, tokens: Json) -> Json:
        seen = {"outcome": "admitted", "refresh_token": "refresh_token" in tokens, "access": self.verify(tokens["access_token"])}
        if "id_token" in tokens:
            headers = {"authorization": f"Bearer {tokens['access_token']}"}
            response = send("GET", self.metadata["userinfo_endpoint"], None, headers)
            seen["userinfo"] = response.json() if response.status == 200 else {}
            seen["id"] = self.verify(tokens["id_token"])
        return seen

    def verify(self, token: str) -> Json:
        key = self.keys[jwt.get_unverified_header(token)["kid"]]
        return jwt.decode(token, key, issuer=self.issuer, leeway=5, options={"verify_aud": False})
