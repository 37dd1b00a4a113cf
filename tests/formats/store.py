#!/usr/bin/env python3
"""Fills a node of a release through its public API, and stores it with that release's responses, for check.py.

usage: store.py PROGRAM DIRECTORY

Run it once for each release, with a new directory beside the others. Needs openssl and Debian's faketime, which
works only on a program that is linked dynamically.
"""

import argparse
import json
import lzma
import pathlib
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from typing import Any

import agency
import bank
import check
import company
from credentials import ALWAYS, CALLBACK, DAY, PASSWORD, Browser, Issued, Site, issue
from nodes import CHEAP_HASHES, HOST, Clock, Failure, Node, call, free_port, must
from organization import set_up_cluster
from partners import PARTNER_HOST, serve_partners
from peers import BASE, Mailbox, Receiver, claims_of, wait_for
from tenant import ROOT

# Where the SMTP server and the receivers listen now. check.py does not allow this address, and sets its own.
RECORDED_HOST = "127.0.0.2"
SETTINGS = {"snapshot_every": 100, "directory_key_lifetime": "3660d", **CHEAP_HASHES}


def add_history(node: Node) -> str:
    """Creates an account with audit records. They move to files when they are a day old."""
    root = {"email": "history@example.com", "password": PASSWORD}
    must(call(node.port, "POST", "/v1/accounts", root))
    signed = must(call(node.port, "POST", "/v1/sign-in", root))
    pair = [{"action": "create_role", "name": "passing"}, {"action": "delete_role", "role": "passing"}]
    path = f"/v1/accounts/{signed['account']}/transactions"
    # So many log entries that a snapshot is due in the midst of the later ones.
    for _ in range(25):
        must(call(node.port, "POST", path, {"actions": pair}, signed["access_token"]))
    return str(signed["account"])


def add_settings(site: Site, token: str, receiver: Receiver) -> Issued:
    """Groups, branding, an email template, and a webhook with events that wait."""
    group = must(site.api("POST", "/groups", {"name": "Engineering", "description": "Builds things"}, token))
    members = {"members": ["users/mia", "users/app", "service-accounts/robot"]}
    must(site.api("PUT", f"/groups/{group['id']}/members", members, token))
    must(site.api("PATCH", "/openid", {"language": "de", "brand": {"name": "Notes", "color": "#7a3e9d"}}, token))
    must(site.api("PUT", "/mail/texts/invitation/en", {"subject": "Join {{site}}", "text": "{{link}}"}, token))
    webhook = must(site.api("POST", "/webhooks", {"url": f"{receiver.url}/events", "types": ["role.*"]}, token))
    must(site.api("PATCH", f"/webhooks/{webhook['id']}", {"state": "paused"}, token))
    must(site.api("POST", "/roles", {"name": "announced"}, token))
    return {"group": group["id"], "webhook": webhook["id"], "webhook secret": webhook["secret"]}


def add_notices(site: Site, token: str, receiver: Receiver) -> Issued:
    """Two browsers use a client with back-channel logout. One signs out, and the receiver does not take the notice."""
    issued = Issued()
    for name in ["signed-in", "signed-out"]:
        client = {"id": name, "name": name, "type": "public", "redirect_uris": [CALLBACK]}
        must(site.api("POST", "/clients", client | {"backchannel_logout_uri": f"{receiver.url}/{name}"}, token))
        browser = Browser(site)
        id_token = must(site.redeem(browser.sign_in(name, "reader"), {"client_id": name}))["id_token"]
        issued[name] = {"cookies": browser.cookies, "id_token": id_token, "sid": claims_of(id_token)["sid"]}
    browser.open(f"logout?id_token_hint={id_token}")
    receiver.first("/signed-out")
    return issued


def reads(issued: Issued, history: str) -> list[dict[str, Any]]:
    """What check.py reads, each with the seconds for which the response stays the same."""
    lasting = ["", "/settings", "/openid", "/users", "/roles", "/roles/writer/members", "/service-accounts", "/groups"]
    lasting += [f"/groups/{issued['group']}/members", "/users/mia/groups", "/mail/texts/invitation/en", "/clients"]
    lasting += ["/clients/web/secrets", "/webhooks", "/users/app/factors", "/users/passkey/factors"]
    paths = dict.fromkeys(lasting, ALWAYS) | {"/users/mia/consents": 6 * DAY, "/users/mia/sessions": 3600}
    paths |= {"/users/app/devices": 29 * DAY, "/invitations": 6 * DAY, "/audit": 300 * DAY}
    found = [(f"/v1/accounts/{issued['account']}{path}", "root", until) for path, until in paths.items()]
    found.append((f"/v1/accounts/{history}/audit?action=account.create", "history", 300 * DAY))
    return [{"name": path, "method": "GET", "path": path, "by": by, "until": until} for path, by, until in found]


