"""Translates bindings and conditions into Cedar, which then decides.

Cedar has no type test and no null, and skips a `forbid` that has an error. So each value becomes a record with its JSON type, and
each test begins with guards on that type. This module only labels values: Cedar finds and compares them.
"""

import json
import re
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

import cedarpy
from pdp import Json, expect

MISSING = '{"type": "null"}'
SCALARS = '["string", "number", "boolean"]'
# The method of decimals, and the operator of times.
ORDERINGS = {"lt": ("lessThan", "<"), "le": ("lessThanOrEqual", "<="), "gt": ("greaterThan", ">"), "ge": ("greaterThanOrEqual", ">=")}


class Time(str):
    """A string that is an RFC 3339 time, with at most the milliseconds that Cedar keeps."""


class Address(str):
    """A string that is an IP address."""


def extension(function: str, argument: str) -> Json:
    return {"__extn": {"fn": function, "arg": argument}}


def encode(value: object) -> Json:
    match value:
        case None:
            return {"type": "null"}
        case bool():
            return {"type": "boolean", "value": value}
        case int() | float():
            return {"type": "number", "value": extension("decimal", f"{value:.4f}")}
        case Time():
            # Cedar writes an offset without the colon.
            return {"type": "string", "value": value, "time": extension("datetime", re.sub(r"([+-]\d\d):(\d\d)$", r"\1\2", value))}
        case Address():
            return {"type": "string", "value": value, "address": extension("ip", value)}
        case str():
            return {"type": "string", "value": value}
        case list():
            items = [encode(item) for item in value]
            return {"type": "list", "items": items, "types": [item["type"] for item in items]}
        case dict():
            return {"type": "object", "fields": encode_fields(value)}
    raise TypeError(value)


def encode_fields(fields: Json) -> Json:
    return {key: encode(value) for key, value in fields.items()}


def uid(name: str) -> Json:
    return {"type": "Entity", "id": name}


def literal(name: str) -> str:
    return f"Entity::{json.dumps(name, ensure_ascii=False)}"


def any_of(expressions: list[str]) -> str:
    return f"({' || '.join(expressions) or 'false'})"


def covers(permissions: list[str]) -> str:
    return any_of([f"context.permission like {json.dumps(permission)}" for permission in permissions])


def look_up(record: str, key: str, otherwise: str = MISSING) -> str:
    return f'(if {record} has "{key}" then {record}["{key}"] else {otherwise})'


def read(path: str) -> str:
    match path.split("."):
        case ["now"]:
            return "context.now"
        case ["subject", "id" | "email" as key]:
            return f"principal.{key}"
        case ["resource", "id"]:
            return "resource.id"
        case ["token", _]:
            return MISSING
        case ["subject", key]:
            return look_up("principal.stored", key, look_up("context.subject", key))
        case ["resource", key]:
            return look_up("resource.stored", key, look_up("context.resource", key))
        case [root, key]:
            return look_up(f"context.{root}", key)

    outer, _, key = path.rpartition(".")
    return look_up(look_up(read(outer), "fields", "{}"), key)


def compare_values(op: str, left: str, right: str) -> str:
    is_scalar = f"{SCALARS}.contains({left}.type)"
    match op:
        case "eq" | "ne":
            return f"{is_scalar} && {left}.type == {right}.type && {left}.value {'==' if op == 'eq' else '!='} {right}.value"
        case "in":
            return f"{is_scalar} && {right} has items && {right}.items.contains({left})"
        case "not_in":
            return f"{is_scalar} && {right} has items && [{left}.type].containsAll({right}.types) && !({right}.items.contains({left}))"

    method, operator = ORDERINGS[op]
    numbers = f'{left}.type == "number" && {right}.type == "number" && {left}.value.{method}({right}.value)'
    times = f"{left} has time && {right} has time && {left}.time {operator} {right}.time"
    return any_of([numbers, times])


