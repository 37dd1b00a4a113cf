"""Sign-in, contexts, refresh, step-up and failover."""

import json
import os
import re
import signal
import socket
import unittest

from rig import PASSWORD, TIMEOUT, URLS, WORK, Browser, Proxy, Shell, Terminal, finish


class Sessions(unittest.TestCase):
    def setUp(self):
        self.shell = Shell()

    def refresh_ten_at_once(self, proxy, endpoint):
        old = self.shell.run("whoami --token")
        self.shell.expire_tokens()
        proxy.lost.clear()
        commands = [self.shell.start("whoami --token") for _ in range(10)]
        tokens = {finish(command) for command in commands}
        self.assertEqual((len(tokens), old in tokens, proxy.lost), (1, False, [endpoint]))
        self.shell.expire_tokens()
        self.shell.run("user list")

    def log_out(self):
        shell = self.shell
        stored = shell.file.read_text()
        shell.run("logout")
        self.assertNotIn("token", shell.file.read_text())
        shell.file.write_text(stored)
        self.assertIn("the session has ended: run `conclave login", shell.run("whoami", code=1))

    def test_a_password_session_survives_lost_responses(self):
        proxy = Proxy(self, loses=True)
        self.shell.login(f"{proxy.url},{URLS[1]}").run("group create Once")
        self.assertEqual((proxy.lost, len(self.shell.json("group list"))), (["sign-in", "groups"], 1))
        self.assertEqual(self.shell.file.stat().st_mode & 0o777, 0o600)
        self.refresh_ten_at_once(proxy, "refresh")
        self.log_out()

    def test_a_browser_session_survives_lost_responses(self):
        shell, proxy = self.shell, Proxy(self)
        login = Terminal(shell, f"login {proxy.url},{URLS[1]} --account {shell.slug}")
        page, code = login.device()
        proxy.loses = True
        Browser().sign_in(page, shell.root).decide(code)
        login.ends(f"Signed in as {shell.root}")
        self.assertEqual(proxy.lost, ["token"])
        self.refresh_ten_at_once(proxy, "token")
        self.log_out()

    def test_a_session_survives_a_command_that_is_killed_during_the_refresh(self):
        proxy, silent = Proxy(self), self.enterContext(socket.create_server(("127.0.0.1", 0)))
        shell = self.shell.login(f"{proxy.url},http://127.0.0.1:{silent.getsockname()[1]}")
        shell.expire_tokens()
        proxy.loses = True
        with shell.start("whoami") as command:
            silent.settimeout(TIMEOUT)
            with silent.accept()[0]:
                command.kill()
        self.assertEqual(proxy.lost, ["refresh"])
        proxy.loses = False
        shell.run("whoami")

    def test_signing_in_again_stays_in_the_account_of_the_context(self):
        shell = self.shell.login()
        # The name that the user has typed leads to another account now, as after `account set --main`.
        shell.file.write_text(shell.file.read_text().replace(f'account = "{shell.slug}"', 'account = "default"'))
        shell.run(f"login -u {shell.root} --password-stdin", PASSWORD)
        self.assertEqual(shell.json("account show")["slug"], shell.slug)

    def test_any_name_of_the_account_selects_its_context(self):
        shell = self.shell.login()
        account = shell.json("account show")["id"]
        shell.file.write_text(shell.file.read_text().replace(f'account = "{shell.slug}"', 'account = "main"'))
        shell.expire_tokens()
        for name in (shell.slug, account):
            self.assertIn("context work", shell.run("whoami", CONCLAVE_URL=URLS[0], CONCLAVE_ACCOUNT=name))

    def test_tokens_go_only_to_the_urls_of_their_context(self):
        shell, other = self.shell.login(), Proxy(self)
        self.assertIn("no credentials", shell.run("whoami", code=2, CONCLAVE_URL=other.url))
        shell.run(f"whoami --context work --url {URLS[0]},{other.url}", code=2)
        shell.run("whoami --account default", code=2)
        self.assertEqual(other.requests, [])
        shell.login(URLS[1], context="second")
        self.assertIn("context work", shell.run(f"whoami --url {URLS[0]}/"))
        self.assertIn("context work", shell.run("whoami", CONCLAVE_CONTEXT="work"))
        shell.run("context delete second")
        self.assertIn("no current context", shell.run("whoami", code=2))
        self.assertEqual(len(shell.login().json("api GET users/me/sessions")["items"]), 1)
        self.assertNotIn("token", shell.run("context list --json"))
        shell.file.write_text(shell.file.read_text().replace('access_token = "', "access_token = "))
        self.assertRegex(shell.run("whoami", code=2), r"contexts.toml:\d+: invalid context: [a-z ,`]+\n$")

    def test_mfa_and_step_up_with_a_password(self):
        shell, proxy = self.shell.login(), Proxy(self)
        code, recovery_codes = shell.enrol()
        self.assertIn("second line", shell.run(f"login -u {shell.root} --password-stdin", PASSWORD, code=1))
        shell.login(proxy.url, code)
        Terminal(shell, "login").answer("Password for .*: ", "abc\x03").ends("interrupted", 1)
        # The cluster would ask only after ten minutes.
        proxy.canned = [(401, {"code": "insufficient_user_authentication"})] * 2
        self.assertIn("conclave login --step-up --context work", shell.run("group create Late", code=1))
        command = Terminal(shell, "group create Late").answer("Sign in again", "y")
        command.answer("Password for .*: ", PASSWORD).answer("your app: ", code)
        command.answer("your app: ", recovery_codes[0]).ends("Created the group Late")

    def test_step_up_in_a_remembered_browser(self):
        shell = self.shell.login()
        shell.run("account settings --set remember_days=7")
        mfa_code, recovery_codes = shell.enrol()
        login = Terminal(shell, f"login {URLS[0]} --account {shell.slug}")
        page, code = login.device()
        browser = Browser().sign_in(page, shell.root).submit(code=mfa_code, remember="yes")
        for cookie in list(browser.cookies.cookiejar):
            if "device" not in cookie.name:
                browser.cookies.cookiejar.clear(cookie.domain, cookie.path, cookie.name)
        browser.sign_in(page, shell.root).decide(code)
        login.ends("Signed in")
        command = Terminal(shell, "app create tv --type device").answer("Sign in again", "y")
        page, code = command.device()
        browser.sign_in(page, shell.root).submit(code=recovery_codes[0])
        # A page in between says how many recovery codes are left.
        browser.open(page.removesuffix("?prompt=login")).decide(code)
        command.ends("Created the application tv")

    def test_sms(self):
        shell, gateway = self.shell.login(), Proxy(self)
        gateway.canned = [(200, {})] * 2

        def last_code():
            return re.search(r"\b\d{6}\b", json.loads(gateway.requests[-1][1])["text"])[0]

        shell.run("api PUT sms -d @-", json.dumps({"kind": "http", "url": gateway.url, "prefixes": ["+1"]}))
        shell.run("""account settings --set 'second_factor_kinds=["totp", "sms"]'""")
        phone = shell.json("""api POST users/me/factors/sms -d '{"phone": "+12025550143"}'""")
        shell.run(f"api POST users/me/factors/{phone['id']}/confirm -d @-", json.dumps({"code": last_code()}))
        script, codes = f"login -u {shell.root} --password-stdin", shell.json("api POST users/me/factors/recovery-codes")
        self.assertIn("second line", shell.run(script, PASSWORD, code=1))
        shell.run(script, f"{PASSWORD}\n{codes['codes'][0]}")
        self.assertEqual(len(gateway.requests), 1)
        login = Terminal(shell, "login").answer("Password for .*: ", PASSWORD)
        login.shows("A code was sent")
        login.answer("recovery code: ", last_code()).ends("Signed in")

    def test_which_accounts_have_the_client(self):
        shell = self.shell.login()
        shell.run("app delete conclave-cli --yes")
        self.assertIn("Enable CLI", shell.run(f"login {URLS[0]} --account {shell.slug}", code=1))
        self.assertIn("pass --account", shell.run(f"login {URLS[0]}", code=1))
        greeting = (WORK / "dev.log").read_text()
        dev = Terminal(shell, re.search(r"conclave (login .*)", greeting)[1])
        page, code = dev.device()
        email, password = re.search(r"email +(\S+)\s+password +(\S+)", greeting).groups()
        Browser().open(page).submit(login=email, password=password).decide(code, "deny")

        url = page.split("/oidc/")[0]
        shell.operate(f"setup --organization Fernway --username admin --url {url} --password-stdin", PASSWORD)
        main = Terminal(shell, f"login {url}")
        page, code = main.device()
        Browser().sign_in(page, "admin").decide(code)
        main.ends("Signed in as admin")
        dev.ends("denied", 1)
        shell.run("user create helper --role help-desk")

    def test_writes_continue_while_a_node_is_killed(self):
        shell = self.shell.login(",".join(reversed(URLS)))
        commands = [shell.start(f"group create g{n}") for n in range(10)]
        finish(commands.pop(0))
        os.kill(int(os.environ["LAST_NODE_PID"]), signal.SIGKILL)
        for command in commands:
            finish(command)
        self.assertEqual(len(shell.json("group list")), 10)
