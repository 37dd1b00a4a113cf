"""Codes and tokens, used by the wrong client, several times, at the same time, or after what they hang on has ended."""

import os
import secrets
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import requests
from relying_party import (
    CALLBACK,
    PASSWORD,
    PKCE,
    VERIFIER,
    Application,
    ada,
    application,
    described,
    last_page,
    look,
    refused,
    register,
)

from cluster import Cluster, Person, expect

AT_ONCE = 9
ROUNDS = int(os.environ.get("ROUNDS", "50"))
DEVICE = "urn:ietf:params:oauth:grant-type:device_code"
EXCHANGE = "urn:ietf:params:oauth:grant-type:token-exchange"


def of_nodes(app: Application, form: dict[str, str]) -> list[requests.Response]:
    """Sends one request to the token endpoint several times at once, to each node as often."""
    endpoints = [f"{node}/oidc/{app.cluster.account}/token" for node in app.cluster.nodes]
    proof = (app.id, app.secret) if app.secret else None

    def ask(number: int) -> requests.Response:
        return requests.post(endpoints[number % len(endpoints)], data=form, auth=proof, timeout=30)

    with ThreadPoolExecutor(AT_ONCE) as pool:
        return list(pool.map(ask, range(AT_ONCE)))


def a_code_redeemed_on_all_nodes_at_once_has_one_winner(cluster: Cluster) -> None:
    """Whoever is later gets nothing, and does not end what the first has got."""
    app, person = application(cluster), ada(cluster)
    for _ in range(ROUNDS):
        form = {"grant_type": "authorization_code", "code": app.code(person), "code_verifier": VERIFIER}
        answers = of_nodes(app, form)
        winners = [answer for answer in answers if answer.status_code == 200]
        expect(len(winners) == 1, [answer.text for answer in answers])
        for answer in answers:
            if answer is not winners[0]:
                refused(answer, "invalid_grant")
        expect(app.userinfo(winners[0].json()["access_token"]).status_code == 200, "the winner's token is dead")


def refreshes_at_once_give_one_successor(cluster: Cluster) -> None:
    """Several tabs refresh the token of a public client, and none of them is signed out."""
    app = application(cluster, type="public")
    token = app.sign_in(ada(cluster)).refresh
    for _ in range(20):
        answers = of_nodes(app, {"grant_type": "refresh_token", "refresh_token": token, "client_id": app.id})
        successors = {answer.json().get("refresh_token") for answer in answers}
        expect(len(successors) == 1 and token not in successors, [answer.text for answer in answers])
        token = successors.pop()


def a_lost_answer_to_a_refresh_signs_nobody_out(cluster: Cluster) -> None:
    """Who asks again on another node gets the same successor, and goes on with it."""
    app = application(cluster, type="public")
    first = app.sign_in(ada(cluster)).refresh
    lost, again = (app.tokens(app.refresh(first)) for _ in range(2))
    expect(lost.refresh == again.refresh, "there are two successors")
    app.tokens(app.refresh(again.refresh))


def refresh_tokens_of_clients_with_a_secret_stay(cluster: Cluster) -> None:
    """Only who can keep no secret needs new ones (RFC 9700, section 4.14.2)."""
    app = application(cluster)
    token = app.sign_in(ada(cluster)).refresh
    expect({app.tokens(app.refresh(token)).refresh for _ in range(3)} == {token}, "the refresh token has changed")


def a_code_needs_the_verifier_of_its_challenge(cluster: Cluster) -> None:
    """None, an empty or a wrong one is refused, and one that nobody asked for; the code stays good."""
    app, person = application(cluster), ada(cluster)
    code = app.code(person)
    refused(app.redeem(code, code_verifier=None), "invalid_grant")
    refused(app.redeem(code, code_verifier=""), "invalid_grant")
    refused(app.redeem(code, code_verifier="w" * 43), "invalid_grant")
    app.tokens(app.redeem(code))
    old = Application(cluster, cluster.client(redirect_uris=[CALLBACK], pkce="optional"))
    code = old.code(person)
    refused(old.redeem(code, code_verifier=VERIFIER), "invalid_grant")
    old.tokens(old.redeem(code))


def a_code_needs_the_redirect_uri_of_its_request(cluster: Cluster) -> None:
    """Another one is refused; without PKCE it has to be there (RFC 6749, section 4.1.3)."""
    person = ada(cluster)
    app = Application(cluster, cluster.client(redirect_uris=[CALLBACK, f"{CALLBACK}/2"], pkce="optional"))
    code = app.code(person)
    refused(app.redeem(code, redirect_uri=f"{CALLBACK}/2"), "invalid_grant")
    refused(app.redeem(code, redirect_uri=None), "invalid_grant")
    app.tokens(app.redeem(code))


