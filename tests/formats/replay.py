#!/usr/bin/env python3
"""Replays the recorded requests of each release against a program, and compares status, `code` and fields.

usage: replay.py PROGRAM

New fields are fine. Any other difference fails, unless exceptions.toml lists it. Each exception must be needed, and
docs/operate/upgrades.md must name it. record.py records the requests. Standard library only.
"""

import argparse
import json
import lzma
import pathlib
import re
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from typing import Any
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

from credentials import DAY, FORM, PASSWORD
from ldap_peers import Directory
from nodes import (
    CHEAP_HASHES,
    HOST,
    PATIENCE,
    Clock,
    Failure,
    Node,
    Reply,
    call,
    free_port,
)
from partners import ENTRIES, PROVIDER_KEY
from peers import Mailbox, Receiver, claims_of, totp, wait_for
from saml_peers import (
    create_message,
    create_response,
    deflate_message,
    encode_base64,
    format_time,
    read_request_id,
)
from scim_peers import ScimServer

HERE = pathlib.Path(__file__).resolve().parent
PAGE = HERE.parents[1] / "docs/operate/upgrades.md"
SETTINGS = {"bootstrap_admin_username": "admin", "bootstrap_admin_password": f"{PASSWORD}!", **CHEAP_HASHES}
# The mocks of SMS, LDAP and SCIM have this name. The IP address stays forbidden, so nothing is sent there.
SETTINGS["outbound_allow"] = ["localhost"]
SETTINGS |= PATIENCE
SAML_APPLICATION = "https://crm.example.com/saml"
SAML_PROVIDER = "https://idp.example.com/saml"
WORKLOAD = {"iss": "https://ci.example.com", "aud": "conclave", "sub": "job"}
# In a request, `<<name>>` stands for a value that an earlier step has saved.
VARIABLE = re.compile(r"<<(\w+)>>")
HEADERS = ["etag", "location", "www-authenticate", "conclave-revision", "set-cookie"]
HEADERS += ["remote-user", "remote-id", "remote-email", "remote-name", "remote-groups"]

# A request (`method`, `path`, `token`, `headers`, and `body`, `form` or `raw`), a `command` of the CLI, an `email` to
# wait for, the last `sms`, the `totp` of a secret, or the `assertion` that answers a SAML request.
# `save` has the values that it yields; `values` the fields whose value counts too. A request is repeated `while` a
# field has a certain value.
Step = dict[str, Any]
Response = dict[str, Any]


