"""The machines of network.sh and their links, for Python programs that run in a hub."""

import subprocess
from dataclasses import dataclass
from pathlib import Path

DIRECTORY = Path(__file__).parent


@dataclass(frozen=True)
class Machine:
    number: int

    @property
    def peer_ip(self) -> str:
        """Other machines reach this address over the links."""
        return f"192.0.2.{11 + self.number}"

    @property
    def client_ip(self) -> str:
        return f"127.0.1.{11 + self.number}"

    def wrap_command(self, *command: object) -> list[str]:
        """The command that runs this one on the machine, under the same process ID."""
        return ["nsenter", f"--net=/run/netns/machine-{self.number}", "--", *map(str, command)]

    def publish_ports(self, *ports: int) -> None:
        """Forwards them from 127.0.0.1 to `client_ip`."""
        call_script("publish", self.number, *ports)


class Network:
    """A hub has only one."""

    def __init__(self, size: int, seed: int = 0) -> None:
        self.machines = [Machine(number) for number in range(size)]
        for machine in self.machines:
            call_script("add", machine.number)

        # It ends with its input, and so with this process.
        command = [str(DIRECTORY / "links.py"), str(seed)]
        self.links = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, process_group=0
        )

    def set_links(self, profile: str) -> int:
        """Returns the longest round trip in milliseconds. profiles.py explains the profile."""
        assert self.links.stdin and self.links.stdout
        print(profile, file=self.links.stdin, flush=True)
        response = self.links.stdout.readline()
        if not response:
            raise RuntimeError("links.py has failed")
        return int(response)


def call_script(*arguments: object) -> None:
    subprocess.run([DIRECTORY / "network.sh", *map(str, arguments)], check=True)
