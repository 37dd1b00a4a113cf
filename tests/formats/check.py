#!/usr/bin/env python3
"""Opens what a release stored with another program, and compares all that the release answered then.

usage: check.py [--clock-of-then] PROGRAM [PART ...]

Each numbered directory holds what a release left on disk and what it told of it: `facts`, by name. What is new beside a
recorded value is fine. Any other difference fails, except those in its corrected.toml, where the release was wrong. A fact
whose time has run out, such as that of an access token, is not compared; with --clock-of-then the nodes have the time of
the recording, so that none has. That needs Debian's faketime and a program that is linked dynamically.

PART is `node` (the data folder), `backup` (a new cluster from its backup), `target` (one from its continuous backup),
`accounts` (the backups of single accounts, restored into a new cluster) or `rewind` (the same, restored into the node); by
default all that were recorded. Standard library only.
"""

import argparse
import calendar
import contextlib
import json
import lzma
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import tomllib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import deliveries
from agency import use_agency
from bank import use_bank, wait_for_reviews
from company import use_company
from credentials import Outcomes, Site, use
from nodes import HOST, PATIENCE, Clock, Failure, Node, call, free_port
from organization import use_cluster, use_senders
from partners import PARTNER_HOST
from peers import BASE, Mailbox, Receiver

STORED = sorted(facts.parent for facts in pathlib.Path(__file__).resolve().parent.glob("*/facts.json.xz"))
PARTS = ["node", "backup", "target", "accounts", "rewind"]
# With --clock-of-then, the nodes start so many seconds after the recording.
LATER = 300
# Recorded with 300 days, but 0.5.0 too keeps the offboarding of a deleted user for only 90.
CORRECTED_LIFETIMES = {"/v1/accounts/784517278992/users/39e9b83f-e169-434e-b7f4-a02735a08bbc/offboarding": 89 * 86_400}
# The partners have fixed ports, and a node calls them by itself. Beside another check, it would reach that one's servers.
PARTNERS_IN_USE = threading.Lock()

Facts = dict[str, Any]

