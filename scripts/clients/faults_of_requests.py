"""Requests and pages that somebody has changed, brings from another browser, or sends from another site."""

import copy
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from http.cookiejar import Cookie

import requests
from relying_party import (
    CALLBACK,
    PASSWORD,
    PKCE,
    Application,
    Page,
    ada,
    application,
    arrive,
    look,
    refused,
    register,
)

from cluster import Cluster, Failed, Person, expect


def signed_in(cluster: Cluster) -> Person:
    """Ada, who would be sent on without a page."""
    person = ada(cluster)
    application(cluster).code(person)
    return person


def leads_nowhere(page: Page) -> None:
    """A page that says what is wrong, in place of an answer to the application."""
    expect(page.status == 400 and not page.location and "<h1>" in page.text, page)


def changed(text: str) -> list[str]:
    """All texts in which one character is another one."""
    return [text[:at] + ("B" if text[at] == "A" else "A") + text[at + 1 :] for at in range(len(text))]


LOCAL = "http://127.0.0.1/callback"
# All of them differ from LOCAL in more than the port, for at least one program that reads addresses.
NEAR_LOCAL = [
    "http://127.0.0.1:80/callback/",
    "http://127.0.0.1:80/Callback",
    "http://127.0.0.1:80/callback?",
    "http://127.0.0.1:80/callback?a=1",
    "http://127.0.0.1:80/callback#",
    "http://127.0.0.1:80/callback;a",
    "http://127.0.0.1:80@rp.example/callback",
    "http://127.0.0.1:80.rp.example/callback",
    "http://127.0.0.1.rp.example/callback",
    "http://127.0.0.1:/callback",
    "http://127.0.0.1:0/callback",
    "http://127.0.0.1:99999/callback",
    "http://127.0.0.1:080/callback",
    "http://127.0.0.1:+80/callback",
    "http://127.0.0.1: 80/callback",
    "http://127.0.0.1:80\\callback",
    "http://127.0.0.1:80/./callback",
    "http://127.0.0.1:80/x/../callback",
    "http://127.0.0.1:80/%63allback",
    "http://127.0.0.1:80//callback",
    "http://127.0.0.1:80/callback\n",
    "http://127.0.0.1:80/callback\x00",
    "http://127.0.0.2:80/callback",
    "http://127.1:80/callback",
    "http://2130706433/callback",
    "http://[::1]:80/callback",
    "http://localhost:80/callback",
    "https://127.0.0.1:80/callback",
    "HTTP://127.0.0.1:80/callback",
    "http://rp.example@127.0.0.1:80/callback",
]
NEAR_CALLBACK = [
    "https://rp.example:443/callback",
    "https://rp.example./callback",
    "https://RP.example/callback",
    "HTTPS://rp.example/callback",
    "http://rp.example/callback",
    "https:rp.example/callback",
    "https:///rp.example/callback",
    "https:\\\\rp.example/callback",
    "//rp.example/callback",
    "/callback",
    "https://rp.example.other.example/callback",
    "https://rp.example@other.example/callback",
    "https://other.example\\@rp.example/callback",
    "https://other.example/callback?https://rp.example/callback",
    "https://rp.example%2f@other.example/callback",
    "https://rp.example/callback/",
    "https://rp.example/callback/..",
    "https://rp.example/callback/../callback",
    "https://rp.example/callback/..;/callback",
    "https://rp.example/callback%2f..%2fx",
    "https://rp.example/callback?x=1",
    "https://rp.example/callback#x",
    "https://rp.example/callback ",
    " https://rp.example/callback",
    "https://rp.example/callback\t",
    "https://rp.example/*",
]


