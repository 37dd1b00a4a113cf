"""An application that binds and searches with ldap3."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress

from account import Account
from ldap3 import NONE, Connection, Server
from ldap3.core.exceptions import LDAPCommunicationError, LDAPException
from nodes import Node
from outcomes import Unknown, require
from people import SHARED_GROUPS, STAFF, Person
from transport import TIMEOUT_S


class LdapApplication:
    def __init__(self, account: Account) -> None:
        settings = {"ldap": {}, "access": {"groups": [STAFF]}, "shared_groups": SHARED_GROUPS}
        created = account.write("POST", "clients", {"id": "mail", "name": "Mail", **settings})
        self.base: str = created["ldap"]["base_dn"]
        self.secret: str = created["client_secret"]

    def try_bind(self, node: Node, person: Person) -> bool:
        with connect(node, f"uid={person.name},ou=people,{self.base}", person.password) as connection:
            connection.bind()
            return read_result(connection, "success", "invalidCredentials") == "success"

    def try_search(self, node: Node, person: Person) -> bool:
        """Whether the tree has the person. If so, it must have their shared groups."""
        with connect(node, f"cn=reader,{self.base}", self.secret) as connection:
            connection.bind()
            read_result(connection, "success")
            connection.search(self.base, f"(uid={person.name})", attributes=["memberOf"])
            read_result(connection, "success")
            found = [set(entry["attributes"]["memberOf"]) for entry in connection.response]

        expected = {f"cn={group},ou=groups,{self.base}" for group in person.groups if group in SHARED_GROUPS}
        require(found in ([], [expected]), f"LDAP at {node.name} has {person.name} in {found}, not in {expected}")
        return bool(found)


@contextmanager
def connect(node: Node, dn: str, password: str) -> Iterator[Connection]:
    server = Server("127.0.0.1", node.ldap_port, get_info=NONE, connect_timeout=TIMEOUT_S)
    connection = Connection(server, dn, password, receive_timeout=TIMEOUT_S)
    try:
        yield connection
    except LDAPCommunicationError as error:
        raise Unknown(f"LDAP at {node.name}: {error}") from error
    finally:
        with suppress(LDAPException):
            connection.unbind()


def read_result(connection: Connection, *expected: str) -> str:
    result = connection.result["description"]
    if result in ("busy", "unavailable"):
        raise Unknown(f"LDAP at {connection.server}: {result}")
    require(result in expected, f"LDAP at {connection.server}: {connection.result}")
    return result
