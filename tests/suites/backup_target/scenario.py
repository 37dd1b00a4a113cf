"""The steps that the tests share. Each test has its own prefix, and ends with a search for leaks."""

import copy
import itertools
import json
import re
import secrets
import shutil
import unittest
from pathlib import Path
from tempfile import mkdtemp
from typing import Any

import buckets
from gateway import Gateway
from load import Load
from machines import BIN, Machine, find_leader, form_cluster, kill_nodes, start_nodes
from programs import PORT, WORK
from tenant import PASSWORD, Tenant
from wire import wait_for


class Scenario(unittest.TestCase):
    start_server = staticmethod(buckets.start_minio)

    def setUp(self) -> None:
        self.bucket = self.start_server()
        self.gateway = Gateway(self.bucket.host)
        self.addCleanup(self.gateway.close)

        self.prefix = secrets.token_hex(6)
        self.target = f"s3://{buckets.BUCKET}/{self.prefix}"
        self.directory = Path(mkdtemp(dir=WORK))
        self.ports = itertools.count(PORT + 3)
        self.nodes: list[Machine] = []
        self.overwritable: set[str] = set()
        self.secrets = {buckets.SECRET, PASSWORD, "X-Amz-Signature"}
        self.access = {
            "backup_s3_endpoint": self.gateway.url,
            "backup_s3_region": buckets.REGION,
            "backup_s3_access_key_id": buckets.ACCESS_KEY_ID,
            "backup_s3_secret_access_key": buckets.SECRET,
        }

    def tearDown(self) -> None:
        for log in self.directory.rglob("*.log"):
            text = log.read_text()
            # Shown only if the test fails.
            print(log, *re.findall(r"(?m)^.* (?:WARN|ERROR) .*", text)[-10:], sep="\n  ")
            self.assertEqual([word for word in (*self.secrets, "panicked at") if word in text], [], log.name)

        plaintexts = (*self.secrets, "@conclave.example", "$argon2", "marker-", "group.create")
        uploads: dict[str, bytes] = {}
        for request in self.gateway.list_changes():
            self.assertEqual([word for word in plaintexts if word.encode() in request.body], [], request.path)
            if request.method == "PUT" and request.path not in self.overwritable:
                self.assertTrue(uploads.setdefault(request.path, request.body) == request.body, f"{request.path} was overwritten")

    def create_nodes(self, count: int, settings: dict[str, str], binary: str = BIN) -> None:
        directory = Path(mkdtemp(dir=self.directory))
        form_cluster(directory, PORT, count, binary)
        self.nodes = [Machine(directory / f"node-{index + 1}", PORT + index, settings) for index in range(count)]
        self.addCleanup(kill_nodes, *self.nodes)

        for node in self.nodes:
            node.binary = binary
        start_nodes(*self.nodes)
        self.tenant = Tenant([node.url for node in self.nodes])

    def start_cluster(self, count: int = 3, **settings: str) -> None:
        self.create_nodes(count, self.access | {"backup_target": self.target} | settings)
        self.store_marker()

    def create_machine(self, **settings: str) -> Machine:
        """A machine that has only the key file and access to the bucket."""
        machine = Machine(Path(mkdtemp(dir=self.directory)) / "data", next(self.ports), self.access | settings)
        if self.nodes:
            shutil.copy(self.nodes[0].key_file, machine.key_file)
        self.addCleanup(kill_nodes, machine)
        return machine

    def start_load(self) -> Load:
        load = Load(self.tenant, [node.url for node in self.nodes])
        self.addCleanup(load.stopping.set)
        load.expect_writes()
        return load

    def store_marker(self) -> str:
        """Creates a group, and waits until it and all earlier writes can be restored."""
        name = f"marker-{secrets.token_hex(6)}"
        self.tenant.create_group(name)
        revision = self.read_revision()
        # That revision may have changed no row, and then only a later change stores it.
        self.tenant.create_group(f"after-{name}")

        wait_for(f"revision {revision} in the target", lambda: self.read_stored_revision() > revision)
        return name

    def read_revision(self) -> int:
        return int(max(node.read_metric("raft_revision") for node in self.nodes if node.process))

    def read_stored_revision(self) -> int:
        return max((span["to_revision"] for history in self.list_histories() for span in history["ranges"]), default=0)

    def list_histories(self) -> list[dict[str, Any]]:
        output = self.nodes[0].run("backup", "list", self.target, "--json")
        return [json.loads(line) for line in output.splitlines()]

    def read_history(self) -> dict[str, Any]:
        (history,) = self.list_histories()
        return history

    def expect_no_gap(self) -> None:
        history = self.read_history()
        self.assertEqual([len(history[part]) for part in ("ranges", "gaps", "full_backups")], [1, 0, 1], history)
        self.nodes[0].run("backup", "verify", self.target)

    def list_objects(self, kind: str) -> list[str]:
        return [name for name in self.bucket.list_names(self.prefix) if f"/{kind}/" in name]

    def crash_leader(self, load: Load) -> None:
        leader = find_leader(self.nodes)
        kill_nodes(leader)
        load.expect_writes()
        start_nodes(leader)

    def destroy_cluster(self) -> None:
        kill_nodes(*self.nodes)
        for node in self.nodes:
            shutil.rmtree(node.data)

    def restore(self, *flags: str, machine: Machine | None = None) -> Tenant:
        """Starts a restored cluster, and signs in to it."""
        machine = machine or self.create_machine()
        machine.run("backup", "restore", self.target, *flags)
        start_nodes(machine)

        tenant = copy.copy(self.tenant)
        tenant.urls = itertools.cycle([machine.url])
        tenant.sign_in_as_root()
        return tenant

    def expect_all_restored(self, load: Load) -> None:
        load.stop()
        self.store_marker()
        groups = list_groups(self.tenant)
        self.destroy_cluster()
        self.assertEqual(list_groups(self.restore()), groups)


def list_groups(tenant: Tenant) -> set[str]:
    return {group["name"] for group in tenant.list_all("groups") if not group["name"].startswith("after-")}
