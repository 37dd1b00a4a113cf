"""Issues one credential of each kind in a new account, and uses them later: after an upgrade or a restore."""

import html
import itertools
import re
import secrets
from typing import Any
from urllib.parse import parse_qsl, urlencode, urljoin, urlsplit

from nodes import Clock, Reply, call, must
from peers import BASE, Key, Mailbox, claims_of, totp

PASSWORD = "Kettle.On.Shelf.9 and more"
NEW_PASSWORD = "Lantern.Under.Stairs.4"
CALLBACK = "https://app.example.com/callback"
# The example of RFC 7636.
VERIFIER = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
CHALLENGE = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
FORM = {"content-type": "application/x-www-form-urlencoded"}
MINUTE, DAY = 60, 86400
ALWAYS = 3000 * DAY

Issued = dict[str, Any]


class Site:
    """An account, as users and applications reach it. Each request goes to the next node."""

    def __init__(self, ports: list[int], clock: Clock, mailbox: Mailbox, account: str = "") -> None:
        self.ports, self.clock, self.mailbox, self.account = itertools.cycle(ports), clock, mailbox, account

    def api(self, method: str, path: str, body: Any = None, token: str | None = None) -> Reply:
        return call(next(self.ports), method, f"/v1/accounts/{self.account}{path}", body, token)

    def oidc(self, endpoint: str, form: dict[str, Any] | None = None, token: str | None = None) -> Reply:
        method, body = ("POST", urlencode(form).encode()) if form else ("GET", None)
        return call(next(self.ports), method, f"/oidc/{self.account}/{endpoint}", body, token, FORM)

    def sign_in(self, login: str, password: str = PASSWORD, **more: Any) -> Reply:
        return self.api("POST", "/sign-in", {"login": login, "password": password, **more})

    def factor(self, login: str, code: str, **more: Any) -> Reply:
        """A sign-in with the password and a code."""
        return self.api(
            "POST", "/sign-in/factor", {"flow": self.sign_in(login).get("flow") or "", "code": code, **more}
        )

    def email(self, name: str) -> str:
        return f"{name}@a{self.account}.example.com"

    def redeem(self, code: str | None, client: dict[str, str]) -> Reply:
        grant = {"grant_type": "authorization_code", "redirect_uri": CALLBACK, "code_verifier": VERIFIER}
        return self.oidc("token", {**grant, "code": code or "none", **client})

    def refresh(self, token: str, client: dict[str, str]) -> Reply:
        return self.oidc("token", {"grant_type": "refresh_token", "refresh_token": token, **client})


