"""An LDAP client that binds once and counts the entries of searches, so that a time includes no start of a process."""

import socket

from processes import Failed

BOOLEAN, INTEGER, OCTETS, ENUMERATED, SEQUENCE = 0x01, 0x02, 0x04, 0x0A, 0x30
BIND, SEARCH, ENTRY, PASSWORD = 0x60, 0x63, 0x64, 0x80
OPERATORS = {"&": 0xA0, "|": 0xA1, "!": 0xA2}
EQUAL, SUBSTRINGS, PRESENT, INITIAL, ANY, FINAL = 0xA3, 0xA4, 0x87, 0x80, 0x81, 0x82
SUBTREE = 2
SUCCESS, TIME_LIMIT_EXCEEDED, SIZE_LIMIT_EXCEEDED = 0, 3, 4


class Client:
    def __init__(self, address: str, dn: str, password: str) -> None:
        host, _, port = address.rpartition(":")
        self.socket = socket.create_connection((host, int(port)), timeout=60)
        self.stream = self.socket.makefile("rb")
        self.sent = 0
        self.send(encode(BIND, encode_number(3), encode_text(dn), encode_text(password, PASSWORD)))

    def close(self) -> None:
        self.stream.close()
        self.socket.close()

    def search(self, base: str, condition: str, attributes: list[str], limit: int = 0) -> int:
        """The number of entries: at most `limit`, unless that is 0."""
        scope = encode_number(SUBTREE, ENUMERATED) + encode_number(0, ENUMERATED)
        limits = encode_number(limit) + encode_number(0) + encode_number(0, BOOLEAN)
        wanted = encode(SEQUENCE, *map(encode_text, attributes))
        return self.send(encode(SEARCH, encode_text(base), scope, limits, encode_filter(condition)[0], wanted))

    def send(self, request: bytes) -> int:
        """Waits for the result, and returns the number of entries before it."""
        self.sent += 1
        self.socket.sendall(encode(SEQUENCE, encode_number(self.sent), request))

        entries = 0
        while (operation := self.read_operation())[0] == ENTRY:
            entries += 1

        start = 2 + (operation[1] & 0x7F if operation[1] & 0x80 else 0)
        code = operation[start + 2]
        if code not in (SUCCESS, SIZE_LIMIT_EXCEEDED):
            raise Failed("time limit exceeded" if code == TIME_LIMIT_EXCEEDED else f"LDAP result {code}")
        return entries

    def read_operation(self) -> bytes:
        """The next message, without its ID."""
        head = self.stream.read(2)
        if len(head) < 2:
            raise Failed("the node has closed the LDAP connection")
        length = int.from_bytes(self.stream.read(head[1] & 0x7F)) if head[1] & 0x80 else head[1]
        message = self.stream.read(length)
        return message[2 + message[1] :]


def encode_filter(text: str) -> tuple[bytes, str]:
    """The first filter of a text (RFC 4515, without escapes and order), and the rest of the text."""
    if text[1] in OPERATORS:
        parts, rest = [], text[2:]
        while rest[0] != ")":
            part, rest = encode_filter(rest)
            parts.append(part)
        return encode(OPERATORS[text[1]], *parts), rest[1:]

    item, _, rest = text[1:].partition(")")
    name, _, value = item.partition("=")
    if value == "*":
        return encode_text(name, PRESENT), rest
    if "*" not in value:
        return encode(EQUAL, encode_text(name), encode_text(value)), rest

    first, *middle, last = value.split("*")
    pieces = [(first, INITIAL), *((piece, ANY) for piece in middle), (last, FINAL)]
    substrings = encode(SEQUENCE, *(encode_text(piece, tag) for piece, tag in pieces if piece))
    return encode(SUBSTRINGS, encode_text(name), substrings), rest


def encode(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    length = bytes([len(content)]) if len(content) < 0x80 else b"\x82" + len(content).to_bytes(2)
    return bytes([tag]) + length + content


def encode_text(text: str, tag: int = OCTETS) -> bytes:
    return encode(tag, text.encode())


def encode_number(number: int, tag: int = INTEGER) -> bytes:
    return encode(tag, number.to_bytes(number.bit_length() // 8 + 1))
