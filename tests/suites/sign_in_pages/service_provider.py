"""A SAML application on pysaml2. Each GET begins a sign-in, and the ACS shows who has signed in.

It runs in Debian's own Python. Arguments: its port, a directory with `site.crt` and `site.key`, and the metadata of its provider.
"""

import html
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

from saml2 import BINDING_HTTP_POST
from saml2.client import Saml2Client
from saml2.config import SPConfig

PORT, DIRECTORY, METADATA = sys.argv[1:]
URL = f"https://127.0.0.1:{PORT}"
SERVICE = {"endpoints": {"assertion_consumer_service": [(f"{URL}/acs", BINDING_HTTP_POST)]}, "want_assertions_signed": True}
CLIENT = Saml2Client(SPConfig().load({"entityid": URL, "service": {"sp": SERVICE}, "metadata": {"local": [METADATA]}}))
OUTSTANDING: dict[str, str] = {}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path != "/":
            self.send_error(404)
            return

        request, redirect = CLIENT.prepare_for_authenticate()
        OUTSTANDING[request] = "/"
        self.send_response(303)
        self.send_header("Location", dict(redirect["headers"])["Location"])
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        response = CLIENT.parse_authn_request_response(form["SAMLResponse"], BINDING_HTTP_POST, OUTSTANDING)

        body = f"<p>Signed in as {html.escape(response.name_id.text)}</p>".encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{DIRECTORY}/site.crt", f"{DIRECTORY}/site.key")

    server = ThreadingHTTPServer(("127.0.0.1", int(PORT)), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()


if __name__ == "__main__":
    main()
