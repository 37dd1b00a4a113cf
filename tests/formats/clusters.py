#!/usr/bin/env python3
"""Upgrades clusters of release 0.2.0 in situations that only time or a mistake brings about.

usage: [OLD=FILE] clusters.py PROGRAM

expired: three nodes were off until their certificates had ended, and start with PROGRAM.
copied: a copy of a node's data folder is started with PROGRAM, while the node itself still runs 0.2.0, and after that.

OLD is a dynamically linked binary of 0.2.0; by default it is built from its commit. Needs Debian's faketime. Standard
library only.
"""

import argparse
import calendar
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from nodes import HOST, Clock, Failure, Node, call, free_port

BUILD_RELEASE = pathlib.Path(__file__).resolve().parents[2] / "scripts" / "build_release.sh"
ROOT = {"email": "root@example.com", "password": "a long and unusual sentence"}
DAY = 86400
# As long as anything may take on a busy machine.
PATIENCE = 60


class Cluster:
    """Three nodes with all data in `folder`. What still runs at the end of the `with` block is killed."""

    def __init__(self, released: pathlib.Path, clock: Clock, folder: pathlib.Path) -> None:
        self.folder, self.running, self.written = folder, list[Node](), list[str]()
        self.peers = [f"{HOST}:{free_port()}" for _ in range(3)]
        made = [released, "prepare", "--nodes", "3", "--data", folder]
        subprocess.run(made, env=clock.environment(), check=True, stdout=subprocess.DEVNULL)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.running:
            node.process.kill()
            node.process.wait()

    def node(self, number: int, program: pathlib.Path, clock: Clock, name: str | None = None) -> Node:
        """The node of that number, or a copy of it: that has a folder of its own, `name`, and other ports."""
        own = f"{HOST}:{free_port()}" if name else self.peers[number - 1]
        settings = {
            "key_file": str(self.folder / "conclave.kek"),
            "peer_listen": own,
            "join": [peer for peer in self.peers if number > 1 and peer != self.peers[number - 1]],
            "node_certificate_lifetime": "90d",
            "heartbeat": "100ms",
            "election_min": "400ms",
            "election_max": "800ms",
        }
        return Node(program, clock, self.folder, name or f"node-{number}", own, settings)

    def start(self, *nodes: Node) -> None:
        """Starts them at once, because one alone may have no majority, and waits until all three vote."""
        for node in nodes:
            node.start()
            self.running.append(node)
        for node in nodes:
            node.wait_until_ready()
        until("three voters", lambda: sum(each["is_voter"] for each in nodes[0].ask("members")["members"]) == 3)

    def stop(self, *nodes: Node) -> None:
        for node in nodes:
            node.process.terminate()
        for node in nodes:
            node.stop()
            self.running.remove(node)

    def write(self, name: str) -> None:
        """Creates a role through each node."""
        for number, node in enumerate(self.running):
            role = f"{name}-{number}"
            account, token = sign_in(node)
            must(201, node, "POST", f"/v1/accounts/{account}/roles", {"name": role}, token, role)
            self.written.append(role)

    def check(self) -> None:
        """Each node must have all that was acknowledged."""
        for node in self.running:
            account, token = sign_in(node)
            for role in self.written:
                must(200, node, "GET", f"/v1/accounts/{account}/roles/{role}", token=token)


