"""Puts the last figures into the tables of docs/internals/performance.md."""

import json
import re
from collections.abc import Sequence
from typing import Any

from processes import Failed
from table import FOLDER, HERE, shown

PAGE = HERE / "docs" / "internals" / "performance.md"
RATE = "{throughput}/s, p99 {p99_ms} ms"
VALUE = "{ratio} {unit}"
ETCD = RATE + "; {ratio} × etcd"
OPA = RATE + "; {ratio} × OPA"

# benchmark: {what the page calls a figure: (the label of its row in the benchmark, how it is shown)}
FIGURES = {
    "mixed": {
        "highest rate within the limits": ("all", "{throughput}/s"),
        "saturated": ("saturated, 32 connections", RATE)},
    "passwords": {"sign-ins": ("sign-ins", RATE + "; {ratio} × the bare hashes")},
    "check": {"linearizable, on a follower": ("linearizable, follower", RATE + "; {ratio} × a bare route")},
    "decisions": {
        "AuthZEN evaluations, one node": ("one node", OPA),
        "the same on the leader of three": ("three nodes, leader", OPA),
        "with five conditions": ("5 conditions", "{ratio} × the rate without"),
        "with an access token as the subject": ("token as subject", "{ratio} × introspection and a check"),
        "among 1,000,000 bindings and 100,000 resources": ("many bindings: p99", "p99 {p99_ms} ms, {ratio} × that among 1,000"),
        "resource search, first 200 among 100,000 records": ("resource search", VALUE)},
    "writes": {
        "1 connection, leader": ("ours, leader, 1", ETCD),
        "64 connections, leader": ("ours, leader, 64", ETCD)},
    "credentials": {
        "client credentials, ES256": ("ours: ES256 to a confidential refresh", RATE),
        "the same with RS256": ("ours: RS256 to the bare signatures", RATE),
        "memory per live token": ("ours: memory for each live token", VALUE),
        "with shared sessions, ES256": ("shared: ES256 to a confidential refresh", RATE),
        "with shared sessions, RS256": ("shared: RS256 to the bare signatures", RATE + "; {ratio} × the bare signatures"),
        "with shared sessions, memory of a node": ("shared: memory of a node under token load", VALUE)},
    "saml": {"sign-in with a session": ("SAML sign-in", RATE)},
    "ldap": {"search by `uid` among 100,000 users": ("search by uid", RATE + "; {ratio} × slapd")},
    "policies": {
        "introspection with 100 policies and 2,000 IP ranges": ("introspection: 100 policies", "{ratio} × the rate without"),
        "forward auth, after the user's IP address has changed": ("forward auth after a move: 100 policies", "{ratio} × the rate without")},
    "status_list": {"until an SDK rejects a revoked token offline, p99": ("OIDC: until rejected, p99", VALUE)},
    "provisioning": {
        "from disabling a user to the SCIM request, p99": ("idle: p99", VALUE),
        "the same during a first sync of 100,000 users": ("during a first sync: p99", VALUE),
        "users that the sync sends": ("first sync", "{ratio}/s")},
    "governance": {
        "opening a review of 50,000 items": ("until the review is open", VALUE),
        "closing it": ("until the review is closed", VALUE),
        "longest write of others while it closes": ("close: longest write of others", VALUE)},
    "company": {
        "users of the large account": ("users", "{ratio}"),
        "LDAP login filter": ("LDAP login filter", VALUE),
        "user search without a hit": ("user search, console, no hit", VALUE),
        "longest list of `/api/v1/admin/users`": ("longest request that counts all matches", VALUE),
        "longest page of audit records": ("longest request that reads a limited number of audit records", VALUE),
        "other requests that grow, except previews and exports": ("other requests that grow", VALUE),
        "deleting the group of all, in the background": ("delete the group of all: until all rows are deleted", VALUE),
        "longest write of others meanwhile": ("delete the group of all: others wait", VALUE)},
    "import_rate": {
        "1,000,000 users with two groups and a role each": ("users a second", "{ratio}/s"),
        "memory per user": ("memory per user", VALUE),
        "peak memory": ("peak memory", VALUE)},
    "join": {
        "memory with 3,000,000 users": ("memory 12 s later", VALUE),
        "disk": ("disk", VALUE),
        "start": ("start", VALUE),
        "until a new node votes": ("join: until the node votes", VALUE),
        "peak memory of the new node": ("join: peak memory of the new node", VALUE),
        "longest write meanwhile": ("join: longest write", VALUE),
        "errors meanwhile": ("join: errors", VALUE)},
    "scale_accounts": {
        "memory with 100,000 accounts": ("memory", VALUE),
        "p99 of checks": ("check: p99 to the small cluster's", "{ratio} × a small cluster's")},
    "history": {"disk per audit record": ("disk for each record", VALUE)},
    "rolling": {"longest pause of writes in a rolling restart": ("longest time without an answer", VALUE)},
    "backup": {
        "age of the oldest unstored change, p99": ("age of the oldest unstored change, p99", VALUE),
        "writes": ("writes with a target", "{ratio} × the rate without a target"),
        "restore of 1,000,000 users and 100,000 later changes": ("the same, until the node is ready", VALUE)},
}
HEAD = ("Benchmark", "What", "Result")

