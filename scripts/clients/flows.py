#!/usr/bin/env python3
"""The newer flows of OAuth and OpenID Connect, by requests-oauth2client, and 200 sign-ins while the leader is killed.

SIGN_INS=1000 takes more of them.
Needs the Python packages of requirements.txt, and the Debian packages haproxy and openssl.
"""

import itertools
import json
import os
import re
import signal
import socket
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPResponse
from typing import Any

import jwt
import requests
from flows_servers import HOST, Site
from jwskate import Jwk
from relying_party import (
    AFTER_LOGOUT,
    CALLBACK,
    PASSWORD,
    ada,
    last_page,
    prepare,
    refused,
    run_all,
    s256,
)
from requests.adapters import HTTPAdapter
from requests_oauth2client import (
    BearerToken,
    ClientSecretBasic,
    DPoPKey,
    DPoPToken,
    InvalidGrant,
    OAuth2Client,
    PrivateKeyJwt,
    PublicApp,
)
from urllib3.util import Retry

from cluster import EMAIL, HERE, Cluster, Failed, Person, expect, run

SIGN_INS = int(os.environ.get("SIGN_INS", "200"))
AT_ONCE = 100
USERS = 20
LOGOUT_EVENT = "http://schemas.openid.net/event/backchannel-logout"
# `outbound_allow` does not name this address.
INNER = "127.0.0.2"


def library(cluster: Cluster, auth: Any, session: requests.Session | None = None) -> OAuth2Client:
    """What an application makes at its start: `auth` says who it is."""
    return OAuth2Client.from_discovery_endpoint(issuer=cluster.issuer, auth=auth, redirect_uri=CALLBACK, session=session)


def confidential(cluster: Cluster, **settings: object) -> OAuth2Client:
    """A new client with a secret."""
    made = cluster.client(**({"redirect_uris": [CALLBACK]} | settings))
    return library(cluster, ClientSecretBasic(made["id"], made["client_secret"]))


def sign_in(client: OAuth2Client, person: Person, **asked: Any) -> BearerToken:
    """Signs somebody in. The library looks at `state`, `iss`, `nonce` and the ID token."""
    request = client.authorization_request(authorization_response_iss_parameter_supported=True, **asked)
    return client.authorization_code(request.validate_callback(person.go(str(request))))


def sign_out(cluster: Cluster, person: Person, token: BearerToken) -> None:
    """Ends the session of a browser, as the application asks for it."""
    asked = urllib.parse.urlencode({"id_token_hint": str(token.id_token), "post_logout_redirect_uri": AFTER_LOGOUT})
    back = person.go(f"{cluster.issuer}/logout?{asked}")
    expect(back == AFTER_LOGOUT, back)


def a_pushed_request_signs_in(cluster: Cluster) -> None:
    """The browser brings only its name (RFC 9126). Where a client must push, the same request is refused in an address."""
    client, person = confidential(cluster, require_pushed_authorization_requests=True), ada(cluster)
    request = client.authorization_request(scope="openid email", authorization_response_iss_parameter_supported=True)
    pushed = str(client.pushed_authorization_request(request))
    expect("redirect_uri" not in pushed and "scope" not in pushed, pushed)
    token = client.authorization_code(request.validate_callback(person.go(pushed)))
    told = client.userinfo(token)
    expect(told["email"] == "ada@rp.example", told)
    back = person.go(str(request))
    expect("error=invalid_request&" in back, back)


def a_bound_token_needs_its_key(cluster: Cluster) -> None:
    """Whoever has stolen the token alone gets nothing for it (RFC 9449)."""
    made = cluster.client(redirect_uris=[CALLBACK], type="public", dpop_bound_access_tokens=True)
    client = library(cluster, PublicApp(made["id"]))
    request = client.authorization_request(
        scope="openid email offline_access", authorization_response_iss_parameter_supported=True, dpop=True
    )
    # The library loses the key where it looks at the ID token.
    token = client.authorization_code(request.validate_callback(ada(cluster).go(str(request))), validate=False)
    endpoint = str(client.userinfo_endpoint)
    for bound in (token, client.refresh_token(token)):
        expect(isinstance(bound, DPoPToken), bound)
        told = requests.get(endpoint, auth=bound, timeout=30)
        expect(told.status_code == 200 and told.json()["email"] == "ada@rp.example", told.text)
        for scheme in ("DPoP", "Bearer"):
            stolen = requests.get(endpoint, headers={"Authorization": f"{scheme} {bound.access_token}"}, timeout=30)
            expect(stolen.status_code == 401, f"{scheme}: {stolen.status_code} {stolen.text}")
        proof = str(DPoPKey.generate().proof("GET", endpoint, s256(bound.access_token.encode())))
        stolen = requests.get(endpoint, headers={"Authorization": f"DPoP {bound.access_token}", "DPoP": proof}, timeout=30)
        expect(stolen.status_code == 401, f"another key: {stolen.status_code} {stolen.text}")


