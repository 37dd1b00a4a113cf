"""An employee and a team lead without any permission use Chromium on their phones."""

import subprocess
import time
import unittest
from datetime import datetime
from urllib.parse import urlencode

import pages
import servers
from firm import DAY_S, HOUR_S, REASON, Firm
from playwright.sync_api import expect, sync_playwright
from tenant import PASSWORD
from wire import wait_for

from cluster import Cluster

LDAP_PORT = servers.PORT + 7
LDAP_URL = f"ldap://127.0.0.1:{LDAP_PORT}"
BASE = "dc=example,dc=com"


def setUpModule():
    global cluster, chromium
    cluster = unittest.enterModuleContext(Cluster())
    chromium = pages.chromium(unittest.enterModuleContext(sync_playwright()), cluster, "chromium-headless-shell")


def press(page, name, role="button"):
    """First checks that the page is accessible, and fits the screen."""
    page.evaluate(pages.AXE)
    faults = page.evaluate(pages.FAULTS_BY_AXE)
    assert not faults, (page.url, faults)
    assert page.evaluate("document.documentElement.scrollWidth") <= pages.PHONE["width"], f"{page.url} is too wide"

    target = page.get_by_role(role, name=name, exact=role == "button")
    assert target.count(), f"no {name!r} in: {page.inner_text('body')}"
    with page.expect_navigation():
        target.first.click()


def assert_text(page, *texts):
    for text in texts:
        expect(page.locator("main")).to_contain_text(text)


class Pages(unittest.TestCase):
    def setUp(self):
        self.firm = Firm(cluster.nodes)
        self.root = self.firm.root
        self.my_account = f"{cluster.base}/me/{self.root.id}"

    def sign_in(self, login, url):
        page = self.enterContext(chromium.new_context(viewport=pages.PHONE, locale="en-GB", reduced_motion="reduce")).new_page()
        page.goto(url)
        page.fill("[name=login]", login)
        page.fill("[name=password]", PASSWORD)
        press(page, "Sign in")
        return page

    def test_a_request_from_a_denial_page_is_approved(self):
        application = pages.Application()
        self.root.call("PATCH", "clients/app", {"redirect_uris": [application.redirect_uri]})
        query = {"client_id": "app", "redirect_uri": application.redirect_uri, "response_type": "code", "scope": "openid"}
        challenge = {"code_challenge": "c" * 43, "code_challenge_method": "S256"}
        entrance = f"{cluster.base}/oidc/{self.root.id}/authorize?{urlencode(query | challenge)}"

        amara = self.sign_in("amara", entrance)
        press(amara, "Request access", "link")
        assert_text(amara, "Ops", "Pager")
        press(amara, "Request access", "link")
        amara.get_by_label("Reason").fill(REASON)
        amara.get_by_label("Duration").select_option(str(DAY_S))
        press(amara, "Send request")
        assert_text(amara, "Pending")
        self.assertEqual(amara.goto(entrance).status, 403)

        lena = self.sign_in("lena", self.my_account)
        press(lena, "Approvals", "link")
        press(lena, "Details", "link")
        assert_text(lena, "amara", REASON, "Pager")
        lena.get_by_label("Duration").select_option(str(HOUR_S))
        press(lena, "Approve")
        [request] = self.root.list_all("access-requests")
        granted = datetime.fromisoformat(request["expires_at"]) - datetime.fromisoformat(request["decided_at"])
        self.assertEqual((request["decided_by"]["login"], round(granted.total_seconds())), ("lena", HOUR_S))

        amara.goto(entrance)
        self.assertIn("code", application.answers.get_nowait()[1])
        amara.goto(f"{self.my_account}/requests")
        press(amara, "End access: Ops")
        self.assertEqual(amara.goto(entrance).status, 403)

    def connect_directory(self):
        servers.start("slapd", LDAP_PORT, "/usr/sbin/slapd", "-d", 0, "-f", servers.WORK / "slapd.conf", "-h", LDAP_URL)
        source = {"id": "corp", "name": "Corp", "kind": "ldap", "preset": "openldap", "create": True, "urls": [LDAP_URL]}
        source |= {"users_base": f"ou=people,{BASE}", "groups_base": f"ou=groups,{BASE}"}
        source |= {"bind_dn": f"cn=conclave,{BASE}", "bind_password": "change-me"}
        self.root.call("POST", "identity-providers", source | {"ca_certificates": [(servers.WORK / "ca.pem").read_text()]})
        self.sync_directory()

    def sync_directory(self):
        self.root.call("POST", "identity-providers/corp/sync")
        self.firm.wait_for_state("identity-providers/corp/sync", "done")

    def test_a_team_lead_reviews_a_group_of_openldap(self):
        self.connect_directory()
        self.root.call("PATCH", "roles/lead", {"manages": {"groups": [self.root.call("GET", "groups/Finance")["id"]]}})
        self.root.call("PATCH", "clients/app", {"access": {"groups": ["Finance", "Ops"]}})
        self.root.create_users(["outsider"], "Ops")
        review = self.firm.start_review(time.time() + DAY_S)

        lena = self.sign_in("lena", self.my_account)
        press(lena, "Reviews", "link")
        press(lena, "Q1", "link")
        assert_text(lena, "0 of 50 done", "Finance › Pager")
        self.assertNotIn("outsider", lena.content().lower())

        lena.get_by_role("checkbox", name="staff17").check()
        press(lena, "Remove")
        assert_text(lena, "Remove this access?", "Removal pending")
        with self.subTest("all these users have the same display name"):
            assert_text(lena, "staff17")
        press(lena, "Remove (1)")
        press(lena, "Select all", "link")
        press(lena, "Keep")

        states = {f"staff{number}": "kept" for number in range(1, 51)} | {"outsider": "open"}
        self.assertEqual(self.firm.read_item_states(review), states | {"staff17": "removal_pending"})
        self.assertIn("staff17", self.firm.list_members("Finance"))

        change = f"dn: cn=Finance,ou=groups,{BASE}\nchangetype: modify\ndelete: member\nmember: uid=staff17,ou=people,{BASE}\n"
        subprocess.check_output(["ldapmodify", "-x", "-H", LDAP_URL, "-D", f"cn=admin,{BASE}", "-w", "admin"], input=change, text=True)
        self.sync_directory()
        wait_for("the removal", lambda: self.firm.read_item_states(review), states | {"staff17": "removed"})

        deciders = [item["decided_by"]["login"] for item in self.root.list_all(f"{review}/items") if "decided_by" in item]
        self.assertEqual(deciders, ["lena"] * 50)
