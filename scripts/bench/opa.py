"""The server of Open Policy Agent on loopback, with the data of the benchmark `decisions`."""

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from decisions_conditions import describe_record, describe_user
from decisions_data import MEMBERS, ROLES, Data, list_memberships
from processes import Failed, end, start, until

from cluster import ask

POLICY = Path(__file__).with_name("decisions.rego")
PATH = "/v1/data/authz/allow"
PATH_WITH_CONDITIONS = "/v1/data/authz/allow_with_conditions"
ABOVE = 60


def build_graph(edges: Iterator[tuple[str, str]]) -> dict[str, list[str]]:
    """`graph.reachable` returns only nodes that are keys."""
    graph: dict[str, list[str]] = {}
    for child, parent in edges:
        graph.setdefault(child, []).append(parent)
        graph.setdefault(parent, [])
    return graph


def build_document(data: Data) -> dict[str, Any]:
    parents = build_graph(data.list_parents())
    bindings: dict[str, dict[str, list[str]]] = {}
    for principal, role, on in data.list_bindings():
        bindings.setdefault(on, {}).setdefault(principal, []).append(role)
        parents.setdefault(on, [])

    return {
        "roles": {name: dict.fromkeys(permissions, True) for name, permissions in ROLES.items()},
        "member_of": build_graph((member, f"groups/{group}") for member, group in list_memberships()),
        "parents": parents,
        "bindings": bindings,
        "attributes": {
            "users": {f"u-{user}": describe_user(user) for user in range(MEMBERS)},
            "records": {str(record): describe_record(record) for record in range(data.records)}}}


@contextlib.contextmanager
def serve(bench: Any, data: Data) -> Iterator[tuple[str, int]]:
    """The URL and the process ID of a server without authentication and logs."""
    address = f"127.0.0.1:{bench.port + ABOVE}"
    url = f"http://{address}"
    document = bench.work / "opa.json"
    log = bench.work / "opa.log"
    document.write_text(json.dumps(build_document(data)))

    # With Go's default, OPA's small heap is collected all the time.
    process = start(
        ["opa", "run", "--server", "--addr", address, "--skip-version-check", "--log-level", "error",
         "--optimize-store-for-read-speed", POLICY, document], log, bench.work, GOGC="800")
    try:
        until("the server of OPA", lambda: process.poll() is not None or ask(url, "GET", "/health")[0] == 200)
        if process.poll() is not None:
            raise Failed(f"OPA has ended: {log.read_text()[-1500:]}")
        yield url, process.pid
    finally:
        end(process)
