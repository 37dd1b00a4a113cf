"""Identity providers that are hidden or enforce SSO, and what outlasts the removal of an identity."""

from credentials import ALWAYS, PASSWORD, Browser, Issued, Outcomes
from federation import DOMAIN, ENTRA_TENANT, ISSUERS, sign_in_by_code
from leavers import FAR_FUTURE
from nodes import Node, must
from partners import SECRET
from peers import claims_of
from tenant import Tenant

EXCLUSIVE_DOMAIN = "staff.example.com"
# Saved while the user `returning` still had both identities.
EARLIER_BACKUP = "before-removals.backup"


def issue_providers(tenant: Tenant, node: Node) -> None:
    providers = {
        "oidc": {"name": "Partners", "hidden": True, "create": True, "domains": [DOMAIN]},
        "entra": {"name": "Headquarters", "exclusive": True, "tenants": [ENTRA_TENANT], "domains": [EXCLUSIVE_DOMAIN]},
    }
    for kind, settings in providers.items():
        connection = {"issuer": ISSUERS[kind], "client_id": "conclave", "client_secret": SECRET}
        tenant.create_object("/identity-providers", {"id": kind, "kind": kind} | connection | settings)
    tenant.create_user("unlinked", email=f"unlinked@{EXCLUSIVE_DOMAIN}")

    tenant.create_user("gone", expires_at=FAR_FUTURE)
    tenant.create_user("returning")
    identities = {
        login: tenant.create_object(f"/users/{login}/identities", {"provider": "oidc", "subject": login})["id"]
        for login in ["gone", "returning"]
    }
    tenant.create_object("/users/returning/identities", {"provider": "entra", "subject": ENTRA_TENANT})
    node.run("backup", "save", node.folder / EARLIER_BACKUP, "--account", tenant.account)

    for login, identity in identities.items():
        must(tenant.call_as_root("DELETE", f"/users/{login}/identities/{identity}"))
        must(tenant.call_as_root("DELETE", f"/users/{login}"))


def list_reads(_: Issued) -> dict[str, int]:
    return {"/identity-providers": ALWAYS}


def use_providers(tenant: Tenant, outcomes: Outcomes) -> None:
    note = outcomes.note
    browser = Browser(tenant)
    browser.authorize("portal")
    shown = [name for name in ["Headquarters", "Partners"] if name in browser.page]
    note("providers on the sign-in page", ALWAYS, shown, ["Headquarters"])

    # 0.5.0 accepted this password. A provider that 0.6.0 has created must go on routing its domains.
    browser.submit(login=f"unlinked@{EXCLUSIVE_DOMAIN}", password=PASSWORD)
    note("domain of an exclusive provider", ALWAYS, browser.url.startswith(ISSUERS["entra"]), True)

    user = claims_of(sign_in_by_code(tenant, "oidc", sub="gone").get("id_token")).get("sub")
    end_date = tenant.call_as_root("GET", f"/users/{user}").get("expires_at")
    note("end date of a deleted user's identity", ALWAYS, str(end_date)[:10], FAR_FUTURE[:10])


def use_tombstones(tenant: Tenant, node: Node, outcomes: Outcomes) -> None:
    """Comes last, because it restores the account."""
    tenant.restore(node, node.folder / EARLIER_BACKUP)

    identities = must(tenant.call_as_root("GET", "/users/returning/identities"))["items"]
    outcomes.note("identities of a restored user", ALWAYS, [each["provider"] for each in identities], ["entra"])
