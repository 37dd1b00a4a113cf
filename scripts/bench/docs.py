"""Puts the last figures into the table of docs/internals/performance.md."""

import json
from typing import Any

from processes import Failed
from table import FOLDER, HERE, shown

PAGE = HERE / "docs" / "internals" / "performance.md"
RATE = "{throughput}/s, p99 {p99_ms} ms"
VALUE = "{ratio} {unit}"
BARE, ETCD, SMALL = RATE + "; {ratio} × a bare route", RATE + "; {ratio} × etcd", "{ratio} × a small cluster's"

# benchmark: {what the page calls a figure: (the label of its row in the benchmark, how it is shown)}
FIGURES = {
    "mixed": {
        "highest rate within the limits": ("all", "{throughput}/s"),
        "saturated": ("saturated, 32 connections", RATE),
        "checks": ("check", RATE),
        "introspections": ("introspection", RATE),
        "refreshes": ("refresh", RATE),
        "sign-ins": ("sign-in", RATE)},
    "company": {
        "users of the large account": ("users", "{ratio}"),
        "LDAP login filter": ("LDAP login filter", VALUE),
        "LDAP prefix search": ("LDAP prefix search", VALUE),
        "last SCIM page, right after a write": ("SCIM, last page after a write", VALUE),
        "user search without a hit, API": ("user search, API, no hit", VALUE),
        "the same in the console": ("user search, console, no hit", VALUE),
        "longest list of `/api/v1/admin/users`": ("longest request that counts all matches", VALUE),
        "longest page of audit records": ("longest request that reads a limited number of audit records", VALUE),
        "other requests that grow, except previews and exports": ("other requests that grow", VALUE),
        "longest check of others during LDAP scans": ("longest check of others: LDAP search for a part of a name", VALUE),
        "longest write of others while the group of all is deleted": ("delete the group of all: others wait", VALUE),
        "the same for the role of all": ("delete the role of all: others wait", VALUE),
        "until the group's rows are deleted": ("delete the group of all: until all rows are deleted", VALUE)},
    "join": {
        "memory with 3,000,000 users": ("memory 12 s later", VALUE),
        "memory right after they were created": ("memory after filling", VALUE),
        "disk": ("disk", VALUE),
        "start": ("start", VALUE),
        "its peak memory": ("peak over resting memory", "{ratio} × that at rest"),
        "until a new node votes": ("join: until the node votes", VALUE),
        "peak memory of the new node": ("join: peak memory of the new node", VALUE),
        "longest write meanwhile": ("join: longest write", VALUE),
        "errors meanwhile": ("join: errors", VALUE)},
    "check": {
        "bounded, leader": ("bounded, leader", BARE),
        "linearizable, leader": ("linearizable, leader", BARE),
        "linearizable, follower": ("linearizable, follower", BARE)},
    "writes": {
        "1 connection, leader": ("ours, leader, 1", ETCD),
        "64 connections, leader": ("ours, leader, 64", ETCD),
        "64 connections, follower": ("ours, follower, 64", ETCD)},
    "passwords": {"sign-ins": ("sign-ins", RATE + "; {ratio} × the bare hashes")},
    "credentials": {
        "client credentials, ES256": ("ours: ES256 to a confidential refresh", RATE + "; {ratio} × a refresh"),
        "client credentials, RS256": ("ours: RS256 to the bare signatures", RATE + "; {ratio} × OpenSSL's signatures"),
        "memory per live token": ("ours: memory for each live token", VALUE),
        "memory of a node with 150,000 of them": ("ours: memory of a node under token load", VALUE)},
    "oidc": {
        "refresh, public client": ("refresh, public client", RATE),
        "refresh, confidential client": ("refresh, confidential client", RATE),
        "the same with RS256": ("refresh, confidential client, RS256", RATE),
        "code exchange": ("/token, code: CPU to a write and two signatures", RATE),
        "`/authorize`, signed in": ("/authorize, signed in", RATE),
        "`/userinfo`": ("/userinfo, known token", RATE)},
    "saml": {"sign-in with a session": ("SAML sign-in", RATE + "; {ratio} × its two bare signatures")},
    "ldap": {
        "search by `uid` among 100,000 users": ("search by uid", RATE + "; {ratio} × slapd"),
        "search by `member`": ("search by member", RATE + "; {ratio} × slapd"),
        "bind with a password": ("binds with a password: time of one", "{ratio} × the time of a sign-in")},
    "rolling": {"no writes in a rolling restart": ("longest time without an answer", "at most " + VALUE)},
    "idle": {
        "memory of an empty node": ("a node of three: memory", VALUE),
        "its start": ("first answer with a folder that is there", VALUE)},
    "scale_accounts": {
        "memory with 100,000 accounts": ("memory", VALUE),
        "disk": ("disk", VALUE),
        "start": ("from start to ready", VALUE),
        "idle CPU": ("idle node", VALUE),
        **{f"p99 of {kind}s": (f"{kind}: p99 to the small cluster's", SMALL) for kind in ("check", "sign-in", "write")}},
    "history": {"disk per audit record": ("disk for each record", VALUE)},
    "status_list": {
        "until an SDK rejects a token of `/v1`, among 10,000": ("/v1: until rejected, p99", "p99 " + VALUE),
        "the same for OIDC": ("OIDC: until rejected, p99", "p99 " + VALUE),
        "checks meanwhile, `/v1`": ("/v1: checks during polling", "{ratio} × those without polling"),
        "checks meanwhile, OIDC": ("OIDC: checks during polling", "{ratio} × those without polling")},
    "import_rate": {
        "1,000,000 users with two groups and a role each": ("users a second", "{ratio}/s"),
        "the last tenth of them": ("the last tenth against the first", "{ratio} × the rate of the first"),
        "100,000 with UUIDs in the file": ("a tenth as many, with UUIDs in the file", "{ratio}/s"),
        "memory per user": ("memory per user", VALUE),
        "peak memory": ("peak memory", VALUE)},
    "console": {"memory per event feed": ("memory of each feed, with its connection", VALUE)},
    "provisioning": {
        "from disabling to the SCIM request, p50": ("idle: p50", VALUE),
        "the same, p99": ("idle: p99", VALUE),
        "during a first sync of 100,000 users, p50": ("during a first sync: p50", VALUE),
        "during that sync, p99": ("during a first sync: p99", VALUE),
        "users that the sync sends": ("first sync", "{ratio}/s"),
        "a first sync of 1,000 users": ("without a rate limit: first sync", VALUE),
        "the same at 5 requests a second, with 429s": ("under a rate limit: first sync", VALUE),
        "from disabling to the accepted request in such a sync, p99": ("during a first sync under a rate limit: p99", VALUE)},
    "end_dates": {
        "longest write of others while 100,000 memberships expire": ("longest write of others", VALUE),
        "longest check of others meanwhile": ("longest check of others", VALUE),
        "until all have expired": ("until all have expired", VALUE)},
    "decisions": {
        "AuthZEN evaluations, one node": ("one node", RATE + "; {ratio} × OPA"),
        "the same on the leader of three": ("three nodes, leader", RATE + "; {ratio} × OPA"),
        "through 3 ancestors": ("3 ancestors", "{ratio} × the rate with a direct binding"),
        "among 1,000,000 bindings and 100,000 resources": ("many bindings: p99", "p99 {p99_ms} ms, {ratio} × that among 1,000"),
        "subject search, first 200 among 100,000 users": ("subject search", VALUE),
        "resource search, first 200 among 100,000 records": ("resource search", VALUE)},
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
