"""A SAML service provider, which verifies responses with signxml."""

import base64
import re
import secrets
import time
import zlib
from urllib.parse import urlencode

from account import Account
from nodes import Node
from outcomes import require
from people import STAFF, Person, Session
from signxml import SignatureConfiguration, XMLVerifier
from transport import OFFICE_IP, send

ENTITY_ID = "https://wiki.example.com"
ASSERTION = "urn:oasis:names:tc:SAML:2.0:assertion"
REQUEST = f"""<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="{{id}}" Version="2.0" IssueInstant="{{now}}">
<Issuer xmlns="{ASSERTION}">{ENTITY_ID}</Issuer></AuthnRequest>"""


class SamlApplication:
    def __init__(self, account: Account) -> None:
        self.path = f"/saml/{account.id}/idp/wiki"

        settings = {"entity_id": ENTITY_ID, "acs_urls": [f"{ENTITY_ID}/acs"]}
        account.write("POST", "clients", {"id": "wiki", "name": "Wiki", "saml": settings, "access": {"groups": [STAFF]}})
        metadata = account.read(f"{self.path}/metadata").expect(200).text
        self.certificate: str = re.findall(r"X509Certificate>([^<]+)</", metadata)[0]

    def try_cookie(self, node: Node, person: Person, session: Session, source_ip: str = OFFICE_IP) -> bool:
        """Whether the browser gets an assertion. If so, it must be signed, and about this person."""
        request_id = f"_{secrets.token_hex(16)}"
        request = REQUEST.format(id=request_id, now=time.strftime("%FT%TZ", time.gmtime()))
        query = urlencode({"SAMLRequest": base64.b64encode(zlib.compress(request.encode(), wbits=-zlib.MAX_WBITS))})
        page = send(node.http_port, "GET", f"{self.path}/sso?{query}", None, {"cookie": session.cookie}, source_ip)

        field = re.search(r'name="SAMLResponse" value="([^"]+)"', page.expect(200, 302, 303, 403).text)
        if not field:
            return False

        # The signature of the whole response.
        expected = SignatureConfiguration(location="./")
        result = XMLVerifier().verify(base64.b64decode(field[1]), x509_cert=self.certificate, expect_config=expected)
        response = result.signed_xml
        name_id = response.findtext(f".//{{{ASSERTION}}}NameID")
        require(response.get("InResponseTo") == request_id, f"{page.request} responds to another request")
        require(name_id in (None, person.id), f"the assertion for {person.name} is about {name_id}")
        return name_id is not None
