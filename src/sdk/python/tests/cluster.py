"""Three real nodes, and other processes beside them."""

import json
import os
import re
import signal
import ssl
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager, suppress
from pathlib import Path

import httpx

from conclave_iam import Client

PASSWORD = "correct horse on a quiet meadow"
PATIENCE = 120


def eventually(condition):
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        with suppress(httpx.TransportError):
            if result := condition():
                return result
        time.sleep(0.05)
    raise AssertionError("the condition never held")


class Cluster:
    def __init__(self, binary, port, directory):
        self.binary, self.port, self.directory, self.processes = binary, port, directory, []
        self.urls = [f"http://127.0.0.1:{port + node}" for node in range(3)]
        self.http = httpx.Client(base_url=f"http://localhost:{port}", timeout=PATIENCE)
        self.log = directory / "log"

    def start(self):
        dev = self.spawn("dev", "--nodes", "3", "--port", str(self.port), "--data-dir", self.directory / "dev")
        eventually(lambda: "Ctrl-C" in self.log.read_text() or dev.poll() is not None)
        assert dev.poll() is None, self.log.read_text()
        self.pids = [int(pid) for pid in re.findall(r"(?m)^ +\d +http\S+ +\d+ +(\d+)", self.log.read_text())]

    def stop(self):
        self.http.close()
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait()

    def spawn(self, *arguments, **environment):
        with self.log.open("a") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self.processes.append(subprocess.Popen([self.binary, *arguments], env=os.environ | environment, **streams))
        return self.processes[-1]

    def config(self, node):
        return ["--config", self.directory / f"dev/node-{node + 1}.toml"]

    def command(self, *arguments):
        return subprocess.check_output([self.binary, *arguments, *self.config(0)])

    def leader(self):
        """Waits until the cluster can lose a node."""

        def find():
            members = json.loads(self.command("members", "--json"))
            return members["tolerance"] and members["leader"]

        return eventually(find) - 1

    @contextmanager
    def without(self, node):
        os.kill(self.pids[node], signal.SIGKILL)
        try:
            yield
        finally:
            self.pids[node] = self.spawn("start", *self.config(node)).pid
            eventually(lambda: self.http.get(self.urls[node] + "/ready").is_success)

    @contextmanager
    def tls_node(self):
        """A cluster of its own, whose one node serves HTTPS. Yields its URL and its CA file."""
        directory, port = Path(tempfile.mkdtemp(dir=self.directory)), self.port + 11
        subprocess.run([Path(__file__).parents[4] / "scripts/sdk/certificates.sh", directory], check=True)
        node = self.spawn(
            *("start", "--data-dir", directory / "data"),
            *("--http-listen", f"127.0.0.1:{port}", "--peer-listen", f"127.0.0.1:{port + 1000}"),
            CONCLAVE_TLS_CERTIFICATE=str(directory / "node.pem"),
            CONCLAVE_TLS_KEY=str(directory / "node.key"),
        )
        url, context = f"https://localhost:{port}", ssl.create_default_context(cafile=directory / "ca.pem")
        try:
            eventually(lambda: node.poll() is not None or httpx.get(url + "/ready", verify=context).is_success)
            assert node.poll() is None, self.log.read_text()
            yield url, directory / "ca.pem"
        finally:
            node.terminate()
            node.wait()

    def new_account(self, email):
        """The tokens of its root user."""
        with Client(self.urls, timeout=PATIENCE) as client:
            client.create_account({"email": email, "password": PASSWORD})
            return client.sign_in_as_root({"email": email, "password": PASSWORD})

    @contextmanager
    def application(self, arguments, directory, environment):
        """Runs a Python server on the port `{port}`, and yields an HTTP client for it."""
        command = [sys.executable, "-m", *arguments.format(port=self.port + 10).split()]
        server = subprocess.Popen(command, cwd=directory, env=os.environ | environment)
        try:
            with httpx.Client(base_url=f"http://127.0.0.1:{self.port + 10}", timeout=PATIENCE) as http:
                eventually(lambda: server.poll() is not None or http.get("/"))
                yield http
        finally:
            server.terminate()
            server.wait()
