"""The encoding of ASN.1 values, as far as LDAP messages, certificates and keys need it."""

import io
from typing import BinaryIO

BOOLEAN = 0x01
INTEGER = 0x02
BITS = 0x03
OCTETS = 0x04
OID = 0x06
ENUMERATED = 0x0A
UTF8 = 0x0C
TIME = 0x17
SEQUENCE = 0x30
SET = 0x31

# The tag and the content.
Element = tuple[int, bytes]


def encode_element(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    if len(content) < 0x80:
        return bytes([tag, len(content)]) + content

    size = (len(content).bit_length() + 7) // 8
    return bytes([tag, 0x80 | size]) + len(content).to_bytes(size) + content


def encode_text(text: str) -> bytes:
    return encode_element(OCTETS, text.encode())


def encode_number(number: int, tag: int = INTEGER) -> bytes:
    return encode_element(tag, number.to_bytes(number.bit_length() // 8 + 1))


def read_element(stream: BinaryIO) -> Element | None:
    """None at the end of the stream."""
    head = stream.read(2)
    if len(head) < 2:
        return None

    length = head[1] if head[1] < 0x80 else int.from_bytes(stream.read(head[1] & 0x7F))
    return head[0], stream.read(length)


def decode_elements(content: bytes) -> list[Element]:
    stream = io.BytesIO(content)
    return list(iter(lambda: read_element(stream), None))
