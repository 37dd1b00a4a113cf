"""The conformance plan `basic`. The text of each function says what is expected."""

import base64
import json
import time
import urllib.parse
from typing import Any

import requests
from relying_party import (
    AFTER_LOGOUT,
    CALLBACK,
    PKCE,
    VERIFIER,
    Application,
    Tokens,
    ada,
    look,
    refused,
    register,
)

from cluster import Cluster, expect

# As the suite's own: servers must not shorten it.
LONG_STATE = "s" * 128


def client(cluster: Cluster, **settings: object) -> Application:
    """A client like those of the suite, which sends no PKCE."""
    return Application(cluster, cluster.client(redirect_uris=[CALLBACK], logout_uris=[AFTER_LOGOUT], pkce="optional", **settings))


def sign_in(cluster: Cluster, **parameters: str | None) -> Tokens:
    """Signs in with a request that only has to be accepted."""
    return client(cluster).sign_in(ada(cluster), **parameters)


def server(cluster: Cluster) -> None:
    """The ordinary flow."""
    app = client(cluster)
    tokens = app.sign_in(ada(cluster))
    expect(app.userinfo(tokens.access).json()["sub"] == tokens.claims["sub"], "userinfo tells of somebody else")


def response_type_missing(cluster: Cluster) -> None:
    """The application is told so."""
    error = client(cluster).error(ada(cluster), response_type=None)
    expect(error == "invalid_request", error)


def idtoken_signature(cluster: Cluster) -> None:
    """Who registers without an algorithm gets RS256, and the name of the key."""
    app = Application(cluster, register(cluster).json(), **PKCE)
    header = jwt_part(app.sign_in(ada(cluster)).id, 0)
    published = requests.get(app.metadata["jwks_uri"], timeout=30).json()["keys"]
    expect(header["alg"] == "RS256" and header["kid"] in [key["kid"] for key in published], header)


def idtoken_unsigned(cluster: Cluster) -> None:
    """Nobody gets one, whatever they register."""
    app = Application(cluster, register(cluster, id_token_signed_response_alg="none").json(), **PKCE)
    expect("none" not in app.metadata["id_token_signing_alg_values_supported"], app.metadata)
    header = jwt_part(app.sign_in(ada(cluster)).id, 0)
    expect(header["alg"] == "RS256", header)


def jwt_part(token: str, number: int) -> Any:
    """The header (0) or the claims (1) of a token, as they stand there."""
    part = token.split(".")[number]
    return json.loads(base64.urlsafe_b64decode(part + "=" * (-len(part) % 4)))


def userinfo_get(cluster: Cluster) -> None:
    """The access token in the header of a GET request."""
    app = client(cluster)
    tokens = app.sign_in(ada(cluster))
    check_userinfo(app.userinfo(tokens.access), tokens)


def userinfo_post_header(cluster: Cluster) -> None:
    """The access token in the header of a POST request."""
    app = client(cluster)
    tokens = app.sign_in(ada(cluster))
    header = {"Authorization": f"Bearer {tokens.access}"}
    check_userinfo(requests.post(app.metadata["userinfo_endpoint"], headers=header, timeout=30), tokens)


def userinfo_post_body(cluster: Cluster) -> None:
    """The access token in a form."""
    app = client(cluster)
    tokens = app.sign_in(ada(cluster))
    form = {"access_token": tokens.access}
    check_userinfo(requests.post(app.metadata["userinfo_endpoint"], data=form, timeout=30), tokens)


# Standard claims and their types (OpenID Connect Core, section 5.1).
CLAIMS: dict[str, type] = {
    "sub": str,
    "name": str,
    "given_name": str,
    "family_name": str,
    "preferred_username": str,
    "locale": str,
    "updated_at": int,
    "email": str,
    "email_verified": bool,
}


