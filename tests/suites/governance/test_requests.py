"""Who hears of a request, and what the application gets."""

import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from firm import REASON, request_access, send_to
from proxy import hold_response, once, throttle
from stage import StagedTest
from wire import PATIENCE_S, wait_for


class Decisions(StagedTest):
    def test_managers_hear_of_a_request_and_the_requester_of_the_result(self):
        firm = self.firm
        request = request_access(firm.amara)
        for text in self.expect_emails("request for access to “Ops”", "lena", "omar"):
            self.assertIn(f"/me/{self.root.id}/approvals/{request.partition('/')[2]}", text)
            self.assertIn(f"Reason: {REASON}", text)

        firm.lena.call("POST", f"{request}/approve")
        self.expect_emails("was approved", "amara")
        firm.amara.call("POST", f"{request}/cancel")
        self.expect_emails("")

        own = request_access(firm.lena)
        self.expect_emails("a new request", "omar")
        self.assertEqual(send_to(self.stage.urls[0], firm.lena, "POST", f"{own}/approve").status, 403)
        firm.omar.call("POST", f"{own}/deny")
        self.expect_emails("was not approved", "lena")

        # Without another manager, the administrators decide.
        self.root.call("POST", "users/omar/disable")
        request_access(firm.lena)
        self.expect_emails("a new request", self.root.root["email"].partition("@")[0])

    def test_an_approval_and_a_denial_on_two_nodes_decide_once(self):
        firm = self.firm
        urls = self.stage.urls
        wins = Counter()
        for first, second in [(first, second) for first in urls for second in urls if first != second]:
            request = request_access(firm.amara)
            with ThreadPoolExecutor(2) as pool:
                approval = pool.submit(send_to, first, firm.lena, "POST", f"{request}/approve")
                denial = pool.submit(send_to, second, firm.omar, "POST", f"{request}/deny")

            winner, loser = sorted([approval.result(), denial.result()], key=lambda response: response.status)
            self.assertEqual((winner.status, loser.status, loser.body.get("code")), (200, 409, "already_decided"))
            state = winner.body["state"]
            wins[state] += 1
            self.assertEqual([send_to(url, firm.amara, "GET", request).body["state"] for url in urls], [state] * 3)
            self.assertEqual(firm.list_members(), ["amara"] if state == "approved" else [])
            if state == "approved":
                firm.amara.call("POST", f"{request}/cancel")

        self.assertEqual(len(firm.list_events("access-request.approve")), wins["approved"])
        self.assertEqual(len(firm.list_events("access-request.deny")), wins["denied"])
        self.expect_emails("Ops", *["amara", "lena", "omar"] * wins.total())

    def test_the_account_follows_an_approval_and_its_cancellation(self):
        application, _ = self.enterContext(self.firm.provision())
        request_access(self.firm.omar)
        request = request_access(self.firm.amara)

        self.firm.lena.call("POST", f"{request}/approve")
        wait_for("the member", application.list_groups, [("Ops", ["amara"])])
        self.assertEqual(application.list_active(), ["amara"])

        self.firm.amara.call("POST", f"{request}/cancel")
        wait_for("the deactivation", application.list_active, [])
        wait_for("an empty group", application.list_groups, [("Ops", [])])


class BadApplications(StagedTest):
    def setUp(self):
        super().setUp()
        self.application, self.proxy = self.enterContext(self.firm.provision())

    def test_a_cancellation_overtakes_a_slow_creation(self):
        is_held = threading.Event()
        is_released = threading.Event()
        self.proxy.fault = once("POST /Users", hold_response(is_held, is_released))

        request = request_access(self.firm.amara)
        self.firm.lena.call("POST", f"{request}/approve")
        self.assertTrue(is_held.wait(PATIENCE_S))
        self.assertEqual(self.application.list_active(), ["amara"])

        self.firm.amara.call("POST", f"{request}/cancel")
        self.assertEqual(self.firm.list_members(), [])
        is_released.set()
        wait_for("the deactivation", self.application.list_active, [])
        wait_for("an empty group", self.application.list_groups, [("Ops", [])])

    def test_a_rate_limit_loses_no_decision(self):
        per_second = Counter()

        def limit_rate(request, forward):
            second = int(time.monotonic())
            per_second[second] += 1
            return throttle(1)(request, forward) if per_second[second] > 2 else forward(request)

        users = {name: self.firm.hire(name) for name in ("bo", "cy", "di", "ed")}
        requests = {name: request_access(user) for name, user in users.items()}
        self.proxy.fault = limit_rate
        for request in requests.values():
            self.firm.lena.call("POST", f"{request}/approve")
        wait_for("the accounts", self.application.list_active, list(users))

        for name in ("bo", "cy"):
            users[name].call("POST", f"{requests[name]}/cancel")
        wait_for("the deactivations", self.application.list_active, ["di", "ed"])
        wait_for("the members", self.application.list_groups, [("Ops", ["di", "ed"])])
        self.assertIn(429, [exchange.status for exchange in self.proxy.exchanges])