def redirect_uris_are_compared_byte_by_byte(cluster: Cluster) -> None:
    """Near misses lead nowhere; only the port of an address of the user's own machine is free."""
    person, app = signed_in(cluster), application(cluster, redirect_uris=[CALLBACK, LOCAL])
    for near in NEAR_LOCAL + NEAR_CALLBACK:
        leads_nowhere(look(person, app.url(redirect_uri=near)))
    leads_nowhere(look(person, app.url() + "&redirect_uri=https%3A%2F%2Fother.example%2F"))
    for good in (LOCAL, "http://127.0.0.1:49152/callback"):
        app.code(person, redirect_uri=good)


def an_error_page_names_what_is_wrong(cluster: Cluster) -> None:
    """The client and the address as it came: whoever has to register it can copy it."""
    page = look(ada(cluster), application(cluster, name="Orders").url(redirect_uri="https://rp.example/other?a=1"))
    expect("Orders" in page.text and "https://rp.example/other?a=1" in page.text, page.text)


# Parameters that are wrong by themselves, and the error for the application.
WRONG: list[tuple[dict[str, str | None], str]] = [
    ({"response_type": "token"}, "unsupported_response_type"),
    ({"response_type": "code id_token"}, "unsupported_response_type"),
    ({"response_type": None}, "invalid_request"),
    ({"response_mode": "web_message"}, "invalid_request"),
    ({"scope": "nothing"}, "invalid_scope"),
    ({"prompt": "none login"}, "invalid_request"),
    ({"prompt": "unknown"}, "invalid_request"),
    ({"max_age": "soon"}, "invalid_request"),
    ({"code_challenge": None, "code_challenge_method": None}, "invalid_request"),
    ({"code_challenge": "A" * 42}, "invalid_request"),
    ({"code_challenge": "A" * 44}, "invalid_request"),
    ({"code_challenge_method": "plain"}, "invalid_request"),
    ({"code_challenge_method": None}, "invalid_request"),
    ({"nonce": "n" * 513}, "invalid_request"),
    ({"resource": "https://unknown.example"}, "invalid_target"),
    ({"request": "x"}, "request_not_supported"),
    ({"request_uri": "https://rp.example/request"}, "request_uri_not_supported"),
]


def errors_are_told_only_to_the_application(cluster: Cluster) -> None:
    """At its own address by name; at another one nothing is told, whatever else is wrong."""
    person, app = signed_in(cluster), application(cluster)
    for parameters, error in WRONG:
        told = app.error(person, **parameters)
        expect(told == error, f"{parameters}: {told}")
        leads_nowhere(look(person, app.url(redirect_uri="https://other.example/", **parameters)))
        leads_nowhere(look(person, app.url(client_id="unknown", **parameters)))


# What the application is told where one of these parameters has 4,000 digits. What only helps is no reason for an error.
LONG = {
    "unsupported_response_type": ["response_type"],
    "invalid_request": ["response_mode", "nonce", "code_challenge", "code_challenge_method", "prompt", "max_age", "dpop_jkt"],
    "invalid_scope": ["scope"],
    "invalid_target": ["resource"],
    "request_not_supported": ["request"],
    "request_uri_not_supported": ["request_uri"],
    "a code": ["state", "acr_values", "claims", "login_hint", "ui_locales"],
}


def long_requests_are_refused(cluster: Cluster) -> None:
    """Nothing is cut or left out: what is too long is an error, and what fits comes back as it went."""
    person, app = signed_in(cluster), application(cluster)
    app.sign_in(person, nonce="n" * 512, state="ü&=+ " * 100)
    for name in ("client_id", "redirect_uri"):
        leads_nowhere(look(person, app.url(**{name: "1" * 4_000})))
    for error, names in LONG.items():
        for name in names:
            told = app.error(person, **{name: "1" * 4_000})
            expect(told == error, f"{name}: {told}")
            page = look(person, app.url(**{name: "1" * 5 * 1024}))
            expect(page.status == 414 and not page.location, f"{name}: {page}")
    # A hint does not count towards the limit. One that is no ID token asks for a sign-in.
    page = look(person, app.url(id_token_hint="1" * 4_000))
    expect(page.status == 303 and "/sign-in?" in page.location, page)


