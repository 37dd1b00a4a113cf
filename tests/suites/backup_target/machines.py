"""Nodes of Conclave as real processes, and their command line."""

import json
import os
import re
import signal
import subprocess
from pathlib import Path
from typing import Any

from programs import ENVIRONMENT, is_listening, start
from wire import PATIENCE_S, Request, send, wait_for

BIN = os.environ["BIN"]
DEFAULTS = {f"rate_limit_{name}": "off" for name in ("login", "refresh", "service", "register", "api")}
# The tests search the logs for secrets.
DEFAULTS |= {"log_level": "info,conclave=debug", "request_timeout": "30s"}


class Machine:
    def __init__(self, data: Path, port: int, settings: dict[str, str]) -> None:
        self.data = data
        self.key_file = data.with_name("conclave.kek")
        self.log = data.with_suffix(".log")
        self.port = port
        self.url = f"http://127.0.0.1:{port}"
        self.settings = dict(settings)
        self.binary = BIN
        self.timeout_s = PATIENCE_S
        self.process: subprocess.Popen[bytes] | None = None

    def build_variables(self) -> dict[str, str]:
        paths = {"data_dir": str(self.data), "key_file": str(self.key_file)}
        listeners = {"http_listen": f"127.0.0.1:{self.port}", "peer_listen": f"127.0.0.1:{self.port + 1000}"}
        return {f"CONCLAVE_{name.upper()}": value for name, value in (DEFAULTS | paths | listeners | self.settings).items()}

    def launch(self, **variables: str) -> None:
        self.process = start([self.binary, "start"], self.log, self.build_variables() | variables)

    def is_ready(self) -> bool:
        assert self.process
        assert self.process.poll() is None, self.log.read_text()[-2000:]
        return is_listening(self.port) and send(self.url, Request("GET", "/ready")).is_success

    def run(self, *arguments: str, succeeds: bool = True) -> str:
        """Returns the standard output; for an expected failure, also the errors."""
        result = self.try_run(*arguments)
        assert (result.returncode == 0) == succeeds, result
        return result.stdout if succeeds else result.stdout + result.stderr

    def try_run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [self.binary, *arguments]
        variables = ENVIRONMENT | self.build_variables()
        result = subprocess.run(
            command, input="", capture_output=True, text=True, cwd=self.data.parent, env=variables, timeout=self.timeout_s, check=False
        )
        with self.data.with_name("commands.log").open("a") as log:
            log.write(result.stdout + result.stderr)
        return result

    def read_json(self, *arguments: str) -> Any:
        return json.loads(self.run(*arguments, "--json"))

    def read_metric(self, name: str) -> float:
        found = re.search(rf"^conclave_{re.escape(name)} (\S+)$", send(self.url, Request("GET", "/metrics")).body.decode(), re.MULTILINE)
        assert found, f"no metric {name}"
        return float(found[1])

    def expect_log(self, text: str) -> None:
        wait_for(f"`{text}` in the log", lambda: text in self.log.read_text())


def form_cluster(directory: Path, port: int, count: int, binary: str) -> None:
    """Leaves the data directories of stopped nodes."""
    log = directory / "dev.out"
    dev = start([binary, "dev", "--nodes", str(count), "--port", str(port), "--data-dir", directory], log, {})
    try:
        wait_for("the cluster", lambda: "Ctrl-C" in log.read_text() or dev.poll() is not None)
        assert dev.poll() is None, log.read_text()
    finally:
        dev.terminate()
        dev.wait()


def start_nodes(*nodes: Machine) -> None:
    for node in nodes:
        node.launch()
    wait_for("ready nodes", lambda: all(node.is_ready() for node in nodes))


def stop_nodes(*nodes: Machine, by: signal.Signals = signal.SIGTERM) -> None:
    processes = [node.process for node in nodes if node.process]
    for process in processes:
        process.send_signal(by)
    for process in processes:
        process.wait(PATIENCE_S)
    for node in nodes:
        node.process = None


def kill_nodes(*nodes: Machine) -> None:
    stop_nodes(*nodes, by=signal.SIGKILL)


def find_leader(nodes: list[Machine]) -> Machine:
    leaders: list[Machine] = []

    def count_leaders() -> int:
        leaders[:] = [node for node in nodes if node.process and node.read_metric('raft_role{role="leader"}')]
        return len(leaders)

    wait_for("one leader", count_leaders, 1)
    return leaders[0]
