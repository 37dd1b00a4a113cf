"""The realm's clients: how each is registered in Keycloak, and how its application behaves."""

import hashlib
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from mappers import (
    FOR_APIS,
    attribute,
    audience,
    claim,
    constant,
    groups,
    mapper,
    roles,
    saml,
)
from wire import Json


@dataclass
class Client:
    id: str
    # What differs from a confidential client, in the form of the Admin API.
    settings: Json = field(default_factory=dict)
    mappers: list[Json] = field(default_factory=list)
    # Of code, credentials, implicit, password and saml.
    flows: tuple[str, ...] = ("code",)
    # Besides the realm's.
    default_scopes: tuple[str, ...] = ()
    # The application asks for these in a second request.
    optional_scopes: tuple[str, ...] = ()
    # A client's role is `CLIENT/ROLE`.
    roles_in_scope: tuple[str, ...] = ()
    service_roles: tuple[str, ...] = ()
    required_role: str = ""
    callback: str = ""
    sends_pkce: bool = True

    @property
    def origin(self) -> str:
        return f"https://{urlsplit(self.id).hostname or self.id + '.example.com'}"

    @property
    def redirect_uri(self) -> str:
        return self.callback or f"{self.origin}/callback"

    @property
    def secret(self) -> str:
        return "Sample" + hashlib.sha256(self.id.encode()).hexdigest()[:26]

    @property
    def is_public(self) -> bool:
        return self.settings.get("publicClient", False)

    @property
    def signs_assertions(self) -> bool:
        return self.settings.get("clientAuthenticatorType") == "client-jwt"


def saml_settings(name_id_format: str) -> Json:
    attributes = {"saml_name_id_format": name_id_format, "saml.client.signature": "false", "saml.assertion.signature": "true"}
    return {"protocol": "saml", "attributes": attributes}


ROLE_PREFIX = "ROLE_"
PUBLIC: Json = {"publicClient": True}
S256: Json = {"attributes": {"pkce.code.challenge.method": "S256"}}
SIGNED_JWT: Json = {"clientAuthenticatorType": "client-jwt"}

CLIENTS = [
    Client("shop", mappers=[groups("groups", has_paths=True), audience("client", "orders-api")], sends_pkce=False),
    Client("spa", PUBLIC | {"rootUrl": "https://spa.example.com", "redirectUris": ["/*"], "webOrigins": ["+"]}),
    Client("mobile", PUBLIC | S256, callback="com.example.mobile:/callback", optional_scopes=("offline_access",)),
    Client("terminal", PUBLIC | {"redirectUris": ["http://127.0.0.1/*"]}, callback="http://127.0.0.1:53117/done"),
    Client("old-spa", PUBLIC, sends_pkce=False),
    Client("partner", {"consentRequired": True}, optional_scopes=("phone", "address")),
    Client("bank", SIGNED_JWT | {"attributes": {"access.token.lifespan": "120"}}),
    Client("limited", roles_in_scope=("employee", "orders-api/read")),
    Client("intranet", {"directAccessGrantsEnabled": True}, default_scopes=("company",), sends_pkce=False),
    Client(
        "people",
        mappers=[
            attribute("department", "department", places=("id", "userinfo")),
            attribute("employee.number", "employeeNumber", "long"),
            attribute("employee.contractor", "contractor", "boolean", FOR_APIS),
            claim("usermodel-attribute", "projects", {"user.attribute": "projects", "multivalued": "true"}),
            claim("usermodel-property", "login", {"user.attribute": "username"}),
        ],
    ),
    Client(
        "graphql",
        mappers=[
            constant(r"https://graphql\.example\.com/claims.default-role", "user"),
            constant("tier", "3", "int"),
            constant("limits", '{"rows": 100}', "JSON"),
        ],
    ),
    Client("grafana", mappers=[roles("realm", "roles"), roles("client", "grafana_roles", clientId="grafana")]),
    Client(
        "backoffice",
        mappers=[
            roles("realm", "authorities", rolePrefix=ROLE_PREFIX),
            mapper("hardcoded-role", "auditor", {"role": "auditor"}, FOR_APIS),
        ],
    ),
    Client("kubernetes", optional_scopes=("groups",)),
    Client("reports", optional_scopes=("orders", "audit")),
    Client("quarkus", optional_scopes=("microprofile-jwt",)),
    Client("forum", mappers=[claim("usermodel-property", "sub", {"user.attribute": "username"})]),
    Client("payroll", required_role="payroll"),
    Client("portal", flows=("code", "credentials"), service_roles=("shop/orders-read",)),
    Client("billing-job", flows=("credentials",), service_roles=("auditor", "orders-api/read"), optional_scopes=("orders",)),
    Client(
        "sync-job",
        SIGNED_JWT,
        [audience("custom", "https://api.example.com"), constant("tenant", "north")],
        flows=("credentials",),
        service_roles=("Release Manager",),
    ),
    Client("orders-api", {"bearerOnly": True}),
    Client("retired", {"enabled": False}, flows=("code", "credentials")),
    Client("implicit", PUBLIC, flows=("implicit",)),
    Client("script", flows=("password",)),
    Client(
        "https://wiki.example.com/saml",
        saml_settings("persistent"),
        [
            saml("user-property", "email", {"user.attribute": "email"}),
            saml("user-attribute", "department", {"user.attribute": "department"}),
            saml("group-membership", "member", {"full.path": "false", "single": "true"}),
        ],
        flows=("saml",),
    ),
    Client(
        "https://crm.example.com/saml",
        saml_settings("username"),
        [
            saml("user-property", "urn:oid:2.5.4.42", {"user.attribute": "firstName", "attribute.nameformat": "URI Reference"}),
            saml("hardcode-attribute", "tenant", {"attribute.value": "north"}),
        ],
        flows=("saml",),
    ),
]
