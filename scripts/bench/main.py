#!/usr/bin/env python3
"""Runs benchmarks: started by scripts/bench.sh, which says how."""

import os
import shutil
import signal
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import access
import backup
import beside
import bindings
import burst
import checks
import cli
import company
import configuration
import console
import credentials
import decisions
import docs
import end_dates
import factors
import faults
import forward_auth
import functions
import governance
import growth
import headline
import history
import hooks
import idle
import imports
import join
import keycloak
import ldap
import ldap_sync
import leases
import mails
import oauth
import openid
import organizations
import passwords
import permissions
import policies
import provisioning
import regions
import revocation
import saml
import scale
import scim
import status_list
import storm
import tokens
import training
import writes
from processes import Failed, run, say
from table import FOLDER, HERE


def plot(bench):
    docs.publish()
    say(run(bench.example("plot"), FOLDER, HERE / "docs" / "internals" / "performance").strip())


# name: what is run, and what it measures
RUNS = {
    "mixed": (headline.mixed, "the highest rate of sign-ins, refreshes, introspections and checks with a low p99"),
    "company": (company.company, "which routes and pages grow with SIZES (30000,300000) users; how long others wait"),
    "join": (join.join, "a node with USERS (3000000) starts, and a second joins it under load"),
    "check": (checks.check, "permission checks against a bare route with the same bytes"),
    "groups": (bindings.groups, "checks through 5 nested groups against direct ones; those against OLD=FILE"),
    "bindings": (bindings.bindings, "p99 of checks on a resource among BINDINGS (1000000) against 1000"),
    "decisions": (decisions.decisions, "AuthZEN against OPA, through 3 ancestors, among BINDINGS (1000000); searches"),
    "access": (access.access, "who may use an application, among USERS (300000): first pages, and CSV exports"),
    "forward_auth": (forward_auth.forward_auth, "forward auth with a session's cookie against a permission check"),
    "policies": (policies.policies, "introspection and forward auth with 100 access policies against none; also OLD=FILE"),
    "hooks": (hooks.hooks, "what a hook adds to a token, and what a hanging one costs others; also OLD=FILE"),
    "organizations": (organizations.organizations, "sign-ins, tokens and lists among ORGANIZATIONS (100000) against 200; also OLD=FILE"),
    "ldap": (ldap.ldap, "LDAP searches against slapd, and binds against sign-ins"),
    "ldap_sync": (ldap_sync.ldap_sync, "the first sync and an idle poll of an LDAP provider with SIZES (3000,30000) users"),
    "introspect": (tokens.introspect, "introspection: a known token to a bare route, new ones to EdDSA alone"),
    "writes": (writes.writes, "replicated writes against etcd"),
    "passwords": (passwords.passwords, "sign-ins against the bare hash pool; a hash against Debian's argon2"),
    "factors": (factors.factors, "sign-ins with a second factor against those without"),
    "oauth": (oauth.oauth, "grants, refreshes and sign-ins for each core, against Keycloak's published sizing"),
    "keycloak": (keycloak.keycloak, "tokens, introspection, sign-ins, memory and start against a real Keycloak; also OLD=FILE"),
    "oidc": (openid.oidc, "the OpenID Provider against /api/v1, /v1 and a bare route"),
    "saml": (saml.saml, "SAML sign-ins with a session against the bare RSA signatures that they need"),
    "credentials": (credentials.credentials, "client credentials: ES256, RS256, memory of a token; also BESIDE=FILE"),
    "has_permission": (permissions.has_permission, "the check of RODMENA auth against its own server"),
    "functions": (functions.functions, "what single functions take: applying, finding, verifying"),
    "beside": (beside.beside, "the same work for this program and another one, BESIDE=FILE, built with the same flags"),
    "idle": (idle.idle, "idle nodes, first answers, size of the program; LARGE=1: with 1000000 USERS"),
    "revocation": (revocation.revocation, "COUNT (300) revocations: refused at once, and applied how soon"),
    "status_list": (status_list.status_list, "until an SDK rejects a revoked token offline, with SESSIONS (10000)"),
    "growth": (growth.growth, "p99, memory and disk by SIZES users and ACCOUNTS accounts, and with many roles"),
    "scale": (scale.scale, "scale_users, then scale_accounts"),
    "scale_users": (scale.users, "one node with USERS (10000000) beside a small one: p99, memory, start, idle CPU"),
    "scale_accounts": (scale.accounts, "the same for three nodes with ACCOUNTS (100000)"),
    "burst": (burst.burst, "memory and disk after CHANGES (470000) of one role, and two days later"),
    "history": (history.history, "memory, start, snapshot and reads with RECORDS (1000000,10000000) in an audit log"),
    "import": (imports.imports, "imports of USERS (1000000) users and of a tenth; the requests of others meanwhile"),
    "import_rate": (imports.import_rate, "USERS (1000000) with two groups and a role each, on one node; also OLD=FILE"),
    "storm": (storm.storm, "checks of others while 500 clients sign in"),
    "mails": (mails.mails, "checks of others while 10000 mails are sent"),
    "console": (console.console, "pages of the console with USERS (1000000) against 1000; FEEDS (10000) event feeds"),
    "cli": (cli.cli, "the time of `conclave user list`, from the start of its process to its end"),
    "scim": (scim.scim, "new users by SCIM; adding a member to a group of MEMBERS (100000) against a small group"),
    "provisioning": (provisioning.provisioning, "from disabling to the SCIM request, also in a sync of USERS (100000)"),
    "end_dates": (end_dates.end_dates, "MEMBERS (100000) expire at once: how long others wait; checks against OLD=FILE"),
    "governance": (governance.governance, "a review of ITEMS (50000): how long others wait, its pages; from approval to SCIM"),
    "gap": (faults.gap, "the time without writes after kill -9 of the leader, TIMES (10) times"),
    "regions": (regions.regions, "70, 100 and 150 ms apart: failover, reads, writes and catching up against etcd"),
    "leases": (leases.leases, "requests to the farthest of those regions, with and without read leases; also OLD=FILE"),
    "handover": (faults.handover, "writes while the leader steps down, TIMES times"),
    "config": (configuration.configuration, "`conclave config diff` and `apply` of 500 objects"),
    "rolling": (faults.rolling, "writes while each node is started again"),
    "large": (faults.large, "starts, a new node and a backup with USERS (100000) users"),
    "backup": (backup.backup, "continuous backup: lag, writes, memory; a restore of USERS (1000000) and CHANGES (100000)"),
    "training": (training.training, "nothing: the work for scripts/profile.sh"),
    "plot": (plot, "nothing: puts the figures of target/bench into docs/internals/performance.md, as tables and a plot"),
}


