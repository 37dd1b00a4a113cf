"""Access ends when a page says so. People use Chromium, and the application is Apache with mod_auth_openidc and back-channel logout."""

import unittest

import apache_client
import pages
from playwright.sync_api import expect, sync_playwright
from tenant import PASSWORD, Tenant
from wire import wait_for

from cluster import Cluster


def setUpModule():
    global cluster, chromium, site
    cluster = unittest.enterModuleContext(Cluster(CONCLAVE_OUTBOUND_ALLOW="localhost,127.0.0.1"))
    # It admits whoever has `writer` in the claim `roles` at the sign-in.
    site = unittest.enterModuleContext(apache_client.serving(cluster))
    chromium = pages.chromium(unittest.enterModuleContext(sync_playwright()), cluster, "chromium-headless-shell")
    call("POST", "roles", {"name": "writer"})


def call(method, path, body=None):
    return cluster.ask(method, f"/v1/accounts/{cluster.account}/{path}", body)


def press(page, name, role="button"):
    page.evaluate(pages.AXE)
    faults = page.evaluate(pages.FAULTS_BY_AXE)
    assert not faults, (page.url, faults)

    target = page.get_by_role(role, name=name)
    assert target.count(), f"no {name!r} in: {page.inner_text('body')}"
    with page.expect_navigation():
        target.first.click()


def assert_text(page, *texts):
    for text in texts:
        expect(page.locator("body")).to_contain_text(text)


def is_signed_in_at_site(page):
    """By the session that Apache keeps itself."""
    return page.request.get(f"{site}/private", max_redirects=0, ignore_https_errors=True).status == 200


def add_app(page):
    """Returns its secret, and the recovery codes."""
    page.goto(f"{cluster.issuer}/factors")
    press(page, "Add an authenticator app")
    secret = page.inner_text("code.key").replace(" ", "")
    page.fill("[name=code]", pages.code_of(secret))
    press(page, "Continue")
    return secret, page.locator(".codes li").all_inner_texts()


class Story(unittest.TestCase):
    def sign_in(self, login, url, password=PASSWORD):
        page = self.enterContext(chromium.new_context(viewport=pages.DESK, locale="en-GB", reduced_motion="reduce")).new_page()
        page.goto(url)
        page.fill("[name=login]", login)
        page.fill("[name=password]", password)
        press(page, "Sign in")
        return page

    def open_console(self, path):
        return self.sign_in("root@dev.conclave.internal", f"{cluster.base}/console/{cluster.account}/{path}", cluster.password)


class JustInTime(Story):
    def test_a_password_alone_activates_nothing_and_the_application_hears_of_the_end(self):
        call("POST", "groups", {"name": "Responders"})
        prod = call("POST", "groups", {"name": "Prod"})["id"]
        call("POST", "bindings", {"principal": f"groups/{prod}", "role": "writer", "on": "*"})
        call("PATCH", "groups/Prod", {"requests": {"eligible": ["Responders"], "max_duration_s": 3600}})
        cluster.user("rita", PASSWORD, groups=["Responders"])

        root = self.open_console(f"groups/{prod}/requests")
        root.get_by_label("Require approval").uncheck()
        press(root, "Save changes")
        self.assertTrue(call("GET", "groups/Prod")["requests"]["strict_mfa"])

        offer = f"{cluster.base}/me/{cluster.account}/requests/{prod}"
        rita = self.sign_in("rita", offer)
        add_app(rita)
        rita.goto(offer)
        rita.get_by_label("Reason").fill("Incident")
        press(rita, "Activate")
        assert_text(rita, "An administrator must first confirm")

        root.reload()
        assert_text(root, "MFA was set up with only a password")
        press(root, "rita", "link")
        press(root, "Confirm credentials")
        press(rita, "Activate")
        rita.goto(f"{site}/private")
        assert_text(rita, "OIDC_CLAIM_roles=writer")
        self.assertTrue(is_signed_in_at_site(rita))

        rita.goto(f"{cluster.base}/me/{cluster.account}/requests")
        press(rita, "End access")
        wait_for("the logout token", lambda: is_signed_in_at_site(rita), False)
        self.assertEqual(rita.goto(f"{site}/private").status, 401)


class Evidence(Story):
    def test_a_shorter_retention_waits_and_is_shown_to_the_other_administrators(self):
        tenant = Tenant(cluster.nodes)
        tenant.call("POST", "roles", {"name": "settings", "permissions": ["iam:settings:*"]})
        tenant.create_user_with_password("mallory", roles=["settings"])
        console = f"{cluster.base}/console/{tenant.id}"

        mallory = self.sign_in("mallory", f"{console}/settings?tab=advanced")
        mallory.get_by_label("Keep changes and sign-ins for").fill("1")
        with mallory.expect_navigation():
            mallory.get_by_label("Keep changes and sign-ins for").press("Enter")
        assert_text(mallory, "is pending", "keeps 400 days")
        expect(mallory.get_by_role("button", name="Confirm", exact=True)).to_have_count(0)

        root = self.sign_in(tenant.root["email"], console)
        assert_text(root, "A shorter retention of the audit log is pending")
        root.goto(f"{console}/settings?tab=advanced")
        press(root, "Keep the records")
        settings = tenant.call("GET", "settings")
        self.assertEqual((settings["retention"]["acts_for_s"], settings.get("pending_retention")), (400 * 86_400, None))
