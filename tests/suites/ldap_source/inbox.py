"""An SMTP server on loopback: inbox.py PORT DIRECTORY

It creates DIRECTORY once it listens, and stores the decoded subject and parts of each email there, as RECIPIENT.NUMBER.
It needs no package, because the suite's network namespace reaches no registry.
"""

import asyncio
import email
import email.policy
import itertools
import sys
from pathlib import Path

port, directory = int(sys.argv[1]), Path(sys.argv[2])
numbers = itertools.count(1)


def store(recipient: str, data: bytes) -> None:
    message = email.message_from_bytes(data, policy=email.policy.default)
    parts = [part.get_content() for part in message.walk() if part.get_content_maintype() == "text"]
    # No reader may see half an email.
    draft = directory / ".draft"
    draft.write_text("\n".join([f"Subject: {message['Subject']}", *parts]).replace("\r", ""), encoding="utf-8")
    draft.rename(directory / f"{recipient}.{next(numbers)}")


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    recipient = ""
    writer.write(b"220 localhost\r\n")
    while (line := await reader.readline()) not in (b"", b"QUIT\r\n"):
        if line.startswith(b"RCPT"):
            recipient = line.decode().partition("<")[2].partition(">")[0]
        elif line == b"DATA\r\n":
            writer.write(b"354 Go on\r\n")
            data = await reader.readuntil(b"\r\n.\r\n")
            store(recipient, data.removesuffix(b".\r\n").replace(b"\r\n..", b"\r\n."))
        writer.write(b"250 OK\r\n")
    writer.write(b"221 Bye\r\n")
    writer.close()


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", port, limit=1 << 22)
    directory.mkdir()
    await server.serve_forever()


asyncio.run(main())
