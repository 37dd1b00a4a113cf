#!/usr/bin/env python3
"""Scripts of other sites sign somebody in at Chromium: Swagger UI, and that of docs/connect/browser-and-mobile.md.
And the page of our API document.

Needs Debian's `chromium`, and the Python packages of requirements-pages.txt.
"""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from pages import chromium
from playwright.sync_api import Page, sync_playwright

from cluster import HERE, Cluster, expect

PASSWORD = "correct horse battery staple"
GUIDE = HERE / "docs/connect/browser-and-mobile.md"
# What the guide says in place of the issuer.
ISSUER = "https://id.example.com"

# Each node has the file for its own page.
SWAGGER_UI = """<!doctype html><title>Notes API</title><main id="ui"></main>
<script src="BASE/docs/swagger-ui-bundle.js"></script>
<script>
const ui = SwaggerUIBundle({ dom_id: "#ui", spec: DOCUMENT, docExpansion: "full", tryItOutEnabled: true });
ui.initOAuth({ clientId: "notes", scopes: "openid profile", usePkceWithAuthorizationCodeGrant: true });
</script>"""
# As the file of that name that comes with Swagger UI, but the window stays open.
REDIRECTED = """<!doctype html><title>Notes API</title><script>
const asked = opener.swaggerUIRedirectOauth2, answer = new URLSearchParams(location.search);
if (answer.get("state") === asked.state) {
  asked.auth.code = answer.get("code");
  asked.callback({ auth: asked.auth, redirectUrl: asked.redirectUrl });
}
</script>"""


class Site:
    """The web server of an application: it has pages and knows nobody."""

    def __init__(self) -> None:
        self.pages: dict[str, str] = {}
        site = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                page = site.pages.get(self.path.partition("?")[0])
                self.send_response(404 if page is None else 200)
                self.send_header("Content-Type", "text/html; charset=utf-8")
                self.end_headers()
                self.wfile.write((page or "").encode())

            def log_message(self, *_: object) -> None:
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"http://localhost:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()


def document(issuer: str) -> dict[str, Any]:
    """Describes an API to Swagger UI. It is the endpoint that says who is signed in."""
    scopes = {"openid": "who you are", "profile": "your name"}
    flow = {"authorizationUrl": f"{issuer}/authorize", "tokenUrl": f"{issuer}/token", "scopes": scopes}
    asked = {"security": [{"conclave": ["openid"]}], "responses": {"200": {"description": "the user"}}}
    return {
        "openapi": "3.0.3",
        "info": {"title": "Notes", "version": "1"},
        "servers": [{"url": issuer}],
        "paths": {"/userinfo": {"get": asked}},
        "components": {"securitySchemes": {"conclave": {"type": "oauth2", "flows": {"authorizationCode": flow}}}},
    }


def press(page: Page, name: str) -> None:
    """Presses a button."""
    page.get_by_role("button", name=name, exact=True).click()


def sign_in(page: Page) -> None:
    """Answers our page."""
    page.fill("[name=login]", "ada")
    page.fill("[name=password]", PASSWORD)
    press(page, "Sign in")


def guide(cluster: Cluster, site: Site, page: Page) -> None:
    """The script of the guide signs in and out."""
    script = GUIDE.read_text().partition("```js\n")[2].partition("```")[0]
    expect(ISSUER in script, f"{GUIDE} has no script for {ISSUER}")
    text = f'<!doctype html><title>Notes</title><script type="module">{script.replace(ISSUER, cluster.issuer)}</script>'
    site.pages |= {"/": text, "/callback": text}
    page.goto(site.address)
    press(page, "Sign in")
    sign_in(page)
    page.get_by_text("Hello, Ada Lovelace").wait_for()
    press(page, "Sign out")
    press(page, "Sign in")
    # Else there would be no question.
    page.locator("[name=password]").wait_for()


def swagger_ui(cluster: Cluster, site: Site, page: Page, user: str) -> None:
    """Signs in in another window, and asks an API with the token."""
    text = SWAGGER_UI.replace("BASE", cluster.base).replace("DOCUMENT", json.dumps(document(cluster.issuer)))
    site.pages |= {"/api": text, "/oauth2-redirect.html": REDIRECTED}
    page.goto(f"{site.address}/api")
    press(page, "Authorize")
    with page.expect_popup() as opened:
        press(page, "Apply given OAuth2 credentials")
    sign_in(opened.value)
    page.get_by_role("button", name="Remove authorization").wait_for()
    press(page, "Close")
    press(page, "Execute")
    page.locator(".live-responses-table", has_text=user).wait_for()


def api_document(cluster: Cluster, page: Page) -> None:
    """Its page opens with closed groups, finds an operation, and has one account for all of them."""
    page.goto(f"{cluster.base}/docs/")
    page.locator(".opblock-tag").first.wait_for()
    expect(page.locator(".opblock:visible").count() == 0, "groups are open")
    page.fill("#find", "revokeToken")
    found = page.locator("[id$=-revokeToken]")
    found.wait_for()
    page.fill("#account", cluster.account)
    page.press("#account", "Tab")
    found.click()
    page.locator("tr[data-param-name=account]", has_text=cluster.account).wait_for()

    press(page, "Try it out")
    press(page, "Execute")
    url = found.locator(".request-url").inner_text()
    expect(f"/accounts/{cluster.account}/" in url, f"the request went to {url}")


with Cluster() as cluster, sync_playwright() as playwright:
    user = cluster.user("ada", PASSWORD, first_name="Ada", last_name="Lovelace")["id"]
    uris = [f"http://localhost/{page}" for page in ("callback", "oauth2-redirect.html")]
    cluster.client(id="notes", type="public", redirect_uris=uris, logout_uris=["http://localhost/"])
    browser = chromium(playwright, cluster)
    site, page = Site(), browser.new_page(locale="en-GB")
    guide(cluster, site, page)
    swagger_ui(cluster, site, page, user)
    api_document(cluster, page)
    browser.close()