SCHEMES = [
    "javascript:alert(1)",
    "JavaScript:alert(1)",
    "JAVASCRIPT:alert(1)",
    " javascript:alert(1)",
    "java\nscript:alert(1)",
    "javascript://rp.example/%0aalert(1)",
    "javascript.:alert(1)",
    "data:text/html,x",
    "Data:text/html,x",
    "vbscript:x",
    "file:///etc/passwd",
    "blob:https://rp.example/1",
    "filesystem:https://rp.example/1",
    "view-source:https://rp.example/",
    "about:blank",
    "ftp://rp.example/",
    "ws://rp.example/",
    "http://rp.example/callback",
    "HTTP://127.0.0.1/callback",
    "localhost:3000/callback",
    "https://rp.example/#x",
    "https://rp.example/a/../b",
    "https://user@rp.example/",
]


def dangerous_schemes_cannot_be_registered(cluster: Cluster) -> None:
    """Neither by an application itself nor by an administrator."""
    for uri in SCHEMES:
        refused(register(cluster, redirect_uris=[CALLBACK, uri]), "invalid_redirect_uri")
        is_denied(cluster, "POST", "clients", {"name": "x", "redirect_uris": [uri]})


def an_administrator_registers_the_scheme_of_any_application(cluster: Cluster) -> None:
    """An application that registers itself could take that of another one."""
    uri = "myapp://callback"
    refused(register(cluster, redirect_uris=[uri]), "invalid_redirect_uri")
    app = application(cluster, type="public", redirect_uris=[uri])
    app.tokens(app.redeem(app.code(ada(cluster), redirect_uri=uri), redirect_uri=uri))


def is_denied(cluster: Cluster, method: str, path: str, body: object) -> None:
    """An administrator is told that this does not go."""
    try:
        made = cluster.ask(method, f"/v1/accounts/{cluster.account}/{path}", body)
    except Failed as error:
        expect(" 400 " in str(error), error)
    else:
        raise Failed(f"{method} {path} {body} made {made}")


def a_change_is_judged_by_its_result(cluster: Cluster) -> None:
    """No way leads around to a client that could not be made at once."""
    client = f"clients/{application(cluster, type='public').id}"
    is_denied(cluster, "PATCH", client, {"pkce": "optional"})
    is_denied(cluster, "PATCH", client, {"type": "confidential", "pkce": "optional"})
    is_denied(cluster, "PATCH", client, {"redirect_uris": [CALLBACK, "javascript:alert(1)"]})
    is_denied(cluster, "POST", f"{client}/secrets", None)


def applications_on_a_desktop_register_themselves(cluster: Cluster) -> None:
    """Editors and command-line tools, which find the metadata at whichever place they look for them."""
    places = ["{base}/.well-known/oauth-authorization-server{path}", "{base}/.well-known/openid-configuration{path}",
              "{base}{path}/.well-known/oauth-authorization-server", "{base}{path}/.well-known/openid-configuration"]  # fmt: skip
    path = cluster.issuer.removeprefix(cluster.base)
    found = {requests.get(place.format(base=cluster.base, path=path), timeout=30).text for place in places}
    expect(len(found) == 1 and "registration_endpoint" in found.pop(), found)
    uris = ["cursor://anysphere.cursor-mcp/callback", "http://localhost:3118/callback", "com.example.app:/callback"]
    made = register(cluster, redirect_uris=uris, token_endpoint_auth_method="none")
    expect(made.status_code == 201 and made.json()["redirect_uris"] == uris and "client_secret" not in made.json(), made.text)
    app, person = Application(cluster, made.json(), **PKCE), ada(cluster)
    for uri in [*uris, "http://localhost:50000/callback"]:
        app.tokens(app.redeem(app.code(person, redirect_uri=uri), redirect_uri=uri))


