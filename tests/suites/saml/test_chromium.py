"""Chromium across two sites: SameSite cookies, the pages' Content Security Policy, and the frames of a logout."""

import time

import servers
from browser import PASSWORD
from clients.cluster import Cluster, expect
from company import GROUP, Company
from pages import chromium
from playwright.sync_api import sync_playwright

PRIVATE = f"grace@example.com in {GROUP}"


def sign_in(page, first, second):
    page.goto(f"{first}/private", wait_until="commit")
    page.fill("[name=login]", "grace")
    page.fill("[name=password]", PASSWORD)
    page.press("[name=password]", "Enter")
    page.get_by_text(PRIVATE).wait_for()
    page.goto(f"{second}/private", wait_until="commit")
    page.get_by_text(PRIVATE).wait_for()


def expect_signed_out(page, *sites):
    for site in sites:
        page.goto(f"{site}/private", wait_until="commit")
        page.wait_for_selector("[name=password]")


with Cluster() as cluster, sync_playwright() as playwright:
    company = Company(cluster)
    with servers.mellon(company) as mellon, servers.shibboleth(company) as shibboleth:
        page = chromium(playwright, cluster).new_page()
        violations = []
        page.on("console", lambda message: "Content Security Policy" in message.text and violations.append(message.text))

        # Shibboleth posts its request from another site, so without the cookie of the session.
        sign_in(page, mellon, shibboleth)
        page.goto(f"{shibboleth}/Shibboleth.sso/Logout", wait_until="commit")
        page.get_by_text("Logout completed successfully").wait_for()
        expect_signed_out(page, mellon, shibboleth)

        # Conclave's own sign-out, with a frame that posts.
        company.configure("shibboleth", logout_binding="post", logout_url=f"{shibboleth}/Shibboleth.sso/SLO/POST")
        sign_in(page, shibboleth, mellon)
        page.goto(f"{cluster.issuer}/logout")
        page.click("button.primary")
        page.wait_for_url("**/saml-logout?*called=*")
        expect_signed_out(page, mellon, shibboleth)

        # An application that never responds delays the logout by three seconds, and does not prevent it.
        company.configure("mellon", logout_url=f"{mellon}/public")
        company.configure("shibboleth", logout_binding=None, logout_url=f"{shibboleth}/Shibboleth.sso/SLO/Redirect")
        sign_in(page, mellon, shibboleth)
        begun = time.monotonic()
        page.goto(f"{shibboleth}/Shibboleth.sso/Logout", wait_until="commit")
        page.get_by_role("heading", name="Partial Logout").wait_for()
        expect(time.monotonic() - begun >= 3, "the page does not wait for the application")
        expect_signed_out(page, shibboleth)
        expect(not violations, violations)
