"""A browser, and a web application that uses the authorization code flow. A method that tries a credential says whether it works."""

import base64
import hashlib
import secrets
from urllib.parse import parse_qsl, urlencode, urlsplit

from account import Account
from nodes import BASE_URL, Node
from outcomes import Unknown, require
from people import STAFF, Person, Session
from transport import OFFICE_IP, bearer, post_form, send, send_json

CLIENT_ID = "portal"
CALLBACK = "https://portal.example.com/callback"


class OidcApplication:
    def __init__(self, account: Account) -> None:
        self.account = account
        self.issuer_path = f"/oidc/{account.id}"

        # A token that has expired would pass for one that is revoked.
        settings = {"redirect_uris": [CALLBACK], "access_token_seconds": 86_400, "access": {"groups": [STAFF]}}
        created = account.write("POST", "clients", {"id": CLIENT_ID, "name": "Portal", **settings})
        self.client = {"client_id": CLIENT_ID, "client_secret": created["client_secret"]}

    def sign_in(self, person: Person, source_ip: str = OFFICE_IP) -> Session:
        """Each step goes to another node. The session gets the address of the authorization request."""
        pick_node = self.account.cluster.pick_node
        form = {"login": person.name, "password": person.password}
        page = post_form(pick_node().http_port, f"{self.issuer_path}/sign-in", form, origin=BASE_URL).expect(200, 303)
        cookie = page.headers["set-cookie"].partition(";")[0]

        verifier = secrets.token_urlsafe(32)
        code = self.authorize(pick_node(), cookie, verifier, source_ip)
        require(code, f"{person.name} gets no authorization code")

        grant = {"grant_type": "authorization_code", "code": code, "redirect_uri": CALLBACK, "code_verifier": verifier}
        tokens = post_form(pick_node().http_port, f"{self.issuer_path}/token", self.client | grant).expect(200).json
        return Session(cookie, tokens["access_token"], tokens["refresh_token"])

    def authorize(self, node: Node, cookie: str, verifier: str, source_ip: str) -> str:
        """Returns the code, or nothing if the browser is rejected."""
        challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")
        request = {"client_id": CLIENT_ID, "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
        query = urlencode(request | {"prompt": "none", "code_challenge": challenge, "code_challenge_method": "S256"})
        response = send(node.http_port, "GET", f"{self.issuer_path}/authorize?{query}", None, {"cookie": cookie}, source_ip)

        result = dict(parse_qsl(urlsplit(response.expect(302, 303).headers["location"]).query))
        error = result.get("error")
        if error == "temporarily_unavailable":
            raise Unknown(f"{response.request}: {error}")
        require(error in (None, "login_required", "access_denied"), f"{response.request}: {error}")
        return result.get("code", "")

    def try_cookie(self, node: Node, person: Person, session: Session, source_ip: str = OFFICE_IP) -> bool:
        return bool(self.authorize(node, session.cookie, secrets.token_urlsafe(32), source_ip))

    def try_userinfo(self, node: Node, person: Person, session: Session) -> bool:
        response = send(node.http_port, "GET", f"{self.issuer_path}/userinfo", None, bearer(session.access_token))
        if response.expect(200, 401).status == 401:
            return False
        require(response.json["sub"] == person.id, f"the token of {person.name} is that of {response.json['sub']}")
        return True

    def try_introspection(self, node: Node, person: Person, session: Session) -> bool:
        form = self.client | {"token": session.access_token}
        return post_form(node.http_port, f"{self.issuer_path}/introspect", form).expect(200).json["active"]

    def try_refresh(self, node: Node, person: Person, session: Session) -> bool:
        form = self.client | {"grant_type": "refresh_token", "refresh_token": session.refresh_token}
        response = post_form(node.http_port, f"{self.issuer_path}/token", form).expect(200, 400)
        require(response.json.get("error") in (None, "invalid_grant"), f"{response.request}: {response.excerpt}")
        return response.status == 200

    def try_password(self, node: Node, person: Person) -> bool:
        body = {"login": person.name, "password": person.password}
        return send_json(node.http_port, "POST", self.account.resolve("sign-in"), body).expect(200, 401, 403).status == 200