def until(what: str, is_so: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE
    while not is_so():
        if time.monotonic() > end:
            raise Failure(f"after {PATIENCE} s there is still not: {what}")
        time.sleep(0.1)


def must(
    status: int,
    node: Node,
    method: str,
    path: str,
    body: Any = None,
    token: str | None = None,
    key: str | None = None,
) -> Any:
    """What a node answers. It is asked again while nobody leads. With `key`, a write is done once all the same."""
    end, headers = time.monotonic() + PATIENCE, {"idempotency-key": key} if key else None
    while True:
        reply = call(node.port, method, path, body, token, headers)
        if reply.status == status:
            return reply.data
        if reply.status not in (0, 503) or time.monotonic() > end:
            raise Failure(f"{method} {path} answered {reply.status}, not {status}: {reply.data}\n{node.tail()}")
        time.sleep(0.1)


def sign_in(node: Node) -> tuple[str, str]:
    """The account of the root user, and a token."""
    signed = must(200, node, "POST", "/v1/sign-in", ROOT)
    return signed["account"], signed["access_token"]


def expired(released: pathlib.Path, program: pathlib.Path, folder: pathlib.Path) -> None:
    then = Clock(time.time() - 100 * DAY)
    with Cluster(released, then, folder) as cluster:
        nodes = [cluster.node(number, released, then) for number in (1, 2, 3)]
        cluster.start(*nodes)
        must(201, nodes[0], "POST", "/v1/accounts", ROOT)
        cluster.write("before")
        cluster.stop(*nodes)

        nodes = [cluster.node(number, program, Clock()) for number in (1, 2, 3)]
        cluster.start(*nodes)
        cluster.check()
        cluster.write("after")
        cluster.check()

        def have_new_certificates() -> bool:
            given = nodes[0].ask("certs", "list")["certificates"]
            ends = [(each["node"], time.strptime(each["expires_at"][:19], "%Y-%m-%dT%H:%M:%S")) for each in given]
            return {node for node, end in ends if calendar.timegm(end) > time.time()} == {1, 2, 3}

        until("a new certificate of each node", have_new_certificates)


def copied(released: pathlib.Path, program: pathlib.Path, folder: pathlib.Path) -> None:
    clock = Clock()
    with Cluster(released, clock, folder) as cluster:
        nodes = [cluster.node(number, released, clock) for number in (1, 2, 3)]
        cluster.start(*nodes)
        must(201, nodes[0], "POST", "/v1/accounts", ROOT)
        cluster.write("before")
        cluster.stop(nodes[1])
        shutil.copytree(folder / "node-2", folder / "copy")
        cluster.start(nodes[1])
        cluster.write("behind-the-copy")

        copy = cluster.node(2, program, clock, "copy")
        refuse(copy, f"another process runs as node 2, at {cluster.peers[1]}")
        cluster.write("beside-the-copy")
        cluster.check()

        cluster.stop(nodes[1])
        cluster.start(cluster.node(2, program, clock))
        # A node of the new program says more of itself.
        refuse(copy, f"another process runs as node 2, at {cluster.peers[1]} since 20")
        cluster.write("after")
        cluster.check()


def refuse(node: Node, words: str) -> None:
    """It must end by itself, and say why."""
    node.start()
    try:
        status = node.process.wait(PATIENCE)
    except subprocess.TimeoutExpired:
        node.process.kill()
        node.process.wait()
        raise Failure(f"a copy runs beside its original:\n{node.tail()}") from None
    if status != 1 or words not in node.tail():
        raise Failure(f"status {status}, and not {words!r}:\n{node.tail()}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path)
    program = parser.parse_args().program.resolve()
    old = os.environ.get("OLD") or subprocess.check_output([BUILD_RELEASE, "0.2.0"], text=True).strip()
    released = pathlib.Path(old).resolve()
    stories = [expired, copied]
    with tempfile.TemporaryDirectory(prefix="conclave-clusters-") as name, ThreadPoolExecutor() as pool:
        folder = pathlib.Path(name)

        def passes(story: Callable[[pathlib.Path, pathlib.Path, pathlib.Path], None]) -> bool:
            try:
                story(released, program, folder / story.__name__)
            except Failure as failure:
                print(f"FAIL {story.__name__}: {failure}")
                return False
            return True

        passed = sum(pool.map(passes, stories))
    print(f"clusters: {passed} passed, {len(stories) - passed} failed")
    return 0 if passed == len(stories) else 1


if __name__ == "__main__":
    sys.exit(main())
