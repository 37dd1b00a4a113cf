"""Organizations, with their members, invitations and domains."""

import json
import unittest

from rig import Shell


class OrganizationCommands(unittest.TestCase):
    def setUp(self):
        self.shell = shell = Shell().login()
        for role in ("editor", "viewer"):
            shell.run(f"role create {role}")
        settings = {"organization_roles": ["editor", "viewer"]}
        shell.run("api PATCH settings -d @-", json.dumps(settings))
        shell.run("organization create acme --name Acme --set attributes.plan=pro")

    def says(self, line, text, code=0):
        self.assertIn(text, self.shell.run(line, code=code))

    def test_settings(self):
        shell = self.shell
        shell.run("organization create globex")
        self.says("organization list --prefix glo", "globex\tglobex\t")
        self.says("organization create acme", "slug", code=1)

        shell.run("organization update acme --require aal2 --set attributes.seats=5")
        shown = shell.json("organization show acme")
        self.assertEqual(shown["attributes"], {"plan": "pro", "seats": 5})
        self.assertEqual(shown["require"], "aal2")

        self.says("organization delete acme", "--yes", code=2)
        shell.run("organization delete acme --yes")
        self.says("organization show acme", "conclave organization list", code=1)

    def test_members(self):
        shell = self.shell
        shell.run("user create maya --email maya@acme.test --passwordless")
        add = "organization members add acme maya"
        self.says(f"{add} --role editor --expires 2099-03-31", "Added maya to acme")
        self.says(f"{add} --administrator", "Updated maya in acme")
        self.says("organization members list acme", "\teditor\ttrue\t2099-03-31")

        shell.run(f"{add} --role '' --expires never")
        self.says("organization members list acme", "\t\ttrue\t\n")
        self.says("organization members remove acme maya", "administrator", code=1)

        shell.run("user create tomas --passwordless")
        shell.run("organization members add acme tomas")
        self.says("organization members list acme", "tomas\t")
        self.says("organization members remove acme tomas", "Removed tomas from acme")

    def test_invitations(self):
        invite = "organization invitations create acme maya@acme.test --role editor"
        self.says(invite, "Invited maya@acme.test")
        [pending] = self.shell.json("organization invitations list acme")
        self.assertEqual(pending["roles"], ["editor"])

        revoke = f"organization invitations revoke acme {pending['id']}"
        self.says(revoke, "Revoked")
        self.says(revoke, "invitation", code=1)

    def test_domains(self):
        shell = self.shell
        self.says("organization domains add acme acme.test", "value\tdomain-")
        self.says("organization domains list acme", "acme.test\tpending\t_domain-")
        shell.run("organization domains verify acme acme.test --skip-dns")
        self.says("organization show acme", "acme.test (verified)")
        shell.run("organization domains remove acme acme.test --yes")
        self.assertEqual(shell.json("organization domains list acme"), [])
