"""Restores of one account, of one history among several, as a test copy, and with other keys."""

from machines import start_nodes, stop_nodes
from scenario import Scenario, list_groups
from tenant import Tenant
from wire import wait_for


class Restores(Scenario):
    def test_one_account_goes_back_alone(self):
        self.start_cluster()
        other = Tenant([node.url for node in self.nodes])
        self.tenant.create_group("Finance")
        revision = self.read_revision()
        self.tenant.call("DELETE", "groups/Finance")
        other.create_group("Later")
        self.store_marker()

        command = ["backup", "restore", self.target, "--account", self.tenant.id, "--to", str(revision)]
        self.nodes[0].run(*command, "--dry-run")
        self.assertNotIn("Finance", list_groups(self.tenant))

        self.nodes[0].run(*command)
        self.tenant.sign_in_as_root()
        self.assertIn("Finance", list_groups(self.tenant))
        self.assertIn("Later", list_groups(other))
        self.expect_all_restored(self.start_load())

    def test_clusters_on_the_same_prefix_are_told_apart(self):
        self.start_cluster(1)
        cluster = self.read_history()["cluster"]
        restored = self.create_machine(backup_target=self.target)
        self.restore(machine=restored).create_group("Restored")
        restored_cluster = restored.read_json("members")["cluster"]
        second = self.create_machine(backup_target=self.target)
        start_nodes(second)

        self.tenant.create_group("Original")
        wait_for("three histories", lambda: sum(bool(history["ranges"]) for history in self.list_histories()), 3)
        stop_nodes(*self.nodes, restored, second)

        self.assertIn("several histories", self.create_machine().run("backup", "restore", self.target, succeeds=False))
        for history, group in ((cluster, "Original"), (restored_cluster, "Restored")):
            self.assertEqual(list_groups(self.restore("--history", history)) & {"Original", "Restored"}, {group})

    def test_a_dry_run_and_a_test_copy_leave_the_bucket_untouched(self):
        self.start_cluster(1)
        stop_nodes(*self.nodes)
        objects = self.bucket.read_all(self.prefix)
        changes = len(self.gateway.list_changes())

        machine = self.create_machine(backup_target=self.target)
        self.assertIn(str(self.read_stored_revision()), machine.run("backup", "restore", self.target, "--dry-run"))
        self.assertFalse(machine.data.exists())

        self.restore("--test-copy", machine=machine).create_group("Staging")
        machine.expect_log("ignores `backup_target`")
        machine.try_run("doctor")
        stop_nodes(machine)
        self.assertEqual([request.path for request in self.gateway.list_changes()[changes:]], [])
        self.assertEqual(self.bucket.read_all(self.prefix), objects)

    def test_after_a_key_rotation_the_new_key_suffices(self):
        self.start_cluster()
        outdated = self.create_machine()
        revision = self.read_revision()
        load = self.start_load()
        self.change_keys("add")
        self.change_keys("promote")
        wait_for("a full backup with the new key", lambda: len(self.read_history()["full_backups"]), 2)
        with_both_keys = self.create_machine()
        self.nodes[0].run("keys", "drop")

        self.expect_all_restored(load)
        self.restore("--to", str(revision), machine=with_both_keys)
        self.assertIn("not in the key file", outdated.run("backup", "restore", self.target, succeeds=False))

    def change_keys(self, command):
        self.nodes[0].run("keys", command)
        for node in self.nodes:
            node.run("keys", "reload")

    def test_a_wrong_key_file_is_named(self):
        self.start_cluster(1)
        machine = self.create_machine()
        for command in ("add", "promote", "drop"):
            machine.run("keys", command)
        self.assertIn("not in the key file", machine.run("backup", "restore", self.target, succeeds=False))
