"""Who has set or revoked a credential, and the smaller additions to sign-ins, providers, invitations and imports."""

from credentials import (
    ALWAYS,
    DAY,
    MINUTE,
    NEW_PASSWORD,
    PASSWORD,
    Browser,
    Issued,
    Outcomes,
)
from federation import DOMAIN, ISSUERS, SAML_ISSUER, sign_in_by_code
from migration import run_import
from nodes import Reply, call, must
from partners import PARTNER_URL, PROVIDER_KEY, SECRET
from peers import claims_of
from protocols import WIKI
from saml_peers import create_certificate
from tenant import Tenant

# The wrong secrets that a caller may list in plans within an hour.
MAX_GUESSES = 10
SOURCE_ID = "11111111-2222-4333-8444-000000000017"
STRUCTURED_CLAIM = {"teams": [{"name": "design"}]}


def issue_guards(tenant: Tenant) -> Issued:
    settings = {"passkeys_enable_mfa": True, "session_lifetime_s": 8 * 3600, "keep_signed_in_days": 7}
    must(tenant.call_as_root("PATCH", "/settings", settings))

    issue_guesses(tenant)
    issue_options(tenant)
    return issue_origins(tenant) | issue_providers(tenant) | issue_onboarding(tenant)


def list_reads(issued: Issued) -> dict[str, int]:
    paths = ["/identity-providers", "/users/linked/identities", "/users/linked/access", "/clients/wiki", "/groups"]
    reads = dict.fromkeys([*paths, "/administrators", "/roles/support/users", "/users/moved"], ALWAYS)
    reads |= dict.fromkeys(["/invitations", "/imports", f"/imports/{issued['import']}/report"], 6 * DAY)
    return reads | {"/users/victim/sign-in-failures": DAY // 2, "/sms": DAY // 2}


def use_guards(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    outcomes.note("guess beyond the limit", 30 * MINUTE, plan_secret(tenant, MAX_GUESSES).code(), "too_many_guesses")
    use_options(tenant, outcomes)
    use_origins(tenant, issued, outcomes)
    use_providers(tenant, issued, outcomes)
    use_onboarding(tenant, issued, outcomes)


def plan_secret(tenant: Tenant, number: int) -> Reply:
    """A plan by a user who may read the client, but not set its secret."""
    client = {"name": "guessed", "grant_types": [], "client_secret": f"{SECRET}-{number}"}
    config = {"version": 1, "name": "guesses", "clients": {"guessed": client}}
    return tenant.api("POST", "/config/plan", {"config": config}, tenant.fetch_token("reviewer"))


def issue_guesses(tenant: Tenant) -> None:
    tenant.create_object("/roles", {"name": "auditor", "template": "auditor"})
    tenant.create_user("reviewer", roles=["auditor"])
    tenant.create_client("guessed", grant_types=[])
    for number in range(MAX_GUESSES):
        must(plan_secret(tenant, number))


def issue_options(tenant: Tenant) -> None:
    proxy = {"origins": [f"https://{WIKI}"], "allow_preflight": True}
    tenant.create_client("wiki", type="public", proxy=proxy, access={"everyone": True})

    twilio = {"kind": "twilio", "url": PARTNER_URL, "account_sid": "AC" + "0" * 32, "api_key_sid": "SK" + "1" * 32}
    must(tenant.call_as_root("PUT", "/sms", twilio | {"auth_token": SECRET, "from": "Agency", "prefixes": ["+44"]}))

    # LDAP cannot tell these names apart.
    for name in ["Night shift", "Night  shift"]:
        tenant.create_object("/groups", {"name": name})


def use_options(tenant: Tenant, outcomes: Outcomes) -> None:
    headers = {"x-forwarded-method": "OPTIONS", "x-forwarded-proto": "https", "x-forwarded-host": WIKI}
    headers |= {"x-forwarded-uri": "/", "origin": "https://app.example.com", "access-control-request-method": "PUT"}
    preflight = call(tenant.port, "GET", f"/forward-auth/{tenant.account}/wiki", headers=headers)
    outcomes.note("preflight of forward auth", ALWAYS, preflight)

    outcomes.note(
        "API key of Twilio", ALWAYS, tenant.call_as_root("POST", "/sms/test", {"phone": "+447700900123"}), 202
    )


def issue_origins(tenant: Tenant) -> Issued:
    tenant.create_object("/roles", {"name": "support", "template": "help-desk"})
    tenant.create_user("agent", roles=["support"])
    tenant.create_user("promoted")
    must(tenant.api("PUT", "/users/promoted/password", {"new_password": NEW_PASSWORD}, tenant.fetch_token("agent")))

    tenant.create_user("victim")
    must(tenant.call_as_root("POST", "/users/victim/recover", {"email": tenant.email("recovered")}))
    tenant.sign_in("victim")
    return {"recovery link": tenant.mailbox.take(tenant.email("recovered"))}


def use_origins(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    note("password from the help desk", ALWAYS, tenant.sign_in("promoted", NEW_PASSWORD))
    tenant.call_as_root("POST", "/users/promoted/identities", {"provider": "oidc", "subject": "promoted"})
    sign_in_by_code(tenant, "oidc", sub="promoted", email=f"promoted@{DOMAIN}", teams=[{"name": "owners"}])
    note("password from the help desk after a promotion", ALWAYS, tenant.sign_in("promoted", NEW_PASSWORD), 401)

    note("password from before a recovery", ALWAYS, tenant.sign_in("victim"), 401)
    reset = {"token": issued["recovery link"], "password": NEW_PASSWORD}
    note("link from a recovery", 30 * MINUTE, tenant.api("POST", "/password-reset/complete", reset), 204)


def issue_providers(tenant: Tenant) -> Issued:
    groups = {name.lower(): tenant.create_object("/groups", {"name": name})["id"] for name in ["Design", "Owners"]}
    tenant.create_object("/roles", {"name": "owner", "permissions": ["*"]})
    tenant.create_object("/bindings", {"principal": "groups/Owners", "role": "owner", "on": "*"})

    oidc = {"id": "oidc", "name": "oidc", "kind": "oidc", "issuer": ISSUERS["oidc"], "domains": [DOMAIN]}
    oidc |= {"client_id": "conclave", "client_secret": SECRET, "link": "verified-email"}
    mapping = {"claim": "teams.name", "structured": True, "map": groups}
    tenant.create_object("/identity-providers", oidc | {"groups": mapping})

    saml = {"id": "saml", "name": "saml", "kind": "saml", "entity_id": SAML_ISSUER, "sso_url": f"{SAML_ISSUER}/sso"}
    saml |= {"certificates": [create_certificate(PROVIDER_KEY)], "sso_binding": "post"}
    tenant.create_object("/identity-providers", saml)

    # An identity counts as the user's own if it is linked by an address that the user has entered.
    user = tenant.create_user("linked")["id"]
    must(tenant.api("PUT", "/users/me/email", {"email": f"oidc@{DOMAIN}"}, tenant.fetch_token("linked")))
    must(tenant.api("POST", "/email/confirm", {"token": tenant.mailbox.take(f"oidc@{DOMAIN}")}))
    sign_in_by_code(tenant, "oidc", **STRUCTURED_CLAIM)
    return {"linked user": user}


def use_providers(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    claims = claims_of(sign_in_by_code(tenant, "oidc", **STRUCTURED_CLAIM).get("id_token"))
    outcomes.note("user's own identity", ALWAYS, claims.get("sub"), issued["linked user"])
    outcomes.note("group from a structured claim", ALWAYS, claims.get("groups"), ["Design"])

    browser = Browser(tenant)
    browser.authorize("portal", idp_hint="saml")
    outcomes.note("SAML request by POST", ALWAYS, 'name="SAMLRequest"' in browser.page, True)


def import_staff(tenant: Tenant, header: str, *rows: str) -> Issued:
    return run_import(tenant, {"file": "\n".join([header, *rows])}, "source=staff&update=true")


def issue_onboarding(tenant: Tenant) -> Issued:
    profile = {"name": "newcomer", "attributes": {"department": "Design"}}
    tenant.create_object("/invitations", {"emails": [tenant.email("newcomer")]} | profile)

    # The second file has IDs, which become aliases. Its cell with two lines makes rows differ from lines.
    moved = tenant.email("moved")
    import_staff(tenant, "username,email,groups", f"moved,{moved},Imported")
    rows = [f'{SOURCE_ID},moved,{moved},false,"two\nlines"', ",,no address,true,"]
    report = import_staff(tenant, "id,username,email,enabled,notes", *rows)["id"]
    return {"invitation with a profile": tenant.mailbox.take(tenant.email("newcomer")), "import": report}


def use_onboarding(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    tenant.api("POST", "/invitations/accept", {"token": issued["invitation with a profile"], "password": PASSWORD})
    attributes = tenant.call_as_root("GET", "/users/newcomer/attributes")
    outcomes.note("invitation with a profile", 6 * DAY, attributes.get("department"), "Design")

    again = import_staff(tenant, "id,username,email", f"{SOURCE_ID},renamed,{tenant.email('renamed')}")
    outcomes.note("alias of an imported user", ALWAYS, [again["created"], again["updated"]], [0, 1])