def field(person: Person, page: Page) -> str:
    """The request that a page carries."""
    filled = person.fill(page.text)
    if filled is None:
        person.stuck(page.text)
    return filled[1]["r"]


def consent(cluster: Cluster, app: Application, person: Person, **parameters: str | None) -> str:
    """Signs somebody in as far as the question what the application may have; gives the request that the page carries."""
    page = arrive(person, app.url(**parameters))
    filled = person.fill(page.text)
    if filled and "password" in filled[1]:
        page = arrive(person, look(person, f"{cluster.issuer}/sign-in", filled[1]).location)
    expect('value="allow"' in page.text, page)
    return field(person, page)


def changed_requests_are_refused(cluster: Cluster) -> None:
    """Each character counts, of the request in a page and of a code. Asked at the nodes themselves, in turn."""
    app, person = application(cluster), ada(cluster)
    own = f"/oidc/{cluster.account}"
    sealed = field(person, arrive(person, app.url()))
    code = app.code(person)

    def show(at: tuple[int, str]) -> str:
        node = cluster.nodes[at[0] % 3]
        answer = requests.get(f"{node}{own}/sign-in", {"r": at[1]}, allow_redirects=False, timeout=30)
        return "" if answer.status_code == 400 and 'name="r"' not in answer.text else f"{at}: {answer.status_code}"

    def redeem(at: tuple[int, str]) -> str:
        form = {"grant_type": "authorization_code", "code": at[1], "code_verifier": "v" * 43}
        answer = requests.post(f"{cluster.nodes[at[0] % 3]}{own}/token", form, auth=(app.id, app.secret or ""), timeout=30)
        return "" if answer.status_code == 400 and answer.json()["error"] == "invalid_grant" else f"{at}: {answer.text}"

    with ThreadPoolExecutor(6) as pool:
        taken = [*pool.map(show, enumerate(changed(sealed))), *pool.map(redeem, enumerate(changed(code)))]
    expect(not any(taken), [one for one in taken if one][:3])
    app.tokens(app.redeem(code))


def consent_is_for_what_was_shown(cluster: Cluster) -> None:
    """A form without the sealed request, or with another one, allows nothing."""
    app, person = application(cluster, consent="ask"), ada(cluster)
    sealed = consent(cluster, app, person, scope="openid email")
    page = f"{cluster.issuer}/consent"
    for form in ({}, {"r": ""}, {"r": "x"}, {"r": changed(sealed)[40]}, {"r": app.url()}):
        leads_nowhere(look(person, page, {"answer": "allow"} | form))
    expect("error=access_denied" in look(person, page, {"r": sealed, "answer": "yes"}).location, "any answer allows it")
    expect(app.error(person, prompt="none") == "consent_required", "something was allowed")
    back = look(person, page, {"r": sealed, "answer": "allow", "scope": "openid email roles", "client_id": "x"}).location
    told = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(back).query))
    expect(app.tokens(app.redeem(told["code"])).scope == "openid email", told)
    expect(app.error(person, prompt="none", scope="openid roles") == "consent_required", "more was allowed than shown")


def an_approval_is_for_one_browser(cluster: Cluster) -> None:
    """Whoever opens all addresses of a sign-in elsewhere gets no code."""
    app, person = application(cluster, consent="ask"), ada(cluster)
    seen, url, form = [], app.url(), None
    while url.startswith(cluster.base):
        page = look(person, url, form)
        seen.append(url)
        filled = (page.location, None) if page.location else person.fill(page.text)
        expect(filled is not None, page)
        url, form = urllib.parse.urljoin(url, filled[0]), filled[1]  # type: ignore[index]  # looked at above
    expect("code=" in url and len(seen) == 5, seen)
    cluster.user("eve", PASSWORD)
    eve = Person(cluster, "eve", PASSWORD)
    application(cluster).code(eve)
    for other in (ada(cluster), eve):
        for address in seen:
            page = look(other, address)
            expect(not page.location.startswith(CALLBACK), f"{address} gives {page.location}")


