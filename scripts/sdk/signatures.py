"""Reads the signatures and types of generated SDK files, and says where they break programs written for earlier ones."""

import ast
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass


@dataclass(frozen=True)
class Parameter:
    """A parameter of a method, or a field of a type. `type` is source code."""

    name: str
    type: str
    required: bool
    keyword_only: bool = False

    @classmethod
    def parse(cls, text: str, *, keyword_only: bool = False) -> Parameter:
        name, _, type_ = text.partition(": ")
        is_optional = name.endswith("?") or name.startswith("**") or type_.endswith("=None")
        return cls(name.removesuffix("?"), type_.removesuffix("=None"), not is_optional, keyword_only or name.startswith("**"))


@dataclass(frozen=True)
class Signature:
    """A method in either language: `name(a: A, b?: B): R`, or `name(a: A, *, b: B=None): R`."""

    name: str
    parameters: tuple[Parameter, ...]
    result: str

    @classmethod
    def parse(cls, line: str) -> Signature:
        name, _, rest = line.partition("(")
        inside, _, result = rest.rpartition("): ")
        parts = _split(inside, ", ")
        parameters = (Parameter.parse(part, keyword_only="*" in parts[:index]) for index, part in enumerate(parts) if part != "*")
        return cls(name, tuple(parameters), result)

    @property
    def positions(self) -> list[str]:
        return [parameter.name for parameter in self.parameters if not parameter.keyword_only]


def read_typescript_methods(source: str) -> list[str]:
    """The implementation of an overloaded method is left out, because callers cannot see it."""
    overloads = re.findall(r"^  (\w+\(.*);$", source, re.MULTILINE)
    overloaded = {line.partition("(")[0] for line in overloads}
    implementations = re.findall(r"^  (\w+\(.*) {$", source, re.MULTILINE)
    return overloads + [line for line in implementations if line.partition("(")[0] not in overloaded]


def read_python_methods(source: str) -> list[str]:
    functions = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef))
    return [
        f"{function.name}({ast.unparse(function.args).removeprefix('self, ')}): {ast.unparse(function.returns)}"
        for function in functions
        if function.returns
    ]


def read_types(source: str) -> list[str]:
    """Returns `Name = TYPE` or `Name { a: A; b?: B }`. The TypeScript types stand for those of Python, which have the same source."""
    code = re.sub(r"^ */\*\*.*?\*/\n", "", source, flags=re.MULTILINE | re.DOTALL)
    interfaces = re.findall(r"^export interface (\w+) {\n(.*?)^}", code, re.MULTILINE | re.DOTALL)
    aliases = re.findall(r"^export type (.*);$", code, re.MULTILINE)
    return aliases + [f"{name} {{ {' '.join(fields.split()).removesuffix(';')} }}" for name, fields in interfaces]


def find_method_breaks(released: str, current: Iterable[Signature]) -> list[str]:
    """One overload must accept each call of the released method."""
    old = Signature.parse(released)
    by_overload = [list(_compare_methods(old, new)) for new in current if new.name == old.name]
    return [f"{old.name}: {problem}" for problem in min(by_overload, key=len, default=["it is gone"])]


def find_type_breaks(released: str, current: dict[str, str], *, is_sent: bool, is_received: bool) -> Iterator[str]:
    """A request may get optional fields, a response any field, and an enum or union further members."""
    name = released.partition(" ")[0]
    if name not in current:
        yield f"{name}: it is gone"
        return

    old, new = _fields(released), _fields(current[name])
    problems = list(_compare_inputs(old, new)) if is_sent else []
    problems += _compare_outputs(old, new) if is_received else []
    yield from (f"{name}: {problem}" for problem in dict.fromkeys(problems))


def find_reachable_types(roots: Iterable[str], types: dict[str, str]) -> set[str]:
    found: set[str] = set()
    pending = list(roots)
    while pending:
        names = (set(re.findall(r"\w+", pending.pop())) & types.keys()) - found
        found |= names
        pending += [types[name] for name in names]
    return found


def _compare_methods(old: Signature, new: Signature) -> Iterator[str]:
    if new.positions[: len(old.positions)] != old.positions:
        yield f"({', '.join(old.positions)}) has become ({', '.join(new.positions)})"
    if new.result != old.result:
        yield f"it returns {new.result}, not {old.result}"
    yield from _compare_inputs(old.parameters, new.parameters)


def _compare_inputs(old: Iterable[Parameter], new: Iterable[Parameter]) -> Iterator[str]:
    remaining = {one.name: one for one in new}
    for before in old:
        after = remaining.pop(before.name, None)
        if after is None:
            yield f"`{before.name}` is gone"
        elif after.required and not before.required:
            yield f"`{before.name}` has become required"
        elif not _accepts(after.type, before.type):
            yield f"`{before.name}` no longer accepts {before.type}"
    yield from (f"`{one.name}` is new and required" for one in remaining.values() if one.required)


def _compare_outputs(old: Iterable[Parameter], new: Iterable[Parameter]) -> Iterator[str]:
    by_name = {one.name: one for one in new}
    for before in old:
        after = by_name.get(before.name)
        if after is None:
            yield f"`{before.name}` is gone"
        elif before.required and not after.required:
            yield f"`{before.name}` has become optional"
        elif "null" in _members(after.type) and not _accepts(before.type, "null"):
            yield f"`{before.name}` has become nullable"
        elif not (_accepts(after.type, before.type) or _accepts(before.type, after.type)):
            yield f"`{before.name}` is no longer {before.type}"


def _fields(declaration: str) -> list[Parameter]:
    """An alias counts as a type with one field."""
    body = declaration.partition(" ")[2]
    if body.startswith("= "):
        return [Parameter("its definition", body.removeprefix("= "), required=True)]
    return [Parameter.parse(field) for field in _split(body[1:-1].strip(), "; ")]


def _accepts(wide: str, narrow: str) -> bool:
    return all(any(_accepts_member(one, member) for one in _members(wide)) for member in _members(narrow))


def _accepts_member(wide: str, narrow: str) -> bool:
    if wide in (narrow, "unknown", "Any") or (wide in ("string", "str") and narrow[0] in "\"'"):
        return True
    for container in CONTAINERS:
        if (outer := re.fullmatch(container, wide)) and (inner := re.fullmatch(container, narrow)):
            return _accepts(outer[1], inner[1])
    return (narrow.removeprefix("c."), wide.removeprefix("c.")) in EXTENDED_OPTIONS


def _members(type_: str) -> list[str]:
    parts = _split(type_, " | ")
    return [member for part in parts for member in (_split(part[8:-1], ", ") if part.startswith("Literal[") else [part])]


def _split(text: str, separator: str) -> list[str]:
    """Splits outside of brackets and quotes."""
    parts, depth = [""], 0
    for token in re.findall(rf"\"[^\"]*\"|'[^']*'|{re.escape(separator)}|.", text):
        depth += (token in tuple("([{<")) - (token in tuple(")]}>"))
        if token == separator and depth == 0:
            parts.append("")
        else:
            parts[-1] += token
    return [part for part in parts if part]


CONTAINERS = (r"\(?(.*?)\)?\[\]", r"{ \[key: string\]: (.*) }", r"(?:list\[|dict\[str, |Unpack\[)(.*)\]")
EXTENDED_OPTIONS = {
    ("CallOptions", "ReadOptions"),
    ("CallOptions", "WriteOptions"),
    ("CallOptions", "ConditionalOptions"),
    ("WriteOptions", "ConditionalOptions"),
}
