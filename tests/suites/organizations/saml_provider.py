"""A customer's SAML identity provider: pysaml2 with a sign-in form that accepts any email address.

It runs in Debian's own Python. Arguments: its port, a directory with `site.crt` and `site.key`, and our entity ID and ACS URL.
"""

import html
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from saml2 import BINDING_HTTP_POST, BINDING_HTTP_REDIRECT, saml, xmldsig
from saml2.config import IdPConfig
from saml2.metadata import entity_descriptor
from saml2.server import Server

PORT, DIRECTORY, ENTITY_ID, ACS_URL = sys.argv[1:]
URL = f"https://127.0.0.1:{PORT}"
CERTIFICATE, KEY = f"{DIRECTORY}/site.crt", f"{DIRECTORY}/site.key"

# What an administrator enters by hand at a provider that imports no metadata.
SERVICE_PROVIDER = f"""<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="{html.escape(ENTITY_ID)}">
<SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
<AssertionConsumerService index="0" Binding="{BINDING_HTTP_POST}" Location="{html.escape(ACS_URL)}"/>
</SPSSODescriptor></EntityDescriptor>"""

SERVICE = {
    "endpoints": {"single_sign_on_service": [(f"{URL}/sso", BINDING_HTTP_REDIRECT)]},
    "policy": {"default": {"name_form": saml.NAME_FORMAT_URI}},
}
CONFIG = IdPConfig().load(
    {"entityid": URL, "service": {"idp": SERVICE}, "key_file": KEY, "cert_file": CERTIFICATE, "metadata": {"inline": [SERVICE_PROVIDER]}}
)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/metadata":
            self.respond("application/xml", str(entity_descriptor(CONFIG)))
        else:
            self.respond("text/html", '<form method="post"><input name="login"><button>Sign in with SAML</button></form>')

    def do_POST(self) -> None:
        query = dict(parse_qsl(urlsplit(self.path).query))
        email = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))["login"]

        server = Server(config=CONFIG)
        request = server.parse_authn_request(query["SAMLRequest"], BINDING_HTTP_REDIRECT)
        response = server.create_authn_response(
            {"mail": [email], "givenName": [email.partition("@")[0]], "isMemberOf": ["auditors"]},
            name_id=saml.NameID(format=saml.NAMEID_FORMAT_PERSISTENT, text=f"id-{email}"),
            authn={"class_ref": saml.AUTHN_PASSWORD_PROTECTED},
            sign_alg=xmldsig.SIG_RSA_SHA256,
            digest_alg=xmldsig.DIGEST_SHA256,
            sign_assertion=True,
            **server.response_args(request.message),
        )

        form = server.apply_binding(BINDING_HTTP_POST, str(response), ACS_URL, query.get("RelayState", ""), response=True)
        self.respond("text/html", form["data"])

    def respond(self, content_type: str, text: str) -> None:
        body = text.encode()
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(CERTIFICATE, KEY)

    server = ThreadingHTTPServer(("127.0.0.1", int(PORT)), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()


if __name__ == "__main__":
    main()
