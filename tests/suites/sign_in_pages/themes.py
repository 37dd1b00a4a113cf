"""The themes of the sample on every hosted page, the editor, and what CSS can and cannot do."""

import base64
import json
import os
from pathlib import Path
from typing import Any, Literal
from urllib.parse import urlencode

from clients.cluster import EMAIL, HERE, expect
from pages import AXE, FAULTS_BY_AXE
from playwright.sync_api import Browser, BrowserContext, Page
from rig import Rig

SAMPLE = HERE / "src/sample/themes"
CALLBACK = "https://shop.example.com/callback"
FONT = "node_modules/@fontsource-variable/lora/files/lora-latin-wght-normal.woff2"
# The width, the color scheme of the device, and the language.
VIEWS: dict[str, tuple[int, Literal["light", "dark"], str]] = {
    "light": (1280, "light", "en"),
    "dark": (1280, "dark", "en"),
    "rtl": (1280, "light", "ar"),
    "phone": (360, "light", "de"),
}
OVERFLOW = "() => document.documentElement.scrollWidth > innerWidth ? ['wider than the screen'] : []"
FETCHED = "() => performance.getEntriesByType('resource').filter(one => one.transferSize > 0 && one.initiatorType !== 'fetch').map(one => one.name)"


def check(rig: Rig, browser: Browser) -> None:
    themes = create_themes(rig)
    rig.cluster.client(id="shop", name="Shop", redirect_uris=[CALLBACK], pkce="optional")
    console = sign_in_to_console(rig, browser)

    check_css(rig, browser)
    check_editor(rig, console)
    # The preview allows no script, and axe is one.
    context = browser.new_context(ignore_https_errors=True, bypass_csp=True, storage_state=console.context.storage_state())
    pages = [option.get_attribute("value") or "" for option in console.locator("[name=page] option").all()]
    faults = [fault for theme in themes for fault in find_faults(rig, context, theme, pages)]
    expect(len(pages) > 20 and not faults, "\n".join(faults))


def create_themes(rig: Rig) -> list[str]:
    themes: dict[str, Any] = json.loads((SAMPLE / "themes.json").read_text())
    for name, theme in themes.items():
        for file in filter(None, [theme["brand"]["logo"], theme.get("background")]):
            upload(rig, name, file, (SAMPLE / file).read_bytes())
        warnings = rig.cluster.ask("PUT", f"{rig.api}/themes/{name}", theme)["warnings"]
        expect(not warnings, warnings)
    return list(themes)


def upload(rig: Rig, theme: str, name: str, content: bytes) -> None:
    rig.cluster.ask("PUT", f"{rig.api}/themes/{theme}/files/{name}", {"content": base64.b64encode(content).decode()})


def console_url(rig: Rig, path: str) -> str:
    return f"{rig.cluster.base}/console/{rig.cluster.account}/{path}"


def sign_in_to_console(rig: Rig, browser: Browser) -> Page:
    page = browser.new_context(ignore_https_errors=True, viewport={"width": 1440, "height": 900}).new_page()
    page.goto(console_url(rig, "themes"))
    page.fill("[name=login]", EMAIL)
    page.fill("[name=password]", rig.cluster.password)
    page.press("[name=password]", "Enter")
    page.get_by_role("link", name="trailhead").wait_for()
    return page


def save_screenshot(page: Page, name: str) -> None:
    if directory := os.environ.get("SCREENSHOTS"):
        page.screenshot(path=Path(directory) / f"{name}.png", full_page=True)


def find_faults(rig: Rig, context: BrowserContext, theme: str, names: list[str]) -> list[str]:
    page = context.new_page()
    # The page of a SAML logout would leave by a timer.
    page.add_init_script("window.setInterval = () => 0")
    faults = []
    for view, (width, scheme, language) in VIEWS.items():
        page.set_viewport_size({"width": width, "height": 800})
        page.emulate_media(color_scheme=scheme)
        for name in names:
            errors = {"errors": "true"} if view in ("dark", "phone") else {}
            page.goto(console_url(rig, f"themes/{theme}/preview?{urlencode({'page': name, 'language': language} | errors)}"))
            save_screenshot(page, f"{theme}-{view}-{name}")
            expect(page.locator("body").get_attribute("data-page") == name, page.url)

            page.evaluate(AXE)
            faults += [f"{theme}, {view}, {name}: {fault}" for script in (FAULTS_BY_AXE, OVERFLOW) for fault in page.evaluate(script)]
    return faults