@dataclass
class Model:
    """An account. Entities have the names that bindings use, such as `users/ana`, `groups/staff`, `record/7` and `record/*`."""

    roles: dict[str, list[str]]
    networks: dict[str, list[str]]
    bindings: list[Json] = field(default_factory=list)
    entities: dict[str, Json] = field(default_factory=dict)

    def set_entity(self, name: str, parents: list[str], stored: Json | None = None, **own: object) -> None:
        attributes = encode_fields(own) | {"stored": encode_fields(stored or {})}
        self.entities[name] = {"uid": uid(name), "parents": [uid(parent) for parent in parents], "attrs": attributes}

    def store_constant(self, value: object) -> str:
        name = f"constants/{value!r}"
        self.set_entity(name, [], value=value)
        return f"{literal(name)}.value"

    def has_role(self, role: str) -> str:
        bindings = [binding for binding in self.bindings if binding["role"] == role]
        return any_of([f"principal in {literal(one['principal'])} && resource in {literal(one['on'])}" for one in bindings])

    def translate_test(self, test: Json) -> str:
        match test:
            case {"role": role}:
                return self.has_role(role)
            case {"group": group}:
                return f"principal in {literal(f'groups/{group}')}"
            case {"op": "absent", "path": path}:
                return f'{read(path)}.type == "null"'
            case {"op": "in_network", "path": path, "value": network}:
                inside = any_of([f'{read(path)}.address.isInRange(ip("{cidr}"))' for cidr in self.networks[network]])
                return f"{read(path)} has address && {inside}"

        right = read(test["other"]) if "other" in test else self.store_constant(test["value"])
        return compare_values(test["op"], read(test["path"]), right)

    def translate(self, conditions: list[Json]) -> str:
        scope = "(principal, action, resource)"
        policies = [f"permit (principal == {literal('users/root')}, action, resource);"]
        policies += [f"permit {scope} when {{ {covers(granted)} && {self.has_role(role)} }};" for role, granted in self.roles.items()]

        for condition in conditions:
            if condition["state"] == "enforced":
                holds = any_of([" && ".join(f"({self.translate_test(test)})" for test in tests) for tests in condition["any"]])
                policies.append(f"forbid {scope} when {{ {covers(condition['permissions'])} }} unless {{ {holds} }};")
        return "\n".join(policies)

    def decide(self, conditions: list[Json], questions: list[tuple[str, Json]]) -> list[bool]:
        """Each question is the name of a principal and an AuthZEN request."""
        policies = self.translate(conditions)
        return self.authorize([translate_request(principal, body) for principal, body in questions], policies)

    def check_roles(self, questions: list[tuple[str, Json]]) -> list[bool]:
        """The decisions without conditions. They need no properties, whose parsing takes most of Cedar's time."""
        return self.authorize([translate_identifiers(principal, body) for principal, body in questions], self.translate([]))

    def authorize(self, requests: list[Json], policies: str) -> list[bool]:
        results: list[Any] = cedarpy.is_authorized_batch(requests, policies, list(self.entities.values()))

        for result in results:
            expect(not result.diagnostics.errors, f"Cedar reports errors: {result.diagnostics.errors}")
        return [result.allowed for result in results]


def translate_identifiers(principal: str, body: Json) -> Json:
    resource = body["resource"]
    return {
        "principal": literal(principal),
        "action": 'Action::"check"',
        "resource": literal(f"{resource['type']}/{resource['id']}"),
        "context": {"permission": f"{resource['type']}:{body['action']['name']}"},
    }


def translate_request(principal: str, body: Json) -> Json:
    request = translate_identifiers(principal, body)
    request["context"] |= {part: encode_fields(body[part]["properties"]) for part in ("subject", "action", "resource")}
    now = Time(datetime.now(UTC).isoformat(timespec="milliseconds"))
    request["context"] |= {"context": encode_fields(body["context"]), "now": encode(now)}
    return request
