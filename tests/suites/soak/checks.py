"""Compares the nodes with what they have acknowledged: the records of people, and which credentials work."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

import tally
from account import Account
from nodes import Node
from oidc import OidcApplication
from outcomes import Unknown, require, retry, wait_until
from people import Person, Record

from ldap import LdapApplication
from saml import SamlApplication

PROBES = ("OIDC cookie", "SAML cookie", "userinfo", "introspection", "refresh token", "password", "LDAP bind", "LDAP search", "permission")


@dataclass(frozen=True)
class Probe:
    """One use of a credential, and whether it must work."""

    name: str
    person: Person
    attempt: Callable[[Node], bool]
    must_work: bool

    def run(self, node: Node) -> None:
        if node.is_cut_off and not self.must_work:
            tally.count("revoked, tried at a cut-off node")

        works = self.attempt(node)
        verdict = "accepted" if works else "rejected"
        require(works == self.must_work, f"{node.name} has {verdict} the {self.name} of {self.person}")
        tally.count(f"{verdict}: {self.name}")


class Checks:
    def __init__(self, account: Account) -> None:
        self.account = account
        self.cluster = account.cluster
        self.oidc = OidcApplication(account)
        self.saml = SamlApplication(account)
        self.ldap = LdapApplication(account)
        self.pool = ThreadPoolExecutor(200)

    def list_probes(self, person: Person) -> list[Probe]:
        probes = [
            Probe("password", person, partial(self.oidc.try_password, person=person), person.status == "active"),
            Probe("LDAP bind", person, partial(self.ldap.try_bind, person=person), person.has_access),
            Probe("LDAP search", person, partial(self.ldap.try_search, person=person), person.has_access),
        ]
        uses = {
            "OIDC cookie": self.oidc.try_cookie,
            "SAML cookie": self.saml.try_cookie,
            "userinfo": self.oidc.try_userinfo,
            "introspection": self.oidc.try_introspection,
            "refresh token": self.oidc.try_refresh,
        }
        for session in person.sessions + person.revoked_sessions:
            is_live = session in person.sessions
            probes += [Probe(name, person, partial(use, person=person, session=session), is_live) for name, use in uses.items()]
        return probes

    def build_permission_probe(self, person: Person, role: str) -> Probe:
        def try_permission(node: Node) -> bool:
            return self.account.read_at(node, f"check?user=by-id/{person.id}&permission=articles:{role}").expect(200).json["allowed"]

        return Probe("permission", person, try_permission, person.status == "active" and role in person.roles)

    def check_credentials_somewhere(self, person: Person) -> None:
        """Every probe gets a verdict, from any node."""
        for probe in self.list_probes(person):
            self.run_somewhere(probe.run)

    def check_credentials_everywhere(self, person: Person) -> None:
        self.run_at(self.cluster.nodes, [probe.run for probe in self.list_probes(person)])

    def check_record(self, node: Node, person: Person) -> None:
        record = self.read_record(node, person)
        require(record == person.record, f"{node.name} shows {record} for {person}")
        tally.count("records read back")

    def check_record_at(self, nodes: list[Node], person: Person) -> None:
        self.run_at(nodes, [partial(self.check_record, person=person)])

    def check_expiry(self, person: Person) -> None:
        """The leader applies an end date within seconds. No credential works meanwhile, but the user is still listed."""
        self.run_at(self.cluster.nodes, [probe.run for probe in self.list_probes(person) if probe.name != "LDAP search"])
        wait_until(f"{person} has expired", lambda: self.read_record(self.cluster.pick_node(), person) == person.record)

    def check_everybody(self, node: Node, people: list[Person]) -> None:
        """For the end of the run, when the node must give a verdict on everything."""
        users = retry(lambda: self.account.list_at(node, "users"))
        listed = sorted(user["name"] for user in users if not user["is_root"])
        expected = sorted(person.name for person in people if person.status != "deleted")
        require(listed == expected, f"the users of {node.name} differ in {set(listed) ^ set(expected) or 'duplicates'}")

        checks = [partial(self.check_record, node, person) for person in people]
        checks += [partial(probe.run, node) for person in people for probe in self.list_probes(person)]
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(retry, checks))

    def run_somewhere(self, check: Callable[[Node], None]) -> None:
        retry(lambda: check(self.cluster.pick_node()))

    def run_at(self, nodes: list[Node], checks: list[Callable[[Node], None]]) -> None:
        """All at once, and without retries: a node may be unavailable, but never wrong."""
        for future in [self.pool.submit(check, node) for check in checks for node in nodes]:
            with suppress(Unknown):
                future.result()

    def read_record(self, node: Node, person: Person) -> Record:
        path = f"users/{person.id}"
        user = self.account.read_at(node, path).expect(200, 404)
        if user.status == 404:
            return Record("deleted")

        groups = frozenset(group["name"] for group in self.account.list_at(node, f"{path}/groups"))
        roles = frozenset(self.account.list_at(node, f"{path}/roles"))
        return Record(user.json["status"], groups, roles)
