"""Starts programs without the caller's settings, credentials and proxies."""

import atexit
import os
import socket
import subprocess
from collections.abc import Sequence
from pathlib import Path

WORK = Path(os.environ["WORK"])
PORT = int(os.environ["PORT"])
ENVIRONMENT = {"PATH": os.environ["PATH"], "HOME": str(WORK)}


def start(command: Sequence[str | Path], log: Path, variables: dict[str, str]) -> subprocess.Popen[bytes]:
    with log.open("ab") as out:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out, cwd=WORK, env=ENVIRONMENT | variables)
    atexit.register(kill, process)
    return process


def kill(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
