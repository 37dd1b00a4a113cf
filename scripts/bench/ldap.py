"""LDAP searches against slapd with the same entries, and binds against sign-ins."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import passwords
import seed
from load import SPAN, Saw, ratio, rounds, wrk
from processes import end, run, start, until
from table import Table

from cluster import Cluster, expect

USERS = int(os.environ.get("USERS", "100000"))
# Each user is in one group of this size.
GROUP_SIZE = 100
CONNECTIONS = 16
# `conclave dev` serves LDAP this far above each HTTP port.
ABOVE_HTTP = 2000

SLAPD = """\
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
loglevel 0
database mdb
maxsize 4000000000
suffix "{base}"
rootdn "cn=reader,{base}"
rootpw {secret}
directory {folder}
index objectClass,uid,mail,member eq
"""


def fill(url: str, account: seed.Account) -> tuple[str, str]:
    """Creates the users, their groups and the application. Returns its base DN and its secret."""
    seed.users(url, account.id, account.root, USERS, domain="example.com")
    for first in range(0, USERS, GROUP_SIZE):
        group = expect(201, url, "POST", f"{account.base}/groups", account.root, {"name": f"g-{first}"})["id"]
        members = [f"users/u-{number}" for number in range(first, min(first + GROUP_SIZE, USERS))]
        expect(200, url, "PUT", f"{account.base}/groups/{group}/members", account.root, {"members": members})
    client = {"id": "bench", "name": "Bench", "ldap": {}, "access": {"everyone": True}}
    made = expect(201, url, "POST", f"{account.base}/clients", account.root, client)
    return made["ldap"]["base_dn"], made["client_secret"]


def start_slapd(folder: Path, port: int, ours: int, base: str, secret: str) -> Any:
    """Starts slapd with a copy of our tree."""
    folder.mkdir()
    config = folder / "slapd.conf"
    config.write_text(SLAPD.format(base=base, secret=secret, folder=folder))
    entries = run("ldapsearch", "-x", "-LLL", "-H", f"ldap://127.0.0.1:{ours}", "-D", f"cn=reader,{base}", "-w", secret,
                  "-b", base, "-E", "pr=5000/noprompt")
    run("/usr/sbin/slapadd", "-q", "-f", config, input=entries)
    return serve(config, port)


def serve(config: Path, port: int) -> Any:
    folder = config.parent
    process = start(["/usr/sbin/slapd", "-d", "0", "-f", config, "-h", f"ldap://127.0.0.1:{port}"], folder / "log", folder)
    until("slapd", lambda: os.system(f"ldapwhoami -x -H ldap://127.0.0.1:{port} > /dev/null 2>&1") == 0, 20)
    return process


def load(bench: Any, port: int, *arguments: object) -> Saw:
    told = run(bench.example("ldap_load"), f"127.0.0.1:{port}", SPAN, CONNECTIONS, *arguments)
    rate, p50_ms, p99_ms = map(float, told.split())
    return Saw(rate, p50_ms=p50_ms, p99_ms=p99_ms)


def ldap(bench: Any) -> None:
    table = Table("ldap", f"LDAP with {USERS:,} users; {CONNECTIONS} connections to the leader of three nodes, or to slapd")
    with Cluster(bench, bench.port) as cluster:
        lead = cluster.leader()
        account, ours = seed.account(lead.url), bench.port + lead.number - 1 + ABOVE_HTTP
        base, secret = fill(lead.url, account)
        theirs = bench.port + ABOVE_HTTP + 10
        slapd = start_slapd(bench.work / "slapd", theirs, ours, base, secret)
        try:
            for label, pattern, attributes in [
                ("uid", "(&(objectClass=inetOrgPerson)(uid=u-{}))", ["*", "memberOf"]),
                ("member", f"(&(objectClass=groupOfNames)(member=uid=u-{{}},ou=people,{base}))", ["cn"]),
            ]:
                search = [f"cn=reader,{base}", secret, base, pattern, USERS, *attributes]
                systems: dict[str, Callable[[], Saw]] = {
                    name: partial(load, bench, port, *search) for name, port in [("slapd", theirs), ("ours", ours)]
                }
                seen = rounds(systems)
                table.add(f"slapd: search by {label}", seen["slapd"])
                table.add(f"search by {label}", seen["ours"], ratio(seen["ours"], seen["slapd"]), at_least=0.7)
                slowest = sorted(saw.p99_ms for saw in seen["ours"])[len(seen["ours"]) // 2]
                table.add(f"search by {label}, p99", ratio=slowest, at_most=3, unit="ms")
        finally:
            end(slapd)
        seen = rounds({
            "sign-ins": lambda: wrk(lead.url, passwords.signing_in(account), CONNECTIONS),
            "binds": lambda: load(bench, ours, f"uid=dev,ou=people,{base}", seed.PASSWORD),
        })
    table.add("sign-ins", seen["sign-ins"])
    table.add("binds with a password: time of one", seen["binds"], ratio(seen["sign-ins"], seen["binds"]), at_most=1.1)
    table.finish()
