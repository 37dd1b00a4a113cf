"""Fills an account with each kind of thing that 0.4.0 added, and uses it later: after an upgrade or a restore."""

from typing import Any

import access
import federation
import migration
import people
import protocols
import provisioning
from credentials import ALWAYS, DAY, Issued, Outcomes
from nodes import Node, call, must
from partners import Partners, serve_partners
from peers import Mailbox
from tenant import ROOT, Tenant


def fill_company(node: Node, mailbox: Mailbox, partners: Partners, ldap_port: int) -> Issued:
    must(call(node.port, "POST", "/v1/accounts", ROOT))
    tenant = Tenant(node, mailbox, partners, ldap_port)
    settings = {"status_lists": True, "strict_delegation": True, "users_change_email": False}
    must(tenant.call_as_root("PATCH", "/settings", settings))
    tenant.create_public_client("portal", groups_claim="groups")

    issued: Issued = {"account": tenant.account}
    issued |= access.issue_access(tenant)
    issued |= protocols.issue_protocols(tenant)
    issued |= federation.issue_federation(tenant)
    issued |= provisioning.issue_provisioning(tenant)
    issued |= migration.issue_migration(tenant)
    return issued | people.issue_people(tenant)


def list_reads(issued: Issued) -> list[dict[str, Any]]:
    """What check.py reads, each with the seconds for which the response stays the same."""
    # The export has the password source, until that expires.
    reads = {"/settings": ALWAYS, "/config": 360 * DAY, "/audit": 300 * DAY}
    for subject in [access, protocols, federation, provisioning, migration, people]:
        reads |= subject.list_reads(issued)

    paths = {f"/v1/accounts/{issued['account']}{path}": until for path, until in reads.items()}
    question = {"method": "GET", "by": "company"}
    return [question | {"name": path, "path": path, "until": until} for path, until in paths.items()]


def use_company(node: Node, mailbox: Mailbox, ldap_port: int, issued: Issued, outcomes: Outcomes) -> None:
    """Uses all that `fill_company` returned. Some of it works only once."""
    with serve_partners(node.folder / "receiver.pem") as partners:
        tenant = Tenant(node, mailbox, partners, ldap_port)
        access.use_access(tenant, issued, outcomes)
        protocols.use_protocols(tenant, issued, outcomes)
        federation.use_federation(tenant, issued, outcomes)
        provisioning.use_provisioning(tenant, issued, outcomes)
        migration.use_migration(tenant, issued, outcomes)
        people.use_people(tenant, issued, outcomes)
