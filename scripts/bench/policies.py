"""Introspection and forward auth at the limits of access policies, against an account without any.

It measures a single node, where no round trip hides the cost of a decision.
"""

from collections import Counter
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from typing import Any
from urllib.parse import urlencode

import checks
import forward_auth
from bindings import Side
from earlier import find_earlier
from load import ROUNDS, SPAN, Ask, Saw, ratio, rounds, wrk
from openid import FORM, Provider
from processes import Failed, say
from table import Table

from cluster import ADMIN, CHEAP, Cluster, expect

POLICIES = 100
NETWORKS = 100
RANGES_PER_NETWORK = 20
GROUPS = 20
JOINED_GROUPS = 5
OTHER_APPLICATIONS = 10

USER_NETWORK = 57
USER_ADDRESS = f"10.{USER_NETWORK}.8.7"
FORWARDED = {"x-forwarded-for": USER_ADDRESS}
MOVED = {"x-forwarded-for": f"10.{USER_NETWORK}.8.8"}
SETTINGS = ADMIN | CHEAP | {"CONCLAVE_TRUSTED_PROXIES": "127.0.0.1"}

WITH = f"{POLICIES} policies"
WITHOUT = "no policies"
EARLIER = "earlier release"


class Company(Side):
    """An account with groups and applications, whose user `dev` is signed in to two of them."""

    def __init__(self, cluster: Any) -> None:
        super().__init__(cluster)
        url = self.leader.url
        provider = Provider(url, self.account, f"/oidc/{self.account.id}", headers=FORWARDED)
        for number in range(GROUPS):
            self.group(f"team-{number}", "users/dev" if number < JOINED_GROUPS else None)
        for number in range(OTHER_APPLICATIONS):
            provider.client(id=f"other-{number}")

        provider.sign_in()
        client = provider.client(id="orders")
        form = urlencode(client | {"token": provider.tokens(client)["access_token"]})
        check = forward_auth.signed_in(url, self.account, **FORWARDED)
        self.requests = {
            "introspection": Ask("POST", f"{provider.path}/introspect", lambda body: body["active"], FORM, form),
            "forward auth": check,
            "forward auth after a move": replace(check, headers=check.headers | MOVED),
        }

    def add_policies(self) -> None:
        self.write(200, "PATCH", "/clients/wiki", {"proxy": {"sends_address": True}})
        for number in range(NETWORKS):
            self.write(201, "PUT", f"/networks/site-{number}", {"ranges": build_ranges(number)})
        for number in range(POLICIES):
            self.write(201, "PUT", f"/access-policies/policy-{number}", build_policy(number))

    def check_policies(self) -> None:
        """Shows what the policies say about the measured case, and fails unless they deny another address."""
        trial = self.write(200, "GET", f"/clients/wiki/access?user=dev&address={USER_ADDRESS}&assurance=aal1")
        results = Counter(policy["result"] for policy in trial["policies"])
        say("  results of the policies: " + ", ".join(f"{count} {result}" for result, count in results.most_common()))
        if results.total() != POLICIES:
            raise Failed(f"{results.total()} policies exist")

        request = self.requests["forward auth"]
        expect(403, self.leader.url, "GET", request.path, **request.headers | {"x-forwarded-for": "198.51.100.7"})

    def measure(self, name: str) -> Saw:
        return wrk(self.leader.url, self.requests[name], checks.CONNECTIONS, SPAN / 2, [self.leader.pid])


def policies(bench: Any) -> None:
    table = Table("policies", f"{WITH} with {NETWORKS * RANGES_PER_NETWORK} ranges; {checks.CONNECTIONS} connections to one node")
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(bench, bench.port, 1, **SETTINGS))
        companies = {WITH: Company(cluster), WITHOUT: Company(cluster)}
        if earlier := find_earlier(bench):
            companies[EARLIER] = Company(stack.enter_context(Cluster(earlier, bench.port + 10, 1, **SETTINGS)))
        companies[WITH].add_policies()
        companies[WITH].check_policies()

        for name in companies[WITH].requests:
            # Many short turns, because the differences are smaller than the drift of a shared machine.
            seen = rounds({label: partial(company.measure, name) for label, company in companies.items()}, 4 * ROUNDS)
            add_rows(table, name, seen)
    table.finish()


def add_rows(table: Table, name: str, seen: dict[str, list[Saw]]) -> None:
    if EARLIER in seen:
        table.add(f"{name}: {EARLIER}", seen[EARLIER])
        table.add(f"{name}: {WITHOUT}", seen[WITHOUT], ratio(seen[WITHOUT], seen[EARLIER]), at_least=0.95)
    else:
        table.add(f"{name}: {WITHOUT}", seen[WITHOUT])
    table.add(f"{name}: {WITH}", seen[WITH], ratio(seen[WITH], seen[WITHOUT]), at_least=0.9)


def build_ranges(network: int) -> list[str]:
    """Half are IPv6. They have gaps, so that none can be merged."""
    subnets = range(0, RANGES_PER_NETWORK, 2)
    return [text for subnet in subnets for text in (f"10.{network}.{subnet}.0/24", f"2001:db8:{network:x}:{subnet:x}::/64")]


def build_policy(number: int) -> dict[str, object]:
    """The user passes for different reasons, so that no step of a decision is skipped."""
    sites = [f"site-{site % NETWORKS}" for site in range(number, number + 3) if site != USER_NETWORK]
    with_own_site = [*sites, f"site-{USER_NETWORK}"]
    own_group = f"team-{number // 10 % JOINED_GROUPS}"
    other_group = f"team-{JOINED_GROUPS + number % (GROUPS - JOINED_GROUPS)}"
    other_application = f"other-{number // 10 % OTHER_APPLICATIONS}"
    max_age_s = 3600 + 60 * number

    kinds: list[dict[str, object]] = [
        {"require": "deny", "outside": with_own_site},
        {"require": "aal2", "outside": with_own_site, "max_age_s": max_age_s},
        {"require": "deny", "except_groups": [own_group, other_group]},
        {"require": "phr", "except_groups": [own_group, other_group], "max_age_s": max_age_s},
        {"max_age_s": max_age_s},
        {"max_age_s": max_age_s, "except_groups": []},
        {"max_age_s": max_age_s, "applications": ["orders", "wiki", other_application]},
        {"require": "deny", "applications": [other_application]},
        {"max_age_s": max_age_s, "state": "report_only"},
        # The user violates two of these, as while a new policy is tried out.
        {"require": "aal2", "outside": sites if number < 20 else with_own_site, "state": "report_only"},
    ]
    return {"applications": "all", "outside": sites, "except_groups": [other_group], "state": "enforced", **kinds[number % len(kinds)]}
