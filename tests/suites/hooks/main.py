"""The four uses of the manual's page on hooks, with the receiver that the page prints."""

import json
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import requests
from clients.cluster import EMAIL, HERE, Cluster, expect
from first_day import open_chromium, read_home
from javascript import create_project
from own_page import serve_saml_application
from pages import AXE, FAULTS_BY_AXE
from playwright.sync_api import Browser, Page
from rig import PASSWORD, Rig
from themes import console_url, save_screenshot

MANUAL = (HERE / "docs/administer/hooks.md").read_text()
COMMANDS = {"python": ("receiver.py", sys.executable), "js": ("receiver.mjs", "node")}
POINTS = {"signup": "registration", "terms": "sign_in", "billing": "token"}
ENDED = "Your subscription has ended."
# `conclave dev` serves LDAP this far above HTTP.
LDAP_OFFSET = 2000


def main() -> None:
    for language in sys.argv[1:] or COMMANDS:
        with Cluster() as cluster, Rig(cluster, "authjs") as rig, open_chromium() as browser:
            check(rig, browser, language)
        print(f"{language}: passed")


def check(rig: Rig, browser: Browser, language: str) -> None:
    serve_portal(rig)
    rig.cluster.ask("PATCH", f"{rig.api}/settings", {"registration": {"open": True}})
    for name in ("ana", "ben"):
        rig.cluster.user(name, PASSWORD, email=f"{name}@example.com")

    console = open_page(browser, console_url(rig, "hooks"), EMAIL, rig.cluster.password)
    look_at(console, "hooks-empty")
    for name in POINTS:
        create_hook(rig, console, name)

    # The receiver is not running yet.
    ana = open_page(browser, rig.url, "ana")
    ana.get_by_role("link", name="Try again").wait_for()
    look_at(ana, "failure")
    start_receiver(rig, language)
    ana.get_by_role("link", name="Try again").click()

    ana.get_by_role("button", name="Accept the new terms").click()
    check_plan(ana)
    for path in ("/refresh", "/"):
        ana.goto(rig.url + path)
        check_plan(ana)

    ben = open_page(browser, rig.url, "ben")
    ben.get_by_text(ENDED).wait_for()
    look_at(ben, "denial")

    check_registration(rig, browser)
    check_saml(rig, ana, ben)
    check_ldap(rig)
    check_console(rig, console)


def serve_portal(rig: Rig) -> None:
    create_project(rig, "npm install express@5.3.0 standardwebhooks@1.4.2 openid-client@6.9.1")
    shutil.copy(Path(__file__).with_name("portal.mjs"), rig.directory)
    claims = [{"name": "plan", "from": "hook.plan"}]
    portal = rig.cluster.client(id="portal", name="Portal", redirect_uris=[f"{rig.url}/callback"], claims=claims)

    rig.environment |= {"ISSUER": rig.cluster.issuer, "SECRET": portal["client_secret"], "URL": rig.url, "CONCLAVE_URL": rig.cluster.base}
    rig.serve("node portal.mjs", "/ready")


def find_receiver(rig: Rig) -> str:
    return f"http://127.0.0.1:{rig.port + 3}"


def create_hook(rig: Rig, console: Page, name: str) -> None:
    """Creates and enforces it in the console, and leaves its secret where the receiver reads it."""
    console.goto(console_url(rig, "new-hook"))
    console.fill("[name=name]", name)
    console.fill("[name=url]", f"{find_receiver(rig)}/{name}")
    console.get_by_label("Called at").select_option(POINTS[name])
    if name == "terms":
        console.get_by_label("Redirect origins").fill(find_receiver(rig))
    look_at(console, f"new-{name}")
    if name != "signup":
        console.select_option("[name=scope]", "all")
    console.get_by_role("button", name="Create hook").click()

    rig.write(f"{name}.json", json.dumps({"secret": console.locator("#key").inner_text()}))
    console.get_by_role("link", name="Go to hook").click()
    look_at(console, f"report-only-{name}")
    console.get_by_role("button", name="Enforce").click()
    console.get_by_text("The hook is enforced.").wait_for()