def an_assertion_is_good_once(cluster: Cluster) -> None:
    """A program signs who it is (RFC 7523). Whoever reads that on its way cannot use it again, on any node."""
    account = f"/v1/accounts/{cluster.account}"
    cluster.ask("POST", f"{account}/roles", {"name": "reader", "permissions": ["notes:read"]})
    cluster.ask("POST", f"{account}/service-accounts", {"name": "reports", "roles": ["reader"]})
    key = Jwk.generate(alg="ES256").with_kid_thumbprint()
    made = cluster.client(service_account="reports", jwks={"keys": [key.public_jwk().to_dict()]})
    auth = PrivateKeyJwt(made["id"], key, aud=cluster.issuer)
    token = library(cluster, auth).client_credentials(scope="notes:read")
    expect(token.scope == "notes:read", token)

    form = {
        "grant_type": "client_credentials",
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
        "client_assertion": auth.client_assertion(cluster.issuer),
    }
    first, *others = (f"{node}/oidc/{cluster.account}/token" for node in cluster.nodes)
    answer = requests.post(first, data=form, timeout=30)
    expect(answer.status_code == 200, answer.text)
    for endpoint in (*others, first):
        refused(requests.post(endpoint, data=form, timeout=30), "invalid_client", 401)


def an_exchanged_token_ends_with_the_session(cluster: Cluster) -> None:
    """An API calls the next one in the name of the user (RFC 8693), until the user signs out."""
    notes, mail = "https://notes.rp.example", "https://mail.rp.example"
    front = confidential(cluster, logout_uris=[AFTER_LOGOUT])
    notes_api = confidential(cluster, resources=[notes], exchange_to=[mail])
    mail_api = confidential(cluster, resources=[mail])
    person = ada(cluster)
    token = sign_in(front, person, resource=notes)
    expect(mail_api.introspect_token(token) == {"active": False}, "the token for one API is good at the next")
    exchanged = notes_api.token_exchange(subject_token=token, resource=mail)
    seen = mail_api.introspect_token(exchanged)
    expect(seen["active"] and seen["aud"] == mail, seen)
    expect(seen["sub"] == notes_api.introspect_token(token)["sub"], seen)
    expect(seen["act"] == {"sub": notes_api.client_id}, seen)
    sign_out(cluster, person, token)
    expect(mail_api.introspect_token(exchanged) == {"active": False}, "the exchanged token outlives the session")


def an_application_hears_of_a_sign_out(at: tuple[Cluster, Site]) -> None:
    """By a token that says whose session it was (OpenID Connect Back-Channel Logout, section 2.4), and again if it fails."""
    cluster, site = at
    client = confidential(cluster, logout_uris=[AFTER_LOGOUT], backchannel_logout_uri=f"{site.address}/signed-out")
    person = ada(cluster)
    token = sign_in(client, person)
    site.refusals = 1
    sign_out(cluster, person, token)
    refused_notice, notice = (urllib.parse.parse_qs(site.notices.get(timeout=30))["logout_token"][0] for _ in range(2))
    keys = jwt.PyJWKClient(f"{cluster.issuer}/jwks.json", ssl_context=cluster.context())
    needed: Any = {"require": ["iss", "aud", "iat", "exp", "jti", "events", "sub", "sid"]}
    decoded = jwt.decode_complete(
        notice, keys.get_signing_key_from_jwt(notice), ["RS256"], needed, audience=client.client_id, issuer=cluster.issuer
    )
    claims, signed_in = decoded["payload"], jwt.decode(str(token.id_token), options={"verify_signature": False})
    expect(decoded["header"]["typ"] == "logout+jwt", decoded["header"])
    expect(claims["events"] == {LOGOUT_EVENT: {}} and "nonce" not in claims, claims)
    expect((claims["sid"], claims["sub"]) == (signed_in["sid"], signed_in["sub"]), claims)
    before = jwt.decode(refused_notice, options={"verify_signature": False})
    expect(before["sid"] == claims["sid"] and before["jti"] != claims["jti"], before)


