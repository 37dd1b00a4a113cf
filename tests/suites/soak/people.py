"""What the cluster has acknowledged about each person."""

import secrets
from dataclasses import dataclass, field
from typing import Literal

DOMAIN = "example.com"
# Its members have access to all applications.
STAFF = "staff"
DEPARTMENTS = ("engineering", "finance", "sales", "support")
# Applications get only these.
SHARED_GROUPS = (STAFF, *DEPARTMENTS)
ROLES = ("author", "reviewer", "approver")

Status = Literal["active", "disabled", "deleted"]


@dataclass(frozen=True)
class Record:
    """What a node shows of a user."""

    status: Status
    groups: frozenset[str] = frozenset()
    roles: frozenset[str] = frozenset()


@dataclass(frozen=True, repr=False)
class Session:
    """What a person holds after a sign-in."""

    cookie: str
    access_token: str
    refresh_token: str


@dataclass(eq=False)
class Person:
    name: str
    id: str = ""
    password: str = field(default_factory=lambda: secrets.token_urlsafe(18), repr=False)
    status: Status = "active"
    groups: set[str] = field(default_factory=set)
    roles: set[str] = field(default_factory=set)
    # The person's first session and the latest one, if they have not been revoked.
    sessions: list[Session] = field(default_factory=list)
    revoked_sessions: list[Session] = field(default_factory=list)

    def end_sessions(self) -> None:
        self.revoked_sessions += self.sessions
        self.sessions = []

    @property
    def email(self) -> str:
        return f"{self.name}@{DOMAIN}"

    @property
    def has_access(self) -> bool:
        return self.status == "active" and STAFF in self.groups

    @property
    def record(self) -> Record:
        if self.status == "deleted":
            return Record("deleted")
        return Record(self.status, frozenset(self.groups), frozenset(self.roles))