def a_new_sign_in_is_not_skipped_in_another_browser(cluster: Cluster) -> None:
    """`prompt=login` was answered in one browser. In another one it still asks for the password."""
    app, person, other = application(cluster, consent="ask"), ada(cluster), signed_in(cluster)
    page = arrive(other, f"{cluster.issuer}/consent?r={consent(cluster, app, person, prompt='login')}")
    expect('name="password"' in page.text, page)
    page = arrive(other, f"{cluster.issuer}/consent?r={field(other, page)}")
    expect('name="password"' in page.text, "the request that the page carries is answered without a password")


def session(person: Person) -> Cookie:
    """The cookie of a browser that is signed in."""
    return copy.copy(next(cookie for cookie in person.cookies if cookie.name.endswith(person.cluster.account)))


def cookies_from_before_a_sign_in_are_worthless(cluster: Cluster) -> None:
    """Whoever has put a cookie into a browser, or has seen it, is not signed in by what its user does then."""
    app = application(cluster)
    planted = session(signed_in(cluster))
    name, victim = "mallory", ada(cluster)
    cluster.user(name, PASSWORD)
    mallory = Person(cluster, name, PASSWORD)
    app.code(mallory)
    for cookie in (session(mallory), copy.copy(planted)):
        cookie.value = cookie.value if cookie.value != planted.value else "made-up"
        victim.cookies.set_cookie(cookie)
        app.code(victim, prompt="login")
        expect(session(victim).value != cookie.value, "the cookie is still the same")
        thief = ada(cluster)
        thief.cookies.set_cookie(cookie)
        expect(app.error(thief, prompt="none") == "login_required", "the old cookie is good")
    before = session(victim)
    app.code(victim, prompt="login")
    thief = ada(cluster)
    thief.cookies.set_cookie(before)
    expect(app.error(thief, prompt="none") == "login_required", "a new sign-in keeps the old secret")
    flags = session(victim)
    expect(flags.name.startswith("__Host-") and flags.secure and flags.has_nonstandard_attr("HttpOnly"), vars(flags))


