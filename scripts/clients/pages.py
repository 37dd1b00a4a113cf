#!/usr/bin/env python3
"""People at Chromium use every page: one at a desk, light and with scripts; one at a telephone, dark and without.

`pages.py FOLDER` saves a picture of each page. Debian's `chromium` is enough; Playwright downloads no other. `zbar-tools` is
the camera that reads the QR code.
"""

import base64
import gzip
import hashlib
import hmac
import json
import queue
import re
import sys
import threading
import time
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib.resources import files
from pathlib import Path
from typing import Any, Literal

from playwright.sync_api import (
    Browser,
    ConsoleMessage,
    Playwright,
    ViewportSize,
    sync_playwright,
)

from cluster import HERE, Cluster, expect, run

STATE = "a state & more"
ODD_NAME = "<b>Report</b> מערכת"
REDIRECT_URI = "http://localhost/callback"  # the port is free
WEB_URI = "https://reports.example.com/callback"

DESK: ViewportSize = {"width": 1280, "height": 844}
PHONE: ViewportSize = {"width": 390, "height": 844}
# With style sheet and script, which travel compressed.
MAX_BYTES = 30_000
FILES = re.compile(r'(?:href|src)="/oidc/([a-z.]+)\?')
AXE = files("axe_playwright_python").joinpath("axe.min.js").read_text(encoding="utf-8")
RUN_AXE = """async () => (await axe.run({%s, resultTypes: ['violations']})).violations
    .flatMap(({id, nodes}) => nodes.map(({html, failureSummary}) => `${id}: ${html} ${failureSummary}`))"""
FAULTS_BY_AXE = RUN_AXE % "rules: {'target-size': {enabled: true}}"
FAULTS_OF_COLOURS = RUN_AXE % "runOnly: ['color-contrast', 'link-in-text-block']"
SMALL_TARGETS = """() => [...document.querySelectorAll('a, button, summary, label.check, input:not([type=hidden], [type=checkbox])')]
    .filter(one => one.checkVisibility() && one.getBoundingClientRect().height < 44).map(one => 'small: ' + one.outerHTML)"""
IS_TOO_WIDE = "() => document.documentElement.scrollWidth > 320"
FOCUS = "() => [document.activeElement.name, getComputedStyle(document.activeElement).outlineStyle]"


class Application:
    """Web server of an application, which sends the browser on to another host as soon as it has its answer."""

    def __init__(self) -> None:
        self.answers: queue.Queue[tuple[str, dict[str, str]]] = queue.Queue()
        application = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                path, _, query = self.path.partition("?")
                if path == "/callback":
                    self.take(query)
                    return
                self.send_response(200)
                self.send_header("Content-Type", "text/html")
                self.end_headers()
                # A form that another site sends to the cluster.
                form = f'<form method="post" action="{query}"><button>Win</button></form>'
                self.wfile.write(f"<!doctype html><title>Application</title>{form}".encode())

            def do_POST(self) -> None:
                self.take(self.rfile.read(int(self.headers["Content-Length"])).decode())

            def take(self, form: str) -> None:
                application.answers.put((self.command, dict(urllib.parse.parse_qsl(form))))
                self.send_response(303)
                self.send_header("Location", f"http://127.0.0.1:{application.port}/arrived")
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.port = self._server.server_port
        self.redirect_uri = REDIRECT_URI.replace("localhost", f"localhost:{self.port}")
        threading.Thread(target=self._server.serve_forever, daemon=True).start()


