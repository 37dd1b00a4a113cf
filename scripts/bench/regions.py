"""Conclave and etcd across three regions, with default settings, on the same links and with the same leader."""

import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from statistics import median
from time import monotonic, sleep
from typing import Any
from urllib.parse import parse_qs, urlsplit

import seed
from distant import LARGE_BYTES, DistantCluster, DistantConclave, DistantEtcd
from faults import TIMES
from figures import Figures
from load import ROUNDS
from network import Machine, Network
from openid import CALLBACK, VERIFIER, Provider, send
from processes import Failed, end, run, start, until

# The leader is 70 and 100 ms from its followers, which are 150 ms apart.
LINKS = "regions"
LEADER = 0
FARTHEST = 2

SAMPLES = 30
QUIET_S = 60
# Restarted nodes connect and measure their round trips in this time.
SETTLE_S = 3
# A request that is lost in an election takes seconds to fail, so attempts overlap.
ATTEMPT_EVERY_S = 0.03

BACKLOG_ITEMS = 120
NARROW_MBIT = 20
# Five trips to a quorum, and the hash of the password.
SIGN_IN_TRIPS = 5.5

Measurement = Callable[[DistantCluster], float]


def regions(bench: Any) -> None:
    figures = Figures("regions", "three nodes with round trips of 70, 100 and 150 ms, beside etcd on the same links")
    network = Network(3)
    network.set_links(LINKS)
    ours = DistantConclave(bench, network.machines)
    clusters = [ours, DistantEtcd(bench, network.machines)]

    with ExitStack() as stack:
        for cluster in clusters:
            stack.callback(cluster.kill_nodes)
            cluster.create()
            cluster.move_leader(LEADER)

        report_elections(figures, clusters)
        trip_ms = report_requests(figures, clusters)
        report_sign_ins(figures, ours, trip_ms)
        report_failovers(figures, clusters)
        network.set_links(f"{LINKS},mbit={NARROW_MBIT}")
        report_catching_up(figures, clusters, time_plain_transfer(bench, network.machines))
    figures.table.finish()


def report_elections(figures: Figures, clusters: list[DistantCluster]) -> None:
    terms = [cluster.read_term() for cluster in clusters]
    sleep(QUIET_S)
    for cluster, term in zip(clusters, terms, strict=True):
        figures.add(f"elections in a quiet minute: {cluster.name}", cluster.read_term() - term, "", at_most=0)
        cluster.move_leader(LEADER)


def report_requests(figures: Figures, clusters: list[DistantCluster]) -> float:
    """Returns the time of our write on the farthest follower."""
    medians = {}
    for place, node in (("the leader", LEADER), ("the farthest follower", FARTHEST)):
        for kind, measure in (("read", time_read), ("write", time_write)):
            ours, theirs = measure_in_turns(clusters, SAMPLES, partial(measure, node=node))
            add_comparison(figures, f"{kind} on {place}", median(ours), median(theirs))
            medians[kind, node] = median(ours)
    return medians["write", FARTHEST]


def report_sign_ins(figures: Figures, cluster: DistantConclave, trip_ms: float) -> None:
    provider = Provider(cluster.urls[FARTHEST], cluster.account, f"/oidc/{cluster.account.id}")
    client = provider.client()

    time_ms = median(time_request(partial(sign_in, provider, client)) for _ in range(10))
    figures.add("browser sign-in on the farthest follower", time_ms, "ms")
    figures.add("browser sign-in to a write there", time_ms / trip_ms, "x", at_most=SIGN_IN_TRIPS)


def report_failovers(figures: Figures, clusters: list[DistantCluster]) -> None:
    ours, theirs = measure_in_turns(clusters, TIMES, time_failover)
    add_comparison(figures, f"pause after a killed leader, median of {TIMES}", median(ours), median(theirs))
    add_comparison(figures, "pause after a killed leader, longest", max(ours), max(theirs))


def report_catching_up(figures: Figures, clusters: list[DistantCluster], plain_ms: float) -> None:
    figures.add(f"4 MB over {NARROW_MBIT} Mbit/s and 100 ms: a plain download", plain_ms, "ms")
    ours, theirs = map(median, measure_in_turns(clusters, ROUNDS, time_catching_up))
    add_comparison(figures, "catching up", ours, theirs)
    figures.add("catching up: Conclave to the download", ours / plain_ms, "x", at_most=1.5)