def codes_and_tokens_are_for_their_own_client(cluster: Cluster) -> None:
    """Each other client is refused, with and without a secret, and uses nothing up."""
    owner, person = application(cluster), ada(cluster)
    code, tokens = owner.code(person), owner.sign_in(person, scope="openid offline_access")
    for other in (application(cluster), application(cluster, type="public")):
        refused(other.redeem(code), "invalid_grant")
        refused(other.refresh(tokens.refresh), "invalid_grant")
        for token in (tokens.access, tokens.refresh):
            expect(other.post("revocation_endpoint", token=token).status_code == 200, "revoking tells whose a token is")
    owner.tokens(owner.redeem(code))
    owner.tokens(owner.refresh(tokens.refresh))
    expect(owner.userinfo(tokens.access).status_code == 200, "another client has revoked the access token")


def a_client_proves_who_it_is(cluster: Cluster) -> None:
    """Without its own secret it gets nothing, and is told that it is none."""
    app, other = application(cluster), application(cluster)
    refresh = app.sign_in(ada(cluster)).refresh
    form = {"grant_type": "refresh_token", "refresh_token": refresh}
    endpoint = app.metadata["token_endpoint"]
    for proof in ({}, {"client_secret": other.secret}, {"client_secret": ""}, {"client_secret": f"{app.secret}x"}):
        refused(requests.post(endpoint, data=form | {"client_id": app.id} | proof, timeout=30), "invalid_client", 401)
    wrong = requests.post(endpoint, data=form, auth=(app.id, "wrong"), timeout=30)
    refused(wrong, "invalid_client", 401)
    expect(wrong.headers.get("WWW-Authenticate", "").startswith("Basic"), wrong.headers)
    twice = requests.post(endpoint, data=form | {"client_secret": app.secret}, auth=(app.id, app.secret or ""), timeout=30)
    refused(twice, "invalid_request")
    app.tokens(app.refresh(refresh))


def a_secret_is_taken_however_it_is_sent(cluster: Cluster) -> None:
    """In the body, in the header, and there with each character that is no letter or digit as %XX."""
    app = application(cluster, id=f"app.test-1_{secrets.token_hex(4)}")
    form = {"grant_type": "refresh_token", "refresh_token": app.sign_in(ada(cluster)).refresh}
    endpoint, secret = app.metadata["token_endpoint"], app.secret or ""

    def escaped(text: str) -> str:
        return "".join(one if one.isalnum() else f"%{ord(one):02X}" for one in text)

    app.tokens(requests.post(endpoint, data=form, auth=(app.id, secret), timeout=30))
    app.tokens(requests.post(endpoint, data=form, auth=(escaped(app.id), escaped(secret)), timeout=30))
    app.tokens(requests.post(endpoint, data=form | {"client_id": app.id, "client_secret": secret}, timeout=30))


def introspection_tells_only_whom_a_token_concerns(cluster: Cluster) -> None:
    """The client that has it, and the API that it is for."""
    resource = f"https://{secrets.token_hex(4)}.example/"
    app, api, other = application(cluster), application(cluster, resources=[resource]), application(cluster)
    token = app.tokens(app.redeem(app.code(ada(cluster), resource=resource))).access
    for client in (app, api):
        told = client.post("introspection_endpoint", token=token).json()
        expect(told["active"] and told["aud"] == resource and told["username"] == "ada", told)
    expect(other.post("introspection_endpoint", token=token).json() == {"active": False}, "another client is told")
    public = application(cluster, type="public")
    refused(public.post("introspection_endpoint", token=token), "invalid_client", 401)


