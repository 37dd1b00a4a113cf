"""The nodes as processes, and what an operator does with them."""

import itertools
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import tally
from network import Machine
from outcomes import Unknown, require, retry, wait_until
from programs import ENVIRONMENT
from transport import send

SIZE = 3
TRAILS = ("acts", "checks")
COMMAND_TIMEOUT_S = 300
# Issuers begin with this, as with the URL of a load balancer. Nothing listens there.
BASE_URL = "http://localhost:8000"
SETTINGS = {
    "outbound_allow": "127.0.0.1",
    "argon2_memory_kib": "7168",
    "argon2_iterations": "1",
    "hash_threads": "2",
    "promote_after": "1s",
    # The administrator signs in once.
    "access_token_lifetime": "1d",
    # Even a short run takes snapshots, and sends them to new nodes.
    "snapshot_every": "1000",
} | {f"rate_limit_{name}": "off" for name in ("login", "refresh", "service", "ldap", "register", "api")}


class Node:
    def __init__(self, directory: Path, number: int, machine: Machine, shared_settings: dict[str, str]) -> None:
        self.name = f"node-{number}"
        self.http_port = 8000 + number
        self.ldap_port = 10000 + number
        self.machine = machine
        self.data = directory / self.name
        self.key_file = directory / f"{self.name}.kek"
        self.log = directory / f"{self.name}.log"
        self.config = directory / f"{self.name}.toml"
        self.process: subprocess.Popen[bytes] | None = None
        self.is_cut_off = False

        settings = SETTINGS | shared_settings | {
            "zone": f"region-{machine.number + 1}",
            "data_dir": str(self.data),
            "key_file": str(self.key_file),
            "http_listen": f"{machine.client_ip}:{self.http_port}",
            "peer_listen": f"{machine.peer_ip}:{9000 + number}",
            "ldap_listen": f"{machine.client_ip}:{self.ldap_port}",
        }
        self.config.write_text("".join(f'{name} = "{value}"\n' for name, value in settings.items()))
        machine.publish_ports(self.http_port, self.ldap_port)

    def start(self, join_token: str = "") -> None:
        command = self.machine.wrap_command(os.environ["BIN"], "join" if join_token else "start", "--config", self.config)
        environment = ENVIRONMENT | ({"CONCLAVE_JOIN_TOKEN": join_token} if join_token else {})
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        self.wait_until_ready()

    def wait_until_ready(self) -> None:
        def probe() -> None:
            self.check_process()
            send(self.http_port, "GET", "/ready").expect(200)

        retry(probe)

    def kill(self) -> None:
        process, self.process = self.process, None
        if process:
            process.kill()
            process.wait()

    def check_process(self) -> None:
        process = self.process
        if process and process.poll() is not None:
            require(self.process is not process, f"{self.name} has exited with {process.returncode}")

    def operate(self, *arguments: str) -> str:
        result = run_command(*arguments, "--config", str(self.config))
        if result.returncode != 0:
            raise Unknown(f"conclave {' '.join(arguments)} at {self.name}: {result.stderr.strip()}")
        return result.stdout.strip()

    def read_status(self) -> dict[str, Any]:
        return json.loads(self.operate("members", "--json"))

    def read_metrics(self) -> dict[str, float]:
        text = send(self.http_port, "GET", "/metrics").expect(200).text
        return {name: float(value) for name, value in re.findall(r"^([^#\n]+) (\S+)$", text, re.MULTILINE)}


class Cluster:
    def __init__(self, directory: Path, machines: list[Machine], settings: dict[str, str]) -> None:
        self.settings = settings
        self.directory = directory
        self.machines = machines
        self.numbers = itertools.count(1)
        self.turns = itertools.count()
        # Replaced as a whole, because other threads iterate over it.
        self.nodes: list[Node] = []

    @property
    def survivor(self) -> Node:
        """This node is cut off like the others, but never killed, so that a leak has the whole run to show."""
        return self.nodes[0]

    @property
    def connected_nodes(self) -> list[Node]:
        return [node for node in self.nodes if not node.is_cut_off]

    def start(self) -> None:
        self.add_node(self.machines[0]).start()
        self.join_other_nodes()
        retry(lambda: self.survivor.operate("openid", "base", BASE_URL))

    def join_other_nodes(self) -> None:
        for machine in self.machines[1:]:
            token = retry(lambda: self.survivor.operate("token", "create"))
            self.add_node(machine).start(token)
        self.wait_until_healthy()

    def stop(self) -> None:
        for node in self.nodes:
            node.kill()

    def destroy(self) -> None:
        """No configuration names the data afterwards. It is kept only to diagnose a failure."""
        self.stop()
        for node in self.nodes:
            node.data.rename(node.data.with_suffix(".lost"))
        self.nodes = []

    def add_node(self, machine: Machine) -> Node:
        node = Node(self.directory, next(self.numbers), machine, self.settings)
        self.nodes = [*self.nodes, node]
        return node

    def pick_node(self) -> Node:
        """Each node in turn, also a dead one. One that is cut off gets fewer turns, because each takes seconds."""
        turn = next(self.turns)
        nodes = self.nodes if turn % 10 == 0 else self.connected_nodes
        return nodes[turn % len(nodes)]

    def find_leader(self) -> Node:
        for node in self.nodes:
            if node.read_status()["role"] == "leader":
                return node
        raise Unknown("no node leads")

    def wait_until_healthy(self) -> None:
        def is_healthy() -> bool:
            members = self.find_leader().read_status()["members"]
            return len(members) == SIZE and all(member["is_voter"] and member["is_healthy"] for member in members)

        wait_until(f"the cluster has {SIZE} healthy voters", is_healthy)
        wait_until("a region may fail", lambda: self.find_leader().read_metrics().get("conclave_raft_zone_tolerance") == 1)
        if "read_lease" in self.settings:
            wait_until("every node holds a read lease", lambda: all(node.read_metrics()["conclave_read_lease_valid"] for node in self.nodes))

    def compare_digests(self) -> None:
        def read_digests() -> list[str]:
            with ThreadPoolExecutor(SIZE) as pool:
                statuses = list(pool.map(Node.read_status, self.nodes))
            if len({status["applied"] for status in statuses}) > 1:
                raise Unknown("the nodes are never at the same log entry")
            return [status["digest"] for status in statuses]

        digests = retry(read_digests)
        require(len(set(digests)) == 1, f"the digests differ at the same log entry: {digests}")
        tally.count("digests compared")

    def check_logs(self) -> None:
        for log in self.directory.glob("node-*.log"):
            require("panic" not in log.read_text(errors="replace"), f"{log} reports a panic")

    def verify_audit_log(self, node: Node, account_id: str, trail: str) -> list[str]:
        """Returns the records, without the header."""
        export = self.directory / f"{node.name}-{trail}.jsonl"
        records = retry(lambda: node.operate("audit", "export", "--account", account_id, "--trail", trail))
        require(records, f"{node.name} exports no {trail}")
        export.write_text(records + "\n")

        result = run_command("audit", "verify", str(export))
        require(result.returncode == 0, f"{export}: {result.stdout}{result.stderr}")
        tally.count("audit logs verified")
        return records.splitlines()[1:]


def run_command(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [os.environ["BIN"], *arguments]
    return subprocess.run(command, input="", capture_output=True, text=True, env=ENVIRONMENT, timeout=COMMAND_TIMEOUT_S, check=False)