MOMENT = re.compile(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z?$")
# Moments that move on as the data are used.
MOVING = {"at", "used_at", "last_login", "lastLogin", "last_sign_in_at", "last_used_at", "timestamp", "opened_at"}
# A restore cancels requests and reviews.
MOVING |= {"canceled_at", "closed_at"}
# Those that say when an item of a list was made.
MADE = {"at", "opened_at", "timestamp"}
# What an answer to a write draws anew, or writes for people.
DRAWN = {"access_token", "refresh_token", "session", "session_expires_at", "jti", "revision", "rotate_key", "message"}
DIGEST = "digest of the state before anything is written"


def seconds(text: str) -> int:
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S"))


def is_after(value: Any, filled: float) -> bool:
    return isinstance(value, str) and MOMENT.match(value) is not None and seconds(value) > filled


def steady(value: Any, filled: float, dropped: set[str]) -> Any:
    """An answer without what was written after the nodes were filled, and without what is drawn anew."""
    if isinstance(value, dict):
        kept = {key: inner for key, inner in value.items() if key not in dropped}
        return {
            key: "<later>" if key in MOVING and is_after(inner, filled) else steady(inner, filled, dropped)
            for key, inner in kept.items()
        }
    if isinstance(value, list):
        later = [isinstance(item, dict) and any(is_after(item.get(key), filled) for key in MADE) for item in value]
        return [steady(item, filled, dropped) for item, is_later in zip(value, later, strict=True) if not is_later]
    return value


def answer(port: int, question: dict[str, Any], token: str | None, filled: float, is_write: bool) -> Facts:
    """What a node answers to one question; of a list, all pages."""
    path, items, retries = question["path"], [], 3
    while True:
        reply = call(port, question["method"], path, question.get("body"), token, question.get("headers"))
        # Nodes hash passwords at a low priority, so on a busy machine an expensive hash can time out.
        if reply.status == 503 and (retries := retries - 1):
            continue
        if reply.status >= 400 or reply.status == 0:
            return {"status": reply.status, "code": reply.code()}
        data = reply.data
        if question["method"] != "GET" or not isinstance(data, dict) or "items" not in data:
            break
        items += data["items"]
        if not data.get("next"):
            data = {"items": items}
            break
        path = f"{question['path']}{'&' if '?' in question['path'] else '?'}cursor={data['next']}"
    if only := question.get("only"):
        ((key, value),) = only.items()
        data = [item for item in data["keys"] if item.get(key) == value]
    dropped = set(question.get("drop", [])) | (DRAWN if is_write else {"message"})
    fact = {"status": reply.status, "body": steady(data, filled, dropped)}
    if not is_write and "etag" in reply.headers:
        fact["etag"] = reply.headers["etag"]
    return fact


def answers(node: Node, told: dict[str, Any]) -> Facts:
    """Everybody signs in, then every question is asked. None where time has run out for one."""
    filled, found, tokens = told["filled"], Facts(), {}
    for name, login in told["creds"].items():
        reply = call(node.port, "POST", login["path"], login["body"])
        found[f"{name} signs in"] = {"status": reply.status, "code": reply.code()}
        tokens[name] = reply.data.get("access_token") if isinstance(reply.data, dict) else None
    for kind in ["reads", "acts"]:
        for question in told[kind]:
            token = question.get("key") or tokens.get(question.get("by"))
            until = CORRECTED_LIFETIMES.get(question["name"], question.get("until"))
            is_over = until and node.clock.now() > filled + until
            name = question["name"]
            while name in found:
                name += " (2)"
            found[name] = None if is_over else answer(node.port, question, token, filled, kind == "acts")
    return found


def trails(node: Node, told: dict[str, Any]) -> Facts:
    """Whether each audit log verifies, from its first record on."""
    found = Facts()
    for name, head in told["heads"].items():
        account, trail = name.split()
        title = f"audit trail {name} is whole and holds record {head['sequence']}"
        # From 0.3.0 on, accounts too keep their records for only 400 days.
        if (account == "cluster" or "issued" in told) and node.clock.now() > told["filled"] + 390 * 86400:
            found[title] = None
            continue
        of = [] if account == "cluster" else ["--account", account]
        file = node.folder / "trail"
        node.run("audit", "export", "--trail", trail, *of, "--out", file)
        known = ["--head", head["hash"]] if head["sequence"] else []
        done = subprocess.run([node.program, "audit", "verify", file, *known], capture_output=True, text=True)
        found[title] = done.returncode == 0 or done.stderr.strip()
        file.unlink()
    return found


def operators_answers(node: Node, told: dict[str, Any]) -> Facts:
    """What only the commands of operators tell."""
    found, members = trails(node, told), node.ask("members")
    found["members"] = [
        {key: member[key] for key in ["node", "is_voter", "peer_addr"]} for member in members["members"]
    ]
    found["cluster"] = members["cluster"]
    found["certificates"] = node.ask("certs", "list")["certificates"]
    shown = ["id", "role", "replaces", "used_by", "created_at", "expires_at"]
    found["join tokens"] = [{key: token[key] for key in shown} for token in node.ask("token", "list")["tokens"]]
    found["disk keys"] = [[key["id"], key["role"], key["secrets"]] for key in node.ask("keys", "status")["keys"]]
    return found


def uses(node: Node, told: dict[str, Any], mailbox: Mailbox, is_whole: bool) -> Facts:
    """What comes of the stored credentials and links. A node that `is_whole` must accept them, and owes deliveries."""
    outcomes = Outcomes(node.clock.now() - told["filled"])
    site = Site([node.port], node.clock, mailbox, told["issued"]["account"])
    with Receiver(node.folder / "receiver.pem") as receiver:
        if is_whole:
            deliveries.redirect(site, told["issued"], receiver)
        use(site, told["issued"], outcomes)
        if is_whole:
            # After a start, the node retries at once what has failed before.
            node.stop()
            node.start()
            node.wait_until_ready()
            deliveries.receive(told["issued"], receiver, outcomes)
    if is_whole and outcomes.unexpected:
        raise Failure("\n".join(outcomes.unexpected))
    return outcomes.facts


def restore_target(node: Node, earlier: int) -> Facts:
    """Replays the release's log against its digests, plans a restore to an earlier revision, and restores the newest."""
    target = node.folder / "target"
    node.run("backup", "verify", target)

    points = {
        "earlier point of the target": node.ask("backup", "restore", target, "--to", str(earlier), "--dry-run"),
        "newest point of the target": node.ask("backup", "restore", target, "--keep-api-keys"),
    }
    shown = ["backup_revision", "backup_at", "loss"]
    return {name: {key: point[key] for key in shown} for name, point in points.items()}


def facts_of(part: str, program: pathlib.Path, clock: Clock, folder: pathlib.Path) -> Facts:
    """Starts a node on what was stored, or on its backups, and asks it everything."""
    told = json.loads((folder / "questions.json").read_text())
    ((name, stored),) = json.loads((folder / "nodes.json").read_text()).items()
    ldap_port = free_port()
    settings = stored["settings"] | PATIENCE | {"outbound_allow": [HOST]}
    if "company" in told:
        settings |= {"outbound_allow": [HOST, PARTNER_HOST], "ldap_listen": f"{HOST}:{ldap_port}"}
    outcomes = Outcomes(clock.now() - told["filled"])
    node = Node(program, clock, folder, name, f"{HOST}:{stored['peer']}", settings)
    node.variables["SSL_CERT_FILE"] = str(folder / "receiver.pem")
    found, backup = Facts(), folder / "all.backup"
    if part in ["backup", "target", "accounts"]:
        shutil.rmtree(folder / name)
        (folder / f"{name}.member").unlink(missing_ok=True)
    if part == "backup":
        whole = node.ask("backup", "verify", backup)
        shown = ["cluster", "revision", "at", "rows", "accounts", "unknown_rows", "account"]
        found["backup"] = {key: whole[key] for key in shown}
        node.run("backup", "restore", backup, "--keep-api-keys")
    if part == "target":
        found |= restore_target(node, told["earlier point"])
    with Mailbox() as mailbox, node:
        if part == "node":
            now = node.ask("members")
            found[DIGEST] = {"revision": now["revision"], "digest": now["digest"]}
            found |= operators_answers(node, told)
        if "cluster" in told:
            use_cluster(node, told["cluster"], outcomes)
        if part == "accounts":
            node.run("openid", "base", BASE)
        for account in told["accounts"] if part in ["accounts", "rewind"] else []:
            node.run("backup", "restore", folder / f"{account}.backup", "--account", account)
        if "bank" in told:
            wait_for_reviews(node)
        found |= answers(node, told)
        if "issued" in told:
            found |= trails(node, told)
            if "cluster" in told:
                use_senders(node, told["cluster"], outcomes)
            node.run("mail", "set", mailbox.url, "--from", "login@example.com")
            found |= uses(node, told, mailbox, part == "node")
        if "company" in told:
            use_company(node, mailbox, ldap_port, told["company"], outcomes)
        if "agency" in told:
            use_agency(node, mailbox, ldap_port, told["agency"], outcomes)
        if "bank" in told:
            use_bank(node, mailbox, ldap_port, told["bank"], outcomes)
    if part == "node" and outcomes.unexpected:
        raise Failure("\n".join(outcomes.unexpected))
    found |= outcomes.facts
    if part == "node":
        # From what this program has written itself.
        with node:
            root = next(iter(told["creds"].values()))
            again = call(node.port, "POST", root["path"], root["body"])
            found["after another restart the root user signs in"] = again.status
        return found
    for fact in found.values():
        if isinstance(fact, dict):
            fact.pop("etag", None)
    # The new cluster has a name and secrets of its own.
    own = re.compile(r"urn:conclave:[0-9a-f-]{36}|fpr_[0-9a-f]{32}")
    return dict(json.loads(own.sub("<of the cluster>", json.dumps(found))))


def differences(want: Any, got: Any, now: float, at: str = "") -> Iterator[str]:
    """What is missing, or other than it was."""
    if isinstance(want, dict) and isinstance(got, dict):
        for key, value in want.items():
            if key in got:
                yield from differences(value, got[key], now, f"{at}.{key}")
            else:
                yield f"{at}.{key} is missing, was {short(value)}"
    elif at.endswith(".placeholders") and isinstance(got, list):
        # They are the binary's and not stored, so a release may add some.
        yield from (f"{at} lacks {name}" for name in want if name not in got)
    elif isinstance(want, list) and isinstance(got, list):
        # A session that has ended by itself is not listed.
        want, got = ([item for item in items if not has_ended(item, now)] for items in (want, got))
        if len(want) == len(got):
            for number, (one, other) in enumerate(zip(want, got, strict=True)):
                yield from differences(one, other, now, f"{at}[{number}]")
        else:
            gone, new = ([item for item in these if item not in those] for these, those in [(want, got), (got, want)])
            yield f"{at} has {len(got)} items, had {len(want)}; gone: {short(gone)}; new: {short(new)}"
    elif want != got or type(want) is not type(got):
        yield f"{at} is {short(got)}, was {short(want)}"


def has_ended(item: Any, now: float) -> bool:
    return isinstance(item, dict) and "opened_at" in item and seconds(item["expires_at"]) <= now


def short(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) < 200 else text[:200] + "…"


def compare(
    part: str, want: Facts, got: Facts, now: float, corrected: dict[re.Pattern[str], str]
) -> tuple[int, int, int]:
    """How many facts hold, how many do not, and for how many time has run out."""
    good = bad = over = 0
    for name, fact in want.items():
        found = got.get(name, "no answer")
        # The first start may write, for example a new feature level. Fewer revisions than there were are a loss.
        has_moved_on = name == DIGEST and found["revision"] > fact["revision"]
        if fact is None or found is None or has_moved_on:
            over += 1
            continue
        lines = [f"{part}: {name}: {difference}" for difference in differences(fact, found, now)]
        wrong = [line for line in lines if not any(pattern.search(line) for pattern in corrected)]
        for line in wrong:
            print(f"FAIL {line}")
        good, bad = good + (not wrong), bad + bool(wrong)
    return good, bad, over


def open_part(stored: pathlib.Path, part: str, program: pathlib.Path, clock: Clock) -> Facts | Failure:
    """The facts of a fresh copy, or why there are none."""
    with tempfile.TemporaryDirectory(prefix="conclave-format-") as folder:
        subprocess.run(["tar", "-xJf", stored / "node.tar.xz", "-C", folder, "--strip-components=1"], check=True)
        has_partners = "company" in json.loads(pathlib.Path(folder, "questions.json").read_text())
        try:
            with PARTNERS_IN_USE if has_partners else contextlib.nullcontext():
                return facts_of(part, program, clock, pathlib.Path(folder))
        except Failure as failure:
            logs = "".join(log.read_text(errors="replace") for log in pathlib.Path(folder).glob("*.log"))
            return Failure("\n".join([str(failure), *logs.splitlines()[-8:]]))


def check(stored: pathlib.Path, part: str, program: pathlib.Path, is_then: bool) -> tuple[int, int, int]:
    """As `compare`, for one part of what one release stored."""
    recorded = json.loads(lzma.decompress((stored / "facts.json.xz").read_bytes()))
    if part not in recorded:
        return 0, 0, 0
    listed = tomllib.loads("".join(file.read_text() for file in stored.glob("corrected.toml")))
    clock = Clock(recorded["filled"] + LATER if is_then else None)
    found, title = open_part(stored, part, program, clock), f"{stored.name}/{part}"
    if isinstance(found, Failure):
        print(f"FAIL {title}: {found}")
        return 0, len(recorded[part]), 0
    return compare(title, recorded[part], found, clock.now(), {re.compile(line): why for line, why in listed.items()})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clock-of-then", action="store_true")
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("part", nargs="*", choices=[*PARTS, []])
    options = parser.parse_args()
    jobs = [(stored, part) for stored in STORED for part in options.part or PARTS]
    # With more at once, the expensive password hashes of format 1 time out on a busy machine.
    with ThreadPoolExecutor(3) as pool:
        counts = pool.map(lambda job: check(job[0], job[1], options.program.resolve(), options.clock_of_then), jobs)
    good, bad, over = map(sum, zip(*counts, strict=True))
    print(f"formats: {good} passed, {bad} failed, {over} skipped" + " because their time has run out" * bool(over))
    return 1 if bad or not good else 0


if __name__ == "__main__":
    sys.exit(main())
