"""One node against one node of Keycloak: tokens, introspection, userinfo, browser sign-ins, memory and start.

Three nodes without leases take turns too. Servers that have no shared sessions get the same request in both kinds of client
credentials. The million users of the last restart have an email address and a password, and no groups or roles; USERS=0 omits it.
"""

import html
import json
import os
import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from time import monotonic
from typing import Any
from urllib.parse import parse_qs, urlencode, urljoin, urlsplit

import seed
from credentials import SHARED, signed_with
from earlier import find_earlier
from figures import Figures, settle
from forward_auth import target
from keycloak_server import ALGORITHMS, REALM, SECRET, Keycloak
from load import SPAN, Ask, Saw, ask_once, bearer, ratio, rounds, wrk
from oauth import HASH
from openid import CALLBACK, CHALLENGE, FORM, VERIFIER, Provider, send
from processes import Failed, say, until

from cluster import LEASES, Cluster, expect, wait_for_leases

# On two cores, Keycloak's rates rise for ten minutes, while Java compiles it.
WARM_UP_S = float(os.environ.get("WARM_UP_S", "600"))
USERS = int(os.environ.get("USERS", "1000000"))
SETTLE_S = 60
CONNECTIONS = 16
LOGINS = [f"browser-{number}" for number in range(8)]


