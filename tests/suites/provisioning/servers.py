"""The real applications. Each starts at its first use, and is empty whenever a test asks for it."""

import atexit
import os
import secrets
import socket
import subprocess
from functools import cache
from pathlib import Path

from application import DOMAIN, Application
from tenant import Tenant
from wire import Request, wait_for

WORK, VENV, PORT = Path(os.environ["WORK"]), Path(os.environ["VENV"]), int(os.environ["PORT"])
CONCLAVE_PORT, SCIM2_SERVER_PORT, DJANGO_PORT = PORT + 4, PORT + 5, PORT + 6
TOKEN = secrets.token_hex(20)


def start(name: str, port: int, *command: object, **environment: str) -> subprocess.Popen[bytes]:
    """Runs a server until the tests end. Returns once it listens."""
    log = WORK / f"{name}.log"
    with log.open("w") as out:
        process = subprocess.Popen(
            [str(part) for part in command], stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=os.environ | environment
        )
    atexit.register(process.wait)
    atexit.register(process.terminate)

    def is_listening() -> bool:
        assert process.poll() is None, f"{name} has ended:\n{log.read_text()}"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_for(name, is_listening)
    return process


def start_single_node(name: str, port: int) -> subprocess.Popen[bytes]:
    process = start(name, port, os.environ["BIN"], "dev", "--nodes", 1, "--port", port, "--data-dir", WORK / name)
    wait_for(f"the {name} Conclave", lambda: "Ctrl-C" in (WORK / f"{name}.log").read_text())
    return process


@cache
def start_scim2_server() -> None:
    options = ["--port", SCIM2_SERVER_PORT, "--bearer-token", TOKEN, "--dynamic-tenants"]
    start("scim2-server", SCIM2_SERVER_PORT, VENV / "bin/scim2-server", *options)


@cache
def start_django() -> None:
    admin = VENV / "bin/django-admin"
    environment = {
        "DJANGO_SETTINGS_MODULE": "django_site.settings",
        "PYTHONPATH": str(Path(__file__).parent),
        "DATABASE": str(WORK / "django.sqlite3"),
        "TOKEN": TOKEN,
    }
    subprocess.run([admin, "migrate", "--run-syncdb", "-v0", "--skip-checks"], env=os.environ | environment, check=True)
    start("django", DJANGO_PORT, admin, "runserver", "--noreload", f"127.0.0.1:{DJANGO_PORT}", **environment)


@cache
def start_conclave() -> None:
    start_single_node("second", CONCLAVE_PORT)


def scim2_server() -> Application:
    start_scim2_server()
    return Application(f"http://127.0.0.1:{SCIM2_SERVER_PORT}/t{secrets.token_hex(4)}/v2", TOKEN)


def django_scim2() -> Application:
    start_django()
    application = Application(f"http://127.0.0.1:{DJANGO_PORT}/scim/v2", TOKEN)
    for path in ("/Groups", "/Users"):
        for resource in application.list_all(path):
            application.call(Request("DELETE", f"{path}/{resource['id']}"))
    return application


def second_conclave() -> Application:
    start_conclave()
    return Tenant([f"http://127.0.0.1:{CONCLAVE_PORT}"]).create_directory([DOMAIN])