class Visitor:
    """Somebody at a browser of their own, who looks at each page for faults."""

    def __init__(self, browser: Browser, cluster: Cluster, pictures: Path | None, at_desk: bool) -> None:
        self.cluster = cluster
        self.application = Application()
        self.pictures = pictures
        self.at_desk = at_desk
        self.kind = "light-1280" if at_desk else "dark-390"
        self.login = "desk" if at_desk else "phone"
        self.password = f"first password of {self.kind}"
        cluster.user(self.login, self.password)
        self.context = browser.new_context(
            viewport=DESK if at_desk else PHONE,
            color_scheme="light" if at_desk else "dark",
            has_touch=not at_desk,
            is_mobile=not at_desk,
            locale="en-GB",
            reduced_motion="reduce",
        )
        self.context.set_default_timeout(10_000)
        self.page = self.context.new_page()
        self.page.on("console", self._hear)
        self._complaints: list[str] = []
        self._tools = self.context.new_cdp_session(self.page)
        self._allow_scripts(at_desk)

    def _hear(self, message: ConsoleMessage) -> None:
        if "Content Security Policy" in message.text:
            self._complaints.append(message.text)

    def _allow_scripts(self, are_allowed: bool) -> None:
        self._tools.send("Emulation.setScriptExecutionDisabled", {"value": not are_allowed})

    def open(self, page: str, **query: str) -> None:
        """Opens a page of the cluster."""
        self.page.goto(f"{self.cluster.issuer}/{page}?{urllib.parse.urlencode(query)}")

    def authorize(self, client: str, **more: str) -> None:
        """Goes where an application sends its users."""
        query = {"client_id": client, "redirect_uri": self.application.redirect_uri, "response_type": "code", "state": STATE}
        query |= {"scope": "openid profile email", "code_challenge": "c" * 43, "code_challenge_method": "S256"}
        self.open("authorize", **query | more)

    def arrives(self, member: str, method: str = "GET") -> None:
        """Fails unless the application has its answer, and the browser is where the application has sent it then."""
        self.page.wait_for_url("**/arrived")
        used, answer = self.application.answers.get(timeout=10)
        is_whole = answer.get("state") == STATE and answer.get("iss") == self.cluster.issuer and member in answer
        expect(is_whole and used == method, f"the application got {used} {answer}")

    def press(self, name: str, role: Literal["button", "link"] = "button") -> None:
        """Presses what leads to another page."""
        with self.page.expect_navigation():
            self.page.get_by_role(role, name=name, exact=True).click()

    def fill(self, **fields: str) -> None:
        """Fills in fields by their names."""
        for name, text in fields.items():
            self.page.fill(f"[name={name}]", text)

    def look(self, name: str, title: str = "") -> None:
        """Fails if a page is not the one expected, or not as good as it has to be."""
        # A name stands between two characters that keep its direction to itself.
        heading = re.sub("[\u2068\u2069]", "", self.page.inner_text("h1"))
        expect(not title or heading == title, f"{name}: {heading!r} instead of {title!r}")
        if self.pictures:
            self.page.screenshot(path=self.pictures / f"{name}-{self.kind}.png", full_page=True)
        self._allow_scripts(True)
        faults = list(self._complaints)
        content = self.page.content()
        linked = [HERE / "src/api/openid/pages" / file for file in FILES.findall(content)]
        linked.append(HERE / "src/api/ui/base.css")
        length = len(content.encode()) + sum(len(gzip.compress(file.read_bytes())) for file in linked)
        if length > MAX_BYTES:
            faults.append(f"{length} bytes")
        self.page.evaluate(AXE)
        faults += self.page.evaluate(FAULTS_BY_AXE)
        if not self.at_desk:
            faults += self.page.evaluate(SMALL_TARGETS)
            self.page.set_viewport_size({"width": 320, "height": 256})  # as 1280 by 1024 at 400 %
            if self.page.evaluate(IS_TOO_WIDE):
                faults.append("scrolls sideways at 320 px")
            self.page.set_viewport_size(PHONE)
        self._allow_scripts(self.at_desk)
        expect(not faults, f"{name}, {self.kind}: " + "\n".join(faults))


