#!/usr/bin/env python3
"""A user at Chromium goes through every hosted flow, begun at an application and begun elsewhere.

The user does whatever the page asks for, and has one habit at every step: reloads, goes back, presses the button twice, or opens
emails in another browser. Every flow must end at its application, or at `/me`. `walk.py FOLDER` saves a picture of each page.
Needs Debian's `chromium` and `chromium-headless-shell`.
"""

import contextlib
import email
import email.policy
import itertools
import re
import secrets
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from dataclasses import dataclass, field
from enum import Enum
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import SMTP, Envelope, Session
from pages import DESK, PHONE, chromium, code_of, key_hash
from playwright.sync_api import (
    Browser,
    Error,
    Locator,
    Page,
    Playwright,
    sync_playwright,
)

from cluster import Cluster, Failed, Person, expect, run

PASSWORD, NEW_PASSWORD = "Kettle on a shelf, first", "Kettle on a shelf, second"
MAX_STEPS = 30
FORM = """button => [button.getAttribute('formaction') ?? button.form.getAttribute('action') ?? '',
    new URLSearchParams(new FormData(button.form, button)).toString()]"""
PAGE = """() => ({
    title: document.querySelector('.portal h1')?.textContent.startsWith('Welcome')
        ? 'My account' : document.querySelector('h1')?.textContent ?? '',
    fields: [...document.querySelectorAll('main input:not([type=hidden], [readonly])')].map(input => input.name),
    key: document.querySelector('code.key')?.textContent.replaceAll(' ', '') ?? '',
    status: performance.getEntriesByType('navigation')[0].responseStatus,
})"""


class Flow(Enum):
    """A hosted flow, with the subject of its email."""

    REGISTRATION = "registration"
    INVITATION = "invitation"
    RESET = "new password"
    EMAIL_CODE = "code to sign in"
    FIRST_FACTOR = "code"
    ADDRESS = "Confirm your email"


class Habit(Enum):
    """What the user does at every step."""

    RELOAD = "reloads"
    BACK = "goes back"
    TWICE = "presses twice"
    OTHER_BROWSER = "opens emails in another browser"


