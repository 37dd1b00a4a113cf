"""The cases of the working group's certification scenario, as of commit e287920 of openid/authzen, over plain HTTP.

Its later revision 7a205fd adds a ninth decision, which is tested here too. It also requires status 400 for a batch with an
incomplete item, where e287920 requires a denial of that item.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import product

from pdp import Account, Json, compare, entity, public_url, require

# A name, what Conclave has returned, and what it should have.
type Case = tuple[str, object, object]

ALICE, BOB, ADMIN_BOB = entity("user/alice"), entity("user/bob"), entity("user/bob", role="admin")
FIRST, SECOND = entity("record/record-1"), entity("record/record-2")
ACTIVE, ARCHIVED = entity("record/record-1", status="active"), entity("record/record-2", status="archived")
READ, WRITE = {"name": "read"}, {"name": "write"}
USERS, RECORDS = entity("user"), entity("record")
CONTEXT = {"context": {"time": "2031-04-05T06:07+02:00", "ip": "192.0.2.8"}}


def question(subject: Json | None = None, action: Json | None = None, resource: Json | None = None) -> Json:
    return {key: part for key, part in {"subject": subject, "action": action, "resource": resource}.items() if part is not None}


ALICE_READS = question(ALICE, READ, FIRST)
SEARCHES = {"subject": question(USERS, READ, FIRST), "resource": question(ALICE, READ, RECORDS), "action": question(ALICE, None, FIRST)}


def run(urls: Sequence[str]) -> str:
    stored, unstored = create_fixture(urls, stores_attributes=True), create_fixture(urls, stores_attributes=False)
    levels = {
        "Basic Core": [*basic_core(stored), *malformed_requests(stored), *request_ids(stored)],
        # Stored attributes win, so only the second account shows that the request's properties decide.
        "Basic Properties": [*basic_properties(stored), *basic_properties(unstored)],
        "Batch Core": [*batch_core(stored)],
        "Batch Properties": [*batch_properties(stored), *batch_properties(unstored)],
        "Search Core": [*search_core(stored), *malformed_searches(stored)],
        "Search Properties": [*search_properties(stored)],
        "Discovery": [*discovery(public_url(urls))],
    }

    for level, cases in levels.items():
        for name, actual, expected in cases:
            compare(f"{level}: {name}", actual, expected)
    return "all cases pass: " + ", ".join(f"{len(cases)} of {level}" for level, cases in levels.items())


def create_fixture(urls: Sequence[str], stores_attributes: bool) -> Account:
    """Editors write what is not archived, administrators write what is, and deletions must be soft."""
    account = Account(urls)
    account.create_role("member", "record:read", "record:write")
    account.create_role("editor", "record:delete")
    account.create_user("alice", ["member", "editor"])
    account.create_user("bob", ["member"], {"role": "admin"} if stores_attributes else None)
    for record, status in [("record-1", "active"), ("record-2", "archived")]:
        account.manage("PUT", f"resources/record/{record}", {"attributes": {"status": status} if stores_attributes else {}})

    status_is = {"path": "resource.status", "value": "archived"}
    is_admin = {"path": "subject.role", "op": "eq", "value": "admin"}
    account.enforce("archive", "record:write", [{"role": "editor"}, status_is | {"op": "ne"}], [is_admin, status_is | {"op": "eq"}])
    account.enforce("soft-delete", "record:delete", [{"path": "action.soft", "op": "eq", "value": True}])
    return account


def decide(account: Account, name: str, body: Json, expected: bool, endpoint: str = "evaluation") -> Case:
    return name, account.ask(endpoint, body), {"decision": expected}


def decide_batch(account: Account, name: str, defaults: Json, items: list[Json], expected: list[bool]) -> Case:
    response = account.ask("evaluations", defaults | {"evaluations": items})
    return name, response, {"evaluations": [{"decision": decision} for decision in expected]}


def reject(account: Account, endpoint: str, body: Json | str) -> Case:
    return f"{endpoint} rejects {body!r}", account.post(endpoint, body).status, 400


def find(account: Account, kind: str, body: Json, **page: object) -> list[str]:
    """The names of actions, or `TYPE/ID`."""
    return sorted(result.get("name") or f"{result['type']}/{result['id']}" for result in account.search(kind, body, **page))


def basic_core(account: Account) -> Iterator[Case]:
    for name, body, expected in [
        ("decision 1", ALICE_READS, True),
        ("decision 2", question(ALICE, WRITE, FIRST), True),
        ("decision 3", question(BOB, READ, FIRST), True),
        ("decision 4", question(BOB, WRITE, FIRST), False),
        ("decision 9", question(ALICE, READ, SECOND), True),
    ]:
        yield decide(account, name, body, expected)
        yield decide(account, f"{name}, with a context", body | CONTEXT, expected)

    unread = question(
        entity("user/alice", team="north", role="lead"), READ | {"properties": {"via": "web"}}, entity("record/record-1", owner="bob")
    )
    yield decide(account, "properties that no condition reads", unread, True)
    yield decide(account, "unknown fields", ALICE_READS | {"extra": 1, "later": {"deep": []}}, True)
    yield "every node repeats a decision", [account.ask("evaluation", ALICE_READS) for _ in range(6)], [{"decision": True}] * 6


def malformed_requests(account: Account) -> Iterator[Case]:
    for part, fields in ALICE_READS.items():
        yield reject(account, "evaluation", {key: value for key, value in ALICE_READS.items() if key != part})
        for field in fields:
            yield reject(account, "evaluation", ALICE_READS | {part: {key: value for key, value in fields.items() if key != field}})

    bodies: list[Json | str] = ["", '{"subject": ', ALICE_READS | {"subject": "alice"}, ALICE_READS | {"action": {"name": 7}}]
    for body in bodies:
        yield reject(account, "evaluation", body)
    yield "another content type", account.post("evaluation", ALICE_READS, {"content-type": "text/plain"}).status, 400


def request_ids(account: Account) -> Iterator[Case]:
    for endpoint, body, status in [
        ("evaluation", ALICE_READS, 200),
        ("evaluation", {}, 400),
        ("evaluations", ALICE_READS, 200),
        *((f"search/{kind}", body, 200) for kind, body in SEARCHES.items()),
    ]:
        response = account.post(endpoint, body, {"x-request-id": "case-17"})
        yield f"{endpoint} echoes the request ID", (response.status, response.headers["x-request-id"]), (status, "case-17")


def basic_properties(account: Account) -> Iterator[Case]:
    yield decide(account, "decision 5", question(ALICE, WRITE, ARCHIVED), False)
    yield decide(account, "decision 6", question(ADMIN_BOB, WRITE, ARCHIVED), True)
    for name, is_soft in [("decision 7", True), ("decision 8", False)]:
        yield decide(account, name, question(ALICE, {"name": "delete", "properties": {"soft": is_soft}}, FIRST), is_soft)


def batch_core(account: Account) -> Iterator[Case]:
    batch = partial(decide_batch, account)
    alice_reads, records = question(ALICE, READ), [{"resource": FIRST}, {"resource": SECOND}]
    yield batch("items name the resource", alice_reads, records, [True, True])
    yield batch("items name the action", question(BOB, None, FIRST), [{"action": READ}, {"action": WRITE}], [True, False])
    yield batch("no defaults", {}, [ALICE_READS, question(BOB, WRITE, FIRST)], [True, False])
    yield batch("an item has its own context", alice_reads | CONTEXT, [records[0], records[1] | {"context": {"job": 4}}], [True, True])

    yield decide(account, "no items", ALICE_READS, True, "evaluations")
    yield decide(account, "an empty list of items", ALICE_READS | {"evaluations": []}, True, "evaluations")
    yield reject(account, "evaluations", alice_reads | {"evaluations": records, "options": {"evaluations_semantic": "majority"}})

    incomplete = alice_reads | {"evaluations": [records[0], {}], "options": {"evaluations_semantic": "execute_all"}}
    yield "an incomplete item", [item["decision"] for item in account.ask("evaluations", incomplete)["evaluations"]], [True, False]


def batch_properties(account: Account) -> Iterator[Case]:
    batch = partial(decide_batch, account)
    yield batch("of resources", question(ALICE, WRITE), [{"resource": ACTIVE}, {"resource": ARCHIVED}], [True, False])
    yield batch("of subjects", question(None, WRITE, ARCHIVED), [{"subject": ALICE}, {"subject": ADMIN_BOB}], [False, True])
    yield batch("of a default that an item replaces", question(ALICE, WRITE, ACTIVE), [{}, {"resource": ARCHIVED}], [True, False])


def search_core(account: Account) -> Iterator[Case]:
    # No condition covers reading, so the root user is listed.
    expected = {
        "subject": sorted(["user/alice", "user/bob", f"user/{account.root_id}"]),
        "resource": ["record/record-1", "record/record-2"],
        "action": ["read", "write"],
    }
    for kind, body in SEARCHES.items():
        yield f"{kind} search", find(account, kind, body), expected[kind]
        yield f"{kind} search with a context", find(account, kind, body | CONTEXT), expected[kind]
        yield f"{kind} search that names what it seeks", find(account, kind, ALICE_READS), expected[kind]
        yield f"{kind} search in pages of one", find(account, kind, body, limit=1), expected[kind]

    for kind, subject in [("subject", "robot"), *product(("resource", "action"), ("user/nobody", "robot/alice"))]:
        yield f"{kind} search for {subject}", find(account, kind, SEARCHES[kind] | {"subject": entity(subject)}), []


def malformed_searches(account: Account) -> Iterator[Case]:
    for kind, body in SEARCHES.items():
        for part in body:
            yield reject(account, f"search/{kind}", {key: value for key, value in body.items() if key != part})
            if "id" in body[part]:
                yield reject(account, f"search/{kind}", body | {part: entity(body[part]["type"])})


def search_properties(account: Account) -> Iterator[Case]:
    yield "who writes an archived record", find(account, "subject", question(USERS, WRITE, ARCHIVED)), ["user/bob"]
    yield "what an administrator writes", find(account, "resource", question(ADMIN_BOB, WRITE, RECORDS)), ["record/record-2"]
    yield "what he does with an archived record", find(account, "action", question(ADMIN_BOB, None, ARCHIVED)), ["read", "write"]


def discovery(url: str) -> Iterator[Case]:
    response = require(url, "GET", "/.well-known/authzen-configuration")
    metadata = response.json()
    yield "the content type", response.headers.get_content_type(), "application/json"
    yield "the identifier", metadata["policy_decision_point"], url

    endpoints = {f"access_{name}": name for name in ("evaluation", "evaluations")}
    endpoints |= {f"search_{kind}": f"search/{kind}" for kind in SEARCHES}
    for name, path in endpoints.items():
        yield name, metadata[f"{name}_endpoint"], f"{url}/access/v1/{path}"