def an_application_hears_that_an_account_was_closed(at: tuple[Cluster, Site]) -> None:
    """Its root user deletes it, which signs all users out."""
    cluster, site = at
    email = "owner@rp.example"
    own = cluster.another(email, PASSWORD)
    client = confidential(own, backchannel_logout_uri=f"{site.address}/signed-out")
    token = sign_in(client, Person(own, email, PASSWORD))
    own.ask("DELETE", f"/v1/accounts/{own.account}/users/me")
    notice = urllib.parse.parse_qs(site.notices.get(timeout=30))["logout_token"][0]
    told, signed_in = (jwt.decode(str(one), options={"verify_signature": False}) for one in (notice, token.id_token))
    expect((told["iss"], told["sid"]) == (own.issuer, signed_in["sid"]), told)


def an_application_hears_that_a_user_was_deleted_after_a_sign_out(at: tuple[Cluster, Site]) -> None:
    """With `offline_access` its session outlives the sign-out, so it gets a second logout token."""
    cluster, site = at
    client = confidential(cluster, logout_uris=[AFTER_LOGOUT], backchannel_logout_uri=f"{site.address}/signed-out")
    cluster.user("dan", PASSWORD)
    person = Person(cluster, "dan", PASSWORD)
    token = sign_in(client, person, scope="openid offline_access")
    sign_out(cluster, person, token)
    site.notices.get(timeout=30)
    client.refresh_token(token)
    cluster.ask("DELETE", f"/v1/accounts/{cluster.account}/users/dan")
    notice = urllib.parse.parse_qs(site.notices.get(timeout=30))["logout_token"][0]
    told, signed_in = (jwt.decode(str(one), options={"verify_signature": False}) for one in (notice, token.id_token))
    expect((told["sub"], told["sid"]) == (signed_in["sub"], signed_in["sid"]), told)


def an_application_hears_of_a_leaver(at: tuple[Cluster, Site]) -> None:
    """A directory disables the user over SCIM, with the request that Entra ID sends."""
    cluster, site = at
    client = confidential(cluster, backchannel_logout_uri=f"{site.address}/signed-out")
    user = cluster.user("eve", PASSWORD)
    token = sign_in(client, Person(cluster, "eve", PASSWORD))
    directory = cluster.ask("POST", f"/v1/accounts/{cluster.account}/directories", {"name": "entra"})
    requests.patch(
        f"{directory['url']}/Users/{user['id']}",
        json={"Operations": [{"op": "Replace", "path": "active", "value": "False"}]},
        headers={"Authorization": f"Bearer {directory['api_key']}"},
        timeout=30,
    ).raise_for_status()
    notice = urllib.parse.parse_qs(site.notices.get(timeout=30))["logout_token"][0]
    told, signed_in = (jwt.decode(str(one), options={"verify_signature": False}) for one in (notice, token.id_token))
    expect((told["sub"], told["sid"]) == (signed_in["sub"], signed_in["sid"]), told)

    for _ in range(300):
        offboarding = cluster.ask("GET", f"/v1/accounts/{cluster.account}/users/{user['id']}/offboarding")
        if offboarding["complete"]:
            break
        time.sleep(0.1)
    items = [(item["client"], item["by"], item["state"]) for item in offboarding["items"]]
    expect(items == [(client.client_id, "backchannel_logout", "ended")], offboarding)


def an_application_describes_itself(at: tuple[Cluster, Site]) -> None:
    """Its id is the address of a document, and nobody has registered it."""
    cluster, site = at
    client, person = library(cluster, PublicApp(site.describe("client.json"))), ada(cluster)
    token = sign_in(client, person, scope="openid email")
    told = client.userinfo(token)
    expect(told["email"] == "ada@rp.example", told)
    expect(any(HOST in page and 'value="allow"' in page for page in person.pages), "the user was not asked")
    # The account takes documents of another host alone.
    settings = f"/v1/accounts/{cluster.account}/openid"
    cluster.ask("PATCH", settings, {"client_documents": [INNER]})
    refused(requests.get(str(client.userinfo_endpoint), auth=token, timeout=30), "invalid_token", 401)
    cluster.ask("PATCH", settings, {"client_documents": [HOST, INNER]})


