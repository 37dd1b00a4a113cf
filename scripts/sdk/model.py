"""The `/v1` and AuthZEN parts of openapi.json, reduced to what an SDK needs. It knows no target language.

Every object with fields has a name here: an inline one is named after its place, and `allOf` is merged. An emitter thus
handles only the cases of `Type`. A schema that does not fit is an error, so that no type silently becomes "any".
"""

import itertools
import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Literal

Json = dict[str, Any]


@dataclass(frozen=True)
class Primitive:
    """`any` is a free-form JSON value."""

    name: Literal["string", "integer", "number", "boolean", "null", "any"]


@dataclass(frozen=True)
class Enum:
    values: tuple[str | int | bool, ...]


@dataclass(frozen=True)
class Array:
    items: Type


@dataclass(frozen=True)
class Map:
    """An object with any keys."""

    values: Type


@dataclass(frozen=True)
class Union:
    """Two or more types, of which none is a union. `NULL` comes last."""

    members: tuple[Type, ...]


@dataclass(frozen=True)
class Ref:
    """A key of `Api.definitions`."""

    name: str


Type = Primitive | Enum | Array | Map | Union | Ref
ANY, NULL = Primitive("any"), Primitive("null")


@dataclass(frozen=True)
class Field:
    """A field of an object, or a parameter. `name` is as on the wire, and may be a keyword or no identifier."""

    name: str
    type: Type
    required: bool
    description: str


@dataclass(frozen=True)
class Object:
    name: str
    description: str
    fields: tuple[Field, ...]


@dataclass(frozen=True)
class Alias:
    name: str
    description: str
    type: Type


@dataclass(frozen=True)
class Body:
    """The body of a request or response. `type` matters only for `json`; `events` are server-sent events."""

    format: Literal["json", "text", "bytes", "events"]
    type: Type
    required: bool = True


@dataclass(frozen=True)
class Operation:
    id: str
    method: str  # In capitals.
    path: str
    tag: str
    summary: str
    description: str
    auth: Literal["none", "bearer", "operator"]
    in_account: bool  # The path begins with ACCOUNT_PATH, whose parameter is the client's and not in `path_parameters`.
    path_parameters: tuple[Field, ...]
    query: tuple[Field, ...]
    headers: frozenset[str]  # Of Conclave-Consistency, Idempotency-Key and If-Match.
    repeatable: bool  # It may be sent again after an attempt with an unknown outcome.
    request: Body | None
    response: Body | None
    page_item: Type | None  # For a list with `cursor`, `items` and `next`: the type of an item.
    search_result: Type | None  # For an AuthZEN search, with `page` and `results`: the type of a result.


@dataclass(frozen=True)
class Api:
    version: str
    definitions: dict[str, Object | Alias]  # Those that the operations use, sorted by name.
    operations: tuple[Operation, ...]  # Sorted by tag and ID.


ACCOUNT_PATH = "/v1/accounts/{account}"
AUTHZEN_PATH = "/access/v1/"


def load(specification: Json) -> Api:
    schemas = _Schemas(specification["components"]["schemas"])
    operations = [
        _operation(schemas, method.upper(), path, variant)
        for path, item in specification["paths"].items()
        if path.startswith(("/v1/", AUTHZEN_PATH))
        for method, operation in item.items()
        for variant in _split_csv(operation)
    ]
    operations.sort(key=lambda operation: (operation.tag, operation.id))
    return Api(specification["info"]["version"], dict(sorted(schemas.definitions.items())), tuple(operations))


def pascal_case(name: str) -> str:
    return "".join(word[0].upper() + word[1:] for word in re.findall("[A-Za-z0-9]+", name))


def union(types: Iterable[Type]) -> Type:
    flat = (member for one in types for member in (one.members if isinstance(one, Union) else [one]))
    members = sorted(dict.fromkeys(flat), key=lambda member: member == NULL)
    if ANY in members:
        return ANY
    return members[0] if len(members) == 1 else Union(tuple(members))


