"""What a framework's recipe must do, checked in Chromium: the user's ID and groups, an API, refresh and sign-out.

The application's home page shows `id` and `groups` as JSON, and as `api` the response of `/api/me` to the user's access token.
"""

import json
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlencode

import requests
from clients.cluster import Failed, expect
from playwright.sync_api import Browser, Error, Page, sync_playwright
from rig import PASSWORD, Rig, expect_status, query_of

# The shortest lifetime of access tokens.
LIFETIME_SECONDS = 60


def check_first_day(
    rig: Rig, sign_out_path: str = "/", sign_out_button: str | None = "Sign out", refreshes_own_groups: bool = True
) -> None:
    rig.cluster.ask("PATCH", f"{rig.api}/clients/{rig.recipe}", {"access_token_seconds": LIFETIME_SECONDS})
    group = f"{rig.recipe}-users"
    rig.join(group)
    member = {"id": rig.user_id, "groups": [group]}
    check_api(rig, member)

    with open_chromium() as browser:
        page = sign_in(rig, browser)
        expect(read_home(page) == member | {"api": member}, page.content())

        # The application is not told that this second browser signs out at Conclave.
        revoked = sign_in(rig, browser)
        revoked.goto(f"{rig.cluster.issuer}/logout")
        revoked.get_by_role("button", name="Sign out").click()
        revoked.get_by_role("heading", name="signed out").wait_for()

        rig.leave(group)
        time.sleep(LIFETIME_SECONDS + 1)
        check_refresh(rig, page, [] if refreshes_own_groups else [group])
        open_password_form(rig, revoked)

        with page.expect_response(lambda response: "id_token_hint=ey" in response.url and response.status in (302, 303)):
            page.goto(rig.url + sign_out_path)
            if sign_out_button:
                page.get_by_role("button", name=sign_out_button).click()
        page.get_by_role("button", name="Sign in", exact=True).wait_for()
        open_password_form(rig, page)

        # A user without groups can sign in too.
        expect(not read_home(sign_in(rig, browser))["groups"], "the user is still in the group")


def check_refresh(rig: Rig, page: Page, own_groups: list[str]) -> None:
    visited: list[str] = []
    page.on("request", lambda request: visited.append(request.url))

    page.goto(rig.url)
    expect(read_home(page)["api"] == {"id": rig.user_id, "groups": []}, f"the API got no new token: {page.content()}")
    page.reload()
    expect(read_home(page)["groups"] == own_groups, page.content())
    expect(not any("/authorize" in url for url in visited), "the application signs in again instead of refreshing")


def check_api(rig: Rig, caller: object) -> None:
    """Calls the API with the tokens of another client."""
    other = f"https://{rig.recipe}.example.com"
    callback = f"{other}/callback"
    client = rig.cluster.client(redirect_uris=[callback], resources=[other], pkce="optional", groups_claim="groups")

    def get_tokens(resource: str) -> dict[str, str]:
        common = {"client_id": client["id"], "redirect_uri": callback}
        query = common | {"response_type": "code", "scope": "openid groups", "resource": resource, "state": "s", "nonce": "n"}
        back = rig.browser.visit(f"{rig.cluster.issuer}/authorize?{urlencode(query)}", until=callback)
        grant = {"grant_type": "authorization_code", "code": query_of(back)["code"], "client_secret": client["client_secret"]}
        return expect_status(requests.post(f"{rig.cluster.issuer}/token", common | grant, timeout=60), 200).json()

    def call(token: str | None) -> requests.Response:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        return requests.get(f"{rig.url}/api/me", headers=headers, allow_redirects=False, timeout=60)

    own = get_tokens(f"{rig.url}/api")
    accepted = expect_status(call(own["access_token"]), 200).json()
    expect(accepted == caller, accepted)

    foreign = get_tokens(other)["access_token"]
    invalid = {
        "no token": None,
        "an ID token": own["id_token"],
        "another audience": foreign,
        "a wrong signature": f"{own['access_token'].rpartition('.')[0]}.{foreign.rpartition('.')[2]}",
    }
    for what, token in invalid.items():
        status = call(token).status_code
        expect(status == 401, f"the API responds to {what} with {status}")


@contextmanager
def open_chromium() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium-headless-shell"))
        try:
            yield browser
        except Error as error:
            pages = [(page.url, page.inner_text("body")) for context in browser.contexts for page in context.pages]
            raise Failed(f"the browser shows {pages}") from error


def sign_in(rig: Rig, browser: Browser) -> Page:
    """Returns the home page, in a new browser profile."""
    page = browser.new_context(ignore_https_errors=True).new_page()
    open_password_form(rig, page)
    page.fill("[name=login]", rig.user)
    page.fill("[name=password]", PASSWORD)
    page.press("[name=password]", "Enter")
    read_home(page)
    return page


def open_password_form(rig: Rig, page: Page) -> None:
    """Fails if the application or Conclave still has a session."""
    page.goto(rig.url)
    if page.url.startswith(rig.url):
        page.get_by_role("button", name="Sign in").click()
    page.locator("[name=password]").wait_for()


def read_home(page: Page) -> Any:
    return json.loads(page.locator("pre:not(:empty)").inner_text())
