"""Access requests and reviews, by an employee and a team lead who have no permission."""

import hashlib
import json
import unittest

from rig import PASSWORD, URLS, Shell, Terminal


class GovernanceCommands(unittest.TestCase):
    def setUp(self):
        self.shell = shell = Shell().login()
        groups = [
            shell.json(f"group create {name}")["id"] for name in ("Staff", "Cloud")
        ]
        shell.run(
            "api POST roles -d @-",
            json.dumps({"name": "lead", "manages": {"groups": groups}}),
        )
        for user in ("ines", "marta"):
            shell.run(f"user create {user} --password-stdin", PASSWORD)
            shell.run(f"group add Staff {user}")
        shell.run("api PUT users/marta/roles/lead")

    def become(self, user, code=""):
        flags = f"--account {self.shell.slug} --context {user} --username {user} --password-stdin"
        self.shell.run(f"login {URLS[0]} {flags}", f"{PASSWORD}\n{code}")

    def says(self, line, text, code=0):
        self.assertIn(text, self.shell.run(line, code=code))

    def test_requests(self):
        shell = self.shell
        self.says("group requests set Cloud --eligible Staff", "--max-duration", code=2)
        shell.run("group requests set Cloud --eligible Staff --max-duration 1h")
        shell.run("group requests set Cloud --max-duration 8h")
        self.says(
            "group requests show Cloud",
            "eligible\tStaff\napproval\ttrue\nmax duration\t8h\n",
        )

        self.become("marta")
        self.become("ines")
        self.says("request groups", "Cloud\trequired\t8h")
        self.says(
            "request create Cloud --duration 8 --reason Why", "such as 30m", code=2
        )
        self.says(
            "request create Staff --duration 8h --reason Why",
            "conclave request groups",
            code=1,
        )
        first = shell.json("request create Cloud --duration 8h --reason Curiosity")[
            "id"
        ]
        self.says(f"request approve {first}", "another approver", code=1)
        self.says(
            f"request deny {first} --comment No --context marta",
            "Denied Cloud for ines",
        )

        self.says(
            "request create cloud --duration 8h --reason Incident",
            "Requested Cloud for 8h",
        )
        second = shell.run("request list --decidable --context marta").split("\t")[0]
        self.says(f"request show {second} --context marta", "Cloud, denied")
        self.says(
            f"request approve {second} --duration 1h --context marta",
            "Approved Cloud for ines until",
        )
        self.says("request groups", "member until")
        self.says(f"request cancel {second}", "Canceled your request for Cloud")
        self.says("request list --state denied --csv", "Curiosity")

        shell.run("group requests remove Cloud --context work")
        self.assertEqual(shell.json("request groups"), [])

    def test_groups_are_shown_by_name(self):
        self.shell.run("group requests set Cloud --eligible Staff --max-duration 1h")
        self.says("group show Cloud", "requests.eligible\tStaff\n")
        self.says("role show lead", "Cloud")

    def test_a_removal_names_the_direct_roles(self):
        for flag in ("--dry-run", ""):
            process = self.shell.start(f"group remove Staff marta {flag}")
            self.assertIn("roles, which stay: lead.", process.communicate("", 30)[1])

    def test_a_request_shows_that_its_membership_was_removed(self):
        shell = self.shell
        shell.run("group requests set Cloud --eligible Staff --max-duration 1h")
        self.become("ines")
        request = shell.json("request create Cloud --duration 1h --reason Why")["id"]

        shell.run("context use work")
        shell.run(f"request approve {request}")
        self.says(f"request cancel {request}", "remove the member", code=1)
        shell.run("group remove Cloud ines")
        self.says("request list", "\tremoved 2")
        self.says("request list --csv", '"true"')

    def test_an_activation_asks_for_mfa(self):
        self.says(
            "group requests set Cloud --eligible Staff --max-duration 1h --approval false",
            "without approval",
        )
        self.says("user access ines", "Staff > Cloud (eligible)")

        self.become("ines")
        self.says(
            "request create Cloud --duration 5m --reason Incident",
            "requires MFA: set it up at",
            code=1,
        )
        self.become("ines", self.shell.enrol()[0])
        self.says(
            "request create Cloud --duration 5m --reason Incident",
            "Activated Cloud until",
        )

    def test_reviews(self):
        shell = self.shell
        shell.run("group add Cloud ines")
        self.says(
            "review create Q1 --group Staff --group Cloud --due 14d",
            "Started review 1 (Q1) with 3 items",
        )
        self.says("review evidence 1 -o q1.csv", "review 1 is open", code=1)

        self.become("marta")
        self.says("review list", "1\tQ1\topen\t2\t2\t")
        self.says("review items 1", "ines\tgroup Cloud\topen")
        self.says("review keep 1 ines marta", "no open item for marta", code=1)
        self.says("review remove 1 ines --dry-run", "ines loses the group Staff")
        self.says("review remove 1 ines", "--yes", code=2)
        Terminal(shell, "review remove 1 ines --grant cloud").answer(
            r"1 grant .*\[y/N\]", "y"
        ).ends("Removed 1 item")
        self.says("review keep 1 --all --comment Needed", "Kept 1 item")

        shell.run("context use work")
        self.says("review close 1", "--yes", code=2)
        self.says(
            "review close 1 --yes",
            "1 kept, 1 removed, 0 pending removal, 1 not reviewed",
        )
        printed = shell.run("review evidence 1 -o q1.csv")
        sha256 = hashlib.sha256((shell.home / "q1.csv").read_bytes()).hexdigest()
        self.assertIn(sha256, printed)
        self.says("review show 1", sha256)
        self.says("review items 1 --csv --logins", "marta")
        self.says("review repeat 1 --name Q2", "Started review 2 (Q2) with 2 items")
