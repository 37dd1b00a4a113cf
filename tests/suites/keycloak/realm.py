"""Builds the realm through the Admin API, so that Keycloak fills in its own defaults."""

import flows
import people
from admin import Admin
from applications import CLIENTS, Client
from client_key import public_jwks
from mappers import SCOPE_ROLES, SCOPES
from wire import LDAP_URL, Json


def build_realm() -> None:
    admin = Admin()
    admin.create_realm(SETTINGS)
    flows.require_otp(admin)
    loosen_user_profile(admin)

    for scope in SCOPES:
        admin.call("POST", "/client-scopes", scope)
    for client in CLIENTS:
        admin.call("POST", "/clients", describe_client(admin, client))

    client_roles = {owner: [{"name": name} for name in names] for owner, names in people.CLIENT_ROLES.items()}
    roles = {"realm": people.ROLES, "client": client_roles}
    groups = [group | {"path": "/" + group["name"]} for group in people.GROUPS]
    content = {"ifResourceExists": "FAIL", "roles": roles, "groups": groups, "users": people.USERS}
    admin.call("POST", "/partialImport", content)

    scope_ids = {scope["name"]: scope["id"] for scope in admin.call("GET", "/client-scopes")}
    for name, role in SCOPE_ROLES.items():
        admin.add_role(f"/client-scopes/{scope_ids[name]}/scope-mappings", role)
    for client in CLIENTS:
        assign_scopes_and_roles(admin, client, scope_ids)

    add_directory(admin)


def loosen_user_profile(admin: Admin) -> None:
    profile = admin.call("GET", "/users/profile")
    email = next(attribute for attribute in profile["attributes"] if attribute["name"] == "email")
    del email["required"]
    admin.call("PUT", "/users/profile", profile | {"unmanagedAttributePolicy": "ADMIN_EDIT"})


def describe_client(admin: Admin, client: Client) -> Json:
    uses_browser = bool({"code", "implicit", "saml"} & set(client.flows)) and "bearerOnly" not in client.settings
    fields: Json = {
        "clientId": client.id,
        "protocol": "openid-connect",
        "publicClient": False,
        "redirectUris": [client.redirect_uri] if uses_browser else [],
        "standardFlowEnabled": "code" in client.flows or "saml" in client.flows,
        "implicitFlowEnabled": "implicit" in client.flows,
        "directAccessGrantsEnabled": "password" in client.flows,
        "serviceAccountsEnabled": "credentials" in client.flows,
        "fullScopeAllowed": not client.roles_in_scope,
        "protocolMappers": client.mappers,
        "attributes": {},
    } | client.settings

    if not client.is_public:
        fields["secret"] = client.secret
    if client.signs_assertions:
        fields["attributes"] = fields["attributes"] | {"use.jwks.string": "true", "jwks.string": public_jwks()}
    if client.required_role:
        fields["authenticationFlowBindingOverrides"] = {"browser": flows.create_role_flow(admin, client.required_role)}
    return fields


def assign_scopes_and_roles(admin: Admin, client: Client, scope_ids: dict[str, str]) -> None:
    path = admin.client_path(client.id)
    for name in client.default_scopes:
        admin.call("PUT", f"{path}/default-client-scopes/{scope_ids[name]}")
    for name in client.optional_scopes:
        admin.call("PUT", f"{path}/optional-client-scopes/{scope_ids[name]}")

    for role in client.roles_in_scope:
        admin.add_role(f"{path}/scope-mappings", role)
    for role in client.service_roles:
        user = admin.call("GET", f"{path}/service-account-user")
        admin.add_role(f"/users/{user['id']}/role-mappings", role)


def add_directory(admin: Admin) -> None:
    provider = {"name": "corp", "providerId": "ldap", "providerType": "org.keycloak.storage.UserStorageProvider"}
    admin.call("POST", "/components", provider | {"config": {key: [value] for key, value in DIRECTORY.items()}})
    provider_id = admin.find("/components", "name", "corp")["id"]

    # The default is `cn`, which often has the full name.
    first_name = admin.find(f"/components?parent={provider_id}", "name", "first name")
    first_name["config"]["ldap.attribute"] = ["givenName"]
    admin.call("PUT", f"/components/{first_name['id']}", first_name)
    admin.call("POST", f"/user-storage/{provider_id}/sync?action=triggerFullSync")

    for username in people.LDAP_USERS_WITH_TOTP:
        user = admin.find_user(username)
        admin.call("PUT", f"/users/{user['id']}", user | {"credentials": [people.totp_credential(username)]})

    group = admin.call("GET", "/group-by-path/staff/engineering")
    admin.call("PUT", f"/users/{admin.find_user('lena')['id']}/groups/{group['id']}")


SETTINGS = {
    # Cheap, because the users who are stopped try their password at each client.
    "passwordPolicy": "hashAlgorithm(pbkdf2-sha256) and hashIterations(1000)",
    "ssoSessionIdleTimeout": 3600,
}

DIRECTORY = {
    "enabled": "true",
    "vendor": "other",
    "connectionUrl": LDAP_URL,
    "authType": "simple",
    "bindDn": "cn=conclave,dc=example,dc=com",
    "bindCredential": "change-me",
    # With READ_ONLY, Keycloak cannot store a persistent NameID, and fails that sign-in.
    "editMode": "UNSYNCED",
    "importEnabled": "true",
    "usersDn": "ou=people,dc=example,dc=com",
    "userObjectClasses": "inetOrgPerson",
    "usernameLDAPAttribute": "uid",
    "rdnLDAPAttribute": "uid",
    "uuidLDAPAttribute": "entryUUID",
}