def check_userinfo(answer: requests.Response, tokens: Tokens) -> dict[str, Any]:
    """The claims of the user, if they are those of the ID token and have the right types."""
    expect(answer.status_code == 200 and answer.headers["Content-Type"] == "application/json", answer.text)
    told: dict[str, Any] = answer.json()
    expect(told["sub"] == tokens.claims["sub"], told)
    expect(all(type(value) is CLAIMS[name] for name, value in told.items()), told)
    return told


def ensure_request_without_nonce_succeeds_for_code_flow(cluster: Cluster) -> None:
    """Without a nonce there is none in the ID token."""
    expect("nonce" not in sign_in(cluster, nonce=None).claims, "there is a nonce")


def claims_of(cluster: Cluster, scope: str) -> set[str]:
    """What somebody's application learns who asks for a scope."""
    app = client(cluster)
    tokens = app.sign_in(ada(cluster), scope=scope)
    known = [one for one in scope.split() if one in app.metadata["scopes_supported"]]
    expect(sorted(tokens.scope.split()) == sorted(known), tokens.scope)
    told = check_userinfo(app.userinfo(tokens.access), tokens)
    expect(told.items() <= tokens.claims.items(), "the ID token has other claims than userinfo")
    return set(told) - {"sub"}


PROFILE = {"name", "given_name", "family_name", "preferred_username", "updated_at"}
EMAIL = {"email", "email_verified"}


def scope_profile(cluster: Cluster) -> None:
    """The names of the user."""
    found = claims_of(cluster, "openid profile")
    expect(found - {"locale"} == PROFILE, found)


def scope_email(cluster: Cluster) -> None:
    """The e-mail address."""
    found = claims_of(cluster, "openid email")
    expect(found == EMAIL, found)


def scope_address(cluster: Cluster) -> None:
    """Conclave knows no addresses."""
    expect(not claims_of(cluster, "openid address"), "there are claims")


def scope_phone(cluster: Cluster) -> None:
    """Conclave knows no telephone numbers."""
    expect(not claims_of(cluster, "openid phone"), "there are claims")


def scope_all(cluster: Cluster) -> None:
    """What is known is told."""
    found = claims_of(cluster, "openid email phone address profile")
    expect(found - {"locale"} == PROFILE | EMAIL, found)


def alternate_happy_flow(cluster: Cluster) -> None:
    """The order of scopes and parameters does not count."""
    app, person = client(cluster), ada(cluster)
    address, query = app.url(scope="email openid").split("?")
    url = address + "?" + "&".join(reversed(query.split("&")))
    answer = app.answer(url, person.go(url))
    tokens = app.tokens(app.redeem(answer["code"]))
    expect(EMAIL <= set(check_userinfo(app.userinfo(tokens.access), tokens)), "the address is missing")


def display_page(cluster: Cluster) -> None:
    """Accepted."""
    sign_in(cluster, display="page")


def display_popup(cluster: Cluster) -> None:
    """Accepted."""
    sign_in(cluster, display="popup")


def sign_in_twice(cluster: Cluster, **again: str | None) -> tuple[Tokens, Tokens, int]:
    """Signs somebody in, two seconds later again; gives how many pages the second time took, too."""
    app, person = client(cluster), ada(cluster)
    first = app.sign_in(person)
    seen = len(person.pages)
    time.sleep(2)  # times in tokens are whole seconds, and `max_age` is to run out
    if "id_token_hint" in again:
        again["id_token_hint"] = first.id
    second = app.sign_in(person, **again)
    expect(first.claims["sub"] == second.claims["sub"], "somebody else is signed in")
    return first, second, len(person.pages) - seen


def is_new_sign_in(cluster: Cluster, **again: str | None) -> None:
    """The second request asks for the password."""
    first, second, pages = sign_in_twice(cluster, **again)
    expect(pages == 1 and second.claims["auth_time"] > first.claims["auth_time"], (pages, first.claims, second.claims))


def is_same_sign_in(cluster: Cluster, **again: str | None) -> None:
    """The second request is answered without a page."""
    first, second, pages = sign_in_twice(cluster, **again)
    expect(pages == 0 and second.claims["auth_time"] == first.claims["auth_time"], (pages, first.claims, second.claims))


