"""Random conditions, attributes and requests, which Conclave and Cedar must decide alike. SEED chooses them."""

import json
import os
import random
from collections import Counter
from collections.abc import Sequence
from itertools import batched
from typing import Any

from cedar import ORDERINGS, Address, Model, Time
from pdp import Account, Failed, Json, entity, expect

ROUNDS, QUESTIONS = 25, 200
# With all their properties, so many fit into a request's body.
BATCH = 40
OPERATORS = ["eq", "ne", *ORDERINGS, "in", "not_in", "absent", "in_network", "role", "group"]
# Each operator must allow and deny so often where it is the only test.
MIN_DECISIONS = 10

# Few values, so that they often meet. They include neighbours, other spellings of one value, and lookalikes of another type.
POOLS: dict[str, list[Any]] = {
    "text": ["open", "Open", "5", "true", "", 'caf\u00e9 "\\"'],
    "number": [-1.5, 0, 5, 5.0, 5.25, 500],
    "flag": [True, False],
    "time": [
        Time("1969-12-31T23:59:59Z"),
        Time("2020-02-29T23:30:00Z"),
        Time("2020-03-01T01:00:00+01:30"),
        Time("2020-02-29T23:30:00.001Z"),
        Time("2020-02-29T20:00:00-08:00"),
        Time("2999-01-01T00:00:00Z"),
    ],
    "address": [Address(text) for text in ("192.0.2.0", "192.0.2.127", "192.0.2.128", "198.51.100.9", "2001:db8::1", "2001:db8:1::1")],
}
MISFITS: list[object] = [None, "5", 1, True, "2020-02-29", "2020-02-29T23:30:00", "192.0.2", [], ["open", 5], ["5", None], [["open"]], {}]
LISTS = {"texts": "text", "numbers": "number"}
OWN_PATHS = ["subject.id", "subject.email", "resource.id"]

NETWORKS = {"office": ["192.0.2.0/25", "2001:db8::/48"], "vpn": ["192.0.2.128/25", "198.51.100.9/32"]}
ROLES = {"member": ["record:*", "file:*"], "reader": ["file:read"], "lead": [], "reviewer": []}
# Each with the groups that it is in.
GROUPS = {"staff": [], "sales": ["staff"], "night": []}
USERS = {"ana": ["sales"], "ben": ["staff", "night"], "cleo": ["sales", "night"], "dev": [], "eli": ["night"]}
BINDINGS = [
    ("groups/staff", "member", "*"),
    ("users/dev", "member", "space/1"),
    ("users/eli", "member", "record/*"),
    ("users/eli", "reader", "*"),
    ("users/ana", "lead", "*"),
    ("groups/night", "lead", "space/1"),
    ("groups/sales", "reviewer", "folder/2"),
    ("users/ben", "reviewer", "record/*"),
    ("users/dev", "reviewer", "file/1"),
]
# Each with its parents.
CONTAINERS = {"space/1": [], "folder/1": ["space/1"], "folder/2": []}
RESOURCES = {
    f"{kind}/{number}": parents
    for kind in ("record", "file")
    for number, parents in enumerate([["folder/1"], ["folder/2"], ["folder/1", "folder/2"]], start=1)
}
UNREGISTERED = "9"
FILE_ACTIONS = ["read", "write", "share"]


