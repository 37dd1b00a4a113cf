"""The sample page of the TypeScript SDK in front of Auth.js and pysaml2. HAProxy sends each request to the next node."""

import shlex
from pathlib import Path
from typing import Any

import requests
from clients.cluster import HERE, expect
from first_day import read_home
from javascript import create_authjs_project, serve_next
from pages import code_of
from playwright.sync_api import Browser, Page
from rig import PASSWORD, Rig, expect_status

SDK = HERE / "src/sdk/typescript"
SERVICE_PROVIDER = Path(__file__).with_name("service_provider.py")


def check(rig: Rig, browser: Browser) -> None:
    create_authjs_project(rig)
    serve_next(rig)
    page_url = serve_sample(rig)
    saml_url = serve_saml_application(rig)
    for client in (rig.recipe, "chat"):
        rig.cluster.ask("PATCH", f"{rig.api}/clients/{client}", {"sign_in_url": page_url})

    page = browser.new_context(ignore_https_errors=True).new_page()
    page.goto(rig.url)
    page.get_by_role("button", name="Sign in").click()
    sign_in(page, page_url, rig.user, add_authenticator(rig, rig.user))
    expect(rig.user_id in str(read_home(page)), page.content())

    # The same browser needs no second sign-in.
    page.goto(saml_url)
    page.get_by_text(f"Signed in as {rig.user}@example.com").wait_for()

    rig.cluster.user("ben", PASSWORD, email="ben@example.com")
    page = browser.new_context(ignore_https_errors=True).new_page()
    page.goto(saml_url)
    sign_in(page, page_url, "ben", add_authenticator(rig, "ben"))
    page.get_by_text("Signed in as ben@example.com").wait_for()


def sign_in(page: Page, page_url: str, login: str, secret: str) -> None:
    page.wait_for_url(f"{page_url}?request=*")
    page.fill("[name=login]", login)
    page.fill("[name=password]", "not the password")
    page.press("[name=password]", "Enter")
    page.get_by_text("That is not correct.").wait_for()

    page.fill("[name=password]", PASSWORD)
    page.press("[name=password]", "Enter")
    page.fill("[name=code]", code_of(secret, ahead=1))
    page.press("[name=code]", "Enter")


def add_authenticator(rig: Rig, login: str) -> str:
    """Returns its secret."""

    def post(path: str, body: object, status: int, token: str = "") -> Any:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        return expect_status(requests.post(f"{rig.cluster.base}{rig.api}/{path}", json=body, headers=headers, timeout=60), status).json()

    token = post("sign-in", {"login": login, "password": PASSWORD}, 200)["access_token"]
    factor = post("users/me/factors/totp", {}, 201, token)
    secret = str(factor["secret"]).replace(" ", "")
    post(f"users/me/factors/{factor['id']}/confirm", {"code": code_of(secret)}, 200, token)
    return secret


def serve_sample(rig: Rig) -> str:
    """Installs the package, and follows the manual. Returns the URL of the page."""
    rig.install(f"""
        mkdir sdk page
        cp -r {shlex.quote(str(SDK))}/{{src,sample,package.json,package-lock.json,tsconfig.json}} sdk
        (cd sdk && npm ci && npm run build && npm pack)
        cd page
        echo '{{"type": "module"}}' > package.json
        npm install ../sdk/conclave-iam-*.tgz
        cp node_modules/conclave-iam/sample/sign-in.* .
        ../sdk/node_modules/.bin/tsc --ignoreConfig --strict --target es2020 --module node16 sign-in.ts
    """)
    page = rig.directory / "page/sign-in.html"
    text = page.read_text().replace("https://id.example.com", rig.cluster.base)
    page.write_text(text.replace('content="main"', f'content="{rig.cluster.account}"'))

    port = rig.port + 1
    rig.start(f"python3 -m http.server --bind 127.0.0.1 --directory page {port}")
    url = f"http://127.0.0.1:{port}/sign-in.html"
    rig.until("the page responds", lambda: requests.get(url, timeout=10).ok)
    return url


def serve_saml_application(rig: Rig) -> str:
    """Returns the URL that begins a sign-in."""
    port = rig.port + 2
    url = f"https://127.0.0.1:{port}"
    saml = {"entity_id": url, "acs_urls": [f"{url}/acs"], "name_id": "email"}
    rig.cluster.client(id="chat", name="Chat", saml=saml, access={"everyone": True})
    metadata = requests.get(f"{rig.cluster.base}/saml/{rig.cluster.account}/idp/chat/metadata", timeout=60)
    rig.write("idp.xml", expect_status(metadata, 200).text)

    rig.start(shlex.join(["/usr/bin/python3", str(SERVICE_PROVIDER), str(port), str(rig.cluster.folder), "idp.xml"]))
    rig.until("pysaml2 responds", lambda: requests.get(url, allow_redirects=False, timeout=10).is_redirect)
    return url