def sign_in(visitor: Visitor, client: str) -> None:
    """A wrong password, another language, then by keyboard alone."""
    page = visitor.page
    visitor.authorize(client)
    visitor.look("sign-in", "Sign in to Orders")
    visitor.fill(login=visitor.login, password="wrong")
    visitor.press("Sign in")
    visitor.look("sign-in-error", "Sign in to Orders")
    typed = [page.input_value("#login"), page.input_value("#password")]
    expect(typed == [visitor.login, ""], f"the page keeps {typed}")

    page.get_by_text("English", exact=True).click()
    visitor.press("Deutsch")
    visitor.look("sign-in-german", "Bei Orders anmelden")
    page.get_by_text("Deutsch", exact=True).click()
    visitor.press("English")

    for name, keys in (("login", visitor.login), ("password", visitor.password), ("keep", " "), ("", "")):
        if name == "keep" and visitor.at_desk:
            # The button between them is there with scripts only.
            page.keyboard.press("Space")
            expect(page.get_attribute("#password", "type") == "text", "the password is not shown")
            page.keyboard.press("Tab")
        if not name and page.get_by_role("link", name="Forgot your password?").count():
            page.keyboard.press("Tab")
        focus = page.evaluate(FOCUS)
        expect(focus[0] == name and focus[1] != "none", f"{focus} has the focus instead of {name!r}, or does not show it")
        page.keyboard.type(keys)
        page.keyboard.press("Tab" if name else "Enter")
    visitor.arrives("code")
    page.go_back()
    expect(page.inner_text("h1") == "Sign in to Orders", "the back button leads on to the application again")
    cookie = cookie_of(visitor)
    expect(cookie is not None and cookie["expires"] > time.time() + 29 * 86_400, f"not kept for 30 days: {cookie}")


def cookie_of(visitor: Visitor) -> Any:
    """The cookie of the browser session, if there is one."""
    name = f"__Host-conclave-{visitor.cluster.account}"
    cookie = next((one for one in visitor.context.cookies() if one.get("name") == name), None)
    if cookie is None:
        return None
    wanted = {"name": name, "domain": "localhost", "path": "/", "secure": True, "httpOnly": True, "sameSite": "Lax"}
    expect(wanted.items() <= cookie.items(), f"{cookie} instead of {wanted}")
    return cookie


def consent(visitor: Visitor, web: str, registered: str) -> None:
    """Refuses an application, allows it, and answers another one by a form."""
    visitor.authorize(web, redirect_uri=WEB_URI)
    visitor.look("consent", "Allow Reports to use your account?")
    scope = "openid profile email roles offline_access"
    visitor.authorize(registered, scope=scope)
    visitor.look("consent-on-this-device", f"Allow {ODD_NAME} to use your account?")
    visitor.press("Don’t allow")
    visitor.arrives("error")
    visitor.authorize(registered, scope=scope)
    visitor.press("Allow")
    visitor.arrives("code")
    visitor.authorize(registered, scope=scope, response_mode="form_post")
    visitor.press("Allow")
    if not visitor.at_desk:
        visitor.look("form-post", f"Continuing to {ODD_NAME}")
        visitor.press("Continue")
    visitor.arrives("code", "POST")


def languages(visitor: Visitor, client: str, web: str) -> None:
    """Sees the pages with the longest texts in each language, and leaves them."""
    metadata = visitor.cluster.ask("GET", f"/oidc/{visitor.cluster.account}/.well-known/openid-configuration")
    for tag in metadata["ui_locales_supported"]:
        for name, asked in (
            ("sign-in", {"client": client, "prompt": "login"}),
            ("consent", {"client": web, "redirect_uri": WEB_URI, "scope": "openid profile email roles offline_access"}),
        ):
            visitor.authorize(**asked, ui_locales=tag)
            expect(visitor.page.get_attribute("html", "lang") == tag, f"{name} is not in {tag}")
            visitor.look(f"{name}-{tag}")


def device(visitor: Visitor, client: dict[str, str]) -> None:
    """Lets a device in, after a wrong code."""
    known = {"client_id": client["id"], "client_secret": client["client_secret"]}
    asked = post(visitor.cluster, "device-authorization", known | {"scope": "openid"})
    visitor.open("device")
    visitor.look("device", "Connect a device")
    visitor.fill(user_code="BBBB-BBBB")
    visitor.press("Continue")
    visitor.look("device-error", "Connect a device")
    visitor.fill(user_code=asked["user_code"])
    visitor.press("Continue")
    visitor.look("device-question", "Let Orders on your device use your account?")
    visitor.press("Allow")
    visitor.look("device-connected", "Your device is connected")
    grant = {"grant_type": "urn:ietf:params:oauth:grant-type:device_code", "device_code": asked["device_code"]}
    expect("access_token" in post(visitor.cluster, "token", known | grant), "the device gets no token")