@dataclass
class Bench:
    """Where things are."""
    binary: Path
    examples: Path
    work: Path
    port: int

    def example(self, name):
        return self.examples / name


def main():
    names = sys.argv[1:]
    if not names:
        say("scripts/bench.sh NAME...")
        for name, (_, about) in RUNS.items():
            say(f"  {name:15} {about}")
        return 0
    unknown = [name for name in names if name not in RUNS]
    if unknown:
        say(f"no such benchmark: {' '.join(unknown)}")
        return 2
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(1))
    # On the disk of the repository, for ours and for those we compare with.
    FOLDER.mkdir(parents=True, exist_ok=True)
    # A copy, because `cargo bench` puts a program of its own into target/release.
    binary = Path(shutil.copy2(os.environ["BIN"], FOLDER / "conclave"))
    port, failed = int(os.environ.get("PORT", "18080")), 0
    for name in names:
        work, begun = Path(tempfile.mkdtemp(prefix="work-", dir=FOLDER)), time.monotonic()
        bench = Bench(binary, HERE / "target" / "release" / "examples", work, port)
        try:
            RUNS[name][0](bench)
            say(f"  {time.monotonic() - begun:.0f} s")
        except Failed as error:
            say(f"FAILED: {name}: {error}")
            failed += 1
        finally:
            shutil.rmtree(work, ignore_errors=True)
    return 1 if failed else 0


sys.exit(main())
