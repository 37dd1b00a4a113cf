"""Requests to the farthest of three regions, with and without read leases."""

from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from functools import partial
from statistics import median
from typing import Any
from urllib.parse import urlencode

import forward_auth
import ldap_client
import seed
from credentials import SHARED
from distant import DistantConclave
from earlier import find_earlier
from figures import Figures
from load import Ask, ask_once, bearer
from network import Network
from openid import FORM, Provider
from regions import FARTHEST, LEADER, LINKS, sign_in, time_request

from cluster import LEASES, ask, expect, wait_for_leases

SAMPLES = 9
# With its default timers, 0.5.0 keeps no leader at this distance.
RAISED_TIMERS = {"CONCLAVE_HEARTBEAT": "300ms", "CONCLAVE_ELECTION_MIN": "1500ms", "CONCLAVE_ELECTION_MAX": "3s"}


def leases(bench: Any) -> None:
    figures = Figures("leases", "medians on the farthest of three nodes with round trips of 70, 100 and 150 ms")
    network = Network(3)
    variants = {"with leases": (bench, LEASES), "without leases": (bench, {})}
    if earlier := find_earlier(bench):
        variants["earlier release"] = (earlier, RAISED_TIMERS)

    for number, (name, (release, settings)) in enumerate(variants.items()):
        work = bench.work / str(number)
        work.mkdir()
        cluster = DistantConclave(replace(release, work=work), network.machines, **settings)
        network.set_links(LINKS)
        try:
            cluster.create()
            cluster.move_leader(LEADER)
            if settings is LEASES:
                wait_for_leases(cluster.urls)
            for label, time_ms in measure_requests(cluster, can_share=release is bench).items():
                figures.add(f"{label}: {name}", time_ms, "ms")
        finally:
            cluster.kill_nodes()
    figures.table.finish()


def measure_requests(cluster: DistantConclave, can_share: bool) -> dict[str, float]:
    url = cluster.urls[FARTHEST]
    account = cluster.account
    provider = Provider(url, account, f"/oidc/{account.id}")
    provider.sign_in()
    client = provider.client()
    token = provider.tokens(client)["access_token"]
    expect(201, url, "POST", f"{account.base}/service-accounts", account.root, {"name": "job"})
    program = provider.client(service_account="job")

    requests = {
        "check": Ask("GET", account.check, lambda body: body["allowed"], bearer(account.dev)),
        "forward auth": forward_auth.signed_in(url, account),
        "introspection": Ask("POST", f"{provider.path}/introspect", lambda body: body["active"], FORM, urlencode(client | {"token": token})),
        "userinfo": Ask("GET", f"{provider.path}/userinfo", lambda body: "sub" in body, bearer(token)),
        "client credentials": provider.granting(program, lambda body: "access_token" in body, grant_type="client_credentials"),
    }
    if can_share:
        sharing = provider.client(service_account="job", **SHARED)
        requests["shared sessions"] = provider.granting(sharing, lambda body: "access_token" in body, grant_type="client_credentials")
    times = {label: time_median(partial(ask_once, url, request)) for label, request in requests.items()}
    return times | {
        "LDAP search": time_ldap_search(cluster),
        "browser sign-in": time_median(partial(sign_in, provider, client)),
        "revocation": median(time_revocation(url, account) for _ in range(SAMPLES)),
    }


def time_median(request: Callable[[], Any]) -> float:
    return median(time_request(request) for _ in range(SAMPLES))


def time_ldap_search(cluster: DistantConclave) -> float:
    account = cluster.account
    body = {"name": "Directory", "ldap": {}, "access": {"everyone": True}}
    application = expect(201, cluster.urls[LEADER], "POST", f"{account.base}/clients", account.root, body)
    base = application["ldap"]["base_dn"]

    with closing(ldap_client.Client(cluster.ldap_addresses[FARTHEST], f"cn=reader,{base}", application["client_secret"])) as client:
        return time_median(lambda: client.search(base, "(uid=dev)", ["cn"]) == 1)


def time_revocation(url: str, account: seed.Account) -> float:
    session = expect(200, url, "POST", f"{account.base}/sign-in", None, {"login": "dev", "password": seed.PASSWORD})["session"]
    return time_request(lambda: ask(url, "DELETE", f"{account.base}/sessions/{session}", account.root)[0] == 204)
