"""The account with its applications and all its people."""

import threading
from collections.abc import Callable
from random import Random

from account import Account
from checks import Checks
from governance import Governance
from nodes import TRAILS, Cluster, Node
from people import Person
from personnel import Personnel
from policies import Policies
from team import Source, Team

# Only one team imports, because imports of an account wait for each other.
TEAMS: dict[str, Source] = {"amber": "API", "birch": "API", "cedar": "API", "delta": "SCIM", "ember": "SCIM", "fjord": "import"}


class Company:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.cluster = cluster
        self.account = Account(cluster)
        # A lockout would hide a password that still works.
        self.account.write("PATCH", "settings", {"lockout": {"failures": 0, "lock_for_s": 60}})
        self.personnel = Personnel(self.account)
        self.checks = Checks(self.account)

        self.policies = Policies(self.personnel, self.checks)
        self.governance = Governance(self.personnel, self.checks)
        self.teams = [Team(name, source, Random(f"{seed} {name}"), self.personnel, self.checks) for name, source in TEAMS.items()]

    @property
    def everybody(self) -> list[Person]:
        return [person for team in self.teams for person in team.everybody] + self.governance.everybody + [self.policies.traveler]

    def list_tasks(self) -> list[Callable[[threading.Event], None]]:
        return [self.policies.run, self.governance.run, *(team.run for team in self.teams)]

    def check_state(self, nodes: list[Node]) -> None:
        people = self.everybody
        for node in nodes:
            print(f"Checking {len(people):,} people and the audit logs at {node.name}")
            self.checks.check_everybody(node, people)
            for trail in TRAILS:
                self.cluster.verify_audit_log(node, self.account.id, trail)
            node.check_process()
        self.cluster.compare_digests()
        self.cluster.check_logs()
