"""Unpatched SAML, LDAP and OIDC applications under a policy."""

import copy
import json
import subprocess
import time
import unittest
from urllib.parse import urlsplit

import apache_client
import test_pysaml2
from addresses import FORGED_HEADERS, HOME, INSIDE, OFFICE, OFFICE_V6, OUTSIDE, PROXY
from browser import PASSWORD, Request
from forward_auth import is_ready
from laptop import Laptop, assert_denied
from office import Office, ProxiedCluster, wait_until
from saml2.response import StatusError

SUCCESS = 0
INVALID_CREDENTIALS = 49


def setUpModule():
    global cluster
    cluster = unittest.enterModuleContext(ProxiedCluster())


class Saml(unittest.TestCase):
    def setUp(self):
        self.office = test_pysaml2.company = Office(cluster)
        self.application = test_pysaml2.Application("tile", idp_initiated=True)
        self.laptop = Laptop(self.office.cluster, OFFICE)

    def test_no_assertion_is_issued_outside(self):
        application = self.application
        self.office.set_policy(require="deny")
        application.sign_in(self.laptop)

        for address in OUTSIDE:
            self.laptop.move(address, {"X-Forwarded-For": OFFICE})
            for request in (application.request(), Request(f"{application.idp}/start")):
                assert_denied(application.open(self.laptop, request), address)
                self.assertIsNone(application.received)
        with self.assertRaises(StatusError), self.assertLogs():
            application.sign_in(self.laptop, is_passive="true")

        application.sign_in(self.laptop.move(OFFICE_V6))
        self.assertEqual(self.laptop.sign_ins, 1)

    def test_the_session_ends_with_the_maximum_age(self):
        self.office.set_policy(max_age_s=600)
        begun = int(time.time())
        inside = self.application.sign_in(self.laptop).session_not_on_or_after
        signed_in = time.time()
        outside = self.application.sign_in(self.laptop.move(HOME)).session_not_on_or_after

        self.assertTrue(begun <= outside - 600 <= signed_in, f"it ends after {outside - begun} s")
        self.assertGreater(inside, begun + 3000)


class Ldap(unittest.TestCase):
    def setUp(self):
        self.office = Office(cluster)
        self.client = self.office.cluster.client(id="mail", ldap={}, access={"everyone": True})
        self.grace = copy.copy(self.office.cluster)
        self.grace.token = self.office.api("POST", "/sign-in", {"login": "grace", "password": PASSWORD})["access_token"]

    def create_app_password(self):
        return self.grace.ask("POST", f"{self.office.path}/users/me/app-passwords", {"client": "mail", "label": "Phone"})["password"]

    def assert_result(self, code, password, name="uid=grace,ou=people"):
        base = self.client["ldap"]["base_dn"]
        for node in cluster.nodes:
            url = f"ldap://127.0.0.1:{urlsplit(node).port + 2000}"
            # The peer is in the office, and is no trusted proxy.
            command = ["ldapsearch", "-x", "-H", url, "-o", f"SOCKET_BIND_ADDRESSES={OFFICE}", "-D", f"{name},{base}", "-w", password]
            done = subprocess.run([*command, "-b", base, "uid=grace"], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, code, done.stderr)

    def test_app_passwords_do_not_bypass_a_policy(self):
        app_password = self.create_app_password()
        for policy, code in [
            ({"require": "deny", "state": "report_only"}, SUCCESS),
            ({"require": "deny"}, INVALID_CREDENTIALS),
            ({"require": "deny", "except_groups": [self.office.group]}, SUCCESS),
            ({"require": "aal2"}, INVALID_CREDENTIALS),
            ({"max_age_s": 300}, SUCCESS),
        ]:
            with self.subTest(**policy):
                self.office.loosen_policy(**policy)
                self.assert_result(code, PASSWORD)
                self.assert_result(code, app_password)
                self.assert_result(SUCCESS, self.client["client_secret"], "cn=reader")


class Machines(unittest.TestCase):
    def test_client_credentials_fail_outside(self):
        office = Office(cluster)
        office.api("POST", "/service-accounts", {"name": "robot"})
        client = office.cluster.client(service_account="robot")
        form = {"grant_type": "client_credentials", "client_id": client["id"], "client_secret": client["client_secret"]}
        office.set_policy(require="deny")

        def find_error(base, address, headers=None):
            machine = Laptop(office.cluster, address).move(address, headers)
            return json.loads(machine.call(f"{base}/oidc/{office.cluster.account}/token", form).text).get("error")

        for address in INSIDE:
            self.assertIsNone(find_error(cluster.base, address))
        self.assertIsNone(find_error(cluster.nodes[0], OFFICE))
        for address in [*OUTSIDE, PROXY]:
            self.assertEqual(find_error(cluster.base, address), "unauthorized_client", address)

        # The last is a proxy in the office that the nodes do not trust.
        for base, address in [(cluster.base, HOME), (cluster.nodes[0], HOME), (cluster.nodes[0], OFFICE)]:
            for headers in FORGED_HEADERS:
                self.assertEqual(find_error(base, address, headers), "unauthorized_client", (base, address, headers))


class Apache(unittest.TestCase):
    def setUp(self):
        self.office = Office(cluster)
        self.office.api("POST", "/roles", {"name": "writer"})
        for user in ("grace", "tim"):
            self.office.api("PUT", f"/users/{user}/roles/writer")

        site = self.enterContext(apache_client.serving(self.office.cluster))
        self.url = f"{site}/private"
        wait_until(lambda: is_ready(site), "Apache is ready")

    def is_signed_in(self, laptop):
        return "REMOTE_USER=" in laptop.call(self.url).text

    def test_a_policy_signs_out_by_the_back_channel(self):
        inside = Laptop(self.office.cluster, OFFICE)
        outside = Laptop(self.office.cluster, HOME, "tim")
        self.office.set_policy(require="deny", state="report_only")
        for laptop in (inside, outside):
            laptop.visit(self.url)
            self.assertTrue(self.is_signed_in(laptop))
        wait_until(lambda: self.office.api("GET", "/access-policies/remote/report")["users"] == 1, "the report has a user")

        self.office.set_policy(require="deny")
        wait_until(lambda: not self.is_signed_in(outside), "the enforced policy ends the session")
        assert_denied(outside.visit(self.url), HOME)
        self.assertTrue(self.is_signed_in(inside.move(HOME)), "an application's own session outlasts a move")

        # Apache redeems the code from another address than the browser's.
        outside.move(INSIDE[1]).visit(self.url)
        self.assertTrue(self.is_signed_in(outside))

        self.office.api("PUT", "/networks/office", {"ranges": [INSIDE[1]]})
        wait_until(lambda: not self.is_signed_in(inside), "the smaller network ends the session")
        self.assertTrue(self.is_signed_in(outside))