# Each setting of a client that only an administrator has. Most would make a sign-in fail if they counted.
PRIVILEGES: dict[str, object] = {
    "access": {"users": ["me"]},
    "access_token_seconds": 86400,
    "algorithm": "ES256",
    "allow_http": True,
    "always_scopes": ["groups"],
    "api_access": {"service": True},
    "assertion_audience": "token_endpoint",
    "assertion_reuse": "until_expiry",
    "backchannel_logout_uri": "https://rp.example/signed-out",
    "claims": [{"name": "role", "from": "attributes.role"}],
    "consent": "never",
    "contact_url": "https://rp.example/help",
    "default_resource": "https://api.example",
    "default_scopes": ["iam:users:write"],
    "dpop_bound_access_tokens": True,
    "enabled": True,
    "exchange_to": ["https://api.example"],
    "federated_credentials": [{"label": "Deploy", "issuer": "https://ci.example", "claims": {"sub": "deploy"}}],
    "groups_claim": "groups",
    "home_page": "https://rp.example/",
    "id": "mine",
    "id_token_claims": "minimal",
    "jwks": {"keys": []},
    "jwks_uri": "https://rp.example/keys",
    "keycloak": {"scopes": ["roles"]},
    "launcher": {"hidden": False},
    "ldap": {"posix": True},
    "logout_prefixes": ["https://rp.example/"],
    "logout_uris": [CALLBACK],
    "open_scopes": ["iam:users:write"],
    "pkce": "optional",
    "profile": "fapi2",
    "proxy": {"origins": ["https://rp.example"]},
    "recipe": "argo-cd",
    "redirect_prefixes": ["https://rp.example/"],
    "refresh_idle_seconds": 60,
    "refresh_token_seconds": 60,
    "require_pushed_authorization_requests": True,
    "resources": ["https://api.example"],
    "saml": {"entity_id": "https://rp.example"},
    "scopes": ["iam:users:write"],
    "service_account": "me",
    "shared_groups": "all",
    "subject": "legacy_id",
    "token_format": "keycloak",
    "type": "public",
}


def registered_clients_have_no_privileges(cluster: Cluster) -> None:
    """What only an administrator may give is ignored, and the secret opens nothing but tokens of users."""
    known = cluster.ask("GET", "/openapi.json")["components"]["schemas"]["NewClient"]["properties"].keys()
    missing = known - PRIVILEGES.keys() - {"name", "redirect_uris", "grant_types", "client_secret"}
    expect(not missing, f"nobody has tried to register with {missing}")
    chosen = secrets.token_urlsafe(32)
    made = register(cluster, **PRIVILEGES, grant_types=["client_credentials"], client_secret=chosen).json()
    expect(made["client_secret"] != chosen, "the client chose its own secret")
    expect(not made.keys() & PRIVILEGES.keys() and "client_credentials" not in made["grant_types"], made)
    app, person = Application(cluster, made, **PKCE), ada(cluster)
    # Whoever registered may have chosen any address: people see it first.
    page = look(person, app.url(code_challenge=None, code_challenge_method=None))
    expect("error=invalid_request" in page.text, f"PKCE is optional: {page}")
    application(cluster).code(person)
    page = look(person, app.url(prompt="none"))
    expect("error=consent_required" in page.text, f"nobody asks the user: {page}")
    tokens = app.sign_in(person, scope="openid iam:users:write")
    expect(tokens.scope == "openid", tokens.scope)
    refused(app.post("token_endpoint", grant_type="client_credentials"), "unauthorized_client")
    account = f"/v1/accounts/{cluster.account}"
    for path in (f"{account}/users", "/api/v1/users/profile"):
        for token in (app.secret, tokens.access, tokens.id):
            answer = requests.get(cluster.base + path, headers={"Authorization": f"Bearer {token}"}, timeout=30)
            expect(answer.status_code == 401, f"{path}: {answer.status_code} {answer.text}")
    proof = {"grant_type": "client_credentials", "client_id": app.id, "client_secret": app.secret}
    for path, body in ((f"{account}/service-accounts/sign-in", {"api_key": app.secret}), ("/api/v1/auth/service-token", proof)):
        answer = requests.post(cluster.base + path, json=body, timeout=30)
        expect(answer.status_code == 401, f"{path}: {answer.status_code} {answer.text}")


def an_address_is_verified_only_where_an_administrator_wrote_it(cluster: Cluster) -> None:
    """Whoever writes down an address of their own choice has proven nothing."""
    account = f"/v1/accounts/{cluster.account}"
    own, stranger = (f"user-{secrets.token_hex(4)}" for _ in range(2))
    cluster.user(own, PASSWORD, email=f"{own}@rp.example")
    app = application(cluster)

    def is_verified(name: str) -> bool:
        return app.sign_in(Person(cluster, name, PASSWORD), scope="openid email").claims["email_verified"] is True

    expect(not is_verified(own), "nobody has verified the address")
    cluster.ask("PATCH", f"{account}/openid", {"emails_are_verified": True})
    cluster.ask("PATCH", f"{account}/settings", {"registration": {"open": True}})
    expect(is_verified(own), "the administrator is not believed")
    body = {"login": own, "password": PASSWORD}
    token = requests.post(f"{cluster.base}{account}/sign-in", json=body, timeout=30).json()["access_token"]
    headers, changes = {"Authorization": f"Bearer {token}"}, {"email": f"{own}@other.example"}
    changed = requests.patch(f"{cluster.base}{account}/users/me", json=changes, headers=headers, timeout=30)
    expect(changed.status_code == 200, changed.text)
    body = {"name": stranger, "password": PASSWORD, "email": f"{stranger}@other.example"}
    registered = requests.post(f"{cluster.base}{account}/register", json=body, timeout=30)
    expect(registered.status_code == 201, registered.text)
    wrong = [who for who, name in (("a user who changed it", own), ("a stranger who registered", stranger)) if is_verified(name)]
    expect(not wrong, f"verified is called the address of {' and of '.join(wrong)}")


