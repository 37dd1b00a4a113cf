"""`conclave config diff` and `apply` of 500 objects, as whole commands against a follower."""

import json
import os
import statistics
import subprocess
import time
from typing import Any

import seed
from load import ROUNDS
from processes import Failed
from table import Table

from cluster import Cluster

DRIFT = 3


def objects(stage: str) -> dict[str, Any]:
    """200 roles, 150 groups, 50 service accounts and 100 clients. Each differs between two stages."""
    return {
        "version": 1,
        "roles": {f"role-{n}": {"permissions": [f"app-{n}:{verb}" for verb in ("read", "write", stage)]} for n in range(200)},
        "groups": {f"Team {n}": {"description": stage, "roles": [f"role-{n}", f"role-{n + 1}"]} for n in range(150)},
        "service_accounts": {f"bot-{n}": {"roles": [f"role-{n + len(stage)}"]} for n in range(50)},
        "clients": {
            f"app-{n}": {"redirect_uris": [f"https://app-{n}.example.com/{stage}"], "access": {"groups": [f"Team {n}"]},
                         "client_secret": f"{n:040}"} for n in range(100)},
    }


def timed(binary: str, variables: dict[str, str], arguments: str, stage: str, changes: int) -> float:
    text = json.dumps(objects(stage))
    begun = time.perf_counter()
    done = subprocess.run([binary, "config", *arguments.split(), "--json", "-f", "-"], input=text, capture_output=True, text=True,
                          env=os.environ | variables, check=False)
    seconds = time.perf_counter() - begun
    if done.returncode not in (0, DRIFT) or len(json.loads(done.stdout)["changes"]) != changes:
        raise Failed(f"config {arguments} did not show {changes} changes: {done.stderr}")
    return seconds


def configuration(bench: Any) -> None:
    table = Table("config", "configuration as code with 500 objects, on three nodes")
    steps = {
        "diff, all new": ("diff", "staging", 500),
        "apply, all new": ("apply --yes", "staging", 500),
        "diff, no drift": ("diff --prune", "staging", 0),
        "apply, all changed": ("apply --yes --prune", "production", 500),
    }
    took: dict[str, list[float]] = {label: [] for label in steps}
    with Cluster(bench, bench.port) as cluster:
        url = cluster.followers()[0].url
        for _ in range(ROUNDS):
            account, root = seed.sign_up(url)
            variables = {"CONCLAVE_URL": url, "CONCLAVE_ACCOUNT": account, "CONCLAVE_TOKEN": root}
            for label, step in steps.items():
                took[label].append(timed(bench.binary, variables, *step))
    for label, seconds in took.items():
        table.add(label, ratio=statistics.median(seconds), at_most=1 if label.startswith("diff") else 2, unit="s")
    table.finish()