class Mailbox:
    """The SMTP server of the cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.emails: list[tuple[str, str, str]] = []
        Controller(self, hostname="127.0.0.1", port=cluster.port + 1, ready_timeout=30).start()
        run(cluster._binary, "mail", "set", f"smtp+plain://127.0.0.1:{cluster.port + 1}", "--from", "login@acme.example",
            "--rate", "1000", "--config", str(cluster.folder / "dev/node-1.toml"))  # fmt: skip

    async def handle_DATA(self, _: SMTP, __: Session, envelope: Envelope) -> str:  # the library names it
        """Accepts an email."""
        message = email.message_from_bytes(envelope.content or b"", policy=email.policy.default)
        body = message.get_body(("plain",))
        self.emails.append((message["To"], message["Subject"], body.get_content() if body else ""))
        return "250 2.0.0 accepted"

    def newest(self, to: str, subject: str, pattern: str) -> str:
        """The link or the code in the newest such email, once all emails have arrived."""
        for _ in range(600):
            listed = self.cluster.ask("GET", f"/v1/accounts/{self.cluster.account}/mail?limit=5")["items"]
            if all(one["state"] != "queued" for one in listed):
                break
            time.sleep(0.05)
        for recipient, about, text in reversed(self.emails):
            if recipient == to and subject in about and (found := re.search(rf"^({pattern})\s*$", text, re.MULTILINE)):
                return found.group(1)
        raise Failed(f"{to} has no email about {subject!r}: {[one[1] for one in self.emails if one[0] == to]}")

    def link(self, to: str, subject: str) -> str:
        """The link in the newest such email."""
        return self.newest(to, subject, r"https://\S+")


class Application:
    """A web application without a `home_page`. Like any OIDC library, it accepts only a `state` of the same browser."""

    def __init__(self, cluster: Cluster) -> None:
        application = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                path, _, text = self.path.partition("?")
                query, headers, title = dict(urllib.parse.parse_qsl(text)), {}, "Orders"
                if path == "/sign-in":
                    state = secrets.token_hex(8)
                    asked = {"client_id": "orders", "redirect_uri": f"{application.url}callback", "response_type": "code"}
                    asked |= {"scope": "openid", "state": state, "code_challenge": "c" * 43, "code_challenge_method": "S256"}
                    location = f"{cluster.issuer}/authorize?{urllib.parse.urlencode(asked)}"
                    headers = {"Location": location, "Set-Cookie": f"state={state}"}
                elif path == "/callback":
                    is_own = "code" in query and f"state={query.get('state')}" in self.headers.get("Cookie", "")
                    title = "Signed in" if is_own else "Wrong response"
                self.send_response(303 if headers else 200)
                for name, value in {"Content-Type": "text/html", **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(f"<!doctype html><title>Orders</title><h1>{title}</h1>".encode())

            def log_message(self, *_: object) -> None:
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{server.server_port}/"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cluster.client(id="orders", name="Orders", redirect_uris=[f"{self.url}callback"])


@dataclass
class World:
    """What all walks share."""

    cluster: Cluster
    mailbox: Mailbox
    application: Application
    browser: Browser
    pictures: Path | None


@dataclass
class Walk:
    """One user on the way through one flow."""

    world: World
    flow: Flow
    habit: Habit
    at_application: bool
    address: str = field(default_factory=lambda: f"u{secrets.token_hex(4)}@acme.example")
    password: str = PASSWORD
    # The key of the authenticator app, and how many of its codes were used to sign in.
    key: str = ""
    codes_used: int = 0
    has_read_email: bool = False
    trail: list[str] = field(default_factory=list)
    pages: list[Page] = field(default_factory=list)

    @property
    def page(self) -> Page:
        """The tab that the user looks at."""
        return self.pages[-1]

    @property
    def mailbox_address(self) -> str:
        """Where the emails of the flow arrive."""
        return f"new-{self.address}" if self.flow is Flow.ADDRESS else self.address

    def run(self) -> None:
        """Fails unless the flow is done, and has ended where it must."""
        try:
            self._prepare()
            self._begin()
            seen: set[tuple[str, ...]] = set()
            while len(self.trail) < MAX_STEPS:
                shown = self._look()
                if self._has_ended(shown["title"]):
                    self._check_result()
                    return
                step = (shown["title"], *shown["fields"])
                self._picture(shown["title"], shown["fields"])
                self._step(shown["title"], shown["fields"], shown["key"], is_new=step not in seen)
                seen.add(step)
            raise Failed("the pages lead around in a circle")
        except (Failed, Error) as error:
            start = "at the application" if self.at_application else "elsewhere"
            raise Failed("\n  ".join([f"{self.flow.name}, begun {start}, user {self.habit.value}: {error}", *self.trail])) from error
        finally:
            for page in self.pages:
                page.context.close()

    def _look(self) -> Any:
        shown = self.page.evaluate(PAGE)
        self.trail.append(f"{self.page.url.partition('?')[0]} {shown}")
        expect(shown["status"] < 500 and shown["title"] != "Something went wrong", "an error page")
        return shown

    def _prepare(self) -> None:
        cluster, account = self.world.cluster, f"/v1/accounts/{self.world.cluster.account}"
        if self.flow is Flow.INVITATION:
            cluster.ask("POST", f"{account}/invitations", {"emails": [self.address]})
        elif self.flow is not Flow.REGISTRATION:
            roles = ["guarded"] if self.flow is Flow.FIRST_FACTOR else []
            user = cluster.ask("POST", f"{account}/users", {"email": self.address, "password": PASSWORD, "roles": roles})
            if self.flow is Flow.FIRST_FACTOR:
                # With a confirmed address, the first factor requires a code from an email.
                cluster.ask("PUT", f"{account}/users/{user['id']}/email", {"email": self.address})
                token = self.world.mailbox.link(self.address, Flow.ADDRESS.value).partition("?t=")[2]
                cluster.ask("POST", f"{account}/email/confirm", {"token": token})

    def _new_browser(self) -> None:
        context = self.world.browser.new_context(viewport=PHONE, locale="en-GB", reduced_motion="reduce")
        context.set_default_timeout(20_000)
        self.pages.append(context.new_page())

    def _begin(self) -> None:
        cluster = self.world.cluster
        self._new_browser()
        if self.at_application:
            link = f"{cluster.issuer}/factors?client_id=orders"
            self.page.goto(link if self.flow is Flow.ADDRESS else f"{self.world.application.url}sign-in")
        elif self.flow is Flow.INVITATION:
            self._open_email()
        else:
            self.page.goto(f"{cluster.base}/me/{cluster.account}")

    def _has_ended(self, title: str) -> bool:
        is_at_application = self.page.url.startswith(self.world.application.url)
        # While a new address waits for its confirmation, `/me` asks for the code.
        is_in_account = title == "My account" or (title == "Security" and not self.at_application)
        is_at_me = is_in_account and self.has_read_email and self.page.locator("[name=code]").count() == 0
        if not is_at_application and not is_at_me:
            return False
        expect(is_at_application == self.at_application and title != "Wrong response", "the flow ends at the wrong place")
        continues = self.flow is not Flow.ADDRESS and len(self.pages) == 1
        expect(title == "Signed in" or not (is_at_application and continues), "the request is not continued")
        return True

    def _check_result(self) -> None:
        cluster = self.world.cluster
        user = cluster.ask("GET", f"/v1/accounts/{cluster.account}/users/{self.mailbox_address}")
        expect(user["email_verified"] and user["has_second_factor"] == (self.flow is Flow.FIRST_FACTOR), user)

    def _step(self, title: str, fields: list[str], key: str, is_new: bool) -> None:
        """Does what the page asks for. The habit shows once on each page, or the user would never get on."""
        habit = self.habit if is_new else None
        if habit is Habit.RELOAD:
            self.page.reload()
            shown = self._look()
            if (shown["title"], shown["fields"]) != (title, fields):
                return
            expect(shown["key"] == key, "a reload replaces the key that the user has scanned")
        button = self._fill_in(title, fields, key)
        if button is None:
            self._open_email()
        else:
            if habit is Habit.TWICE:
                self._press_in_vain(button)
            with self.page.expect_navigation():
                button.click()
        if habit is Habit.BACK:
            end = self.page.url if self._has_ended(self.page.evaluate(PAGE)["title"]) else None
            self._go_back()
            if end:
                self._look()
                self.page.goto(end)

    def _fill_in(self, title: str, fields: list[str], key: str) -> Locator | None:
        """Returns the button or link to press; `None` if the page waits for the link in an email."""
        page, main = self.page, self.page.locator("main .primary:visible").first
        if "password" in fields:
            return self._sign_in() or main
        if self.flow is Flow.ADDRESS and not self.has_read_email:
            if title == "My account" and self.mailbox_address not in page.inner_text("main"):
                return page.get_by_role("link", name="Edit", exact=True)
            if "email" not in fields:
                return None
            page.fill("main input[name=email]:visible", self.mailbox_address)
            return page.locator("form:has(input[name=email]:visible) button").first
        if key:
            self.key = key
            page.fill("[name=code]", code_of(key))
        elif "recovery_code" in fields or (self.key and title == "Two-step verification" and "code" in fields):
            # Each code works once, and the next one is accepted early.
            self.codes_used += 1
            expect(self.codes_used == 1, "the user has to sign in again and again")
            page.fill("[name=code]", code_of(self.key, ahead=1))
        elif "code" in fields:
            self.has_read_email = True
            page.fill("[name=code]", self.world.mailbox.newest(self.mailbox_address, self.flow.value, r"\d{6,8}"))
            return page.locator("form:has([name=code]) button").first
        elif "new" in fields:
            self.password = NEW_PASSWORD
            page.fill("[name=new]", self.password)
            return page.locator("form:has([name=new]) > button").last
        elif fields in (["email"], ["login"]) and self.flow is not Flow.ADDRESS:
            page.fill("#field", self.address)
        elif title.startswith("Check your") and (not self.has_read_email or self.password == PASSWORD):
            return None
        expect(main.count() == 1, "a page without a way on")
        return main

    def _sign_in(self) -> Locator | None:
        """Fills in the sign-in form, or returns what leads into the flow."""
        page = self.page
        if self.flow in (Flow.REGISTRATION, Flow.INVITATION, Flow.RESET) and self.password == PASSWORD:
            return page.get_by_role("link", name="Forgot your password?" if self.flow is Flow.RESET else "Create an account")
        page.fill("#login", self.mailbox_address if self.has_read_email else self.address)
        if self.flow is Flow.EMAIL_CODE and not self.has_read_email:
            return page.get_by_role("button", name="Email me a code")
        page.fill("#password", self.password)
        return None

    def _open_email(self) -> None:
        subject = "" if self.flow is Flow.INVITATION else self.flow.value
        link = self.world.mailbox.link(self.mailbox_address, subject)
        if self.habit is Habit.OTHER_BROWSER:
            self._new_browser()
        self.has_read_email = True
        self.page.goto(link)

    def _press_in_vain(self, button: Locator) -> None:
        """The first half of a double click: the node gets the form, and the browser drops the response."""
        if not button.evaluate("button => Boolean(button.form)"):
            return
        cluster, (action, body) = self.world.cluster, button.evaluate(FORM)
        cookies = "; ".join(f"{one['name']}={one['value']}" for one in self.page.context.cookies(cluster.base))
        headers = {"Cookie": cookies, "Origin": cluster.base}
        request = urllib.request.Request(urllib.parse.urljoin(self.page.url, action), body.encode(), headers)
        # A person follows no redirects, and raises them like errors.
        with contextlib.suppress(urllib.error.HTTPError):
            Person(cluster)._opener.open(request, timeout=30).close()

    def _go_back(self) -> None:
        self.trail.append(f"back from {self.page.url.partition('?')[0]}")
        try:
            self.page.go_back()
        except Error as error:
            if "ERR_CACHE_MISS" not in str(error):
                raise
            # The page was the response to a form. The user confirms that the browser sends it again.
            self.page.wait_for_url("chrome-error://**")
            self.page.reload()

    def _picture(self, title: str, fields: list[str]) -> None:
        if self.world.pictures and self.habit is Habit.OTHER_BROWSER:
            name = re.sub(r"\W+", "-", " ".join([title, *fields, "application" if self.at_application else "elsewhere"]))
            self.page.screenshot(path=self.world.pictures / f"{name.lower()}.png", full_page=True)


def the_show_button_is_in_the_field(world: World) -> None:
    """In both directions and at both widths, and an email address runs from left to right."""
    page = world.browser.new_page()
    for size, language in itertools.product((DESK, PHONE), ("en", "de", "he")):
        page.set_viewport_size(size)
        page.goto(f"{world.cluster.issuer}/sign-in?ui_locales={language}")
        page.fill("#login", "ann@")
        page.fill("#password", PASSWORD)
        page.click("[data-show]")
        box, button = (page.locator(one).bounding_box() for one in ("#password", "[data-show]"))
        if box is None or button is None:
            raise Failed("the password field has no button")
        end = box["x"] if language == "he" else box["x"] + box["width"] - button["width"]
        expect(abs(button["x"] - end) < 1 and (button["y"], button["height"]) == (box["y"], box["height"]), f"{button} {box}")
        expect(page.get_attribute("#password", "type") == "text", "the password is not shown")
        expect(page.evaluate("getComputedStyle(document.forms[0].login).direction") == "ltr", "the address is mirrored")
        if world.pictures:
            page.screenshot(path=world.pictures / f"show-{language}-{size['width']}.png")
    page.context.close()


def back_shows_nothing_after_a_sign_out(playwright: Playwright, cluster: Cluster) -> None:
    """With the back-forward cache, which Playwright usually disables."""
    trusted = f"--ignore-certificate-errors-spki-list={key_hash(cluster.folder / 'site.crt')}"
    cache = ["--disable-back-forward-cache"]
    browser = playwright.chromium.launch(executable_path="/usr/bin/chromium", args=[trusted], ignore_default_args=cache)
    cluster.user("leaver", PASSWORD)
    page = browser.new_page()
    page.goto(f"{cluster.base}/me/{cluster.account}")
    page.fill("#login", "leaver")
    page.fill("#password", PASSWORD)
    page.click("main .primary")
    page.click("[popovertarget=me]")
    page.get_by_role("button", name="Sign out").click()
    page.get_by_role("heading", name="You are signed out").wait_for()
    page.evaluate("setTimeout(() => history.back())")
    page.wait_for_url("**/sign-in?*", timeout=20_000)
    browser.close()


def main(pictures: Path | None) -> None:
    """Starts all that is needed, and reports every walk that fails."""
    if pictures:
        pictures.mkdir(parents=True, exist_ok=True)
    with Cluster() as cluster, sync_playwright() as playwright:
        account = f"/v1/accounts/{cluster.account}"
        mailbox, application = Mailbox(cluster), Application(cluster)
        cluster.ask("POST", f"{account}/roles", {"name": "guarded", "permissions": []})
        settings = {"registration": {"open": True, "roles": []}, "sign_in_by_mail": True}
        cluster.ask("PATCH", f"{account}/settings", settings | {"second_factor": {"required": True, "roles": ["guarded"]}})
        world = World(cluster, mailbox, application, chromium(playwright, cluster, "chromium-headless-shell"), pictures)
        the_show_button_is_in_the_field(world)
        failures = []
        for flow, habit, at_application in itertools.product(Flow, Habit, (True, False)):
            try:
                Walk(world, flow, habit, at_application).run()
            except Failed as failure:
                print(failure, flush=True)
                failures.append(failure)
        world.browser.close()
        back_shows_nothing_after_a_sign_out(playwright, cluster)
        expect(not failures, f"{len(failures)} walks failed")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else None)
