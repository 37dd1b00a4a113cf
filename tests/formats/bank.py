"""Fills an account with each kind of thing that 0.6.0 added, and uses it later: after an upgrade or a restore."""

from typing import Any

import access_policies
import agency
import authors
import evidence
import governance
import oauth_clients
import providers
import realms
from credentials import ALWAYS, DAY, PASSWORD, Issued, Outcomes
from nodes import Node, call, must
from partners import Partners, serve_partners
from peers import Mailbox, wait_for
from tenant import Tenant

ROOT = {"email": "bank@example.com", "password": PASSWORD}
# A group has `adopt` only until its last membership ends.
UNSTEADY = [*agency.UNSTEADY, "adopt"]


def fill_bank(node: Node, mailbox: Mailbox, partners: Partners, ldap_port: int) -> Issued:
    must(call(node.port, "POST", "/v1/accounts", ROOT))
    tenant = Tenant(node, mailbox, partners, ldap_port, ROOT)
    node.run("openid", "realm", "add", realms.ISSUER, "--account", tenant.account)
    tenant.create_public_client("portal")
    restore_account(tenant, node)
    providers.issue_providers(tenant, node)

    issued = {"account": tenant.account} | authors.issue_authors(tenant)
    issued |= oauth_clients.issue_clients(tenant)
    issued |= realms.issue_realms(tenant)
    issued |= evidence.issue_evidence(tenant)
    issued |= governance.issue_governance(tenant)
    return issued | access_policies.issue_policies(tenant)


def restore_account(tenant: Tenant, node: Node) -> None:
    """The node stores the time of a restore, and until when the tokens of the sessions that it deletes are valid."""
    tenant.create_user("restored")
    backup = node.folder / "passing.backup"
    node.run("backup", "save", backup, "--account", tenant.account)

    tenant.fetch_claims("portal", "restored")
    tenant.restore(node, backup)
    backup.unlink()


def list_reads(issued: Issued) -> list[dict[str, Any]]:
    """What check.py reads, each with the seconds for which the response stays the same."""
    reads = {"/settings": ALWAYS, "/config": ALWAYS, "/audit?describe=true": DAY}
    for subject in [providers, authors, oauth_clients, realms, evidence, governance, access_policies]:
        reads |= subject.list_reads(issued)

    paths = {f"/v1/accounts/{issued['account']}{path}": until for path, until in reads.items()}
    question = {"method": "GET", "by": "bank", "drop": UNSTEADY}
    return [question | {"name": path, "path": path, "until": until} for path, until in paths.items()]


def wait_for_reviews(node: Node) -> None:
    """A restore cancels the open review at once, but the leader ends its items and hashes them in the background."""

    def find_end() -> bool | None:
        reviews = must(call(node.port, "GET", path, token=signed["access_token"]))["items"]
        return all(review["state"] == "open" or "sha256" in review for review in reviews) or None

    signed = must(call(node.port, "POST", "/v1/sign-in", ROOT))
    path = f"/v1/accounts/{signed['account']}/access-reviews"
    wait_for("end of the closing review", find_end)


def use_bank(node: Node, mailbox: Mailbox, ldap_port: int, issued: Issued, outcomes: Outcomes) -> None:
    """Uses all that `fill_bank` returned. Some of it works only once."""
    with serve_partners(node.folder / "receiver.pem") as partners:
        tenant = Tenant(node, mailbox, partners, ldap_port, ROOT)
        access_policies.use_policies(tenant, issued, outcomes)
        governance.use_governance(tenant, issued, outcomes)
        evidence.use_evidence(tenant, issued, outcomes)
        realms.use_realms(tenant, issued, outcomes)
        oauth_clients.use_clients(tenant, issued, outcomes)
        authors.use_authors(tenant, issued, outcomes)
        providers.use_providers(tenant, outcomes)
        providers.use_tombstones(tenant, node, outcomes)
