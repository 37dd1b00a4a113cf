"""An SMTP server for the manual's examples. It stores each email as a numbered file with headers and plain text.

usage: smtp_mock.py HOST:PORT DIRECTORY
"""

import email
import email.policy
import itertools
import socketserver
import sys
from pathlib import Path

NUMBERS = itertools.count(1)


def store(raw: bytes) -> None:
    """Writes a decoded email. Readers never see half of it."""
    message = email.message_from_bytes(raw, policy=email.policy.default)
    body = message.get_body(("plain",))
    headers = "".join(f"{name}: {message[name]}\n" for name in ("From", "To", "Subject"))
    file = Path(sys.argv[2]) / f"{next(NUMBERS):04}.part"
    file.write_text(f"{headers}\n{body.get_content() if body else ''}".replace("\r", ""), encoding="utf-8")
    file.rename(file.with_suffix(".txt"))


class Session(socketserver.StreamRequestHandler):
    """Accepts every command."""

    def handle(self) -> None:
        self.wfile.write(b"220 mock\r\n")
        for line in self.rfile:
            if line.upper().startswith(b"QUIT"):
                return
            if line.upper().startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                lines = itertools.takewhile(lambda line: line != b".\r\n", self.rfile)
                store(b"".join(line.removeprefix(b".") for line in lines))
            self.wfile.write(b"250 2.0.0 OK\r\n")


class Server(socketserver.ThreadingTCPServer):
    """Can listen again right after the previous page."""

    allow_reuse_address = daemon_threads = True


if __name__ == "__main__":
    host, port = sys.argv[1].split(":")
    with Server((host, int(port)), Session) as server:
        print("ready", flush=True)
        server.serve_forever()
