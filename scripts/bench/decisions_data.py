"""The roles, groups, resources and bindings of the benchmark `decisions`, and the requests about them.

Users are in teams, and teams in departments. Records are in folders, folders in projects, and projects in spaces.
Each department views one space and some records without a parent. All other bindings let one user edit one record.
"""

import random
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

ROLES = {"viewer": ["record:read"], "editor": ["record:read", "record:write"]}
# Each number divides those before it, so user N and record N belong to department N % DEPARTMENTS.
MEMBERS, FOLDERS, TEAMS, DEPARTMENTS = 1_000, 100, 50, 5
PROJECTS, SPACES = TEAMS, DEPARTMENTS
LOOSE_RECORDS = 100


@dataclass(frozen=True)
class Question:
    user: int
    action: str
    record: str
    is_allowed: bool

    def body(self) -> dict[str, Any]:
        return {"subject": {"type": "user", "id": f"u-{self.user}"}, "action": {"name": self.action},
                "resource": {"type": "record", "id": self.record}}


def list_memberships() -> Iterator[tuple[str, str]]:
    """Each member with the name of its group."""
    yield from ((f"groups/team-{team}", f"department-{team % DEPARTMENTS}") for team in range(TEAMS))
    yield from ((f"users/u-{user}", f"team-{user % TEAMS}") for user in range(MEMBERS))


@dataclass(frozen=True)
class Data:
    records: int
    bindings: int

    @property
    def edit_bindings(self) -> int:
        return self.bindings - SPACES - LOOSE_RECORDS

    def list_parents(self) -> Iterator[tuple[str, str]]:
        """Each resource with its parent."""
        yield from ((f"project/{project}", f"space/{project % SPACES}") for project in range(PROJECTS))
        yield from ((f"folder/{folder}", f"project/{folder % PROJECTS}") for folder in range(FOLDERS))
        yield from ((f"record/{record}", f"folder/{record % FOLDERS}") for record in range(self.records))

    def list_bindings(self) -> Iterator[tuple[str, str, str]]:
        """The principal, the role and the resource of each binding."""
        for space in range(SPACES):
            yield f"groups/department-{space}", "viewer", f"space/{space}"
        for record in range(LOOSE_RECORDS):
            yield f"groups/department-{record % DEPARTMENTS}", "viewer", f"record/loose-{record}"
        for number in range(self.edit_bindings):
            user, record = self.find_editor(number)
            yield f"users/u-{user}", "editor", f"record/{record}"

    def find_editor(self, number: int) -> tuple[int, int]:
        """The user and the record of a binding of `editor`."""
        turn, record = divmod(number, self.records)
        return (record + turn + 1) % MEMBERS, record

    def is_editor(self, user: int, record: int) -> bool:
        return user in (self.find_editor(number)[0] for number in range(record, self.edit_bindings, self.records))

    def may_read(self, user: int, record: int) -> bool:
        return user % DEPARTMENTS == record % SPACES or self.is_editor(user, record)

    def draw_direct(self, rng: random.Random) -> Question:
        """The department's role is on the record itself."""
        user = rng.randrange(MEMBERS)
        return Question(user, "read", f"loose-{rng.randrange(user % DEPARTMENTS, LOOSE_RECORDS, DEPARTMENTS)}", True)

    def draw_inherited(self, rng: random.Random) -> Question:
        """The department's role is on the third ancestor."""
        user = rng.randrange(MEMBERS)
        return Question(user, "read", str(rng.randrange(user % DEPARTMENTS, self.records, DEPARTMENTS)), True)

    def draw_own(self, rng: random.Random) -> Question:
        user, record = self.find_editor(rng.randrange(self.edit_bindings))
        return Question(user, "write", str(record), True)

    def draw_any(self, rng: random.Random) -> Question:
        """About four in five are denied."""
        user, record = rng.randrange(MEMBERS), rng.randrange(self.records)
        return Question(user, "read", str(record), self.may_read(user, record))

    def draw_mixed(self, rng: random.Random) -> Question:
        return rng.choice((self.draw_own, self.draw_inherited, self.draw_any))(rng)
