#!/usr/bin/env python3
"""Apache httpd with mod_auth_openidc shows a page to the users of one role, says who they are, and signs them out: also when
an administrator has switched them off. Then the keys of the account are replaced.

Needs the Debian packages apache2, haproxy, libapache2-mod-auth-openidc and openssl.
"""

import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager

import requests
from requests.adapters import HTTPAdapter
from urllib3 import Retry

from cluster import Cluster, Failed, Person, expect

CONFIG = """
ServerRoot /usr/lib/apache2
ServerName localhost
Listen 127.0.0.1:{port}
User www-data
Group www-data
PidFile {folder}/apache.pid
ErrorLog {folder}/apache.log
LoadModule mpm_event_module modules/mod_mpm_event.so
LoadModule authn_core_module modules/mod_authn_core.so
LoadModule authz_core_module modules/mod_authz_core.so
LoadModule authz_user_module modules/mod_authz_user.so
LoadModule include_module modules/mod_include.so
LoadModule ssl_module modules/mod_ssl.so
LoadModule auth_openidc_module modules/mod_auth_openidc.so

SSLEngine on
SSLCertificateFile {folder}/site.pem

OIDCProviderMetadataURL {issuer}/.well-known/openid-configuration
OIDCCABundlePath {folder}/ca.pem
OIDCClientID {id}
OIDCClientSecret {secret}
OIDCCryptoPassphrase {secret}
OIDCRedirectURI {site}/private/signed-in
OIDCScope "openid profile roles"
OIDCPKCEMethod S256
OIDCRemoteUserClaim preferred_username

DocumentRoot {folder}/site
<Directory {folder}/site>
  Options Includes
  SetOutputFilter INCLUDES
</Directory>
<Location /private>
  AuthType openid-connect
  Require claim roles:writer
</Location>
# Where the cluster says that somebody is signed out: it has no role.
<Location /private/signed-in>
  Require valid-user
</Location>
"""


class Browser:
    """Visits the site, and has its person sign in where the site asks for that."""

    def __init__(self, site: str, person: Person) -> None:
        self.person = person
        self.session = requests.Session()
        # Apache takes a moment to start.
        self.session.mount(site, HTTPAdapter(max_retries=Retry(connect=10, backoff_factor=0.05)))

    def visit(self, url: str) -> requests.Response:
        """The page that a link leads to in the end."""
        answer = self.session.get(url, allow_redirects=False)
        while "Location" in answer.headers:
            answer = self.session.get(self.person.go(answer.headers["Location"]), allow_redirects=False)
        return answer


def wait_for_sign_out(cluster: Cluster, site: str, browser: Browser) -> None:
    """Until the site asks somebody to sign in who was signed in before."""
    for _ in range(300):
        answer = browser.session.get(f"{site}/private", allow_redirects=False)
        if answer.headers.get("Location", "").startswith(cluster.issuer):
            return
        time.sleep(0.1)
    raise Failed(f"the site still answers {answer.status_code}")


def replace_keys(cluster: Cluster) -> None:
    """As after a leak. Nodes may publish the old ones for a second."""
    places = [f"{node}/oidc/{cluster.account}/jwks.json" for node in cluster.nodes]
    old = requests.get(places[0], timeout=30).json()
    cluster.ask("POST", f"/v1/accounts/{cluster.account}/openid/rotate-keys", {"immediately": True})
    for place in places:
        while requests.get(place, timeout=30).json() == old:
            time.sleep(0.1)


@contextmanager
def serving(cluster: Cluster) -> Iterator[str]:
    """Registers the site, runs Apache, and yields its URL."""
    port = cluster.port + 1
    site = f"https://localhost:{port}"
    client = cluster.client(
        redirect_uris=[f"{site}/private/signed-in"],
        logout_uris=[f"{site}/public"],
        backchannel_logout_uri=f"{site}/private/signed-in?logout=backchannel",
    )

    folder = cluster.folder
    # Apache reads there as another user.
    folder.chmod(0o711)
    (folder / "site").mkdir()
    (folder / "site/public").write_text("Welcome")
    (folder / "site/private").write_text("<!--#printenv -->")
    config = folder / "apache.conf"
    names = {"id": client["id"], "secret": client["client_secret"], "issuer": cluster.issuer}
    config.write_text(CONFIG.format(folder=folder, port=port, site=site, **names))
    apache = subprocess.Popen(["apache2", "-D", "FOREGROUND", "-f", str(config)])
    try:
        yield site
    finally:
        apache.terminate()
        apache.wait(30)


def main() -> None:
    with Cluster(CONCLAVE_OUTBOUND_ALLOW="localhost") as cluster, serving(cluster) as site:
        account = f"/v1/accounts/{cluster.account}"
        cluster.ask("POST", f"{account}/roles", {"name": "writer"})
        cluster.user("grace", "KettleOnShelf9", roles=["writer"])
        cluster.user("tim", "KettleOnShelf9")

        grace = Browser(site, Person(cluster, "grace", "KettleOnShelf9"))
        page = grace.visit(f"{site}/private").text.splitlines()
        expect({"REMOTE_USER=grace", "OIDC_CLAIM_roles=writer"}.issubset(page), page)
        expect(grace.visit(f"{site}/private/signed-in?logout={site}/public").text == "Welcome", "signing out leads elsewhere")
        grace.person.pages.clear()
        grace.visit(f"{site}/private")
        expect(bool(grace.person.pages), "who has signed out comes back in without being asked")

        tim = Browser(site, Person(cluster, "tim", "KettleOnShelf9"))
        expect(tim.visit(f"{site}/private").status_code == 401, "a user without the role is let in")

        cluster.ask("POST", f"{account}/users/grace/disable")
        wait_for_sign_out(cluster, site, grace)
        cluster.ask("PUT", f"{account}/users/tim/roles/writer")
        replace_keys(cluster)
        page = Browser(site, Person(cluster, "tim", "KettleOnShelf9")).visit(f"{site}/private").text.splitlines()
        expect("REMOTE_USER=tim" in page, page)


if __name__ == "__main__":
    main()
