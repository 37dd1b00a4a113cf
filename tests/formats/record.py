#!/usr/bin/env python3
"""Records requests with the responses of a release, for replay.py.

usage: record.py PROGRAM DIRECTORY

Each operation of the release's OpenAPI specification, and each endpoint in samples.py and the other files of
samples, gets a correct request and wrong ones: without a token, with unknown ids, and with each member and
parameter null, empty, missing or of another type.
The recording is replayed against the same program, and fields that differ between the runs are left out.

A request is also left out if an earlier release's recording has it with the same response: replay.py sends it anyway.
So a recording is complete only together with the earlier ones.
"""

import argparse
import itertools
import json
import lzma
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import agency_samples
import bank_samples
import company_samples
import samples
from nodes import Failure, call
from replay import HERE, VARIABLE, Player, Step, new_node

UNKNOWN = "00000000-0000-4000-8000-000000000000"
FIXTURES = samples.FIXTURES | company_samples.FIXTURES | agency_samples.FIXTURES | bank_samples.FIXTURES
LASTING = samples.LASTING | company_samples.LASTING | agency_samples.LASTING | bank_samples.LASTING
FRAGILE = samples.FRAGILE | company_samples.FRAGILE


class Recorder:
    """Plays and records steps. Before each, it creates the fixtures that the step names, unless they are unchanged."""

    def __init__(self, player: Player, skipped: set[str]) -> None:
        self.skipped = skipped
        self.player, self.steps, self.numbers = player, list[Step](), itertools.count(1)
        self.owners = {name: fixture for fixture, steps in FIXTURES.items() for name in saved_by(steps)}
        self.unchanged = set[str]()

    def needs(self, steps: list[Step]) -> list[str]:
        names = [name for name in VARIABLE.findall(json.dumps(steps)) if name not in saved_by(steps)]
        return [self.owners[name] for name in names if name in self.owners]

    def create(self, fixture: str) -> None:
        steps = FIXTURES[fixture]
        for other in self.needs(steps):
            self.create(other)
        if fixture in self.unchanged:
            return
        for step in self.numbered(steps):
            if self.play({"name": f"fixture {fixture}", **step}) >= 400 and not step.get("fails"):
                raise Failure(f"{fixture}: {self.steps[-1]}")
        self.unchanged.add(fixture)

    def discard(self, fixture: str) -> None:
        """The next step that needs it, or something made from it, gets a new one."""
        if fixture in self.unchanged and fixture not in LASTING:
            self.unchanged.remove(fixture)
            for other, steps in FIXTURES.items():
                if fixture in self.needs(steps):
                    self.discard(other)

    def discard_with_origins(self, fixture: str) -> None:
        """A request with a user's token or link changes the user."""
        self.discard(fixture)
        for origin in self.needs(FIXTURES[fixture]):
            self.discard_with_origins(origin)

    def numbered(self, steps: list[Step]) -> list[Step]:
        """`<<n>>` makes names unique."""
        return list(json.loads(json.dumps(steps).replace("<<n>>", f"{next(self.numbers):012}")))

    def play(self, step: Step) -> int:
        response = self.player.play(step)
        self.steps.append(step | {"response": response})
        return int(response["status"]) if response else 200

    def record(self, name: str, step: Step) -> int:
        if name in self.skipped:
            return 200

        fixtures = self.needs([step])
        for fixture in fixtures:
            self.create(fixture)
        status = self.play(self.numbered([step])[0] | {"name": name})
        # A failed sign-in counts towards a lockout.
        has_changed = (status < 400 or status == 401 and "token" not in step) and step["method"] != "GET"
        # A later release may accept what this one rejects, and then use the token up.
        has_changed |= step["path"].endswith(("/refresh", "/revoke"))
        for fixture in fixtures:
            if has_changed:
                self.discard_with_origins(fixture)
            elif fixture in FRAGILE:
                self.discard(fixture)
        return status


def saved_by(steps: list[Step]) -> list[str]:
    return [name for step in steps for name in step.get("save", {})]


def variations(good: Step, members: dict[str, Any], parameters: list[str]) -> Iterator[tuple[str, Step]]:
    """Requests that differ from the good one in one respect."""

    def without(key: str) -> Step:
        return {name: value for name, value in good.items() if name != key}

    if "token" in good:
        yield "no token", without("token")
        yield "no permission", good | {"token": "<<stranger>>"}
    for name in VARIABLE.findall(good["path"].partition("?")[0]):
        yield f"unknown {name}", good | {"path": good["path"].replace(f"<<{name}>>", UNKNOWN)}
    path, _, query = good["path"].partition("?")
    for name, value in itertools.product(parameters, ["x", ""]):
        others = [pair for pair in query.split("&") if pair and not pair.startswith(f"{name}=")]
        yield f"?{name}={value}", good | {"path": f"{path}?{'&'.join([*others, f'{name}={value}'])}"}
    for name in (form := good.get("form", {})):
        yield f"{name} missing", good | {"form": {key: form[key] for key in form if key != name}}
        yield f"{name} wrong", good | {"form": form | {name: "x"}}
    if "body" not in good:
        return
    body = good["body"]
    yield "no JSON", without("body") | {"raw": "{"}
    yield "unknown member", good | {"body": body | {"unknown": 1}}
    for name, schema in members.items():
        wrong = {"null": None, "of another type": [[0.5]]} | (
            {"empty": ""} if "string" in schema.get("type", "") else {}
        )
        for how, other in wrong.items():
            yield f"{name} {how}", good | {"body": body | {name: other}}
        if name in body:
            yield f"{name} missing", good | {"body": {key: body[key] for key in body if key != name}}


