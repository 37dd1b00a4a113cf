"""Emits the types of the Python SDK, and one method of each client for each operation."""

import graphlib
import json
import keyword
import re
import textwrap

import model

PACKAGE = "src/sdk/python/conclave_iam"
NOTICE = "# Generated from openapi.json by `scripts/sdk.sh generate`. Do not edit.\n"
WIDTH = 120
PRIMITIVES = {"string": "str", "integer": "int", "number": "float", "boolean": "bool", "null": "None", "any": "Any"}
# Parameters that turn a JSON response into another format. `Client.request` can send them.
OMITTED = {("getImportReport", "format")}


def emit(api: model.Api) -> dict[str, str]:
    return {
        f"{PACKAGE}/_version.py": f'{NOTICE}__version__ = "{api.version}"\n',
        f"{PACKAGE}/types.py": types_module(api),
        f"{PACKAGE}/_client.py": client_module(api, is_async=False),
        f"{PACKAGE}/_async_client.py": client_module(api, is_async=True),
    }


def types_module(api: model.Api) -> str:
    head = f'''{NOTICE}"""The bodies of requests and responses. They are plain dictionaries, and times are RFC 3339 strings."""

from typing import Any, Literal, NotRequired, TypeAlias, TypedDict
'''
    objects = [one for one in api.definitions.values() if isinstance(one, model.Object)]
    aliases = {name: one for name, one in api.definitions.items() if isinstance(one, model.Alias)}
    # Python evaluates an alias at import, so it comes after all that it names.
    named = {name: re.findall(r"types\.(\w+)", annotation(one.type, "types.")) for name, one in aliases.items()}
    ordered = [aliases[name] for name in graphlib.TopologicalSorter(named).static_order() if name in aliases]
    return "\n\n".join([head, *map(definition, objects), *map(definition, ordered)])


def definition(one: model.Object | model.Alias) -> str:
    if isinstance(one, model.Alias):
        return f"{one.name}: TypeAlias = {annotation(one.type)}\n{docstring(0, one.description)}"

    def presence(field: model.Field, text: str) -> str:
        return text if field.required else f"NotRequired[{text}]"

    if all(field.name.isidentifier() and not keyword.iskeyword(field.name) for field in one.fields):
        fields = "".join(
            f"    {field.name}: {presence(field, annotation(field.type))}\n{docstring(4, field.description)}"
            for field in one.fields
        )
        about = docstring(4, one.description)
        return f"class {one.name}(TypedDict):\n" + (about and about + "\n") + fields
    fields = "".join(f'        "{field.name}": {presence(field, evaluated(field.type))},\n' for field in one.fields)
    about = docstring(0, one.description, *map(described, one.fields))
    return f'{one.name} = TypedDict(\n    "{one.name}",\n    {{\n{fields}    }},\n)\n{about}'


def client_module(api: model.Api, *, is_async: bool) -> str:
    prefix, module, users = ("Async", "_async_base", "Tasks") if is_async else ("", "_base", "Threads")
    methods = "".join(
        method(operation, is_async=is_async, is_pager=is_pager)
        for operation in api.operations
        for is_pager in ([False, True] if operation.page_item or operation.search_result else [False])
    )
    typing = ", ".join(name for name in ("Any", "Literal", "Unpack", "cast") if re.search(rf"\b{name}[][(:]", methods))
    return f'''{NOTICE}from collections.abc import {prefix}Generator, {prefix}Iterator
from typing import {typing}

from . import types
from .{module} import {prefix}BaseClient
from ._call import Call, CallOptions, ConditionalOptions, ReadOptions, Upload, WriteOptions
from ._events import Event


class {prefix}Client({prefix}BaseClient):
    """A client of one account, with a method for each operation of `/v1` and AuthZEN. {users} can share it."""
{methods}'''


