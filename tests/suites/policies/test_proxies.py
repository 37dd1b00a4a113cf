"""Forward auth with the console's recipes. Each proxy calls the nodes through their load balancer."""

import threading
import unittest
from http.server import ThreadingHTTPServer

import forward_auth
from addresses import (
    FORGED_HEADERS,
    HOME,
    HOME_V6,
    INSIDE,
    OFFICE,
    OFFICE_V6,
    OUTSIDE,
    PROXY,
)
from browser import PASSWORD
from laptop import Laptop, assert_denied
from office import Office, ProxiedCluster


class Echo(forward_auth.Echo):
    # Closes each connection itself. Otherwise HAProxy resets them, which fills the log.
    protocol_version = "HTTP/1.0"


def setUpModule():
    global cluster, application
    cluster = unittest.enterModuleContext(ProxiedCluster())
    application = ThreadingHTTPServer(("127.0.0.1", cluster.port + 1), Echo)
    threading.Thread(target=application.serve_forever, daemon=True).start()


class ProxyTests:
    @classmethod
    def setUpClass(cls):
        cls.name = cls.__name__.lower()
        scheme, _ = forward_auth.PROXIES[cls.name]
        port = cluster.port + 2 + list(forward_auth.PROXIES).index(cls.name)
        cls.origin = f"{scheme}://127.0.0.1:{port}"
        cls.office = Office(cluster)
        tenant = cls.office.cluster
        tenant.client(id=cls.name, proxy={"origins": [cls.origin], "public_paths": ["/public"]}, access={"everyone": True})

        administrator = forward_auth.Browser(tenant, cls.office.root_email, PASSWORD)
        recipe = forward_auth.read_recipe(tenant, administrator, cls.name, application.server_port)
        setup = forward_auth.Setup(tenant, cluster.folder / cls.name, port, recipe, host="[::]")
        setup.folder.mkdir()
        cls.enterClassContext(forward_auth.running(setup, cls.configure(setup), cls.origin))

    @classmethod
    def configure(cls, setup):
        return forward_auth.PROXIES[cls.name][1](setup)

    def setUp(self):
        self.set_sends_address(True)
        self.office.set_policy(require="deny")

    def set_sends_address(self, is_enabled):
        self.office.api("PATCH", f"/clients/{self.name}", {"proxy": {"sends_address": is_enabled}})

    def sign_in(self, address):
        laptop = Laptop(self.office.cluster, address)
        page = laptop.visit(self.origin)
        self.assertIn('"remote-user": "grace"', page.text, str(page))
        return laptop

    def assert_status(self, laptop, status):
        page = laptop.call(self.origin)
        self.assertEqual(page.status, status, f"from {laptop.address} with {laptop.headers}: {page}")

    def test_moving_within_a_network_changes_nothing(self):
        laptop = self.sign_in(OFFICE_V6)
        for address in INSIDE:
            self.assert_status(laptop.move(address), 200)

    def test_the_recipe_overwrites_the_visitors_header(self):
        # A proxy that appended to it would make the address unknown.
        self.assert_status(self.sign_in(OFFICE).move(OFFICE, {"X-Forwarded-For": HOME}), 200)

    def test_requests_are_denied_outside_and_the_session_stays(self):
        laptop = self.sign_in(OFFICE)
        for address in OUTSIDE:
            for headers in [{}, *FORGED_HEADERS]:
                self.assert_status(laptop.move(address, headers), 403)
            assert_denied(laptop.move(address).visit(self.origin), address)
            self.assertEqual(laptop.call(f"{self.origin}/public").status, 200)

        self.assert_status(laptop.move(PROXY), 403)
        self.assert_status(laptop.move(OFFICE), 200)

    def test_without_sends_address_only_the_sign_in_counts(self):
        self.set_sends_address(False)
        self.assert_status(self.sign_in(OFFICE).move(HOME), 200)

        laptop = Laptop(self.office.cluster, HOME)
        for headers in FORGED_HEADERS:
            assert_denied(laptop.move(HOME, headers).visit(self.origin), HOME)

    def test_a_password_is_not_enough_outside(self):
        self.office.loosen_policy(require="aal2")
        laptop = self.sign_in(OFFICE).move(HOME_V6)

        self.assert_status(laptop, 401)
        self.assertIn("requires two-step verification", laptop.visit(self.origin).text)

    def test_enforcing_ends_the_sessions_from_outside_for_good(self):
        self.office.loosen_policy(require="deny", state="report_only")
        inside = self.sign_in(OFFICE)
        outside = self.sign_in(HOME_V6)

        self.office.set_policy(require="deny")
        self.assert_status(outside, 401)
        self.assert_status(inside, 200)

        self.office.loosen_policy(require="deny", state="report_only")
        self.assert_status(outside, 401)


class Nginx(ProxyTests, unittest.TestCase):
    pass


class Caddy(ProxyTests, unittest.TestCase):
    pass


class Traefik(ProxyTests, unittest.TestCase):
    pass


class HAProxy(ProxyTests, unittest.TestCase):
    pass


class Sidecar(ProxyTests, unittest.TestCase):
    """nginx behind a load balancer, with the two directives that the reference adds."""

    @classmethod
    def configure(cls, setup):
        setup.shown[0] = f"set_real_ip_from {PROXY}; real_ip_header X-Forwarded-For;\n{setup.shown[0]}"
        return super().configure(setup)
