"""Emits the types and methods of the TypeScript SDK."""

import json
import re
import textwrap
from collections.abc import Iterable

import model
import released

DIRECTORY = "src/sdk/typescript/src/generated"
HEAD = "// Generated from openapi.json by `scripts/sdk.sh generate`. Do not edit.\n"
OPERATIONS_HEAD = """\
import { queryAndOptions } from "../arguments.js";
import type * as c from "../call.js";
import { path } from "../encoding.js";
import type { EventOptions, EventStream, RecordStream } from "../events.js";
import type * as t from "./types.js";

export abstract class Operations {
  abstract readonly account: string;
  protected abstract call<T>(operation: c.Operation, options?: c.CallOptions): c.Call<T>;
  protected abstract items<T>(operation: c.Operation, options?: c.CallOptions): AsyncGenerator<T, void, undefined>;
  protected abstract results<T>(operation: c.Operation, options?: c.CallOptions): AsyncGenerator<T, void, undefined>;
  protected abstract follow(operation: c.Operation, options?: EventOptions): EventStream;
"""
# The first header that an operation has selects the type of its options.
OPTIONS = {"If-Match": "ConditionalOptions", "Idempotency-Key": "WriteOptions", "Conclave-Consistency": "ReadOptions"}
RESERVED = {"import", "export", "default", "package", "path", "body", "query", "options"}


def emit(api: model.Api) -> dict[str, str]:
    queries = [_query(operation) for operation in api.operations if operation.query]
    # TypeScript would merge two interfaces of the same name.
    if taken := [query.name for query in queries if query.name in api.definitions]:
        raise ValueError(f"schemas have the names of query types: {taken}")
    types = map(_definition, [*api.definitions.values(), *queries])
    methods = (textwrap.indent(method, "  ") for operation in api.operations for method in _methods(operation))
    return {
        f"{DIRECTORY}/types.ts": "\n".join([HEAD, *types]),
        f"{DIRECTORY}/operations.ts": "\n".join([HEAD, OPERATIONS_HEAD, *methods]) + "}\n",
    }


def _type(type_: model.Type, namespace: str = "") -> str:
    match type_:
        case model.Primitive(name):
            return {"integer": "number", "any": "unknown"}.get(name, name)
        case model.Enum(values):
            return " | ".join(map(json.dumps, values))
        case model.Array(items):
            item = _type(items, namespace)
            return f"({item})[]" if " | " in item else f"{item}[]"
        case model.Map(values):
            return f"{{ [key: string]: {_type(values, namespace)} }}"
        case model.Union(members):
            return " | ".join(dict.fromkeys(_type(member, namespace) for member in members))
        case model.Ref(name):
            return namespace + name


def _definition(definition: model.Object | model.Alias) -> str:
    comment = _comment(definition.description)
    if isinstance(definition, model.Alias):
        return f"{comment}export type {definition.name} = {_type(definition.type)};\n"
    fields = textwrap.indent("".join(map(_field, definition.fields)), "  ")
    return f"{comment}export interface {definition.name} {{\n{fields}}}\n"


def _field(field: model.Field) -> str:
    name = field.name if field.name.isidentifier() else json.dumps(field.name)
    return f"{_comment(field.description)}{_declare(name, _type(field.type), field.required)};\n"


def _query(operation: model.Operation) -> model.Object:
    # `format` would turn a page into a CSV file.
    fields = tuple(field for field in operation.query if not (operation.page_item and field.name == "format"))
    return model.Object(f"{model.pascal_case(operation.id)}Query", "", fields)


def _methods(operation: model.Operation) -> Iterable[str]:
    options = "c." + next((name for header, name in OPTIONS.items() if header in operation.headers), "CallOptions")
    match operation.response:
        case None:
            runner, result = "call", "c.Call<void>"
        case model.Body("events"):
            runner, result, options = "follow", "EventStream", "EventOptions"
        case model.Body(format_, type_):
            body = {"text": "string", "bytes": "Blob"}.get(format_, _type(type_, "t."))
            runner, result = "call", f"c.Call<{body}>"
    declared = {re.split("[?:]", one)[0]: one for one in [*_parameters(operation), f"options?: {options}"]}

    def method(comment: str, name: str, runner: str, result: str) -> str:
        return _method(operation, _in_released_order(name, declared), comment, name, runner, result)

    yield method(_comment(operation.summary, operation.description), operation.id, runner, result)
    if operation.page_item:
        name = "iter" + model.pascal_case(re.sub("^(list|get)", "", operation.id))
        comment = _comment(f"Yields the items of all pages of `{operation.id}`. `limit` is the page size.")
        yield method(comment, name, "items", f"AsyncGenerator<{_type(operation.page_item, 't.')}, void, undefined>")
    if operation.search_result:
        comment = _comment(f"Yields the results of all pages of `{operation.id}`. `page.limit` is the page size.")
        results = f"AsyncGenerator<{_type(operation.search_result, 't.')}, void, undefined>"
        yield method(comment, f"iter{model.pascal_case(operation.id)}", "results", results)