def an_application_describes_itself_with_its_key(at: tuple[Cluster, Site]) -> None:
    """Each node wants its signature, also those that have not read the document yet."""
    cluster, site = at
    key, other = (Jwk.generate(alg="ES256").with_kid_thumbprint() for _ in range(2))
    jwks = {"keys": [key.public_jwk().to_dict()]}
    address = site.describe("signing.json", token_endpoint_auth_method="private_key_jwt", jwks=jwks)
    auth = PrivateKeyJwt(address, key, aud=cluster.issuer)
    token = sign_in(library(cluster, auth), ada(cluster), scope="openid email")
    for node in cluster.nodes:
        endpoint = f"{node}/oidc/{cluster.account}/token"
        form = {"grant_type": "refresh_token", "refresh_token": str(token.refresh_token), "client_id": address}
        refused(requests.post(endpoint, data=form, timeout=30), "invalid_client", 401)
        form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
        form["client_assertion"] = PrivateKeyJwt(address, other, aud=cluster.issuer).client_assertion(cluster.issuer)
        refused(requests.post(endpoint, data=form, timeout=30), "invalid_client", 401)
        form["client_assertion"] = auth.client_assertion(cluster.issuer)
        answer = requests.post(endpoint, data=form, timeout=30)
        expect(answer.status_code == 200, answer.text)


def a_described_application_signs_its_pushed_requests(at: tuple[Cluster, Site]) -> None:
    """Also at a node that has not read the document yet."""
    cluster, site = at
    key, other = (Jwk.generate(alg="ES256").with_kid_thumbprint() for _ in range(2))
    jwks = {"keys": [key.public_jwk().to_dict()]}
    address = site.describe("pushing.json", token_endpoint_auth_method="private_key_jwt", jwks=jwks)
    request = {"response_type": "code", "redirect_uri": CALLBACK, "code_challenge": "a" * 43, "code_challenge_method": "S256"}
    request["client_id"] = address
    unsigned = requests.post(f"{cluster.issuer}/par", data=request, timeout=30).json()["request_uri"]
    for node in cluster.nodes:
        endpoint, form = f"{node}/oidc/{cluster.account}/par", dict(request)
        form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
        for signer, status in ((other, 401), (key, 201)):
            form["client_assertion"] = PrivateKeyJwt(address, signer, aud=cluster.issuer).client_assertion(cluster.issuer)
            signed = requests.post(endpoint, data=form, timeout=30)
            expect(signed.status_code == status, signed.text)
        refused(requests.post(endpoint, data=request, timeout=30), "invalid_client", 401)
    query = urllib.parse.urlencode({"client_id": address, "request_uri": unsigned})
    page = last_page(ada(cluster), f"{cluster.issuer}/authorize?{query}")
    expect("client_assertion" in page, page)


def an_inner_address_is_not_asked(at: tuple[Cluster, Site]) -> None:
    """Unless `outbound_allow` names it."""
    cluster, _ = at
    with socket.create_server((INNER, 0)) as listener:
        address = f"https://{INNER}:{listener.getsockname()[1]}"
        client, person = library(cluster, PublicApp(f"{address}/client.json")), ada(cluster)
        page = last_page(person, str(client.authorization_request()))
        expect("outbound_allow" in page, page)
        listener.setblocking(False)
        try:
            listener.accept()
        except BlockingIOError:
            return
        raise Failed("a node has connected to it")


class Reloading(urllib.request.HTTPSHandler):
    """A browser whose user reloads the page when there is none."""

    # Before the one that gives up.
    handler_order = 400

    def https_open(self, request: urllib.request.Request) -> HTTPResponse:
        """Asks until a node answers."""
        for _ in range(50):
            pause = 0.2
            try:
                answer = super().https_open(request)
            except (urllib.error.URLError, OSError):
                pass
            else:
                if answer.status not in (502, 503):
                    return answer
                pause = float(answer.headers.get("Retry-After", pause))
                answer.close()
            time.sleep(pause)
        raise Failed(f"no node answers {request.full_url}")


class Patient(Person):
    """Somebody who does not give up."""

    def __init__(self, cluster: Cluster, login: str) -> None:
        super().__init__(cluster, login, PASSWORD)
        self._opener.add_handler(Reloading(context=cluster.context()))


