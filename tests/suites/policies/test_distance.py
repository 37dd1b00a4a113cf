"""Three nodes with round trips of 70, 100 and 150 ms. Clients reach each node at once, so they overtake replication."""

import http.client
import json
import os
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlencode, urlsplit

import forward_auth
import seed
from addresses import FORGED_HEADERS, HOME, OFFICE, OFFICE_RANGES, PROXY, add_addresses
from distant import DistantConclave
from load import bearer, json_of
from network import Network
from openid import FORM, Provider
from processes import until
from regions import FARTHEST, LEADER, LINKS

from cluster import CHEAP, wait_for_leases

NODES = range(3)
DENY_OUTSIDE = {"outside": ["office"], "require": "deny", "state": "enforced"}
ADMINISTRATION = DENY_OUTSIDE | {"applications": [], "administration": True}
# The nodes are in the office, so a write that was judged by the follower's address would pass.
RANGES = [*OFFICE_RANGES, "192.0.2.0/24", "127.0.1.0/24"]


def setUpModule():
    global network
    network = Network(len(NODES))
    add_addresses()


class DistanceTests:
    @classmethod
    def setUpClass(cls):
        work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        place = SimpleNamespace(binary=os.environ["BIN"], work=work, port=24000)
        cls.cluster = DistantConclave(place, network.machines, CONCLAVE_TRUSTED_PROXIES=PROXY, CONCLAVE_READ_LEASE=cls.lease, **CHEAP)
        cls.addClassCleanup(cls.cluster.kill_nodes)
        network.set_links(LINKS)
        cls.cluster.create()

    def setUp(self):
        self.cluster.move_leader(LEADER)
        self.account = seed.account(self.cluster.urls[LEADER])
        self.call(201, LEADER, "PUT", "/networks/office", {"ranges": RANGES})
        self.wait_for_leases()

    def wait_for_leases(self):
        if self.lease != "off":
            wait_for_leases(self.cluster.urls)

    def send(self, node, address, method, path, body, headers):
        host = urlsplit(self.cluster.urls[node]).netloc
        with closing(http.client.HTTPConnection(host, timeout=30, source_address=(address, 0))) as connection:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, json_of(response.read())

    def try_call(self, node, method, path, body=None, address=OFFICE, headers=None):
        """A request of the root user."""
        headers = bearer(self.account.root, content_type="application/json") | (headers or {})
        return self.send(node, address, method, self.account.base + path, body and json.dumps(body), headers)

    def call(self, status, *request, **options):
        actual, body = self.try_call(*request, **options)
        self.assertEqual(actual, status, f"{request} {options}: {body}")
        return body

    def test_an_acknowledged_policy_holds_on_all_nodes_at_once(self):
        url = self.cluster.urls[LEADER]
        at_home = {"x-forwarded-for": HOME}
        check = forward_auth.signed_in(url, self.account, **{"x-forwarded-for": OFFICE})
        self.call(200, LEADER, "PATCH", "/clients/wiki", {"proxy": {"sends_address": True}})
        provider = Provider(url, self.account, f"/oidc/{self.account.id}", headers=at_home)
        provider.sign_in()
        client = provider.client()

        def assert_access(token, is_allowed):
            """Sends all requests together, because one that waits would let its node catch up for the others."""
            form = urlencode(client | {"token": token})
            with ThreadPoolExecutor(3 * len(NODES)) as pool:
                checks = pool.map(lambda node: self.send(node, PROXY, "GET", check.path, None, check.headers | at_home)[0], NODES)
                tokens = pool.map(lambda node: self.send(node, OFFICE, "POST", f"{provider.path}/introspect", form, FORM)[1], NODES)
                reads = pool.map(lambda node: self.try_call(node, "GET", "/users", address=HOME)[0], NODES)
            self.assertEqual([*checks, *reads], [200 if is_allowed else 403] * 6)
            self.assertEqual([body["active"] for body in tokens], [is_allowed] * 3)

        policy = ADMINISTRATION | {"applications": "all"}
        policy_change = ("/access-policies/remote", policy | {"state": "report_only"}, policy)
        network_change = ("/networks/office", {"ranges": [*RANGES, HOME]}, {"ranges": RANGES})
        for node, (path, loose, tight) in [(LEADER, policy_change), (FARTHEST, policy_change), (LEADER, network_change)]:
            self.loosen(path, loose)
            token = provider.tokens(client)["access_token"]
            self.wait_for_leases()
            assert_access(token, True)

            self.call(200, node, "PUT", path, tight)
            assert_access(token, False)

    def loosen(self, path, body):
        until("the end of `revocation_pending`", lambda: self.try_call(LEADER, "PUT", path, body)[0] != 409)

    def test_a_write_through_a_follower_is_judged_by_the_clients_address(self):
        self.call(201, FARTHEST, "PUT", "/access-policies/remote", ADMINISTRATION)
        for node in NODES:
            write = (node, "POST", "/groups", {"name": f"Team {node}"})
            self.assertEqual(self.call(403, *write, address=HOME)["code"], "denied_by_policy")
            self.call(201, *write)

        write = (FARTHEST, "POST", "/groups", {"name": "Remote"})
        for headers in FORGED_HEADERS:
            self.call(403, *write, address=HOME, headers=headers)
        self.call(403, *write, address=OFFICE, headers={"X-Forwarded-For": HOME})
        self.call(403, *write, address=PROXY)
        self.call(403, *write, address=PROXY, headers={"X-Forwarded-For": HOME})
        self.call(201, *write, address=PROXY, headers={"X-Forwarded-For": OFFICE})

    def test_a_lockout_is_refused_and_the_node_command_recovers_from_a_move(self):
        enforce = (FARTHEST, "PUT", "/access-policies/remote", ADMINISTRATION)
        renumber = (FARTHEST, "PUT", "/networks/office", {"ranges": [HOME]})
        self.assertEqual(self.call(409, *enforce, address=HOME)["code"], "would_lock_out")
        self.call(201, *enforce)
        self.assertEqual(self.call(409, *renumber)["code"], "would_lock_out")

        # The office gets a new address.
        self.call(403, *renumber, address=HOME)
        self.cluster.operate(1, "account", "suspend-policies", self.account.id)
        for node in reversed(NODES):
            self.assertEqual(self.call(200, node, "GET", "/access-policies/remote", address=HOME)["state"], "report_only")
        self.assertEqual(len(self.call(200, LEADER, "GET", "/audit?action=access-policy.suspend")["items"]), 1)

        self.call(200, *renumber, address=HOME)
        self.call(200, *enforce, address=HOME)
        self.call(403, LEADER, "GET", "/users")

    def test_spraying_over_all_nodes_and_two_leaders_raises_one_alert(self):
        def guess(number):
            body = json.dumps({"login": f"user-{number}", "password": "Winter2027"})
            return self.send(number % 3, HOME, "POST", f"{self.account.base}/sign-in", body, {"content-type": "application/json"})[0]

        def spray(numbers):
            with ThreadPoolExecutor(len(NODES)) as pool:
                self.assertEqual(set(pool.map(guess, numbers)), {401})

        for number in range(18):
            self.call(201, LEADER, "POST", "/users", {"name": f"user-{number}", "password": seed.PASSWORD})

        # No node and no leader sees the 10 users that raise an alert.
        spray(range(9))
        self.assertEqual(self.call(200, FARTHEST, "GET", "/alerts")["items"], [])
        self.cluster.move_leader(1)
        spray(range(9, 18))

        for node in NODES:
            (alert,) = self.call(200, node, "GET", "/alerts")["items"]
            self.assertEqual((alert["kind"], alert["address"], alert["attempts"]), ("password_spraying", HOME, 18))
        self.assertEqual(len(self.call(200, FARTHEST, "GET", "/audit?action=alert.password_spraying")["items"]), 1)


class WithLeases(DistanceTests, unittest.TestCase):
    lease = "1s"


class WithoutLeases(DistanceTests, unittest.TestCase):
    lease = "off"
