"""Loses all nodes and restores them, with the settings and commands that the chart, Kustomize and Compose render.

The nodes are processes: only their addresses and paths differ from those in a container.
"""

import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.request
from contextlib import ExitStack
from pathlib import Path

import yaml

PROJECT = Path(__file__).resolve().parents[3]
BINARY = os.environ["BIN"]
ROOT = {"email": "maya@example.com", "password": "nine copper kettles sing"}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Node:
    """Runs its init container, if it has one, and then the node."""

    def __init__(self, directory, http):
        self.directory = directory
        self.http = http
        self.log = directory.with_suffix(".log")
        self.variables = {}
        self.commands = []
        self.process = None

    def start(self, variables, commands):
        self.directory.mkdir(exist_ok=True)
        self.log.write_text("")
        self.variables = variables
        self.commands = list(commands)
        self.run_next()

    def run_next(self):
        with self.log.open("a") as log:
            command = [BINARY, *self.commands.pop(0)]
            self.process = subprocess.Popen(command, env=self.variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def advance(self):
        if self.process and self.commands and self.process.poll() == 0:
            self.run_next()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def lose(self):
        self.kill()
        shutil.rmtree(self.directory)

    def run(self, *arguments):
        command = [BINARY, *arguments]
        return subprocess.run(command, env=self.variables, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout

    def request(self, path, body=None, token=None):
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        request = urllib.request.Request(f"http://{self.http}{path}", body and json.dumps(body).encode(), headers)
        with OPENER.open(request, timeout=30) as response:
            return json.load(response), response.headers


class Rehearsal(unittest.TestCase):
    def prepare(self, count):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.directory / "backups").mkdir()
        subprocess.run([BINARY, "init-secrets", self.directory / "keys"], capture_output=True, check=True)
        with ExitStack() as stack:
            listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(2 * count)]
            addresses = [f"127.0.0.1:{each.getsockname()[1]}" for each in listeners]

        self.peers = addresses[count:]
        self.nodes = [Node(self.directory / f"node-{number}", addresses[number]) for number in range(count)]
        for node in self.nodes:
            self.addCleanup(node.kill)

    def configure(self, containers):
        """`containers` has the variables and the commands of each node, as in a container."""
        names = [variables["CONCLAVE_ADVERTISE_ADDRESS"] for variables, _ in containers]
        places = dict(zip(names, self.peers, strict=False)) | {"/backups": str(self.directory / "backups")}
        pattern = re.compile("|".join(map(re.escape, places)))

        def localize(text):
            return pattern.sub(lambda match: places[match[0]], text)

        self.containers = []
        for node, peer, (variables, commands) in zip(self.nodes, self.peers, containers, strict=False):
            local = {name: localize(value) for name, value in variables.items()} | {
                "CONCLAVE_DATA_DIR": str(node.directory / "data"),
                "CONCLAVE_AUTHORITY_FILE": str(self.directory / "keys/authority.pem"),
                "CONCLAVE_KEY_FILE": str(self.directory / "keys/conclave.kek"),
                "CONCLAVE_HTTP_LISTEN": node.http,
                "CONCLAVE_PEER_LISTEN": peer,
                "CONCLAVE_DISCOVER": ",".join(self.peers),
            }
            self.containers.append((local, [[localize(each) for each in command] for command in commands]))

    def start(self, *numbers):
        for number in numbers:
            self.nodes[number].start(*self.containers[number])

    def lose(self, *numbers):
        for number in numbers:
            self.nodes[number].lose()
        # In a container, the directory of the secrets is read-only.
        (self.directory / "keys/conclave.member").unlink(missing_ok=True)

    def wait(self, condition):
        deadline, error = time.monotonic() + 120, None
        while time.monotonic() < deadline:
            for node in self.nodes:
                node.advance()
            try:
                if result := condition():
                    return result
            except (OSError, subprocess.CalledProcessError) as caught:
                error = caught
            time.sleep(0.1)
        logs = [f"--- {log.name}\n{log.read_text()[-1500:]}" for log in sorted(self.directory.glob("*.log"))]
        raise TimeoutError("\n".join(logs)) from error

    def wait_for_log(self, number, words):
        self.wait(lambda: words in self.nodes[number].log.read_text())

    def wait_for_cluster(self, *numbers):
        """Returns the ID of the cluster in which these nodes all vote."""

        def read_cluster(node):
            status = json.loads(node.run("members", "--json"))
            votes = any(member["is_voter"] for member in status["members"] if member["node"] == status["node"])
            return votes and node.request("/ready") and status["cluster"]

        [cluster] = {self.wait(lambda number=number: read_cluster(self.nodes[number])) for number in numbers}
        return cluster

    def create_production(self):
        self.start(0, 1, 2)
        cluster = self.wait_for_cluster(0, 1, 2)
        self.nodes[0].request("/v1/accounts", ROOT)
        self.wait_until_stored(cluster)
        return cluster

    def wait_until_stored(self, cluster):
        _, headers = self.wait(lambda: self.nodes[0].request("/v1/sign-in", ROOT))

        def is_stored():
            histories = [json.loads(line) for line in self.nodes[0].run("backup", "list", "--json").splitlines()]
            ranges = [each for history in histories if history["cluster"] == cluster for each in history["ranges"]]
            return any(each["to_revision"] >= int(headers["Conclave-Revision"]) for each in ranges)

        self.wait(is_stored)

    def sign_in(self, *numbers):
        for number in numbers:
            self.wait(lambda number=number: self.nodes[number].request("/v1/sign-in", ROOT))


