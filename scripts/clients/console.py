#!/usr/bin/env python3
"""An administrator and a user without rights walk through the console in Chromium, and do the tasks of every day: by mouse,
and those that need every kind of control also by keyboard alone and without JavaScript.

`console.py FOLDER` saves a picture of each page, light and dark, for a desk and a telephone. Debian's `chromium-headless-shell`
is enough: Chromium without its windows, which needs a quarter less time. Playwright downloads no other.
With QUICK=1, it only walks through the administrator's pages.
"""

import functools
import os
import re
import sys
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from pages import DESK, PHONE, chromium, code_of
from pickers import check_typed_names
from playwright.sync_api import Browser, sync_playwright
from visitor import Visitor, Way

from cluster import EMAIL, HERE, Cluster, Failed, expect, run

READER = "reader"
# Sees everything, and changes nothing.
AUDITOR = "auditor"
SEEN = (
    "audit", "checks", "clients", "groups", "resources", "roles", "service-accounts", "sessions", "settings", "users",
    "webhooks",
)  # fmt: skip
PASSWORD = "Kettle.On.Shelf.9"
# Of another password. Users who never sign in are made at once with it.
HASH = "$argon2id$v=19$m=65536,t=3,p=4$c2FsdCBvZiAxNiBieXRlcw$aN1Hx7+fmZrpbhh7ZK0Y0t8R5Le6IVFm9nXfaTKwWdI"
# Names as people have them, and as nobody should.
PEOPLE = {
    "anna.meyer": ("Anna", "Meyer"),
    "ben": ("Ben", "<b>Novak</b>"),
    "olu": ("Olúfúnmiláyọ̀", "Adeyemi-Ransome-Kuti of the Department of Very Long Names"),
    "noa": ("נועה", "לוי"),
    "sum": ("=1+1", "\u202eevil"),
    "greta": ("Greta", "Gone"),
}


def named(address: str, cluster: Cluster) -> str:
    """What a picture of that page is called."""
    path = address.removeprefix(cluster.base).replace("?tab=", "-").split("?")[0].replace(cluster.account, "")
    return re.sub(r"[^a-z-]+", "-", re.sub(r"[0-9a-f]{8}-[0-9a-f-]{27}", "one", path)).strip("-") or "start"


def walk(visitor: Visitor, of: str = "/") -> list[str]:
    """Looks at all pages that the navigation leads to, at the first thing in each list, and at what their headings offer."""
    visitor.open("/")
    # The brand leads to the start page, which the navigation has too.
    links = visitor.links("nav.side a[href^='/console/']:not(.brand)")
    visitor.open(f"/me/{visitor.account}")
    links += visitor.links(".topbar nav a")
    sections = [link for link in links if of in link]
    expect(bool(sections), f"{visitor.login} sees nothing of {of}")
    seen: set[str] = set()
    for section in sections:
        near = [(section, 0)]
        for address, depth in near:
            page = address if "?tab=" in address else re.split("[?#]", address)[0]
            if page in seen:
                continue
            seen.add(page)
            status = visitor.open(address)
            expect(status == 200, f"{visitor.login} gets {status} at {address}")
            # A redirect would count in the page's budget of requests.
            if visitor.page.url != address:
                visitor.open(visitor.page.url)
            visitor.look(f"{visitor.login}-{named(address, visitor.cluster)}")
            if depth == 0:
                near += [(link, 1) for link in visitor.links("main td.name a")[:1]]
                near += [(link, 1) for link in visitor.links("main .head a.button:not([download], [href$='/export']), main nav a")]
            elif depth == 1:
                near += [(link, 2) for link in visitor.links("main nav.tabs a")]
                if "/access-policies/" in address or address.endswith("/networks"):
                    near += [(link, 2) for link in visitor.links("main td.name a, main .head a.button")]
    return sections


def refused(visitor: Visitor, sections: list[str]) -> None:
    """Somebody without rights has no way to the pages of administrators, and gets nothing by their addresses."""
    visitor.open("/")
    expect("/me/" in visitor.page.url, f"somebody without rights begins at {visitor.page.url}")
    own = visitor.links("a")
    for address in sections:
        if "/console/" in address:
            status = visitor.open(address)
            expect(status == 403 and address not in own, f"somebody without rights gets {status} at {address}")
    visitor.look(f"{visitor.login}-forbidden")