class Rush:
    """Many users who sign in at the same time."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.session = session = requests.Session()
        # Also what is sent by POST, though it may have been done.
        again = Retry(20, status_forcelist=[502, 503], allowed_methods=None, backoff_factor=0.1, backoff_max=1)
        session.mount("https://", HTTPAdapter(pool_maxsize=AT_ONCE, max_retries=again))
        made = cluster.client(redirect_uris=[CALLBACK])
        self.client = library(cluster, ClientSecretBasic(made["id"], made["client_secret"]), session)
        # When a code was redeemed.
        self.times: list[float] = []

    def enter(self, number: int) -> int:
        """Signs a user in, and gives how many codes that took."""
        name = f"user-{number % USERS}"
        person = Patient(self.cluster, name)
        for codes in range(1, 6):
            request = self.client.authorization_request(
                scope="openid profile", authorization_response_iss_parameter_supported=True
            )
            answer = request.validate_callback(person.go(str(request)))
            try:
                token = self.client.authorization_code(answer)
            except InvalidGrant as error:
                # The answer was lost on its way, and the code is spent.
                retries = error.response.raw.retries
                expect(retries is not None and bool(retries.history), f"a new code is refused: {error}")
                continue
            self.times.append(time.monotonic())
            told = self.client.userinfo(token)
            expect(told["preferred_username"] == name, told)
            try:
                self.client.authorization_code(answer)
            except InvalidGrant:
                return codes
            raise Failed("a code is redeemed twice")
        raise Failed(f"{name} does not get in")

    def opened(self) -> list[str]:
        """What the audit trail says of the codes of this client that were redeemed: the session that each has opened."""
        root = {"email": EMAIL, "password": self.cluster.password}
        signed_in = self.session.post(f"{self.cluster.base}/iam/v1/SignInAsRootUser", json=root, timeout=30).json()
        headers = {"Authorization": f"Bearer {signed_in['access_token']}"}
        query = {"action": "client.sign-in", "target": f"client/{self.client.client_id} *", "success": "true", "limit": "200"}
        opened: list[str] = []
        while True:
            trail = f"{self.cluster.base}/v1/accounts/{self.cluster.account}/audit"
            page = self.session.get(trail, params=query, headers=headers, timeout=30).json()
            opened += [record["target"] for record in page["items"]]
            if "next" not in page:
                return opened
            query["cursor"] = page["next"]


def kill_leader(cluster: Cluster) -> None:
    """Kills the node that leads, as a machine does that loses its power."""
    binary = os.environ.get("BIN") or str(HERE / "target/debug/conclave")
    leader = json.loads(run(binary, "members", "--json", "--config", str(cluster.folder / "dev/node-1.toml")))["leader"]
    process = re.search(rf"^ +{leader} +http\S+ +\d+ +(\d+) ", (cluster.folder / "dev.log").read_text(), re.MULTILINE)
    expect(process is not None, f"`conclave dev` says no process of node {leader}")
    if process:
        os.kill(int(process.group(1)), signal.SIGKILL)


def everybody_gets_in_when_the_leader_is_killed(cluster: Cluster) -> None:
    """By asking again, as browsers and libraries do. No code is redeemed twice."""
    rush = Rush(cluster)
    for number in range(USERS):
        cluster.user(f"user-{number}", PASSWORD)
    with ThreadPoolExecutor(AT_ONCE) as pool:
        entering = [pool.submit(rush.enter, number) for number in range(SIGN_INS // 2)]
        # Its turn comes when the first is in, and all others are on their way.
        killing = pool.submit(kill_leader, cluster)
        entering += [pool.submit(rush.enter, number) for number in range(SIGN_INS // 2, SIGN_INS)]
    killing.result()
    codes = sum(one.result() for one in entering)
    opened = rush.opened()
    expect(len(set(opened)) == len(opened), "a code is redeemed twice")
    expect(SIGN_INS <= len(opened) <= codes, f"{len(opened)} sessions for {codes} codes")
    # For the reader. It depends on the machine: 100 passwords wait for its processors.
    pause = max(later - earlier for earlier, later in itertools.pairwise(sorted(rush.times)))
    print(f"       the longest time between two sign-ins: {pause:.1f} s", flush=True)


def main() -> bool:
    """Whether all goes as the standards say."""
    # With usual passwords, the sign-ins wait for their checks most of the time.
    cheap = {"CONCLAVE_ARGON2_MEMORY_KIB": "7168", "CONCLAVE_ARGON2_ITERATIONS": "1"}
    with Cluster(CONCLAVE_OUTBOUND_ALLOW=HOST, **cheap) as cluster:
        prepare(cluster)
        cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/openid", {"client_documents": [HOST, INNER]})
        alone = [
            a_pushed_request_signs_in,
            a_bound_token_needs_its_key,
            an_assertion_is_good_once,
            an_exchanged_token_ends_with_the_session,
        ]
        asked = [
            an_application_hears_of_a_sign_out,
            an_application_hears_that_an_account_was_closed,
            an_application_hears_that_a_user_was_deleted_after_a_sign_out,
            an_application_hears_of_a_leaver,
            an_application_describes_itself,
            an_application_describes_itself_with_its_key,
            a_described_application_signs_its_pushed_requests,
            an_inner_address_is_not_asked,
        ]
        is_good = run_all("", alone, cluster)
        is_good &= run_all("", asked, (cluster, Site(cluster, CALLBACK)))
        return run_all("", [everybody_gets_in_when_the_leader_is_killed], cluster) and is_good


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
