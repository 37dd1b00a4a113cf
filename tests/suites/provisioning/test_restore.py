"""A cluster is lost. Its backup does not know that `lea` has left, that `hugo` has joined, or that `sam` has signed in."""

import os
import shutil

import nodes
import quirks
import servers
from story import SETTINGS, Story

PORT = servers.PORT + 8
CONFIG = servers.WORK / "lost/node-1.toml"
BACKUP = servers.WORK / "cluster.backup"


class Restore(Story):
    def setUp(self):
        self.node = servers.start_single_node("lost", PORT)
        self.addCleanup(shutil.rmtree, CONFIG.parent)
        self.addCleanup(self.stop_node)
        self.urls = [f"http://127.0.0.1:{PORT}"]
        super().setUp()

        self.create_client("wiki")
        self.tenant.create_users(["lea"], "Staff")
        self.tenant.create_user_with_password("sam", "Staff")
        self.provision("Staff")
        self.expect_links(active=2)
        nodes.run(CONFIG, "backup", "save", BACKUP)

        self.tenant.call("POST", "users/lea/disable")
        self.tenant.create_users(["hugo"], "Staff")
        self.sign_in("sam", "wiki")
        self.expect_groups(Staff=["hugo", "sam"])
        self.expect_active("hugo", "sam")

        self.stop_node()
        data = CONFIG.with_name("restored")
        nodes.run(CONFIG, "backup", "restore", BACKUP, "--data-dir", data)
        self.node = servers.start("restored", PORT, os.environ["BIN"], "start", "--config", CONFIG, "--data-dir", data)
        self.tenant.sign_in_as_root()

    def stop_node(self):
        self.node.terminate()
        self.node.wait()

    def start_provisioning(self):
        self.tenant.call("PATCH", SETTINGS, {"state": "active"})
        self.sync()

    def test_the_preview_names_the_leaver_and_the_lost_user(self):
        self.assertEqual(self.preview("held_reactivations", "unknown_users"), [["lea"], ["hugo"]])

        self.start_provisioning()
        self.assertEqual(self.list_orphans(), {"hugo": "unknown_user"})
        self.deactivate_orphan("hugo")
        self.expect_active("sam")

    def test_a_leaver_returns_only_after_a_confirmation(self):
        self.start_provisioning()
        self.assertEqual(self.app.list_active(), ["hugo", "sam"])
        self.assertEqual(self.app.list_groups(), [("Staff", ["hugo", "sam"])])
        self.expect_links(active=1, held=1)

        self.confirm_hold("lea", "reactivation")
        self.expect_active("hugo", "lea", "sam")
        self.expect_groups(Staff=["hugo", "lea", "sam"])

    def test_a_hidden_leaver_without_a_link_is_not_created_again(self):
        self.set_quirks(quirks.hide_inactive, quirks.upsert_by_email)
        self.tenant.call("DELETE", f"{SETTINGS}/users/lea")
        self.assertEqual(self.preview("held_reactivations", "sent"), [["lea"], []])

        self.start_provisioning()
        self.expect_links(active=1, held=1)
        self.assertEqual(self.app.list_active(), ["hugo", "sam"])

        self.confirm_hold("lea", "restored_creation")
        self.expect_active("hugo", "lea", "sam")

    def test_a_lost_sign_in_is_assumed(self):
        self.tenant.call("POST", "users/sam/disable")

        view = self.tenant.call("GET", "users/sam/offboarding")
        items = [(item["by"], item["state"], item["assumed"]) for item in view["items"] if item["client"] == "wiki"]
        self.assertEqual(items, [("manual", "pending", True)])
        self.assertFalse(view["complete"])
