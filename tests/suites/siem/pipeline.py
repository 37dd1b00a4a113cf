"""The receiver and rsyslog as the guide configures them, and a SIEM that collects what they ship."""

import json
import os
import re
import socket
import subprocess
import sys
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Thread
from typing import Any

from company import PORT, ROOT, WORK, wait_for

RECEIVER_PORT = PORT + 8
TOKEN = "token-of-the-test"


def read_guide(before: str, after: str) -> str:
    guide = (ROOT / "docs/administer/siem.md").read_text()
    (text,) = re.findall(f"{before}\n(.*?\n){after}\n", guide, re.DOTALL)
    return text.replace(":8088", f":{RECEIVER_PORT}").replace("$SIEM_TOKEN", TOKEN)


def is_receiving() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", RECEIVER_PORT)) == 0


class Pipeline:
    def __init__(self) -> None:
        self.webhook = json.loads(read_guide("webhook.json << end", "end"))
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.events: list[Any] = []
        events = self.events

        class Siem(StreamRequestHandler):
            def handle(self) -> None:
                for line in self.rfile:
                    events.append(json.loads(line))

        self.siem = ThreadingTCPServer(("127.0.0.1", 0), Siem)
        Thread(target=self.siem.serve_forever, daemon=True).start()

    def start_receiver(self) -> None:
        command = [sys.executable, "-c", read_guide("receiver.py << 'end'", "end")]
        environment = os.environ | {"SIEM_TOKEN": TOKEN}
        self.processes["receiver"] = subprocess.Popen(
            command, cwd=WORK, env=environment, stderr=subprocess.DEVNULL
        )
        wait_for("the receiver", is_receiving)

    def start_rsyslog(self) -> None:
        target = f'target="127.0.0.1" port="{self.siem.server_address[1]}"'
        text, count = re.subn(
            r'target="\S+" port="\d+"', target, read_guide("```text", "```")
        )
        assert count == 1, text

        # A distribution's rsyslog.conf sets the directory.
        config = WORK / "rsyslog.conf"
        config.write_text(
            f'global(workDirectory="{WORK}")\n'
            + text.replace("/var/log/conclave", str(WORK))
        )
        self.processes["rsyslog"] = subprocess.Popen(
            ["rsyslogd", "-n", "-i", "NONE", "-f", config]
        )

    def stop(self, name: str) -> None:
        process = self.processes.pop(name)
        process.terminate()
        process.wait()

    def close(self) -> None:
        for name in list(self.processes):
            self.stop(name)
        self.siem.shutdown()
        self.siem.server_close()