class Player:
    """Runs steps against a node, and keeps the values that they save."""

    def __init__(self, node: Node, mailbox: Mailbox, gateway: Receiver, directory: Directory, scim: ScimServer) -> None:
        self.node, self.mailbox = node, mailbox
        self.gateway = gateway
        self.saved = {"smtp": mailbox.url, "own_port": str(mailbox.server_address[1])}
        self.saved["tomorrow"] = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + DAY))
        self.saved["gateway"] = gateway.url.replace(HOST, "localhost")
        self.saved["ldap"] = directory.url.replace(HOST, "localhost")
        self.saved["scim_application"] = scim.url.replace(HOST, "localhost")
        self.saved["workload_token"] = PROVIDER_KEY.jwt(WORKLOAD | {"exp": int(time.time()) + DAY // 2})

        for kind, content in [("AuthnRequest", ""), ("LogoutRequest", "<saml:NameID>nobody</saml:NameID>")]:
            message = create_message(kind, SAML_APPLICATION, format_time(time.time()), content)
            self.saved[kind] = encode_base64(message)
            self.saved[f"{kind}_in_url"] = quote(deflate_message(message), safe="")

    def play(self, step: Step) -> Response | None:
        """The response, if the step is a request."""
        step = json.loads(VARIABLE.sub(lambda name: self.saved.get(name[1], "unsaved"), json.dumps(step)))
        if "command" in step:
            self.node.run(*step["command"])
        elif "email" in step:
            self.saved |= {name: self.mailbox.take(step["email"], pattern) for name, pattern in step["save"].items()}
        elif "totp" in step:
            now = self.node.clock.now()
            self.saved |= {name: totp(step["totp"], now + ahead) for name, ahead in step["save"].items()}
        elif "sms" in step:
            text = json.loads(self.gateway.received[-1][2])["text"] if self.gateway.received else ""
            self.saved |= {name: extract_part(text, pattern) for name, pattern in step["save"].items()}
        elif "assertion" in step:
            self.saved |= {name: self.answer_request(step, email) for name, email in step["save"].items()}
        else:
            return wait_for(f"end of {step['path']}", lambda: self.request(step))
        return None

    def answer_request(self, step: Step, email: str) -> str:
        """The SAML response that signs this person in."""
        if "SAMLRequest=" not in step["assertion"]:
            return "unsaved"

        node = {"entity_id": step["for"], "acs_url": f"{step['for']}/acs"}
        return create_response(
            PROVIDER_KEY, SAML_PROVIDER, node, read_request_id(step["assertion"]), email, time.time()
        )

    def request(self, step: Step) -> Response | None:
        """None if the request must be repeated."""
        body, headers = step.get("body"), step.get("headers", {})
        if "form" in step:
            body, headers = urlencode(step["form"]).encode(), FORM | headers
        if "raw" in step:
            body = step["raw"].encode()
        reply = call(self.node.port, step["method"], step["path"], body, step.get("token"), headers)
        redirect = dict(parse_qsl(urlsplit(reply.headers.get("location", "")).query))
        cookie = "; ".join(each.split(";")[0] for each in reply.cookies)
        leaves = dict(walk(reply.data)) | dict(walk(redirect, "redirect"))
        if any(leaves.get(at) == value for at, value in step.get("while", {}).items()):
            return None
        # Emails are sent in the background, and a queued one lacks the fields of its result.
        if urlsplit(step["path"]).path.endswith("/mail") and (".items[].state", "queued") in walk(reply.data):
            return None

        sources = leaves | {"cookie": cookie, "location": reply.headers.get("location", "unsaved")}
        for name, source in step.get("save", {}).items():
            # A pattern may follow the field, to save only a part of it.
            field, _, pattern = source.partition(" ")
            self.saved[name] = extract_part(str(sources.get(field, "unsaved")), pattern or "(?s)(.*)")

        code = reply.code() or redirect.get("error")
        found = fields(reply, redirect) | {f"{at} = {leaves.get(at)}" for at in step.get("values", [])}
        # Some APIs have a sentence where others have a code.
        return {"status": reply.status, "code": code if " " not in str(code) else None, "fields": sorted(found)}


def extract_part(text: str, pattern: str) -> str:
    found = re.search(pattern, text)
    return found[1] if found else "unsaved"


def walk(value: Any, at: str = "") -> Iterator[tuple[str, Any]]:
    """Each value inside a JSON value, with its path. The items of a list have one path; a JWT has its claims inside."""
    yield at, value
    if isinstance(value, list):
        for item in value:
            yield from walk(item, f"{at}[]")
    elif isinstance(value, dict):
        for key, inner in value.items():
            yield from walk(inner, f"{at}.{key}")
    elif at.endswith(("access_token", "id_token")):
        for key, inner in claims_of(value).items():
            yield from walk(inner, f"{at}.{key}")


def fields(reply: Reply, redirect: dict[str, str]) -> set[str]:
    """Each field with its type, a boolean with its value; the media type, and the headers that programs read."""
    kinds = {str: "string", int: "number", float: "number", list: "list", dict: "object"}
    values = [*walk(reply.data), *walk(redirect, "redirect")]
    found = {f"{at}: {kinds.get(type(value)) or json.dumps(value)}" for at, value in values if "." in at}
    found |= {f"header {name}" for name in HEADERS if name in reply.headers}
    return found | {f"type {reply.headers.get('content-type', 'none').split(';')[0]}"}


@contextmanager
def new_node(program: pathlib.Path) -> Iterator[Player]:
    with (
        tempfile.TemporaryDirectory(prefix="conclave-replay-") as folder,
        Mailbox() as mailbox,
        Receiver(None) as gateway,
        Directory(HOST, 0, ENTRIES) as directory,
        ScimServer() as scim,
        Node(program, Clock(), pathlib.Path(folder), "node", f"{HOST}:{free_port()}", SETTINGS) as node,
    ):
        yield Player(node, mailbox, gateway, directory, scim)


def differences(was: Response, now: Response) -> list[str]:
    if (was["status"], was["code"]) != (now["status"], now["code"]):
        one, other = (f"{each['status']} {each['code'] or ''}".strip() for each in [now, was])
        return [f"is {one}, was {other}"]
    # New audit records push others off a page, so there only the type of a boolean counts.
    paged = re.compile(r"^(\.items\[\]\.success): (true|false)$")
    had, has = ({paged.sub(r"\1: boolean", field) for field in each["fields"]} for each in [was, now])
    return [f"lacks {field}" for field in sorted(had - has)]


def replay(file: pathlib.Path, program: pathlib.Path) -> tuple[int, list[str]]:
    """The number of requests, and one line for each difference."""
    recording = json.loads(lzma.decompress(file.read_bytes()))
    count, lines = 0, list[str]()
    try:
        with new_node(program) as player:
            for step in recording["steps"]:
                if response := player.play(step):
                    count += 1
                    found = differences(step["response"], response)
                    lines += [f"{recording['release']} {step['name']}: {line}" for line in found]
    except Failure as failure:
        lines.append(f"{recording['release']} stops after {count} requests: {failure}")
    return count, lines


def unexcused(lines: list[str]) -> Iterator[str]:
    """The differences that are no exception, and the faults of the list of exceptions."""
    exceptions = tomllib.loads((HERE / "exceptions.toml").read_text())["exception"]
    page, excused = " ".join(PAGE.read_text().split()), set[str]()
    for exception in exceptions:
        if exception["page"] not in page:
            yield f"{PAGE.name} does not say: {exception['page']}"
        for pattern in exception["lines"]:
            matches = {line for line in lines if re.search(pattern, line)}
            if not matches:
                yield f"exceptions.toml: no difference matches {pattern}"
            excused |= matches
    yield from (line for line in dict.fromkeys(lines) if line not in excused)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path)
    files = sorted(HERE.glob("*/requests.json.xz"))
    # A replay often waits for the disk or an email, so all run at once, however few the cores.
    with ProcessPoolExecutor(len(files) or 1) as pool:
        results = list(pool.map(replay, files, [parser.parse_args().program.resolve()] * len(files)))
    failures = list(unexcused([line for _, lines in results for line in lines]))
    for failure in failures:
        print(f"FAIL {failure}")
    print(f"replay: {sum(count for count, _ in results)} requests of {len(files)} releases, {len(failures)} failures")
    return 1 if failures or not files else 0


if __name__ == "__main__":
    sys.exit(main())
