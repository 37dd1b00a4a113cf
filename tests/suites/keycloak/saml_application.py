"""A SAML application that notes the NameID and attributes. The suite `saml` checks signatures."""

import base64
import secrets
import time
import zlib
from urllib.parse import urlencode
from xml.etree import ElementTree

from applications import Client
from browser import Browser
from wire import Json


def sign_in(browser: Browser, client: Client, sso_url: str) -> Json:
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    request = (
        f'<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_{secrets.token_hex(16)}" Version="2.0"'
        f' IssueInstant="{now}" Destination="{sso_url}" AssertionConsumerServiceURL="{client.redirect_uri}"'
        ' ProtocolBinding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST">'
        f'<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">{client.id}</Issuer></AuthnRequest>'
    )
    query = urlencode({"SAMLRequest": base64.b64encode(zlib.compress(request.encode(), wbits=-15))})

    visit = browser.visit(f"{sso_url}?{query}", client.redirect_uri)
    if visit.outcome != "admitted":
        return {"outcome": visit.outcome}

    response = ElementTree.fromstring(base64.b64decode(visit.parameters["SAMLResponse"]))
    name_id = response.find(".//{*}Subject/{*}NameID")
    if name_id is None:
        return {"outcome": "refused"}

    assertion: Json = {"NameID": {"value": name_id.text, "format": name_id.get("Format")}, "Issuer": response.findtext("{*}Issuer")}
    for attribute in response.iterfind(".//{*}Attribute"):
        assertion.setdefault(attribute.attrib["Name"], []).extend(value.text for value in attribute)
    return {"outcome": "admitted", "factors": sorted(browser.factors), "assertion": assertion}