class _Schemas:
    """Converts JSON Schemas to types, and collects the definitions that these refer to."""

    def __init__(self, components: Json) -> None:
        self.components = components
        self.definitions: dict[str, Object | Alias] = {}

    def type(self, schema: Json | bool, name: str) -> Type:
        """`name` is for the schema if it is an inline object."""
        while name in self.components or name in self.definitions:
            name += "Value"
        return ANY if isinstance(schema, bool) else self._convert(schema, name)

    def _convert(self, schema: Json, name: str) -> Type:
        if "$ref" in schema:
            return self._component(_target(schema))
        if "allOf" in schema:
            choices = schema["allOf"] if len(schema["allOf"]) == 1 else self._objects(schema, name)
        else:
            choices = _choices(schema)
        if len(choices) == 1:
            return self._convert({"description": _description(schema), **choices[0]}, name)
        if choices:
            return union(self.type(one, name + (_tag(one) or str(number))) for number, one in enumerate(choices, 1))
        if values := [schema["const"]] if "const" in schema else schema.get("enum"):
            enum = Enum(tuple(value for value in values if value is not None))
            return union([enum, NULL]) if None in values else enum
        match schema.get("type"):
            case None:
                return ANY
            case list(kinds):
                return union(self.type({**schema, "type": kind}, name) for kind in kinds)
            case "string" | "integer" | "number" | "boolean" | "null":
                return Primitive(schema["type"])
            case "array":
                return Array(self.type(schema.get("items", True), f"{name}Item"))
            case "object" if schema.get("properties"):
                return self._object(schema, name)
            case "object":
                return Map(self.type(schema.get("additionalProperties", True), f"{name}Value"))
        raise ValueError(f"{name}: unknown type {schema['type']!r}")

    def _component(self, name: str) -> Ref:
        if name not in self.definitions:
            schema = self.components[name]
            # The placeholder ends the recursion of a schema that refers to itself.
            self.definitions[name] = Alias(name, "", ANY)
            if (converted := self._convert(schema, name)) != Ref(name):
                self.definitions[name] = Alias(name, _description(schema), converted)
        return Ref(name)

    def _object(self, schema: Json, name: str) -> Ref:
        fields = tuple(
            Field(key, self.type(one, name + pascal_case(key)), key in schema.get("required", []), _description(one))
            for key, one in schema["properties"].items()
        )
        self.definitions[name] = Object(name, _description(schema), fields)
        return Ref(name)

    def _objects(self, schema: Json, name: str) -> list[Json]:
        """The plain objects of which a value is one: an `allOf` over a `oneOf` is multiplied out."""
        if "$ref" in schema:
            return self._objects(self.components[_target(schema)], name)
        if choices := _choices(schema):
            return [one for choice in choices for one in self._objects(choice, name)]
        if "allOf" in schema:
            return [
                {
                    "type": "object",
                    "properties": {key: one for part in parts for key, one in part.get("properties", {}).items()},
                    "required": [key for part in parts for key in part.get("required", [])],
                }
                for parts in itertools.product(*(self._objects(part, name) for part in schema["allOf"]))
            ]
        if schema.get("type") != "object":
            raise ValueError(f"{name}: allOf has a part that is not an object")
        return [schema]


def _split_csv(operation: Json) -> list[Json]:
    """A method has one result type, so `listX` or `getX` with `format=csv` becomes a second method, `exportX`."""
    success = operation["responses"].get("200", {})
    if set(success.get("content", {})) != {"application/json", "text/csv"}:
        return [operation]

    def variant(content: Json, parameters: list[Json]) -> Json:
        return {**operation, "parameters": parameters, "responses": {"200": {**success, "content": content}}}

    shared = [one for one in operation["parameters"] if one.get("name") != "format"]
    unpaged = [one for one in shared if one.get("name") not in ("limit", "cursor")]
    as_csv = {"name": "format", "in": "query", "required": True, "schema": {"enum": ["csv"]}}
    # As bytes: decoding would drop the byte order mark, which spreadsheets need.
    export = variant({"application/octet-stream": {"schema": {"type": "string"}}}, [as_csv, *unpaged])
    export["operationId"] = re.sub("^(list|get)", "export", operation["operationId"])
    export["summary"] = operation["summary"] + ", as CSV"
    return [variant({"application/json": success["content"]["application/json"]}, shared), export]


