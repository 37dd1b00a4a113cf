"""What nodes talk to, in small: an SMTP server, an HTTPS receiver, an authenticator app and a passkey."""

import base64
import email
import email.policy
import hashlib
import hmac
import http.server
import json
import pathlib
import re
import secrets
import socketserver
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any, Self

from nodes import HOST, Failure

# The public URL of the clusters. Requests go to the ports of the nodes; nothing connects to this name.
BASE = "https://id.example.com"
LINK = r"[?&]t=([\w.~-]+)"


def wait_for[T](what: str, find: Callable[[], T | None], seconds: int = 60) -> T:
    end = time.monotonic() + seconds
    while (found := find()) is None:
        if time.monotonic() > end:
            raise Failure(f"after {seconds} s there is still no {what}")
        time.sleep(0.02)
    return found


class Server(socketserver.ThreadingTCPServer):
    """Serves until the end of the `with` block."""

    daemon_threads = True
    # For fixed ports, on which an earlier server has just closed connections.
    allow_reuse_address = True

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Mailbox(Server):
    """An SMTP server that keeps the recipient and the text of each email."""

    def __init__(self, host: str = HOST, port: int = 0) -> None:
        emails = self.emails = list[tuple[str, str]]()
        # What nodes have sent with XOAUTH2, in base64.
        credentials = self.credentials = list[bytes]()

        class Session(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                self.wfile.write(b"220 mailbox\r\n")
                for line in self.rfile:
                    if line.upper().startswith(b"EHLO"):
                        self.wfile.write(b"250-mailbox\r\n250 AUTH XOAUTH2\r\n")
                        continue
                    if line.upper().startswith(b"AUTH"):
                        credentials.append(line.split()[-1])
                        self.wfile.write(b"235 welcome\r\n")
                        continue
                    if line.upper().startswith(b"DATA"):
                        self.wfile.write(b"354 go on\r\n")
                        self.receive()
                    self.wfile.write(b"221 bye\r\n" if line.upper().startswith(b"QUIT") else b"250 ok\r\n")

            def receive(self) -> None:
                lines = []
                while (line := self.rfile.readline()) not in (b".\r\n", b""):
                    lines.append(line.removeprefix(b"."))
                message: Any = email.message_from_bytes(b"".join(lines), policy=email.policy.default)
                emails.append((message["to"], message.get_body(["plain"]).get_content().replace("\r", "")))

        super().__init__((host, port), Session)
        self.url = f"smtp+plain://{host}:{self.server_address[1]}"

    def take(self, to: str, pattern: str = LINK) -> str:
        """Waits for an email with the pattern, removes it, and returns the first group."""

        def find() -> str | None:
            for each in list(self.emails):
                if to in each[0] and (found := re.search(pattern, each[1], re.MULTILINE)):
                    self.emails.remove(each)
                    return found[1]
            return None

        return wait_for(f"email to {to} with {pattern}", find)


class Receiver(Server):
    """An HTTPS server that keeps path, headers and body of each POST. `pem` has its certificate and key.

    Without `pem`, it serves HTTP.
    """

    def __init__(self, pem: pathlib.Path | None, host: str = HOST, status: int = 204) -> None:
        received = self.received = list[tuple[str, dict[str, str], str]]()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["content-length"])).decode()
                received.append((self.path, {name.lower(): value for name, value in self.headers.items()}, body))
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_: Any) -> None:
                pass

        super().__init__((host, 0), Handler)
        if pem:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pem)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if pem else 'http'}://{host}:{self.server_address[1]}"

    def first(self, path: str) -> tuple[dict[str, str], str]:
        """Waits for a request to this path."""
        return wait_for(
            f"request to {path}", lambda: next((each[1:] for each in self.received if each[0] == path), None)
        )


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def claims_of(token: Any, part: int = 1) -> dict[str, Any]:
    """The claims of a JWT, or with part 0 its header; unverified. Empty for any other value."""
    try:
        return dict(json.loads(base64.urlsafe_b64decode(token.split(".")[part] + "==")))
    except (AttributeError, IndexError, TypeError, ValueError):
        return {}


