"""AuthZEN evaluations against OPA's server, through ancestors and among many bindings; first pages of searches.

wrk sends 10,000 seeded requests in turn. Before it is measured, every server must give the expected decision for 300
of them. OPA is one process, and its policy only looks up keys.
"""

import itertools
import json
import os
import random
import statistics
import time
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import fill
import opa
from bindings import Side
from decisions_data import (
    DEPARTMENTS,
    MEMBERS,
    ROLES,
    TEAMS,
    Data,
    Question,
    list_memberships,
)
from earlier import find_earlier
from figures import Figures, settle
from load import Ask, Saw, ask_once, bearer, ratio, rounds, wrk
from processes import Failed

from cluster import CHEAP, LEASES, Cluster, wait_for_leases

SMALL = Data(records=1_000, bindings=1_000)
LARGE = Data(int(os.environ.get("RESOURCES", "100000")), int(os.environ.get("BINDINGS", "1000000")))
USERS = max(MEMBERS, int(os.environ.get("USERS", "100000")))
# So many requests take turns under load. The decisions of the first are verified before.
SAMPLE, VERIFIED = 10_000, 300
CONNECTIONS, SETTLE_S = 16, 20
PAGE, SEARCHES, SEARCH_AIM_MS = 200, 9, 20


def draw_questions(draw: Callable[[random.Random], Question]) -> list[Question]:
    rng = random.Random(1)
    return [draw(rng) for _ in range(SAMPLE)]


def prepare_load(url: str, pids: list[int], request: Ask, field: str, questions: list[Question], lines: Path) -> Callable[[], Saw]:
    """Verifies that `field` of the responses has the expected decisions. Returns one round of load with the questions."""

    def narrow(question: Question) -> Ask:
        return replace(request, right=lambda body: body[field] is question.is_allowed, spare=[json.dumps(question.body())])

    connection = None
    for question in questions[:VERIFIED]:
        connection = ask_once(url, narrow(question), connection)

    lines.write_text("\n".join(json.dumps(question.body()) for question in questions))
    return partial(wrk, url, replace(narrow(questions[0]), lines=lines), CONNECTIONS, pids=pids)


def prepare_opa(url: str, pid: int, questions: list[Question], work: Path) -> Callable[[], Saw]:
    request = Ask("POST", opa.PATH, None, {"content-type": "application/json"}, '{"input": {line}}', cycle=True)
    return prepare_load(url, [pid], request, "result", questions, work / "questions-opa")


def split_resource(resource: str) -> dict[str, str]:
    return dict(zip(("type", "id"), resource.split("/"), strict=True))


class Conclave(Side):
    """An account with the data, and a service account that asks about its users."""

    def __init__(self, cluster: Any, data: Data, users: int = MEMBERS) -> None:
        super().__init__(cluster)
        self.cluster = cluster
        self.create_principals(users)
        self.commit("resources", (
            {"action": "set_resource", **split_resource(child), "parents": [split_resource(parent)]}
            for child, parent in data.list_parents()))
        self.commit("bindings", (
            {"action": "create_binding", "principal": principal, "role": role, "on": on}
            for principal, role, on in data.list_bindings()))

        key = self.write(201, "POST", "/service-accounts", {"name": "backend", "roles": ["checker"]})["api_key"]
        self.token = self.write(200, "POST", "/service-accounts/sign-in", {"api_key": key})["access_token"]

    def create_principals(self, users: int) -> None:
        for name, permissions in {**ROLES, "checker": ["iam:checks:read"]}.items():
            self.write(201, "POST", "/roles", {"name": name, "permissions": permissions})
        for kind, count in (("department", DEPARTMENTS), ("team", TEAMS)):
            for number in range(count):
                self.group(f"{kind}-{number}", None)

        self.commit("users", ({"action": "create_user", "name": f"u-{number}", "passwordless": True} for number in range(users)))
        self.commit("memberships", (
            {"action": "add_group_member", "group": group, "member": member} for member, group in list_memberships()))

    def commit(self, what: str, actions: Iterable[dict[str, Any]]) -> None:
        """Builds all requests first, so that the client leaves the cores to the node."""
        remaining = iter(actions)
        bodies = []
        while batch := list(itertools.islice(remaining, fill.BATCH)):
            bodies.append(json.dumps({"actions": batch}, separators=(",", ":")))

        def send(connection: fill.Connection, number: int) -> None:
            connection.post(f"{self.account.base}/transactions", bodies[number], self.account.root)

        fill.repeat(self.leader.url, what, len(bodies), send, fill.BATCH)

    def prepare(self, name: str, questions: list[Question]) -> Callable[[], Saw]:
        request = Ask("POST", "/access/v1/evaluation", None, bearer(self.token, content_type="application/json"), "{line}", cycle=True)
        lines = self.cluster.work / f"questions-{name}"
        return prepare_load(self.leader.url, self.cluster.pids, request, "decision", questions, lines)

    def time_search(self, kind: str, bodies: Iterable[dict[str, Any]]) -> float:
        """The median milliseconds of a first page, which must be full."""
        connection = fill.Connection(self.leader.url)
        times_ms = []
        for body in bodies:
            begun = time.perf_counter()
            response = connection.post(f"/access/v1/search/{kind}", json.dumps({**body, "page": {"limit": PAGE}}), self.token)
            times_ms.append(1000 * (time.perf_counter() - begun))
            if len(json.loads(response)["results"]) != PAGE:
                raise Failed(f"the {kind} search {body} has no full page: {response[:300]!r}")
        return statistics.median(times_ms)