def check_css(rig: Rig, browser: Browser) -> None:
    """A theme's files load, and nothing else does: not even another file of the same origin."""
    rig.install("npm install --prefix . @fontsource-variable/lora@5.3.1")
    upload(rig, "greedy", "lora.woff2", (rig.directory / FONT).read_bytes())
    upload(rig, "greedy", "own.png", (SAMPLE / "orbit.png").read_bytes())
    forbidden = [f"{rig.cluster.nodes[0]}/ready", "/ready", "..%2f..%2f..%2fjwks", "../../../jwks", "../../tally/0/tally.png"]
    images = ", ".join(f"url({url})" for url in ["own.png", *forbidden])
    css = f"@import url(/oidc/style.css); [data-part=card] {{ border-radius: 0; background-image: {images} }}"
    rig.cluster.ask("PUT", f"{rig.api}/themes/greedy", {"font": "lora.woff2", "css": css})
    rig.cluster.ask("PATCH", f"{rig.api}/clients/shop", {"theme": "greedy"})

    page = browser.new_context(ignore_https_errors=True).new_page()
    loaded: list[str] = []
    page.on("response", lambda response: loaded.append(response.url.partition("?")[0].rpartition("/")[2]))
    query = urlencode({"client_id": "shop", "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"})
    page.goto(f"{rig.cluster.issuer}/authorize?{query}", wait_until="networkidle")

    expect(sorted(loaded) == ["_custom.css", "authorize", "lora.woff2", "own.png", "passkey", "sign-in", "ui.js"], loaded)
    expect(page.evaluate("() => [...document.fonts].map(font => font.status)") == ["loaded"], "the font is not used")
    expect(page.locator("main").evaluate("card => getComputedStyle(card).borderRadius") == "0px", "a built-in rule wins")
    check_cache(rig, browser, page.url)


def check_cache(rig: Rig, browser: Browser, url: str) -> None:
    """Chromium caches nothing from a server whose certificate it does not trust, so this uses plain HTTP."""
    rig.cluster.ask("PATCH", f"{rig.api}/clients/shop", {"theme": "trailhead"})
    base, rig.cluster.base = rig.cluster.base, rig.cluster.nodes[0].replace("127.0.0.1", "localhost")
    rig.cluster.set_address()

    page = browser.new_context().new_page()
    fetched = []
    for _ in range(2):
        page.goto(url.replace(base, rig.cluster.base), wait_until="networkidle")
        fetched.append(page.evaluate(FETCHED))
    expect(len(fetched[0]) >= 3 and not fetched[1], fetched)

    rig.cluster.base = base
    rig.cluster.set_address()


def check_editor(rig: Rig, page: Page) -> None:
    save_screenshot(page, "console-themes")
    page.goto(console_url(rig, "themes/trailhead"))
    preview = page.locator("iframe:not(.loading)").first.content_frame
    preview.get_by_text("Welcome back to Trailhead").wait_for()
    save_screenshot(page, "console-theme")
    page.evaluate(AXE)
    faults = page.evaluate(FAULTS_BY_AXE.replace("axe.run({", "axe.run({iframes: false, "))
    expect(not faults, faults)

    page.fill("[name='brand.name']", "Summit")
    preview.get_by_text("Welcome back to Summit").wait_for()
    page.select_option("[name=page]", "consent")
    preview.get_by_role("button", name="Allow", exact=True).wait_for()

    page.get_by_text("CSS", exact=True).click()
    page.fill("[name=css]", ":root { --text: #ddd }")
    page.locator("#contrast").wait_for()
    save_screenshot(page, "console-theme-contrast")
    expect(rig.cluster.ask("GET", f"{rig.api}/themes/trailhead")["brand"]["name"] == "Trailhead", "the preview has saved the theme")
