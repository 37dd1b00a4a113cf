"""The life of one team. Only its thread changes its people, so what a node must show of them is always known."""

import itertools
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from random import Random
from typing import Literal, TypeVar

import tally
from checks import Checks
from outcomes import retry
from people import DEPARTMENTS, ROLES, Person
from personnel import Personnel

T = TypeVar("T")
Source = Literal["API", "SCIM", "import"]

HEADCOUNT = 20
STEP_S = 0.4
# Leavers are deleted when the team has more than this.
KEPT_LEAVERS = 4
IMPORT_ROWS = 10

SCIM_DEPARTURES = ("SCIM active=false", "SCIM delete")
LOCAL_DEPARTURES = ("disable", "delete", "end date of user", "end date of membership")


class Team:
    def __init__(self, name: str, source: Source, random: Random, personnel: Personnel, checks: Checks) -> None:
        self.name = name
        self.source = source
        self.random = random
        self.personnel = personnel
        self.checks = checks
        self.cluster = checks.cluster

        self.everybody: list[Person] = []
        self.members: list[Person] = []
        self.leavers: deque[Person] = deque()
        self.departures = self.shuffle_forever(SCIM_DEPARTURES if source == "SCIM" else LOCAL_DEPARTURES)

    def run(self, stop: threading.Event) -> None:
        steps = (self.sign_in,) * 4 + (self.use_credential,) * 8 + (self.move,) * 6 + (self.review, self.dismiss)
        for step in self.shuffle_forever(steps):
            started = time.monotonic()
            if len(self.members) < HEADCOUNT:
                self.hire()
            step()
            # A node that is cut off is the most likely to miss a revocation.
            if any(node.is_cut_off for node in self.cluster.nodes) and len(self.members) > HEADCOUNT / 2:
                self.dismiss()
            if stop.wait(started + STEP_S - time.monotonic()):
                return

    def hire(self) -> None:
        first = len(self.everybody)
        count = IMPORT_ROWS if self.source == "import" else 1
        people = [Person(f"{self.name}-{number}") for number in range(first, first + count)]

        match self.source:
            case "API":
                self.personnel.create_by_api(people[0])
            case "SCIM":
                self.personnel.create_by_scim(people[0])
            case "import":
                self.personnel.create_by_import(people)

        for person in people:
            self.everybody.append(person)
            self.members.append(person)
            self.open_session(person)
            tally.count(f"joined: {self.source}")

    def sign_in(self) -> None:
        self.open_session(self.random.choice(self.members))

    def use_credential(self) -> None:
        probes = self.checks.list_probes(self.random.choice(self.members))
        self.checks.run_somewhere(self.random.choice(probes).run)

    def move(self) -> None:
        person = self.random.choice(self.members)
        name = self.random.choice(DEPARTMENTS + ROLES)
        if name in person.groups:
            self.personnel.remove_from_group(person, name)
        elif name in person.roles:
            self.personnel.remove_role(person, name)
        elif name in DEPARTMENTS:
            self.personnel.add_to_group(person, name)
        else:
            self.personnel.assign_role(person, name)

        if name in ROLES:
            self.checks.run_at(self.cluster.nodes, [self.checks.build_permission_probe(person, name).run])
        self.checks.run_somewhere(partial(self.checks.check_record, person=person))
        tally.count("moved")

    def review(self) -> None:
        """Anybody who ever joined."""
        self.checks.check_record_at(self.cluster.nodes, self.random.choice(self.everybody))

    def dismiss(self) -> None:
        # Longest-serving first, so that each record has lived through some faults.
        person = self.members.pop(0)
        way = next(self.departures)
        self.checks.check_record_at(self.cluster.connected_nodes, person)
        # The positive control: the probes that must fail in a moment work now.
        self.checks.check_credentials_somewhere(person)

        self.find_departure(way)(person)
        person.end_sessions()
        if way.startswith("end date"):
            self.checks.check_expiry(person)
        self.checks.check_credentials_everywhere(person)
        tally.count(f"left: {way}")

        if way == "disable" and self.random.random() < 0.5:
            self.rehire(person)
        else:
            self.leavers.append(person)
        if len(self.leavers) > KEPT_LEAVERS:
            self.purge(self.leavers.popleft())

    def rehire(self, person: Person) -> None:
        """The password works again, but no session from before."""
        self.personnel.enable(person)
        self.checks.check_credentials_everywhere(person)
        self.open_session(person)
        self.members.append(person)
        tally.count("rehired")

    def purge(self, person: Person) -> None:
        self.checks.check_record_at(self.cluster.connected_nodes, person)
        self.checks.check_credentials_everywhere(person)
        if person.status != "deleted":
            self.find_departure("SCIM delete" if self.source == "SCIM" else "delete")(person)

    def open_session(self, person: Person) -> None:
        session = retry(lambda: self.checks.oidc.sign_in(person))
        person.sessions = [*person.sessions[:1], session]
        tally.count("OIDC code flows")

    def find_departure(self, way: str) -> Callable[[Person], None]:
        return {
            "SCIM active=false": self.personnel.disable_by_scim,
            "SCIM delete": self.personnel.delete_by_scim,
            "disable": self.personnel.disable,
            "delete": self.personnel.delete,
            "end date of user": self.personnel.expire_user,
            "end date of membership": self.personnel.expire_membership,
        }[way]

    def shuffle_forever(self, items: tuple[T, ...]) -> Iterator[T]:
        """Each item once in every round, so that even a short run has all."""
        return itertools.chain.from_iterable(self.random.sample(items, len(items)) for _ in itertools.count())
