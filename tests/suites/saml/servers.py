"""Apache httpd with mod_auth_mellon or with Shibboleth SP, configured by an exchange of metadata.

Both are at 127.0.0.1, which for a browser is another site than the cluster at localhost.
"""

import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from clients.cluster import Failed
from company import Company
from tools import Key

APACHE = """
ServerRoot /usr/lib/apache2
ServerName {url}
UseCanonicalName On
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
SSLEngine on
SSLCertificateFile {folder}/../site.pem
DocumentRoot {folder}/site
<Directory {folder}/site>
  Options Includes
  SetOutputFilter INCLUDES
  ForceType text/html
</Directory>
"""

MELLON = """
LoadModule auth_mellon_module modules/mod_auth_mellon.so
MellonLockFile {folder}/lock
<Location />
  MellonEnable info
  MellonEndpointPath /mellon
  MellonSPPrivateKeyFile {folder}/sp.key
  MellonSPCertFile {folder}/sp.crt
  MellonIdPMetadataFile {folder}/idp.xml
  MellonSecureCookie On
  MellonCookieSameSite None
</Location>
<Location /private>
  AuthType Mellon
  MellonEnable auth
  Require valid-user
</Location>
"""

MOD_SHIB = """
LoadModule mod_shib modules/mod_shib.so
ShibConfig {folder}/shibboleth2.xml
<Location /private>
  AuthType shibboleth
  ShibRequestSetting requireSession 1
  Require shib-session
</Location>
"""

# It posts its requests, where mod_auth_mellon redirects, and validates what it receives against the schemas.
# Without `signingAlg` and `digestAlg`, it signs them with SHA-1, which is rejected.
SHIBBOLETH = """<SPConfig xmlns="urn:mace:shibboleth:3.0:native:sp:config" logger="/etc/shibboleth/console.logger">
  <UnixListener address="{folder}/shibd.sock"/>
  <ApplicationDefaults entityID="{url}/shibboleth" REMOTE_USER="email" signing="true"
    signingAlg="http://www.w3.org/2001/04/xmldsig-more#rsa-sha256" digestAlg="http://www.w3.org/2001/04/xmlenc#sha256">
    <Sessions handlerSSL="true" cookieProps="https" redirectLimit="exact" relayState="ss:mem" checkAddress="false">
      <SSO entityID="{idp}" outgoingBindings="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST">SAML2</SSO>
      <Logout asynchronous="false">SAML2 Local</Logout>
      <Handler type="MetadataGenerator" Location="/Metadata" signing="false"/>
    </Sessions>
    <Errors supportContact="root@localhost"/>
    <MetadataProvider type="XML" validate="true" path="{folder}/idp.xml"/>
    <AttributeExtractor type="XML">
      <Attributes xmlns="urn:mace:shibboleth:2.0:attribute-map">
        <Attribute name="email" nameFormat="urn:oasis:names:tc:SAML:2.0:attrname-format:basic" id="email"/>
        <Attribute name="groups" nameFormat="urn:oasis:names:tc:SAML:2.0:attrname-format:basic" id="groups"/>
      </Attributes>
    </AttributeExtractor>
    <CredentialResolver type="File" key="{folder}/sp.key" certificate="{folder}/sp.crt"/>
  </ApplicationDefaults>
  <SecurityPolicyProvider type="XML" validate="true" path="{folder}/security-policy.xml"/>
  <ProtocolProvider type="XML" validate="true" path="/etc/shibboleth/protocols.xml"/>
</SPConfig>"""


@contextmanager
def mellon(company: Company) -> Iterator[str]:
    """Gives the URL of the site. `/private` shows the email address and the groups."""
    names = _prepare(company, "mellon", 1, "MELLON_")
    with _apache(names, MELLON):
        # With the metadata that it generates, it requests a transient NameID.
        company.configure("mellon", metadata=_wait_for(company, f"{names['url']}/mellon/metadata"), name_id="transient")
        yield names["url"]


@contextmanager
def shibboleth(company: Company) -> Iterator[str]:
    """Like `mellon`."""
    names = _prepare(company, "shibboleth", 2, "")
    folder = Path(names["folder"])
    policy = Path("/etc/shibboleth/security-policy.xml").read_text()
    (folder / "security-policy.xml").write_text(policy.replace('validate="false"', 'validate="true"'))
    (folder / "shibboleth2.xml").write_text(SHIBBOLETH.format(**names))
    shibd = ["shibd", "-F", "-f", "-c", f"{folder}/shibboleth2.xml", "-p", f"{folder}/shibd.pid"]
    with _process(shibd, folder / "shibd.log"), _apache(names, MOD_SHIB):
        company.configure("shibboleth", metadata=_wait_for(company, f"{names['url']}/Shibboleth.sso/Metadata"))
        yield names["url"]


def _prepare(company: Company, name: str, number: int, prefix: str) -> dict[str, str]:
    """Creates the application, its key and its pages. Returns the values for the configuration."""
    folder, port = company.cluster.folder / name, company.cluster.port + number
    (folder / "site").mkdir(parents=True)
    # Apache reads there as another user.
    company.cluster.folder.chmod(0o711)
    Key.generate(folder / "sp").pem.chmod(0o644)
    idp = company.add_application(name)
    (folder / "idp.xml").write_text(company.download(f"{idp}/metadata"))
    (folder / "site/public").write_text("Welcome")
    # mod_auth_mellon passes values on with their XML escapes.
    variables = [f'<!--#echo encoding="none" var="{prefix}{variable}" -->' for variable in ("email", "groups")]
    (folder / "site/private").write_text('<!doctype html><meta charset="utf-8">' + " in ".join(variables))
    return {"folder": str(folder), "port": str(port), "url": f"https://127.0.0.1:{port}", "idp": idp}


@contextmanager
def _apache(names: dict[str, str], module: str) -> Iterator[None]:
    config = Path(names["folder"]) / "apache.conf"
    config.write_text((APACHE + module).format(**names))
    with _process(["apache2", "-D", "FOREGROUND", "-f", str(config)], config.with_suffix(".out")):
        yield


@contextmanager
def _process(command: list[str], log: Path) -> Iterator[None]:
    # In a session of its own, because Apache stops its whole process group.
    with log.open("w") as out, subprocess.Popen(command, stdout=out, stderr=out, start_new_session=True) as process:
        try:
            yield
        finally:
            process.terminate()


def _wait_for(company: Company, url: str) -> str:
    deadline = time.monotonic() + 60
    while True:
        try:
            return company.download(url)
        except OSError as error:
            if time.monotonic() > deadline:
                raise Failed(f"{url}: {error}") from error
            time.sleep(0.2)
