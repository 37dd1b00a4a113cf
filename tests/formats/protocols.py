"""Applications that do not use OIDC: SAML, LDAP with app passwords, and forward auth."""

import base64
import html
import re
from typing import Any
from urllib.parse import urlencode, urlsplit
from xml.etree import ElementTree

from credentials import ALWAYS, DAY, PASSWORD, Browser, Issued, Outcomes
from ldap_peers import INVALID_CREDENTIALS, SUCCESS, search_node
from nodes import Reply, call, must
from partners import PROVIDER_KEY
from peers import BASE
from saml_peers import (
    create_certificate,
    create_message,
    deflate_message,
    format_time,
    verify_response,
)
from tenant import Tenant

CRM = "https://crm.example.com/saml"
WIKI = "wiki.example.com"


def issue_protocols(tenant: Tenant) -> Issued:
    return issue_saml(tenant) | issue_ldap(tenant) | issue_forward_auth(tenant)


def list_reads(_: Issued) -> dict[str, int]:
    return dict.fromkeys(["/clients/crm/saml", "/clients/crm/saml/keys", "/users/amara/app-passwords"], ALWAYS)


def use_protocols(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_saml(tenant, issued, outcomes)
    use_ldap(tenant, issued, outcomes)
    use_forward_auth(tenant, issued, outcomes)


def request_assertion(tenant: Tenant, browser: Browser, login: str | None = None) -> str:
    """The response that the browser is to post to the application, or an empty element."""
    request = deflate_message(create_message("AuthnRequest", CRM, format_time(tenant.clock.now())))
    browser.open(f"/saml/{tenant.account}/idp/crm/sso?{urlencode({'SAMLRequest': request})}")
    if login:
        browser.submit(login=login, password=PASSWORD, keep="yes")

    field = re.search(r'name="SAMLResponse" value="([^"]*)"', browser.page)
    return base64.b64decode(html.unescape(field[1])).decode() if field else "<none/>"


def read_session_index(response: str) -> str | None:
    statement = ElementTree.fromstring(response).find(".//{*}AuthnStatement")
    return None if statement is None else statement.get("SessionIndex")


def issue_saml(tenant: Tenant) -> Issued:
    attributes = [{"name": "department", "from": "attributes.department"}]
    attributes += [{"name": "role", "value": "seller", "if_group": "Staff"}]
    saml = {"entity_id": CRM, "acs_urls": [f"{CRM}/acs"], "name_id": "unspecified", "attributes": attributes}
    saml |= {"logout_url": f"{CRM}/logout", "logout_binding": "post", "idp_initiated": True, "relay_state": "home"}
    saml |= {"certificates": [create_certificate(PROVIDER_KEY)]}
    tenant.create_client("crm", type="public", saml=saml, access={"groups": ["Staff"]})

    # In the midst of a rotation: the second key signs, and the first is still published.
    key = tenant.create_object("/clients/crm/saml/keys")
    tenant.create_object(f"/clients/crm/saml/keys/{key['id']}/activate")

    browser = Browser(tenant)
    index = read_session_index(request_assertion(tenant, browser, "amara"))
    return {"SAML certificate": key["certificate"], "SAML cookies": browser.cookies, "SAML session": index}


def use_saml(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    index = read_session_index(request_assertion(tenant, Browser(tenant, issued["SAML cookies"])))
    note("SAML session", 6 * DAY, index is not None and index == issued["SAML session"], True)

    response = request_assertion(tenant, Browser(tenant), "amara")
    note("SAML signing key", ALWAYS, verify_response(issued["SAML certificate"], response), True)
    document = ElementTree.fromstring(response)
    values = [
        document.findtext(".//{*}NameID"),
        *sorted(each.text for each in document.findall(".//{*}AttributeValue")),
    ]
    note("SAML attributes", ALWAYS, values, ["amara", "Audit", "seller"])


def bind_as(tenant: Tenant, name: str, password: str) -> tuple[int, dict[str, Any]]:
    """The result code, and the POSIX number of each entry that is then visible."""
    base = f"dc=hosts,dc={tenant.account}"
    code, entries = search_node(tenant.ldap_port, f"{name},{base}", password, base)
    return code, {entry.get("uid", entry["cn"])[0]: entry["gidNumber"] for entry in entries if "gidNumber" in entry}


def issue_ldap(tenant: Tenant) -> Issued:
    secret = tenant.create_client("hosts", ldap={"posix": True}, access={"groups": ["Staff"]})["client_secret"]

    token = tenant.fetch_token("amara")
    kept, revoked = (
        must(tenant.api("POST", "/users/me/app-passwords", {"client": "hosts", "label": label}, token))
        for label in ["Phone", "Lost phone"]
    )
    must(tenant.api("DELETE", f"/users/me/app-passwords/{revoked['id']}", None, token))

    return {
        "LDAP secret": secret,
        "app password": kept["password"],
        "revoked app password": revoked["password"],
        "POSIX numbers": bind_as(tenant, "uid=amara,ou=people", PASSWORD)[1],
    }


def use_ldap(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    user = "uid=amara,ou=people"
    note("LDAP bind of the application", ALWAYS, bind_as(tenant, "cn=reader", issued["LDAP secret"])[0], SUCCESS)
    note("app password", ALWAYS, bind_as(tenant, user, issued["app password"])[0], SUCCESS)
    note("revoked app password", ALWAYS, bind_as(tenant, user, issued["revoked app password"])[0], INVALID_CREDENTIALS)
    note("POSIX numbers", ALWAYS, bind_as(tenant, user, PASSWORD)[1], issued["POSIX numbers"])


def check_request(tenant: Tenant, uri: str, cookie: str = "") -> Reply:
    """What a reverse proxy asks about a browser's request."""
    headers = {"x-forwarded-method": "GET", "x-forwarded-proto": "https", "x-forwarded-host": WIKI}
    headers |= {"x-forwarded-uri": uri, "accept": "text/html", "cookie": cookie}
    return call(tenant.port, "GET", f"/forward-auth/{tenant.account}/wiki", headers=headers)


def open_proxy_session(tenant: Tenant) -> str:
    """Signs in behind the proxy, and returns the application's cookies."""
    start = check_request(tenant, "/")
    browser = Browser(tenant)
    browser.open(start.headers.get("location", BASE))
    browser.submit(login="amara", password=PASSWORD, keep="yes")

    cookies = [cookie.partition(";")[0] for cookie in start.cookies]
    callback = urlsplit(browser.url)
    end = check_request(tenant, f"{callback.path}?{callback.query}", "; ".join(cookies))
    return "; ".join(cookies + [cookie.partition(";")[0] for cookie in end.cookies])


def issue_forward_auth(tenant: Tenant) -> Issued:
    proxy = {"origins": [f"https://{WIKI}"], "public_paths": ["/health"], "session_seconds": 7 * DAY}
    tenant.create_client("wiki", type="public", proxy=proxy, access={"groups": ["Staff"]})
    return {"proxy cookies": open_proxy_session(tenant)}


def use_forward_auth(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    def read_identity(cookie: str) -> list[str | None]:
        return [check_request(tenant, "/page", cookie).headers.get(name) for name in ["remote-user", "remote-groups"]]

    outcomes.note("forward auth session", 6 * DAY, read_identity(issued["proxy cookies"]), ["amara", "Staff"])
    outcomes.note("forward auth sign-in", ALWAYS, read_identity(open_proxy_session(tenant)), ["amara", "Staff"])
    outcomes.note("public path of forward auth", ALWAYS, check_request(tenant, "/health"))
