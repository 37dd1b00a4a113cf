"""Conclave and etcd with one node on each machine of a test network, behind the same methods. Nodes are numbered from 0."""

import base64
import json
import secrets
import signal
from abc import ABC, abstractmethod
from contextlib import suppress
from typing import Any

import seed
from network import Machine
from processes import Failed, end, run, start, until

from cluster import SETTINGS, ask

# A large item has about this size: a role with 1,000 permissions, or a value of etcd.
LARGE_BYTES = 33_000


class DistantCluster(ABC):
    name: str

    def __init__(self, bench: Any, machines: list[Machine], port: int) -> None:
        self.machines = machines
        self.port = port
        self.urls = [f"http://{machine.client_ip}:{port}" for machine in machines]
        self.directory = bench.work / self.name
        self.directory.mkdir()
        self.processes: dict[int, Any] = {}

    def spawn_node(self, node: int, *command: object, **environment: str) -> None:
        wrapped = self.machines[node].wrap_command(*command)
        self.processes[node] = start(wrapped, self.directory / f"{node}.log", **environment)

    def kill_node(self, node: int) -> None:
        end(self.processes.pop(node), signal.SIGKILL)

    def kill_nodes(self) -> None:
        for node in list(self.processes):
            self.kill_node(node)

    def move_leader(self, target: int) -> None:
        """Also waits until every node serves."""

        def is_done() -> bool:
            leader = next((node for node in self.processes if self.is_leader(node)), None)
            if leader is not None and leader != target:
                self.transfer_leadership(leader, target)
            return leader == target and all(map(self.try_read, self.processes))

        until(f"node {target} of {self.name} as the leader", is_done, every=0.5)

    @abstractmethod
    def create(self) -> None: ...

    @abstractmethod
    def start_node(self, node: int) -> None: ...

    @abstractmethod
    def is_leader(self, node: int) -> bool: ...

    @abstractmethod
    def read_term(self) -> int: ...

    @abstractmethod
    def transfer_leadership(self, leader: int, target: int) -> None: ...

    @abstractmethod
    def try_read(self, node: int) -> bool:
        """The read is linearizable."""

    @abstractmethod
    def try_write(self, node: int, is_large: bool = False) -> bool: ...


class DistantConclave(DistantCluster):
    name = "Conclave"

    def __init__(self, bench: Any, machines: list[Machine], **settings: str) -> None:
        super().__init__(bench, machines, bench.port)
        self.binary = bench.binary
        self.settings = SETTINGS | settings
        self.ldap_addresses = [f"{machine.client_ip}:{self.port + 5}" for machine in machines]

    def create(self) -> None:
        for node, machine in enumerate(self.machines):
            settings = {
                "data_dir": self.directory / str(node),
                "key_file": self.directory / f"{node}.kek",
                "http_listen": f"{machine.client_ip}:{self.port}",
                "peer_listen": f"{machine.peer_ip}:{self.port + 1}",
                "ldap_listen": self.ldap_addresses[node],
            }
            self.find_config(node).write_text("".join(f'{name} = "{value}"\n' for name, value in settings.items()))
            self.add_node(node)

        until("three voters", lambda: self.read_status(0)["voters"] == len(self.machines), every=0.5)
        self.account = seed.account(self.urls[0])
        self.operate(0, "openid", "base", "https://id.example.com")

    def add_node(self, node: int) -> None:
        if node == 0:
            self.start_node(node)
        else:
            token = self.operate(0, "token", "create").strip()
            command = (self.binary, "join", "--config", self.find_config(node))
            self.spawn_node(node, *command, CONCLAVE_JOIN_TOKEN=token, **self.settings)
        until(f"node {node} ready", lambda: ask(self.urls[node], "GET", "/ready")[0] == 200, every=0.2)

    def start_node(self, node: int) -> None:
        self.spawn_node(node, self.binary, "start", "--config", self.find_config(node), **self.settings)

    def find_config(self, node: int) -> Any:
        return self.directory / f"{node}.toml"

    def operate(self, node: int, *command: object) -> str:
        return run(self.binary, *command, "--config", self.find_config(node))

    def read_status(self, node: int) -> dict[str, Any]:
        return json.loads(self.operate(node, "members", "--json"))

    def is_leader(self, node: int) -> bool:
        try:
            return self.read_status(node)["role"] == "leader"
        except Failed:
            return False

    def read_term(self) -> int:
        return max(self.read_status(node)["term"] for node in self.processes)

    def transfer_leadership(self, leader: int, target: int) -> None:
        # The target may not be up to date yet, and the caller tries again.
        with suppress(Failed):
            self.operate(leader, "step-down", "--to", self.read_status(target)["node"])

    def try_read(self, node: int) -> bool:
        return ask(self.urls[node], "GET", f"{self.account.base}/roles/deployer", self.account.root)[0] == 200

    def try_write(self, node: int, is_large: bool = False) -> bool:
        permissions = [f"{secrets.token_hex(14)}:use" for _ in range(1000 if is_large else 1)]
        role = {"name": f"r-{secrets.token_hex(8)}", "permissions": permissions}
        return ask(self.urls[node], "POST", f"{self.account.base}/roles", self.account.root, role)[0] == 201


class DistantEtcd(DistantCluster):
    name = "etcd"

    def __init__(self, bench: Any, machines: list[Machine]) -> None:
        super().__init__(bench, machines, bench.port + 2)

    def create(self) -> None:
        for node in range(len(self.machines)):
            self.start_node(node)

    def start_node(self, node: int) -> None:
        peers = [f"http://{machine.peer_ip}:{self.port + 1}" for machine in self.machines]
        flags = {
            "name": f"n{node}",
            "data-dir": self.directory / str(node),
            "listen-client-urls": self.urls[node],
            "advertise-client-urls": self.urls[node],
            "listen-peer-urls": peers[node],
            "initial-advertise-peer-urls": peers[node],
            "initial-cluster": ",".join(f"n{number}={peer}" for number, peer in enumerate(peers)),
            "logger": "zap",
        }
        self.spawn_node(node, "etcd", *(f"--{name}={value}" for name, value in flags.items()))

    def call(self, node: int, path: str, **body: str) -> dict[str, Any]:
        """Returns nothing if the request fails."""
        status, response, _ = ask(self.urls[node], "POST", f"/v3/{path}", body=body)
        return response if status == 200 else {}

    def is_leader(self, node: int) -> bool:
        status = self.call(node, "maintenance/status")
        return "leader" in status and status["leader"] == status["header"]["member_id"]

    def read_term(self) -> int:
        return max(int(self.call(node, "maintenance/status")["raftTerm"]) for node in self.processes)

    def transfer_leadership(self, leader: int, target: int) -> None:
        if status := self.call(target, "maintenance/status"):
            self.call(leader, "maintenance/transfer-leadership", targetID=status["header"]["member_id"])

    def try_read(self, node: int) -> bool:
        return bool(self.call(node, "kv/range", key="AAAA"))

    def try_write(self, node: int, is_large: bool = False) -> bool:
        value = base64.b64encode(secrets.token_bytes(LARGE_BYTES if is_large else 70)).decode()
        # Hexadecimal digits are valid base64.
        return bool(self.call(node, "kv/put", key=secrets.token_hex(8), value=value))
