"""Two container runtimes for kubelet.py. The network of each has no route to the outside."""

import http.client
import json
import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from chart import PROJECT, run


@dataclass
class Container:
    image: str
    arguments: list[str]
    variables: dict[str, str]
    # The pod's `securityContext`.
    ids: dict[str, int]
    dns_names: list[str]
    # It has each volume at the path of its mount.
    root: Path
    # By path, whether the mount is read-only.
    mounts: dict[str, bool]


class Docker:
    """Runs the image."""

    def __init__(self, image):
        self.image = image
        self.repository = image.split(":")[0]
        self.network = f"conclave-chart-{os.getpid()}"
        run("docker", "network", "create", "--internal", self.network)

    def close(self):
        run("docker", "network", "rm", self.network)

    def create_secrets(self, directory):
        options = ["--rm", "--network=none", "--user=0", f"--volume={directory.parent}:/out"]
        run("docker", "run", *options, self.image, "init-secrets", f"/out/{directory.name}")

    def start(self, container):
        ids = container.ids
        options = [
            "--pull=never",
            "--read-only",
            "--cap-drop=ALL",
            "--security-opt=no-new-privileges",
            "--no-healthcheck",
        ]
        options += [f"--user={ids['runAsUser']}:{ids['runAsGroup']}", f"--group-add={ids['fsGroup']}"]
        options += [f"--network={self.network}", *(f"--network-alias={name}" for name in container.dns_names)]
        # Names of stopped pods must not be passed on to this machine's DNS server.
        options.append("--dns=127.0.0.1")
        options += [f"--env={name}={value}" for name, value in container.variables.items()]
        for path, is_read_only in container.mounts.items():
            options.append(f"--volume={container.root}{path}:{path}:{'ro' if is_read_only else 'rw'}")

        return run("docker", "run", "--detach", *options, container.image, *container.arguments).strip()

    def stop(self, pod):
        run("docker", "stop", pod)
        run("docker", "rm", pod)

    def execute(self, pod, *arguments):
        return run("docker", "exec", pod, "/conclave", *arguments)

    def is_running(self, pod):
        return json.loads(run("docker", "inspect", pod))[0]["State"]["Running"]

    def exit_status(self, pod):
        return json.loads(run("docker", "inspect", pod))[0]["State"]["ExitCode"]

    def request(self, pod, path, body, headers):
        [state] = json.loads(run("docker", "inspect", pod))
        address = state["NetworkSettings"]["Networks"][self.network]["IPAddress"]
        connection = http.client.HTTPConnection(address, 8080, 30)
        try:
            connection.request("POST" if body else "GET", path, body, headers)
            response = connection.getresponse()
            return response.status, json.load(response)
        finally:
            connection.close()

    def read_log(self, pod):
        return run("sh", "-c", 'docker logs --tail 10 "$0" 2>&1', pod)


class Namespaces:
    """Runs the static binary with the variables of the Dockerfile, in an otherwise empty root directory.

    A pod is identified by its IP address. It has its own network namespace, and finds the others in /etc/hosts.
    """

    repository = "conclave"

    def __init__(self, binary):
        self.binary = binary
        self.image = f"{self.repository}:{run(binary, '--version').split()[1]}"
        self.variables = dict(re.findall(r"(CONCLAVE_\w+)=(\S+)", (PROJECT / "Dockerfile").read_text()))
        self.containers = {}
        self.processes = {}

        self.network = f"conclave-chart-{os.getpid()}"
        run("ip", "netns", "add", self.network)
        configure_network(self.network, "link add pods up type bridge", "address add 10.244.0.1/24 dev pods")

    def close(self):
        run("ip", "netns", "delete", self.network)

    def create_secrets(self, directory):
        run(self.binary, "init-secrets", directory)

    def start(self, container):
        assert container.image == self.image, container.image
        assert container.ids["fsGroup"] == container.ids["runAsGroup"], "unshare sets only one group"

        shutil.copy(self.binary, container.root / "conclave")
        for name in ("etc", "proc"):
            (container.root / name).mkdir(exist_ok=True)
        (container.root / "etc/host.conf").write_text("multi on\n")

        addresses = (f"10.244.0.{number}" for number in range(2, 255))
        pod = next(address for address in addresses if address not in self.containers)
        namespace = f"{self.network}-{pod}"
        run("ip", "netns", "add", namespace)
        configure_network(self.network, f"link add {pod} up master pods type veth peer eth0 netns {namespace}")
        configure_network(namespace, "link set lo up", f"address add {pod}/24 dev eth0")
        # The other pods may still have this IP address in their ARP caches.
        configure_network(namespace, f"link set eth0 address 02:00:00:00:00:{int(pod.split('.')[3]):02x} up")
        self.containers[pod] = container
        self.publish_names()

        with (container.root / "log").open("w") as log:
            command = self.build_command(pod, container.arguments)
            self.processes[pod] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return pod

    def stop(self, pod):
        process = self.processes.pop(pod)
        process.terminate()
        try:
            process.wait(20)
        finally:
            process.kill()
            configure_network(self.network, f"link delete {pod}")
            run("ip", "netns", "delete", f"{self.network}-{pod}")

        del self.containers[pod]
        self.publish_names()

    def execute(self, pod, *arguments):
        return run(*self.build_command(pod, arguments))

    def is_running(self, pod):
        return self.processes[pod].poll() is None

    def exit_status(self, pod):
        return self.processes[pod].returncode

    def request(self, pod, path, body, headers):
        options = ["-sS", "--noproxy", "*", "--max-time", "30", "--write-out", "%{http_code}"]
        options += [f"-H{name}: {value}" for name, value in headers.items()]
        options += ["--data-raw", body] if body else []

        output = run("ip", "netns", "exec", self.network, "curl", *options, f"http://{pod}:8080{path}")
        return int(output[-3:]), json.loads(output[:-3])

    def read_log(self, pod):
        return run("tail", self.containers[pod].root / "log")

    def build_command(self, pod, arguments):
        container = self.containers[pod]
        variables = [f"{name}={value}" for name, value in (self.variables | container.variables).items()]

        command = ["ip", "netns", "exec", f"{self.network}-{pod}", "env", "--ignore-environment", *variables]
        command += ["setpriv", "--no-new-privs", "unshare", "--mount-proc", f"--root={container.root}"]
        command += [f"--setuid={container.ids['runAsUser']}", f"--setgid={container.ids['runAsGroup']}"]
        return [*command, "/conclave", *arguments]

    def publish_names(self):
        hosts = "".join(f"{pod} {name}\n" for pod, container in self.containers.items() for name in container.dns_names)
        for container in self.containers.values():
            draft = container.root / "etc/hosts.new"
            draft.write_text(hosts)
            draft.replace(container.root / "etc/hosts")


def configure_network(namespace, *commands):
    run("ip", "-netns", namespace, "-batch", "-", stdin="\n".join(commands))
