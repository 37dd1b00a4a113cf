"""What operators set for the whole cluster: the setup, slugs, sign-up, tokens, leases, and an SMTP server with OAuth."""

import base64

from credentials import ALWAYS, DAY, Issued, Outcomes
from nodes import Node, call, must
from partners import PARTNER_URL, SECRET, SMTP_TOKEN, Partners, serve_partners
from peers import BASE
from tenant import ROOT

DEFAULT = "/v1/accounts/000000000001"


def set_up_cluster(node: Node, partners: Partners, company: str) -> Issued:
    """Comes last, because it closes sign-up and replaces the SMTP server."""
    setup = node.ask("setup", "--organization", "Fernway", "--username", "admin", "--slug", "fernway", "--url", BASE)
    admin = {"login": "admin", "password": setup["password"]}
    for slug in ["former", "company"]:
        node.run("account", "set", company, "--slug", slug)

    # An account has only one gateway and one source, so `default` gets other kinds than the company.
    token = must(call(node.port, "POST", f"{DEFAULT}/sign-in", admin))["access_token"]
    twilio = {"kind": "twilio", "url": PARTNER_URL, "account_sid": "AC" + "0" * 32, "auth_token": SECRET}
    must(call(node.port, "PUT", f"{DEFAULT}/sms", twilio | {"from": "Fernway", "prefixes": ["+44"]}, token))
    cognito = {"kind": "cognito", "url": PARTNER_URL, "client_id": "conclave", "client_secret": SECRET}
    must(call(node.port, "PUT", f"{DEFAULT}/password-source", cognito, token))

    file = node.folder / "secret"
    file.write_text(SECRET)
    oauth = ["--oauth-token-url", f"{PARTNER_URL}/smtp", "--oauth-client-id", "conclave", "--oauth-scope", "smtp"]
    oauth += ["--oauth-client-secret-file", file, "--oauth-refresh-token-file", file]
    node.run("mail", "set", partners.mailbox.url, "--from", "login@example.com", "--user", "login@example.com", *oauth)
    file.unlink()

    must(call(node.port, "POST", f"{DEFAULT}/users", {"name": "observer", "password": ROOT["password"]}, token))
    node.run("operator", "add", "observer", "--read-only")
    add_candidate(node, token)
    tenant_token = node.run("account", "token", "create", "signup", "--expires", "366d").strip()
    return {"admin": admin, "account": company, "tenant token": tenant_token}


def add_candidate(node: Node, token: str) -> None:
    """An administrator who is no operator sets the candidate's password."""
    deputy = {"name": "deputy", "password": ROOT["password"], "roles": ["admin"]}
    must(call(node.port, "POST", f"{DEFAULT}/users", deputy, token))

    signed = must(call(node.port, "POST", f"{DEFAULT}/sign-in", {"login": "deputy", "password": ROOT["password"]}))
    candidate = {"name": "candidate", "password": ROOT["password"]}
    must(call(node.port, "POST", f"{DEFAULT}/users", candidate, signed["access_token"]))


def use_cluster(node: Node, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    created = call(node.port, "POST", "/v1/accounts", ROOT | {"email": "stranger@example.com"})
    note("closed sign-up", ALWAYS, created.code(), "switched_off")

    signed = call(node.port, "POST", "/v1/accounts/main/sign-in", issued["admin"])
    note("administrator of the main account", ALWAYS, signed)
    token = signed.get("access_token")
    source = call(node.port, "GET", f"{DEFAULT}/password-source", token=token)
    note("kind of the second password source", ALWAYS, source.get("kind"), "cognito")

    root = call(node.port, "POST", "/v1/sign-in", ROOT).get("access_token")
    for slug in ["former", "company"]:
        note(f"slug {slug}", ALWAYS, call(node.port, "GET", f"/v1/accounts/{slug}", token=root).get("slug"), "company")

    if "tenant token" in issued:
        customer = ROOT | {"email": "customer@example.com"}
        created = call(node.port, "POST", "/v1/cluster/accounts", customer, issued["tenant token"])
        note("tenant creation token", 360 * DAY, created, 201)
        note("read lease", ALWAYS, node.ask("read-lease", "show").get("length_ms"), 1500)
        note("operator", ALWAYS, "observer" in node.run("operator", "list"), True)

        candidate = {"login": "candidate", "password": ROOT["password"]}
        before = call(node.port, "POST", f"{DEFAULT}/sign-in", candidate).status
        if before == 200:
            node.run("operator", "add", "candidate")
        after = call(node.port, "POST", f"{DEFAULT}/sign-in", candidate).status
        note("password from an administrator, around a grant of operator rights", ALWAYS, [before, after], [200, 401])


def use_senders(node: Node, issued: Issued, outcomes: Outcomes) -> None:
    """Do not call this right after a start: the node would take the email for the last leader's, and hold it for 10 s."""
    note = outcomes.note
    token = call(node.port, "POST", "/v1/accounts/main/sign-in", issued["admin"]).get("access_token")
    root = call(node.port, "POST", "/v1/sign-in", ROOT).get("access_token")

    with serve_partners(node.folder / "receiver.pem") as partners:
        sms = call(node.port, "POST", f"{DEFAULT}/sms/test", {"phone": "+447700900123"}, token)
        note("token of Twilio", ALWAYS, sms, 202)

        if call(node.port, "POST", f"/v1/accounts/{issued['account']}/mail/test", {}, root).status < 400:
            partners.mailbox.take(ROOT["email"], "(.)")
        has_token = any(SMTP_TOKEN.encode() in base64.b64decode(each) for each in partners.mailbox.credentials)
        note("OAuth at the SMTP server", ALWAYS, has_token, True)
