"""Replicated writes, against etcd."""

import base64
import os
import secrets
from contextlib import ExitStack

import seed
from cluster import Cluster
from earlier import find_earlier
from etcd import Etcd
from load import Ask, bearer, median, ratio, rounds, wrk
from table import Table

CONNECTIONS = [int(count) for count in os.environ.get("WRITERS", "1,16,64,256").split(",")]
FASTER = {"leader": 2, "follower": 1.5}
P50 = 0.7
PERMISSIONS = ["p:read"]


def roles(account):
    """Each request makes a role of its own: audited, and synced by a majority before the answer."""
    run = secrets.token_hex(4)
    body = f'{{"name":"r-{run}-{{n}}","permissions":["{PERMISSIONS[0]}"]}}'
    return Ask("POST", f"{account.base}/roles",
               lambda told: told["name"].startswith(f"r-{run}-") and told["permissions"] == PERMISSIONS,
               bearer(account.root, content_type="application/json"), body)


def keys():
    """Each request puts a key of its own with a value as long as that role. Keys are base64 as they stand."""
    value = base64.b64encode(b'{"name":"r-01234567-000000000000","permissions":["p:read"]}').decode()
    body = f'{{"key":"{secrets.token_hex(4)}{{n}}","value":"{value}"}}'
    return Ask("POST", "/v3/kv/put", lambda told: int(told["header"]["revision"]) > 1,
               {"content-type": "application/json"}, body)


def writes(bench):
    table = Table("writes", "replicated writes to three nodes, synced by a majority; etcd 3.4 writes no audit log, "
                            "Conclave does")
    with Cluster(bench, bench.port) as cluster, Etcd(bench) as etcd, ExitStack() as stack:
        if earlier := find_earlier(bench):
            old = stack.enter_context(Cluster(earlier, bench.port + 10))
            old_urls = {"leader": old.leader().url, "follower": old.followers()[0].url}
            old_account = seed.account(old_urls["leader"])
        lead = cluster.leader()
        account = seed.account(lead.url)
        places = {"leader": (lead.url, etcd.leads), "follower": (cluster.followers()[0].url, etcd.follower())}
        for where, (ours, theirs) in places.items():
            for connections in CONNECTIONS:
                systems = {
                    "etcd": lambda: wrk(theirs, keys(), connections, pids=etcd.pids),
                    "ours": lambda: wrk(ours, roles(account), connections, pids=cluster.pids)}
                if earlier:
                    systems["earlier"] = lambda: wrk(old_urls[where], roles(old_account), connections, pids=old.pids)
                seen = rounds(systems)
                at = {"where": where, "connections": connections}
                table.add(f"etcd, {where}, {connections}", seen["etcd"], system="etcd", **at)
                table.add(f"ours, {where}, {connections}", seen["ours"], ratio(seen["ours"], seen["etcd"]),
                          at_least=FASTER[where], system="conclave", **at)
                if earlier:
                    table.add(f"earlier release, {where}, {connections}", seen["earlier"], ratio(seen["earlier"], seen["etcd"]))
                if where == "leader":
                    table.add(f"p50 to etcd's, {where}, {connections}", ratio=median(seen["ours"], "p50_ms") / median(
                        seen["etcd"], "p50_ms"), at_most=P50, **at)
    table.finish()