def start_receiver(rig: Rig, language: str) -> None:
    file, program = COMMANDS[language]
    (source,) = re.findall(rf"```{language}\n(.*?)```", MANUAL, re.DOTALL)
    rig.write(file, source.replace("8088", find_receiver(rig).rpartition(":")[2]))

    rig.start(shlex.join([program, file]))
    rig.until("the receiver responds", lambda: requests.get(find_receiver(rig), timeout=10).status_code == 404)
    forged = requests.post(f"{find_receiver(rig)}/signup", json={"data": {"user": None}}, timeout=10)
    expect(not forged.ok, "the receiver accepts a request without a signature")


def open_page(browser: Browser, url: str, login: str, password: str = PASSWORD) -> Page:
    page = browser.new_context(ignore_https_errors=True, viewport={"width": 1280, "height": 800}).new_page()
    page.goto(url)
    page.fill("[name=login]", login)
    page.fill("[name=password]", password)
    with page.expect_navigation():
        page.press("[name=password]", "Enter")
    return page


def check_plan(page: Page) -> None:
    shown = read_home(page)
    expect([shown.get(part, {}).get("plan") for part in ("claims", "userinfo")] == ["pro", "pro"], shown)


def check_registration(rig: Rig, browser: Browser) -> None:
    page = browser.new_context(ignore_https_errors=True).new_page()
    page.goto(f"{rig.cluster.issuer}/registration")
    page.fill("[name=email]", "spam@mailinator.com")
    page.press("[name=email]", "Enter")
    page.get_by_text("Use your work email address.").wait_for()
    look_at(page, "registration")

    page.fill("[name=email]", "nia@example.com")
    page.press("[name=email]", "Enter")
    page.get_by_role("heading", name="Check your").wait_for()


def check_saml(rig: Rig, ana: Page, ben: Page) -> None:
    url = serve_saml_application(rig)
    for page, text in ((ana, "Signed in as ana@example.com"), (ben, ENDED)):
        page.goto(url)
        page.get_by_text(text).wait_for()


def check_ldap(rig: Rig) -> None:
    base = rig.cluster.client(id="mail", name="Mail", ldap={}, access={"everyone": True})["ldap"]["base_dn"]
    for node in rig.cluster.nodes:
        url = f"ldap://127.0.0.1:{int(node.rpartition(':')[2]) + LDAP_OFFSET}"
        for name, text in (("ana", "uid: ana"), ("ben", ENDED)):
            command = ["ldapsearch", "-x", "-H", url, "-D", f"uid={name},ou=people,{base}", "-w", PASSWORD, "-b", base]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            expect(text in done.stdout + done.stderr, done)


def check_console(rig: Rig, console: Page) -> None:
    rig.until("the calls are recorded", lambda: rig.cluster.ask("GET", f"{rig.api}/hooks/terms/calls")["denied"] >= 5)
    console.goto(console_url(rig, "hooks"))
    look_at(console, "hooks")

    console.get_by_role("link", name="terms", exact=True).click()
    console.fill("[name=user]", "ben")
    console.fill("[name=application]", "portal")
    console.get_by_role("button", name="Send test request").click()
    for text in (ENDED, '"email": "ben@example.com"', "Redirected", "Connection refused"):
        console.get_by_text(text).first.wait_for()
    look_at(console, "hook")

    console.set_viewport_size({"width": 360, "height": 800})
    look_at(console, "hook-narrow")


def look_at(page: Page, name: str) -> None:
    page.wait_for_load_state()
    save_screenshot(page, name)
    page.evaluate(AXE)
    faults = page.evaluate(FAULTS_BY_AXE)
    expect(not faults, f"{name}: {faults}")


if __name__ == "__main__":
    main()