def roles_are_never_missing(cluster: Cluster) -> None:
    """Under both names, in the ID token and at the endpoint; an empty list where there are none."""
    app, name = application(cluster), f"user-{secrets.token_hex(4)}"
    cluster.user(name, PASSWORD)
    role = f"role-{name}"
    cluster.ask("POST", f"/v1/accounts/{cluster.account}/roles", {"name": role})
    for expected in ([], [role]):
        if expected:
            cluster.ask("PUT", f"/v1/accounts/{cluster.account}/users/{name}/roles/{role}")
        tokens = app.sign_in(Person(cluster, name, PASSWORD), scope="openid roles groups")
        for told in (tokens.claims, app.userinfo(tokens.access).json()):
            expect(told["roles"] == told["groups"] == expected, told)


class Held:
    """All that an application can hold of a user: a code, tokens, a device that was let in, and what an API got for a token."""

    def __init__(self, cluster: Cluster, **settings: object) -> None:
        self.cluster, self.name = cluster, f"user-{secrets.token_hex(4)}"
        cluster.user(self.name, PASSWORD)
        self.person = Person(cluster, self.name, PASSWORD)
        self.app = application(cluster, consent="ask", **settings)
        notes, self.mail = (f"https://{api}.{self.name}.example" for api in ("notes", "mail"))
        self.api = application(cluster, resources=[notes], exchange_to=[self.mail])
        self.next = application(cluster, resources=[self.mail])
        self.tokens = self.app.sign_in(self.person, scope="openid offline_access", resource=notes)
        given = self.exchange(self.tokens.access)
        expect(given.status_code == 200, given.text)
        self.exchanged = given.json()["access_token"]
        expect(self.next.post("introspection_endpoint", token=self.exchanged).json()["active"], "it is not active")
        self.code = self.app.code(self.person)
        device = self.app.post("device_authorization_endpoint", scope="openid").json()
        said = last_page(self.person, device["verification_uri_complete"])
        expect("Your device is connected" in said, said)
        self.device = device["device_code"]

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """Asks the API about this account as its root user."""
        return self.cluster.ask(method, f"/v1/accounts/{self.cluster.account}/{path}", body)

    def exchange(self, token: str) -> requests.Response:
        """Has the API that was sent a token ask for one for the next API (RFC 8693)."""
        kind = "urn:ietf:params:oauth:token-type:access_token"
        asked = {"subject_token": token, "subject_token_type": kind, "resource": self.mail}
        return self.api.post("token_endpoint", grant_type=EXCHANGE, **asked)

    def is_over(self, error: str, status: int) -> None:
        """Nothing of it opens anything any more."""
        app = self.app
        refused(app.redeem(self.code), error, status)
        refused(app.refresh(self.tokens.refresh), error, status)
        refused(app.post("token_endpoint", grant_type=DEVICE, device_code=self.device), error, status)
        refused(app.userinfo(self.tokens.access), "invalid_token", 401)
        refused(self.exchange(self.tokens.access), "invalid_request")
        told = self.next.post("introspection_endpoint", token=self.exchanged).json()
        expect(told == {"active": False}, f"the next API still takes its token: {told}")
        silent = look(self.person, app.url(prompt="none"))
        expect("code=" not in silent.location, "there is a new code")


def disconnect(held: Held) -> None:
    """The user takes back what they allowed, on the page for that."""
    page = look(held.person, f"{held.cluster.issuer}/apps", {"client": held.app.id})
    expect(page.status == 303, page)


