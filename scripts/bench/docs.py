"""Puts the last figures into the table of docs/internals/performance.md."""

import json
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
        "among 1,000,000 bindings and 100,000 resources": ("many bindings: p99", "p99 {p99_ms} ms, {ratio} × that among 1,000"),
        "resource search, first 200 among 100,000 records": ("resource search", VALUE)},
    "writes": {
        "1 connection, leader": ("ours, leader, 1", ETCD),
        "64 connections, leader": ("ours, leader, 64", ETCD)},
    "credentials": {
        "client credentials, ES256": ("ours: ES256 to a confidential refresh", RATE),
        "the same with RS256": ("ours: RS256 to the bare signatures", RATE),
        "memory per live token": ("ours: memory for each live token", VALUE)},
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
        "longest write of others meanwhile": ("close: longest write of others", VALUE)},
    "company": {
        "users of the large account": ("users", "{ratio}"),
        "LDAP login filter": ("LDAP login filter", VALUE),
        "user search without a hit": ("user search, API, no hit", VALUE),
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
HEAD = "| Benchmark | What | Result |\n|---|---|---|\n"


def read_results() -> dict[str, Any]:
    """The results of all benchmarks on the page. They must be of one binary."""
    files = {name: FOLDER / f"{name}.json" for name in FIGURES}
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


def publish() -> None:
    """Replaces the whole table."""
    table = HEAD
    for name, result in read_results().items():
        rows = {row["label"]: row for row in result["rows"]}
        for text, (label, template) in FIGURES[name].items():
            values = {key: shown(rows[label][key]) for key in ("throughput", "p99_ms", "ratio", "unit")}
            table += f"| `{name}` | {text} | {template.format(**values)} |\n"

    before, rest = PAGE.read_text().split(HEAD)
    after = rest.partition("\n\n")[2]
    PAGE.write_text(f"{before}{table}\n{after}")
