"""Photographs the console of the sample company, for scripts/screenshots.sh.

Usage: take.py CHROMIUM URL DIRECTORY, with the password of the sample users on standard input.
"""

import io
import math
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

from PIL import Image, ImageChops
from playwright.sync_api import FloatRect, Page, sync_playwright

ACCOUNT = "000000000001"
ADMINISTRATOR = "maya.lindqvist"
TEAM_LEAD = "marta.weber"
EMPLOYEE = "ines.costa"
# What the manual shows in place of this machine's URL and IP address.
SHOWN_URL = "https://id.example.com"
SHOWN_ADDRESS = "198.51.100.7"
MARGIN = 10
COLORS = 96
EXACT_COLORS = 16
# The console uses the system's font. A fixed one gives the same pictures on every machine.
STYLE = "html, body { font-family: Inter !important }"

REPLACE_TEXTS = """replacements => {
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
        for (const [real, shown] of replacements) texts.currentNode.data = texts.currentNode.data.replaceAll(real, shown);
    }
}"""


@dataclass
class Console:
    """A browser at the console, and the API with the same user."""

    page: Page
    url: str
    directory: Path
    token: str = ""

    def sign_in(self, login: str, password: str) -> None:
        self.page.context.clear_cookies()
        self.token = self.call("POST", "sign-in", {"login": login, "password": password})["access_token"]

        self.open("", site="me")
        self.page.fill("[name=login]", login)
        self.page.fill("[name=password]", password)
        self.page.keyboard.press("Enter")
        self.page.wait_for_url(f"{self.url}/me/**")

    def call(self, method: str, path: str, body: object = None) -> Any:
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        url = f"{self.url}/v1/accounts/{ACCOUNT}/{path}"
        return self.page.request.fetch(url, method=method, headers=headers, data=body, fail_on_status_code=True).json()

    def open(self, path: str, site: str = "console") -> None:
        response = self.page.goto(f"{self.url}/{site}/{ACCOUNT}{path}")
        if response is None or not response.ok:
            sys.exit(f"/{site} has no page {path}")

    def open_object(self, api_path: str, suffix: str = "") -> None:
        """Opens the page of a user or a group, whose URL has its ID."""
        collection = api_path.partition("/")[0]
        self.open(f"/{collection}/{self.call('GET', api_path)['id']}{suffix}")

    def photograph(self, name: str, first: str, last: str, margin: int = MARGIN, max_height: float = math.inf) -> None:
        """Saves the element `last`, and what is above it up to `first`."""
        replacements = [
            [f"{self.url}/oidc/{ACCOUNT}", SHOWN_URL],
            [self.url, SHOWN_URL],
            ["127.0.0.1", SHOWN_ADDRESS],
        ]
        self.page.evaluate(REPLACE_TEXTS, replacements)
        self.page.add_style_tag(content=STYLE)
        self.page.evaluate("scrollTo(0, 0)")

        clip = surround(self.measure(first), self.measure(last), margin)
        if "tbody" in last:
            # The margin would show the top of the next row.
            clip["height"] -= margin
        clip["height"] = min(clip["height"], max_height)

        picture = self.page.screenshot(clip=clip, full_page=True, animations="disabled")
        save_with_palette(picture, self.directory / name)

    def measure(self, selector: str) -> FloatRect:
        box = self.page.locator(selector).first.bounding_box()
        if box is None:
            sys.exit(f"{selector} is not visible at {self.page.url}")
        return box


def surround(first: FloatRect, last: FloatRect, margin: int) -> FloatRect:
    top = first["y"] - margin
    bottom = last["y"] + last["height"] + margin
    return {"x": last["x"] - margin, "y": top, "width": last["width"] + 2 * margin, "height": bottom - top}


