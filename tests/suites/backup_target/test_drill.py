"""The worst day, with only the commands of the manual: key-rotation.md, backups.md, and the discovery of nodes.md."""

import itertools
import shutil
import time
from pathlib import Path
from tempfile import mkdtemp

import browser
from machines import Machine, kill_nodes, start_nodes
from programs import PORT
from scenario import Scenario, list_groups
from tenant import Tenant
from wire import wait_for


class Drill(Scenario):
    def provision_machines(self):
        """Empty machines with the same settings, and the secrets from the safe."""
        peers = [f"127.0.0.1:{PORT + 1000 + index}" for index in range(3)]
        settings = self.access | {"backup_target": self.target, "discover": ",".join(peers), "bootstrap_expect": "3"}
        self.nodes = []
        for index, peer in enumerate(peers):
            directory = Path(mkdtemp(dir=self.directory))
            for name in ("conclave.kek", "authority.pem"):
                shutil.copy(self.safe / name, directory)
            own = {"authority_file": str(directory / "authority.pem"), "advertise_address": peer}
            self.nodes.append(Machine(directory / "data", PORT + index, settings | own))
        self.addCleanup(kill_nodes, *self.nodes)

    def change_keys(self, command):
        first, *others = self.nodes
        first.run("keys", command)
        for node in others:
            shutil.copy(first.key_file, node.key_file)
        # The followers first, so that they encrypt secrets with a key that the leader does not use yet.
        for node in sorted(self.nodes, key=lambda node: node.read_metric('raft_role{role="leader"}')):
            node.run("keys", "reload")

    def expect_metric(self, name, value):
        wait_for(f"{name} on each node", lambda: [node.read_metric(name) for node in self.nodes], [value] * 3)

    def rotate_key(self):
        first = self.nodes[0]
        copy = str(self.safe / "conclave.kek")
        self.expect_metric("key_copy_confirmed", 0)
        first.run("keys", "confirm", copy)
        self.expect_metric("key_copy_confirmed", 1)

        self.change_keys("add")
        shutil.copy(first.key_file, copy)
        first.run("keys", "confirm", copy)
        self.change_keys("promote")
        self.change_keys("drop")
        self.expect_metric("key_copy_confirmed", 1)

    def test_a_rotated_cluster_is_lost_under_load_and_restored_from_a_throttled_protected_bucket(self):
        self.gateway.throttle()
        self.gateway.protect_objects()
        self.safe = self.directory / "safe"
        self.create_machine().run("init-secrets", str(self.safe))
        self.provision_machines()
        outdated = self.create_machine()
        start_nodes(*self.nodes)

        self.nodes[0].run("openid", "base", f"http://localhost:{PORT}")
        self.tenant = Tenant([node.url for node in self.nodes])
        self.tenant.create_group("Staff")
        self.tenant.create_user_with_password("sam", "Staff")
        settings = {"redirect_uris": ["https://wiki.example.com/callback"], "access": {"groups": ["Staff"]}}
        client = self.tenant.call("POST", "clients", {"id": "wiki", "name": "Wiki", **settings})
        early = self.store_marker()

        load = self.start_load()
        self.rotate_key()
        load.expect_writes(600)
        self.expect_metric("backup_restorable", 1)
        old_cluster = self.nodes[0].read_json("members")["cluster"]
        groups = load.list_before(time.time() - 10)
        self.destroy_cluster()
        load.stop()

        self.provision_machines()
        first, *others = self.nodes
        restore = first.try_run("backup", "restore", self.target, "--data-dir", str(first.data), "--keep-api-keys")
        self.assertEqual(restore.returncode, 0, restore)
        # The copy is from before the new key became the first.
        self.assertIn("conclave keys promote", restore.stderr)
        first.run("keys", "promote")
        for node in others:
            shutil.copy(first.key_file, node.key_file)
        start_nodes(first)
        start_nodes(*others)
        wait_for("three voters", lambda: sum(member["is_voter"] for member in first.read_json("members")["members"]), 3)

        self.assertNotIn(old_cluster, {node.read_json("members")["cluster"] for node in self.nodes})
        for node in self.nodes:
            self.tenant.urls = itertools.cycle([node.url])
            self.tenant.sign_in_as_root()
            browser.sign_in(self.tenant, client, "sam")
        self.assertEqual(groups - list_groups(self.tenant), set())
        self.expect_metric("backup_restorable", 1)
        self.expect_metric("key_copy_confirmed", 1)

        # Whoever had only the first key gets the point before the rotation.
        self.assertIn("--accept-loss", outdated.run("backup", "restore", self.target, "--history", old_cluster, succeeds=False))
        self.assertIn(early, list_groups(self.restore("--history", old_cluster, "--accept-loss", machine=outdated)))
