"""A load under which the data stays level: applications check access, but nobody signs in or changes.

Permission checks still write audit records, so the Raft log, the database, snapshots, archiving and the backup keep working.
"""

import threading
from functools import partial
from random import Random

import tally
from company import Company
from people import ROLES

PEOPLE_PER_ROUND = 4
PAUSE_S = 0.7
# The other probes create sessions or record sign-ins.
PROBES = ("userinfo", "introspection", "refresh token", "LDAP search")
# A rejected refresh token counts as a failed sign-in.
REVOKED_PROBES = ("userinfo", "introspection", "LDAP search")


class SteadyLoad:
    def __init__(self, company: Company, random: Random) -> None:
        self.checks = company.checks
        self.random = random
        self.everybody = company.everybody
        self.members = [person for team in company.teams for person in team.members]

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(PAUSE_S):
            members = self.random.sample(self.members, PEOPLE_PER_ROUND)
            anybody = self.random.choice(self.everybody)

            uses = self.checks.list_probes(members[0]) + self.checks.list_probes(anybody)
            probes = [self.checks.build_permission_probe(person, role) for person in members for role in ROLES]
            probes += [probe for probe in uses if probe.name in (PROBES if probe.must_work else REVOKED_PROBES)]

            read_back = partial(self.checks.check_record, person=anybody)
            self.checks.run_at(self.checks.cluster.nodes, [*(probe.run for probe in probes), read_back])
            # A round counts only with a response.
            self.checks.run_somewhere(probes[0].run)
            tally.count("rounds of steady load")