def fill(program: pathlib.Path, folder: pathlib.Path) -> float:
    """Leaves the node, its backups and the questions in the folder. Returns the time of the last write."""
    pem, peer = folder / "receiver.pem", free_port()
    request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "36500"]
    request += ["-subj", "/CN=receiver", "-addext", f"subjectAltName=IP:{HOST},IP:{RECORDED_HOST},IP:{PARTNER_HOST}"]
    request += ["-addext", "basicConstraints=critical,CA:FALSE", "-keyout", "-"]
    earlier = Clock(time.time() - 2 * DAY)
    created = subprocess.run(["openssl", *request], check=True, capture_output=True, env=earlier.environment())
    pem.write_bytes(created.stdout)
    ldap_port = free_port()
    # Only for the recording: a node of check.py must not add to the target, or set the lease again.
    once = {"backup_target": str(folder / "target"), "read_lease": "1500ms"}
    node = Node(
        program,
        earlier,
        folder,
        "node",
        f"{HOST}:{peer}",
        SETTINGS | once | {"outbound_allow": [RECORDED_HOST, PARTNER_HOST], "ldap_listen": f"{HOST}:{ldap_port}"},
    )
    node.variables["SSL_CERT_FILE"] = str(pem)
    with (
        Mailbox(RECORDED_HOST) as mailbox,
        Receiver(pem, RECORDED_HOST, 503) as receiver,
        serve_partners(pem) as partners,
        ExitStack() as stack,
    ):
        with node:
            history = add_history(node)
            node.run("openid", "base", BASE)
            node.run("mail", "set", mailbox.url, "--from", "login@example.com")
            in_agency = agency.begin_agency(node, mailbox, partners, ldap_port)

        node.clock = Clock()
        stack.enter_context(node)
        wait_for("file of audit records", lambda: next(folder.glob(f"node/history/{history}/a/*"), None))

        # Before the credentials that expire within minutes.
        in_company = company.fill_company(node, mailbox, partners, ldap_port)
        in_agency |= agency.fill_agency(node, mailbox, partners, ldap_port)
        in_bank = bank.fill_bank(node, mailbox, partners, ldap_port)
        point = node.ask("members")["revision"]
        site = Site([node.port], Clock(), mailbox)
        issued = issue(site)
        token = must(call(node.port, "POST", "/v1/sign-in", issued["root"]))["access_token"]
        issued |= add_settings(site, token, receiver) | add_notices(site, token, receiver)
        # A queued email would go to this port after a later start.
        wait_for("empty queue", lambda: "; 0 queued" in node.run("mail", "show") or None)
        in_cluster = set_up_cluster(node, partners, in_company["account"])

        accounts = [site.account, history, in_company["account"], in_agency["account"], in_bank["account"]]
        logins = {"root": issued["root"], "history": {"email": "history@example.com", "password": PASSWORD}}
        logins |= {"company": ROOT, "agency": agency.ROOT, "bank": bank.ROOT}
        heads = {}
        for account, login in zip(accounts, logins.values(), strict=True):
            token = must(call(node.port, "POST", "/v1/sign-in", login))["access_token"]
            heads[f"{account} acts"] = must(call(node.port, "GET", f"/v1/accounts/{account}/audit/head", token=token))
            node.run("backup", "save", folder / f"{account}.backup", "--account", account)
        node.run("backup", "save", folder / "all.backup")
    filled = time.time()
    creds = {name: {"path": "/v1/sign-in", "body": login} for name, login in logins.items()}
    questions = reads(issued, history) + company.list_reads(in_company) + agency.list_reads(in_agency)
    questions += bank.list_reads(in_bank)
    told = {"filled": filled, "creds": creds, "reads": questions, "acts": [], "heads": heads, "accounts": accounts}
    told |= {"issued": issued, "company": in_company, "agency": in_agency, "cluster": in_cluster}
    told |= {"bank": in_bank, "earlier point": point}
    (folder / "questions.json").write_text(json.dumps(told))
    (folder / "nodes.json").write_text(json.dumps({"node": {"peer": peer, "settings": SETTINGS}}))
    node.log.unlink()
    node.toml.unlink()
    return filled


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("directory", type=pathlib.Path)
    options = parser.parse_args()
    program, stored = options.program.resolve(), options.directory.resolve()
    if b"libc.so" not in subprocess.run(["ldd", program], capture_output=True, check=False).stdout:
        parser.error("libfaketime cannot change the clock of a static binary: use a dynamic build of the same commit")

    stored.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="conclave-store-") as name:
        folder = pathlib.Path(name) / "single"
        folder.mkdir()
        facts: dict[str, Any] = {"filled": fill(program, folder)}
        subprocess.run(["tar", "-cJf", stored / "node.tar.xz", "-C", name, "single"], check=True)
    for part in check.PARTS:
        facts[part] = check.open_part(stored, part, program, Clock(facts["filled"] + check.LATER))
        if isinstance(facts[part], Failure):
            raise facts[part]
        # As a fact, the error would be required of later releases.
        if broken := [fact for name, fact in facts[part].items() if name.startswith("audit trail") and fact is not True]:
            raise Failure(f"{part}: {broken}")
        print(f"{part}: {len(facts[part])} facts")
    (stored / "facts.json.xz").write_bytes(lzma.compress(json.dumps(facts, sort_keys=True).encode()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
