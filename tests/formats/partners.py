"""The servers for which nodes store secrets: identity providers, password sources, SMS gateways, SCIM, LDAP and SMTP.

A node never sends a stored secret to another URL. So these servers must listen where they did during the recording, and
checks that run at the same time take turns.
"""

import base64
import contextlib
import errno
import http.server
import json
import pathlib
import ssl
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qsl, unquote_plus

from credentials import PASSWORD
from ldap_peers import Directory, Entry
from peers import Key, Mailbox, Server, claims_of, wait_for
from scim_peers import ScimApplication

# No node listens at this address, so none takes one of the ports.
PARTNER_HOST = "127.0.0.3"
HTTPS_PORT = 20443
LDAP_PORT = 20389
SMTP_PORT = 20025
PARTNER_URL = f"https://{PARTNER_HOST}:{HTTPS_PORT}"

# What nodes must present to each of the servers.
SECRET = "secret-that-only-the-partners-know"
SMTP_TOKEN = "access-token-for-smtp"
# The key of the identity providers, and the one with which nodes authenticate at Apple.
PROVIDER_KEY = Key(0x5EED_0001 << 200)
APPLE_KEY = Key(0x5EED_0002 << 200)
# Requests with this number or login fail, so that the node stores an error.
BROKEN_PHONE = "+447700900999"
BROKEN_LOGIN = "broken"

READER_DN = "cn=reader,dc=corp"


def create_person(name: str) -> Entry:
    return {
        "objectClass": ["inetOrgPerson"],
        "entryUUID": [str(uuid.uuid5(uuid.NAMESPACE_X500, name))],
        "uid": [name],
        "sn": ["Directory"],
        "mail": [f"{name}@corp.example.com"],
        "userPassword": [PASSWORD],
        "pwdChangedTime": ["20260101000000Z"],
    }


ENTRIES: dict[str, Entry] = {
    READER_DN: {"userPassword": [SECRET]},
    "uid=lena,ou=people,dc=corp": create_person("lena"),
    "uid=lars,ou=people,dc=corp": create_person("lars"),
    "cn=Plant,ou=groups,dc=corp": {
        "objectClass": ["groupOfNames"],
        "entryUUID": [str(uuid.uuid5(uuid.NAMESPACE_X500, "Plant"))],
        "cn": ["Plant"],
        "member": ["uid=lena,ou=people,dc=corp"],
    },
}


def has_secret(authorization: str, fields: dict[str, str]) -> bool:
    scheme, _, value = authorization.partition(" ")
    if scheme == "Basic":
        value = unquote_plus(base64.b64decode(value).decode().partition(":")[2])
    return SECRET in (value, fields.get("client_secret")) or APPLE_KEY.has_signed(fields.get("client_secret", ""))


class WebServer(Server):
    """An HTTPS server that plays each partner below a path of its own."""

    def __init__(self, pem: pathlib.Path) -> None:
        server = self
        # The last SMS to each number.
        self.messages = dict[str, str]()
        self.application = ScimApplication()
        # The last logout token or webhook event, by its path.
        self.received = dict[str, dict[str, Any]]()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if self.path.startswith("/scim/"):
                    self.do_POST()
                else:
                    self.send_json(200, server.read_document(self.path, self.headers.get("authorization", "")))

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers.get("content-length", 0))).decode()
                fields = json.loads(body) if body.startswith("{") else dict(parse_qsl(body))
                if self.path in ("/logout", "/realm/logout", "/siem"):
                    server.received[self.path] = fields
                    self.send_json(200, None)
                elif not has_secret(self.headers.get("authorization", ""), fields):
                    self.send_json(403, {"error": "invalid_client"})
                elif self.path.startswith("/scim/"):
                    self.send_json(*server.application.handle(self.command, self.path, fields))
                else:
                    self.send_json(*server.handle_post(self.path, fields))

            do_PATCH = do_PUT = do_POST

            def send_json(self, status: int, value: Any) -> None:
                body = b"" if value is None else json.dumps(value).encode()
                self.send_response(status)
                self.send_header("content-type", "application/json")
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        super().__init__((PARTNER_HOST, HTTPS_PORT), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        self.socket = context.wrap_socket(self.socket, server_side=True)

    def read_document(self, path: str, authorization: str) -> Any:
        person = claims_of(authorization)
        if path == "/github/user":
            return {"id": 42, "login": "octocat"}
        if path.startswith("/github/user/emails"):
            return [{"email": person.get("email"), "primary": True, "verified": True}]
        if path == "/jwks":
            return {"keys": [PROVIDER_KEY.jwk()]}

        issuer = PARTNER_URL + path.removesuffix("/.well-known/openid-configuration")
        endpoints = {"authorization_endpoint": f"{issuer}/authorize", "token_endpoint": f"{issuer}/access_token"}
        return {"issuer": issuer, "jwks_uri": f"{PARTNER_URL}/jwks", **endpoints}

    def handle_post(self, path: str, fields: dict[str, str]) -> tuple[int, Any]:
        if BROKEN_PHONE in fields.values() or BROKEN_LOGIN in fields.values():
            return 500, {"error": "server_error"}
        if path.endswith("/access_token"):
            # The browser's authorization code is the token, so the provider needs no state.
            return 200, {"token_type": "Bearer", "access_token": fields["code"], "id_token": fields["code"]}
        if path == "/smtp":
            is_known = fields.get("refresh_token") == SECRET
            return (200, {"token_type": "Bearer", "access_token": SMTP_TOKEN}) if is_known else (400, None)
        if path == "/passwords":
            return (204 if fields["password"] == PASSWORD else 401), None

        if path == "/sms":
            self.messages[fields["to"]] = fields["text"]
        return 201, {}


@dataclass
class Partners:
    web: WebServer
    directory: Directory
    mailbox: Mailbox


@contextlib.contextmanager
def serve_partners(pem: pathlib.Path) -> Iterator[Partners]:
    """Waits until no other check has the ports. Whoever has the first has them all."""

    def take_port() -> WebServer | None:
        try:
            return WebServer(pem)
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            return None

    with (
        wait_for(f"free port at {PARTNER_URL}", take_port, seconds=600) as web,
        Directory(PARTNER_HOST, LDAP_PORT, ENTRIES) as directory,
        Mailbox(PARTNER_HOST, SMTP_PORT) as mailbox,
    ):
        yield Partners(web, directory, mailbox)
