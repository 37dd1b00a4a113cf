"""What an operator, or a crash, does to the nodes."""

import json
import os
import signal
import subprocess
from pathlib import Path

from servers import WORK
from wire import wait_for

# The process of each node that is alive.
PIDS = dict(enumerate(map(int, os.environ["NODE_PIDS"].split()), 1))


def run(config: Path, *arguments: str | Path) -> bytes:
    return subprocess.check_output([os.environ["BIN"], *arguments, "--config", config], cwd=WORK)


def find_leader() -> int:
    def read() -> int:
        return json.loads(run(WORK / f"dev/node-{min(PIDS)}.toml", "members", "--json"))["leader"]

    wait_for("a leader", lambda: read() in PIDS)
    return read()


def transfer_leadership() -> None:
    leader = find_leader()
    run(WORK / f"dev/node-{leader}.toml", "step-down")
    wait_for("another leader", lambda: find_leader() != leader)


def kill_leader() -> None:
    """It stays down: the other two serve the remaining tests."""
    os.kill(PIDS.pop(find_leader()), signal.SIGKILL)