def forms_of_other_sites_do_nothing(cluster: Cluster) -> None:
    """Neither with the session of the browser nor with a name and password of somebody else's."""
    app, person = application(cluster, consent="ask"), ada(cluster)
    sealed = consent(cluster, app, person)
    form = {"r": sealed, "answer": "allow", "login": "ada", "password": PASSWORD, "confirmed": "yes", "client": app.id}
    cookie = {"Cookie": f"{session(person).name}={session(person).value}"}
    foreign = [{"Origin": "https://other.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "cross-site"},
               {"Sec-Fetch-Site": "same-site"}, {"Sec-Fetch-Site": "cross-site", "Origin": cluster.base}]  # fmt: skip
    for headers in foreign:
        for page in ("sign-in", "consent", "apps", "password", "device"):
            url = f"{cluster.issuer}/{page}"
            answer = requests.post(url, form, headers=headers | cookie, allow_redirects=False, timeout=30)
            expect(answer.status_code == 403 and "Set-Cookie" not in answer.headers, f"{page} {headers}: {answer.status_code}")
            expect("came from another site" in answer.text, f"{page} {headers}: {answer.text}")
        requests.post(f"{cluster.issuer}/logout", form, headers=headers | cookie, allow_redirects=False, timeout=30)
    expect(app.error(person, prompt="none") == "consent_required", "another site has signed the user out, or allowed something")


def the_back_button_and_a_second_tab_work(cluster: Cluster) -> None:
    """No page depends on what another one has left in the browser."""
    app, person = application(cluster), ada(cluster)
    urls = [app.url(), app.url()]
    filled = [person.fill(arrive(person, url).text) for url in urls]
    for at in (0, 1, 0):
        action, form = filled[at] or ("", {})
        back = look(person, urllib.parse.urljoin(f"{cluster.issuer}/", action), form).location
        app.tokens(app.redeem(app.answer(urls[at], back)["code"]))


def headers_of_proxies_change_no_address(cluster: Cluster) -> None:
    """The issuer is what an operator has set, whatever a proxy says or whichever node is asked."""
    path = f"/oidc/{cluster.account}/.well-known/openid-configuration"
    expected = requests.get(cluster.base + path, timeout=30).text
    headers = {"X-Forwarded-Host": "other.example", "X-Forwarded-Proto": "http", "X-Forwarded-Port": "81",
               "X-Forwarded-Prefix": "/x", "X-Forwarded-Server": "other.example", "X-Original-URL": "/x", "X-Rewrite-URL": "/x",
               "Forwarded": "for=1.2.3.4;host=other.example;proto=http", "X-Host": "other.example", "Host": "other.example"}  # fmt: skip
    for base in [cluster.base, *cluster.nodes]:
        expect(requests.get(base + path, timeout=30).text == expected, base)
    for name, value in headers.items():
        told = requests.get(cluster.base + path, headers={name: value}, timeout=30).text
        expect(told == expected, f"{name}: {told}")


def one_account_has_an_issuer_without_a_path(cluster: Cluster) -> None:
    """For applications that accept no path there. Tokens say the same as the metadata."""
    usual = cluster.issuer
    for issuer, options in ((cluster.base, ["--root", cluster.account]), (usual, [])):
        cluster.set_address(*options)
        cluster.issuer = issuer
        for node in cluster.nodes:
            place = f"{node}/oidc/{cluster.account}/.well-known/openid-configuration"
            # A node may be a second behind.
            while requests.get(place, timeout=30).json()["issuer"] != issuer:
                time.sleep(0.1)
        app = application(cluster)
        expect(app.metadata["issuer"] == issuer, app.metadata)
        app.sign_in(ada(cluster))


def scripts_of_applications_can_read_answers(cluster: Cluster) -> None:
    """Errors, too, and never with cookies. No script reads a page, and no page forbids the way back to the application."""
    app, origin = application(cluster), {"Origin": "https://rp.example"}
    for name in ("token_endpoint", "userinfo_endpoint", "revocation_endpoint", "jwks_uri", "registration_endpoint"):
        for method in ("GET", "POST"):
            headers = requests.request(method, app.metadata[name], headers=origin, timeout=30).headers
            expect(headers.get("Access-Control-Allow-Origin") == "*", f"{method} {name}: {headers}")
            expect("Access-Control-Allow-Credentials" not in headers, f"{method} {name}: {headers}")
        asked = origin | {"Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": "authorization"}
        answer = requests.options(app.metadata[name], headers=asked, timeout=30)
        expect(answer.ok and "authorization" in answer.headers["Access-Control-Allow-Headers"], f"{name}: {answer.headers}")
    page = requests.get(app.url(), headers=origin, timeout=30)
    expect(page.ok and "Access-Control-Allow-Origin" not in page.headers, page.headers)
    expect("form-action" not in page.headers["Content-Security-Policy"], page.headers)


MODULES = [
    redirect_uris_are_compared_byte_by_byte,
    an_error_page_names_what_is_wrong,
    errors_are_told_only_to_the_application,
    long_requests_are_refused,
    dangerous_schemes_cannot_be_registered,
    an_administrator_registers_the_scheme_of_any_application,
    a_change_is_judged_by_its_result,
    applications_on_a_desktop_register_themselves,
    changed_requests_are_refused,
    consent_is_for_what_was_shown,
    an_approval_is_for_one_browser,
    a_new_sign_in_is_not_skipped_in_another_browser,
    cookies_from_before_a_sign_in_are_worthless,
    forms_of_other_sites_do_nothing,
    the_back_button_and_a_second_tab_work,
    headers_of_proxies_change_no_address,
    scripts_of_applications_can_read_answers,
    # It changes the issuer for a moment.
    one_account_has_an_issuer_without_a_path,
]
