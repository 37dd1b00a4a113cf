#!/usr/bin/env python3
"""The signatures and types that the SDKs have been released with.

Each line of the files in released/ is a declaration, after the first release that had it. Only `record` writes them.
"""

import argparse
import functools
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import signatures
from signatures import Signature

Record = Mapping[str, list[tuple[str, str]]]
"""By kind of declaration: each release and declaration."""

DIRECTORY = Path(__file__).resolve().parent / "released"
SOURCES = {
    "typescript": ("src/sdk/typescript/src/generated/operations.ts", signatures.read_typescript_methods),
    "python": ("src/sdk/python/conclave_iam/_client.py", signatures.read_python_methods),
    "types": ("src/sdk/typescript/src/generated/types.ts", signatures.read_types),
}
VERSION_FILE = "src/sdk/python/conclave_iam/_version.py"


@functools.cache
def load() -> Record:
    lines = {kind: (DIRECTORY / f"{kind}.txt").read_text("utf-8").splitlines() for kind in SOURCES}
    return {kind: [(line.partition(" ")[0], line.partition(" ")[2]) for line in lines[kind]] for kind in SOURCES}


def list_typescript_orders(method: str) -> list[list[str]]:
    """Returns each released order of a method's parameters."""
    lines = (line for _, line in load()["typescript"] if line.startswith(f"{method}("))
    return [Signature.parse(line).positions for line in lines]


def read_declarations(files: Mapping[str, str]) -> dict[str, list[str]]:
    return {kind: read(files[path]) for kind, (path, read) in SOURCES.items()}


def find_breaks(record: Record, files: Mapping[str, str]) -> Iterator[str]:
    """Says how the generated `files` break programs of each release."""
    current = read_declarations(files)
    methods = {language: [Signature.parse(line) for line in current[language]] for language in ("typescript", "python")}
    for language, declared in methods.items():
        for version, line in record[language]:
            yield from (f"{version}, {language}: {problem}" for problem in signatures.find_method_breaks(line, declared))

    types = {line.partition(" ")[0]: line for line in current["types"]}
    released = [Signature.parse(line) for _, line in record["typescript"]]
    sent = signatures.find_reachable_types((one.type for method in released for one in method.parameters), types)
    received = signatures.find_reachable_types((method.result for method in released), types)
    for version, line in record["types"]:
        name = line.partition(" ")[0]
        # No method names the types of events.
        problems = signatures.find_type_breaks(line, types, is_sent=name in sent, is_received=name in received or name not in sent)
        yield from (f"{version}, types: {problem}" for problem in problems)


def record_commit(commit: str, *, is_check: bool) -> None:
    """Adds what is new in the generated files of a release's commit."""

    def show(path: str) -> str:
        return subprocess.check_output(["git", "show", f"{commit}:{path}"], cwd=DIRECTORY, encoding="utf-8")

    version = show(VERSION_FILE).split('"')[1]
    for kind, declarations in read_declarations({path: show(path) for path, _ in SOURCES.values()}).items():
        known = {line for _, line in load()[kind]}
        missing = sorted(set(declarations) - known)
        if is_check and missing:
            sys.exit(f"The signatures of {version} are not recorded. Run `scripts/sdk/released.py record {commit}`.")
        with (DIRECTORY / f"{kind}.txt").open("a", encoding="utf-8") as file:
            file.writelines(f"{version} {line}\n" for line in missing)


def emit_typescript_calls(methods: Iterable[Signature]) -> Iterator[str]:
    yield 'import type * as c from "conclave-iam";'
    yield 'import type { Client, EventOptions, EventStream, RecordStream, types as t } from "conclave-iam";'
    yield "declare const sdk: Client;"
    for number, method in enumerate(methods):
        declared = ", ".join(f"{one.name}: {one.type}" for one in method.parameters)
        required = sum(one.required for one in method.parameters)
        calls = (f"sdk.{method.name}({', '.join(method.positions[:count])})" for count in range(required, len(method.positions) + 1))
        yield f"export const call{number} = ({declared}): {method.result}[] => [{', '.join(calls)}];"


def emit_python_calls(methods: Iterable[Signature]) -> Iterator[str]:
    yield "from collections.abc import AsyncGenerator, AsyncIterator, Generator, Iterator"
    yield "from typing import Any, Literal, Unpack"
    yield "from conclave_iam import AsyncClient, Client, Event, types"
    yield "from conclave_iam._call import CallOptions, ConditionalOptions, ReadOptions, Upload, WriteOptions"
    for number, method in enumerate(methods):
        declared = ", ".join(f"{one.name}: {one.type}" for one in method.parameters)
        by_name = {one: one.name if one.name.startswith("**") else f"{one.name}={one.name}" for one in method.parameters}
        shortest = ", ".join(by_name[one] for one in method.parameters if one.required)
        longest = ", ".join(by_name[one] if one.keyword_only else one.name for one in method.parameters)

        async_result = re.sub(r"^(Iterator\[.*|Generator\[.*(?=, None\]))(?:, None(?=\]))?", r"Async\1", method.result)
        wait = "await " if async_result == method.result else ""
        for define, client, result, prefix in (("def", "Client", method.result, ""), ("async def", "AsyncClient", async_result, wait)):
            yield f"{define} call_{client}_{number}(sdk: {client}, is_short: bool, {declared}) -> {result}:"
            yield f"    if is_short: return {prefix}sdk.{method.name}({shortest})"
            yield f"    return {prefix}sdk.{method.name}({longest})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    record = commands.add_parser("record", help="add the signatures of a release")
    record.add_argument("commit")
    record.add_argument("--check", action="store_true", help="write nothing, and fail if one is missing")
    calls = commands.add_parser("calls", help="print a program that calls each released method, for the type checker")
    calls.add_argument("language", choices=["typescript", "python"])
    arguments = parser.parse_args()

    if arguments.command == "record":
        record_commit(arguments.commit, is_check=arguments.check)
    else:
        emit = emit_typescript_calls if arguments.language == "typescript" else emit_python_calls
        print(*emit(Signature.parse(line) for _, line in load()[arguments.language]), sep="\n")


if __name__ == "__main__":
    main()