def containers_of(objects, count):
    # These modules require Helm's environment, which the rehearsal of Compose does not.
    from kubelet import environment, expand

    spec = objects["StatefulSet/conclave"]["spec"]["template"]["spec"]
    containers = []
    for ordinal in range(count):
        fields = {"metadata.name": f"conclave-{ordinal}", "metadata.namespace": "identity"}
        steps = [*spec.get("initContainers", []), *spec["containers"]]
        commands = [[expand(argument, environment(step, fields)) for argument in step["args"]] for step in steps]
        containers.append((environment(steps[-1], fields), commands))
    return containers


class Chart(Rehearsal):
    def install(self, **restore):
        from test_chart import NO_BOOTSTRAP, render

        mounts = [{"name": "backups", "mountPath": "/backups"}]
        values = NO_BOOTSTRAP | {"backup": {"target": "/backups"}, "extraVolumeMounts": mounts, "restore": restore}
        self.configure(containers_of(render(values), 3))

    def test_a_name_restores_once(self):
        self.prepare(3)
        self.install()
        old = self.create_production()
        self.lose(0, 1, 2)

        self.install(name="first", keepApiKeys=True)
        self.start(0, 1, 2)
        restored = self.wait_for_cluster(0, 1, 2)
        self.assertNotEqual(restored, old)
        self.sign_in(0, 1, 2)

        self.nodes[0].kill()
        self.start(0)
        self.assertEqual(self.wait_for_cluster(0), restored)
        self.lose(0)
        self.start(0)
        self.wait(lambda: self.nodes[0].request("/ready"))
        self.assertIn(restored, self.nodes[0].run("members", "--json"))

        self.wait_until_stored(restored)
        self.lose(0, 1, 2)
        self.start(0, 1, 2)
        self.wait_for_log(0, "choose a new name")
        for node in self.nodes:
            node.kill()
            self.assertFalse((node.directory / "data/identity.toml").exists())

        self.install(name="second", history=restored)
        self.start(0, 1, 2)
        self.assertNotIn(self.wait_for_cluster(0, 1, 2), (old, restored))
        self.sign_in(2)


@unittest.skipUnless(shutil.which("kubectl"), "there is no kubectl")
class Kustomize(Rehearsal):
    def apply(self, count, *, restores):
        from test_chart import parse

        directory = self.directory / "manifests"
        shutil.copytree(PROJECT / "scripts/deploy/kubernetes", directory, dirs_exist_ok=True)
        target = "          env:\n            - {name: CONCLAVE_BACKUP_TARGET, value: /backups}\n"
        edits = [("statefulset.yaml", "          env:\n", target)]
        edits += [("kustomization.yaml", "# components:", "components:")] if restores else []
        for name, old, new in edits:
            (directory / name).write_text((directory / name).read_text().replace(old, new))

        objects = parse(subprocess.run(["kubectl", "kustomize", directory], capture_output=True, text=True, check=True).stdout)
        spec = objects["StatefulSet/conclave"]["spec"]["template"]["spec"]
        for restore in spec.get("initContainers", []):
            for field in ("image", "env", "securityContext", "resources", "volumeMounts"):
                self.assertEqual(restore[field], spec["containers"][0][field], field)
        self.configure(containers_of(objects, count))

    def test_three_of_five_pods_wait_for_the_restore(self):
        self.prepare(5)
        self.apply(3, restores=False)
        self.create_production()
        self.lose(0, 1, 2)

        self.apply(5, restores=True)
        self.start(2, 3, 4)
        for number in (2, 3, 4):
            self.wait_for_log(number, "Waiting for a cluster to join")
        self.start(0, 1)
        self.wait_for_cluster(0, 1, 2, 3, 4)
        self.sign_in(4)


class Compose(Rehearsal):
    def render(self, override):
        files = ["-f", PROJECT / "docker-compose.cluster.yml", "-f", override]
        command = [*os.environ["COMPOSE"].split(), *files, "config"]
        variables = os.environ | {"BACKUPS": "/backups", "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "key"}
        return yaml.safe_load(subprocess.run(command, env=variables, capture_output=True, check=True).stdout)["services"]

    def test_the_override_of_the_manual_keeps_the_data_volumes(self):
        [_, example] = re.findall(r"```yaml\n(.*?)```", (PROJECT / "docs/operate/containers.md").read_text(), re.DOTALL)
        override = Path(self.enterContext(tempfile.TemporaryDirectory())) / "override.yml"
        override.write_text(example)

        for service in self.render(override).values():
            self.assertLessEqual({"CONCLAVE_BACKUP_TARGET", "CONCLAVE_DISCOVER"}, service["environment"].keys())
            self.assertIn("/var/lib/conclave", [volume["target"] for volume in service["volumes"]])

    def test_the_others_join_the_restored_node(self):
        self.prepare(3)
        services = self.render(PROJECT / "tests/suites/compose/override.yml")
        self.configure([(services[f"node-{number}"]["environment"], [["start"]]) for number in (1, 2, 3)])
        old = self.create_production()
        self.lose(0, 1, 2)

        self.nodes[0].run("backup", "restore", self.directory / "backups", "--keep-api-keys")
        self.start(0, 1, 2)
        self.assertNotEqual(self.wait_for_cluster(0, 1, 2), old)
        self.sign_in(0, 1, 2)


if __name__ == "__main__":
    unittest.main()
