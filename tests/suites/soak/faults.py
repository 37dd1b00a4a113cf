"""Kills, cuts off and replaces nodes, one at a time."""

import subprocess
import threading
import time
from random import Random

import tally
from nodes import Cluster, Node
from outcomes import Unknown, retry

KINDS = ("kill leader", "kill follower", "cut off leader", "cut off follower", "replace leader", "replace follower")
OUTAGE_S = (6, 15)

# Clients and the provisioned application stay reachable, so a node that is cut off can still do harm.
# Only packets between machines cross the bridge's forward hook.
FIREWALL = """
table bridge soak {{
  chain forward {{
    type filter hook forward priority 0
    ip saddr {ip} drop
    ip daddr {ip} drop
  }}
}}
"""


class Faults:
    def __init__(self, cluster: Cluster, random: Random, pause_s: float) -> None:
        self.cluster = cluster
        self.random = random
        self.pause_s = pause_s

    def run(self, stop: threading.Event) -> None:
        while True:
            for kind in self.random.sample(KINDS, len(KINDS)):
                if stop.wait(self.pause_s):
                    return
                self.inject_fault(kind)

    def inject_fault(self, kind: str) -> None:
        action, _, role = kind.rpartition(" ")
        outage_s = self.random.uniform(*OUTAGE_S)
        node = retry(lambda: self.choose_victim(role, is_fatal=action != "cut off"))
        with (self.cluster.directory / "faults.log").open("a") as log:
            print(time.strftime("%FT%TZ", time.gmtime()), kind, node.name, f"{outage_s:.0f} s", file=log)

        inject = {"kill": self.kill_node, "cut off": self.cut_off_node, "replace": self.replace_node}[action]
        inject(node, outage_s)

        self.cluster.wait_until_healthy()
        self.cluster.compare_digests()
        tally.count(f"fault: {kind}")

    def choose_victim(self, role: str, is_fatal: bool) -> Node:
        leader = self.cluster.find_leader()
        candidates = [leader] if role == "leader" else [node for node in self.cluster.nodes if node is not leader]
        if is_fatal and self.cluster.survivor in candidates:
            candidates.remove(self.cluster.survivor)

        if not candidates:
            leader.operate("step-down")
            raise Unknown(f"{leader.name} keeps the leadership")
        return self.random.choice(candidates)

    def kill_node(self, node: Node, outage_s: float) -> None:
        node.kill()
        time.sleep(outage_s)
        node.start()

    def cut_off_node(self, node: Node, outage_s: float) -> None:
        rules = FIREWALL.format(ip=node.machine.peer_ip)
        subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)
        node.is_cut_off = True
        time.sleep(outage_s)

        node.is_cut_off = False
        subprocess.run(["nft", "delete", "table", "bridge", "soak"], check=True)
        node.wait_until_ready()

    def replace_node(self, node: Node, outage_s: float) -> None:
        node_id = retry(node.read_status)["node"]
        node.kill()
        time.sleep(outage_s)

        token = retry(lambda: self.cluster.survivor.operate("replace", str(node_id), "--no-wait"))
        self.cluster.nodes = [other for other in self.cluster.nodes if other is not node]
        self.cluster.add_node(node.machine).start(token)