def prompt_login(cluster: Cluster) -> None:
    """The user signs in again."""
    is_new_sign_in(cluster, prompt="login")


def prompt_none_not_logged_in(cluster: Cluster) -> None:
    """The application is told that somebody has to sign in."""
    error = client(cluster).error(ada(cluster), prompt="none", state=LONG_STATE)
    expect(error == "login_required", error)


def prompt_none_logged_in(cluster: Cluster) -> None:
    """Nobody is asked."""
    is_same_sign_in(cluster, prompt="none")


def max_age_1(cluster: Cluster) -> None:
    """The user signs in again."""
    is_new_sign_in(cluster, max_age="1")


def max_age_10000(cluster: Cluster) -> None:
    """Nobody is asked."""
    is_same_sign_in(cluster, max_age="10000")


def ensure_request_with_unknown_parameter_succeeds(cluster: Cluster) -> None:
    """Ignored."""
    sign_in(cluster, extra="foobar")


def id_token_hint(cluster: Cluster) -> None:
    """The user whom the hint names is signed in."""
    is_same_sign_in(cluster, prompt="none", id_token_hint="")


def login_hint(cluster: Cluster) -> None:
    """The name stands in the form."""
    app, person = client(cluster), ada(cluster)
    app.sign_in(person, login_hint="buffy@op.example")
    expect('value="buffy@op.example"' in person.pages[0], person.pages[0])


def ui_locales(cluster: Cluster) -> None:
    """The first language that there is."""
    app, person = client(cluster), ada(cluster)
    app.sign_in(person, ui_locales="se fr en")
    expect('<html lang="fr">' in person.pages[0], person.pages[0])
    # The language has become that of the user, and later checks read English pages.
    cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/users/ada", {"language": None})


def claims_locales(cluster: Cluster) -> None:
    """Ignored."""
    sign_in(cluster, claims_locales="se")


def ensure_request_with_acr_values_succeeds(cluster: Cluster) -> None:
    """A level that is not reached is no error."""
    sign_in(cluster, acr_values="1 2")


def codereuse(cluster: Cluster) -> None:
    """A code is good once."""
    app = client(cluster)
    code = app.code(ada(cluster))
    app.tokens(app.redeem(code))
    refused(app.redeem(code), "invalid_grant")


def codereuse_30seconds(cluster: Cluster) -> None:
    """Who comes late with it was not the application: what it got is void."""
    app = client(cluster)
    code = app.code(ada(cluster))
    tokens = app.tokens(app.redeem(code))
    time.sleep(30)
    expect(app.userinfo(tokens.access).status_code == 200, "the access token is dead before the code is used again")
    refused(app.redeem(code), "invalid_grant")
    refused(app.userinfo(tokens.access), "invalid_token", 401)
    refused(app.refresh(tokens.refresh), "invalid_grant")


def ensure_registered_redirect_uri(cluster: Cluster) -> None:
    """A page says what is wrong, and leads nowhere."""
    page = look(ada(cluster), client(cluster).url(redirect_uri=CALLBACK + "/ab12"))
    expect(page.status == 400 and not page.location and CALLBACK + "/ab12" in page.text, page)


def ensure_post_request_succeeds(cluster: Cluster) -> None:
    """A form of the application's site; browsers send no cookies with it."""
    app = client(cluster)
    url = app.url()
    address, form = url.split("?")
    headers = {"Origin": "https://rp.example", "Content-Type": "application/x-www-form-urlencoded"}
    sent_on = requests.post(address, data=form, headers=headers, allow_redirects=False, timeout=30)
    expect(sent_on.status_code == 303, sent_on.text)
    app.tokens(app.redeem(app.answer(url, ada(cluster).go(sent_on.headers["Location"]))["code"]))


def server_client_secret_post(cluster: Cluster) -> None:
    """The secret in the form."""
    app = client(cluster)
    form = {"grant_type": "authorization_code", "code": app.code(ada(cluster)), "redirect_uri": CALLBACK}
    proof = {"client_id": app.id, "client_secret": app.secret}
    app.tokens(requests.post(app.metadata["token_endpoint"], data=form | proof, timeout=30))


