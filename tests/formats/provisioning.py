"""Users and groups that a directory manages: by SCIM, and by a sync from LDAP."""

from typing import Any
from urllib.parse import quote

from credentials import ALWAYS, PASSWORD, Issued, Outcomes
from nodes import Reply, call, must
from partners import READER_DN, SECRET
from peers import wait_for
from tenant import Tenant

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
SYNC = "/identity-providers/corp/sync"


def issue_provisioning(tenant: Tenant) -> Issued:
    issue_ldap_source(tenant)
    return issue_scim(tenant)


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/directories", "/directories/entra-id/keys", f"/groups/{issued['SCIM group']}/members", SYNC]
    paths += ["/users/sam", "/users/sam/attributes", "/users/leaver", "/users/lena", "/users/lena/groups"]
    return dict.fromkeys(paths, ALWAYS)


def use_provisioning(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_scim(tenant, issued, outcomes)
    use_ldap_source(tenant, outcomes)


def call_scim(tenant: Tenant, key: str, method: str, path: str, body: Any = None) -> Reply:
    return call(tenant.port, method, f"/scim/v2{path}", body, key)


def issue_scim(tenant: Tenant) -> Issued:
    settings = {"name": "entra-id", "trusted_domains": ["example.com"], "passwords": True, "provider": "oidc"}
    revoked = tenant.create_object("/directories", settings)
    key = tenant.create_object("/directories/entra-id/keys", {"label": "Second"})["api_key"]
    must(tenant.call_as_root("DELETE", f"/directories/entra-id/keys/{revoked['key_id']}"))

    users = {}
    for name in ["sam", "leaver", "gone"]:
        user = {"userName": name, "externalId": f"external-{name}", "password": PASSWORD, "title": "Engineer"}
        user |= {"emails": [{"value": f"{name}@example.com", "primary": True}], ENTERPRISE: {"department": "Sales"}}
        users[name] = must(call_scim(tenant, key, "POST", "/Users", user))["id"]
    sales = {"displayName": "Sales", "externalId": "external-sales", "members": [{"value": users["sam"]}]}
    group = must(call_scim(tenant, key, "POST", "/Groups", sales))["id"]

    disable = {"Operations": [{"op": "replace", "path": "active", "value": False}]}
    must(call_scim(tenant, key, "PATCH", f"/Users/{users['leaver']}", disable))
    must(call_scim(tenant, key, "DELETE", f"/Users/{users['gone']}"))

    call_scim(tenant, key, "POST", "/Users", {"userName": "sam"})
    wait_for("error of the directory", lambda: tenant.call_as_root("GET", "/directories/entra-id").get("last_error"))
    return {"SCIM key": key, "revoked SCIM key": revoked["api_key"], "SCIM users": users, "SCIM group": group}


def use_scim(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def find_ids(key: str, kind: str, condition: str) -> list[str] | int:
        response = call_scim(tenant, key, "GET", f"/{kind}?filter={quote(condition)}")
        return [each["id"] for each in response.get("Resources")] if response.status == 200 else response.status

    note = outcomes.note
    sam = issued["SCIM users"]["sam"]
    note("SCIM key", ALWAYS, find_ids(issued["SCIM key"], "Users", 'userName eq "SAM"'), [sam])
    note("revoked SCIM key", ALWAYS, find_ids(issued["revoked SCIM key"], "Users", 'userName eq "SAM"'), 401)

    # Some restores delete the keys, but not what the directory manages.
    key = str(tenant.call_as_root("POST", "/directories/entra-id/keys", {}).get("api_key"))
    note("external ID of a user", ALWAYS, find_ids(key, "Users", 'externalId eq "external-sam"'), [sam])
    groups = find_ids(key, "Groups", 'externalId eq "external-sales"')
    note("external ID of a group", ALWAYS, groups, [issued["SCIM group"]])

    note("password from SCIM", ALWAYS, tenant.sign_in("sam"))
    note("change of a managed user", ALWAYS, tenant.call_as_root("PATCH", "/users/sam", {"first_name": "S"}), 409)
    note("enabling of a leaver", ALWAYS, tenant.call_as_root("POST", "/users/leaver/enable"), 409)


def run_sync(tenant: Tenant) -> Issued:
    def find_result() -> Issued | None:
        sync = must(tenant.call_as_root("GET", SYNC))
        return None if sync["state"] == "running" else dict(sync)

    tenant.create_object(SYNC, {})
    return wait_for("end of the LDAP sync", find_result)


def issue_ldap_source(tenant: Tenant) -> None:
    # A scheduled sync would run while the directory does not listen.
    provider = {"id": "corp", "kind": "ldap", "name": "Corp", "create": True, "sync_minutes": 0}
    provider |= {"urls": [tenant.partners.directory.url], "bind_dn": READER_DN, "bind_password": SECRET}
    provider |= {"users_base": "ou=people,dc=corp", "groups_base": "ou=groups,dc=corp", "migrate_passwords": True}
    tenant.create_object("/identity-providers", provider | {"domains": ["corp.example.com"]})
    windows = {"id": "windows", "preset": "active_directory", "enabled": False}
    tenant.create_object("/identity-providers", provider | windows)

    run_sync(tenant)
    must(tenant.sign_in("lars"))


def use_ldap_source(tenant: Tenant, outcomes: Outcomes) -> None:
    sync = run_sync(tenant)
    counts = {name: count for name, count in sync["counts"].items() if count and name in ("users", "users_created")}
    outcomes.note("LDAP sync", ALWAYS, [sync["state"], counts], ["done", {"users": 2}])

    outcomes.note("password in the LDAP directory", ALWAYS, tenant.sign_in("lena"))

    status = tenant.sign_in("lars").status
    is_local = not any(dn.startswith("uid=lars,") for dn in tenant.partners.directory.binds)
    outcomes.note("password that was migrated from LDAP", ALWAYS, [status, is_local], [200, True])
