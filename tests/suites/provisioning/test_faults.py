"""Applications that lose responses, are down or slow, limit the rate, respond with nonsense, or echo the token."""

import json
import threading

import nodes
import servers
from proxy import always, down, echo_token, hold_response, lose_response, once, throttle
from story import SETTINGS, Story
from wire import Response, wait_for

NONSENSE = {
    "a sign-in page": Response(200, b"<html><script>alert(1)</script></html>", {"content-type": "text/html"}),
    "an empty object": Response(200, {}),
    "wrong types": Response(200, {"id": [], "totalResults": "many", "Resources": [7]}),
    "half of the JSON": Response(200, b'{"totalResults": 0, "Resour'),
    "no text": Response(500, bytes(range(256))),
    "a long error": Response(400, {"detail": "x" * 1_000_000}),
}


class LostResponses(Story):
    def expect_no_duplicates(self, route):
        self.tenant.create_users(["amara"], "Staff")
        self.proxy.fault = once(route, lose_response)
        self.provision("Staff")

        self.expect_links(active=1)
        self.expect_groups(Staff=["amara"])
        self.expect_active("amara")
        self.assertIn((route, None), [(exchange.route, exchange.status) for exchange in self.proxy.exchanges])

    def test_a_lost_response_to_a_new_user(self):
        self.expect_no_duplicates("POST /Users")

    def test_a_lost_response_to_a_new_group(self):
        self.expect_no_duplicates("POST /Groups")

    def test_a_lost_response_to_a_new_member(self):
        self.expect_no_duplicates("PATCH /Groups/{id}")

    def test_a_user_who_leaves_before_the_lost_creation_is_retried(self):
        def lose_all_from_now(request, forward):
            self.proxy.fault = down
            return lose_response(request, forward)

        self.tenant.create_users(["amara"], "Staff")
        self.proxy.fault = once("POST /Users", lose_all_from_now)
        self.provision()
        self.expect_active("amara")

        self.tenant.call("DELETE", "users/amara")
        self.proxy.fault = None
        self.expect_active()


class BadApplications(Story):
    def setUp(self):
        super().setUp()
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision()
        self.expect_links(active=2)

    def provision_healthy_application(self):
        healthy = servers.scim2_server()
        self.create_client("healthy")
        self.provision(client="healthy", url=healthy.url)
        wait_for("the healthy application", healthy.list_active, ["amara", "bo"])
        return healthy

    def test_one_that_is_down_delays_only_itself(self):
        healthy = self.provision_healthy_application()
        self.proxy.fault = down
        self.tenant.call("POST", "users/amara/disable")
        self.wait_for_error()

        self.tenant.create_users(["cy"], "Staff")
        wait_for("the healthy application", healthy.list_active, ["bo", "cy"])
        self.assertEqual(self.app.list_active(), ["amara", "bo"])

        self.proxy.fault = None
        self.expect_active("bo", "cy")
        wait_for("the end of the error", lambda: self.read_status().get("error"), None)

    def test_one_that_is_slow_delays_only_itself(self):
        healthy = self.provision_healthy_application()
        is_held, is_released = threading.Event(), threading.Event()
        self.addCleanup(is_released.set)
        self.proxy.fault = hold_response(is_held, is_released)
        self.tenant.call("POST", "users/amara/disable")
        wait_for("a request", is_held.is_set)

        self.tenant.call("POST", "users/bo/disable")
        wait_for("the healthy application", healthy.list_active, [])
        self.assertIsNone(self.read_status().get("error"), "the healthy application has waited for the timeout")

        is_released.set()
        self.expect_links(deactivated=2)

    def test_retry_after_is_obeyed(self):
        # Longer than the first delay without that header.
        seconds = 8
        self.proxy.exchanges.clear()
        self.proxy.fault = once("PATCH /Users/{id}", throttle(seconds))
        self.tenant.call("POST", "users/amara/disable")
        self.expect_active("bo")

        rejected, retried = self.proxy.list_writes()
        self.assertEqual(rejected.status, 429)
        self.assertGreaterEqual(retried.at - rejected.at, seconds)

    def test_nonsense_is_reported_and_nothing_is_given_up(self):
        names = ["amara", "bo"]
        for what, response in NONSENSE.items():
            with self.subTest(what):
                self.proxy.fault = always(response)
                names.append(f"user{len(names)}")
                self.tenant.create_users(names[-1:], "Staff")
                self.wait_for_error()
                self.assertLess(len(json.dumps(self.list_errors())), 10_000)

                self.proxy.fault = None
                self.sync()
                self.expect_active(*names)
                wait_for("the end of the error", self.list_errors, [])

    def test_a_sign_in_page_is_no_proof_of_a_deactivation(self):
        self.proxy.fault = always(NONSENSE["a sign-in page"])
        self.tenant.call("POST", "users/amara/disable")
        self.wait_for_error()
        self.assertNotEqual(self.read_offboarding("amara")[1], "ended")

    def expect_token_nowhere(self, status):
        """`Tenant` looks for the token in every response, and `Story` in the logs."""
        self.proxy.fault = echo_token(status)
        self.tenant.call("POST", "users/amara/disable")
        wait_for("the error", lambda: "Not accepted" in json.dumps(self.list_errors()))

        self.tenant.call("POST", f"{SETTINGS}/preview")
        for path in ("clients/app", "config", "audit", "offboardings", "users/amara/offboarding", "/metrics"):
            self.tenant.call("GET", path)

    def test_the_token_in_a_rejection_is_not_shown(self):
        self.expect_token_nowhere(400)

    def test_the_token_in_an_authentication_error_is_not_shown(self):
        self.expect_token_nowhere(401)


class Nodes(Story):
    def test_a_killed_leader_leaves_no_unknown_account(self):
        names = [f"user{number}" for number in range(10)]
        self.tenant.create_users(names, "Staff")
        is_held, is_released = threading.Event(), threading.Event()
        self.addCleanup(is_released.set)
        self.proxy.fault = once("POST /Users", hold_response(is_held, is_released))
        self.provision("Staff")
        wait_for("the first new user", is_held.is_set)

        # The leader dies without the ID of this user, who then leaves.
        creations = [exchange for exchange in self.proxy.list_writes() if exchange.route == "POST /Users"]
        leaver = json.loads(creations[0].body)["userName"].partition("@")[0]
        nodes.kill_leader()
        self.tenant.call("POST", f"users/{leaver}/disable")
        is_released.set()

        names.remove(leaver)
        self.expect_active(*names)
        self.expect_groups(Staff=names)
        self.expect_links(active=9, deactivated=1)
        self.assertEqual(len(self.app.list_all("/Users")), 10)