class Generator:
    """Keys are named after the pool of their usual values, so that most tests compare values that fit."""

    def __init__(self, seed: int, identifiers: list[str]) -> None:
        self.rng = random.Random(seed)
        self.identifiers = identifiers

    def draw_list(self, pool: str) -> list[Any]:
        return self.rng.choices(POOLS[pool], k=self.rng.randint(1, 4))

    def draw_value(self, key: str, depth: int) -> object:
        if self.rng.random() < 0.15:
            return self.rng.choice(MISFITS)
        if key == "inner":
            return self.draw_fields(0.8, depth + 1)
        if key in LISTS:
            return self.draw_list(LISTS[key])
        return self.rng.choice(POOLS.get(key, self.identifiers))

    def draw_fields(self, share: float, depth: int = 0) -> Json:
        keys = [*POOLS, *LISTS, "owner", *(["inner"] if depth == 0 else [])]
        return {key: self.draw_value(key, depth) for key in keys if self.rng.random() < share}

    def draw_path(self, key: str) -> str:
        root = self.rng.choice(["subject", "resource", "action", "context"])
        return f"{root}.inner.{key}" if self.rng.random() < 0.15 else f"{root}.{key}"

    def draw_comparison(self, op: str) -> Json:
        rng = self.rng
        value: object
        if op in ("in", "not_in"):
            key, pool = rng.choice(list(LISTS.items()))
            value, other = self.draw_list(pool), self.draw_path(key)
        else:
            pool = rng.choice(["number", "time"] if op in ORDERINGS else list(POOLS))
            value, other = rng.choice(POOLS[pool]), self.draw_path(pool)

        path = self.draw_path(pool if rng.random() < 0.9 else rng.choice([*POOLS, *LISTS]))
        if op in ORDERINGS and pool == "time" and rng.random() < 0.25:
            path = "now"
        if op in ("eq", "ne") and rng.random() < 0.25:
            path, value, other = rng.choice(OWN_PATHS), rng.choice(self.identifiers), self.draw_path("owner")
        return {"path": path, "op": op, "value": value} if rng.random() < 0.5 else {"path": path, "op": op, "other": other}

    def draw_test(self, op: str) -> Json:
        rng = self.rng
        match op:
            case "role":
                return {"role": rng.choice(list(ROLES))}
            case "group":
                return {"group": rng.choice(list(GROUPS))}
            case "absent":
                return {"path": rng.choice([*map(self.draw_path, POOLS), "subject.email", "token.acr"]), "op": op}
            case "in_network":
                return {"path": self.draw_path("address"), "op": op, "value": rng.choice(list(NETWORKS))}
        return self.draw_comparison(op)

    def draw_conditions(self) -> dict[str, Json]:
        """Each action on records has one test, named by the action, so that no other test hides its result. On files they pile up."""
        rng = self.rng
        conditions = {op: {"permissions": [f"record:{op}"], "state": "enforced", "any": [[self.draw_test(op)]]} for op in OPERATORS}
        for number in range(4):
            conditions[f"files-{number}"] = {
                "permissions": [f"file:{action}" for action in rng.sample([*FILE_ACTIONS, "*"], rng.randint(1, 2))],
                "state": "enforced" if rng.random() < 0.7 else "report_only",
                "any": [[self.draw_test(op) for op in rng.choices(OPERATORS, k=rng.randint(1, 3))] for _ in range(rng.randint(2, 6))],
            }
        return conditions

    def draw_question(self, ids: dict[str, str]) -> tuple[str, Json]:
        rng = self.rng
        user = rng.choice(list(ids))
        kind, actions = rng.choices([("record", OPERATORS), ("file", FILE_ACTIONS)], [2, 1])[0]
        # These properties must not replace Conclave's own values.
        claimed = {key: rng.choice(self.identifiers) for key in ("id", "email")}
        return f"users/{user}", {
            "subject": entity(f"user/{ids[user]}", **self.draw_fields(0.6), **claimed),
            "action": {"name": rng.choice(actions), "properties": self.draw_fields(0.85)},
            "resource": entity(f"{kind}/{rng.choice(['1', '2', '3', UNREGISTERED])}", **self.draw_fields(0.6), **claimed),
            "context": self.draw_fields(0.85),
        }