def add_comparison(figures: Figures, label: str, ours_ms: float, theirs_ms: float) -> None:
    figures.add(f"{label}: etcd", theirs_ms, "ms")
    figures.add(f"{label}: Conclave", ours_ms, "ms")
    figures.add(f"{label}: Conclave to etcd", ours_ms / theirs_ms, "x", at_most=1)


def measure_in_turns(clusters: list[DistantCluster], count: int, measure: Measurement) -> list[tuple[float, ...]]:
    """Returns the results of each cluster."""
    rounds = [[measure(cluster) for cluster in clusters] for _ in range(count)]
    return list(zip(*rounds, strict=True))


def time_read(cluster: DistantCluster, node: int) -> float:
    return time_request(partial(cluster.try_read, node))


def time_write(cluster: DistantCluster, node: int) -> float:
    return time_request(partial(cluster.try_write, node))


def time_request(request: Callable[[], bool]) -> float:
    begun = monotonic()
    if not request():
        raise Failed(f"a request has failed without a fault: {request}")
    return 1000 * (monotonic() - begun)


def time_failover(cluster: DistantCluster) -> float:
    cluster.kill_node(LEADER)
    pause_ms = time_first_success([partial(cluster.try_write, node) for node in cluster.processes])

    cluster.start_node(LEADER)
    until("the killed node back", partial(cluster.try_read, LEADER))
    cluster.move_leader(LEADER)
    sleep(SETTLE_S)
    return pause_ms


def time_catching_up(cluster: DistantCluster) -> float:
    cluster.move_leader(LEADER)
    cluster.kill_node(FARTHEST)
    with ThreadPoolExecutor(4) as pool:
        if not all(pool.map(lambda _: cluster.try_write(LEADER, is_large=True), range(BACKLOG_ITEMS))):
            raise Failed(f"{cluster.name} rejects a large write")

    # A linearizable read requires the whole backlog.
    cluster.start_node(FARTHEST)
    return time_first_success([partial(cluster.try_read, FARTHEST)])


def time_first_success(requests: list[Callable[[], bool]]) -> float:
    """Sends the requests again and again, without waiting for their responses."""
    begun = monotonic()
    successes: list[float] = []

    def attempt(request: Callable[[], bool]) -> None:
        if request():
            successes.append(monotonic())

    def send_requests() -> bool:
        for request in requests:
            pool.submit(attempt, request)
        return bool(successes)

    pool = ThreadPoolExecutor(1000)
    try:
        until("a successful request", send_requests, every=ATTEMPT_EVERY_S)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    return 1000 * (min(successes) - begun)


def time_plain_transfer(bench: Any, machines: list[Machine]) -> float:
    """What the link needs for the backlog, with the slow start of TCP."""
    file = bench.work / "download" / "backlog"
    file.parent.mkdir()
    file.write_bytes(bytes(BACKLOG_ITEMS * LARGE_BYTES))
    source = machines[LEADER]
    port = bench.port + 4

    serve = source.wrap_command(sys.executable, "-m", "http.server", "-b", source.peer_ip, "-d", file.parent, port)
    url = f"http://{source.peer_ip}:{port}/{file.name}"
    flags = ("--silent", "--fail", "--noproxy", "*", "--retry", "20", "--retry-connrefused", "--output", "/dev/null")
    download = machines[FARTHEST].wrap_command("curl", *flags, "--write-out", "%{time_total}", url)

    server = start(serve, bench.work / "download.log")
    try:
        return 1000 * median(float(run(*download)) for _ in range(ROUNDS))
    finally:
        end(server)


def sign_in(provider: Provider, client: dict[str, str]) -> bool:
    """The authorization request, the page, the password, and the code exchange."""
    page = provider.form(client)
    send(provider.url, "GET", page)

    form = {"r": parse_qs(urlsplit(page).query)["r"][0], "login": "dev", "password": seed.PASSWORD}
    headers, _ = send(provider.url, "POST", f"{provider.path}/sign-in", form, origin="https://id.example.com")
    code = parse_qs(urlsplit(headers["location"]).query)["code"][0]

    grant = {"grant_type": "authorization_code", "redirect_uri": CALLBACK, "code_verifier": VERIFIER, "code": code}
    return b"access_token" in send(provider.url, "POST", f"{provider.path}/token", client | grant)[1]
