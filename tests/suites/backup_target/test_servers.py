"""What must hold on both S3 servers."""

import time
from datetime import UTC, datetime
from pathlib import Path

import browser
import buckets
from machines import find_leader, start_nodes
from scenario import Scenario, list_groups
from tenant import PASSWORD
from wire import Request, wait_for


class OnMinio(Scenario):
    def start_company(self):
        self.start_cluster()
        for group in ("Staff", "Finance"):
            self.tenant.create_group(group)
        self.tenant.create_user_with_password("sam", "Staff", "Finance")
        self.tenant.create_user_with_password("lea", "Staff")

        settings = {"redirect_uris": ["https://wiki.example.com/callback"], "access": {"groups": ["Staff"]}}
        self.client = self.tenant.call("POST", "clients", {"id": "wiki", "name": "Wiki", **settings})
        self.secrets.add(self.client["client_secret"])
        browser.sign_in(self.tenant, self.client, "lea")

    def expect_company_restored(self, groups):
        restored = self.restore("--keep-api-keys")
        self.assertEqual(groups - list_groups(restored), set())
        self.assertNotIn("Finance", list_groups(restored))
        browser.sign_in(restored, self.client, "sam")

        base = f"/v1/accounts/{restored.id}"
        leaver = Request("POST", f"{base}/sign-in", {"login": "lea", "password": PASSWORD}, headers={"content-type": "application/json"})
        self.assertIn(restored.send(leaver).status, (401, 403))
        old_session = Request("GET", f"{base}/groups", headers={"authorization": f"Bearer {self.tenant.token}"})
        self.assertEqual(restored.send(old_session).status, 401)

    def expect_group_back(self, point):
        restored = self.restore("--to", point)
        self.assertEqual(len(restored.list_all("groups/Finance/members")), 1)

    def test_a_lost_cluster_is_restored(self):
        self.start_company()
        revision = self.read_revision()
        load = self.start_load()

        self.gateway.fault = "down"
        self.tenant.call("DELETE", "groups/Finance")
        self.crash_leader(load)
        self.tenant.call("POST", "users/lea/disable")
        self.gateway.fault = None

        groups = load.list_before(time.time())
        self.store_marker()
        self.destroy_cluster()
        load.stop()

        self.expect_company_restored(groups)
        self.expect_group_back(str(revision))
        self.expect_no_gap()

    def test_at_most_ten_seconds_are_lost(self):
        """Follows the clock, and never waits for an upload."""
        self.start_company()
        load = self.start_load()
        time.sleep(15)
        find_leader(self.nodes).run("step-down")
        time.sleep(15)

        self.gateway.fault = "down"
        time.sleep(15)
        self.crash_leader(load)
        time.sleep(17)
        self.tenant.call("DELETE", "groups/Finance")
        minute_before = datetime.fromtimestamp(time.time() - 60, UTC)
        self.gateway.fault = None

        self.tenant.call("POST", "users/lea/disable")
        disabled_at = time.time()
        self.crash_leader(load)
        time.sleep(max(0, disabled_at + 10 - time.time()))
        groups = load.list_before(time.time() - 10)
        self.destroy_cluster()
        load.stop()

        self.expect_company_restored(groups)
        self.expect_group_back(minute_before.strftime("%Y-%m-%dT%H:%M:%SZ"))
        self.nodes[0].run("backup", "verify", self.target)

    def test_a_restore_stops_before_a_damaged_segment(self):
        self.start_cluster(1)
        kept = self.store_marker()
        count = len(self.list_objects("log"))
        self.store_marker()
        lost = self.store_marker()
        self.destroy_cluster()

        name, neighbor = self.list_objects("log")[count : count + 2]
        for kind, content in self.list_damages(name, neighbor):
            with self.subTest(kind):
                machine = self.damage(name, content)
                groups = list_groups(self.restore("--accept-loss", machine=machine))
                self.assertEqual(groups & {kept, lost}, {kept})

    def test_a_damaged_full_backup_or_head_is_named(self):
        self.start_cluster(1)
        self.store_marker()
        self.destroy_cluster()

        newest_head = next(name for name in self.list_objects("heads") if name.split("/")[-1].isdigit())
        for name in (self.list_objects("full")[0], newest_head):
            original = self.bucket.call("GET", name)
            for kind, content in self.list_damages(name, self.list_objects("log")[0]):
                # The last segment has a copy of a missing head.
                if (kind, name) == ("missing", newest_head):
                    continue
                with self.subTest(kind, name=name):
                    self.damage(name, content)
            self.bucket.call("PUT", name, original)
        self.expect_no_gap()

    def list_damages(self, name, neighbor):
        content = self.bucket.call("GET", name)
        altered = bytearray(content)
        altered[-20] ^= 1
        return [("missing", b""), ("cut", content[:-20]), ("swapped", self.bucket.call("GET", neighbor)), ("altered", bytes(altered))]

    def damage(self, name, content):
        """Returns a machine on which an unconfirmed restore has failed."""
        self.bucket.call("PUT" if content else "DELETE", name, content)
        machine = self.create_machine()
        for command in ("verify", "restore"):
            self.assertIn(name.removeprefix(f"{self.prefix}/"), machine.run("backup", command, self.target, succeeds=False))
        self.assertFalse((machine.data / "identity.toml").exists())
        return machine

    def test_retention_deletes_only_what_no_kept_point_needs(self):
        self.start_cluster(1, backup_every="1m", backup_keep="1")
        revision = self.read_revision()
        self.store_marker()
        outdated = {*self.list_objects("full"), self.list_objects("log")[0]}
        self.bucket.call("PUT", f"{self.prefix}/notes.txt", b"of the owner")

        load = self.start_load()
        wait_for("the deletion", lambda: outdated.intersection(self.bucket.list_names(self.prefix)), set())
        self.expect_all_restored(load)
        self.expect_no_gap()

        self.restore("--to", str(self.read_history()["ranges"][0]["from_revision"]))
        error = self.create_machine().run("backup", "restore", self.target, "--to", str(revision), succeeds=False)
        self.assertIn("cannot be restored", error)
        self.assertEqual(self.bucket.call("GET", f"{self.prefix}/notes.txt"), b"of the owner")

    def expect_cause(self, cause, **settings):
        machine = self.create_machine(**{"backup_target": self.target} | settings)
        start_nodes(machine)
        machine.expect_log(cause)
        wait_for("the cause in `doctor`", lambda: cause in machine.try_run("doctor").stdout)
        self.assertIn(cause, machine.run("backup", "check", succeeds=False))

    def test_a_wrong_secret_is_named(self):
        self.secrets.add("a-mistyped-secret")
        self.expect_cause("the secret access key is wrong", backup_s3_secret_access_key="a-mistyped-secret")

    def test_a_wrong_access_key_is_named(self):
        self.expect_cause("the access key ID is unknown", backup_s3_access_key_id="nobody")

    def test_a_wrong_region_is_named(self):
        self.expect_cause(f"the bucket is in the region {buckets.REGION}", backup_s3_region="us-west-2")

    def test_a_wrong_bucket_is_named(self):
        self.expect_cause("the bucket does not exist", backup_target="s3://mistyped/prod")

    def test_a_wrong_clock_is_named(self):
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        machine = self.create_machine(backup_target=self.target)
        machine.launch(LD_PRELOAD=str(library), FAKETIME="-1h", FAKETIME_DONT_FAKE_MONOTONIC="1")
        wait_for("the node", machine.is_ready)
        machine.expect_log("the clocks of this machine and the server differ")


class OnSeaweedFs(OnMinio):
    start_server = staticmethod(buckets.start_seaweedfs)

    # SeaweedFS ignores the region.
    test_a_wrong_region_is_named = None
