"""Lists the requests. A test keeps `route_needs.golden` complete, so a new route is requested without a change here."""

import html
import json
import re
import uuid
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from urllib.request import urlopen

from accounts import MEMBER, PASSWORD, LargeAccount, create_key_account
from flows import (
    AUTHORIZATION,
    build_queries,
    find_status_list,
    issue_token,
    sign_in_at_proxy,
)
from wire import Headers, Response, bearer, call, sign_in

ROUTES = Path(__file__).parents[2] / "api/route_needs.golden"
# It is not in the table of routes.
FORWARD_AUTH = "GET /forward-auth/{account}/wiki"

# Queries that make a route expensive, by the end of its pattern.
QUERIES = {
    "/v1/accounts/{account}/users": ["role=reader&effective=true", "search=colleague"],
    "/v1/accounts/{account}/check": ["user=dev&permission=record:read"],
    "/who-can": ["permission=orders:read"],
    "/groups/{group}/members": ["transitive=true"],
    "/members/groups": ["transitive=true"],
    "/{user}/groups": ["transitive=true"],
    "/{user}/roles": ["effective=true"],
    "/{user}/permissions": ["on=record/42"],
    "/{user}/access": ["format=csv"],
    "/{client}/access": ["user=dev"],
    "/v1/accounts/{account}/roles": ["assignable=true"],
    "/console/{account}/check": ["who=dev", "who=dev&permission=record:read&resource=record/42", "permission=orders:read"],
    "/check.csv": ["permission=orders:read"],
    "/search": ["q=e"],
    "/lookup": ["source=assignees&find=zzz"],
    "/resource": ["type=record&id=42"],
    "/resources/delete": ["type=record&id=42"],
    "/resources/edit": ["type=record&id=42"],
    "/saml/preview": ["user=dev"],
    "/authorize": [AUTHORIZATION],
    "/groups/{group}/end-date": ["member=colleague-0@example.com&from=group"],
    "/v1/accounts/{account}/access-requests": ["decidable=true", "format=csv"],
    "/requestable-groups": ["application=app-0"],
    "/me/{account}/requests": ["application=app-0"],
    "/v1/accounts/{account}/access-reviews": ["mine=true"],
    "/{review}/items": ["mine=true&state=open&limit=200", "format=csv&logins=true"],
}


@dataclass(frozen=True)
class Read:
    route: str
    caller: str
    path: str
    headers: Headers
    body: Any = None

    @property
    def method(self) -> str:
        return self.route.split()[0]

    def list_tabs(self, response: Response) -> list[Read]:
        links = re.findall(rf'href="({re.escape(self.path)}\?tab=[\w-]+)"', response.body.decode(errors="replace"))
        return [replace(self, path=html.unescape(link)) for link in sorted(set(links))]


def list_routes() -> list[str]:
    lines = ROUTES.read_text().splitlines()
    is_read = re.compile(r"^GET |budget Read|/preview:|/plan:|/\.search:")
    return [line.partition(": ")[0] for line in lines if is_read.search(line)] + [FORWARD_AUTH]


def list_reads(account: LargeAccount) -> Iterator[Read]:
    with urlopen(f"{account.url}/openapi.json") as response:
        operations = json.load(response)["paths"]
    special_callers = sign_in_elsewhere(account)
    bodies = build_bodies(account)
    all_queries = QUERIES | build_queries(account)

    for route in list_routes():
        method, pattern = route.split()
        operation = operations.get(pattern, {}).get(method.lower(), {})
        example = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("example", {})
        body = next((body for end, body in bodies.items() if pattern.endswith(end)), example) if method == "POST" else None
        if method == "POST" and pattern.startswith("/console/"):
            body = f"once={uuid.uuid4().hex}"

        is_paged = any(parameter.get("name") == "limit" for parameter in operation.get("parameters", []))
        queries = ["limit=200" if is_paged else ""]
        queries += [query for end, some in all_queries.items() if pattern.endswith(end) and method == "GET" for query in some]

        usual = {"root": account.root, "member": account.member}
        callers = next((some for start, some in special_callers.items() if pattern.startswith(start)), usual)
        for path in fill_pattern(pattern, account):
            for query in queries:
                for caller, headers in callers.items():
                    yield Read(route, caller, f"{path}?{query}".rstrip("?"), headers, body)


def sign_in_elsewhere(account: LargeAccount) -> dict[str, dict[str, Headers]]:
    """The callers of the APIs that have credentials or users of their own, by prefix."""
    url = account.url
    grant = {"grant_type": "password", "username": "dev", "password": PASSWORD}
    token = call(url, "POST", "/api/v1/auth/token", {"x-account-id": account.id}, grant)["access_token"]
    client = {"clientId": "trading", "name": "Trading", "scopes": ["orders:read"], "audiences": ["trading-api"]}
    account.names["client_id"] = call(url, "POST", "/api/v1/admin/clients", bearer(token), client)["id"]

    operator = {"operator": sign_in(url, "default", "olga", PASSWORD)}
    requesters = {"member": account.member, "applicant": account.applicant}
    return {
        "/api/v1/": {"member": bearer(token)},
        "/api/": {"key": create_key_account(url, account.shape.roles)},
        "/oidc/{account}/userinfo": {"member": issue_token(account)},
        "/forward-auth/": {"member": sign_in_at_proxy(account)},
        "/scim/": {"directory": account.scim},
        "/console/cluster": operator,
        "/me/{account}/requests": requesters,
        "/v1/accounts/{account}/users/me/requestable-groups": requesters,
    }


def fill_pattern(pattern: str, account: LargeAccount) -> list[str]:
    """A parameter without a value in the account gets an ID that does not exist."""
    names = defaultdict(lambda: str(uuid.UUID(int=1)), account.names)
    names |= {"type": "record", "id": "42", "kind": "invitation", "language": "en", "sequence": "1", "node": "1"}
    names |= {"user_id": names["user"], "list": find_status_list(account.member)}
    if pattern.startswith("/scim/"):
        names["id"] = account.inner_group if "/Groups" in pattern else names["user"]
    elif "/organizations/" in pattern:
        names |= account.names_in_organization | {"vendor": "okta", "protocol": "oidc"}
    elif pattern.startswith("/console/cluster/"):
        names["id"] = account.id
    elif pattern.startswith("/api/"):
        names |= {"user": "dev", "permission": "read", "workflow": "read"}

    return sorted({pattern.format_map(names), pattern.format_map(names | {"group": account.inner_group})})


def build_bodies(account: LargeAccount) -> dict[str, Any]:
    """Bodies that are more expensive than the examples, by the end of the pattern."""
    record = {"type": "record", "id": "42"}
    question = {"subject": {"type": "user", "id": MEMBER}, "action": {"name": "read"}, "resource": record}
    return {
        "/evaluations": question | {"evaluations": [{}] * 200},
        "/check/batch": {"checks": [{"user": MEMBER, "permission": "record:read", "resource": record}] * 200},
        "/access/preview": {"actions": [{"action": "delete_group", "group": account.chain[0]}]},
        "/config/plan": {"config": {"version": 1, "groups": {account.chain[-1]: {"roles": [], "adopt": True}}}},
        "/workflows/who": {"steps": [f"record:action-{number}" for number in range(50)]},
        "/.search": {"schemas": ["urn:ietf:params:scim:api:messages:2.0:SearchRequest"], "count": 1000},
    }
