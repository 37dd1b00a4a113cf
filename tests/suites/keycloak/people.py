"""The realm's roles, groups and users, in the form of Keycloak's Admin API."""

import hashlib
import json
import uuid

from wire import REALM, Json

PASSWORD = "Kettle on shelf 9"


def totp_secret(username: str) -> str:
    """Keycloak uses the bytes of this text as the key."""
    return hashlib.sha256(username.encode()).hexdigest()[:20]


def totp_credential(username: str) -> Json:
    policy = {"subType": "totp", "digits": 6, "counter": 0, "period": 30, "algorithm": "HmacSHA1"}
    secret = {"value": totp_secret(username)}
    return {"type": "otp", "userLabel": "Phone", "secretData": json.dumps(secret), "credentialData": json.dumps(policy)}


def user(username: str, name: str, *, has_totp: bool = True, roles: tuple[str, ...] = (), **fields: object) -> Json:
    first_name, last_name = name.split()
    credentials = [{"type": "password", "value": PASSWORD}]
    if has_totp:
        credentials.append(totp_credential(username))

    return {
        "id": str(uuid.uuid5(uuid.NAMESPACE_OID, username)),
        "username": username,
        "firstName": first_name,
        "lastName": last_name,
        "email": f"{username}@example.com",
        "emailVerified": True,
        "enabled": True,
        "credentials": credentials,
        "realmRoles": [f"default-roles-{REALM}", *roles],
    } | fields


ROLES: list[Json] = [
    {"name": "employee"},
    {"name": "auditor"},
    {"name": "payroll"},
    {"name": "Release Manager", "composites": {"realm": ["employee"], "client": {"shop": ["orders-write"]}}},
    {"name": "Geschäftsführung", "composites": {"realm": ["Release Manager", "payroll"]}},
]

CLIENT_ROLES = {
    "shop": ["orders-read", "orders-write"],
    "orders-api": ["read", "write"],
    "grafana": ["editor", "viewer"],
    "retired": ["owner"],
    "https://wiki.example.com/saml": ["author"],
}

ENGINEERING: Json = {
    "name": "engineering",
    "clientRoles": {"grafana": ["editor"], "orders-api": ["read"]},
    "subGroups": [{"name": "platform", "clientRoles": {"orders-api": ["write"]}}],
}

GROUPS: list[Json] = [
    {"name": "staff", "realmRoles": ["employee"], "subGroups": [ENGINEERING, {"name": "Sales EMEA"}]},
    {"name": "finance", "realmRoles": ["payroll"]},
]

MARA_ATTRIBUTES = {
    "department": ["Engineering"],
    "employeeNumber": ["1042"],
    "contractor": ["false"],
    "projects": ["apollo", "borealis"],
    "nickname": ["Mara L."],
    "phoneNumber": ["+46 8 555 0100"],
    "phoneNumberVerified": ["true"],
    "street": ["Storgatan 1"],
    "locality": ["Stockholm"],
    "country": ["SE"],
}

USERS = [
    user(
        "mara",
        "Mara Lindqvist",
        roles=("Release Manager",),
        groups=["/staff/engineering/platform", "/finance"],
        clientRoles={"shop": ["orders-read"], "retired": ["owner"], "https://wiki.example.com/saml": ["author"]},
        attributes=MARA_ATTRIBUTES,
    ),
    user(
        "jürgen.müller",
        "Jürgen Müller",
        roles=("Geschäftsführung",),
        email="juergen@example.com",
        attributes={"department": ["Büro"], "projects": ["apollo"], "locale": ["de"]},
    ),
    user("tomas", "Tomás Ferreira", roles=("auditor",), groups=["/staff/Sales EMEA"], emailVerified=False),
    user("kiosk", "Front Desk", email=None, emailVerified=False),
    user("noah", "Noah Berg", has_totp=False, groups=["/staff"]),
    user("dora", "Dora Weiss", enabled=False, groups=["/finance"]),
    user("tim", "Tim Okafor", requiredActions=["UPDATE_PASSWORD"]),
    user("paula", "Paula Reyes", credentials=[]),
]

# The entries of directory.ldif.
LDAP_USERS = ["lena", "luis", "lotte"]
LDAP_USERS_WITH_TOTP = ["lena", "luis"]

USERNAMES: list[str] = [entry["username"] for entry in USERS] + LDAP_USERS
