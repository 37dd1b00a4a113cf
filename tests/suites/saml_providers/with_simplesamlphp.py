"""Debian's SimpleSAMLphp as the identity provider, on PHP's own web server. It imports our metadata, and we import its."""

import html
import os
import secrets
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlencode, urljoin

import requests
from browser import Browser, Provider, expect_rejected, expect_signed_in, find, new_key
from clients.cluster import Cluster, Failed, expect

CONFIG = """<?php $config = [
    'baseurlpath' => '{url}/', 'certdir' => '{home}/', 'tempdir' => '{home}', 'metadatadir' => '{home}/',
    'attributenamemapdir' => '/etc/simplesamlphp/attributemap/', 'secretsalt' => '{secret}', 'auth.adminpassword' => '{secret}',
    'logging.handler' => 'errorlog', 'timezone' => 'UTC', 'enable.saml20-idp' => true, 'module.enable' => ['exampleauth' => true],
    'session.cookie.secure' => false, 'session.phpsession.savepath' => '{home}', 'trusted.url.domains' => [],
    'metadata.sources' => [['type' => 'flatfile'], ['type' => 'xml', 'file' => '{home}/conclave.xml']],
];"""
USERS = """<?php $config = ['users' => ['exampleauth:UserPass', 'ann:{secret}' => [
    'urn:oasis:names:tc:SAML:attribute:subject-id' => ['a7f3k2@example.com'], 'mail' => ['ann@example.com'],
    'givenName' => ['Ann'], 'sn' => ['Müller'], 'memberOf' => ['engineering'],
]]];"""
HOSTED = """<?php $metadata['urn:example:idp'] = [
    'host' => '__DEFAULT__', 'privatekey' => 'idp.key', 'certificate' => 'idp.crt', 'auth' => 'users', {more}
];"""
NO_METADATA = '<EntitiesDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata"/>'


class SimpleSamlPhp:
    """Its configuration, which it reads at each request."""

    def __init__(self, home: Path, port: int) -> None:
        self.home, self.url, self.secret = home, f"http://127.0.0.1:{port}", secrets.token_hex(16)
        self.metadata_url = f"{self.url}/saml2/idp/metadata.php"
        home.mkdir()
        new_key(home, "idp")
        (home / "config.php").write_text(CONFIG.format(url=self.url, home=home, secret=self.secret))
        (home / "authsources.php").write_text(USERS.format(secret=self.secret))
        self.configure(NO_METADATA)

    def configure(self, our_metadata: str, more: str = "") -> None:
        """Imports our metadata, and sets options of the identity provider."""
        (self.home / "conclave.xml").write_text(our_metadata)
        (self.home / "saml20-idp-hosted.php").write_text(HOSTED.format(more=more))

    @contextmanager
    def running(self) -> Iterator[None]:
        """Serves it."""
        command = ["php", "-d", "opcache.enable=0", "-S", self.url.removeprefix("http://"), "-t", "/usr/share/simplesamlphp/www"]
        environment = os.environ | {"SIMPLESAMLPHP_CONFIG_DIR": str(self.home)}
        with (self.home / "log").open("wb") as log, subprocess.Popen(command, env=environment, stderr=log) as server:
            try:
                self._wait()
                yield
            finally:
                server.terminate()

    def _wait(self) -> None:
        for _ in range(100):
            try:
                requests.get(self.metadata_url, timeout=30)
            except requests.ConnectionError:
                time.sleep(0.1)
            else:
                return
        raise Failed("SimpleSAMLphp does not start")

    def respond(self, browser: Browser, page: requests.Response) -> str:
        """Signs Ann in if this page of the provider asks for that, and returns the value of `SAMLResponse`."""
        if 'name="password"' in page.text:
            state = html.unescape(find(r'name="AuthState" value="([^"]+)"', page.text))
            form = {"username": "ann", "password": self.secret, "AuthState": state}
            page = browser.session.post(urljoin(page.url, "?"), form, timeout=30)
        return find(r'name="SAMLResponse" value="([^"]+)"', page.text)


def main() -> None:
    """Runs all cases."""
    print("SimpleSAMLphp")
    with Cluster(CONCLAVE_OUTBOUND_ALLOW="127.0.0.1") as cluster:
        idp = SimpleSamlPhp(cluster.folder / "simplesamlphp", cluster.port + 1)
        with idp.running():
            provider = Provider(cluster, metadata_url=idp.metadata_url)
            expect(provider.ask("POST", "/test", {})["ok"], "the test of the provider fails")

            def sign_in(options: str = "") -> requests.Response:
                idp.configure(provider.our_metadata(), options)
                browser = Browser(provider)
                return browser.post(idp.respond(browser, browser.session.get(browser.start(), timeout=30)))

            expect_signed_in(sign_in(), "its defaults")
            provider.expect_ann("a7f3k2@example.com")

            # The unsolicited response makes us send a request, which its session answers without a question.
            browser, query = Browser(provider), urlencode({"spentityid": provider.ours["entity_id"]})
            tile = browser.session.get(f"{idp.url}/saml2/idp/SSOService.php?{query}", timeout=30)
            again = browser.post(idp.respond(browser, tile))
            expect(again.url.startswith(idp.url) and 'name="password"' not in again.text, again.url)
            expect_signed_in(browser.post(idp.respond(browser, again)), "started at the provider")

            provider.ask("PATCH", body={"sign_requests": True, "encrypt": True})
            strict = "'validate.authnrequest' => true, 'assertion.encryption' => true,"
            expect_signed_in(sign_in(strict), "a signed request and an encrypted assertion")
            key = provider.ask("POST", "/saml/keys", {})["id"]
            provider.ask("POST", f"/saml/keys/{key}/activate", {})
            expect_signed_in(sign_in(strict), "our next key")
            expect_rejected(sign_in(f"{strict} 'saml20.sign.response' => false,"), "CBC")


if __name__ == "__main__":
    main()