def operations(specification: dict[str, Any]) -> Iterator[tuple[str, Step, dict[str, Any], list[str]]]:
    """Name, good request, members of the body and query parameters of each operation."""
    listed = [
        (method.upper(), path, operation)
        for path, each in specification["paths"].items()
        for method, operation in each.items()
    ]
    written = company_samples.list_requests() | agency_samples.list_requests() | bank_samples.list_requests()
    # Reads come first, while each list still fits on one page.
    for method, path, operation in sorted(listed, key=lambda each: each[0] != "GET"):
        content = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
        schema = content.get("schema", {}).get("$ref", "").rpartition("/")[2]
        members = specification["components"]["schemas"].get(schema, {}).get("properties", {})
        parameters = [each["name"] for each in operation.get("parameters", []) if each.get("in") == "query"]
        schemes = [scheme for each in operation.get("security", []) for scheme in each]
        good = written.get(f"{method} {path}") or samples.request(method, path, schemes, content.get("example"))
        # The events have no end with other parameters; paths that begin with a small letter are aliases.
        is_plain = re.search("/events$|^/iam/v1/sign", path)
        yield f"{method} {path}", good, {} if is_plain else members, [] if is_plain else parameters


def record(player: Player, skipped: set[str]) -> list[Step]:
    recorder, specification = Recorder(player, skipped), call(player.node.port, "GET", "/openapi.json").data
    has_openid = "/v1/cluster/openid" in specification["paths"]
    has_scim = "/v1/accounts/{account}/directories" in specification["paths"]
    has_authzen = "/access/v1/evaluation" in specification["paths"]
    has_policies = "/v1/accounts/{account}/access-policies" in specification["paths"]
    first = samples.FIRST + samples.FIRST_WITH_OPENID * has_openid + company_samples.FIRST * has_scim
    for fixture in first + agency_samples.FIRST * has_authzen + bank_samples.FIRST * has_policies:
        recorder.create(fixture)

    endpoints = samples.openid() * has_openid + company_samples.list_endpoints() * has_scim
    endpoints += agency_samples.list_endpoints() * has_authzen + bank_samples.list_endpoints() * has_policies
    for name, good, members, parameters in [*operations(specification), *endpoints]:
        if "/v1/cluster/" in name:
            recorder.record(f"{name}, not by an operator", good)
            continue
        if recorder.record(name, good) >= 400 and not skipped:
            print(f"only rejected: {name}: {recorder.steps[-1]['response']['code']}")
        for how, step in variations(good, members, parameters):
            recorder.record(f"{name}, {how}", step)
    cases = samples.CASES | (company_samples.CASES if has_scim else {}) | (agency_samples.CASES if has_authzen else {})
    cases |= bank_samples.CASES if has_policies else {}
    for name, step in cases.items():
        recorder.record(f"{step['method']} {name}", step)
    return recorder.steps


def find_repeated(steps: list[Step], directory: pathlib.Path) -> set[str]:
    """The names of the steps that the recording of another release has too, with the same response."""

    def normalize_step(step: Step) -> str:
        # The numbers that make names unique depend on the position in the recording.
        return re.sub(r"\d{12}", "<<n>>", json.dumps(step, sort_keys=True))

    recorded = set[str]()
    for file in HERE.glob("*/requests.json.xz"):
        if file.parent != directory.resolve():
            recorded.update(map(normalize_step, json.loads(lzma.decompress(file.read_bytes()))["steps"]))

    return {step["name"] for step in steps} - {step["name"] for step in steps if normalize_step(step) not in recorded}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("directory", type=pathlib.Path)
    options = parser.parse_args()
    program = options.program.resolve()
    with new_node(program) as player:
        steps = record(player, set())
    if repeated := find_repeated(steps, options.directory):
        with new_node(program) as player:
            steps = record(player, repeated)
    with new_node(program) as player:
        for step in steps:
            if (again := player.play(step)) is None:
                continue
            first = step["response"]
            if (first["status"], first["code"]) != (again["status"], again["code"]):
                raise Failure(f"{step['name']} gets {first} or {again}")
            first["fields"] = [field for field in first["fields"] if field in again["fields"]]
    release = subprocess.run([program, "--version"], check=True, capture_output=True, text=True).stdout.split()[1]
    recording = json.dumps({"release": release, "steps": steps}, indent=0)
    (options.directory / "requests.json.xz").write_bytes(lzma.compress(recording.encode()))
    print(f"{release}: {len(steps)} steps")
    return 0


if __name__ == "__main__":
    sys.exit(main())
