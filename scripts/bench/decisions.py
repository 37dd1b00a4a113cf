"""AuthZEN evaluations against OPA's server, through ancestors and among many bindings; first pages of searches.

wrk sends 10,000 seeded requests in turn. Before it is measured, every server must give the expected decision for 300
of them. OPA is one process, and its policy only looks up keys.

PARTS selects among these, separated by commas. Only `large` uses RESOURCES, BINDINGS and USERS.

  earlier      one node without conditions against the release that OLD names
  opa          one and three nodes against OPA
  ancestors    a role on the third ancestor against one on the resource
  large        the p99 among many bindings, and searches
  conditions   five enforced conditions against none, and against the same rules in OPA
  tokens       one check of an access token against introspection and a check
"""

import itertools
import json
import os
import random
import statistics
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import decisions_tokens
import fill
import opa
from bindings import Side
from decisions_conditions import (
    CONDITIONS,
    describe_record,
    describe_user,
    draw_detailed,
)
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
ALL_PARTS = {"earlier", "opa", "ancestors", "large", "conditions", "tokens"}
PARTS = set(os.environ["PARTS"].split(",")) if os.environ.get("PARTS") else ALL_PARTS


def draw_questions[Q: Question](draw: Callable[[random.Random], Q]) -> list[Q]:
    rng = random.Random(1)
    return [draw(rng) for _ in range(SAMPLE)]


def prepare_load(url: str, pids: list[int], request: Ask, field: str, questions: Sequence[Question], lines: Path) -> Callable[[], Saw]:
    """Verifies that `field` of the responses has the expected decisions. Returns one round of load with the questions."""

    def narrow(question: Question) -> Ask:
        return replace(request, right=lambda body: body[field] is question.is_allowed, spare=[json.dumps(question.body())])

    connection = None
    for question in questions[:VERIFIED]:
        connection = ask_once(url, narrow(question), connection)

    lines.write_text("\n".join(json.dumps(question.body()) for question in questions))
    return partial(wrk, url, replace(narrow(questions[0]), lines=lines), CONNECTIONS, pids=pids)


def prepare_opa(url: str, pid: int, questions: Sequence[Question], work: Path, path: str = opa.PATH) -> Callable[[], Saw]:
    request = Ask("POST", path, None, {"content-type": "application/json"}, '{"input": {line}}', cycle=True)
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
        for name, permissions in {**ROLES, "checker": ["iam:checks:read", "iam:tokens:introspect"]}.items():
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

    def store_attributes(self, data: Data) -> None:
        self.commit("attributes of records", (
            {"action": "set_resource", **split_resource(child), "parents": [split_resource(parent)],
             "attributes": describe_record(int(child.removeprefix("record/")))}
            for child, parent in data.list_parents() if child.startswith("record/")))

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            list(pool.map(lambda user: self.write(200, "PUT", f"/users/u-{user}/attributes", describe_user(user)), range(MEMBERS)))

    def enforce_conditions(self) -> None:
        for name, alternatives in CONDITIONS.items():
            self.write(201, "PUT", f"/conditions/{name}", {"permissions": ROLES["editor"], "state": "enforced", "any": alternatives})

    def prepare(self, name: str, questions: Sequence[Question]) -> Callable[[], Saw]:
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


def compare_with_earlier(bench: Any, small: Conclave, figures: Figures) -> None:
    earlier = find_earlier(bench)
    if not earlier:
        return

    questions = draw_questions(SMALL.draw_mixed)
    with Cluster(earlier, bench.port + 10, nodes=1, **CHEAP) as cluster:
        seen = rounds({"earlier": Conclave(cluster, SMALL).prepare("earlier", questions), "ours": small.prepare("one", questions)})

    figures.table.add("one node of the earlier release", seen["earlier"])
    figures.add("no conditions, to the earlier release", ratio(seen["ours"], seen["earlier"]), "x", seen["ours"], at_least=0.95)


def compare_conditions(bench: Any, cluster: Any, figures: Figures) -> None:
    """Two accounts of one node have the same attributes and get the same requests. Only one has the conditions."""
    plain, conditional = Conclave(cluster, SMALL), Conclave(cluster, SMALL)
    for side in (plain, conditional):
        side.store_attributes(SMALL)
    conditional.enforce_conditions()

    questions = draw_questions(partial(draw_detailed, SMALL))
    restricted = [replace(question, is_allowed=question.is_allowed and question.meets_conditions(SMALL)) for question in questions]
    with opa.serve(bench, SMALL) as (url, pid):
        seen = rounds({
            "none": plain.prepare("plain", questions),
            "five": conditional.prepare("conditional", restricted),
            "OPA": prepare_opa(url, pid, restricted, bench.work, opa.PATH_WITH_CONDITIONS)})

    figures.table.add("attributes, no conditions", seen["none"])
    figures.add("5 conditions", ratio(seen["five"], seen["none"]), "x", seen["five"], at_least=0.8)
    figures.table.add("OPA with the 5 rules", seen["OPA"])
    figures.add("5 conditions, to OPA", ratio(seen["five"], seen["OPA"]), "x", seen["five"])


def compare_token_checks(small: Conclave, figures: Figures) -> None:
    api = decisions_tokens.Api(small, draw_questions(partial(decisions_tokens.draw_question, SMALL)))
    api.verify(VERIFIED)
    seen = rounds({"pairs": partial(api.load_pairs, CONNECTIONS), "single": partial(api.load_single, CONNECTIONS)})

    figures.table.add("introspection and check, pairs", seen["pairs"])
    figures.add("token as subject", ratio(seen["single"], seen["pairs"]), "x", seen["single"], at_least=1.5)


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


def measure_large(bench: Any, small: Conclave, figures: Figures) -> None:
    with Cluster(bench, bench.port + 20, nodes=1, **CHEAP) as many:
        large = Conclave(many, LARGE, USERS)
        settle(many.pids, SETTLE_S)
        compare_sizes(small, large, figures)
        measure_searches(large, figures)


def decisions(bench: Any) -> None:
    if LARGE.records < SMALL.records or not SMALL.bindings <= LARGE.bindings <= LARGE.records * MEMBERS:
        raise Failed(f"RESOURCES and BINDINGS must be at least 1000, with at most {MEMBERS} bindings for each resource")
    if not PARTS <= ALL_PARTS:
        raise Failed(f"PARTS must be among {', '.join(sorted(ALL_PARTS))}")

    title = f"AuthZEN with {CONNECTIONS} connections"
    if "large" in PARTS:
        title += f"; the large account has {LARGE.bindings:,} bindings, {LARGE.records:,} records and {USERS:,} users"
    # The manual's figures come from a whole run, which a partial one must not overwrite.
    figures = Figures("decisions" if PARTS == ALL_PARTS else "decisions_parts", title)

    with Cluster(bench, bench.port, nodes=1, **CHEAP) as few:
        small = Conclave(few, SMALL)
        if "earlier" in PARTS:
            compare_with_earlier(bench, small, figures)
        if "opa" in PARTS:
            compare_with_opa(bench, small, figures)
        if "ancestors" in PARTS:
            compare_ancestors(small, figures)
        if "large" in PARTS:
            measure_large(bench, small, figures)
        # These add data to the node, so they come last.
        if "conditions" in PARTS:
            compare_conditions(bench, few, figures)
        if "tokens" in PARTS:
            compare_token_checks(small, figures)
    figures.table.finish()
