"""The search and Todo vectors of the OpenID AuthZEN working group, from the directory that AUTHZEN_VECTORS names."""

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from pdp import Account, Json, compare

SEARCH_VECTORS, TODO_VECTORS = 198, 43
NOT_RUN = """NOT RUN, because AUTHZEN_VECTORS is not set.
  Copy these files from interop/ of https://github.com/openid/authzen at commit e287920 into a directory, and name it in that variable:
    search-users.json     authzen-search-demo/data/users.json
    search-records.json   authzen-search-demo/data/records.json
    search-KIND.json      authzen-search-demo/test-harness/src/KIND/results.json, for subject, resource and action
    todo.json             authzen-todo-backend/test/decisions-authorization-api-1_0-02.json"""

# The email address and the roles of each user, in the order of their subject IDs.
TODO_USERS = [
    ("rick@the-citadel.com", ["admin", "evil_genius"]),
    ("morty@the-citadel.com", ["editor"]),
    ("summer@the-smiths.com", ["editor"]),
    ("beth@the-smiths.com", ["viewer"]),
    ("jerry@the-smiths.com", ["viewer"]),
]


def run(urls: Sequence[str]) -> str:
    directory = os.environ.get("AUTHZEN_VECTORS")
    if not directory:
        return NOT_RUN

    compare("search vectors", check_searches(Account(urls), Path(directory)), SEARCH_VECTORS)
    compare("Todo vectors", check_todos(Account(urls), Path(directory)), TODO_VECTORS)
    return f"all {SEARCH_VECTORS} search vectors and all {TODO_VECTORS} Todo vectors pass"


def load(directory: Path, name: str) -> Any:
    return json.loads((directory / f"{name}.json").read_text())


def create_search_scenario(account: Account, directory: Path) -> None:
    """Every job grants everything, and the conditions narrow that. The root user has no job and no attributes, so they exclude it."""
    users = load(directory, "search-users")
    for job in {user["role"] for user in users}:
        account.create_role(job, "record:view", "record:edit", "record:delete")
    ids = {user["id"]: account.create_user(user["id"], [user["role"]], {"department": user["department"]}) for user in users}

    for record in load(directory, "search-records"):
        attributes = {"owner": ids[record["owner"]], "department": record["department"]}
        account.manage("PUT", f"resources/record/{record['id']}", {"attributes": attributes})

    owns = {"path": "resource.owner", "op": "eq", "other": "subject.id"}
    shares_department = {"path": "resource.department", "op": "eq", "other": "subject.department"}
    manages = {"role": "manager"}
    account.enforce("view", "record:view", [owns], [shares_department], [manages])
    account.enforce("edit", "record:edit", [owns], [manages, shares_department])
    account.enforce("delete", "record:delete", [owns])


def identify(results: list[Json]) -> list[tuple[str, ...]]:
    """The standard leaves the order open, and allows `properties`."""
    return sorted(tuple(result.get(key, "") for key in ("type", "id", "name")) for result in results)


def check_searches(account: Account, directory: Path) -> int:
    create_search_scenario(account, directory)

    kinds = ("subject", "resource", "action")
    vectors = [(kind, vector) for kind in kinds for vector in load(directory, f"search-{kind}")["evaluation"]]
    for kind, vector in vectors:
        found = account.search(kind, vector["request"])
        compare(f"search/{kind} {vector['request']}", identify(found), identify(vector["expected"]["results"]))
    return len(vectors)


def create_todo_scenario(account: Account, subject_ids: list[str]) -> None:
    reading = ["user:can_read_user", "todo:can_read_todos"]
    account.create_role("viewer", *reading)
    for role in ("editor", "admin", "evil_genius"):
        account.create_role(role, *reading, "todo:can_create_todo", "todo:can_update_todo", "todo:can_delete_todo")

    for subject_id, (email, roles) in zip(subject_ids, TODO_USERS, strict=True):
        account.create_user(subject_id, roles, email=email)

    owns = {"path": "resource.ownerID", "op": "eq", "other": "subject.email"}
    account.enforce("update", "todo:can_update_todo", [owns], [{"role": "evil_genius"}])
    account.enforce("delete", "todo:can_delete_todo", [owns], [{"role": "admin"}])


def check_todos(account: Account, directory: Path) -> int:
    vectors = load(directory, "todo")
    single, batches = vectors["evaluation"], vectors["evaluations"]
    create_todo_scenario(account, sorted({vector["request"]["subject"]["id"] for vector in single}))

    for vector in single:
        compare(vector["request"], account.ask("evaluation", vector["request"]), {"decision": vector["expected"]})
    for vector in batches:
        compare(vector["request"], account.ask("evaluations", vector["request"]), {"evaluations": vector["expected"]})
    return len(single) + len(batches)