def _operation(schemas: _Schemas, method: str, path: str, operation: Json) -> Operation:
    name = pascal_case(operation["operationId"])

    def parameters(place: str) -> tuple[Field, ...]:
        return tuple(
            Field(
                one["name"],
                schemas.type(one["schema"], name + pascal_case(one["name"])),
                one.get("required", False),
                _description(one),
            )
            for one in operation["parameters"]
            if one.get("in") == place
        )

    successes = [response for status, response in operation["responses"].items() if status.startswith("2")]
    if any(other.get("content") != successes[0].get("content") for other in successes):
        raise ValueError(f"{name}: its successful responses have different bodies")
    request = _body(schemas, operation.get("requestBody", {}), f"{name}Request")
    response = _body(schemas, successes[0], f"{name}Response")
    headers = frozenset(_target(one) for one in operation["parameters"] if "$ref" in one)
    schemes = {scheme for requirement in operation["security"] for scheme in requirement}
    in_account, query = path.startswith(ACCOUNT_PATH), parameters("query")
    # Nodes ignore the idempotency key of an upload. Below an account, an operation without a key changes nothing.
    is_upload = request is not None and request.format == "bytes"
    is_paged = any(one.name == "cursor" for one in query)
    is_authzen = path.startswith(AUTHZEN_PATH)
    return Operation(
        id=operation["operationId"],
        method=method,
        path=path,
        tag=operation["tags"][0],
        summary=operation["summary"],
        description=_description(operation),
        auth="operator" if "operator" in schemes else "bearer" if schemes else "none",
        in_account=in_account,
        path_parameters=parameters("path")[1 if in_account else 0 :],
        query=query,
        headers=headers,
        repeatable=not is_upload and (method == "GET" or in_account or is_authzen or bool(headers)),
        request=request,
        response=response,
        page_item=_page_item(schemas, response, "items", "next") if is_paged else None,
        search_result=_page_item(schemas, response, "results", "page") if is_authzen else None,
    )


def _body(schemas: _Schemas, message: Json, name: str) -> Body | None:
    if "content" not in message:
        return None
    if "*/*" in message["content"]:
        return Body("bytes", ANY)
    [(media_type, content)] = message["content"].items()
    if media_type.endswith("json") and content["schema"] != {"type": "string"}:
        return Body("json", schemas.type(content["schema"], name), message.get("required", True))
    if media_type == "text/event-stream":
        return Body("events", ANY)
    return Body("bytes" if media_type == "application/octet-stream" else "text", ANY)


def _page_item(schemas: _Schemas, response: Body | None, items_field: str, next_field: str) -> Type | None:
    page = schemas.definitions[response.type.name] if response and isinstance(response.type, Ref) else None
    fields = {field.name: field.type for field in page.fields} if isinstance(page, Object) else {}
    items = fields.get(items_field)
    return items.items if isinstance(items, Array) and next_field in fields else None


def _choices(schema: Json) -> list[Json]:
    return [*schema.get("oneOf", []), *schema.get("anyOf", [])]


def _tag(variant: Json) -> str:
    """The constant that tells a variant from the others, if any. Unlike its position, it stays when variants are added."""
    constants = (one["enum"][0] for one in variant.get("properties", {}).values() if len(one.get("enum", [])) == 1)
    return pascal_case(str(next(constants, "")))


def _target(reference: Json) -> str:
    return str(reference["$ref"]).rpartition("/")[2]


def _description(schema: Json) -> str:
    """One line. The description of a nullable reference is inside its `oneOf`."""
    return " ".join(next((one["description"] for one in [schema, *_choices(schema)] if "description" in one), "").split())
