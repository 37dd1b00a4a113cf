"""Three nodes with read leases and round trips of 70, 100 and 150 ms. Clients reach each node at once, so they overtake replication."""

import base64
import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from urllib.parse import urlencode

import browser
import factors
from distant import DistantConclave
from firm import HOUR_S, Firm, request_access, send_to
from network import Network
from regions import LEADER, LINKS
from servers import PORT, WORK
from wire import Request, send

from cluster import LEASES, wait_for_leases


def setUpModule():
    global network, cluster
    network = Network(3)
    cluster = DistantConclave(SimpleNamespace(binary=os.environ["BIN"], work=WORK, port=PORT), network.machines, **LEASES)
    unittest.addModuleCleanup(cluster.kill_nodes)
    network.set_links(LINKS)
    cluster.create()
    cluster.move_leader(LEADER)


class WithLeases(unittest.TestCase):
    def setUp(self):
        self.firm = Firm([cluster.urls[LEADER]])
        self.root = self.firm.root
        self.root.call("POST", "roles", {"name": "deployer", "permissions": ["deploy:prod"]})
        self.root.call("POST", "bindings", {"principal": "groups/Ops", "role": "deployer", "on": "*"})

    def assert_access(self, tokens, is_allowed):
        """Sends all requests together, because one that waits would let its node catch up for the others."""

        def check(url):
            return send_to(url, self.firm.amara, "GET", "check", permission="deploy:prod").body["allowed"]

        def introspect(url, token):
            form = urlencode(self.firm.client_credentials | {"token": token}).encode()
            return send(url, Request("POST", f"/oidc/{self.root.id}/introspect", form, headers=browser.FORM)).body["active"]

        with ThreadPoolExecutor(6) as pool:
            verdicts = [pool.submit(check, url) for url in cluster.urls]
            verdicts += [pool.submit(introspect, url, token) for url in cluster.urls for token in tokens]
        self.assertEqual([verdict.result() for verdict in verdicts], [is_allowed] * len(verdicts))

    def assert_ends_access(self, *request, tokens=()):
        wait_for_leases(cluster.urls)
        self.assert_access(tokens, True)

        response = send_to(*request)
        self.assertTrue(response.is_success, response)
        self.assert_access(tokens, False)

    def test_a_cancellation_holds_on_all_nodes_at_once(self):
        for url in cluster.urls:
            request = request_access(self.firm.amara)
            self.root.call("POST", f"{request}/approve")
            token = browser.sign_in(self.root, self.firm.client, "amara")["access_token"]
            self.assert_ends_access(url, self.firm.amara, "POST", f"{request}/cancel", tokens=[token])

    def test_the_end_of_an_activation_holds_on_all_nodes_at_once(self):
        amara = self.firm.amara
        self.root.call("PATCH", "groups/Ops", {"requests": {"eligible": ["Staff"], "approval": False, "max_duration_s": HOUR_S}})
        factor = amara.call("POST", "users/me/factors/totp")
        phone = factors.Person(cluster.account, 0)
        phone.secret = base64.b32decode(factor["secret"].replace(" ", ""))
        amara.call("POST", f"users/me/factors/{factor['id']}/confirm", {"code": phone.code()})

        leader = cluster.urls[LEADER]
        self.assert_ends_access(leader, amara, "POST", f"{request_access(amara)}/cancel")
        request_access(amara)
        self.assert_ends_access(leader, self.root, "DELETE", "groups/Staff/members/users/amara")