class Twins:
    """The same account in Conclave and in Cedar."""

    def __init__(self, account: Account) -> None:
        self.account, self.model = account, Model(ROLES, NETWORKS)
        self.emails = {name: f"{name}@example.com" for name in USERS if name != "eli"}
        self.ids = {name: account.create_user(name, [], None, **self.find_email(name)) for name in USERS}
        self.ids["root"] = account.root_id
        self.model.set_entity("users/root", [], id=account.root_id, email=account.root_email)

        self.create_groups()
        for name, ranges in NETWORKS.items():
            account.manage("PUT", f"networks/{name}", {"ranges": ranges})
        for name, permissions in ROLES.items():
            account.create_role(name, *permissions)
        for principal, role, on in BINDINGS:
            self.model.bindings.append({"principal": principal, "role": role, "on": on})
            account.manage("POST", "bindings", self.model.bindings[-1])

        for name, parents in CONTAINERS.items():
            self.set_resource(name, parents, {})
        for kind in ("record", "file"):
            self.model.set_entity(f"{kind}/{UNREGISTERED}", ["*", f"{kind}/*"], id=UNREGISTERED)

    def find_email(self, user: str) -> dict[str, str]:
        return {"email": self.emails[user]} if user in self.emails else {}

    def create_groups(self) -> None:
        for name, groups in GROUPS.items():
            self.account.manage("POST", "groups", {"name": name})
            self.model.set_entity(f"groups/{name}", [f"groups/{group}" for group in groups])
        for kind, members in [("groups", GROUPS), ("users", USERS)]:
            for member, groups in members.items():
                for group in groups:
                    self.account.manage("PUT", f"groups/{group}/members/{kind}/{member}")

    def set_user(self, name: str, attributes: Json) -> None:
        self.account.manage("PUT", f"users/{name}/attributes", attributes)
        groups = [f"groups/{group}" for group in USERS[name]]
        self.model.set_entity(f"users/{name}", groups, attributes, id=self.ids[name], email=self.emails.get(name))

    def set_resource(self, name: str, parents: list[str], attributes: Json) -> None:
        self.account.manage("PUT", f"resources/{name}", {"parents": [entity(parent) for parent in parents], "attributes": attributes})
        kind, number = name.split("/")
        self.model.set_entity(name, [*parents, "*", f"{kind}/*"], attributes, id=number)

    def play_round(self, generator: Generator) -> list[tuple[str, bool]]:
        """Returns the action and the decision of each question that a role grants."""
        for name in USERS:
            self.set_user(name, generator.draw_fields(0.5))
        for name, parents in RESOURCES.items():
            self.set_resource(name, parents, generator.draw_fields(0.5))
        conditions = generator.draw_conditions()
        for name, condition in conditions.items():
            self.account.manage("PUT", f"conditions/{name}", condition)

        questions = [generator.draw_question(self.ids) for _ in range(QUESTIONS)]
        expected = self.model.decide(list(conditions.values()), questions)
        actual = [item for batch in batched(questions, BATCH) for item in self.evaluate(batch)]
        for (_, body), item, decision in zip(questions, actual, expected, strict=True):
            if item != {"decision": decision}:
                explanation = self.account.manage("POST", "explain", body)
                raise Failed(f"Cedar decides {decision}, and Conclave {item}, about {json.dumps(body)}\n{json.dumps(explanation)}")

        granted = self.model.check_roles(questions)
        return [(body["action"]["name"], one) for (_, body), one, has_role in zip(questions, expected, granted, strict=True) if has_role]

    def evaluate(self, questions: Sequence[tuple[str, Json]]) -> list[Json]:
        return self.account.ask("evaluations", {"evaluations": [body for _, body in questions]})["evaluations"]


def run(urls: Sequence[str]) -> str:
    seed = int(os.environ.get("SEED", "1"))
    twins = Twins(Account(urls))
    generator = Generator(seed, [twins.ids["ana"], twins.ids["root"], twins.emails["ana"], twins.emails["ben"], "1", "2"])
    counts = Counter(outcome for _ in range(ROUNDS) for outcome in twins.play_round(generator))

    for action in [*OPERATORS, *FILE_ACTIONS]:
        expect(min(counts[action, True], counts[action, False]) >= MIN_DECISIONS, f"`{action}` is one-sided: {counts}")
    total, allowed = ROUNDS * QUESTIONS, sum(count for (_, decision), count in counts.items() if decision)
    restricted = counts.total() - allowed
    expect(min(allowed, restricted) >= total / 5, f"of {total} decisions, {allowed} allow, and conditions deny {restricted}")
    return f"Cedar agrees on {total} decisions of seed {seed}: {allowed} allow, conditions deny {restricted}, and the rest lack a role"