@dataclass
class Server:
    """What differs between the two products."""

    node: Any
    list_pids: Callable[[], list[int]]
    issuer_path: str
    # By the algorithm of their tokens.
    machine_clients: dict[str, dict[str, str]]
    web_client: dict[str, str]
    login_field: str
    # So many users with an email address and a password, named u-0, u-1 and so on.
    add_users: Callable[[int], None]
    shared_clients: dict[str, dict[str, str]] | None = None

    def __post_init__(self) -> None:
        self.url = self.node.url
        discovery = expect(200, self.url, "GET", f"{self.issuer_path}/.well-known/openid-configuration")
        self.origin = discovery["issuer"].removesuffix(self.issuer_path)
        names = ("authorization", "token", "introspection", "userinfo")
        self.paths = {name: urlsplit(discovery[f"{name}_endpoint"]).path for name in names}

    def sign_in(self, login: str = LOGINS[0]) -> dict[str, str]:
        """The authorization request, the page, the password, and the code exchange. Returns the tokens."""
        request = {"client_id": self.web_client["client_id"], "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
        proof = {"code_challenge": CHALLENGE, "code_challenge_method": "S256"}
        headers, page = send(self.url, "GET", f"{self.paths['authorization']}?{urlencode(request | proof)}")
        if headers["location"]:
            headers, page = send(self.url, "GET", target(headers["location"]))

        action, hidden = parse_form(page.decode())
        cookies = "; ".join(cookie.partition(";")[0] for cookie in headers.get_all("set-cookie", []))
        form = hidden | {self.login_field: login, "password": seed.PASSWORD}
        path = target(urljoin(self.paths["authorization"], action))
        headers, _ = send(self.url, "POST", path, form, origin=self.origin, cookie=cookies)

        code = parse_qs(urlsplit(headers["location"]).query)["code"][0]
        grant = {"grant_type": "authorization_code", "redirect_uri": CALLBACK, "code_verifier": VERIFIER, "code": code}
        return json.loads(send(self.url, "POST", self.paths["token"], self.web_client | grant)[1])

    def measure_form(self, endpoint: str, form: dict[str, str], is_right: Callable[[Any], bool]) -> Saw:
        return self.measure_request(Ask("POST", self.paths[endpoint], is_right, FORM, urlencode(form)))

    def measure_request(self, request: Ask) -> Saw:
        # Keycloak's first response can take longer than a round.
        ask_once(self.url, request).close()
        return wrk(self.url, request, CONNECTIONS)


def parse_form(page: str) -> tuple[str, dict[str, str]]:
    """The action and the hidden fields of the form that has the password."""
    for action, content in re.findall(r'<form[^>]* action="([^"]+)"(.*?)</form>', page, re.DOTALL):
        if 'name="password"' in content:
            fields = re.findall(r'type="hidden" name="([^"]+)" value="([^"]*)"', content)
            return html.unescape(action), {name: html.unescape(value) for name, value in fields}
    raise Failed(f"this is no sign-in page: {page[:300]}")


def measure_client_credentials(server: Server, algorithm: str, is_shared: bool = False) -> Saw:
    clients = server.shared_clients if is_shared and server.shared_clients else server.machine_clients
    form = clients[algorithm] | {"grant_type": "client_credentials"}
    return server.measure_form("token", form, signed_with(algorithm))


def measure_refreshes(server: Server) -> Saw:
    form = server.web_client | {"grant_type": "refresh_token", "refresh_token": server.sign_in()["refresh_token"]}
    return server.measure_form("token", form, signed_with("RS256"))


def measure_introspection(server: Server) -> Saw:
    form = server.web_client | {"token": server.sign_in()["access_token"]}
    return server.measure_form("introspection", form, lambda body: body["active"])


def measure_userinfo(server: Server) -> Saw:
    request = Ask("GET", server.paths["userinfo"], lambda body: "sub" in body, bearer(server.sign_in()["access_token"]))
    return server.measure_request(request)


def measure_sign_ins(server: Server) -> Saw:
    begun = monotonic()

    def count_sign_ins(login: str) -> int:
        count = 0
        while monotonic() - begun < SPAN:
            server.sign_in(login)
            count += 1
        return count

    with ThreadPoolExecutor(len(LOGINS)) as pool:
        total = sum(pool.map(count_sign_ins, LOGINS))
    return Saw(total / (monotonic() - begun))


# Each with its aim, as a multiple of Keycloak's rate.
LOADS: dict[str, tuple[Callable[[Server], Saw], float]] = {
    "client credentials, RS256": (partial(measure_client_credentials, algorithm="RS256"), 3),
    "client credentials, ES256": (partial(measure_client_credentials, algorithm="ES256"), 5),
    "shared sessions, RS256": (partial(measure_client_credentials, algorithm="RS256", is_shared=True), 3),
    "shared sessions, ES256": (partial(measure_client_credentials, algorithm="ES256", is_shared=True), 10),
    "refresh, RS256": (measure_refreshes, 3),
    "introspection": (measure_introspection, 8),
    "userinfo": (measure_userinfo, 8),
    "browser sign-in": (measure_sign_ins, 1),
}


def start_keycloak(stack: ExitStack, bench: Any) -> Server:
    node = Keycloak(bench, bench.port + 60)
    stack.callback(node.remove)
    node.create(LOGINS)

    clients = {algorithm: {"client_id": algorithm, "client_secret": SECRET} for algorithm in ALGORITHMS}
    return Server(node, node.list_pids, REALM, clients, clients["RS256"], "username", partial(node.copy_users, LOGINS[0]))


def start_conclave(stack: ExitStack, bench: Any, port: int, settings: dict[str, str], nodes: int = 1, can_share: bool = True) -> Server:
    cluster = stack.enter_context(Cluster(bench, port, nodes=nodes, **HASH, **settings))
    node = cluster.leader()
    account = seed.account(node.url)
    provider = Provider(node.url, account, f"/oidc/{account.id}")

    for login in LOGINS:
        expect(201, node.url, "POST", f"{account.base}/users", account.root, {"name": login, "password": seed.PASSWORD})
    clients, shared = {}, {}
    for algorithm in ALGORITHMS:
        service = algorithm.lower()
        expect(201, node.url, "POST", f"{account.base}/service-accounts", account.root, {"name": service, "roles": ["deployer"]})
        clients[algorithm] = provider.client(service_account=service, algorithm=algorithm)
        if can_share:
            shared[algorithm] = provider.client(service_account=service, algorithm=algorithm, **SHARED)

    add_users = partial(seed.users, node.url, account.id, account.root, domain="example.com")
    return Server(node, lambda: cluster.pids, provider.path, clients, provider.client(algorithm="RS256"), "login", add_users, shared)


def warm_up(server: Server, seconds: float) -> None:
    """Runs each load at least once."""
    begun = monotonic()
    while True:
        rates = [f"{measure(server).rate:,.0f}" for measure, _ in LOADS.values()]
        say(f"  warm-up of {server.url} after {monotonic() - begun:.0f} s: {'; '.join(rates)}")
        if monotonic() - begun >= seconds:
            return


def measure_memory_mb(server: Server) -> float:
    """The proportional set size, because PostgreSQL's processes share most of their memory."""
    text = "".join(Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in server.list_pids())
    return sum(map(int, re.findall(r"^Pss: +(\d+)", text, re.MULTILINE))) / 1024


def time_start(node: Any) -> float:
    node.end()
    begun = monotonic()
    node.start()
    until(f"{node.url} ready", node.is_ready, 600)
    return monotonic() - begun


def measure_with_many_users(figures: Figures, name: str, server: Server) -> None:
    """Conclave loads all users when it starts, and Keycloak only those who sign in."""
    server.add_users(USERS)
    settle(server.list_pids()[:1], SETTLE_S)

    figures.add(f"start with many users: {name}", time_start(server.node), "s")
    server.sign_in(f"u-{USERS - 1}")
    figures.add(f"memory with many users: {name}", measure_memory_mb(server), "MB")


def keycloak(bench: Any) -> None:
    figures = Figures("keycloak", f"one node with a read lease against one of Keycloak on PostgreSQL, with {CONNECTIONS} connections")
    with ExitStack() as stack:
        ours = {"Conclave": start_conclave(stack, bench, bench.port, LEASES)}
        if earlier := find_earlier(bench):
            ours["earlier release"] = start_conclave(stack, earlier, bench.port + 10, LEASES, can_share=False)
        servers = {"Keycloak": start_keycloak(stack, bench), **ours}

        for name, server in servers.items():
            figures.add(f"start: {name}", time_start(server.node), "s")
            figures.add(f"memory after the start: {name}", measure_memory_mb(server), "MB")
        wait_for_leases([server.url for server in ours.values()])

        single_nodes = dict(servers)
        servers["three nodes"] = ours["three nodes"] = start_conclave(stack, bench, bench.port + 20, {}, nodes=3)
        for name, server in servers.items():
            warm_up(server, 0 if name in ours else WARM_UP_S)

        for label, (measure, aim) in LOADS.items():
            seen = rounds({name: partial(measure, server) for name, server in servers.items()})
            figures.table.add(f"{label}: Keycloak", seen["Keycloak"])
            for name in ours:
                figures.add(f"{label}: {name}", ratio(seen[name], seen["Keycloak"]), "x", seen[name], at_least=aim)
        for name, server in single_nodes.items():
            figures.add(f"memory after the load: {name}", measure_memory_mb(server), "MB")

        for name, server in single_nodes.items() if USERS else ():
            measure_with_many_users(figures, name, server)
    figures.table.finish()