@functools.cache
def receiver() -> str:
    """The address of a program of this script, which takes all events."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/hooks"


def use_script(visitor: Visitor) -> None:
    """What pages do with JavaScript beside what they do without."""
    page, console = visitor.page, f"/console/{visitor.account}"
    rows = page.locator("#list tbody tr")
    visitor.open(f"{console}/users")
    with visitor.stays():
        page.keyboard.press("/")
        expect(bool(page.evaluate("document.activeElement.id === 'search'")), "the key / does not lead to the search")
        # A filter applies as it is chosen.
        visitor.press("Status")
        page.get_by_role("link", name="Locked", exact=True).click()
        rows.nth(1).wait_for(state="detached")
        visitor.is_told(" ".join(PEOPLE["olu"]))
    page.go_back()
    rows.nth(1).wait_for()

    visitor.open(f"{console}/roles")
    page.set_viewport_size(PHONE)
    with visitor.stays():
        for name in ("Menu", "Close menu"):
            page.get_by_role("link", name=name, exact=True).click()
    page.set_viewport_size(DESK)

    # The provider needs these URLs before the form can be saved.
    for kind, end in (("oidc", "/providers/acme/callback"), ("saml", "/sp/acme/acs")):
        tab = page.context.new_page()
        tab.goto(f"{visitor.cluster.base}{console}/new-identity-provider?type={kind}")
        tab.fill("#id", "acme")
        tab.get_by_text(end).wait_for()
        tab.close()

    # A preview opens in its frame, and saves nothing.
    visitor.open(f"{console}/mail")
    visitor.press(re.compile("."), "link", "#texts li")
    visitor.fill(subject="In better words")
    page.get_by_role("button", name="Preview", exact=True).click()
    page.frame_locator("iframe.preview").get_by_role("heading", name="In better words").wait_for()
    asks = page.evaluate("!dispatchEvent(new Event('beforeunload', { cancelable: true }))")
    expect(bool(asks), "what was typed is lost without a question")
    visitor.press("Save")

    visitor.find("anna.meyer", "Anna Meyer")
    with visitor.stays():
        # A picker narrows its list as you type.
        visitor.press("Assign role")
        visitor.fill(role="deploy")
        page.locator("#picks-role[data-text=deploy] [aria-selected]").wait_for()
        expect(page.locator("#picks-role label").count() == 1, "the picker does not narrow its list")
        # Enter chooses, and never submits.
        page.keyboard.press("Enter")
        page.keyboard.press("Enter")
        expect(page.locator("#pick-role :checked").input_value() == "deployer", "Enter does not choose")
        page.keyboard.press("Escape")
        visitor.press("More actions")
        visitor.press("Delete permanently", "link")
        page.keyboard.press("Escape")
        page.locator("dialog[open]").wait_for(state="detached")
        page.keyboard.press("Control+k")
        page.locator("dialog[open]").wait_for()
        visitor.fill(q="greta")
        page.keyboard.press("Enter")
        page.locator("dialog[open]").get_by_role("link", name="Greta Gone").wait_for()
    visitor.open(f"{console}/search?q=e")
    visitor.look(f"{visitor.login}-search")


def follow(visitor: Visitor) -> None:
    """The audit log shows by itself what happens, also after its connection was cut."""
    visitor.open(f"/console/{visitor.account}/audit?live=true")
    # A page looks once by itself when its feed breaks. What comes later it only shows if it has connected again.
    for name in ("while-connected", "after-a-cut", "connected-again"):
        visitor.cluster.ask("POST", f"/v1/accounts/{visitor.account}/roles", {"name": name})
        visitor.page.locator("#records").get_by_text(name).first.wait_for(timeout=30_000)
        if name == "while-connected":
            visitor.cluster.cut()


def new_user(name: str, first: str, last: str, roles: list[str]) -> dict[str, object]:
    """A part of a transaction."""
    names = {"name": name, "email": f"{name}@example.com", "first_name": first, "last_name": last}
    return {"action": "create_user", **names, "password_hash": HASH, "roles": roles}


def furnish(cluster: Cluster) -> None:
    """The people whom the tasks are about."""
    role = {"action": "create_role", "name": "deployer", "permissions": ["deploy:*"]}
    people = [new_user(name, *names, ["deployer"] if name == "ben" else []) for name, names in PEOPLE.items()]
    cluster.ask("POST", f"/v1/accounts/{cluster.account}/transactions", {"actions": [role, *people]})
    cluster.user(READER, PASSWORD)


def fill_lists(cluster: Cluster) -> None:
    """More than a page of users, members and records, and something behind each link."""
    account = f"/v1/accounts/{cluster.account}"
    # The first in the list of roles, whose page is looked at.
    role = {"action": "create_role", "name": "accounting", "permissions": ["ledger:*"]}
    crowd = [new_user(f"crowd-{number}", "Maximilian", f"Mustermann {number}", ["accounting"]) for number in range(60)]
    cluster.ask("POST", f"{account}/transactions", {"actions": [role, *crowd]})
    cluster.ask("POST", f"{account}/groups", {"name": "Support"})
    cluster.ask("POST", f"{account}/service-accounts", {"name": "builder"})
    cluster.ask("POST", f"{account}/webhooks", {"url": receiver()})
    cluster.ask("PUT", f"{account}/networks/office", {"ranges": ["127.0.0.1", "203.0.113.0/24"]})
    cluster.ask("PUT", f"{account}/access-policies/remote", {"applications": "all", "outside": ["office"], "require": "aal2"})
    record = {"parents": [{"type": "folder", "id": "7"}], "attributes": {"title": "Annual report"}}
    cluster.ask("PUT", f"{account}/resources/record/42", record)
    cluster.client(name="Invoices", redirect_uris=["https://invoices.example.com/callback"])
    cluster.ask("POST", f"{account}/roles", {"name": AUDITOR, "permissions": [f"iam:{what}:read" for what in SEEN]})
    cluster.user(AUDITOR, PASSWORD, roles=[AUDITOR])
    # An attempt that times out on a busy machine does not count.
    for _ in range(30):
        try:
            cluster.ask("POST", f"{account}/sign-in", {"login": "olu", "password": "wrong"})
        except Failed:
            if cluster.ask("GET", f"{account}/users/olu/lockout")["strangers"]["failures"] >= 5:
                return
    raise Failed("wrong passwords do not lock olu out")


def add_authenticator(visitor: Visitor) -> None:
    """Own account: add an authenticator app."""
    visitor.press("Add an authenticator app")
    visitor.fill(code=code_of(visitor.page.inner_text("code.key").replace(" ", "")))
    visitor.press("Continue")
    visitor.is_told("Recovery codes")


def sign_out_elsewhere(visitor: Visitor) -> None:
    """Own account: sign another device out."""
    visitor.press("Sessions", "link", "nav.tabs")
    visitor.press(re.compile("^Sign out: .+"), within="main")
    visitor.is_told("Signed out")


def open_user(visitor: Visitor) -> None:
    """Find a user by part of the name, and open."""
    visitor.find("eyer", "Anna Meyer")


def invite(visitor: Visitor) -> None:
    """Invite a user by email."""
    visitor.press("Users", "link", "nav.side")
    visitor.press("Invite users", "link", "main")
    visitor.fill(emails="new@example.com")
    visitor.press("Send invitations", within="main")
    visitor.is_told("new@example.com")


def send_link(visitor: Visitor) -> None:
    """Send a password reset link."""
    visitor.find("anna.meyer@", "Anna Meyer")
    visitor.press("Reset password")
    visitor.is_told("is on its way to")


def disable(visitor: Visitor) -> None:
    """Disable a user."""
    visitor.find("anna", "Anna Meyer")
    visitor.press("Disable")
    visitor.is_told("Enable")


def delete(visitor: Visitor) -> None:
    """Delete a user."""
    visitor.find("greta", "Greta Gone")
    visitor.press("More actions")
    visitor.press("Delete user")
    visitor.is_told("Deleted")


def give_role(visitor: Visitor) -> None:
    """Assign a role to a user."""
    visitor.find("anna", "Anna Meyer")
    visitor.press("Assign role")
    visitor.pick("role", "deployer")
    visitor.press("Assign role")
    visitor.press("Assign role")
    visitor.is_told("The role deployer was assigned")


def delete_several(visitor: Visitor) -> None:
    """Delete several users at once."""
    visitor.press("Users", "link", "nav.side")
    visitor.choose("Select Anna Meyer")
    visitor.choose("Select Greta Gone")
    visitor.press("All actions")
    visitor.press("Delete")
    visitor.press("Delete")
    visitor.is_told("2 users deleted")


def create_role(visitor: Visitor) -> None:
    """Create a role."""
    visitor.press("Roles", "link", "nav.side")
    visitor.press("Create role", "link")
    visitor.fill(name="bookkeeper", permissions="invoices:read")
    visitor.press("Create role")
    expect(visitor.page.url.endswith("/roles/bookkeeper"), f"the role is not there: {visitor.page.url}")


def end_sessions(visitor: Visitor) -> None:
    """End all sessions of a user."""
    visitor.find(READER, READER)
    visitor.press("Sign out everywhere")
    visitor.is_told("No active sessions")


def remove_factor(visitor: Visitor) -> None:
    """Remove a lost MFA factor."""
    visitor.find(READER, READER)
    visitor.press(re.compile("^Remove Authenticator"), "link")
    visitor.press("Remove factor")
    visitor.is_told("The factor was removed")


def unlock(visitor: Visitor) -> None:
    """Unlock a user."""
    visitor.find("olu", " ".join(PEOPLE["olu"]))
    visitor.is_told("Locked out")
    visitor.press("Unlock")
    visitor.is_told("was unlocked")


def see_activity(visitor: Visitor) -> None:
    """See what a user did."""
    visitor.find(READER, READER)
    visitor.press("Activity", "link", "main")
    visitor.is_told("confirmed an authenticator app")


def export(visitor: Visitor) -> None:
    """Export the audit trail."""
    visitor.press("Audit log", "link", "nav.side")
    visitor.clicks += 1
    with visitor.page.expect_download() as download:
        visitor.activate(visitor.page.get_by_role("link", name="Export CSV"))
    expect("user.create" in download.value.path().read_text(encoding="utf-8"), "the file has no records")


def register_application(visitor: Visitor) -> None:
    """Register an application."""
    visitor.press("Applications", "link", "nav.side")
    visitor.press("New application", "link", "main")
    visitor.press(re.compile("^Web application"), "link", "main")
    visitor.fill(name="Orders", redirect_uris="https://orders.example.com/callback")
    visitor.press("Create application")
    visitor.is_told("Copy the client secret now")


def change_mail_text(visitor: Visitor) -> None:
    """Change the text of a mail."""
    visitor.press("Email", "link", "nav.side")
    visitor.press(re.compile("."), "link", "#texts li")
    visitor.fill(subject="In our own words")
    visitor.press("Save")
    visitor.is_told("Undo")


def demand_factor(visitor: Visitor) -> None:
    """Demand a second factor of all."""
    visitor.press("Settings", "link", "nav.side")
    visitor.choose("Everybody")
    visitor.press("Save changes", within="form:has([name=who])")
    visitor.is_told("Undo")


def add_webhook(visitor: Visitor) -> None:
    """Add a webhook."""
    visitor.press("Webhooks", "link", "nav.side")
    visitor.press("New webhook", "link")
    visitor.fill(url=receiver())
    visitor.press("Create webhook")
    visitor.is_told("whsec_")


def ask(visitor: Visitor) -> None:
    """Check whether a user has a permission."""
    visitor.press("Check access", "link", "nav.side")
    visitor.fill(who="ben", permission="deploy:prod")
    visitor.press("Check")
    visitor.is_told("deployer")


def see_cluster(visitor: Visitor) -> None:
    """See whether the cluster is healthy."""
    visitor.press("Cluster", "link", "nav.side")
    visitor.is_told("Node 3")


def set_mail_server(visitor: Visitor) -> None:
    """Set up the mail server."""
    visitor.press("Cluster", "link", "nav.side")
    visitor.press("Email", "link", "main nav")
    visitor.fill(**{"from": "Acme <login@example.com>"})
    visitor.press("Save")
    visitor.is_told("The connection to the SMTP server works")


def add_node(visitor: Visitor) -> None:
    """Add a node, with one command there."""
    visitor.press("Cluster", "link", "nav.side")
    visitor.fill(reason="more room")
    visitor.press("Create join token")
    visitor.is_told("conclave join")


def replace_node(visitor: Visitor) -> None:
    """Replace a node, with one command there."""
    visitor.press("Cluster", "link", "nav.side")
    visitor.press("Replace", "link", "main")
    visitor.fill(reason="its disk is broken")
    visitor.press("Create join token")
    visitor.is_told("conclave join")


Tasks = dict[int, tuple[int, Callable[[Visitor], None]]]
# By their number in the order in which administrators named them, with the most clicks that each may take.
# Whoever adds a first factor is signed out elsewhere by that.
OF_PEOPLE: Tasks = {25: (2, sign_out_elsewhere), 24: (3, add_authenticator)}
OF_ADMINISTRATORS: Tasks = {
    1: (1, open_user),
    2: (3, invite),
    3: (2, send_link),
    # The last click confirms what the user gains.
    6: (5, give_role),
    4: (2, disable),
    5: (3, delete),
    7: (3, create_role),
    11: (2, see_activity),
    8: (2, end_sessions),
    9: (3, remove_factor),
    10: (2, unlock),
    13: (2, export),
    14: (4, register_application),
    15: (3, add_webhook),
    19: (3, change_mail_text),
    20: (2, ask),
    16: (3, demand_factor),
}
OF_OPERATORS: Tasks = {21: (1, see_cluster), 18: (3, set_mail_server), 22: (2, add_node), 23: (3, replace_node)}
# Together they need every kind of control: links, buttons, questions, files, and all kinds of fields.
OF_ALL_KINDS = (invite, give_role, remove_factor, export, delete_several, demand_factor)


def do(tasks: Tasks, visitor: Visitor) -> None:
    """Does what people do every day, each task from the start page, and counts the clicks."""
    for number, (most, task) in tasks.items():
        visitor.open("/")
        visitor.clicks = 0
        task(visitor)
        expect(visitor.clicks <= most, f"task {number} takes {visitor.clicks} clicks instead of {most}")
        print(f"console: {task.__doc__} {visitor.clicks} of {most} clicks", flush=True)


def do_otherwise(browser: Browser, cluster: Cluster, way: Way) -> None:
    """Does in another way what needs all kinds of controls, in an account of its own."""
    email = f"{way.name.lower()}@example.com"
    other = cluster.another(email, PASSWORD)
    furnish(other)
    reader = Visitor(browser, other, READER, PASSWORD, way=way)
    administrator = Visitor(browser, other, email, PASSWORD, way=way)
    for visitor, tasks in ((reader, (add_authenticator,)), (administrator, OF_ALL_KINDS)):
        visitor.sign_in()
        for task in tasks:
            visitor.open("/")
            task(visitor)
            print(f"console, {way.value}: {task.__doc__}", flush=True)
        visitor.context.close()


def operator_of(cluster: Cluster) -> str:
    """Makes the first administrator of the cluster, and gives the password."""
    binary = os.environ.get("BIN") or str(HERE / "target/debug/conclave")
    made = run(binary, "admin", "create", "--config", str(cluster.folder / "dev/node-1.toml"))
    password = re.search(r"^password: (\S+)$", made, re.MULTILINE)
    if not password:
        raise Failed(f"there is no password: {made}")
    return password.group(1)


def check_roles_and_tasks(browser: Browser, administrator: Visitor, sections: list[str]) -> None:
    """What users, auditors and operators see of the administrator's `sections`, and the tasks of all of them."""
    cluster, pictures = administrator.cluster, administrator.pictures
    reader = Visitor(browser, cluster, READER, PASSWORD, pictures=pictures)
    reader.sign_in()
    walk(reader)
    refused(reader, sections)
    auditor = Visitor(browser, cluster, AUDITOR, PASSWORD, pictures=pictures)
    auditor.sign_in()
    # No page leads to one that is forbidden.
    readable = [section for section in sections if not section.endswith("/imports")]
    expect(len(walk(auditor)) == len(readable), "an auditor sees other parts of the console than an administrator")
    operator = Visitor(browser, cluster, "admin", operator_of(cluster), account="default", pictures=pictures)
    operator.sign_in()
    walk(operator, "/console/cluster")
    elsewhere = Visitor(browser, cluster, READER, PASSWORD)
    elsewhere.sign_in()
    do(OF_PEOPLE, reader)
    do(OF_ADMINISTRATORS, administrator)
    for way in (Way.KEYBOARD, Way.NO_SCRIPT):
        do_otherwise(browser, cluster, way)
    # Whoever changes the cluster has shown a second factor.
    operator.open("/")
    operator.open_own_page()
    add_authenticator(operator)
    do(OF_OPERATORS, operator)
    operator.sign_out()
    operator.open("/console/cluster")
    expect("/console/cluster" not in operator.page.url.split("?")[0], "the operator is still signed in")


def main(pictures: Path | None, is_quick: bool) -> None:
    """Starts all that is needed."""
    if pictures:
        pictures.mkdir(parents=True, exist_ok=True)
    with Cluster() as cluster, sync_playwright() as playwright:
        furnish(cluster)
        fill_lists(cluster)
        browser = chromium(playwright, cluster, "chromium-headless-shell")
        administrator = Visitor(browser, cluster, EMAIL, cluster.password, pictures=pictures)
        administrator.sign_in()
        sections = walk(administrator)
        use_script(administrator)
        check_typed_names(administrator.context.new_page(), f"{cluster.base}/console/{cluster.account}")
        follow(administrator)
        if not is_quick:
            check_roles_and_tasks(browser, administrator, sections)
        browser.close()


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else None, is_quick="QUICK" in os.environ)
