"""Access ends when a page says so. People use Chromium, and the application is Apache with mod_auth_openidc and back-channel logout."""

import base64
import json
import time
import unittest
from datetime import UTC, datetime

import apache_client
import pages
import servers
from playwright.sync_api import expect, sync_playwright
from tenant import PASSWORD, Tenant
from wire import wait_for

from cluster import Cluster

LDAP_PORT = servers.PORT + 7
LDAP_URL = f"ldap://127.0.0.1:{LDAP_PORT}"
BASE = "dc=example,dc=com"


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

    exact = page.get_by_role(role, name=name, exact=True)
    target = exact if exact.count() else page.get_by_role(role, name=name)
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


def enter_password(page, login, password=PASSWORD):
    page.fill("[name=login]", login)
    page.fill("[name=password]", password)
    press(page, "Sign in")


class Story(unittest.TestCase):
    def sign_in(self, login, url, password=PASSWORD):
        page = self.enterContext(chromium.new_context(viewport=pages.DESK, locale="en-GB", reduced_motion="reduce")).new_page()
        page.set_default_timeout(15_000)
        page.goto(url)
        enter_password(page, login, password)
        return page

    def open_console(self, path):
        return self.sign_in("root@dev.conclave.internal", f"{cluster.base}/console/{cluster.account}/{path}", cluster.password)


class LostPhone(Story):
    def test_the_steps_of_the_manual_sign_the_phone_out_of_the_application(self):
        cluster.user("lou", PASSWORD, roles=["writer"])
        phone = self.sign_in("lou", f"{site}/private")
        _, codes = add_app(phone)
        self.assertTrue(is_signed_in_at_site(phone))

        laptop = self.sign_in("lou", f"{cluster.issuer}/factors")
        laptop.get_by_text("Try another way", exact=True).click()
        laptop.fill("[name=recovery_code]", codes[0])
        press(laptop, "Sign in")
        press(laptop, "Continue", "link")
        add_app(laptop)
        laptop.goto(f"{cluster.issuer}/factors")
        press(laptop, "Remove: Authenticator app")
        expect(laptop.get_by_label("Sign out everywhere else")).to_be_checked()
        press(laptop, "Remove")

        wait_for("the logout token", lambda: is_signed_in_at_site(phone), False)
        phone.goto(f"{site}/private")
        expect(phone.locator("[name=password]")).to_be_visible()
        laptop.goto(f"{site}/private")
        assert_text(laptop, "REMOTE_USER=lou")


class EnforcedSso(Story):
    def test_a_user_who_has_never_visited_the_provider_is_bound(self):
        acme = cluster.another("it@acme.example", PASSWORD)
        client = acme.client(redirect_uris=[f"{cluster.issuer}/providers/acme/callback"])
        acme.user("ana", "her password at Acme", email="ana@acme.example")
        acme.ask("POST", f"/v1/accounts/{acme.account}/users/ana/email/verify", {"email": "ana@acme.example"})
        provider = {"id": "acme", "name": "Acme", "kind": "oidc", "issuer": acme.issuer, "domains": ["acme.example"]}
        call("POST", "identity-providers", provider | {"client_id": client["id"], "client_secret": client["client_secret"]})
        self.addCleanup(call, "DELETE", "identity-providers/acme")
        cluster.user("ana", PASSWORD, email="ana@acme.example", roles=["writer"])
        before = self.sign_in("ana", f"{site}/private")
        self.assertTrue(is_signed_in_at_site(before))

        root = self.open_console("identity-providers/acme/edit")
        root.get_by_label("Enforce SSO", exact=True).check()
        press(root, "Save changes")
        assert_text(root, "Not linked yet", "ana@acme.example")

        ana = self.sign_in("ana", f"{site}/private")
        self.assertFalse(is_signed_in_at_site(ana))
        enter_password(ana, "ana@acme.example")
        self.assertTrue(ana.url.startswith(acme.issuer), ana.url)
        enter_password(ana, "ana", "her password at Acme")
        assert_text(ana, "REMOTE_USER=ana")