def post(cluster: Cluster, endpoint: str, form: dict[str, str]) -> dict[str, str]:
    """What a program is answered."""
    data = urllib.parse.urlencode(form).encode()
    with urllib.request.urlopen(f"{cluster.issuer}/{endpoint}", data, context=cluster.context(), timeout=30) as answer:
        told: dict[str, str] = json.load(answer)
        return told


def second_factor(visitor: Visitor, client: str) -> None:
    """Adds an authenticator app, signs in with its code and with a recovery code, and removes it."""
    page = visitor.page
    visitor.open("factors")
    visitor.page.get_by_role("heading", name="Security", exact=True).wait_for()
    visitor.press("Add an authenticator app")
    visitor.look("authenticator", "Add an authenticator app")
    secret = page.inner_text("code.key").replace(" ", "")
    picture = visitor.cluster.folder / f"{visitor.kind}.png"
    page.locator(".qr").screenshot(path=picture)
    scanned = run("zbarimg", "--quiet", "--raw", str(picture))
    expect(f"secret={secret}&" in scanned, "the QR code has another secret than the page")
    visitor.fill(code="1234")
    visitor.press("Continue")
    visitor.look("authenticator-error", "Add an authenticator app")
    visitor.fill(code=code_of(secret))
    visitor.press("Continue")
    visitor.look("recovery-codes", "Recovery codes")
    codes = page.locator(".codes li").all_inner_texts()
    expect(len(codes) == 10, f"{len(codes)} recovery codes")
    if visitor.at_desk:  # The phone runs no scripts.
        page.get_by_role("button", name="Print", exact=True).wait_for()
    visitor.press("Continue", "link")
    visitor.page.get_by_role("heading", name="Security", exact=True).wait_for()

    for field in ("code", "recovery_code"):
        visitor.open("logout")
        visitor.press("Sign out")
        visitor.authorize(client)
        visitor.fill(login=visitor.login, password=visitor.password)
        visitor.press("Sign in")
        visitor.look(f"factor-{field}", "Two-step verification")
        if field == "recovery_code":
            page.get_by_text("Try another way", exact=True).click()
            visitor.fill(recovery_code="1234")
            visitor.press("Sign in")
            visitor.look("factor-error", "Two-step verification")
        # Each code is good once, and the next one is taken too.
        visitor.fill(**{field: code_of(secret, ahead=1) if field == "code" else codes[0]})
        visitor.press("Sign in")
        if field == "recovery_code":
            visitor.look("codes-left", "Recovery codes")
            visitor.press("Continue", "link")
        visitor.arrives("code")
        visitor.open("factors")

    visitor.press("Create new codes")
    visitor.look("new-recovery-codes", "Create new codes")
    visitor.press("Cancel", "link")
    visitor.press("Remove: Authenticator app")
    visitor.look("remove-authenticator", "Remove this authenticator app?")
    visitor.press("Remove")
    expect("verification is off" in page.inner_text("main"), "the app is still there")


def code_of(secret: str, ahead: int = 0) -> str:
    """What an authenticator app shows in so many half minutes (RFC 6238)."""
    step = int(time.time()) // 30 + ahead
    mac = hmac.digest(base64.b32decode(secret), step.to_bytes(8, "big"), "sha1")
    offset = mac[-1] & 15
    return f"{(int.from_bytes(mac[offset : offset + 4], 'big') & 0x7FFFFFFF) % 1_000_000:06}"


