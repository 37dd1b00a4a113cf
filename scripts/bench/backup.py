"""Continuous backup to MinIO: its lag, its cost for writes and memory, and the time of a restore.

For the restore, each change after the full backup creates one user.
"""

import json
import math
import os
import re
import shutil
import signal
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from subprocess import Popen
from typing import Any

import fill
import seed
from figures import Figures, disk_mb, restart, settle
from load import SPAN, Saw, ratio, rounds, wrk
from processes import Failed, end, forget_peaks, peak_mb, rss_mb, start, until
from writes import roles

from cluster import CHEAP, Cluster, ask, expect

USERS = int(os.environ.get("USERS", "1000000"))
CHANGES = int(os.environ.get("CHANGES", "100000"))
CONNECTIONS = 64
UPLOAD_INTERVAL_S = 3
SAMPLE_EVERY_S = 0.1
UNSTORED_AGE = "backup_unstored_age_seconds"


def backup(bench: Any) -> None:
    figures = Figures("backup", "continuous backup to MinIO on loopback")
    with run_minio(bench) as (minio, access):
        measure_writes(bench, figures, access)

        with Cluster(bench, bench.port, 1, **CHEAP, **access) as cluster:
            node = cluster.nodes[0]
            account = seed.account(node.url)
            for first, count in ((0, USERS // 3), (USERS // 3, USERS)):
                seed.users(node.url, account.id, account.root, count - first, first)
                cluster.settings["CONCLAVE_BACKUP_TARGET"] = f"s3://backups/{count}"
                memory = measure_full_backup(node, minio)
                figures.add(f"{count:,} users: full backup", disk_mb(bench.work / f"minio/backups/{count}"), "MB")
                figures.add(f"{count:,} users: peak over resting memory", memory, "MB")

            measure_restore(figures, node, account)
            cluster.first_term = cluster.term()
    figures.table.finish()


@contextmanager
def run_minio(bench: Any) -> Iterator[tuple[Popen[bytes], dict[str, str]]]:
    """Yields the server, and the settings with which nodes reach it."""
    address = f"127.0.0.1:{bench.port + 20}"
    # MinIO takes a directory for a bucket.
    (bench.work / "minio/backups").mkdir(parents=True)
    settings = {f"MINIO_{name}": "off" for name in ("UPDATE", "CALLHOME_ENABLE", "BROWSER")}
    settings |= {"MINIO_ROOT_USER": "conclave", "MINIO_ROOT_PASSWORD": seed.PASSWORD}
    access = {"ENDPOINT": f"http://{address}", "ACCESS_KEY_ID": "conclave", "SECRET_ACCESS_KEY": seed.PASSWORD}

    command = ["minio", "server", "minio", "--certs-dir", "certs", "--address", address]
    minio = start(command, bench.work / "minio.log", bench.work, **settings)
    try:
        until("MinIO", lambda: ask(access["ENDPOINT"], "GET", "/minio/health/cluster")[0] == 200)
        yield minio, {f"CONCLAVE_BACKUP_S3_{name}": value for name, value in access.items()}
    finally:
        end(minio, signal.SIGKILL)


def measure_writes(bench: Any, figures: Figures, access: dict[str, str]) -> None:
    settings = access | {"CONCLAVE_BACKUP_TARGET": "s3://backups/writes"}
    # Whole intervals, so that each round has the same number of uploads.
    seconds = UPLOAD_INTERVAL_S * math.ceil(2 * SPAN / UPLOAD_INTERVAL_S)
    ages: list[float] = []

    with Cluster(bench, bench.port) as plain, Cluster(bench, bench.port + 10, **settings) as backed_up:
        accounts = {cluster: seed.account(cluster.leader().url) for cluster in (plain, backed_up)}
        wait_until_stored(backed_up.leader())

        def write(cluster: Any) -> Saw:
            leader = cluster.leader()
            with ThreadPoolExecutor(1) as pool:
                load = pool.submit(wrk, leader.url, roles(accounts[cluster]), CONNECTIONS, seconds, cluster.pids)
                while not load.done():
                    # Both clusters pay for the sampling.
                    age = read_metric(leader, UNSTORED_AGE)
                    if cluster is backed_up:
                        ages.append(age)
                    time.sleep(SAMPLE_EVERY_S)
            wait_until_stored(backed_up.leader())
            return load.result()

        seen = rounds({"without": lambda: write(plain), "with": lambda: write(backed_up)})

    figures.add("age of the oldest unstored change, p99", sorted(ages)[len(ages) * 99 // 100], "s", at_most=10)
    figures.table.add("writes without a target", seen["without"])
    figures.add("writes with a target", ratio(seen["with"], seen["without"]), "x", seen["with"], at_least=0.9)


def measure_full_backup(node: Any, minio: Popen[bytes]) -> float:
    """The additional memory in MB. MinIO is paused until the node has released the memory of its start."""
    minio.send_signal(signal.SIGSTOP)
    restart(node)
    settle([node.pid], 60)
    time.sleep(12)
    resting = rss_mb(node.pid)
    forget_peaks([node.pid])

    minio.send_signal(signal.SIGCONT)
    until("a full backup", lambda: read_metric(node, "backup_saved_total") > 0, 600, SAMPLE_EVERY_S)
    return peak_mb([node.pid]) - resting


def measure_restore(figures: Figures, node: Any, account: Any) -> None:
    def create_user(connection: fill.Connection, number: int) -> None:
        user = {"name": f"late-{number}", "email": f"late-{number}@example.com", "passwordless": True}
        connection.post(f"{account.base}/users", json.dumps(user), account.root)

    fill.repeat(node.url, "changes", CHANGES, create_user)
    revision = node.members()["revision"]
    create_user(fill.Connection(node.url), CHANGES)
    wait_until_stored(node)
    if read_metric(node, "backup_saved_total") != 1:
        raise Failed("a second full backup has left fewer changes to replay")
    node.end()
    shutil.rmtree(node.data)

    begun = time.monotonic()
    node.operate("backup", "restore", node.cluster.settings.pop("CONCLAVE_BACKUP_TARGET"))
    figures.add(f"restore of {USERS:,} users and {CHANGES:,} changes", time.monotonic() - begun, "s")
    node.start()
    node.wait(600)
    figures.add("the same, until the node is ready", time.monotonic() - begun, "s", at_most=120)

    if node.members()["revision"] <= revision:
        raise Failed(f"the restore has not reached revision {revision}")
    seed.sign_in(node.url, account.id, f"u-{USERS - 1}")


def wait_until_stored(leader: Any) -> None:
    until("all changes in the target", lambda: read_metric(leader, UNSTORED_AGE) == 0, 120, SAMPLE_EVERY_S)


def read_metric(node: Any, name: str) -> float:
    found = re.search(rf"^conclave_{name} (\S+)$", expect(200, node.url, "GET", "/metrics").decode(), re.MULTILINE)
    return float(found[1]) if found else math.nan
