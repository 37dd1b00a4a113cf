"""Both ends of LDAP, in small: a directory that nodes read, and an application that binds at a node."""

import socket
import socketserver
from collections.abc import Iterator

import ber
from ber import decode_elements, encode_element, encode_number, encode_text
from nodes import HOST, Failure
from peers import Server

BIND = 0x60
BIND_RESULT = 0x61
SEARCH = 0x63
ENTRY = 0x64
SEARCH_RESULT = 0x65
SIMPLE_PASSWORD = 0x80

AND = 0xA0
OR = 0xA1
EQUAL = 0xA3
PRESENT = 0x87
SUBTREE = 2

SUCCESS = 0
INVALID_CREDENTIALS = 49
INSUFFICIENT_RIGHTS = 50

# The values of each attribute.
Entry = dict[str, list[str]]


def encode_message(number: int, operation: bytes) -> bytes:
    return encode_element(ber.SEQUENCE, encode_number(number), operation)


def encode_result(tag: int, code: int) -> bytes:
    return encode_element(tag, encode_number(code, ber.ENUMERATED), encode_text(""), encode_text(""))


def encode_entry(dn: str, entry: Entry) -> bytes:
    attributes = [
        encode_element(ber.SEQUENCE, encode_text(name), encode_element(ber.SET, *map(encode_text, values)))
        for name, values in entry.items()
    ]
    return encode_element(ENTRY, encode_text(dn), encode_element(ber.SEQUENCE, *attributes))


def decode_entry(content: bytes) -> Entry:
    entry = Entry()
    for _, attribute in decode_elements(decode_elements(content)[1][1]):
        name, values = decode_elements(attribute)
        entry[name[1].decode()] = sorted(value.decode() for _, value in decode_elements(values[1]))
    return entry


def matches_filter(entry: Entry, condition: ber.Element) -> bool:
    tag, content = condition
    folded = {name.lower(): [value.lower() for value in values] for name, values in entry.items()}
    if tag == PRESENT:
        return content.decode().lower() in folded

    parts = decode_elements(content)
    if tag == EQUAL:
        return parts[1][1].decode().lower() in folded.get(parts[0][1].decode().lower(), [])

    results = [matches_filter(entry, part) for part in parts] if tag in (AND, OR) else []
    return all(results) if tag == AND else any(results)


class Directory(Server):
    """An LDAP server with these entries, by DN. Only a client that has bound can search."""

    def __init__(self, host: str, port: int, entries: dict[str, Entry]) -> None:
        # The DN of each bind.
        binds = self.binds = list[str]()

        class Session(socketserver.StreamRequestHandler):
            is_bound = False

            def handle(self) -> None:
                while message := ber.read_element(self.rfile):
                    number, (tag, content), *_ = decode_elements(message[1])
                    if tag not in (BIND, SEARCH):
                        return

                    respond = self.check_bind if tag == BIND else self.search_entries
                    operations = respond(decode_elements(content))
                    self.wfile.write(b"".join(encode_message(int.from_bytes(number[1]), each) for each in operations))

            def check_bind(self, request: list[ber.Element]) -> Iterator[bytes]:
                dn = request[1][1].decode()
                binds.append(dn)
                self.is_bound = request[2][1].decode() in entries.get(dn, {}).get("userPassword", [])
                yield encode_result(BIND_RESULT, SUCCESS if self.is_bound else INVALID_CREDENTIALS)

            def search_entries(self, request: list[ber.Element]) -> Iterator[bytes]:
                for dn, entry in entries.items():
                    if self.is_bound and dn.endswith(request[0][1].decode()) and matches_filter(entry, request[6]):
                        yield encode_entry(dn, entry)
                yield encode_result(SEARCH_RESULT, SUCCESS if self.is_bound else INSUFFICIENT_RIGHTS)

        super().__init__((host, port), Session)
        self.url = f"ldap://{host}:{self.server_address[1]}"


def search_node(port: int, dn: str, password: str, base: str) -> tuple[int, list[Entry]]:
    """Binds at a node. Returns the result code of the bind, and the entries below `base` that it may then read."""
    bind = encode_element(BIND, encode_number(3), encode_text(dn), encode_element(SIMPLE_PASSWORD, password.encode()))
    scope = encode_number(SUBTREE, ber.ENUMERATED) + encode_number(0, ber.ENUMERATED)
    limits = encode_number(0) + encode_number(0) + encode_number(0, ber.BOOLEAN)
    everything = encode_element(PRESENT, b"objectClass") + encode_element(ber.SEQUENCE)
    search = encode_element(SEARCH, encode_text(base), scope, limits, everything)

    with socket.create_connection((HOST, port), timeout=30) as connection, connection.makefile("rb") as stream:

        def read_operation() -> ber.Element:
            message = ber.read_element(stream)
            if message is None:
                raise Failure(f"the node closed the LDAP connection of {dn}")
            return decode_elements(message[1])[1]

        connection.sendall(encode_message(1, bind))
        code = int.from_bytes(decode_elements(read_operation()[1])[0][1])

        connection.sendall(encode_message(2, search))
        entries = list[Entry]()
        while (operation := read_operation())[0] == ENTRY:
            entries.append(decode_entry(operation[1]))
        return code, entries
