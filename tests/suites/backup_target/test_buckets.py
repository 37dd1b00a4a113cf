"""Buckets as companies run them: throttled, protected, archived, versioned, encrypted, and with narrow permissions."""

import re
import time

import buckets
from machines import start_nodes, stop_nodes
from scenario import Scenario, list_groups
from wire import wait_for


class Buckets(Scenario):
    def expect_healthy(self, node):
        wait_for("the restore check", lambda: node.read_metric("backup_restorable"), 1)
        wait_for("no error", lambda: node.read_metric("backup_target_failing"), 0)
        node.run("backup", "check")

    def test_a_throttled_bucket_loses_at_most_ten_seconds(self):
        """Follows the clock, and never waits for an upload."""
        self.gateway.throttle()
        self.start_cluster()
        load = self.start_load()
        for _ in range(3):
            time.sleep(12)
            self.crash_leader(load)

        ages = []
        for _ in range(60):
            time.sleep(0.5)
            ages.append(max(node.read_metric("backup_unstored_age_seconds") for node in self.nodes))
        groups = load.list_before(time.time() - 10)
        self.destroy_cluster()
        load.stop()

        self.assertLess(max(ages), 10)
        self.assertEqual(groups - list_groups(self.restore()), set())

    def test_a_restore_outlasts_a_long_throttling_and_says_so(self):
        self.start_cluster(1)
        self.destroy_cluster()
        until = time.monotonic() + 8
        self.gateway.rules.append(lambda _: (503, "SlowDown") if time.monotonic() < until else None)

        result = self.create_machine().try_run("backup", "restore", self.target)
        self.assertEqual(result.returncode, 0, result)
        self.assertIn("Retrying", result.stderr)

    def test_a_segment_that_always_fails_is_a_loss_that_can_be_accepted(self):
        self.start_cluster(1)
        kept = self.store_marker()
        self.store_marker()
        self.destroy_cluster()
        last = self.list_objects("log")[-1]
        self.gateway.rules.append(lambda request: (500, "InternalError") if request.path.endswith(last) else None)

        machine = self.create_machine()
        # It retries for two minutes.
        machine.timeout_s = 240
        self.assertIn(kept, list_groups(self.restore("--accept-loss", machine=machine)))

    def test_an_archived_cluster_does_not_matter_to_its_successor(self):
        self.start_cluster(1)
        old = self.read_history()["cluster"]
        self.destroy_cluster()
        restored = self.create_machine(backup_target=self.target)
        self.restore(machine=restored).create_group("Restored")
        self.expect_healthy(restored)
        new = restored.read_json("members")["cluster"]
        stop_nodes(restored)

        self.gateway.rules.append(lambda request: (403, "InvalidObjectState") if old in request.path else None)
        self.assertIn("archived", self.create_machine().run("backup", "restore", self.target, succeeds=False))
        self.assertIn("Restored", list_groups(self.restore("--history", new)))

    def test_a_bucket_that_denies_missing_keys_is_restored(self):
        self.gateway.denies_missing_keys = True
        self.start_cluster()
        load = self.start_load()
        self.crash_leader(load)

        self.expect_healthy(self.nodes[0])
        self.expect_all_restored(load)

    def test_a_bucket_that_returns_no_backup_fails_the_restore_check(self):
        self.start_cluster(1)
        (node,) = self.nodes
        stop_nodes(node)
        self.gateway.rules.append(lambda request: (403, "InvalidObjectState") if "/full/" in request.path else None)
        start_nodes(node)

        wait_for("the cause in `doctor`", lambda: "the object is archived" in node.try_run("doctor").stdout)
        node.run("doctor", succeeds=False)
        self.assertEqual(node.read_metric("backup_restorable"), 0)

    def test_retention_waits_for_protected_objects(self):
        self.gateway.protect_objects()
        self.start_cluster(1, backup_every="1m", backup_keep="1")
        (node,) = self.nodes
        (first,) = self.list_objects("full")
        load = self.start_load()

        wait_for("an attempt to delete", lambda: any(it.method == "DELETE" and it.path.endswith(first) for it in self.gateway.requests))
        self.store_marker()
        self.expect_healthy(node)
        self.assertEqual(node.read_metric("backup_target_failures_total"), 0)

        self.gateway.rules.clear()
        wait_for("the deletion", lambda: first not in self.list_objects("full"))
        self.expect_all_restored(load)

    def test_a_versioned_bucket_gets_one_version_of_each_object_and_survives_their_deletion(self):
        self.bucket.call("PUT", "", b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>", versioning="")
        self.addCleanup(self.bucket.call, "PUT", "", b"<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>", versioning="")
        self.start_cluster(1)
        marker = self.store_marker()
        self.destroy_cluster()
        names = self.bucket.list_names(self.prefix)
        self.assertEqual(sorted(key for key, _ in self.list_versions("Version") if "/probe-" not in key), names)

        for name in names:
            self.bucket.call("DELETE", name)
        self.assertIn("delete markers", self.create_machine().run("backup", "restore", self.target, succeeds=False))
        for name, version in self.list_versions("DeleteMarker"):
            self.bucket.call("DELETE", name, versionId=version)
        self.assertIn(marker, list_groups(self.restore()))

    def list_versions(self, kind):
        listing = self.bucket.call("GET", "", prefix=f"{self.prefix}/", versions="").decode()
        entries = re.findall(f"<{kind}>(.*?)</{kind}>", listing)
        return [(re.findall("<Key>([^<]*)", entry)[0], re.findall("<VersionId>([^<]*)", entry)[0]) for entry in entries]

    def test_the_server_encrypts_with_the_named_key(self):
        self.start_cluster(1, backup_s3_kms_key_id=buckets.KMS_KEY)
        for name in self.bucket.list_names(self.prefix):
            self.assertEqual(self.bucket.send("GET", name).headers["x-amz-server-side-encryption"], "aws:kms", name)
        self.expect_all_restored(self.start_load())

    def test_the_bucket_can_be_part_of_the_host_name(self):
        self.access |= {"backup_s3_endpoint": f"http://{buckets.DOMAIN}:9000", "backup_s3_url_style": "virtual"}
        self.access |= {"outbound_proxy": self.gateway.url, "outbound_proxy_dns": "on"}
        self.start_cluster(1)

        self.expect_all_restored(self.start_load())
        self.assertEqual([it.path for it in self.gateway.requests if it.path.startswith(f"/{buckets.BUCKET}")], [])