def compare_with_opa(bench: Any, small: Conclave, figures: Figures) -> None:
    questions = draw_questions(SMALL.draw_mixed)
    variants = {"three nodes, leader": (bench, {}), "three nodes with leases, leader": (bench, LEASES)}
    if earlier := find_earlier(bench):
        variants["three nodes of the earlier release, leader"] = (earlier, {})

    with ExitStack() as stack:
        loads = {"one node": small.prepare("one", questions)}
        for number, (label, (release, settings)) in enumerate(variants.items(), start=1):
            cluster = stack.enter_context(Cluster(release, bench.port + 10 * number, **CHEAP, **settings))
            if settings is LEASES:
                wait_for_leases([node.url for node in cluster.nodes])
            loads[label] = Conclave(cluster, SMALL).prepare("three", questions)
        url, pid = stack.enter_context(opa.serve(bench, SMALL))
        seen = rounds({"OPA": prepare_opa(url, pid, questions, bench.work), **loads})

    figures.table.add("OPA", seen["OPA"])
    for label in loads:
        figures.add(label, ratio(seen[label], seen["OPA"]), "x", seen[label], at_least=2)


def compare_ancestors(small: Conclave, figures: Figures) -> None:
    seen = rounds({
        "direct": small.prepare("direct", draw_questions(SMALL.draw_direct)),
        "inherited": small.prepare("inherited", draw_questions(SMALL.draw_inherited))})

    figures.table.add("direct binding", seen["direct"])
    figures.add("3 ancestors", ratio(seen["inherited"], seen["direct"]), "x", seen["inherited"], at_least=0.7)


def compare_sizes(small: Conclave, large: Conclave, figures: Figures) -> None:
    seen = rounds({
        "few": small.prepare("few", draw_questions(SMALL.draw_mixed)),
        "many": large.prepare("many", draw_questions(LARGE.draw_mixed))})

    figures.table.add("few bindings", seen["few"])
    figures.add("many bindings: p99", ratio(seen["many"], seen["few"], "p99_ms"), "x", seen["many"], at_most=1.3)


def measure_searches(large: Conclave, figures: Figures) -> None:
    """A department has 200 users, and views a fifth of all records."""
    questions = [question.body() for question in draw_questions(LARGE.draw_inherited)[:SEARCHES]]
    for kind, searched in (("subject", "user"), ("resource", "record")):
        took_ms = large.time_search(kind, ({**body, kind: {"type": searched}} for body in questions))
        figures.add(f"{kind} search", took_ms, "ms", at_most=SEARCH_AIM_MS)


def decisions(bench: Any) -> None:
    if LARGE.records < SMALL.records or not SMALL.bindings <= LARGE.bindings <= LARGE.records * MEMBERS:
        raise Failed(f"RESOURCES and BINDINGS must be at least 1000, with at most {MEMBERS} bindings for each resource")

    figures = Figures("decisions", f"AuthZEN with {CONNECTIONS} connections; the large account has {LARGE.bindings:,} bindings, "
                                   f"{LARGE.records:,} records and {USERS:,} users")
    with Cluster(bench, bench.port, nodes=1, **CHEAP) as few:
        small = Conclave(few, SMALL)
        compare_with_opa(bench, small, figures)
        compare_ancestors(small, figures)

        with Cluster(bench, bench.port + 20, nodes=1, **CHEAP) as many:
            large = Conclave(many, LARGE, USERS)
            settle(many.pids, SETTLE_S)
            compare_sizes(small, large, figures)
            measure_searches(large, figures)
    figures.table.finish()
