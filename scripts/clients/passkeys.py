#!/usr/bin/env python3
"""Somebody at Chromium adds a security key and then a passkey, signs in with it in each way that there is, and removes it.

`passkeys.py FOLDER` saves a picture of each page. Both are on virtual devices of Debian's `chromium`. Needs the Python
packages of requirements-walk.txt.
"""

import re
import sys
import urllib.parse
from pathlib import Path
from typing import Any

from pages import REDIRECT_URI, Visitor, chromium
from playwright.sync_api import sync_playwright
from walk import Mailbox

from cluster import Cluster, expect

NOT_ACCEPTED = "This passkey was not accepted."


class Owner(Visitor):
    """Somebody with a passkey, whom the sign-in page may lead on before it is whole."""

    def open(self, page: str, **query: str) -> None:
        """Opens a page of the cluster."""
        address = f"{self.cluster.issuer}/{page}?{urllib.parse.urlencode(query)}"
        self.page.goto(address, wait_until="commit")

    def sign_out(self) -> None:
        """Ends the session of the browser."""
        self.open("logout")
        self.press("Sign out")


class Device:
    """Keeps passkeys, as a telephone does; or a security key, which does not know who uses it."""

    def __init__(self, owner: Owner, *, is_security_key: bool = False) -> None:
        self._tools = owner.context.new_cdp_session(owner.page)
        self._tools.send("WebAuthn.enable")
        options: dict[str, object] = {"protocol": "ctap2", "transport": "usb" if is_security_key else "internal"}
        options |= dict.fromkeys(("hasResidentKey", "hasUserVerification", "isUserVerified"), not is_security_key)
        made = self._tools.send("WebAuthn.addVirtualAuthenticator", {"options": options})
        self._id = made["authenticatorId"]

    def put_away(self) -> None:
        """Browsers do not find it any more."""
        self._tools.send("WebAuthn.disable")

    def _ask(self, command: str, **parameters: object) -> Any:
        return self._tools.send(f"WebAuthn.{command}", {"authenticatorId": self._id} | parameters)

    def touch(self, *, is_there: bool) -> None:
        """Whether its user answers what browsers ask from now on. Browsers ask on the sign-in page without being told to."""
        self._ask("setAutomaticPresenceSimulation", enabled=is_there)

    def verify(self, *, does: bool) -> None:
        """Whether it says that its user was verified."""
        self._ask("setResponseOverrideBits", isBadUV=not does)

    def passkey(self) -> Any:
        """The only one, with its private key."""
        (passkey,) = self._ask("getCredentials")["credentials"]
        return passkey

    def replace(self, passkey: Any) -> None:
        """Keeps this one in place of the other."""
        self._ask("clearCredentials")
        self._ask("addCredential", credential=passkey)

    def sync(self) -> None:
        """Copies the passkey to other devices of its user."""
        flags = {"backupEligibility": True, "backupState": True}
        self._ask("setCredentialProperties", credentialId=self.passkey()["credentialId"], **flags)


def security_key(owner: Owner, client: str) -> None:
    """Adds a security key, which sign-ins then ask for after the password, and removes it."""
    key = Device(owner, is_security_key=True)
    owner.open("factors")
    owner.fill(login=owner.login, password=owner.password)
    owner.press("Sign in")
    owner.press("Add a security key")
    owner.look("new-security-key", "Add a security key")
    owner.press("Add a security key")
    owner.look("security-key-codes", "Recovery codes")
    owner.press("Continue", "link")
    owner.page.get_by_role("heading", name="Security", exact=True).wait_for()
    owner.sign_out()
    owner.authorize(client)
    owner.fill(login=owner.login, password=owner.password)
    owner.press("Sign in")
    owner.look("factor-security-key", "Two-step verification")
    owner.press("Sign in with a passkey or security key")
    owner.arrives("code")
    owner.open("factors")
    owner.press("Remove: Security key")
    owner.look("remove-security-key", "Remove this security key?")
    owner.press("Remove")
    owner.sign_out()
    key.put_away()


def add(owner: Owner) -> None:
    """Adds a passkey."""
    owner.open("factors")
    owner.fill(login=owner.login, password=owner.password)
    owner.press("Sign in")
    owner.press("Add a passkey")
    owner.look("new-passkey", "Add a passkey")
    owner.fill(label="Laptop")
    owner.press("Add a passkey")
    owner.page.get_by_role("heading", name="Security", exact=True).wait_for()
    expect("Laptop" in owner.page.inner_text("main"), "the passkey is not listed")
    owner.press("Add a passkey")
    owner.page.get_by_role("button", name="Add a passkey").click()
    owner.page.get_by_text("This device already has a passkey").wait_for()
    owner.open("factors")


