"""The same stories in each real application, and under each vendor's rules."""

import servers
import vendors
from application import DOMAIN, name_of
from story import SETTINGS, Story


class UserStories:
    def test_a_user_deleted_there_returns(self):
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision()
        self.expect_links(active=2)

        # A sync finds the one, and an update the other.
        self.app.delete_user("amara")
        self.sync()
        self.expect_active("amara", "bo")

        self.app.delete_user("bo")
        self.tenant.call("PATCH", "users/bo", {"last_name": "Married"})
        self.expect_active("amara", "bo")

    def test_a_user_deleted_there_needs_a_confirmation(self):
        """The token of another workspace would get the same 404."""
        self.tenant.create_users(["amara"], "Staff")
        self.provision()
        self.expect_links(active=1)

        self.app.delete_user("amara")
        self.tenant.call("POST", "users/amara/disable")
        self.expect_links(unverified=1)
        self.expect_items("amara", is_complete=False, manual="no_match")
        self.assertEqual(self.app.list_all("/Users"), [])

    def test_reconciliation_deactivates_only_the_selected_account(self):
        for name in ("owner", "leaver", "outsider", "amara"):
            self.app.create_user(name)
        self.tenant.create_users(["amara", "leaver"], "Staff")
        self.tenant.create_users(["outsider"])
        self.tenant.call("POST", "users/leaver/disable")
        self.provision(state="paused")

        self.assertEqual(self.preview("unlinked_leavers"), [["leaver", "outsider"]])
        self.assertEqual(self.list_orphans(), {"owner": "no_match", "leaver": "leaver", "outsider": "no_access"})
        self.assertEqual(self.proxy.list_writes(), [])

        self.tenant.call("PATCH", SETTINGS, {"state": "active"})
        self.expect_links(active=1)
        self.deactivate_orphan("leaver")
        self.expect_active("amara", "outsider", "owner")
        self.assertEqual(self.list_orphans(), {"owner": "no_match", "outsider": "no_access"})

    def test_an_existing_user_is_linked(self):
        remote_id = self.app.create_user("amara")
        self.tenant.create_users(["amara"], "Staff")
        self.provision()

        self.expect_links(active=1)
        self.assertEqual(self.list_links()[0]["remote_id"], remote_id)
        self.assertEqual(self.app.find_user("amara")["name"]["familyName"], "Example")

    def test_a_leaver_returns(self):
        self.tenant.create_users(["amara"], "Staff")
        self.provision()
        self.expect_links(active=1)

        self.tenant.call("POST", "users/amara/disable")
        self.expect_links(deactivated=1)
        self.expect_active()

        self.tenant.call("POST", "users/amara/enable")
        self.expect_links(active=1)
        self.assertEqual([(name_of(user), user["active"]) for user in self.app.list_all("/Users")], [("amara", True)])


