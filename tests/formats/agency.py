"""Fills an account with each kind of thing that 0.5.0 added, and uses it later: after an upgrade or a restore."""

from typing import Any

import guards
import leavers
import outbound_scim
import resources
import workloads
from credentials import ALWAYS, DAY, PASSWORD, Issued, Outcomes
from nodes import Node, call, must
from partners import Partners, serve_partners
from peers import Mailbox
from tenant import Tenant

ROOT = {"email": "agency@example.com", "password": PASSWORD}
# Members that change with the clock, or are written for people.
UNSTEADY = ["offline_tokens_until", "since", "description", "text", "warning", "notes"]


def begin_agency(node: Node, mailbox: Mailbox, partners: Partners, ldap_port: int) -> Issued:
    """Runs days before `fill_agency`, so that a deactivation is overdue by then."""
    must(call(node.port, "POST", "/v1/accounts", ROOT))
    tenant = Tenant(node, mailbox, partners, ldap_port, ROOT)
    return {"account": tenant.account} | outbound_scim.issue_outbound_scim(tenant)


def fill_agency(node: Node, mailbox: Mailbox, partners: Partners, ldap_port: int) -> Issued:
    # The one email about that deactivation. Otherwise each later start would queue it.
    mailbox.take(ROOT["email"], "(chat)")

    tenant = Tenant(node, mailbox, partners, ldap_port, ROOT)
    tenant.create_public_client("portal", groups_claim="groups")

    issued = resources.issue_resources(tenant)
    issued |= leavers.issue_leavers(tenant)
    issued |= guards.issue_guards(tenant)
    return issued | workloads.issue_workloads(tenant)


def list_reads(issued: Issued) -> list[dict[str, Any]]:
    """What check.py reads, each with the seconds for which the response stays the same."""
    reads = {"/settings": ALWAYS, "/config": ALWAYS, "/audit?describe=true": DAY}
    for subject in [resources, outbound_scim, leavers, guards, workloads]:
        reads |= subject.list_reads(issued)

    paths = {f"/v1/accounts/{issued['account']}{path}": until for path, until in reads.items()}
    question = {"method": "GET", "by": "agency", "drop": UNSTEADY}
    return [question | {"name": path, "path": path, "until": until} for path, until in paths.items()]


def use_agency(node: Node, mailbox: Mailbox, ldap_port: int, issued: Issued, outcomes: Outcomes) -> None:
    """Uses all that `begin_agency` and `fill_agency` returned. Some of it works only once."""
    with serve_partners(node.folder / "receiver.pem") as partners:
        tenant = Tenant(node, mailbox, partners, ldap_port, ROOT)
        workloads.use_workloads(tenant, issued, outcomes)
        resources.use_resources(tenant, issued, outcomes)
        outbound_scim.use_outbound_scim(tenant, issued, outcomes)
        leavers.use_leavers(tenant, issued, outcomes)
        guards.use_guards(tenant, issued, outcomes)