PER_SECOND = "{throughput}/s"
# benchmark: (its columns, its figures as above). The label of a cell is "LABEL: COLUMN", in any letter case.
COMPARISONS = {
    "keycloak": (("Conclave", "Keycloak"), {
        "Browser sign-in with its code exchange": ("browser sign-in", PER_SECOND),
        "Client credentials, RS256": ("client credentials, RS256", PER_SECOND),
        "Client credentials, ES256": ("client credentials, ES256", PER_SECOND),
        "The same with shared sessions, RS256": ("shared sessions, RS256", PER_SECOND),
        "The same with shared sessions, ES256": ("shared sessions, ES256", PER_SECOND),
        "Refresh, RS256": ("refresh, RS256", PER_SECOND),
        "Introspection": ("introspection", PER_SECOND),
        "Userinfo": ("userinfo", PER_SECOND),
        "Restart": ("start", VALUE),
        "Memory after it": ("memory after the start", VALUE),
        "Memory after the load": ("memory after the load", VALUE),
        "Restart with 1,000,000 users": ("start with many users", VALUE),
        "Memory after that": ("memory with many users", VALUE)}),
    "regions": (("Conclave", "etcd"), {
        "Linearizable read on the leader": ("read on the leader", VALUE),
        "Write on the leader": ("write on the leader", VALUE),
        "Linearizable read on the farthest follower": ("read on the farthest follower", VALUE),
        "Write on the farthest follower": ("write on the farthest follower", VALUE),
        "Longest pause after a killed leader": ("pause after a killed leader, longest", VALUE),
        "A restarted follower catches up by 4 MB over 20 Mbit/s": ("catching up", VALUE)}),
    "leases": (("With leases", "Without leases"), {
        "Permission check": ("check", VALUE),
        "Introspection": ("introspection", VALUE),
        "LDAP search": ("LDAP search", VALUE),
        "Client credentials": ("client credentials", VALUE),
        "The same with shared sessions": ("shared sessions", VALUE),
        "Revocation": ("revocation", VALUE),
        "Browser sign-in with its code exchange": ("browser sign-in", VALUE)}),
}


def read_results() -> dict[str, Any]:
    """The results of all benchmarks on the page. They must be of one binary."""
    files = {name: FOLDER / f"{name}.json" for name in (*FIGURES, *COMPARISONS)}
    missing = [name for name, file in files.items() if not file.exists()]
    if missing:
        raise Failed(f"run these benchmarks first: {' '.join(missing)}")

    results = {name: json.loads(file.read_text()) for name, file in files.items()}
    newest = max(files, key=lambda name: files[name].stat().st_mtime)
    binary = results[newest]["machine"].get("sha256")
    stale = [name for name, result in results.items() if result["machine"].get("sha256") != binary]
    if stale:
        raise Failed(f"these benchmarks measured another binary than {newest}: {' '.join(stale)}")
    return results


def format_figure(result: dict[str, Any], label: str, template: str) -> str:
    for row in result["rows"]:
        if row["label"].lower() == label.lower():
            return template.format(**{key: shown(row[key]) for key in ("throughput", "p99_ms", "ratio", "unit")})
    raise Failed(f"the result of {result['name']} has no row {label!r}")


def format_row(cells: Sequence[str]) -> str:
    return f"| {' | '.join(cells)} |\n"


def replace_table(page: str, head: Sequence[str], rows: list[list[str]]) -> str:
    top = format_row(head) + "|---" * len(head) + "|\n"
    before, rest = page.split(top)
    after = re.sub(r"\A(\|.*\n)*", "", rest)
    return before + top + "".join(map(format_row, rows)) + after


def publish() -> None:
    results = read_results()

    rows = [[f"`{name}`", text, format_figure(results[name], *figure)]
            for name, figures in FIGURES.items() for text, figure in figures.items()]
    page = replace_table(PAGE.read_text(), HEAD, rows)

    for name, (columns, figures) in COMPARISONS.items():
        rows = [[text, *(format_figure(results[name], f"{label}: {column}", template) for column in columns)]
                for text, (label, template) in figures.items()]
        page = replace_table(page, ("What", *columns), rows)

    PAGE.write_text(page)