class GroupStories(UserStories):
    name_after_renaming = "Crew"

    def test_a_user_joins_changes_and_leaves(self):
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.tenant.create_users(["outsider"])
        self.provision("Staff")
        self.expect_groups(Staff=["amara", "bo"])
        self.expect_active("amara", "bo")
        remote = self.app.find_user("amara")
        self.assertEqual(remote["externalId"], self.tenant.find_user_id("amara"))

        self.tenant.call("PATCH", "users/amara", {"name": "ama", "email": f"ama@{DOMAIN}", "last_name": "Married"})
        self.expect_active("ama", "bo")
        renamed = self.app.find_user("ama")
        self.assertEqual(renamed["id"], remote["id"])
        self.assertEqual(renamed["userName"].partition("@")[0], "ama")
        self.assertEqual(renamed["name"]["familyName"], "Married")

        self.tenant.call("POST", "users/ama/disable")
        self.expect_active("bo")
        self.expect_groups(Staff=["bo"])
        self.expect_items("ama", is_complete=True, scim="verified")

    def test_a_group_is_renamed(self):
        self.tenant.create_users(["amara"], "Staff")
        self.provision("Staff")
        self.expect_groups(Staff=["amara"])
        [before] = self.app.list_all("/Groups")

        self.tenant.call("PATCH", "groups/Staff", {"name": "Crew"})
        self.tenant.create_users(["bo"], "Crew")
        self.expect_groups(**{self.name_after_renaming: ["amara", "bo"]})
        self.assertEqual(self.app.list_all("/Groups")[0]["id"], before["id"])

    def test_a_second_sync_writes_nothing(self):
        self.tenant.create_users(["amara", "bo", "leaver"], "Staff")
        self.provision("Staff")
        self.expect_groups(Staff=["amara", "bo", "leaver"])
        self.tenant.call("POST", "users/leaver/disable")
        self.expect_groups(Staff=["amara", "bo"])
        self.expect_links(active=2, deactivated=1)

        self.proxy.exchanges.clear()
        self.sync()
        self.assertTrue(self.proxy.exchanges, "the sync has not read the application")
        self.assertEqual(self.proxy.list_writes(), [])

    def test_a_member_deleted_there_returns_to_the_group(self):
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision("Staff")
        self.expect_groups(Staff=["amara", "bo"])

        self.app.delete_user("amara")
        self.sync()
        self.expect_groups(Staff=["amara", "bo"])

    def test_its_own_users_keep_their_accounts_and_groups(self):
        local_id = self.app.create_user("local")
        self.app.create_group("Staff", local_id)
        self.app.create_group("Owners", local_id)
        before = self.app.find_user("local")

        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision("Staff")
        self.expect_groups(Staff=["amara", "bo", "local"], Owners=["local"])

        self.tenant.call("DELETE", "users/bo")
        self.expect_groups(Staff=["amara", "local"], Owners=["local"])
        self.sync()
        self.tenant.call("PATCH", SETTINGS, {"groups": []})
        self.expect_groups(Staff=["local"], Owners=["local"])

        self.expect_active("amara", "local")
        self.assertEqual(self.app.find_user("local"), before)

    def test_250_members_are_added_and_120_removed(self):
        names = [f"user{number}" for number in range(250)]
        self.tenant.create_group("Team")
        self.tenant.create_users(names, "Staff")
        self.provision("Team")
        self.expect_links(active=250)

        for members in (names, names[120:]):
            self.tenant.call("PUT", "groups/Team/members", {"members": [f"users/{name}" for name in members]})
            self.expect_groups(Team=members)
        self.expect_active(*names)

        # The members now fill more than one page of a vendor's list.
        self.expect_links(active=250)
        self.proxy.exchanges.clear()
        self.sync()
        self.assertEqual(self.proxy.list_writes(), [])


class ServerStories(GroupStories):
    def test_without_the_proxy(self):
        self.tenant.create_users(["amara", "bo"], "Staff")
        self.provision("Staff", url=self.app.url)
        self.expect_groups(Staff=["amara", "bo"])

        self.tenant.call("POST", "users/amara/disable")
        self.expect_active("bo")
        self.expect_groups(Staff=["bo"])


class Scim2Server(ServerStories, Story):
    pass


class DjangoScim2(ServerStories, Story):
    def start_application(self):
        return servers.django_scim2()


class SecondConclave(ServerStories, Story):
    def start_application(self):
        return servers.second_conclave()


class Aws(GroupStories, Story):
    vendor = vendors.Aws

    def test_a_user_without_a_last_name_is_not_sent(self):
        self.tenant.create_users(["amara"], "Staff")
        self.tenant.create_users(["bo"], "Staff", last_name=None)
        self.provision()
        self.expect_links(active=1, failed=1)

        self.tenant.call("PATCH", "users/bo", {"last_name": "Example"})
        self.expect_active("amara", "bo")


class Slack(GroupStories, Story):
    vendor = vendors.Slack
    # Creating them would take a minute and a half.
    test_250_members_are_added_and_120_removed = None

    def test_more_users_than_a_burst_arrive(self):
        names = [f"user{number}" for number in range(40)]
        self.tenant.create_users(names, "Staff")
        self.provision()

        self.expect_active(*names)
        self.expect_links(active=40)

    def test_a_rewritten_name_is_no_difference(self):
        self.tenant.create_users(["amara"], "Staff", name="Amara+Ops", first_name=None, last_name=None)
        self.provision()
        self.expect_links(active=1)

        self.proxy.exchanges.clear()
        self.sync()
        self.assertEqual(self.proxy.list_writes(), [])

    def test_a_user_with_only_an_email_address_gets_names_that_fit(self):
        self.tenant.create_users(["somebody.with.a.long.address"], "Staff", name=None, first_name=None, last_name=None)
        self.provision()
        self.expect_links(active=1)


class GitHubEnterprise(GroupStories, Story):
    vendor = vendors.GitHubEnterprise


class GitHubOrganization(UserStories, Story):
    vendor = vendors.GitHubOrganization


class Atlassian(GroupStories, Story):
    vendor = vendors.Atlassian
    name_after_renaming = "Staff"

    def test_an_address_in_another_domain_fails_only_its_user(self):
        self.tenant.create_users(["amara"], "Staff")
        self.tenant.create_users(["guest"], "Staff", email="guest@partner.example")
        self.provision("Staff")

        self.expect_links(active=1, failed=1)
        self.expect_groups(Staff=["amara"])
        self.assertIn("verified domain", str(self.list_links()))
