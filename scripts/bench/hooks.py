"""What a `token` hook adds to a token, and what a hanging one costs other applications. One node, with a receiver on loopback."""

import asyncio
import multiprocessing
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any

import checks
from bindings import Side
from earlier import find_earlier
from load import ROUNDS, SPAN, Ask, Saw, median, ratio, rounds, wrk
from openid import Provider, is_es256
from table import Table

from cluster import ADMIN, CHEAP, Cluster

WAITING = 64
# Just within the timeout. After five timeouts, the node would stop waiting.
HANGS_FOR_S = 1.9
VALUES = b'{"values": {"plan": "pro"}}'
RESPONSES = {
    "continues": b"HTTP/1.1 204 No Content\r\n\r\n",
    "values": b"HTTP/1.1 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(VALUES), VALUES),
}
GRANTS = ("client credentials", "refresh")


class Product(Side):
    """An account whose user `dev` is signed in."""

    def __init__(self, cluster: Any) -> None:
        super().__init__(cluster)
        self.provider = Provider(self.leader.url, self.account, f"/oidc/{self.account.id}")
        self.provider.sign_in()

    def add_application(self, name: str, receiver: str | None = None) -> dict[str, Ask]:
        """Returns the request of each grant. With a receiver, the application has a hook at the path of its name."""
        self.write(201, "POST", "/service-accounts", {"name": name})
        client = self.provider.client(id=name, service_account=name)
        token = self.provider.tokens(client)["refresh_token"]
        if receiver:
            hook = {"point": "token", "url": f"{receiver}/{name}", "applications": [name], "state": "enforced", "timeout_ms": 2000}
            self.write(201, "PUT", f"/hooks/{name}", hook)
            self.write(200, "PATCH", f"/clients/{name}", {"claims": [{"name": "plan", "from": "hook.plan"}]})

        return {
            "client credentials": self.provider.granting(client, is_es256, grant_type="client_credentials"),
            "refresh": self.provider.granting(client, is_es256, grant_type="refresh_token", refresh_token=token),
        }

    def measure(self, request: Ask, connections: int) -> Saw:
        return wrk(self.leader.url, request, connections, SPAN / 2, [self.leader.pid])

    def measure_beside(self, request: Ask, hanging: Ask) -> Saw:
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(wrk, self.leader.url, hanging, WAITING, SPAN / 2 + HANGS_FOR_S, sample=False)
            saw = self.measure(request, checks.CONNECTIONS)
            waiting.result()
        return saw


def hooks(bench: Any) -> None:
    table = Table("hooks", f"one node; latency over one connection, rates over {checks.CONNECTIONS}")
    with ExitStack() as stack:
        receiver = stack.enter_context(serve())
        cluster = stack.enter_context(Cluster(bench, bench.port, 1, **ADMIN, **CHEAP, CONCLAVE_OUTBOUND_ALLOW="127.0.0.1"))
        product = Product(cluster)
        applications = {"no hook": product.add_application("plain")}
        applications |= {name: product.add_application(name, receiver) for name in RESPONSES}
        hanging = product.add_application("hangs", receiver)["refresh"]

        for grant in GRANTS:
            add_latencies(table, grant, rounds({name: partial(product.measure, one[grant], 1) for name, one in applications.items()}))

            request = applications["no hook"][grant]
            alone = partial(product.measure, request, checks.CONNECTIONS)
            seen = rounds({"alone": alone, "beside": partial(product.measure_beside, request, hanging)}, 2 * ROUNDS)
            table.add(f"{grant}: another application", seen["alone"])
            table.add(f"{grant}: beside {WAITING} hanging calls", seen["beside"], ratio(seen["beside"], seen["alone"]), at_least=0.9)

        if earlier := find_earlier(bench):
            compare(table, Product(cluster), Product(stack.enter_context(Cluster(earlier, bench.port + 10, 1, **ADMIN, **CHEAP))))
    table.finish()


def add_latencies(table: Table, grant: str, seen: dict[str, list[Saw]]) -> None:
    table.add(f"{grant}: no hook", seen["no hook"])
    for name in RESPONSES:
        added = median(seen[name], "p50_ms") - median(seen["no hook"], "p50_ms")
        table.add(f"{grant}: {name}", seen[name], added, at_most=2, unit="ms")


def compare(table: Table, new: Product, old: Product) -> None:
    """An account without hooks against an earlier release."""
    requests = {side: side.add_application("plain") for side in (new, old)}
    for grant in GRANTS:
        sides = {"new": new, "old": old}
        seen = rounds({label: partial(side.measure, requests[side][grant], checks.CONNECTIONS) for label, side in sides.items()}, 4 * ROUNDS)
        table.add(f"{grant}: earlier release", seen["old"])
        table.add(f"{grant}: no hooks", seen["new"], ratio(seen["new"], seen["old"]), at_least=0.95)


@contextmanager
def serve() -> Iterator[str]:
    """Yields the URL of the receiver. It has its own process, so that it waits for no thread of the benchmark."""
    with socket.create_server(("127.0.0.1", 0), backlog=4 * WAITING) as listener:
        process = multiprocessing.get_context("fork").Process(target=lambda: asyncio.run(receive(listener)), daemon=True)
        process.start()
        try:
            yield f"http://127.0.0.1:{listener.getsockname()[1]}"
        finally:
            process.kill()


async def receive(listener: socket.socket) -> None:
    await (await asyncio.start_server(respond, sock=listener)).serve_forever()


async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while True:
            head = (await reader.readuntil(b"\r\n\r\n")).decode()
            await reader.readexactly(int(head.partition("content-length: ")[2].split()[0]))
            name = head.split()[1].lstrip("/")
            if name not in RESPONSES:
                await asyncio.sleep(HANGS_FOR_S)
            writer.write(RESPONSES.get(name, RESPONSES["continues"]))
    except (asyncio.IncompleteReadError, ConnectionError):
        writer.close()