def own_pages(visitor: Visitor) -> None:
    """Disconnects all applications, takes a new password, and signs out."""
    visitor.open("apps")
    visitor.look("apps", "Connected applications")
    buttons = visitor.page.get_by_role("button")
    for left in range(buttons.count(), 0, -1):
        expect(buttons.count() == left, f"{buttons.count()} applications instead of {left}")
        with visitor.page.expect_navigation():
            buttons.first.click()
    visitor.look("apps-none", "Connected applications")

    visitor.press("Change your password", "link")
    visitor.look("password", "Change your password")
    visitor.fill(current="wrong", new=f"second {visitor.password}")
    visitor.press("Change your password")
    visitor.look("password-wrong", "Change your password")
    visitor.fill(current=visitor.password, new="password")
    visitor.press("Change your password")
    visitor.look("password-too-simple", "Change your password")
    visitor.fill(current=visitor.password, new=f"second {visitor.password}")
    visitor.press("Change your password")
    visitor.look("password-changed", "Your password has been changed")
    expect(cookie_of(visitor)["expires"] == -1, "the session is kept though nobody asked for it")
    visitor.press("Continue", "link")

    visitor.press("Sign out", "link")
    visitor.look("sign-out", "Sign out?")
    visitor.press("Sign out")
    visitor.look("signed-out", "You are signed out")
    expect(cookie_of(visitor) is None, "the cookie is still there")


def refusals(visitor: Visitor, client: str) -> None:
    """Requests with which nothing can be done, and a form of another site."""
    visitor.open("authorize")
    visitor.look("no-client", "The application did not say which one it is")
    visitor.authorize("unknown")
    visitor.look("unknown-client", "This application is not registered here")
    visitor.authorize(client, redirect_uri="")
    visitor.look("no-redirect-uri", "The application did not say where to continue")
    visitor.authorize(client, redirect_uri=f"{WEB_URI}/of/another/application?with=parameters")
    visitor.look("unknown-redirect-uri", "Orders wants to send you to a URL that is not registered")
    visitor.open("consent", r="of-somebody-else")
    visitor.look("not-your-page", "This page cannot be used here")
    visitor.page.goto(f"http://127.0.0.1:{visitor.application.port}/?{visitor.cluster.issuer}/sign-in")
    visitor.press("Win")
    visitor.look("other-site", "Sign in")
    expect("Nothing was done" in visitor.page.inner_text("main"), "the page does not say that nothing was done")


def main(pictures: Path | None) -> None:
    """Starts all that is needed, and two people at once."""
    if pictures:
        pictures.mkdir(parents=True, exist_ok=True)
    with Cluster() as cluster:
        grants = ["authorization_code", "refresh_token", "device_code"]
        orders = cluster.client(name="Orders", redirect_uris=[REDIRECT_URI], grant_types=grants)
        reports = cluster.client(name="Reports", redirect_uris=[WEB_URI], consent="ask")
        cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/openid", {"registration": "open"})
        about = {"client_name": ODD_NAME, "redirect_uris": [REDIRECT_URI], "token_endpoint_auth_method": "none"}
        registered = cluster.ask("POST", f"/oidc/{cluster.account}/register", about)

        def visit(at_desk: bool) -> None:
            with sync_playwright() as playwright:
                browser = chromium(playwright, cluster)
                visitor = Visitor(browser, cluster, pictures, at_desk)
                sign_in(visitor, orders["id"])
                consent(visitor, reports["id"], registered["client_id"])
                if not at_desk:
                    languages(visitor, orders["id"], reports["id"])
                device(visitor, orders)
                second_factor(visitor, orders["id"])
                own_pages(visitor)
                refusals(visitor, orders["id"])
                browser.close()

        with ThreadPoolExecutor() as people:
            list(people.map(visit, (True, False)))


def chromium(playwright: Playwright, cluster: Cluster, program: str = "chromium") -> Browser:
    """A browser that trusts the certificate of the cluster."""
    trusted = f"--ignore-certificate-errors-spki-list={key_hash(cluster.folder / 'site.crt')}"
    return playwright.chromium.launch(executable_path=f"/usr/bin/{program}", args=[trusted])


def key_hash(certificate: Path) -> str:
    """Names the one key that Chromium takes without knowing its authority."""
    key = run("openssl", "x509", "-in", str(certificate), "-noout", "-pubkey")
    body = "".join(line for line in key.splitlines() if not line.startswith("-"))
    return base64.b64encode(hashlib.sha256(base64.b64decode(body)).digest()).decode()


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else None)