def save_with_palette(png: bytes, path: Path) -> None:
    """Pillow's own palettes merge the light grays of backgrounds and borders, so the most frequent colors are kept exactly."""
    picture = Image.open(io.BytesIO(png)).convert("RGB")
    reduced = picture.quantize(COLORS - EXACT_COLORS, Image.Quantize.FASTOCTREE)
    palette = (reduced.getpalette() or [])[: 3 * (COLORS - EXACT_COLORS)]

    colors = cast(list[tuple[int, tuple[int, int, int]]], picture.getcolors(picture.width * picture.height))
    for _, color in sorted(colors, reverse=True)[:EXACT_COLORS]:
        difference = ImageChops.difference(picture, Image.new("RGB", picture.size, color))
        is_equal = difference.point(lambda value: 255 if value else 0).convert("L").point(lambda value: 0 if value else 255)
        reduced.paste(len(palette) // 3, mask=is_equal)
        palette.extend(color)
    reduced.putpalette(palette)

    path.parent.mkdir(parents=True, exist_ok=True)
    reduced.save(path, optimize=True)
    print(f"{path}: {path.stat().st_size // 1024} KiB")


def select_row(number: int) -> str:
    return f"tbody tr:nth-child({number})"


def open_overview(console: Console) -> None:
    """A new node first counts the sign-ins in its audit log."""
    for _ in range(120):
        console.open("")
        if console.page.get_by_text("are being counted").count() == 0:
            return
        console.page.wait_for_timeout(1000)
    sys.exit("the overview has no figures")


def photograph_sample(console: Console) -> None:
    open_overview(console)
    console.photograph("console.png", "body", "body", margin=0)

    console.open("/users")
    console.photograph("images/users.png", "h1", select_row(6))

    console.open("/new-user")
    console.photograph("images/create-user.png", "h1", "main form.panel")

    console.open("/branding")
    console.photograph("images/branding.png", "h1", "main .cards")

    console.open("/themes/trailhead")
    console.photograph("images/theme.png", "h1", "main .theme-editor", max_height=770)

    console.open("/invitations")
    console.photograph("images/invitations.png", "h1", "#list")

    console.open("/new-application")
    console.photograph("images/new-application.png", "h1", "main .cards")

    console.open("/applications/aws?tab=access")
    console.photograph("images/application-access.png", ".head", f"#users {select_row(3)}")

    console.open("/access-policies")
    console.photograph("images/access-policies.png", "h1", "#templates")

    console.open("/administrators?factor=none")
    console.photograph("images/administrators.png", "h1", "#list")

    console.open_object("users/grace.liu")
    console.photograph("images/user-access.png", "#application-access", f"#application-access {select_row(5)}")

    console.open_object("users/carla.rossi", "?tab=activity")
    console.photograph("images/user-failures.png", "#failures", "#failures")

    console.open_object("users/hannah.schmidt", "?tab=offboarding")
    console.photograph("images/offboarding.png", "#offboarding", "#offboarding")

    console.open("/applications/aws?tab=provisioning")
    console.photograph("images/provisioning.png", "#provisioning", "#provisioning", max_height=640)

    console.open("/access-reviews/1")
    console.photograph("images/access-review-evidence.png", ".head", "main .cards")

    console.open_object("groups/Platform", "/delete")
    console.photograph("images/access-preview.png", "h1", "main .panel")


def photograph_changes(console: Console) -> None:
    """These change the sample company, so they come last."""
    claims = [
        {"name": "department", "from": "attributes.department"},
        {"name": "grafana_role", "value": "Admin", "if_group": "Platform"},
        {"name": "grafana_role", "value": "Viewer"},
    ]
    console.call("PATCH", "clients/grafana", {"claims": claims})
    console.open("/applications/grafana?tab=claims&user=grace.liu")
    console.photograph("images/application-claims.png", ".head", "main .cards")

    console.call("PATCH", "clients/vault", {"access": {"groups": ["Finance", "Security"]}})
    console.open("/audit?action=client.update&about=vault")
    console.page.locator(".list details summary").first.click()
    console.photograph("images/audit-change.png", ".list details", ".list details", margin=0)


def photograph_team_lead(console: Console, password: str) -> None:
    review = console.call("POST", "access-reviews/1/repeat", {"name": "AWS audit"})

    console.sign_in(EMPLOYEE, password)
    wish = {"group": "AWS developers", "reason": "Restart the nightly export", "duration_s": 300}
    request = console.call("POST", "access-requests", wish)

    console.sign_in(TEAM_LEAD, password)
    console.open(f"/approvals/{request['id']}", site="me")
    console.photograph("images/access-approval.png", ".head", "main form.panel")

    console.open(f"/reviews/{review['id']}", site="me")
    console.photograph("images/access-review-items.png", "h1", select_row(4))


def main(chromium: str, url: str, directory: str) -> None:
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=chromium, args=["--font-render-hinting=none"])
        # The console's Content Security Policy would block the style.
        page = browser.new_page(viewport={"width": 1320, "height": 860}, device_scale_factor=1.25, bypass_csp=True)
        console = Console(page, url, Path(directory))

        password = input()
        console.sign_in(ADMINISTRATOR, password)
        photograph_sample(console)
        photograph_changes(console)
        photograph_team_lead(console, password)


if __name__ == "__main__":
    main(*sys.argv[1:])
