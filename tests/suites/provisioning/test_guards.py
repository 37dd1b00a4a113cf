"""What users and help desks enter reaches nobody else's account, holds back no demotion, and reveals no token."""

import quirks
from application import DOMAIN, patch
from story import SETTINGS, Story
from wire import wait_for


class Guards(Story):
    def test_a_help_desk_does_not_reach_the_owner(self):
        self.app.create_user("owner")
        before = self.app.find_user("owner")
        self.tenant.call("POST", "roles", {"name": "help-desk", "permissions": ["iam:users:read", "iam:users:write"]})
        self.tenant.create_user_with_password("desk", roles=["help-desk"])
        self.tenant.call("PATCH", "clients/app", {"access": None})
        self.provision()

        desk = self.tenant.act_as("desk")
        desk.create_users(["owner"])
        wait_for("the hold", lambda: [link["state"] for link in self.list_links() if link["login"] == "owner"], ["held"])
        desk.call("POST", "users/owner/disable")
        self.sync()
        self.expect_items("owner", is_complete=False, manual="held")
        self.assertEqual(self.app.find_user("owner"), before)

        self.confirm_hold("owner", "match")
        self.expect_items("owner", is_complete=True, scim="verified")
        self.assertNotIn("owner", self.app.list_active())

    def test_a_creation_does_not_overwrite_the_owner(self):
        self.set_quirks(quirks.reject_email_search, quirks.upsert_by_email)
        self.app.create_at_sign_in("owner")
        # Without an inactive account in the list, `amara` would be held too.
        former = self.app.create_user("former")
        self.app.call(patch(f"/Users/{former}", {"op": "replace", "path": "active", "value": False}))
        before = self.app.find_user("owner")
        self.tenant.call("POST", "roles", {"name": "help-desk", "permissions": ["iam:users:read", "iam:users:write"]})
        self.tenant.create_user_with_password("desk", roles=["help-desk"])
        self.tenant.act_as("desk").create_users(["owner", "amara"])
        self.admit(users=["owner", "amara"])
        self.provision(state="paused")
        self.assertEqual(self.preview("held_matches", "sent"), [["owner"], ["amara"]])

        self.tenant.call("PATCH", SETTINGS, {"state": "active"})
        self.expect_links(active=1, held=1)
        self.assertEqual(self.app.find_user("owner"), before)

    def test_a_rejected_creation_claims_no_later_account(self):
        self.set_quirks(quirks.reject_new_users)
        self.tenant.create_users(["amara"], "Staff")
        self.provision()
        self.expect_links(failed=1)

        self.app.create_user("amara")
        self.tenant.call("POST", "users/amara/disable")
        self.sync()
        self.assertEqual(self.app.list_active(), ["amara"])
        self.expect_links()

    def test_an_unconfirmed_address_holds_back_no_demotion(self):
        self.tenant.call("POST", "roles", {"name": "approver"})
        self.tenant.create_user_with_password("amara", "Staff", roles=["approver"])
        self.provision(attributes=[{"name": "title", "from": "roles"}])
        self.expect_links(active=1)
        self.assertEqual(self.app.find_user("amara")["title"], "approver")

        self.tenant.act_as("amara").call("PATCH", "users/me", {"email": f"unconfirmed@{DOMAIN}"})
        self.expect_links(failed=1)
        self.tenant.call("DELETE", "users/amara/roles/approver")
        wait_for("the demotion", lambda: self.app.find_user("amara").get("title"), None)
        self.assertEqual(self.app.find_user("amara")["userName"], f"amara@{DOMAIN}")

    def test_an_error_confirms_no_guess_of_the_token(self):
        guesses = {"right": self.app.token[:6], "wrong": "z" + self.app.token[:5][::-1]}
        self.set_quirks(quirks.reject_new_users)
        for name, guess in guesses.items():
            self.tenant.create_users([name], "Staff", last_name=guess)
        self.provision()
        self.expect_links(failed=2)

        errors = {link["login"]: link["error"].replace(guesses[link["login"]], "GUESS") for link in self.list_links()}
        self.assertEqual(errors["right"], errors["wrong"])
