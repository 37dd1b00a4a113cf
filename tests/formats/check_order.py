#!/usr/bin/env python3
"""Compares in which order two programs check a request.

usage: check_order.py RELEASE PROGRAM

Each operation of /v1 gets requests that are wrong in two ways. They are recorded on RELEASE, and PROGRAM must respond
with the same status and `code`. Standard library only.
"""

import argparse
import base64
import hmac
import itertools
import pathlib
import sys
from collections.abc import Iterator

import agency_samples
import bank_samples
import company_samples
import samples
from nodes import call
from record import UNKNOWN, Recorder, operations
from replay import VARIABLE, Player, Step, new_node

BAD_HEADERS = [
    ("if-match", "x"),
    ("if-match", '"1"'),
    ("idempotency-key", "a b"),
    ("conclave-consistency", "soon"),
]
# The part of a request that is wrong, and what it is instead.
Fault = tuple[str, str]


def list_faults(good: Step, parameters: list[str]) -> Iterator[Fault]:
    if "token" in good:
        yield from [("token", "x"), ("token", "<<stranger>>")]
    for name in VARIABLE.findall(good["path"].partition("?")[0]):
        yield f"<<{name}>>", UNKNOWN
        if name != "account":
            yield f"<<{name}>>", "nobody"
    if parameters:
        yield from [("query", "unknown=1"), ("query", "limit=0" if "limit" in parameters else f"{parameters[0]}=%01")]
    if "body" in good:
        yield "body", ""
        yield from (("body", name) for name, value in good["body"].items() if isinstance(value, str))
    yield from BAD_HEADERS


def add_fault(step: Step, fault: Fault) -> Step:
    match fault:
        case "token", token:
            return step | {"token": token}
        case "query", query:
            return step | {"path": f"{step['path'].partition('?')[0]}?{query}"}
        case "body", "":
            return step | {"raw": "{"}
        case "body", member:
            return step | {"body": step["body"] | {member: "\x01"}}
        case variable, value if variable.startswith("<<"):
            return step | {"path": step["path"].replace(variable, value)}
        case _:
            return step | {"headers": step.get("headers", {}) | dict([fault])}


def save_operator_token(player: Player) -> None:
    key = base64.b64decode((player.node.folder / "node.kek").read_text())
    token = hmac.digest(key, b"conclave operator token 1", "sha256")
    player.saved["operator"] = base64.urlsafe_b64encode(token).decode().rstrip("=")


def record_requests(player: Player) -> list[Step]:
    recorder = Recorder(player, set())
    first = samples.FIRST + samples.FIRST_WITH_OPENID + company_samples.FIRST + agency_samples.FIRST
    for fixture in first + bank_samples.FIRST:
        recorder.create(fixture)

    listed = [each for each in operations(call(player.node.port, "GET", "/openapi.json").data) if " /v1/" in each[0]]
    # An operator's request may change the whole cluster, so these come last.
    for name, sample, _, parameters in sorted(listed, key=lambda each: " /v1/cluster" in each[0]):
        good = sample | {"token": "<<operator>>"} if " /v1/cluster" in name else sample
        if name == "PUT /v1/cluster/mail":
            # If the node accepts the settings, it connects to this server.
            good["body"]["url"] = "<<smtp>>"

        for first, second in itertools.combinations(list_faults(good, parameters), 2):
            # A route may ignore headers, so two of them alone may be no fault at all.
            if first[0] != second[0] and first not in BAD_HEADERS:
                recorder.record(f"{name}, {first} and {second}", add_fault(add_fault(good, first), second))
    return recorder.steps


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("release", type=pathlib.Path)
    parser.add_argument("program", type=pathlib.Path)
    options = parser.parse_args()

    with new_node(options.release.resolve()) as player:
        save_operator_token(player)
        steps = record_requests(player)

    failures = 0
    with new_node(options.program.resolve()) as player:
        save_operator_token(player)
        for step in steps:
            was = step["response"]
            if (now := player.play(step)) and (now["status"], now["code"]) != (was["status"], was["code"]):
                print(f"FAIL {step['name']}: is {now['status']} {now['code']}, was {was['status']} {was['code']}")
                failures += 1

    print(f"order of checks: {len(steps)} steps, {failures} failures")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
