"""Under each quirk, access ends in the application, or Conclave says that it may not have."""

import quirks
from proxy import always, once
from story import Story
from wire import scim_error, wait_for


class OwnAccounts(Story):
    """The application has created an account at `mara`'s first sign-in."""

    def setUp(self):
        super().setUp()
        self.tenant.create_user_with_password("mara", "Staff")
        self.sign_in("mara")
        self.app.create_at_sign_in("mara")

    def provision_and_disable(self, **links):
        self.provision()
        self.expect_links(**links)
        self.tenant.call("POST", "users/mara/disable")

    def test_it_is_found_by_its_email_address(self):
        self.set_quirks(quirks.require_unique_email)
        self.provision_and_disable(active=1)

        self.expect_items("mara", is_complete=True, scim="verified")
        self.assertEqual(self.app.list_active(), [])

    def test_an_empty_search_ends_nothing(self):
        self.set_quirks(quirks.reject_email_search, quirks.require_unique_email)
        self.provision_and_disable(failed=1)

        def read_offboarding():
            view = self.tenant.call("GET", "users/mara/offboarding")
            self.assertFalse(view["complete"])
            return [(item["by"], item["state"]) for item in view["items"]]

        wait_for("the end of the search", read_offboarding, [("manual", "pending")])
        self.assertEqual(self.app.list_active(), ["mara"])

    def test_a_second_account_proves_nothing_about_the_first(self):
        self.set_quirks(quirks.reject_email_search)
        self.provision_and_disable(active=1)
        self.expect_items("mara", is_complete=False, scim="verified", manual="own_account")
        self.assertEqual(self.list_orphans(), {"mara": "leaver"})

        self.tenant.call("POST", "users/mara/offboarding/app/confirm")
        self.expect_items("mara", is_complete=True, scim="verified", manual="confirmed")


class IgnoredRequests(Story):
    def start(self, quirk):
        self.set_quirks(quirk)
        self.app.create_group("Team", self.app.create_user("local"))
        self.tenant.create_group("Team")
        self.tenant.create_users(["amara", "bo"], "Staff", "Team")
        self.provision("Team")
        self.expect_groups(Team=["amara", "bo", "local"])
        self.expect_links(active=2)

    def test_an_application_without_active_proves_no_deactivation(self):
        self.start(quirks.drop_active)
        self.tenant.call("POST", "users/amara/disable")

        self.expect_items("amara", is_complete=False, manual="active_not_shown")
        self.expect_links(active=1, unverified=1)
        self.expect_groups(Team=["bo", "local"])

    def test_an_ignored_removal_is_sent_in_the_other_form(self):
        self.start(quirks.ignore_removal_by_filter)
        self.tenant.call("DELETE", "groups/Team/members/users/amara")

        self.expect_groups(Team=["bo", "local"])
        self.expect_links(active=2)

    def test_a_member_who_cannot_be_removed_has_failed(self):
        self.start(quirks.ignore_removals)
        self.tenant.call("DELETE", "groups/Team/members/users/amara")

        self.expect_links(active=1, failed=1)
        self.assertIn("still lists the member", str(self.list_errors()))

    def expect_put_to_serve(self, status):
        self.start(quirks.reject_patch(status))
        self.tenant.call("POST", "users/amara/disable")

        self.expect_active("bo", "local")
        self.expect_groups(Team=["bo", "local"])
        self.expect_items("amara", is_complete=True, scim="verified")

    def test_patch_gets_404(self):
        self.expect_put_to_serve(404)

    def test_patch_gets_405(self):
        self.expect_put_to_serve(405)


class LimitsAndOutages(Story):
    def test_under_a_rate_limit_all_arrive_and_removals_go_first(self):
        self.tenant.create_group("Team")
        self.tenant.create_users(["leaver", "mover"], "Staff", "Team")
        self.provision("Team")
        self.expect_links(active=2)

        names = [f"user{number}" for number in range(50)]
        self.set_quirks(quirks.limit_rate(5))
        self.tenant.create_users(names, "Staff")
        wait_for("the rate limit", lambda: 429 in [exchange.status for exchange in self.proxy.exchanges])
        self.tenant.call("POST", "users/leaver/disable")
        self.tenant.call("DELETE", "groups/Team/members/users/mover")

        self.expect_groups(Team=[])
        active = self.app.list_active()
        self.assertNotIn("leaver", active)
        self.assertLess(len(active), len(names))
        self.expect_links(active=51, deactivated=1)
        self.expect_active("mover", *names)

    def expect_silence_after(self, reject):
        # Longer than the first delay without a header. A date is cut to whole seconds.
        seconds = 10
        self.proxy.fault = once("GET /Users", lambda _request, _forward: reject(seconds))
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision()
        self.expect_links(active=2)

        rejected, following, *_ = self.proxy.exchanges
        self.assertGreater(following.at - rejected.at, seconds - 2)

    def test_403_with_a_reset_time_is_obeyed(self):
        self.expect_silence_after(quirks.forbid_until_reset)

    def test_a_date_in_retry_after_is_obeyed(self):
        self.expect_silence_after(quirks.retry_after_date)

    def expect_outage(self, status):
        self.proxy.fault = always(scim_error(status, "Not now"))
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision()
        wait_for("the application's error", lambda: "Not now" in self.read_status().get("error", ""))
        self.expect_links(pending=2)

        self.proxy.fault = None
        self.expect_links(active=2)

    def test_403_to_everything_is_an_outage(self):
        self.expect_outage(403)

    def test_500_to_everything_is_an_outage(self):
        self.expect_outage(500)

    def test_500_for_one_user_is_retried_without_a_sync(self):
        self.proxy.fault = once("POST /Users", always(scim_error(500, "Deadlock")))
        self.tenant.create_users(["amara"], "Staff")
        self.provision()
        self.expect_active("amara")
