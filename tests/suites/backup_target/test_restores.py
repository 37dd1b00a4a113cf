"""Restores of one account, of one history among several, as a test copy, and with other keys."""

import shutil
from concurrent.futures import ThreadPoolExecutor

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
        early = self.store_marker()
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
        self.assertIn(early, list_groups(self.restore("--accept-loss", machine=outdated)))

    def test_a_full_backup_repairs_an_emptied_bucket(self):
        self.start_cluster(1)
        groups = list_groups(self.tenant)
        for name in self.bucket.list_names(self.prefix):
            self.bucket.call("DELETE", name)

        wait_for("another full backup", lambda: self.nodes[0].read_metric("backup_saved_total"), 2)
        self.destroy_cluster()
        self.assertEqual(list_groups(self.restore()), groups)

    def test_a_data_directory_that_was_rolled_back_is_another_history(self):
        self.start_cluster(1)
        (node,) = self.nodes
        stop_nodes(node)
        earlier = shutil.copytree(node.data, self.directory / "earlier")
        start_nodes(node)
        original = self.store_marker()
        stop_nodes(node)

        shutil.rmtree(node.data)
        shutil.move(earlier, node.data)
        start_nodes(node)
        self.tenant.create_group("Forked")
        wait_for("the fork's full backup", lambda: node.read_metric("backup_saved_total"), 1)
        revision = str(self.read_revision() - 1)
        preview = ["backup", "restore", self.target, "--account", self.tenant.id, "--dry-run", "--to", revision]
        wait_for("a restore from the running fork", lambda: node.try_run(*preview).returncode, 0)
        stop_nodes(node)

        self.assertIn("--history", self.create_machine().run("backup", "restore", self.target, succeeds=False))
        restored = [list_groups(self.restore("--history", history["history"])) for history in self.list_histories()]
        self.assertCountEqual([groups & {original, "Forked"} for groups in restored], [{original}, {"Forked"}])

    def test_audit_records_that_were_archived_after_the_full_backup_are_restored(self):
        self.start_cluster(1)
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(self.tenant.create_group, (f"team-{number}" for number in range(3_200))))
        wait_for("an archived file", lambda: any(self.nodes[0].data.rglob(f"*{self.tenant.id}*")))
        self.store_marker()
        self.store_marker()
        self.destroy_cluster()

        machine = self.create_machine()
        self.restore(machine=machine)
        self.assertTrue(any(machine.data.rglob(f"*{self.tenant.id}*")))
        machine.run("audit", "export", "--account", self.tenant.id, "--out", "audit")
        self.assertIn(", 1 to ", machine.run("audit", "verify", "audit"))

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
