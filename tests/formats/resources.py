"""Registered resources with their parents, and decisions about them through AuthZEN."""

from typing import Any

from credentials import ALWAYS, Issued, Outcomes
from nodes import Reply, call, must
from tenant import Tenant

RITA = {"type": "user", "id": "rita"}
SEARCH = {"subject": RITA, "action": {"name": "read"}, "resource": {"type": "document"}}
# From this number of keys on, a node stores which of them are valid.
MANY_KEYS = 100


def issue_resources(tenant: Tenant) -> Issued:
    tenant.create_user("rita")
    tenant.create_object("/roles", {"name": "reader", "permissions": ["document:read"]})
    tenant.create_object("/bindings", {"principal": "users/rita", "role": "reader", "on": "project/7"})

    folder = {"type": "folder", "id": "plans"}
    registered = {
        "folder/plans": {"parents": [{"type": "project", "id": "7"}]},
        "document/1": {"parents": [folder], "attributes": {"status": "draft", "pages": 12}},
        "document/2": {"parents": [folder, {"type": "team", "id": "design"}]},
        "document/3": {},
    }
    for name, settings in registered.items():
        must(tenant.call_as_root("PUT", f"/resources/{name}", settings))

    first = must(call_authzen(tenant, tenant.token, "search/resource", SEARCH | {"page": {"limit": 1}}))
    return issue_gateway_keys(tenant) | {"page token": first["page"]["next_token"]}


def issue_gateway_keys(tenant: Tenant) -> Issued:
    tenant.create_object("/roles", {"name": "enforcer", "permissions": ["iam:checks:read"]})
    key = tenant.create_object("/service-accounts", {"name": "gateway", "roles": ["enforcer"]})["api_key"]

    for _ in range(MANY_KEYS):
        revoked = tenant.create_object("/service-accounts/gateway/keys", {})
        must(tenant.call_as_root("DELETE", f"/service-accounts/gateway/keys/{revoked['key_id']}"))
    return {"gateway key": key, "revoked gateway key": revoked["api_key"]}


def list_reads(_: Issued) -> dict[str, int]:
    paths = ["/resources/document", "/resources/document?parent=folder/plans", "/resources/folder/plans"]
    return dict.fromkeys([*paths, "/resources/document/1", "/users/rita/access"], ALWAYS)


def call_authzen(tenant: Tenant, token: str, endpoint: str, body: Any) -> Reply:
    return call(tenant.port, "POST", f"/access/v1/{endpoint}", body, token)


def use_resources(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def evaluate(document: str, token: str = tenant.token) -> Reply:
        return call_authzen(tenant, token, "evaluation", SEARCH | {"resource": {"type": "document", "id": document}})

    def search_documents(**page: str) -> list[str]:
        found = call_authzen(tenant, tenant.token, "search/resource", SEARCH | {"page": page})
        return [each["id"] for each in found.get("results") or []]

    note = outcomes.note
    note("binding on an ancestor", ALWAYS, [evaluate(each).get("decision") for each in "123"], [True, True, False])
    note("search below an ancestor", ALWAYS, search_documents(), ["1", "2"])
    note("page token of a search", ALWAYS, search_documents(token=issued["page token"]), ["2"])

    cycle = tenant.call_as_root("PUT", "/resources/project/7", {"parents": [{"type": "document", "id": "1"}]})
    note("resource as its own ancestor", ALWAYS, cycle.code(), "resource_cycle")
    deletion = tenant.call_as_root("DELETE", "/resources/folder/plans")
    note("deletion of a parent", ALWAYS, deletion.code(), "resource_has_children")

    note("API key at AuthZEN", ALWAYS, evaluate("1", f"{tenant.account}.{issued['gateway key']}"))
    note("revoked API key at AuthZEN", ALWAYS, evaluate("1", f"{tenant.account}.{issued['revoked gateway key']}"), 401)
    note("API key after many others", ALWAYS, tenant.call_as_root("POST", "/service-accounts/gateway/keys", {}), 201)
