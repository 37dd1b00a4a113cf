"""What the commands do and print."""

import csv
import json
import subprocess
import time
import unittest
from urllib.parse import parse_qs

from rig import PASSWORD, TIMEOUT, URLS, WORK, Proxy, ScimApplication, Shell, Terminal

# Its header is {"alg":"RS256"}, and its claims are {"sub":"job"}.
JWT = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJqb2IifQ.c2ln"


class Commands(unittest.TestCase):
    def setUp(self):
        self.shell = Shell().login()

    def says(self, line, text, stdin="", code=0, **env):
        self.assertIn(text, self.shell.run(line, stdin, code, **env))

    def test_users(self):
        shell = self.shell
        password = shell.json("user create maya --email maya@example.com --first-name Maya")["password"]
        self.says("user create tomas@example.com --password-stdin", "Created the user tomas@example.com\n", PASSWORD)
        shell.run("user update maya@example.com --first-name '' --last-name Öz --set language=de")
        shell.run("user disable maya")
        self.assertEqual(shell.run("user list --status disabled"), "maya\tmaya@example.com\tdisabled\tno\tÖz\t\n")
        shell.run("user enable maya")
        self.says("user show maya", "language\tde\n")
        self.says("user invite a@example.com,b@example.com", "Invited b@example.com")
        self.says("user create eve --set password=hunter2", "standard input", code=2)
        self.says("user update maya", "nothing to change", code=2)
        self.says("user update maya --email nonsense", "email", code=1)
        self.says("user unlock maya", "Unlocked the user maya")
        self.says("user delete maya --restorable", "`conclave user restore` undoes this")
        self.says("user restore maya", "Restored the user maya\n")
        self.says("user restore maya", "not scheduled for deletion", code=1)
        self.says("user delete tomas@example.com", "--yes", code=2)
        Terminal(shell, "user delete tomas@example.com").answer(r"Permanently .*\[y/N\]", "").ends("canceled", 1)
        Terminal(shell, "user delete tomas@example.com").answer(r"\[y/N\]", "y").ends("Deleted")
        self.says("user show tomas@example.com", "has no user tomas@example.com", code=1)
        Terminal(shell, "user list -S maya").ends(r"USER  EMAIL {13}STATUS  MFA  NAME  EXPIRES\s+maya  maya@example.com  active")

        shell.run("login --context maya --username maya --password-stdin", password, **self.location())
        self.says("user list", "iam:users:read", code=1)
        shell.enrol()
        shell.run("context use work")
        self.assertNotIn("maya", shell.run("user list --without-mfa"))
        shell.run("user reset-mfa maya --yes")
        self.says("user list --without-mfa", "maya")

        self.says("user recover maya", "--yes", code=2)
        self.says("user recover maya --email maya@example.com --generate-password --yes", "The new password is")
        self.says("user recover maya --yes", "Next: Review the audit log")

    def test_end_dates(self):
        shell, berlin = self.shell, {"TZ": "CET-1CEST,M3.5.0,M10.5.0/3"}
        self.says("user create maya --expires 31.07.2099", "maya (expires 2099-07-31 23:59:59 +02:00) with", **berlin)
        self.assertEqual(shell.json("user show maya")["expires_at"], "2099-07-31T21:59:59.000Z")
        self.says("user update maya --expires 'Jan 5, 2099 5pm UTC'", "(expires 2099-01-05 18:00:00 +01:00)", **berlin)
        self.says("user show maya", "expires_at\t2099-01-05 12:00:00 -05:00\n", TZ="EST5")
        self.says("user list -S maya", "\t2099-01-05 18:00:00 +01:00\n", **berlin)
        self.says("user update maya --expires 01/02/2099", "2 January 2099 or 1 February 2099", code=2)
        self.says("user update maya --expires ''", "not a date", code=2)
        self.says("user update maya --expires 2020-01-01", "expires_at", code=1)
        self.says("user update maya --expires never", "(no end date)")

        shell.run("group create Staff")
        self.says("group add Staff maya --expires 30d", "Added maya to Staff (expires 20")
        shell.run("group add Staff maya")
        self.says("group show Staff", "users\tmaya (expires 20")
        self.says("group users Staff", "\tStaff (expires 20")
        self.says("user show maya", "groups\tStaff (expires 20")
        self.says("group add Staff --group Staff --expires 30d", "only users and service accounts", code=2)
        shell.run("group add Staff maya --expires never")
        self.assertNotIn("expires", shell.run("user show maya"))

    def test_audit_log(self):
        shell = self.shell
        shell.run("group create Platform")
        shell.run("group update Platform --name Operations")
        shell.run("account settings --set keep_deleted_logins=true")
        shell.run("user create maya --passwordless")
        shell.run("user delete maya --yes")

        self.says("audit list --action group.update --changes", "\tname: from Platform to Operations\n")
        self.says("audit list --user maya -L 1", "permanently deleted the user maya\n")
        self.says("audit list --user nobody", "No such user", code=1)
        self.assertEqual(shell.json("audit list --oldest-first --since 2020-01-01 -L 1")[0]["sequence"], 1)
        self.assertEqual(shell.json("audit list --until 2020-01-01 --all"), [])

    def test_groups_and_roles(self):
        shell, group = self.shell, "'R&D / Köln?'"
        shell.run(f"group create {group}")
        shell.run("group create Everybody")
        shell.run("group update everybody --name Staff")
        shell.run(f"user create maya --passwordless --group {group}")
        shell.run(f"group add Staff --group {group}")
        shell.run("role create engineer --permission a:read,a:write")
        changed = shell.json("role update engineer --add-permission b:read --remove-permission a:write")
        self.assertEqual(changed["permissions"], ["a:read", "b:read"])
        for _ in range(2):
            shell.run("role assign engineer --group Staff")
        self.says("group show Staff", "roles\tengineer\ngroups\tR&D / Köln?\n")
        self.says("role unassign engineer maya", "not assigned directly")
        self.says("user show maya", "roles\tengineer\n")
        shell.run("role unassign engineer --group Staff")
        shell.run(f"group remove {group} maya")
        self.says("user show maya", "roles\t\ngroups\t\n")
        self.says("role assign engineer maja", "has no user maja", code=1)
        shell.run("role assign engineer maya")
        self.says("user list --role engineer", "maya")
        self.says("group delete '' --yes", "has no group", code=1)
        shell.run("group delete Staff --yes")
        shell.run("role delete engineer --yes")
        self.assertEqual([len(shell.json(f"{kind} list")) for kind in ("group", "role")], [1, 0])

    def test_a_dry_run_says_who_gains_and_loses_and_changes_nothing(self):
        shell = self.shell
        for line in ("user create maya", "group create Staff", "role create engineer --permission deploy",
                     "role assign engineer --group Staff", """app create wiki --set 'access.groups=["Staff"]'"""):
            shell.run(line)
        self.says("group add Staff maya --dry-run", "Application wiki\n  1 user gains it: maya\nRole engineer")
        self.says("group remove Staff maya --dry-run", "Nobody gains or loses")

        shell.run("group add Staff maya")
        for line in ("group remove Staff maya", "group delete Staff", "role unassign engineer --group Staff",
                     "role update engineer --remove-permission deploy", "role delete engineer",
                     "app update wiki --set access.groups=[]", "app delete wiki"):
            self.assertRegex(self.shell.run(f"{line} --dry-run"), "1 user loses it: maya\n(Not compared: .*\n)?Dry run: nothing")
        self.says("role assign engineer me --dry-run", "1 user gains it")
        self.says("app update wiki --name Docs --dry-run", "only the fields access and enabled", code=2)
        self.assertTrue(shell.json("group delete Staff --dry-run")["complete"])

        shell.run("role assign engineer maya")
        self.says("role unassign engineer maya --dry-run", "1 user keeps it through the group Staff: maya")
        Terminal(shell, "group delete Staff").answer("1 user loses it: maya", "n").ends("canceled", 1)

    def test_a_grant_says_whose_credentials_it_revokes(self):
        shell = self.shell
        shell.run("api PATCH settings -d @-", json.dumps({"review_manual_grants": True}))
        for line in ("role create desk --permission iam:users:*", "role create auditor --permission iam:audit:read",
                     "group create Audit", "role assign auditor --group Audit"):
            shell.run(line)
        self.sign_in_with_role("desk")
        for name in ("ines", "tomas"):
            shell.run(f"user create {name}")
        shell.login()

        self.says("credentials authors ines", "\tuser/maya\t")
        self.says("credentials authors maja", "has no user maja", code=1)
        Terminal(shell, "credentials authors me").ends("no recorded authors")
        Terminal(shell, "role assign auditor ines").ends("1 user loses any credential or email address .*: ines")
        Terminal(shell, "group add Audit tomas").ends("1 user loses any credential .*: tomas")

    def test_effective_access(self):
        shell = self.shell
        for line in ("group create Platform", "group create Staff", "group add Staff --group Platform",
                     "role create support --template help-desk", "role assign support --group Staff",
                     "user create maya --passwordless --group Platform", "user create tomas --passwordless",
                     "app create vault --name Vault --redirect-uri https://vault.example.com/callback"):
            shell.run(line)
        shell.run("api PATCH clients/vault -d @-", json.dumps({"access": {"groups": ["Staff"]}}))

        self.assertRegex(shell.run("app users Vault"),
                         r"\Amaya\tactive\tnone\tnever\tPlatform > Staff > Vault\t\S+, \d{4}-\d\d-\d\d.*\n\Z")
        self.says("app users vault --unused-days 30", "\tnot seen\n")
        self.assertEqual(len(shell.json("user administrators --role support")), 1)
        self.says("group users Staff --no-mfa", "\tPlatform > Staff\t")
        self.says("role users support", "\tPlatform > Staff > role support\t")
        self.says("user administrators --without-mfa", "\troot user\t")
        self.says("user access maya", "application\tVault\tPlatform > Staff > Vault\t")
        self.assertEqual(shell.run("app users vault --status disabled"), "")
        self.assertEqual(shell.json("app users vault")[0]["user"]["name"], "maya")

        for line in ("app users vault --csv", "user access maya --csv"):
            rows = list(csv.DictReader(shell.run(line).removeprefix("\ufeff").splitlines()))
            self.assertIn(("maya", "Platform > Staff > Vault"), [(row["username"], row["path"]) for row in rows])
        self.says("app users vault --csv --json", "--csv", code=2)
        self.says("user access maja", "has no user maja", code=1)

        Terminal(shell, "user list --role support").ends("Add --effective")
        self.says("user list --role support --effective --status active", "maya")

    def test_an_empty_or_mistyped_name_is_an_error(self):
        for flag in ("--role", "--group", "--search"):
            self.says(f"user list {flag} ''", "a value is required", code=2)
        self.shell.run("group create Staff")
        for line in ("user list --role enginer", "role unassign enginer me", "role unassign enginer --group Staff"):
            self.says(line, "has no role enginer", code=1)
        self.says("user list --group Staf", "no group `Staf`", code=1)

    def test_the_manager_of_a_role_needs_no_iam_permission(self):
        shell = self.shell
        group = shell.json("group create Staff")["id"]
        shell.run("role create deployer")
        shell.run(f"""role create lead --set 'manages.groups=["{group}"]'""")
        changed = shell.json("""role update lead --set 'manages.roles=["deployer"]'""")
        self.assertEqual(changed["manages"], {"roles": ["deployer"], "groups": [group]})
        shell.run("role update lead --set manages.groups=[]")
        self.sign_in_with_role("lead")
        shell.run("role assign deployer --group Staff")
        self.says("role unassign deployer --group Staff", "Removed")

    def test_a_write_needs_no_permission_to_read(self):
        shell = self.shell
        group = shell.json("group create Staff")["id"]
        shell.run("user create leaver --passwordless")
        shell.run("app create tv --type device")
        shell.run("role create unused")
        shell.run("role create cleaner --permission iam:users:write,iam:groups:write,iam:roles:write,iam:clients:write")
        self.sign_in_with_role("cleaner")
        for resource in ("user delete leaver", f"group delete {group}", "role delete unused", "app delete tv"):
            self.says(f"{resource} --yes", "Deleted")

    def test_deleting_the_root_user_names_the_consequence(self):
        Terminal(self.shell, "user delete me").answer("Close the whole account", "n").ends("canceled", 1)

    def test_a_skipped_invitation_is_an_error(self):
        for _ in range(3):
            self.shell.run(f"user invite '\"Lund, Ida\" <ida.{self.shell.root}>'")
        self.says(f"user invite ida.{self.shell.root}", "not invited: ida.", code=1)

    def test_passwords_of_new_users(self):
        classes = '["upper_case", "lower_case", "digit", "special_character"]'
        self.shell.run(f"account settings --set 'passwords.own.required={classes}'")
        self.shell.run("user create maya")
        typed = Terminal(self.shell, "user create tomas --password-stdin")
        typed.answer("Enter the password: ", f"{PASSWORD}, No. 7").ends("Created the user tomas")

    def test_what_a_failing_or_older_cluster_responds(self):
        proxy = Proxy(self)
        env = self.location() | {"CONCLAVE_URL": proxy.url, "CONCLAVE_TOKEN": self.shell.run("whoami --token")}
        proxy.canned = [(500, {"detail": "\x1b[2J"})] * 2
        self.assertRegex(self.shell.run("group create A", code=1, **env), "\ufffd.2J.*\nThe change may have taken effect")
        self.assertNotIn("may have", self.shell.run("group list", code=1, **env))
        proxy.canned = [(200, {"id": "1"}), (200, {"items": ["editor"]}), (400, {"field": "transitive"})]
        self.says("user show maya", "roles\teditor\ngroups\t(not available)\n", **env)
        no_preview = (404, {"code": "route_not_found"})
        proxy.canned = [(200, {"id": "1"}), (200, {"items": [{"id": "2"}]}), no_preview, (405, {"code": "method_not_allowed"})]
        self.says("group add Staff maya --expires 30d", "does not support end dates", code=1, **env)
        proxy.canned = [(400, {"code": "invalid_request", "field": "expires_at"})]
        self.says("user create maya --expires 30d", "does not support end dates", code=1, **env)
        proxy.canned = [(404, {"code": "route_not_found"})]
        self.says("config export", "upgrade the cluster", code=1, **env)
        self.says("whoami", "does not speak TLS", code=1, **env | {"CONCLAVE_URL": URLS[0].replace("http", "https")})

    def test_applications(self):
        shell = self.shell
        first = shell.json("app create wiki --name 'Team wiki' --redirect-uri https://wiki.example.com/cb")
        self.assertEqual(first["groups_claim"], "groups")
        shell.run("client update 'team wiki' --set enabled=false")
        self.says("app list", "wiki\tconfidential\tdisabled\tTeam wiki\n")
        shell.run("app secret wiki --label next --expires-in 90d")
        shell.run(f"app secret wiki --revoke {first['secret_id']}")
        self.assertEqual([secret["label"] for secret in shell.json("app secret wiki --list")], ["next"])
        shell.run("app delete wiki --yes")
        self.says("app show wiki", "has no app wiki", code=1)
        self.assertEqual(shell.json("app create tv --type device")["type"], "public")

        secret = "0f3a9c7e-long-enough-for-a-client-5d21b8"
        shell.run("api post service-accounts --data @-", '\ufeff{"name": "robot"}')
        line = "app create job --type machine --service-account robot --set api_access.service=true --secret-stdin"
        self.assertNotIn(secret, shell.run(line, secret))
        client = {"CONCLAVE_CLIENT_ID": "job", "CONCLAVE_CLIENT_SECRET": secret}
        self.says("whoami", "no cluster URL", code=2, **client)
        self.says("whoami", "service account\trobot\n", **client, **self.location())
        self.says("whoami --context work", shell.root, **client, **self.location())

    def test_federated_credentials(self):
        shell, command = self.shell, "app federated-credentials"
        shell.run("""api post service-accounts --data '{"name": "robot"}'""")
        line = "app create job --type machine --service-account robot --github-repository-id 456789 --branch main"
        self.assertNotIn("client_secret", shell.run(line))
        self.says(f"{command} list job", "ref=refs/heads/main; repository_id=456789\n")
        self.says(f"{command} add job --gitlab-project-id 20 --tag v1", "Added the federated credential GitLab CI to job")
        shell.run(f"{command} delete job 'GitHub Actions' --yes")
        self.assertEqual([one["label"] for one in shell.json(f"{command} list job")], ["GitLab CI"])
        self.says(f"{command} delete job other --yes", "has no federated credential other", code=1)

        self.says(f"{command} test job", "no federated credential accepts", JWT, code=1)
        self.says(f"{command} test job", "standard input is empty", code=2)
        self.assertNotIn(JWT, shell.run(f"{command} test job --token-file {JWT}", code=2))

    def test_sign_in_with_the_token_of_a_platform(self):
        shell, proxy = self.shell, Proxy(self)
        job = self.location() | {"CONCLAVE_URL": proxy.url, "CONCLAVE_CLIENT_ASSERTION_FILE": "token"}
        self.says("role list", "set both CONCLAVE_CLIENT_ID", code=2, **job)
        job["CONCLAVE_CLIENT_ID"] = "job"
        self.says("role list", "cannot read the token file token", code=2, **job)

        (shell.home / "token").write_text(json.dumps({"value": JWT}) + "\r\n", "utf-16")
        rejection = shell.run("role list", code=1, **job)
        self.assertIn("federated-credentials test job", rejection)
        self.assertNotIn(JWT, rejection)
        self.says("role list", "with CONCLAVE_CLIENT_SECRET", code=1, CONCLAVE_CLIENT_SECRET="wrong", **job)

        # The first access token is rejected, as after a revocation.
        tokens = ("not.a.token", shell.run("whoami --token").strip())
        first, second = ((200, {"access_token": token, "expires_in": 900}) for token in tokens)
        proxy.requests, proxy.canned = [], [first, (401, {"code": "invalid_token"}), second]
        shell.run("role list", **job)
        forms = [parse_qs(body.decode()) for endpoint, body in proxy.requests if endpoint == "token"]
        self.assertEqual([form["client_assertion"] for form in forms], [[JWT], [JWT]])

    def test_resources_and_decisions(self):
        shell = self.shell
        shell.run("user create maya --passwordless --email maya@example.com")
        shell.run("role create reader --permission file:read")
        shell.run("""api POST bindings -d '{"principal": "users/maya", "role": "reader", "on": "folder/7"}'""")
        for name in ("file/..", "file//etc/hosts", "file/a/b c"):
            shell.run(f"resource set '{name}' --parent folder/7 --set attributes.size=5")
            self.says(f"resource get '{name}'", "attributes.size\t5\nparents\tfolder/7\n")
        self.assertEqual(len(shell.json("resource list file --parent folder/7")), 3)

        self.says("access explain --user maya read file/..", "allowed_by\trole reader on folder/7\n")
        self.says("access explain --user maya write file/..", "decision\tdenied\n")
        self.says("access subjects read file/..", "maya\n")
        self.assertEqual(shell.run("access actions --user maya file/.."), "read\n")
        self.assertEqual(shell.run("access resources --user maya read file -L 2"), "file/..\nfile//etc/hosts\n")

        self.says("access resources --user maya read my-doc", "a resource type has", code=2)

        shell.run("resource delete file/.. --yes")
        self.says("resource show file/..", "is not registered", code=1)
        self.says("resource show file", "TYPE/ID", code=2)

        proxy = Proxy(self)
        pages = [([{"name": "read"}], "1"), ([], "2"), ([{"name": "write"}], "")]
        proxy.canned = [(200, {"results": results, "page": {"next_token": token}}) for results, token in pages]
        found = shell.run("access actions --user maya file/1", CONCLAVE_URL=proxy.url, CONCLAVE_TOKEN="token")
        self.assertEqual((found, json.loads(proxy.requests[-1][1])["page"]["token"]), ("read\nwrite\n", "2"))

    def test_strict_offboarding(self):
        self.shell.run("app create aws --name 'Cloud console' --redirect-uri https://aws.example.com/callback")
        self.shell.run("user create omar --passwordless")
        self.says("user offboard omar", "is complete. Never opened, and not checked: aws.")
        Terminal(self.shell, "user offboard omar --strict").ends("conclave user confirm-offboarding omar aws", 3)

        self.shell.run("user confirm-offboarding omar 'Cloud console'")
        self.says("user offboard omar --strict", "Allowed, but never opened. Confirmed by ")
        (row,) = csv.DictReader(self.shell.run("user offboarding omar --strict --csv").splitlines())
        self.assertEqual((row["client_id"], row["evidence"], row["strict"]), ("aws", "confirmed", "true"))
        self.says("user offboarding --since 2020-01-01 --csv", "omar")

    def test_provisioning_and_offboarding(self):
        shell, wiki = self.shell, ScimApplication(self)
        for line in ("group create Staff", """app create wiki --set 'access.groups=["Staff"]'""",
                     "user create maya --email maya@example.com --group Staff --passwordless",
                     "user create tomas --email tomas@example.com --group Staff --passwordless"):
            shell.run(line)
        self.says("app provisioning show wiki", "has no provisioning", code=1)
        self.says(f"app provisioning set wiki --scim-url {wiki.url}", "--token-stdin", code=2)
        self.says("app provisioning set wiki --attribute title", "NAME=SOURCE", code=2)
        typed = Terminal(shell, f"app provisioning set wiki --scim-url {wiki.url}")
        typed.answer("Enter the token: ", "mistyped").ends("It is paused")
        self.assertRegex(shell.run("app provisioning preview wiki", code=1), r"\A[^\x1b]*test has failed[^\x1b]*\Z")

        (shell.home / "token.txt").write_text(f"{wiki.TOKEN}\r\n")
        shell.run("app provisioning set wiki --token-file token.txt --attribute title=attributes.title")
        self.says("app provisioning set wiki --set token=x", "standard input", code=2)
        self.says(f"app provisioning set wiki --scim-url {wiki.url}/v2 --token-stdin", "--yes", code=2)
        self.says("app provisioning show wiki", "state\tpaused\n")
        self.says("app provisioning preview wiki", "2 users would be created or linked")
        self.assertEqual(shell.json("app provisioning groups wiki"), [])

        shell.run("app provisioning start wiki")
        deadline = time.monotonic() + TIMEOUT
        while len(shell.json("app provisioning users wiki --state active")) < 2:
            self.assertLess(time.monotonic(), deadline)
        self.says("app provisioning users wiki", "maya\tactive\tmaya@example.com\tremote-")
        self.says("user offboarding maya", "The user is active")
        self.assertRegex(shell.run("user offboard maya --wait 1m"), "wiki\tscim\tended\t.*\nThe offboarding is complete")

        shell.run("app provisioning pause wiki")
        self.says("app provisioning sync wiki", "provisioning is paused")
        tomas = shell.json("user disable tomas")["id"]
        Terminal(shell, "user offboard tomas").ends("conclave user confirm-offboarding tomas wiki", 3)
        self.assertRegex(shell.run("user offboarding"), r"\Atomas\tdisabled\t.*\twiki\n\Z")
        shell.run("user delete tomas --yes")
        self.says(f"user confirm-offboarding {tomas} wiki", "The offboarding is complete")
        self.assertTrue(shell.json(f"user offboarding {tomas}")["complete"])
        self.says("user offboarding tomas", "has no user tomas", code=1)

        self.says(f"app provisioning forget wiki {tomas} --yes", "Forgot the link")
        self.says("app provisioning delete wiki", "--yes", code=2)
        self.says("app provisioning delete wiki --yes", "stay active there")

    def test_recipes(self):
        self.says("app create x --recipe nothing", "grafana, harbor", code=2)
        self.says("app create x --recipe grafana", "--home-page https://grafana.example.com", code=2)
        self.says("app create charts --recipe grafana --home-page https://g.example.com", "/applications/charts?tab=setup")
        app = self.shell.json("app show charts")
        self.assertEqual((app["name"], app["redirect_uris"]), ("Grafana", ["https://g.example.com/login/generic_oauth"]))
        self.says("app create aws --recipe aws", "metadata_url")

    def test_a_saml_application(self):
        line = "app create crm --type public --set saml.entity_id=urn:crm --set access.everyone=true"
        self.says(line, "/idp/crm/metadata\n")
        self.says("app list", "crm\tsaml\tactive\tcrm\n")
        self.says("app show crm", "saml.entity_id\turn:crm\n")
        self.assertIn("urn:crm", self.shell.json("app preview crm")["xml"])

    def test_a_part_of_a_setting_keeps_the_rest(self):
        before = self.shell.json("account settings")["lockout"]
        after = self.shell.json("account settings --set lockout.failures=7")["lockout"]
        self.assertEqual(after, before | {"failures": 7})
        self.says("account show", f"slug\t{self.shell.slug}\n")
        self.says("account settings --set remember_dais=1", "remember_dais", code=1)

    def test_lists_have_all_pages(self):
        shell = self.shell
        shell.run("import - --yes", "email\n" + "".join(f"u{n}@example.com\n" for n in range(450)))
        users = shell.json("user list")
        self.assertEqual(len({user["id"] for user in users}), 451)
        self.assertEqual(json.loads(shell.run("api GET users?second_factor=none --paginate")), users)
        self.assertEqual(len(shell.run("user list --limit 201").splitlines()), 201)
        exported = shell.run("export --out -")
        self.assertTrue("u449@example.com" in exported and "conclave-cli" not in exported)
        node = f"--config {WORK}/dev/node-1.toml"
        shell.run(f"backup save first.backup {node}")
        for line in ("user list --json", "completions bash", "settings", f"backup list . {node}", f"keys status {node}"):
            with shell.start(line) as command:
                command.stdout.close()
                self.assertEqual((command.stderr.read(), command.wait(TIMEOUT)), ("", 0))

    def test_service_accounts_and_scim_clients(self):
        shell = self.shell
        shell.run("role create reader --permission docs:read")
        for kind, name, flags in (("service-account", "robot", "--role reader"), ("scim", "entra", "--set passwords=true")):
            self.says(f"{kind} create {name} {flags}", "api_key\t")
            key = shell.json(f"{kind} create-key {name} --label second --expires 1h")["key_id"]
            self.says(f"{kind} keys {name}", f"{key}\tactive")
            self.says(f"{kind} revoke-key {name} {key}", "--yes", code=2)
            shell.run(f"{kind} revoke-key {name} {key} --yes")
            self.assertNotIn(f"{key}\tactive", shell.run(f"{kind} keys {name}"))
            self.says(f"{kind} list", f"{name}\t")

        shell.run("service-account disable robot")
        self.says("service-account show robot", "status\tdisabled")
        shell.run("service-account enable robot")
        shell.run("scim update entra --set passwords=false")
        self.assertFalse(shell.json("scim show entra")["passwords"])
        for kind, name in (("service-account", "robot"), ("scim", "entra")):
            shell.run(f"{kind} delete {name} --yes")
            self.says(f"{kind} show {name}", f"see `conclave {kind} list`", code=1)

    def test_webhooks(self):
        shell = self.shell
        created = json.loads(shell.run(f"webhook create {URLS[0]}/nothing --event user.* --header X-Key --json", "hunter2"))
        hook = created["id"]
        self.assertEqual(created["header_name"].lower(), "x-key")
        self.says(f"webhook update {hook} --set header.value=hunter2", "use --header", code=2)
        self.says(f"webhook test {hook}", "not delivered", code=1)
        shell.run(f"webhook update {hook} --event group.*,role.*")
        self.says("webhook list", "group.*, role.*")
        self.assertNotEqual(shell.json(f"webhook rotate-secret {hook}")["secret"], created["secret"])
        shell.run(f"webhook delete {hook} --yes")
        self.assertEqual(shell.json("webhook list"), [])

    def test_providers(self):
        shell = self.shell
        # The node's HTTP port is no LDAP server.
        urls = json.dumps([URLS[0].replace("http", "ldap")])
        create = f"provider create corp --kind ldap --name Corp --set 'urls={urls}' --set bind_dn=cn=a --set users_base=dc=b"
        self.says(f"{create} --set bind_password=hunter2", "--secret-stdin", code=2)
        self.assertNotIn("hunter2", shell.run(f"{create} --secret-stdin --json", "hunter2"))
        shell.run("provider update corp --set name=Company")
        self.says("provider list", "corp\tldap\tCompany")
        self.says("provider test corp", "the test has failed", code=1)
        self.says("provider sync corp --dry-run", "the sync has failed", code=1)
        shell.run("provider delete corp --yes")

    def test_safe_defaults_and_the_oidc_issuer(self):
        shell = self.shell
        self.assertFalse(shell.json("account settings")["strict_delegation"])
        shell.slug, shell.root = f"safe-{shell.slug}", f"safe-{shell.root}"
        shell.operate(f"account create --email {shell.root} --slug {shell.slug} --safe-defaults --password-stdin", PASSWORD)
        shell.login(context="safe")
        self.assertTrue(shell.json("account settings")["strict_delegation"])
        issuer = shell.json("app create wiki --redirect-uri https://wiki.example.com/callback")["issuer"]
        self.assertEqual(shell.json("account show")["oidc_issuer"], issuer)

    def test_policies_take_the_words_of_the_console(self):
        for word, level in (("mfa", "aal2"), ("passkey", "phr"), ("phr", "phr")):
            self.assertEqual(self.shell.json(f"policy set rule --all-apps --require {word}")["require"], level)
        self.says("policy set 'two words' --all-apps --require mfa", "use no spaces", code=1)

    def test_api(self):
        self.says(f"api GET /v1/accounts/{self.shell.slug}/users/me", self.shell.root)
        self.says(f"api GET {URLS[1]}/ready", "not a URL", code=2)
        self.says("api GET nothing", "no such path", code=1)
        self.says("api POST groups --data {name}", "not JSON", code=2)
        self.says("api POST groups --data @missing.json", "cannot read missing.json", code=2)
        self.says("""api POST users --data '{"name": "eve", "password": "hunter2"}'""", "--data @FILE", code=2)
        self.says("api GET settings --paginate", "not a list", code=1)
        self.says("api GET users?limit=1 --paginate", "remove them", code=2)

    def test_completions_and_man_pages(self):
        ask = 'COMP_WORDS=(conclave user res); COMP_CWORD=2; _conclave conclave res user; echo "${COMPREPLY[@]}"'
        script = self.shell.run("completions bash") + ask
        self.assertEqual(subprocess.check_output(["bash"], input=script, text=True), "restore reset-mfa\n")
        self.shell.run("man pages")
        self.assertIn("List users", (self.shell.home / "pages/conclave-user-list.1").read_text())

    def sign_in_with_role(self, role):
        self.shell.run(f"user create maya --role {role} --password-stdin", PASSWORD)
        self.shell.run("login --context maya --username maya --password-stdin", PASSWORD, **self.location())

    def location(self):
        return {"CONCLAVE_URL": URLS[0], "CONCLAVE_ACCOUNT": self.shell.slug}
