"""How the first sync of an LDAP provider, and a poll without changes, grow with the directory."""

import os
import time
from pathlib import Path
from typing import Any

import seed
from processes import cpu_seconds, end, run, until
from table import Table

from cluster import Cluster, expect
from ldap import SLAPD, serve

SIZES = [int(size) for size in os.environ.get("SIZES", "3000,30000").split(",")]
IDLE_S = int(os.environ.get("IDLE_S", "30"))
BASE, SECRET = "dc=example", "the reader's secret"
GROUP_SIZE = 100
# A poll would read entries that were changed a moment ago.
LONG_AGO = "modifyTimestamp: 20200101000000Z"


def fill(folder: Path, users: int) -> Path:
    """Returns the configuration file of a directory with so many users, each in one group."""
    folder.mkdir()
    config = folder / "slapd.conf"
    config.write_text(SLAPD.format(base=BASE, secret=f'"{SECRET}"', folder=folder) + "index entryUUID,modifyTimestamp eq\n")

    entries = [f"dn: {BASE}\nobjectClass: domain"]
    for number in range(users):
        entries.append(f"dn: uid=u{number},{BASE}\nobjectClass: inetOrgPerson\ncn: U\nsn: U\nmail: u{number}@example.com")
    for first in range(0, users, GROUP_SIZE):
        members = "".join(f"\nmember: uid=u{number},{BASE}" for number in range(first, min(first + GROUP_SIZE, users)))
        entries.append(f"dn: cn=g{first},{BASE}\nobjectClass: groupOfNames{members}")
    run("/usr/sbin/slapadd", "-q", "-f", config, input="".join(f"{entry}\n{LONG_AGO}\n\n" for entry in entries))
    return config


def measure_idle_cpu(pids: list[int]) -> float:
    before = cpu_seconds(pids)
    time.sleep(IDLE_S)
    return float(cpu_seconds(pids) - before)


def measure(bench: Any, users: int) -> tuple[float, float]:
    """Returns the seconds of the first sync, and the CPU time of a poll in milliseconds."""
    port = bench.port + 10
    slapd = serve(fill(bench.work / f"slapd-{users}", users), port)
    try:
        with Cluster(bench, bench.port, nodes=1) as cluster:
            url = cluster.leader().url
            account = seed.account(url)
            path = f"{account.base}/identity-providers/corp"
            settings = {
                "id": "corp", "kind": "ldap", "name": "Corp", "create": True, "urls": [f"ldap://127.0.0.1:{port}"],
                "bind_dn": f"cn=reader,{BASE}", "bind_password": SECRET, "users_base": BASE, "groups_base": BASE, "poll_seconds": 0,
            }
            expect(201, url, "POST", f"{account.base}/identity-providers", account.root, settings)

            begun = time.monotonic()
            expect(202, url, "POST", f"{path}/sync", account.root, {})
            until("the sync", lambda: expect(200, url, "GET", f"{path}/sync", account.root)["state"] == "done", 1800, every=0.1)
            sync_s = time.monotonic() - begun

            # The first period absorbs the work that follows the sync.
            measure_idle_cpu(cluster.pids)
            idle_s = measure_idle_cpu(cluster.pids)
            expect(200, url, "PATCH", path, account.root, {"poll_seconds": 1})
            # The interval begins when a poll has ended, and is checked twice a second.
            return sync_s, 1000 * (measure_idle_cpu(cluster.pids) - idle_s) / (IDLE_S / 1.5)
    finally:
        end(slapd)


def ldap_sync(bench: Any) -> None:
    table = Table("ldap_sync", "An LDAP provider on one node, with slapd on loopback")
    results = {users: measure(bench, users) for users in SIZES}
    for users, (sync_s, poll_ms) in results.items():
        table.add(f"first sync of {users:,} users", ratio=sync_s, unit="s")
        table.add(f"CPU time of a poll without changes, {users:,} users", ratio=poll_ms, at_most=20, unit="ms")

    growth = results[SIZES[-1]][0] / results[SIZES[0]][0]
    table.add("first sync: the largest against the smallest", ratio=growth, at_most=1.2 * SIZES[-1] / SIZES[0])
    table.finish()
