"""Each way to lose access deactivates the user in the application, without a sync. `amara` leaves, and `bo` stays."""

import os
import subprocess
from datetime import UTC, datetime, timedelta

import servers
from application import DOMAIN, patch
from proxy import down
from story import Story
from wire import Request, wait_for


def soon():
    """Far enough ahead for a request to arrive before it on a busy machine."""
    return (datetime.now(UTC) + timedelta(seconds=5)).isoformat(timespec="seconds")


class Access(Story):
    def setUp(self):
        super().setUp()
        self.tenant.create_users(["bo"], "Staff")
        self.provision("Staff")

    def expect_loss(self, lose_access):
        self.expect_active("amara", "bo")
        self.expect_links(active=2)

        lose_access()
        self.expect_active("bo")
        self.expect_groups(Staff=["bo"])
        self.expect_links(active=1, deactivated=1)

    def expect_loss_by(self, method, path, body=None):
        self.expect_loss(lambda: self.tenant.call(method, path, body))

    def join_staff(self):
        self.tenant.create_users(["amara"], "Staff")

    def join_nested_group(self):
        team = self.tenant.create_group("Team")
        self.tenant.call("PUT", f"groups/Staff/members/groups/{team}")
        self.tenant.create_users(["amara"], "Team")
        self.expect_groups(Staff=["amara", "bo"])
        return team

    def hold_role(self):
        self.tenant.call("POST", "roles", {"name": "seller", "permissions": ["orders:read"]})
        self.tenant.create_users(["amara"], roles=["seller"])
        self.admit(groups=["Staff"], roles=["seller"])

    def join_by_scim(self):
        directory = self.tenant.create_directory([DOMAIN])
        user_id = directory.create_user("amara")
        self.admit(groups=["Staff"], users=[user_id])
        return directory, f"/Users/{user_id}"

    def test_disabling(self):
        self.join_staff()
        self.expect_loss_by("POST", "users/amara/disable")

    def test_deletion(self):
        self.join_staff()
        self.expect_loss_by("DELETE", "users/amara")

    def test_leaving_the_group(self):
        self.join_staff()
        self.expect_loss_by("DELETE", "groups/Staff/members/users/amara")

    def test_leaving_a_nested_group(self):
        self.join_nested_group()
        self.expect_loss_by("DELETE", "groups/Team/members/users/amara")

    def test_the_end_of_a_nesting(self):
        team = self.join_nested_group()
        self.expect_loss_by("DELETE", f"groups/Staff/members/groups/{team}")

    def test_the_deletion_of_a_nested_group(self):
        self.join_nested_group()
        self.expect_loss_by("DELETE", "groups/Team")

    def test_losing_the_role(self):
        self.hold_role()
        self.expect_loss_by("DELETE", "users/amara/roles/seller")

    def test_the_deletion_of_the_role(self):
        self.hold_role()
        self.expect_loss_by("DELETE", "roles/seller")

    def test_a_narrower_rule(self):
        self.join_staff()
        self.expect_loss(lambda: self.admit(users=["bo"]))

    def test_the_expiry_of_the_user(self):
        self.join_staff()
        self.expect_loss(lambda: self.tenant.call("PATCH", "users/amara", {"expires_at": soon()}))

    def test_the_expiry_of_the_membership(self):
        self.join_staff()
        member = {"member": "users/amara"}
        self.expect_loss(lambda: self.tenant.call("POST", "groups/Staff/members", member | {"expires_at": soon()}))

    def test_deactivation_by_inbound_scim(self):
        directory, path = self.join_by_scim()
        self.expect_loss(lambda: directory.call(patch(path, {"op": "replace", "path": "active", "value": False})))

    def test_deletion_by_inbound_scim(self):
        directory, path = self.join_by_scim()
        self.expect_loss(lambda: directory.call(Request("DELETE", path)))


class Ldap(Story):
    PEOPLE = "ou=people,dc=example,dc=com"

    def sync_directory(self):
        self.tenant.call("POST", "identity-providers/corp/sync")
        wait_for("the LDAP sync", lambda: self.tenant.call("GET", "identity-providers/corp/sync")["state"], "done")

    def test_deletion_in_the_directory(self):
        url = os.environ["LDAP_URL"]
        reader = {"bind_dn": "cn=conclave,dc=example,dc=com", "bind_password": "change-me"}
        reader["ca_certificates"] = [(servers.WORK / "ca.pem").read_text()]
        source = {"kind": "ldap", "preset": "openldap", "create": True, "urls": [url], "users_base": self.PEOPLE}
        self.tenant.call("POST", "identity-providers", {"id": "corp", "name": "Corp", **source, **reader})
        self.sync_directory()
        self.admit(users=["amara", "bo"])
        self.provision()
        self.expect_active("amara", "bo")

        admin = ["-x", "-H", url, "-D", "cn=admin,dc=example,dc=com", "-w", "admin"]
        subprocess.run(["ldapdelete", *admin, f"uid=amara,{self.PEOPLE}"], check=True)
        self.sync_directory()
        self.expect_active("bo")


class Offboarding(Story):
    def setUp(self):
        super().setUp()
        self.tenant.create_users(["amara"], "Staff")
        self.provision()
        self.expect_links(active=1)

    def list_incomplete(self):
        return self.tenant.list_all("offboardings")

    def test_it_ends_only_with_the_response_of_the_application(self):
        self.assertEqual(self.read_offboarding("amara"), (False, "active"))

        self.proxy.fault = down
        self.tenant.call("POST", "users/amara/disable")
        self.wait_for_error()
        self.assertIn(self.read_offboarding("amara"), [(False, "pending"), (False, "failed")])
        self.assertEqual(len(self.list_incomplete()), 1)

        self.proxy.fault = None
        wait_for("the offboarding", lambda: self.read_offboarding("amara"), (True, "ended"))
        self.assertEqual(self.app.list_active(), [])
        self.assertEqual(self.list_incomplete(), [])

    def test_it_ends_for_a_deleted_user(self):
        user_id = self.tenant.find_user_id("amara")
        self.tenant.call("DELETE", "users/amara")

        wait_for("the offboarding", lambda: self.read_offboarding(user_id), (True, "ended"))
        self.assertEqual(self.app.list_active(), [])
