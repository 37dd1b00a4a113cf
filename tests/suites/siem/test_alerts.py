"""Each alert of the guide fires for the events that it is meant for."""

import base64
import hmac
import time
import unittest

from alerts import is_match, read_alerts
from company import ACCOUNT, PASSWORD, WORK, Company, run_on, wait_for
from schema import validate

ALERTS = read_alerts()
FINDING = "Password spraying, repeated failures, reused refresh tokens"
FAILURE = "Failed and denied sign-ins"
ROLE = "New roles of users and groups"
MEMBER = "New members of groups, who get the group's roles"
PERMISSION = "Changed permissions of a role"
MFA = "Removed MFA"
PASSWORD_RESET = "Password resets"
RESTORE = "Restored accounts"
MISSING = "Missing events"


def compute_code(secret):
    step = (int(time.time()) // 30).to_bytes(8, "big")
    digest = hmac.digest(base64.b32decode(secret.replace(" ", "")), step, "sha1")
    number = int.from_bytes(digest[digest[-1] & 15 :][:4], "big") & 0x7FFFFFFF
    return f"{number % 1_000_000:06}"


class Alerts(unittest.TestCase):
    def setUp(self):
        self.company = Company()
        self.cursor = ""
        self.poll()

    def poll(self):
        events = []
        while True:
            query = f"limit=200&cursor={self.cursor}"
            page = self.company.call("GET", f"audit/ocsf?{query}")
            events += page["items"]
            self.cursor = page["resume"]
            if "next" not in page:
                return events

    def expect(self, *names):
        """Exactly these alerts fire for the new events. Returns the events of each."""
        events = self.poll()
        for event in events:
            validate(event)

        fired = {
            name: [event for event in events if is_match(condition, event)]
            for name, condition in ALERTS.items()
        }
        self.assertEqual({name for name in fired if fired[name]}, set(names), events)
        return fired

    def change(self, method, path, body=None):
        status, text = self.company.send(method, path, body)
        self.assertIn(status, (200, 204), text)

    def create_user(self, name):
        self.company.call("POST", "users", {"name": name, "password": PASSWORD})
        return self.company.call(
            "POST", "sign-in", {"login": name, "password": PASSWORD}
        )

    def test_every_alert_has_a_test(self):
        tested = {FINDING, FAILURE, ROLE, MEMBER, PERMISSION, MFA}
        self.assertEqual(set(ALERTS), tested | {PASSWORD_RESET, RESTORE, MISSING})

    def test_sign_ins_and_passwords(self):
        self.create_user("alma")
        self.expect()

        self.company.sign_in("alma", "not the password", "siem", 401)
        self.expect(FAILURE)

        self.change("PUT", "users/alma/password", {"new_password": PASSWORD + " again"})
        self.expect(PASSWORD_RESET)

    def test_password_spraying(self):
        for number in range(10):
            name = f"sprayed-{number}"
            self.company.call("POST", "users", {"name": name, "password": PASSWORD})
            self.company.sign_in(name, "not the password", "siem", 401)

        self.expect(FAILURE, FINDING)

    def test_roles_and_members(self):
        self.create_user("cleo")
        self.company.call("POST", "roles", {"name": "clerk"})
        self.company.call("POST", "groups", {"name": "clerks"})
        self.expect()

        self.change("PATCH", "roles/clerk", {"add_permissions": ["files:read"]})
        self.expect(PERMISSION)

        self.change("PUT", "groups/clerks/members/users/cleo")
        self.expect(MEMBER)

        self.change("PUT", "users/cleo/roles/clerk")
        self.expect(ROLE)

        self.change("DELETE", "users/cleo/roles/clerk")
        self.expect()

    def test_an_imported_role(self):
        self.company.call("POST", "roles", {"name": "imported"})
        table = WORK / "users.csv"
        table.write_text("username,roles\ndora,imported\n")

        self.company.run("import", "--yes", str(table))

        (event,) = self.expect(ROLE)[ROLE]
        self.assertEqual(event["user"]["name"], "dora")
        self.assertEqual(event["privileges"], ["imported"])

    def test_removed_mfa(self):
        administrator = self.company.token
        self.company.token = self.create_user("emil")["access_token"]
        app = self.company.call("POST", "users/me/factors/totp", {"label": "Phone"})
        code = {"code": compute_code(app["secret"])}
        self.change("POST", f"users/me/factors/{app['id']}/confirm", code)
        self.company.token = administrator
        self.expect()

        self.change("DELETE", f"users/emil/factors/{app['id']}")
        self.expect(MFA)

    def test_a_role_that_a_restore_brings_back(self):
        self.create_user("finn")
        self.company.call("POST", "roles", {"name": "all", "permissions": ["*"]})
        self.change("PUT", "users/finn/roles/all")
        run_on(self.company.node, "backup", "save", "alerts.backup")
        self.change("DELETE", "users/finn/roles/all")
        self.poll()

        arguments = ("backup", "restore", "alerts.backup", "--account", ACCOUNT)
        run_on(self.company.node, *arguments)
        wait_for("the account", lambda: self.company.send("GET", "users/me")[0] == 200)

        fired = self.expect(ROLE, RESTORE)
        (event,) = fired[ROLE]
        self.assertEqual(event["user"]["name"], "finn")
        self.assertEqual(event["privileges"], ["all"])
        self.assertEqual(fired[RESTORE][0]["severity"], "High")

    def test_a_cursor_whose_record_the_log_lacks(self):
        self.cursor = self.company.call("GET", "audit?trail=checks")["resume"]

        page = self.company.call("GET", f"audit/ocsf?cursor={self.cursor}")

        (event,) = page["items"]
        validate(event)
        self.assertTrue(is_match(ALERTS[MISSING], event), event)
