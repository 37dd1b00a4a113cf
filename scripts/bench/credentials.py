"""Client credentials at the OpenID Provider: their rate with each algorithm, and the memory of a node under that load.

`ours` opens a session for each token, and `shared` is the same binary with shared sessions.
"""

import dataclasses
import os
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import seed
import tokens
from figures import Figures
from load import SPAN, Saw, ratio, rounds, together, wrk
from openid import CONNECTIONS, Provider
from processes import Failed, rss_mb, run, status_mb

from cluster import CHEAP, Cluster, expect

LIVE = int(os.environ.get("LIVE", "100000"))
# Within this time, a node moves old audit records to files.
ARCHIVED_S = 12
REFRESH = "confidential refresh"
SHARED = {"shared_sessions": True}


def signed_with(algorithm: str) -> Callable[[Any], bool]:
    return lambda body: bool(tokens.part(body["access_token"], 0)["alg"] == algorithm)


class Subject:
    """The cluster of one binary, and its token requests by label."""

    def __init__(self, cluster: Any, **settings: object) -> None:
        self.cluster, self.url = cluster, cluster.leader().url
        account = seed.account(self.url)
        provider = Provider(self.url, account, f"/oidc/{account.id}")
        self.asks = {}
        for algorithm in ("ES256", "RS256"):
            service = {"name": f"job-{algorithm.lower()}", "roles": ["deployer"]}
            expect(201, self.url, "POST", f"{account.base}/service-accounts", account.root, service)
            client = provider.client(service_account=service["name"], algorithm=algorithm, **settings)
            self.asks[algorithm] = provider.granting(client, signed_with(algorithm), grant_type="client_credentials")
        client = provider.client()
        provider.sign_in()
        grant = {"grant_type": "refresh_token", "refresh_token": provider.tokens(client)["refresh_token"]}
        self.asks[REFRESH] = provider.granting(client, signed_with("ES256"), **grant)

    def load(self, label: str, seconds: float = SPAN) -> Any:
        return wrk(self.url, self.asks[label], CONNECTIONS, seconds, self.cluster.pids)

    def issue(self, count: int) -> tuple[int, float]:
        """Issues at least so many tokens. Returns their number, and the mean memory of the nodes afterwards."""
        issued = 0
        while issued < count:
            # Short runs, so that a faster binary is not measured with many more tokens.
            issued += self.load("ES256", 1).requests
        time.sleep(ARCHIVED_S)
        return issued, statistics.mean(map(rss_mb, self.cluster.pids))


def signatures() -> Any:
    """RSA signatures a second on all cores, by OpenSSL."""
    output = run("openssl", "speed", "-mr", "-elapsed", "-seconds", 2, "-multi", os.cpu_count() or 1, "rsa2048")
    # One line for each process: Got: +F2:index:bits:signatures a second:...
    rates = [float(line.split("+F2:")[1].split(":")[2]) for line in output.splitlines() if line.startswith("Got: +F2:")]
    if not rates:
        raise Failed(f"openssl speed printed no result: {output}")
    return Saw(sum(rates))


def memory(figures: Figures, name: str, subject: Subject) -> tuple[float, float]:
    """The memory of a node in MB, and that of each token in bytes."""
    # The first tokens also fill the caches of the log and of sled.
    first, before = subject.issue(LIVE // 2)
    issued, after = subject.issue(max(1, LIVE // 2 + LIVE - first))
    each = (after - before) * 2**20 / issued
    figures.add(f"{name}: live tokens", first + issued, "")
    figures.add(f"{name}: memory of a node under token load", after, "MB", at_most=70)
    # The rest is pages of the binary, whose number depends on how it was built.
    anonymous = statistics.mean(status_mb(pid, "RssAnon") for pid in subject.cluster.pids)
    figures.add(f"{name}: anonymous part of that memory", anonymous, "MB")
    figures.add(f"{name}: memory for each live token", each, "bytes")
    return after, each


def credentials(bench: Any) -> None:
    benches = {"ours": bench, "shared": dataclasses.replace(bench, port=bench.port + 20)}
    if other := os.environ.get("BESIDE"):
        benches["other"] = dataclasses.replace(bench, binary=Path(other).resolve(), port=bench.port + 10)
    figures = Figures("credentials", f"client credentials with {CONNECTIONS} connections to the leader of three nodes")
    with ExitStack() as stack:
        subjects = {
            name: Subject(stack.enter_context(Cluster(one, one.port, **CHEAP)), **(SHARED if name == "shared" else {}))
            for name, one in benches.items()
        }
        used = {name: memory(figures, name, subject) for name, subject in subjects.items()}
        loads = {f"{name}: {label}": partial(one.load, label) for name, one in subjects.items() for label in one.asks}
        seen = rounds({"bare signatures": signatures, **loads})
        figures.table.add("bare signatures", seen["bare signatures"])
        for name in subjects:
            refresh, es256, rs256 = (seen[f"{name}: {label}"] for label in (REFRESH, "ES256", "RS256"))
            figures.table.add(f"{name}: {REFRESH}", refresh)
            figures.add(f"{name}: ES256 to a {REFRESH}", ratio(es256, refresh), "x", es256, at_least=0.5)
            bare = ratio(rs256, seen["bare signatures"])
            figures.add(f"{name}: RS256 to the bare signatures", bare, "x", rs256, at_least=0.85)
        if other:
            # At the same time, as in `beside`, because turns cannot show a small difference.
            seen = together({name: partial(subjects[name].load, "ES256") for name in ("ours", "other")})
            figures.add("ours to other: ES256", ratio(seen["ours"], seen["other"]), "x")
            figures.add("ours to other: CPU time of ES256", ratio(seen["ours"], seen["other"], "per_1000"), "x")
            for label, ours, theirs in zip(("of a node", "for each live token"), used["ours"], used["other"], strict=True):
                figures.add(f"ours to other: memory {label}", ours / theirs, "x")
    figures.table.finish()