# What ends, and how the application is told of it.
ENDS: dict[str, tuple[Callable[[Held], object], str, int]] = {
    "user disabled": (lambda held: held.ask("POST", f"users/{held.name}/disable"), "invalid_grant", 400),
    "user deleted": (lambda held: held.ask("DELETE", f"users/{held.name}"), "invalid_grant", 400),
    "sessions ended": (lambda held: held.ask("DELETE", f"users/{held.name}/sessions"), "invalid_grant", 400),
    "new password": (
        lambda held: held.ask("PUT", f"users/{held.name}/password", {"new_password": f"{PASSWORD} 2"}),
        "invalid_grant",
        400,
    ),
    "consent withdrawn": (disconnect, "invalid_grant", 400),
    "consent withdrawn by an administrator": (
        lambda held: held.ask("DELETE", f"users/{held.name}/consents/{held.app.id}"),
        "invalid_grant",
        400,
    ),
    "client disabled": (lambda held: held.ask("PATCH", f"clients/{held.app.id}", {"enabled": False}), "invalid_client", 401),
    "client deleted": (lambda held: held.ask("DELETE", f"clients/{held.app.id}"), "invalid_client", 401),
}


def nothing_goes_on_after_its_end(cluster: Cluster) -> None:
    """Each grant and each token, after each reason to end, for both types of clients; every step on another node."""
    wrong = []
    for kind in ("confidential", "public"):
        for reason, (end, error, status) in ENDS.items():
            held = Held(cluster, type=kind)
            end(held)
            try:
                held.is_over(error, status)
            except Exception as fault:  # noqa: BLE001  # the other reasons are looked at too
                wrong.append(f"{kind} client, {reason}: {fault}")
    expect(not wrong, "; ".join(wrong))


def rights_that_are_taken_away_are_not_granted_again(cluster: Cluster) -> None:
    """A permission that the client may not ask for any more, or that the user has lost, is no scope of the next token."""
    wrong = []
    for takes_role, takes_scope in ((True, False), (False, True), (True, True)):
        name = f"user-{secrets.token_hex(4)}"
        permission = f"notes:{name}"
        cluster.ask("POST", f"/v1/accounts/{cluster.account}/roles", {"name": name, "permissions": [permission]})
        cluster.user(name, PASSWORD, roles=[name])
        app = application(cluster, scopes=[permission])
        tokens = app.sign_in(Person(cluster, name, PASSWORD), scope=f"openid {permission}")
        expect(tokens.scope == f"openid {permission}", tokens.scope)
        if takes_role:
            cluster.ask("DELETE", f"/v1/accounts/{cluster.account}/users/{name}/roles/{name}")
        if takes_scope:
            cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/clients/{app.id}", {"scopes": []})
        scope = app.tokens(app.refresh(tokens.refresh)).scope
        if scope != "openid":
            wrong.append(f"user lost the role: {takes_role}, client lost the scope: {takes_scope}, granted: {scope}")
    expect(not wrong, "; ".join(wrong))


def tokens_for_an_api_end_with_it(cluster: Cluster) -> None:
    """No client answers for the resource any more, so there are no new tokens for it."""
    resource = f"https://{secrets.token_hex(4)}.example/"
    app, api = application(cluster), application(cluster, resources=[resource])
    person = ada(cluster)
    tokens, code = app.sign_in(person, resource=resource), app.code(person, resource=resource)
    device = app.post("device_authorization_endpoint", scope="openid", resource=resource).json()
    said = last_page(person, device["verification_uri_complete"])
    expect("Your device is connected" in said, said)
    cluster.ask("DELETE", f"/v1/accounts/{cluster.account}/clients/{api.id}")
    refused(app.redeem(code), "invalid_grant")
    refused(app.refresh(tokens.refresh), "invalid_grant")
    refused(app.post("token_endpoint", grant_type=DEVICE, device_code=device["device_code"]), "invalid_grant")
    held = Held(cluster)
    held.ask("DELETE", f"clients/{held.next.id}")
    refused(held.exchange(held.tokens.access), "invalid_target")


def what_is_too_long_is_refused_and_never_cut(cluster: Cluster) -> None:
    """Else a program would get another token than it has asked for."""
    scopes = [f"notes:{number}" for number in range(101)]
    app, person = application(cluster, scopes=scopes[:50]), ada(cluster)
    app.sign_in(person, scope=" ".join(["openid", *scopes[:49]]))
    too_many = " ".join(["openid", *scopes[:50]])
    told = app.error(person, scope=too_many)
    expect(told == "invalid_scope", told)
    refused(app.post("device_authorization_endpoint", scope=too_many), "invalid_scope")
    name = f"service-{secrets.token_hex(4)}"
    cluster.ask("POST", f"/v1/accounts/{cluster.account}/service-accounts", {"name": name})
    program = application(cluster, service_account=name)
    refused(program.post("token_endpoint", grant_type="client_credentials", scope=" ".join(scopes)), "invalid_scope")
    held = Held(cluster)
    for token in (f"{held.tokens.access}x", held.tokens.access + "x" * 50_000):
        refused(held.exchange(token), "invalid_request")