def request_object(app: Application, **claims: str) -> str:
    """Parameters as a token without a signature."""
    asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(app.url()).query)) | claims
    parts = [{"alg": "none"}, {"iss": app.id, "aud": app.cluster.issuer} | asked]
    texts = [base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in parts]
    return ".".join([*texts, ""])


def request_uri_unsigned_supported_correctly_or_rejected_as_unsupported(cluster: Cluster) -> None:
    """Refused by name, and never fetched."""
    error = client(cluster).error(ada(cluster), request_uri="https://rp.example/request.jwt")
    expect(error == "request_uri_not_supported", error)


def unsigned_request_object_supported_correctly_or_rejected_as_unsupported(cluster: Cluster) -> None:
    """Refused by name."""
    app = client(cluster)
    error = app.error(ada(cluster), request=request_object(app))
    expect(error == "request_not_supported", error)


def claims_essential(cluster: Cluster) -> None:
    """A request for a single claim succeeds."""
    sign_in(cluster, claims='{"userinfo": {"name": {"essential": true}}}')


def ensure_request_object_with_redirect_uri(cluster: Cluster) -> None:
    """An address in a request object does not replace one that is not registered."""
    app = client(cluster)
    page = look(ada(cluster), app.url(redirect_uri=CALLBACK + "/ab12", request=request_object(app, redirect_uri=CALLBACK)))
    expect(page.status == 400 and not page.location, page)


def refresh_token(cluster: Cluster) -> None:
    """New tokens of the same sign-in, for the same client alone."""
    app, other = client(cluster), client(cluster)
    scope = "openid offline_access"
    first = app.sign_in(ada(cluster), scope=scope, prompt="consent")
    time.sleep(1)  # times in tokens are whole seconds
    second = app.tokens(app.refresh(first.refresh, scope=scope))
    expect(second.access != first.access and second.claims["iat"] > first.claims["iat"], second)
    same = ["iss", "sub", "aud", "auth_time", "sid"]
    expect([second.claims[name] for name in same] == [first.claims[name] for name in same], second.claims)
    expect("nonce" not in second.claims, second.claims)
    expect(app.userinfo(second.access).status_code == 200, "the new access token is not good")
    theirs = other.sign_in(ada(cluster), scope=scope, prompt="consent", nonce="n" * 43)
    refused(app.refresh(theirs.refresh), "invalid_grant")


def ensure_request_with_valid_pkce_succeeds(cluster: Cluster) -> None:
    """A client that need not send a challenge may."""
    app = client(cluster)
    app.tokens(app.redeem(app.code(ada(cluster), **PKCE), code_verifier=VERIFIER))


MODULES = [
    server,
    response_type_missing,
    idtoken_signature,
    idtoken_unsigned,
    userinfo_get,
    userinfo_post_header,
    userinfo_post_body,
    ensure_request_without_nonce_succeeds_for_code_flow,
    scope_profile,
    scope_email,
    scope_address,
    scope_phone,
    scope_all,
    alternate_happy_flow,
    display_page,
    display_popup,
    prompt_login,
    prompt_none_not_logged_in,
    prompt_none_logged_in,
    max_age_1,
    max_age_10000,
    ensure_request_with_unknown_parameter_succeeds,
    id_token_hint,
    login_hint,
    ui_locales,
    claims_locales,
    ensure_request_with_acr_values_succeeds,
    codereuse,
    codereuse_30seconds,
    ensure_registered_redirect_uri,
    ensure_post_request_succeeds,
    server_client_secret_post,
    request_uri_unsigned_supported_correctly_or_rejected_as_unsupported,
    unsigned_request_object_supported_correctly_or_rejected_as_unsupported,
    claims_essential,
    ensure_request_object_with_redirect_uri,
    refresh_token,
    ensure_request_with_valid_pkce_succeeds,
]