def sign_in(owner: Owner, device: Device, client: str) -> None:
    """Without a password: from the list under the field for the name, and by the button."""
    owner.sign_out()
    owner.authorize(client)
    owner.arrives("code")

    owner.sign_out()
    device.touch(is_there=False)
    owner.authorize(client)
    owner.look("sign-in-passkey", "Sign in to Orders")
    # Its maker has copied it meanwhile.
    device.sync()
    device.touch(is_there=True)
    owner.press("Sign in with a passkey")
    owner.arrives("code")
    owner.open("factors")
    owner.page.get_by_text("synced").wait_for()


def second_step(owner: Owner, device: Device, client: str) -> None:
    """After a password, where the account demands it. A device that does not verify its user is refused."""
    settings = f"/v1/accounts/{owner.cluster.account}/settings"
    owner.cluster.ask("PATCH", settings, {"second_factor": {"required": True, "grace_days": 0}, "confirm": True})
    owner.sign_out()
    device.touch(is_there=False)
    owner.authorize(client)
    owner.fill(login=owner.login, password=owner.password)
    owner.press("Sign in")
    owner.look("factor-passkey", "Two-step verification")
    device.touch(is_there=True)
    passkey = device.passkey()
    # Chromium takes no name of a user who was not verified, and such a passkey has none.
    nameless = {name: passkey[name] for name in ("credentialId", "rpId", "privateKey", "signCount")}
    device.replace(nameless | {"isResidentCredential": False})
    device.verify(does=False)
    owner.press("Sign in with a passkey")
    owner.look("factor-passkey-error", "Two-step verification")
    expect(NOT_ACCEPTED in owner.page.inner_text("main"), "the page does not say that the passkey is refused")
    device.verify(does=True)
    owner.press("Sign in with a passkey")
    owner.look("passkey-codes", "Recovery codes")
    owner.press("Continue", "link")
    owner.arrives("code")
    device.replace(passkey)
    owner.cluster.ask("PATCH", settings, {"second_factor": None})


def remove(owner: Owner, device: Device, client: str) -> None:
    """Removes the passkey, which is still on the device."""
    owner.open("factors")
    owner.press("Remove: Laptop")
    owner.look("remove-passkey", "Remove this passkey?")
    owner.press("Remove")
    owner.sign_out()
    device.touch(is_there=False)
    owner.authorize(client)
    button = owner.page.get_by_role("button", name="Sign in with a passkey", exact=True)
    button.wait_for()
    device.touch(is_there=True)
    button.click()
    owner.page.get_by_text(NOT_ACCEPTED).wait_for()
    # Or the page goes on asking.
    device.touch(is_there=False)


def first_factor(owner: Owner, device: Device, client: str) -> None:
    """Adds a passkey while signing in, where the account demands a second factor."""
    settings = f"/v1/accounts/{owner.cluster.account}/settings"
    owner.cluster.ask("PATCH", settings, {"second_factor": {"required": True, "grace_days": 0}, "confirm": True})
    owner.authorize(client)
    owner.fill(login=owner.login, password=owner.password)
    owner.press("Sign in")
    owner.look("first-factor", "Two-step verification")
    device.touch(is_there=True)
    owner.press("Add a passkey")
    owner.look("first-codes", "Recovery codes")
    owner.press("Continue", "link")
    owner.arrives("code")
    device.touch(is_there=False)
    owner.cluster.ask("PATCH", settings, {"second_factor": None})


def join(owner: Owner) -> None:
    """Accepts an invitation with a passkey, and signs in with it again."""
    cluster = owner.cluster
    device = Device(owner)
    mailbox = Mailbox(cluster)
    cluster.ask("POST", f"/v1/accounts/{cluster.account}/invitations", {"emails": ["nora@example.com"]})
    owner.page.goto(mailbox.link("nora@example.com", "invitation"))
    owner.look("invitation-passkey", "Create an account")
    owner.fill(first_name="Nora")
    owner.press("Add a passkey")
    owner.page.get_by_role("heading", name=re.compile("Nora")).wait_for()

    owner.sign_out()
    owner.open("sign-in")
    owner.page.get_by_role("heading", name=re.compile("Nora")).wait_for()
    device.put_away()
    owner.sign_out()


def wait(owner: Owner) -> None:
    """Leaves the sign-in page open: what browsers are asked is good for ten minutes, so the page asks anew before."""
    owner.page.clock.install()
    with owner.page.expect_request("**/passkey"):
        owner.open("sign-in")
    for _ in range(3):
        with owner.page.expect_request("**/passkey"):
            owner.page.clock.run_for("04:00")


def main(pictures: Path | None) -> None:
    """Starts all that is needed."""
    if pictures:
        pictures.mkdir(parents=True, exist_ok=True)
    with Cluster() as cluster, sync_playwright() as playwright:
        client = cluster.client(name="Orders", redirect_uris=[REDIRECT_URI])["id"]
        browser = chromium(playwright, cluster)
        owner = Owner(browser, cluster, pictures, at_desk=True)
        join(owner)
        security_key(owner, client)
        device = Device(owner)
        add(owner)
        sign_in(owner, device, client)
        second_step(owner, device, client)
        remove(owner, device, client)
        first_factor(owner, device, client)
        wait(owner)
        browser.close()


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else None)