class Browser:
    """Keeps cookies, submits forms, and follows redirects until one leads to the application."""

    def __init__(self, site: Site, cookies: dict[str, str] | None = None) -> None:
        self.site, self.cookies, self.page = site, dict(cookies or {}), ""
        # Where the browser is, also if that is outside of the cluster.
        self.url = ""
        self.headers = dict(FORM)

    def open(self, url: str, form: dict[str, str] | None = None) -> str | None:
        """Returns the authorization code, if the browser arrives at the application with one."""
        url = urljoin(f"{BASE}/oidc/{self.site.account}/", url)
        self.url = url
        if not url.startswith(f"{BASE}/"):
            return dict(parse_qsl(urlsplit(url).query)).get("code")
        headers = self.headers | {"cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items())}
        method, body = ("POST", urlencode(form).encode()) if form else ("GET", None)
        reply = call(next(self.site.ports), method, url.removeprefix(BASE), body, None, headers)
        for cookie in reply.cookies:
            name, _, value = cookie.split(";")[0].partition("=")
            self.cookies[name] = value
        self.page = str(reply.data)
        return self.open(reply.headers["location"]) if "location" in reply.headers else None

    def submit(self, **fields: str) -> str | None:
        """Submits the first form of the page."""
        form = re.search(r'<form method="post" action="([^"]*)".*?</form>', self.page, re.DOTALL)
        if form is None:
            return None
        hidden = re.findall(r'type="hidden" name="([^"]*)" value="([^"]*)"', form[0])
        return self.open(html.unescape(form[1]), {name: html.unescape(value) for name, value in hidden} | fields)

    def authorize(self, client: str, **more: str) -> str | None:
        query = {"client_id": client, "redirect_uri": CALLBACK, "response_type": "code"}
        query |= {"scope": "openid profile email roles", "code_challenge": CHALLENGE, "code_challenge_method": "S256"}
        return self.open(f"authorize?{urlencode(query | more)}")

    def sign_in(self, client: str, login: str) -> str | None:
        self.authorize(client)
        return self.submit(login=login, password=PASSWORD, keep="yes")


def issue(site: Site) -> Issued:
    """Creates an account with users and clients, and returns what they hold."""
    root = {"email": f"root-{secrets.token_hex(4)}@example.com", "password": PASSWORD}
    must(call(next(site.ports), "POST", "/v1/accounts", root))
    signed = must(call(next(site.ports), "POST", "/v1/sign-in", root))
    site.account, token = signed["account"], signed["access_token"]
    must(site.api("PATCH", "/settings", {"sign_in_by_mail": True}, token))
    must(site.api("POST", "/roles", {"name": "writer", "permissions": ["notes:write"]}, token))
    for name in ["mia", "app", "page", "passkey", "forgetful", "moving", "moved", "reader"]:
        user = {"name": name, "email": site.email(name), "password": PASSWORD, "roles": ["writer"]}
        must(site.api("POST", "/users", user, token))
    issued = {"account": site.account, "root": root}
    return issued | issue_to_clients(site, token) | issue_factors(site) | issue_links(site, token)


def issue_to_clients(site: Site, token: str) -> Issued:
    def create(name: str, **settings: Any) -> dict[str, str]:
        client = must(site.api("POST", "/clients", {"id": name, "name": name, **settings}, token))
        return {"client_id": name} | {key: client[key] for key in ["client_secret"] if key in client}

    key, lasting = Key(), {"redirect_uris": [CALLBACK], "refresh_token_seconds": 366 * DAY}
    must(site.api("POST", "/service-accounts", {"name": "robot", "roles": ["writer"]}, token))
    machine = {"grant_types": ["client_credentials"], "service_account": "robot", "scopes": ["notes:write"]}
    web, spa = create("web", consent="ask", **lasting), create("spa", type="public", algorithm="ES256", **lasting)
    issued: Issued = {"web": web, "spa": spa, "job": create("job", **machine), "client key": key.private}
    create("signer", jwks={"keys": [key.jwk()]}, **machine)
    issued["second secret"] = must(site.api("POST", "/clients/web/secrets", {}, token))["client_secret"]
    browser = Browser(site)
    browser.sign_in("web", "mia")
    issued["web tokens"] = must(site.redeem(browser.submit(answer="allow"), web))
    first = must(site.redeem(browser.authorize("spa"), spa))
    issued["spa tokens"] = must(site.refresh(first["refresh_token"], spa))
    issued["revoked"] = must(site.redeem(Browser(site).sign_in("spa", "mia"), spa))["refresh_token"]
    must(site.oidc("revoke", {"token": issued["revoked"], **spa}))
    return issued | {"cookies": browser.cookies}


def issue_factors(site: Site) -> Issued:
    issued = Issued()
    for name in ["app", "page"]:
        token = must(site.sign_in(name))["access_token"]
        app = must(site.api("POST", "/users/me/factors/totp", {"label": "Phone"}, token))
        code = totp(app["secret"], site.clock.now())
        must(site.api("POST", f"/users/me/factors/{app['id']}/confirm", {"code": code}, token))
        codes = must(site.api("POST", "/users/me/factors/recovery-codes", None, token))["codes"]
        issued[name] = {"secret": app["secret"], "codes": codes}
    issued["device"] = must(site.factor("app", issued["app"]["codes"][0], remember=True))["device"]
    key, token = Key(), must(site.sign_in("passkey"))["access_token"]
    options = must(site.api("POST", "/users/me/factors/passkeys/options", None, token))
    passkey = {"flow": options["flow"], "credential": key.create(options["publicKey"]), "label": "Laptop"}
    must(site.api("POST", "/users/me/factors/passkeys", passkey, token))
    return issued | {"passkey": [key.private, options["publicKey"]["user"]["id"]]}


def issue_links(site: Site, token: str) -> Issued:
    def address_link(name: str, address: str) -> str:
        must(site.api("PUT", "/users/me/email", {"email": address}, must(site.sign_in(name))["access_token"]))
        return site.mailbox.take(address)

    for address in [site.email("moved"), site.email("elsewhere")]:
        must(site.api("POST", "/email/confirm", {"token": address_link("moved", address)}))
    must(site.api("POST", "/password-reset", {"login": "forgetful"}))
    must(site.api("POST", "/invitations", {"emails": [site.email("guest")], "roles": ["writer"]}, token))
    flow = must(site.api("POST", "/sign-in/email", {"login": "reader"}))["flow"]
    return {
        "undo link": site.mailbox.take(site.email("moved")),
        "address link": address_link("moving", site.email("arrived")),
        "reset link": site.mailbox.take(site.email("forgetful")),
        "invitation": site.mailbox.take(site.email("guest")),
        "email code": {"flow": flow, "code": site.mailbox.take(site.email("reader"), r"^(\d{8})$")},
    }


class Outcomes:
    """What came of each use of credentials that are `age` seconds old."""

    def __init__(self, age: float) -> None:
        self.age = age
        # None where the credential has expired.
        self.facts: dict[str, Any] = {}
        # What differs from the outcome in a cluster that has all its data.
        self.unexpected: list[str] = []

    def note(self, name: str, lifetime: int, outcome: Any, expected: Any = 200) -> None:
        """Of a response, the status counts. A minute is left for the time that issuing took."""
        fact = outcome.status if isinstance(outcome, Reply) else outcome
        self.facts[name] = None if self.age > lifetime - MINUTE else {"is": fact}
        if self.facts[name] and fact != expected:
            self.unexpected.append(f"{name}: {getattr(outcome, 'data', '')} {fact}, not {expected}")


def use(site: Site, issued: Issued, outcomes: Outcomes) -> None:
    """Uses all that `issue` returned. Some of it works only once."""
    site.account = issued["account"]
    use_clients(site, issued, outcomes)
    use_factors(site, issued, outcomes)
    use_links(site, issued, outcomes)


def use_clients(site: Site, issued: Issued, outcomes: Outcomes) -> None:
    note, web, spa, tokens = outcomes.note, issued["web"], issued["spa"], issued["web tokens"]
    published = [key["kid"] for key in site.oidc("jwks.json").get("keys") or []]
    for name in ["web", "spa"]:
        kid = claims_of(issued[f"{name} tokens"]["id_token"], 0)["kid"]
        note(f"the key of the ID token of {name} is published", 30 * DAY, kid in published, True)
    note(
        "access token", 15 * MINUTE, site.oidc("userinfo", token=tokens["access_token"]).get("email"), site.email("mia")
    )
    note("refresh token", 7 * DAY, site.refresh(tokens["refresh_token"], web))
    second = web | {"client_secret": issued["second secret"]}
    note("second secret", ALWAYS, site.oidc("introspect", {"token": "none", **second}))
    note("rotated refresh token", 7 * DAY, site.refresh(issued["spa tokens"]["refresh_token"], spa))
    note("revoked refresh token", ALWAYS, site.refresh(issued["revoked"], spa), 400)
    code = Browser(site, issued["cookies"]).authorize("web", prompt="none")
    note("browser session", 7 * DAY, site.redeem(code, web))
    claims = claims_of(site.redeem(Browser(site).sign_in("web", "mia"), web).get("id_token"))
    expected = [claims_of(tokens["id_token"])["sub"], ["writer"]]
    note("sign-in with the stored consent", 300 * DAY, [claims.get("sub"), claims.get("roles")], expected)
    grant = {"grant_type": "client_credentials"}
    note("client secret", ALWAYS, site.oidc("token", grant | issued["job"]).get("scope"), "notes:write")
    now = int(site.clock.now())
    said = {"iss": "signer", "sub": "signer", "aud": f"{BASE}/oidc/{site.account}", "iat": now, "exp": now + MINUTE}
    grant["client_assertion"] = Key(issued["client key"]).jwt(said | {"jti": secrets.token_hex()})
    grant["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
    note("client key", ALWAYS, site.oidc("token", grant))


def use_factors(site: Site, issued: Issued, outcomes: Outcomes) -> None:
    note, app = outcomes.note, issued["app"]
    note("password without the factor", ALWAYS, site.sign_in("app").code(), "second_factor_required")
    note("remembered device", 30 * DAY, site.sign_in("app", device=issued["device"]))
    # The present code may be the one that confirmed the app.
    note("authenticator app", ALWAYS, site.factor("app", totp(app["secret"], site.clock.now() + 30)))
    note("recovery code", ALWAYS, site.factor("app", app["codes"][1]))
    note("used recovery code", ALWAYS, site.factor("app", app["codes"][0]), 401)
    browser = Browser(site)
    browser.sign_in("spa", "page")
    code = browser.submit(code=totp(issued["page"]["secret"], site.clock.now() + 30))
    acr = claims_of(site.redeem(code, issued["spa"]).get("id_token")).get("acr")
    note("authenticator app on the hosted pages", ALWAYS, acr, "aal2")
    options, (private, owner) = must(site.api("POST", "/sign-in/passkey/options")), issued["passkey"]
    proof = {"flow": options["flow"], "credential": Key(private).get(options["publicKey"], owner)}
    note("passkey", ALWAYS, site.api("POST", "/sign-in/passkey", proof))


def use_links(site: Site, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    note("email code", 10 * MINUTE, site.api("POST", "/sign-in/email/code", issued["email code"]))
    reset = {"token": issued["reset link"], "password": NEW_PASSWORD}
    note("reset link", 30 * MINUTE, site.api("POST", "/password-reset/complete", reset), 204)
    note("password from the reset link", 30 * MINUTE, site.sign_in("forgetful", NEW_PASSWORD))
    note("used reset link", ALWAYS, site.api("POST", "/password-reset/complete", reset), 410)
    note("address link", DAY, site.api("POST", "/email/confirm", {"token": issued["address link"]}), 204)
    note("email address from the link", DAY, site.sign_in(site.email("arrived")))
    note("undo link", 7 * DAY, site.api("POST", "/email/undo", {"token": issued["undo link"]}), 204)
    accepted = site.api("POST", "/invitations/accept", {"token": issued["invitation"], "password": PASSWORD})
    note("invitation", 7 * DAY, accepted, 201)
    guest = claims_of(site.sign_in(site.email("guest")).get("access_token"))
    note("roles from the invitation", 7 * DAY, guest.get("roles"), ["writer"])
    must(site.api("POST", "/password-reset", {"login": "mia"}))
    reset["token"] = site.mailbox.take(site.email("mia"))
    note("new reset link", ALWAYS, site.api("POST", "/password-reset/complete", reset), 204)
