"""mod_auth_mellon and Shibboleth SP protect a page each."""

import html
import urllib.parse

import servers
from browser import Browser, Request
from clients.cluster import Cluster, expect
from company import GROUP, Company

PRIVATE = f"grace@example.com in {GROUP}"


def sign_in(browser, site):
    page = browser.visit(f"{site}/private?a=1&b=%2F")
    expect(page.url == f"{site}/private?a=1&b=%2F" and PRIVATE in html.unescape(page.text), page)


def has_session(browser, site):
    page = browser.fetch(Request(f"{site}/private"))
    return PRIVATE in html.unescape(getattr(page, "text", ""))


with Cluster() as cluster:
    company = Company(cluster)
    with servers.mellon(company) as mellon, servers.shibboleth(company) as shibboleth:
        sites = {"mellon": mellon, "shibboleth": shibboleth}
        for sign in ("assertion", "response", "both"):
            for encrypt in (True, False):
                browser = Browser(cluster, "grace")
                for name, site in sites.items():
                    print(f"{name}: sign={sign} encrypt={encrypt}", flush=True)
                    company.configure(name, sign=sign, encrypt=encrypt, require_signed_requests=True)
                    sign_in(browser, site)
                expect(browser.sign_ins == 1, "the second application asks for the password again")

        for site in sites.values():
            page = Browser(cluster, "tim").visit(f"{site}/private")
            expect(page.status == 403 and page.url.startswith(cluster.base), page)

        logouts = {mellon: "/mellon/logout?ReturnTo=", shibboleth: "/Shibboleth.sso/Logout?return="}
        for site, path in logouts.items():
            browser = Browser(cluster, "grace")
            for each in logouts:
                sign_in(browser, each)
            page = browser.visit(site + path + urllib.parse.quote(f"{site}/public", safe=""))
            expect(page.text == "Welcome", page)
            expect(not any(has_session(browser, each) for each in logouts), f"a session outlives the logout at {site}")
            sign_in(browser, site)
            expect(browser.sign_ins == 2, "the session at the identity provider outlives the logout")