def _in_released_order(method: str, declared: dict[str, str]) -> dict[str, str]:
    """Released parameters keep their positions, so a new query or body comes after the options."""
    longest = max(released.list_typescript_orders(method), key=len, default=[])
    return {name: declared[name] for name in [*longest, *declared] if name in declared}


def _method(operation: model.Operation, declared: dict[str, str], comment: str, name: str, runner: str, result: str) -> str:
    order = list(declared)
    properties = ", ".join(_properties(operation, is_query_last="query" in order[order.index("options") :]))
    statement = f"  return this.{runner}({{ {properties} }}, options);\n"

    def signature(parameters: dict[str, str], returns: str = result) -> str:
        return f"{name}({', '.join(parameters.values())}): {returns}"

    # These methods were released both with and without a query in front of their options.
    if order[-2:] == ["query", "options"] and [*order[:-2], "options"] in released.list_typescript_orders(name):
        without_query = {key: one for key, one in declared.items() if key != "query"}
        overloads = [signature(without_query), signature(declared)]
        implementation = signature(declared | {"query": "queryOrOptions?: object", "options": "last?: object"})
        statement = f"  const [query, options] = queryAndOptions(queryOrOptions, last, {_query_keys(operation)});\n{statement}"
    elif runner == "follow" and any(field.name == "format" for field in operation.query):
        records_only = declared | {"query": declared["query"] + ' & { format?: "conclave" }'}
        overloads = [signature(records_only, "RecordStream"), signature(declared)]
        implementation = signature(declared)
    else:
        return f"{comment}{signature(declared)} {{\n{statement}}}\n"
    return "".join(f"{comment}{overload};\n" for overload in overloads) + f"{implementation} {{\n{statement}}}\n"


def _query_keys(operation: model.Operation) -> str:
    return json.dumps([field.name for field in operation.query])


def _parameters(operation: model.Operation) -> Iterable[str]:
    for parameter in operation.path_parameters:
        yield f"{_variable(parameter.name)}: {_type(parameter.type, 't.')}"
    requires_query = any(field.required for field in operation.query)
    if request := operation.request:
        body = _type(request.type, "t.") if request.format == "json" else "c.Upload"
        yield _declare("body", body, request.required or requires_query)
    if operation.query:
        yield _declare("query", f"t.{_query(operation).name}", requires_query)


def _properties(operation: model.Operation, *, is_query_last: bool) -> Iterable[str]:
    """Those of `Operation` in call.ts."""
    path = re.sub(r"{(\w+)}", lambda match: "${" + _variable(match[1]) + "}", operation.path)
    if operation.in_account:
        path = path.replace("${account}", "${this.account}", 1)
    yield f'method: "{operation.method}"'
    yield f"path: () => path`{path}`"
    if operation.query:
        yield f"query, queryKeys: {_query_keys(operation)}"
    if is_query_last:
        yield "queryLast: true"
    if operation.request:
        yield "json: body" if operation.request.format == "json" else "upload: body"
    if operation.response and operation.response.format != "events":
        yield f'response: "{operation.response.format}"'
    if operation.auth == "none":
        yield "anonymous: true"
    if "Idempotency-Key" in operation.headers:
        yield "keyed: true"
    if not operation.repeatable:
        yield "repeatable: false"


def _declare(name: str, type_: str, required: bool) -> str:
    return f"{name}{'' if required else '?'}: {type_}"


def _variable(name: str) -> str:
    return f"{name}Id" if name in RESERVED else name


def _comment(*paragraphs: str) -> str:
    wrapped = (textwrap.fill(one, 110, break_long_words=False, break_on_hyphens=False) for one in paragraphs if one)
    lines = "\n\n".join(wrapped).replace("*/", "*\\/").splitlines()
    if len(lines) <= 1:
        return "".join(f"/** {line} */\n" for line in lines)
    return "/**\n" + "".join(f" * {line}".rstrip() + "\n" for line in lines) + " */\n"
