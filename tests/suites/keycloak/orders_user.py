"""Uses the application in orders/ with Chromium. The same code runs before and after the switch."""

import shutil
import sys

import people
from admin import Admin
from browser import totp_code
from playwright.sync_api import Page, sync_playwright
from wire import ISSUER, PORT, post_form

SITE = f"http://127.0.0.1:{PORT + 4}"
USER = people.user("sonja", "Sonja Falk", roles=("auditor",), groups=["/staff/engineering"], attributes={"nickname": ["Sonny"]})


def register() -> None:
    admin = Admin()
    admin.call("POST", "/clients", {"clientId": "orders-ui", "publicClient": True, "redirectUris": [f"{SITE}/*"], "webOrigins": ["+"]})
    admin.call("POST", "/partialImport", {"ifResourceExists": "FAIL", "users": [USER]})


def use() -> None:
    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=shutil.which("chromium")).new_page()
        page.set_default_timeout(60_000)
        try:
            sign_in(page)
            use_tokens(page)
            sign_out(page)
        except Exception:
            print(page.url, page.inner_text("body"), *page.console_messages(), *page.page_errors(), sep="\n")
            raise
    print("keycloak-js and Spring Boot: login, API call, updateToken, loadUserInfo and logout work.")


def sign_in(page: Page) -> None:
    page.goto(f"{SITE}/index.html")
    open_sign_in_page(page)
    page.fill("[name=username], [name=login]", USER["username"])
    page.fill("[name=password]", people.PASSWORD)
    page.press("[name=password]", "Enter")

    code = page.locator("[name=otp], [name=code]").first
    code.wait_for()
    code.fill(totp_code(USER["username"]))
    page.keyboard.press("Enter")

    signed_in = page.get_by_text("Orders: signed in")
    recovery_codes = page.locator(".codes")
    signed_in.or_(recovery_codes).wait_for()
    if recovery_codes.is_visible():
        page.click("a.primary")
    signed_in.wait_for()


def use_tokens(page: Page) -> None:
    assert page.evaluate("keycloak.hasRealmRole('employee') && !keycloak.hasRealmRole('payroll')")
    assert page.evaluate("fetch('/api/me').then(response => response.status)") == 401
    call_api(page)

    # The second round uses a refresh token that came from a refresh.
    for _ in range(2):
        old_token = page.evaluate("keycloak.token")
        assert page.evaluate("keycloak.updateToken(-1)")
        assert page.evaluate("keycloak.token") != old_token
        call_api(page)

    info = page.evaluate("keycloak.loadUserInfo()")
    assert (info["sub"], info["email"]) == (USER["id"], USER["email"]), info


def sign_out(page: Page) -> None:
    grant = {"grant_type": "refresh_token", "client_id": "orders-ui", "refresh_token": page.evaluate("keycloak.refreshToken")}
    page.evaluate("void keycloak.logout()")
    open_sign_in_page(page)

    response = post_form(f"{ISSUER}/protocol/openid-connect/token", grant)
    assert "invalid_grant" in response.text, "the refresh token outlives the logout"


def open_sign_in_page(page: Page) -> None:
    page.get_by_text("Orders: signed out").wait_for()
    page.evaluate("void keycloak.login()")
    page.wait_for_selector("[name=password]")


def call_api(page: Page) -> None:
    seen = page.evaluate("""fetch('/api/me', { headers: { authorization: `Bearer ${keycloak.token}` } })
        .then(response => response.ok ? response.json() : [response.status, response.headers.get('www-authenticate')])""")
    assert seen == {"sub": USER["id"], "username": USER["username"], "access": {"roles": ["read"]}}, seen


# Not among the steps of main.py, so that `quick` runs without Playwright.
if __name__ == "__main__":
    {"register": register, "use": use}[sys.argv[1]]()