def method(operation: model.Operation, *, is_async: bool, is_pager: bool) -> str:
    name = re.sub("(?=[A-Z])", "_", operation.id.replace("OpenId", "Openid")).lower()
    # Lists share their filters, so that of a role's users has `role` twice.
    in_path = {field.name for field in operation.path_parameters}
    query = [field for field in operation.query if (operation.id, field.name) not in OMITTED]
    query = [field for field in query if field.name not in in_path]
    about = [f"{operation.summary}.", operation.description, *map(described, [*operation.path_parameters, *query])]
    define, send = ("async def", "(await self._send(call))") if is_async else ("def", "self._send(call)")
    match operation.response:
        case _ if is_pager and operation.page_item:
            about = [f"Yields the items of all pages of `{name}`. `limit` is the page size."]
            name = "iter_" + re.sub("^(list|get)_", "", name)
            result = f"{'Async' if is_async else ''}Iterator[{annotation(operation.page_item, 'types.')}]"
            define, statement = "def", "return self._items(call)"
        case _ if is_pager and operation.search_result:
            about = [f"Yields the results of all pages of `{name}`. `page.limit` is the page size."]
            name = f"iter_{name}"
            result = f"{'Async' if is_async else ''}Iterator[{annotation(operation.search_result, 'types.')}]"
            define, statement = "def", "return self._results(call)"
        case None:
            result, statement = "None", "await self._send(call)" if is_async else send
        case model.Body(format="events"):
            result = "AsyncGenerator[Event, None]" if is_async else "Generator[Event, None, None]"
            define, statement = "def", "return self._events(call)"
        case model.Body(format="text"):
            result, statement = "str", f"return {send}.text"
        case model.Body(format="bytes"):
            result, statement = "bytes", f"return {send}.content"
        case body:
            result = annotation(body.type, "types.")
            statement = f"return cast({json.dumps(result)}, {'await ' if is_async else ''}self._json(call))"
    return (
        f"\n{wrapped(4, f'{define} {name}(', parameters(operation, query), f') -> {result}:')}"
        f"{docstring(8, *about)}"
        f"{wrapped(8, 'call = Call(', call_arguments(operation, query), ')')}"
        f"        {statement}\n"
    )


def parameters(operation: model.Operation, query: list[model.Field]) -> list[str]:
    def parameter(name: str, type_: model.Type, required: bool) -> str:
        if required:
            return f"{identifier(name)}: {annotation(type_, 'types.')}"
        return f"{identifier(name)}: {annotation(model.union([type_, model.NULL]), 'types.')} = None"

    result = ["self", *(parameter(field.name, field.type, True) for field in operation.path_parameters)]
    if body := operation.request:
        result.append(parameter("body", body.type, body.required) if body.format == "json" else "body: Upload")
    if query:
        result += ["*", *(parameter(field.name, field.type, field.required) for field in query)]
    return [*result, f"**options: Unpack[{options(operation)}]"]


def call_arguments(operation: model.Operation, query: list[model.Field]) -> list[str]:
    result = [f'"{operation.method}"', f'"{operation.path}"', options(operation), "options"]
    for name, fields in (("path_values", operation.path_parameters), ("query", query)):
        if fields:
            pairs = [f'"{field.name}": {identifier(field.name)}' for field in fields]
            result.append(wrapped(12, f"{name}={{", pairs, "}").strip())
    if operation.request:
        result.append("json=body" if operation.request.format == "json" else "upload=body")
    if operation.auth == "none":
        result.append("authenticated=False")
    if not operation.repeatable:
        result.append("repeatable=False")
    if any(body and body.format == "bytes" for body in (operation.request, operation.response)):
        result.append("is_transfer=True")
    return result


def options(operation: model.Operation) -> str:
    kinds = {"If-Match": "ConditionalOptions", "Idempotency-Key": "WriteOptions", "Conclave-Consistency": "ReadOptions"}
    return next((kind for header, kind in kinds.items() if header in operation.headers), "CallOptions")


def annotation(type_: model.Type, module: str = "") -> str:
    match type_:
        case model.Primitive(primitive):
            return PRIMITIVES[primitive]
        case model.Enum(values):
            return f"Literal[{', '.join(json.dumps(one) if isinstance(one, str) else repr(one) for one in values)}]"
        case model.Array(items):
            return f"list[{annotation(items, module)}]"
        case model.Map(entries):
            return f"dict[str, {annotation(entries, module)}]"
        case model.Union(members):
            return " | ".join(annotation(member, module) for member in members)
        case model.Ref(name):
            return module + name


def evaluated(type_: model.Type) -> str:
    """For places that Python evaluates at import: quoted if it names a definition, which may come later."""
    text = annotation(type_)
    return text if text == annotation(type_, "types.") else json.dumps(text)


def identifier(name: str) -> str:
    return f"{name}_" if keyword.iskeyword(name) else name.replace("-", "_")


def described(field: model.Field) -> str:
    return field.description and f"`{field.name}`: {field.description}"


def wrapped(indent: int, start: str, items: list[str], end: str) -> str:
    margin = " " * indent
    line = f"{margin}{start}{', '.join(items)}{end}\n"
    if len(line) <= WIDTH:
        return line
    return f"{margin}{start}\n" + "".join(f"{margin}    {item},\n" for item in items) + f"{margin}{end}\n"


def docstring(indent: int, *paragraphs: str) -> str:
    escaped = (re.sub(r'\\|"(?="|$)', r"\\\g<0>", paragraph) for paragraph in paragraphs if paragraph)
    width = WIDTH - indent - 6
    text = "\n\n".join(textwrap.fill(one, width, break_long_words=False, break_on_hyphens=False) for one in escaped)
    end = "\n" if "\n" in text else ""
    return text and textwrap.indent(f'"""{text}{end}"""\n', " " * indent)
