"""The servers around the cluster: the product, DNS, and the customers' identity providers."""

import shlex
import socket
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import requests
from javascript import create_authjs_project, serve_next
from rig import Rig

SUITE = Path(__file__).parent
OIDC_SECRET = "the secret of the product at Acme"


def find_free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def start_product(rig: Rig) -> None:
    """The Auth.js recipe, with a page and an API that know organizations."""
    create_authjs_project(rig)
    rig.write("app/page.tsx", (SUITE / "product/page.tsx").read_text())
    rig.write("app/api/projects/[organization]/route.ts", (SUITE / "product/projects.ts").read_text())
    rig.environment["MY_ACCOUNT"] = f"{rig.cluster.base}/me/{rig.cluster.account}"
    serve_next(rig)


@contextmanager
def serve_dns(rig: Rig, port: int, records: Mapping[str, str]) -> Iterator[None]:
    """Answers for `.test` with these TXT records, and forwards nothing."""
    options = ["--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/test/"]
    options += ["--bind-interfaces", "--listen-address=127.0.0.1", f"--port={port}"]
    options += [f"--txt-record={name},{value}" for name, value in records.items()]

    with subprocess.Popen(["dnsmasq", *options], stderr=subprocess.DEVNULL) as process:
        try:
            rig.until("dnsmasq listens", lambda: is_listening(port))
            yield
        finally:
            process.terminate()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_oidc_provider(rig: Rig, redirect_uri: str) -> str:
    """Returns its issuer."""
    port = rig.port + 1
    rig.install("npm install oidc-provider@9.17.0")
    rig.write("oidc_provider.mjs", (SUITE / "oidc_provider.mjs").read_text())
    rig.start(shlex.join(["node", "oidc_provider.mjs", str(port), str(rig.cluster.folder / "site.pem"), redirect_uri, OIDC_SECRET]))

    issuer = f"https://127.0.0.1:{port}"
    rig.until("oidc-provider responds", lambda: requests.get(f"{issuer}/.well-known/openid-configuration", timeout=10).ok)
    return issuer


def start_saml_provider(rig: Rig, entity_id: str, acs_url: str) -> str:
    """Returns the URL of its metadata."""
    port = rig.port + 2
    rig.start(shlex.join(["/usr/bin/python3", str(SUITE / "saml_provider.py"), str(port), str(rig.cluster.folder), entity_id, acs_url]))

    metadata_url = f"https://127.0.0.1:{port}/metadata"
    rig.until("pysaml2 responds", lambda: requests.get(metadata_url, timeout=10).ok)
    return metadata_url
