"""A customer of the product, with a browser profile of their own."""

import json
import os
import re
from pathlib import Path
from typing import Any

import requests
from clients.cluster import Failed, expect
from clients.mails import Mailbox
from playwright.sync_api import Browser
from rig import Rig, find

PASSWORD = "Kettle on a shelf, first"
PHONE = 390
DESKTOP = 1280
# Words of the identity provider, which mean nothing to the customers of a product.
INTERNAL_TERMS = re.compile(r"conclave|\baccount\b|binding|director(y|ies)\b|permission|iam:", re.IGNORECASE)
TEXT_WITHOUT_CODE = """main => {
  const copy = main.cloneNode(true)
  copy.querySelectorAll("code").forEach(code => code.remove())
  return copy.textContent
}"""


class Customer:
    def __init__(self, rig: Rig, browser: Browser, email: str) -> None:
        self.rig = rig
        self.email = email
        self.page = browser.new_context(ignore_https_errors=True, reduced_motion="reduce").new_page()
        # The development pages of oidc-provider load a font from the internet.
        self.page.route(re.compile(r"^https?://(?!localhost[:/]|127\.0\.0\.1[:/])"), lambda route: route.abort())

    def press(self, name: str) -> None:
        self.page.get_by_role("button", name=name, exact=True).first.click()

    def follow(self, name: str) -> None:
        self.page.get_by_role("link", name=name).first.click()

    def fill(self, **fields: str) -> None:
        for name, value in fields.items():
            self.page.fill(f"[name='{name}']", value)

    def sees(self, text: str) -> None:
        self.page.get_by_text(text).first.wait_for()

    def copy(self, label: str) -> str:
        """The value that the page offers to copy."""
        return self.page.locator(".field", has=self.page.get_by_text(label, exact=True)).locator("code").first.inner_text()

    def open_link(self, mailbox: Mailbox) -> None:
        """Opens the link in the next email."""
        body = mailbox.mail(self.email, "").get_body(("plain",))
        if body is None:
            raise Failed("the email has no text")
        self.page.goto(find(r"(https://\S+/link\?\S+)", body.get_content()))

    def enter_password(self) -> None:
        self.fill(login=self.email, password=PASSWORD)
        self.page.press("[name=password]", "Enter")

    def register(self, name: str) -> None:
        first_name, last_name = name.split()
        self.fill(first_name=first_name, last_name=last_name)
        self.page.fill("[type=password]", PASSWORD)
        self.page.press("[type=password]", "Enter")

    def start_sso(self) -> None:
        self.open_product("Sign in")
        self.fill(login=self.email)
        self.press("Continue with SSO")

    def sign_in_at_oidc_provider(self) -> None:
        self.page.get_by_placeholder("Enter any login").wait_for()
        self.enter_password()
        self.press("Continue")

    def sign_in_at_saml_provider(self) -> None:
        self.page.get_by_role("button", name="Sign in with SAML").wait_for()
        self.fill(login=self.email)
        self.press("Sign in with SAML")

    def map_group(self, group: str, role: str) -> None:
        self.fill(**{"map.1.value": group})
        self.page.select_option("[name='map.1.role']", role)
        self.press("Save roles")
        self.page.locator(f"[value='{group}']").wait_for()

    def open_product(self, button: str) -> None:
        self.page.goto(self.rig.url)
        self.press(button)

    def open_settings(self, tab: str) -> None:
        self.page.goto(self.rig.url)
        self.follow("Team settings")
        self.open_tab(tab)

    def open_tab(self, tab: str) -> None:
        self.page.locator("main .tabs").get_by_role("link", name=tab, exact=True).click()

    def switch_to(self, organization: str) -> None:
        self.page.goto(self.rig.url)
        self.fill(organization=organization)
        self.press("Switch")

    def is_in(self, organization: str, roles: list[str]) -> str:
        """Returns the access token of the product's session, which must be for this organization."""
        shown: Any = json.loads(self.page.locator("pre", has_text=f'"organization":"{organization}"').inner_text())
        expect(shown["roles"] == roles, f"{self.email} has the roles {shown['roles']} in {organization}, not {roles}")
        return str(shown["token"])

    def opens(self, token: str, organization: str) -> bool:
        """Whether the product's API accepts the token for this organization."""
        headers = {"Authorization": f"Bearer {token}"}
        return requests.get(f"{self.rig.url}/api/projects/{organization}", headers=headers, timeout=60).ok

    def review(self, name: str) -> None:
        """Checks the words of the page, and that it fits a phone."""
        self.page.wait_for_load_state()
        text = self.page.locator("main").evaluate(TEXT_WITHOUT_CODE)
        expect(not INTERNAL_TERMS.search(text), f"{name} has an internal term: {INTERNAL_TERMS.search(text)}")

        for width in (PHONE, DESKTOP):
            self.page.set_viewport_size({"width": width, "height": 800})
            self.page.emulate_media(color_scheme="dark" if width == PHONE else "light")
            expect(self.page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width} px")
            if directory := os.environ.get("SCREENSHOTS"):
                self.page.screenshot(path=Path(directory) / f"{name}-{width}.png", full_page=True)
