"""Times the commands whose work could multiply. All accounts wait for a command."""

import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from accounts import MEMBER, PASSWORD, LargeAccount, add, bind
from wire import Headers, call, send

NEWCOMERS = 20


@dataclass(frozen=True)
class Write:
    title: str
    method: str
    path: str
    caller: Headers
    body: Any = None


def check_writes(account: LargeAccount) -> None:
    """The member is the most expensive caller, the most expensive subject, and the most expensive author of a password."""
    account.call("PATCH", "/settings", {"review_manual_grants": True})
    newcomers = [f"newcomer-{number}" for number in range(NEWCOMERS)]
    for name in newcomers:
        call(account.url, "POST", f"{account.api}/users", account.member, {"name": name, "password": PASSWORD})

    for write in [*list_decisions(account), *list_grants(account, [f"users/{name}" for name in newcomers]), *list_removals(account)]:
        begun = time.monotonic()
        call(account.url, write.method, account.api + write.path, write.caller, write.body)
        print(f"{time.monotonic() - begun:.2f} s {write.title}", flush=True)

    assert send(account.url, "GET", f"{account.api}/users/me", account.member).status == 401


def list_decisions(account: LargeAccount) -> Iterator[Write]:
    request = f"/access-requests/{account.names['request']}"
    yield Write("approve a request for all teams", "POST", f"{request}/approve", account.root)
    yield Write("cancel it", "POST", f"{request}/cancel", account.applicant)

    review = f"/access-reviews/{account.names['review']}"
    items = [item["id"] for item in account.call("GET", f"{review}/items?mine=true&limit=100")["items"]]
    removals = {"items": [{"id": item, "decision": "remove"} for item in items], "dry_run": True}
    yield Write(f"preview the removal of {len(items)} items", "POST", f"{review}/decisions", account.root, removals)
    yield Write("keep them", "POST", f"{review}/decisions", account.root, {"items": [{"id": item, "decision": "keep"} for item in items]})


def list_grants(account: LargeAccount, newcomers: list[str]) -> Iterator[Write]:
    root = account.root
    member = account.member
    teams = account.teams[:100]
    joiner = {"name": "joiner", "password": PASSWORD, "groups": teams[:50]}

    yield Write("sign in", "POST", "/sign-in", {}, {"login": MEMBER, "password": PASSWORD})
    yield Write("create a key", "POST", "/service-accounts/payment-service/keys", member, {})
    yield Write("create a user in 50 teams", "POST", "/users", member, joiner)
    yield transaction("add a service account to teams", member, [add("service-accounts/payment-service", team) for team in teams])

    yield transaction("promote a user by many teams", root, [add(newcomers[0], team) for team in teams])
    yield transaction("promote each user by another team", root, list(map(add, newcomers, teams)))
    yield Write("promote users by one group", "PUT", f"/groups/{account.chain[0]}/members", root, {"members": newcomers})

    # The account has no room for further nestings.
    for name, caller in {"root": root, "member": member}.items():
        yield transaction(f"remove a group from teams as {name}", caller, [remove("groups/crowd", team) for team in teams])
        yield transaction(f"nest it again as {name}", caller, [add("groups/crowd", team) for team in teams])

    yield transaction("bind a role to teams", member, [bind(team, account.roles[0], "*") for team in teams])
    yield Write("promote the holders of a role", "PATCH", "/roles/chief", root, {"add_permissions": ["admin:reports"]})


def list_removals(account: LargeAccount) -> Iterator[Write]:
    root = account.root
    member = account.member
    teams = account.teams[:100]
    role = f"/roles/{account.roles[0]}"

    yield transaction("remove a service account from teams", member, [remove("service-accounts/payment-service", team) for team in teams])
    yield Write("leave a team", "DELETE", f"/groups/{teams[0]}/members/users/dev", member)
    yield Write("remove a permission", "PATCH", role, member, {"remove_permissions": ["orders:read"]})
    yield Write("delete a role that access rules name", "DELETE", role, member)
    yield Write("delete a role with all bindings", "DELETE", "/roles/reader", root)
    yield Write("disable the member", "POST", "/users/dev/disable", root)
    yield Write("delete the member", "DELETE", "/users/dev", root)
    yield Write("delete a group that is in all teams", "DELETE", "/groups/crowd", root)
    yield Write("delete a group that contains all teams", "DELETE", f"/groups/{account.chain[0]}", root)


def transaction(title: str, caller: Headers, actions: list[Any]) -> Write:
    return Write(f"{title}: {len(actions)} actions", "POST", "/transactions", caller, {"actions": actions})


def remove(member: str, group: str) -> Any:
    return {"action": "remove_group_member", "group": group, "member": member}
