"""Protocol mappers and client scopes, with the settings that Keycloak's console writes."""

from wire import Json

EVERYWHERE = ("id", "access", "userinfo", "introspection")
FOR_APIS = ("access", "introspection")


def mapper(kind: str, name: str, config: Json, places: tuple[str, ...] = EVERYWHERE) -> Json:
    switches = {f"{place}.token.claim": str(place in places).lower() for place in EVERYWHERE}
    return {"name": name, "protocol": "openid-connect", "protocolMapper": f"oidc-{kind}-mapper", "config": switches | config}


def claim(kind: str, name: str, config: Json, places: tuple[str, ...] = EVERYWHERE) -> Json:
    return mapper(kind, name, {"claim.name": name, "jsonType.label": "String"} | config, places)


def attribute(name: str, source: str, json_type: str = "String", places: tuple[str, ...] = EVERYWHERE) -> Json:
    return claim("usermodel-attribute", name, {"user.attribute": source, "jsonType.label": json_type}, places)


def constant(name: str, value: str, json_type: str = "String") -> Json:
    return claim("hardcoded-claim", name, {"claim.value": value, "jsonType.label": json_type})


def roles(level: str, name: str, **settings: str) -> Json:
    config = {f"usermodel.{level}RoleMapping.{key}": value for key, value in settings.items()}
    return claim(f"usermodel-{level}-role", name, {"multivalued": "true"} | config)


def groups(name: str, *, has_paths: bool) -> Json:
    return mapper("group-membership", name, {"claim.name": name, "full.path": str(has_paths).lower()})


def audience(kind: str, value: str) -> Json:
    return mapper("audience", f"{kind} audience", {f"included.{kind}.audience": value}, FOR_APIS)


def saml(kind: str, name: str, config: Json) -> Json:
    config = {"attribute.name": name, "attribute.nameformat": "Basic"} | config
    return {"name": name, "protocol": "saml", "protocolMapper": f"saml-{kind}-mapper", "config": config}


def scope(name: str, *mappers: Json) -> Json:
    attributes = {"include.in.token.scope": "true", "display.on.consent.screen": "true"}
    return {"name": name, "protocol": "openid-connect", "attributes": attributes, "protocolMappers": mappers}


SCOPES = [
    scope("groups", groups("groups", has_paths=False)),
    scope("company", attribute("department", "department"), constant("company", "Example AB")),
    scope("orders", audience("client", "orders-api")),
    scope("audit", constant("may_audit", "true", "boolean")),
]

# Only holders of the role get the scope.
SCOPE_ROLES = {"audit": "auditor"}