def each_long_parameter_is_refused(cluster: Cluster) -> None:
    """By its own error. The codes and tokens beside it stay good."""
    app, person, long = application(cluster), ada(cluster), "x" * 50_000
    grants = {
        "authorization_code": {"code": app.code(person), "redirect_uri": CALLBACK, "code_verifier": VERIFIER},
        "refresh_token": {"refresh_token": app.sign_in(person).refresh},
        DEVICE: {"device_code": "x"},
        EXCHANGE: {"subject_token": "x", "subject_token_type": "urn:ietf:params:oauth:token-type:access_token"},
    }
    for grant, form in grants.items():
        error = "invalid_request" if grant == EXCHANGE else "invalid_grant"
        for name in form:
            refused(app.post("token_endpoint", **{"grant_type": grant} | form | {name: long}), error)
    for grant in ("authorization_code", "refresh_token"):
        form = {"grant_type": grant} | grants[grant]
        for name, error in (("scope", "invalid_scope"), ("resource", "invalid_target"), ("grant_type", "unsupported_grant_type")):
            refused(app.post("token_endpoint", **form | {name: long}), error)
        proof = {"client_id": app.id, "client_secret": app.secret}
        for name in proof:
            answer = requests.post(app.metadata["token_endpoint"], data=form | proof | {name: long}, timeout=30)
            refused(answer, "invalid_client", 401)
        app.tokens(app.post("token_endpoint", **form))


def programs_end_with_their_service_account(cluster: Cluster) -> None:
    """A client that acts for itself has the rights of a service account, as long as that is there."""
    services = f"/v1/accounts/{cluster.account}/service-accounts"
    for method, end in (("POST", "/disable"), ("DELETE", "")):
        name = f"service-{secrets.token_hex(4)}"
        cluster.ask("POST", services, {"name": name})
        app = application(cluster, service_account=name)
        given = app.post("token_endpoint", grant_type="client_credentials")
        expect(given.status_code == 200 and "refresh_token" not in given.json(), given.text)
        token = given.json()["access_token"]
        expect(app.post("introspection_endpoint", token=token).json()["sub"] == app.id, "it is not active")
        cluster.ask(method, f"{services}/{name}{end}")
        expect(app.post("introspection_endpoint", token=token).json() == {"active": False}, f"still active after {end}")
        after = app.post("token_endpoint", grant_type="client_credentials")
        expect(after.status_code in (400, 401), f"{method} {end}: {after.status_code} {after.text}")


def a_closed_account_gives_nothing(cluster: Cluster) -> None:
    """Its root user has deleted it. This is the account of all checks, so this is the last one."""
    held = Held(cluster)
    held.ask("DELETE", "users/me")
    app = held.app
    for answer in (app.redeem(held.code), app.refresh(held.tokens.refresh), app.userinfo(held.tokens.access)):
        expect(400 <= answer.status_code < 500, f"{answer.status_code} {answer.text}")
    page = look(held.person, app.url())
    expect(400 <= page.status < 500 and not page.location, page)
    described(app.redeem(held.code).json())


MODULES = [
    a_code_redeemed_on_all_nodes_at_once_has_one_winner,
    refreshes_at_once_give_one_successor,
    a_lost_answer_to_a_refresh_signs_nobody_out,
    refresh_tokens_of_clients_with_a_secret_stay,
    a_code_needs_the_verifier_of_its_challenge,
    a_code_needs_the_redirect_uri_of_its_request,
    codes_and_tokens_are_for_their_own_client,
    a_client_proves_who_it_is,
    a_secret_is_taken_however_it_is_sent,
    introspection_tells_only_whom_a_token_concerns,
    registered_clients_have_no_privileges,
    an_address_is_verified_only_where_an_administrator_wrote_it,
    roles_are_never_missing,
    nothing_goes_on_after_its_end,
    rights_that_are_taken_away_are_not_granted_again,
    tokens_for_an_api_end_with_it,
    what_is_too_long_is_refused_and_never_cut,
    each_long_parameter_is_refused,
    programs_end_with_their_service_account,
    a_closed_account_gives_nothing,
]
