"""What a user sees in Chromium who takes a phone out of the office."""

import re
import unittest
from urllib.parse import urlencode

import mails
import pages
from addresses import HOME, HOME_V6, INSIDE, OFFICE, OFFICE_V6
from browser import PASSWORD
from office import Office, ProxiedCluster
from playwright.sync_api import expect, sync_playwright
from tunnel import start_tunnel


def setUpModule():
    global cluster, chromium, mailbox, application
    cluster = unittest.enterModuleContext(ProxiedCluster())
    mailbox = mails.Mailbox(cluster.port + 1, cluster.folder / "site.crt", cluster.folder / "site.key")
    mails.set_server(cluster, mailbox.url, mails.PASSWORD)
    application = pages.Application()
    chromium = pages.chromium(unittest.enterModuleContext(sync_playwright()), cluster, "chromium-headless-shell")


class Pages(unittest.TestCase):
    def setUp(self):
        self.office = Office(cluster)
        self.issuer = self.office.cluster.issuer
        self.office.cluster.client(id="payroll", name="Payroll", redirect_uris=[application.redirect_uri])
        self.page = None

    def move(self, address, locale="en-GB"):
        """The cookies come along."""
        cookies = self.page.context.cookies() if self.page else []
        direct = f"<-loopback>,localhost:{application.port},127.0.0.1:{application.port}"
        proxy = {"server": start_tunnel(address, cluster.port), "bypass": direct}
        context = self.enterContext(chromium.new_context(proxy=proxy, viewport=pages.PHONE, locale=locale))
        context.add_cookies(cookies)
        self.page = context.new_page()

    def open_application(self):
        query = {"client_id": "payroll", "redirect_uri": application.redirect_uri, "response_type": "code", "scope": "openid"}
        challenge = {"code_challenge": "c" * 43, "code_challenge_method": "S256"}
        return self.page.goto(f"{self.issuer}/authorize?{urlencode(query | challenge)}")

    def press(self, name, role="button", **fields):
        target = self.page.get_by_role(role, name=name, exact=True)
        self.assertTrue(target.count(), f"no {name!r} in: {self.page.inner_text('body')}")
        for field, text in fields.items():
            self.page.fill(f"[name={field}]", text)
        with self.page.expect_navigation():
            target.first.click()

    def sign_in(self, login="grace"):
        self.press("Sign in", login=login, password=PASSWORD)

    def assert_text(self, text):
        expect(self.page.locator("main")).to_contain_text(text)

    def assert_arrived(self):
        self.assertTrue(self.page.url.endswith("/arrived"), self.page.inner_text("body"))
        self.assertIn("code", application.answers.get_nowait()[1])

    def assert_accessible(self):
        self.page.evaluate(pages.AXE)
        self.assertEqual(self.page.evaluate(pages.FAULTS_BY_AXE), [])
        self.assertFalse(self.page.evaluate("document.documentElement.scrollWidth > innerWidth"))

    def confirm_authenticator(self):
        """Returns its secret."""
        self.assert_text("Scan this code")
        secret = self.page.inner_text("code.key").replace(" ", "")
        self.press("Continue", code=pages.code_of(secret))
        self.assert_text("Recovery codes")
        return secret

    def test_the_factor_is_asked_for_outside(self):
        self.office.set_policy(require="aal2")
        self.move(OFFICE)
        self.page.goto(f"{self.issuer}/factors")
        self.sign_in("tim")
        self.press("Add an authenticator app")
        secret = self.confirm_authenticator()
        recovery_code = self.page.locator(".codes li").first.inner_text()

        self.page.context.clear_cookies()
        self.open_application()
        self.sign_in("tim")
        self.page.check("[name=remember]")
        self.press("Sign in", code=pages.code_of(secret, ahead=1))
        self.assert_arrived()

        # The next morning, the remembered device and the password are enough in the office.
        self.page.context.clear_cookies(name=re.compile("^(?!.*-device-)"))
        self.open_application()
        self.sign_in("tim")
        self.assert_arrived()
        for address in INSIDE:
            self.move(address)
            self.open_application()
            self.assert_arrived()

        self.move(HOME_V6)
        self.open_application()
        self.sign_in("tim")
        self.assert_text("Code from your authenticator app")
        # The app's next code is half a minute away.
        self.page.get_by_text("Try another way", exact=True).click()
        self.press("Sign in", recovery_code=recovery_code)
        self.press("Continue", "link")
        self.assert_arrived()

    def begin_first_factor(self, login):
        self.office.set_policy(require="aal2")
        self.move(HOME)
        self.open_application()
        self.sign_in(login)
        self.assert_text("requires two-step verification")
        with self.page.expect_navigation():
            self.page.click("main a[href*=factors]")
        self.press("Add an authenticator app")
        expect(self.page.locator("code.key")).to_have_count(0)

    def test_a_first_factor_needs_the_email_code_outside(self):
        self.begin_first_factor("grace")
        self.assert_text("Code from the email")
        text = mailbox.mail("grace@example.com", "code").get_body(["plain"]).get_content()
        self.press("Continue", code=re.search(r"\b\d{3,4} ?\d{3,4}\b", text)[0])
        self.confirm_authenticator()

        self.open_application()
        self.assert_arrived()

    def test_a_user_without_email_adds_no_factor_outside(self):
        self.begin_first_factor("tim")
        self.assert_text("You cannot set this up from here.")

    def test_the_denial_shows_the_address_and_no_network(self):
        self.office.set_policy(require="deny")
        self.move(OFFICE_V6)
        self.open_application()
        self.sign_in()
        self.assert_arrived()

        for address, language in [(HOME, "en"), (HOME_V6, "de"), (HOME_V6, "ar")]:
            self.move(address, language)
            self.assertEqual(self.open_application().status, 403)
            self.assertEqual(self.page.get_attribute("html", "lang"), language)
            self.assert_text(address)
            self.assertNotIn("office", self.page.content())
            self.assert_accessible()

    def test_the_console_is_denied_outside_and_my_account_is_not(self):
        # The root user's API calls come from the proxy's address, which is in no network.
        root = self.office.api("GET", "/users/me")["id"]
        self.office.api("PUT", f"/groups/{self.office.group}/members/users/{root}")
        self.office.api("POST", "/roles", {"name": "helpdesk", "permissions": ["iam:users:read"]})
        self.office.api("PUT", "/users/tim/roles/helpdesk")
        self.office.set_policy(applications=[], administration=True, require="deny", except_groups=[self.office.group])
        users = f"{cluster.base}/console/{self.office.cluster.account}/users"

        self.move(OFFICE)
        self.page.goto(users)
        self.sign_in("tim")
        self.assert_text("grace")

        self.move(HOME_V6)
        self.assertEqual(self.page.goto(users).status, 403)
        self.assert_text(HOME_V6)
        self.assert_accessible()
        self.assertEqual(self.page.goto(f"{cluster.base}/me/{self.office.cluster.account}").status, 200)