def totp(secret: str, now: float) -> str:
    """The code of an authenticator app (RFC 6238)."""
    key = base64.b32decode(secret.replace(" ", ""))
    mac = hmac.digest(key, int(now // 30).to_bytes(8), "sha1")
    return f"{(int.from_bytes(mac[mac[-1] & 15 :][:4]) & 0x7FFFFFFF) % 10**6:06}"


# The curve P-256: its prime, its order and its base point.
PRIME = 2**256 - 2**224 + 2**192 + 2**96 - 1
ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
GENERATOR = (
    0x6B17D1F2E12C4247F8BCE6E563A440F277037D812DEB33A0F4A13945D898C296,
    0x4FE342E2FE1A7F9B8EE7EB4A7C0F9E162BCE33576B315ECECBB6406837BF51F5,
)


def multiple(times: int) -> tuple[int, int]:
    """A multiple of the base point."""

    def add(one: tuple[int, int], other: tuple[int, int]) -> tuple[int, int]:
        (x, y), (u, v) = one, other
        slope = (3 * x * x - 3) * pow(2 * y, -1, PRIME) if one == other else (v - y) * pow(u - x, -1, PRIME)
        across = (slope * slope - x - u) % PRIME
        return across, (slope * (x - across) - y) % PRIME

    point = GENERATOR
    for bit in f"{times:b}"[1:]:
        point = add(point, point)
        if bit == "1":
            point = add(point, GENERATOR)
    return point


class Key:
    """An ES256 key for tests, as a passkey or as the key of a client. The standard library has no ECDSA."""

    def __init__(self, private: int | None = None) -> None:
        self.private = private or 1 + secrets.randbelow(ORDER - 1)
        self.x, self.y = (part.to_bytes(32) for part in multiple(self.private))
        self.id = hashlib.sha256(self.x).digest()

    def sign(self, message: bytes) -> tuple[int, int]:
        nonce = 1 + secrets.randbelow(ORDER - 1)
        r = multiple(nonce)[0] % ORDER
        return r, pow(nonce, -1, ORDER) * (int.from_bytes(hashlib.sha256(message).digest()) + r * self.private) % ORDER

    def has_signed(self, jwt: str) -> bool:
        message, _, signature = jwt.rpartition(".")
        if not message:
            return False

        raw = base64.urlsafe_b64decode(signature + "==")
        r = int.from_bytes(raw[:32])
        digest = int.from_bytes(hashlib.sha256(message.encode()).digest())
        # With the private key, the signer's nonce can be computed.
        nonce = pow(int.from_bytes(raw[32:]), -1, ORDER) * (digest + r * self.private) % ORDER
        return multiple(nonce)[0] % ORDER == r

    def jwk(self) -> dict[str, str]:
        return {"kty": "EC", "crv": "P-256", "kid": "one", "x": encode(self.x), "y": encode(self.y)}

    def jwt(self, claims: dict[str, Any], header: dict[str, Any] | None = None) -> str:
        parts = [{"alg": "ES256"} | (header or {"kid": "one"}), claims]
        message = ".".join(encode(json.dumps(part).encode()) for part in parts)
        return f"{message}.{encode(b''.join(part.to_bytes(32) for part in self.sign(message.encode())))}"

    def create(self, options: dict[str, Any]) -> dict[str, Any]:
        """What `navigator.credentials.create` returns."""
        public = b"\xa5\x01\x02\x03\x26\x20\x01\x21\x58\x20" + self.x + b"\x22\x58\x20" + self.y
        data = self.data(0x45) + bytes(16) + len(self.id).to_bytes(2) + self.id + public
        attestation = b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58" + bytes([len(data)]) + data
        client = encode(self.client_data("create", options))
        return self.credential(clientDataJSON=client, attestationObject=encode(attestation), transports=["internal"])

    def get(self, options: dict[str, Any], owner: str) -> dict[str, Any]:
        """What `navigator.credentials.get` returns."""
        data, client = self.data(0x05), self.client_data("get", options)
        numbers = [
            part.to_bytes(part.bit_length() // 8 + 1) for part in self.sign(data + hashlib.sha256(client).digest())
        ]
        der = b"".join(bytes([2, len(number)]) + number for number in numbers)
        return self.credential(
            clientDataJSON=encode(client),
            authenticatorData=encode(data),
            signature=encode(bytes([0x30, len(der)]) + der),
            userHandle=owner,
        )

    def data(self, flags: int) -> bytes:
        return hashlib.sha256(BASE.removeprefix("https://").encode()).digest() + bytes([flags]) + bytes(4)

    def client_data(self, kind: str, options: dict[str, Any]) -> bytes:
        said = {"type": f"webauthn.{kind}", "challenge": options["challenge"], "origin": BASE, "crossOrigin": False}
        return json.dumps(said).encode()

    def credential(self, **response: Any) -> dict[str, Any]:
        names = {"id": encode(self.id), "rawId": encode(self.id)}
        return names | {"type": "public-key", "response": response, "clientExtensionResults": {}}