class KeycloakImport(Story):
    def test_a_user_of_ldap_whom_keycloak_has_not_copied_needs_her_authenticator_app(self):
        servers.start("slapd", LDAP_PORT, "/usr/sbin/slapd", "-d", 0, "-f", servers.WORK / "stories/slapd.conf", "-h", LDAP_URL)
        source = {"id": "corp", "name": "Corp", "kind": "ldap", "preset": "openldap", "create": True, "urls": [LDAP_URL]}
        source |= {"users_base": f"ou=people,{BASE}", "bind_dn": f"cn=conclave,{BASE}", "bind_password": "change-me"}
        seed = "12345678901234567890"
        app = {"type": "otp", "secretData": json.dumps({"value": seed})}
        app["credentialData"] = json.dumps({"algorithm": "HmacSHA1", "digits": 6, "period": 30})
        files = {
            "live-realm.json": {"realm": "live", "enabled": True},
            "live-federated-users-0.json": {"realm": "live", "federatedUsers": [{"id": "f:ldap:kim", "credentials": [app]}]},
        }

        root = self.open_console("imports")
        uploads = [{"name": name, "mimeType": "application/json", "buffer": json.dumps(file).encode()} for name, file in files.items()]
        root.set_input_files("#file", uploads)
        press(root, "Import now")
        wait_for("the import", lambda: call("GET", "imports")["items"][0]["state"], "finished")
        call("POST", "identity-providers", source | {"ca_certificates": [(servers.WORK / "stories/ca.pem").read_text()]})
        self.addCleanup(call, "DELETE", "identity-providers/corp")
        call("POST", "identity-providers/corp/sync")
        wait_for("the sync", lambda: call("GET", "identity-providers/corp/sync")["state"], "done")
        call("PUT", "users/kim/roles/writer")

        kim = self.sign_in("kim", f"{site}/private", "change-me")
        self.assertFalse(is_signed_in_at_site(kim))
        kim.fill("[name=code]", pages.code_of(base64.b32encode(seed.encode()).decode()))
        press(kim, "Sign in")
        assert_text(kim, "Recovery codes")
        press(kim, "Continue", "link")
        assert_text(kim, "REMOTE_USER=kim")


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
        assert_text(root, "Gains the right to activate")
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
    def test_a_review_shows_who_has_kept_the_application_through_an_inner_group(self):
        for name in ("Treasury", "Interns"):
            call("POST", "groups", {"name": name})
        call("PUT", "groups/Treasury/members/groups/Interns")
        cluster.user("lea", PASSWORD, groups=["Treasury"], roles=["writer"])
        [application] = (client["id"] for client in call("GET", "clients")["items"] if client.get("backchannel_logout_uri"))
        call("PATCH", f"clients/{application}", {"access": {"groups": ["Treasury"]}})
        self.addCleanup(call, "PATCH", f"clients/{application}", {"access": None})
        lea = self.sign_in("lea", f"{site}/private")

        due_at = datetime.fromtimestamp(time.time() + 86_400, UTC).isoformat()
        review = "access-reviews/" + call("POST", "access-reviews", {"name": "Q1", "applications": [application], "due_at": due_at})["id"]
        wait_for("the items", lambda: call("GET", review)["state"], "open")
        call("PUT", "groups/Interns/members/users/lea")
        call("DELETE", "groups/Treasury/members/users/lea")

        root = self.open_console(review)
        root.goto(f"{root.url}/close")
        press(root, "Close review")
        wait_for("the close", lambda: call("GET", review)["state"], "closed")
        root.reload()
        assert_text(root, "Had other access", "Granted during the review")
        self.assertTrue(is_signed_in_at_site(lea))

        call("DELETE", "groups/Interns/members/users/lea")
        wait_for("the logout token", lambda: is_signed_in_at_site(lea), False)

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
