"""Sign-ins, tokens and lists of a node with many organizations, against a node with few."""

import json
import os
import secrets
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from typing import Any
from urllib.parse import urlencode

import fill
import seed
from bindings import Side
from earlier import find_earlier
from figures import settle
from load import ROUNDS, SPAN, Ask, bearer, ratio, rounds, wrk
from openid import CONNECTIONS, FORM, Provider, is_es256
from processes import rss_mb
from table import Table

from cluster import ADMIN, CHEAP, Cluster

MANY = int(os.environ.get("ORGANIZATIONS", "100000"))
# Enough to fill the first page of a list.
FEW = 200
# One organization in ten has a domain and a provider.
WITH_PROVIDER = 10


class Product(Side):
    """An account whose user `dev` is signed in to an application for the organization `acme`."""

    def __init__(self, cluster: Any) -> None:
        super().__init__(cluster)
        self.write(201, "POST", "/organizations", {"slug": "acme", "name": "Acme"})
        self.write(200, "PUT", "/organizations/acme/members/dev", {})

    def add_organizations(self, count: int) -> float:
        """Returns the bytes of memory that each has taken."""

        def create(connection: fill.Connection, number: int) -> None:
            self.post(connection, "", {"slug": f"firm-{number}", "name": f"Firm {number}"})

        return self.grow("organizations", count, create)

    def add_providers(self, count: int) -> float:
        """The same for a verified domain with a provider."""

        def create(connection: fill.Connection, number: int) -> None:
            domain = f"firm-{number}.example"
            client = {"client_id": "conclave", "client_secret": secrets.token_hex(16)}
            provider = {"id": "sso", "kind": "oidc", "name": "SSO", "issuer": f"https://sso.{domain}", **client}
            self.post(connection, f"/firm-{number}/domains", {"domain": domain})
            self.post(connection, f"/firm-{number}/domains/{domain}/verify", {"skip_dns": True})
            self.post(connection, f"/firm-{number}/identity-providers", provider)

        return self.grow("providers", count, create)

    def grow(self, what: str, count: int, create: Callable[[fill.Connection, int], None]) -> float:
        before = rss_mb(self.leader.pid)
        fill.repeat(self.leader.url, what, count, create)
        settle([self.leader.pid], 30)
        return float(2**20 * (rss_mb(self.leader.pid) - before) / count)

    def post(self, connection: fill.Connection, path: str, body: object) -> None:
        connection.post(f"{self.account.base}/organizations{path}", json.dumps(body), self.account.root)


def build_requests(side: Side, **settings: str) -> dict[str, Ask]:
    """`settings` are those of the application."""
    provider = Provider(side.leader.url, side.account, f"/oidc/{side.account.id}")
    provider.sign_in()
    client = provider.client(**settings)
    tokens = provider.tokens(client)
    introspection = urlencode(client | {"token": tokens["access_token"]})
    claim = "org_id" if settings else "active"
    credentials = json.dumps({"login": "dev", "password": seed.PASSWORD})
    json_type = {"content-type": "application/json"}

    return {
        "sign-in form": Ask("GET", provider.form(client), lambda text: b'name="password"' in text),
        "password": Ask("POST", f"{side.account.base}/sign-in", lambda body: body["access_token"], json_type, credentials),
        "refresh": provider.granting(client, is_es256, grant_type="refresh_token", refresh_token=tokens["refresh_token"]),
        "introspection": Ask("POST", f"{provider.path}/introspect", lambda body: body[claim], FORM, introspection),
    }


def build_product_requests(side: Product) -> dict[str, Ask]:
    first_page = Ask("GET", f"{side.account.base}/organizations", lambda body: body["next"], bearer(side.account.root))
    audit_log = Ask("GET", f"{side.account.base}/organizations/acme/audit", lambda body: body["items"], bearer(side.account.root))
    return build_requests(side, organizations="required") | {"first page of the list": first_page, "audit log of one": audit_log}


def compare(table: Table, sides: dict[str, tuple[Side, dict[str, Ask]]]) -> None:
    """The first side is the reference of the second."""
    (reference, (_, names)), (ours, _) = sides.items()
    for name in names:
        loads = {
            label: partial(wrk, side.leader.url, requests[name], CONNECTIONS, SPAN / 2, [side.leader.pid])
            for label, (side, requests) in sides.items()
        }
        seen = rounds(loads, 2 * ROUNDS)
        table.add(f"{name}: {reference}", seen[reference])
        table.add(f"{name}: {ours}", seen[ours], ratio(seen[ours], seen[reference]), at_least=0.9)


def compare_with_earlier(bench: Any, earlier: Any, table: Table) -> None:
    with Cluster(earlier, bench.port, 1, **ADMIN, **CHEAP) as before, Cluster(bench, bench.port + 10, 1, **ADMIN, **CHEAP) as now:
        old, new = Side(before), Side(now)
        compare(table, {"OLD": (old, build_requests(old)), "without organizations": (new, build_requests(new))})


def organizations(bench: Any) -> None:
    table = Table("organizations", f"{MANY} organizations with {MANY // WITH_PROVIDER} providers, against {FEW}; one node each")
    with ExitStack() as stack:
        few, many = (Product(stack.enter_context(Cluster(bench, bench.port + offset, 1, **ADMIN, **CHEAP))) for offset in (0, 10))
        few.add_organizations(FEW)
        # Acme is one of them, and the default is the most that an account may have.
        table.add("memory of an organization", ratio=many.add_organizations(MANY - 1), unit="bytes")
        table.add("memory of a domain with a provider", ratio=many.add_providers(MANY // WITH_PROVIDER), unit="bytes")

        compare(table, {"few": (few, build_product_requests(few)), "many": (many, build_product_requests(many))})

    if earlier := find_earlier(bench):
        compare_with_earlier(bench, earlier, table)
    table.finish()
