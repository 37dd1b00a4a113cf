"""Uploads through faults of the nodes and the bucket, and through the network's intermediaries."""

import os
import re
import signal
import ssl
import subprocess
import time
import unittest

import programs
from gateway import SLOW_S, Gateway
from machines import BIN, find_leader, kill_nodes, start_nodes, stop_nodes
from scenario import Scenario, list_groups
from wire import wait_for


class Uploads(Scenario):
    def test_a_new_leader_continues_without_a_gap(self):
        self.start_cluster()
        load = self.start_load()
        find_leader(self.nodes).run("step-down")
        self.store_marker()
        self.crash_leader(load)

        self.expect_all_restored(load)
        self.expect_no_gap()

    def test_a_fast_rolling_restart_leaves_no_gap(self):
        self.start_cluster()
        load = self.start_load()
        for _ in range(9):
            leader = find_leader(self.nodes)
            stop_nodes(leader)
            start_nodes(leader)

        self.expect_all_restored(load)
        self.expect_no_gap()

    def test_a_paused_leader_causes_no_fork(self):
        self.start_cluster()
        load = self.start_load()
        leader = find_leader(self.nodes)
        self.gateway.fault = "hung"
        count = len(self.gateway.list_changes())
        wait_for("an unfinished upload", lambda: len(self.gateway.list_changes()) > count)

        leader.process.send_signal(signal.SIGSTOP)
        self.gateway.fault = None
        revision = find_leader([node for node in self.nodes if node is not leader]).read_metric("raft_revision")
        wait_for("the successor's upload", lambda: self.read_stored_revision() > revision)
        leader.process.send_signal(signal.SIGCONT)
        self.store_marker()

        self.expect_all_restored(load)
        self.expect_no_gap()

    def test_a_hung_slow_or_full_bucket_delays_no_write(self):
        self.start_cluster()
        load = self.start_load()
        # The hang outlasts the timeout of an upload.
        for fault, seconds in (("hung", 28), ("slow", 12), ("full", 12)):
            self.gateway.fault = fault
            end = time.monotonic() + seconds
            while (begun := time.monotonic()) < end:
                load.expect_writes(3)
                self.assertLess(time.monotonic() - begun, SLOW_S / 2, fault)

            if fault != "slow":
                wait_for("the age on each node", lambda: all(node.read_metric(UNSTORED_AGE) > 10 for node in self.nodes))
            if fault == "full":
                wait_for("the cause in `doctor`", lambda: "the target is full" in self.nodes[0].try_run("doctor").stdout)
            self.gateway.fault = None
            self.store_marker()

        self.expect_all_restored(load)
        self.expect_no_gap()

    def test_a_full_backup_closes_a_gap(self):
        self.start_cluster(snapshot_every="100")
        before = self.read_stored_revision()
        self.gateway.fault = "down"
        load = self.start_load()
        within = self.read_revision()
        # After a restart, the journal begins at the last snapshot.
        load.expect_writes(500)
        kill_nodes(*self.nodes)
        start_nodes(*self.nodes)
        self.gateway.fault = None

        self.expect_all_restored(load)
        history = self.read_history()
        self.assertEqual([len(history[part]) for part in ("ranges", "gaps", "full_backups")], [2, 1, 2], history)
        self.assertTrue(any("backup has a gap" in node.log.read_text() for node in self.nodes))

        error = self.create_machine().run("backup", "restore", self.target, "--to", str(within), succeeds=False)
        self.assertIn("cannot be restored", error)
        self.restore("--to", str(before))

    def expect_lossless_stop(self, stop):
        self.start_cluster()
        load = self.start_load()
        stop()
        load.stop()
        self.destroy_cluster()
        self.assertEqual(load.list_before(time.time()) - list_groups(self.restore()), set())

    def test_a_graceful_stop_of_all_nodes_at_once_loses_nothing(self):
        self.expect_lossless_stop(lambda: stop_nodes(*self.nodes))

    def test_a_graceful_stop_of_each_node_in_turn_loses_nothing(self):
        self.expect_lossless_stop(lambda: [stop_nodes(node) for node in (find_leader(self.nodes), *self.nodes)])

    def test_an_idle_cluster_uploads_one_small_heartbeat_a_minute(self):
        self.start_cluster()
        # The audit record of the full backup is a change too.
        time.sleep(20)
        count = len(self.gateway.requests)
        time.sleep(130)

        requests = [request for request in self.gateway.requests[count:] if request.method != "GET"]
        self.assertEqual({(request.method, request.path.split("/")[-2]) for request in requests}, {("PUT", "heads")})
        self.assertIn(len(requests), (2, 3))
        self.assertLess(max(len(request.body) for request in requests), 2048)
        self.assertEqual([node.read_metric(UNSTORED_AGE) for node in self.nodes], [0, 0, 0])

    @unittest.skipUnless(os.environ.get("OLD"), "OLD does not name the binary of an earlier release")
    def test_a_replay_crosses_an_upgrade(self):
        old = os.environ["OLD"]
        # 0.5.0 has no backup target. With a later release, the replay begins with what that release has uploaded.
        has_target = subprocess.check_output([old, "--version"], text=True).split()[1] != "0.5.0"
        self.create_nodes(3, self.access | {"backup_target": self.target} if has_target else {}, old)
        if has_target:
            self.store_marker()

        first, second, last = self.nodes
        level = first.read_metric("level")
        load = self.start_load()
        for node in (first, second):
            self.upgrade(node)
            # The leaders of both releases continue each other.
            for leader in (node, last) if has_target else ():
                self.store_marker()
                self.transfer_leadership(leader)
        if has_target:
            self.store_marker()
        if find_leader(self.nodes) is last:
            last.run("step-down")

        self.store_marker()
        early = self.store_marker()
        revision = self.read_revision()
        self.assertEqual(first.read_metric("level"), level)
        self.upgrade(last)
        wait_for("a higher feature level", lambda: first.read_metric("level") > level)
        late = self.store_marker()
        # Release 0.6.0 overwrites the first head of a timeline, and that is its only one.
        self.overwritable = {path for path in self.gateway.stored if re.search("/heads/[0-9a-f-]{36}$", path)}

        self.expect_all_restored(load)
        self.expect_no_gap()
        self.assertEqual(list_groups(self.restore("--to", str(revision))) & {early, late}, {early})

    def transfer_leadership(self, node):
        if find_leader(self.nodes) is not node:
            node.run("step-down", "--to", str(self.nodes.index(node) + 1))
        wait_for("the new leader", lambda: find_leader(self.nodes) is node)

    def upgrade(self, node):
        stop_nodes(node)
        node.binary = BIN
        node.settings = self.access | {"backup_target": self.target}
        start_nodes(node)

    def enable_tls(self):
        request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1"]
        authority = "-subj /CN=CA -keyout ca.key -out ca.pem"
        server = "-subj /CN=S3 -keyout s3.key -out s3.pem -CA ca.pem -CAkey ca.key"
        server += " -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
        for flags in (authority, server):
            subprocess.run(request + flags.split(), cwd=self.directory, capture_output=True, check=True)

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.directory / "s3.pem", self.directory / "s3.key")
        self.gateway = Gateway(self.bucket.host, context)
        self.addCleanup(self.gateway.close)
        self.access |= {"backup_s3_endpoint": self.gateway.url, "backup_s3_ca_file": str(self.directory / "ca.pem")}

    def test_a_private_ca_is_trusted_only_if_configured(self):
        self.enable_tls()
        self.start_cluster(1)
        self.expect_all_restored(self.start_load())

        del self.access["backup_s3_ca_file"]
        self.assertIn("backup_s3_ca_file", self.create_machine().run("backup", "verify", self.target, succeeds=False))

    def test_nodes_and_commands_use_the_outbound_proxy(self):
        self.enable_tls()
        port = next(self.ports)
        config = self.directory / "tinyproxy.conf"
        rules = f"ConnectPort {self.gateway.server_port}\nBasicAuth conclave of-the-proxy\n"
        config.write_text(f"Listen 127.0.0.1\nPort {port}\nBind 127.0.0.2\n{rules}")
        self.addCleanup(programs.kill, programs.start(["tinyproxy", "-d", "-c", config], config.with_suffix(".out"), {}))
        wait_for("tinyproxy", lambda: programs.is_listening(port))

        self.secrets.add("of-the-proxy")
        self.access |= {"outbound_proxy": f"http://127.0.0.1:{port}", "outbound_proxy_credentials": "conclave:of-the-proxy"}
        self.start_cluster(1)
        self.expect_all_restored(self.start_load())
        self.assertEqual({request.source for request in self.gateway.requests}, {"127.0.0.2"})


UNSTORED_AGE = "backup_unstored_age_seconds"
