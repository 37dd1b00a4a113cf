"""One check for each tested recipe.

`rig.steps` is the configuration from the console, and is used unchanged. What a check adds to it is only what any installation
needs: ports, storage and its own secrets. Telemetry and update checks are off.
"""

import base64
import hashlib
import secrets
from urllib.parse import parse_qsl, urlencode, urlsplit

import requests
from clients.cluster import expect
from rig import Rig, expect_status, find


def query_of(redirect: requests.Response) -> dict[str, str]:
    expect(redirect.is_redirect, f"{redirect.url}: {redirect.status_code} {redirect.text[:2000]}")
    return dict(parse_qsl(urlsplit(redirect.headers["Location"]).query))


def gitea(rig: Rig) -> None:
    settings, add_source = rig.steps
    installation = f"""
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {rig.port}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""
    (rig.directory / "custom/conf").mkdir(parents=True)
    rig.write("custom/conf/app.ini", "I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true", installation, settings)
    rig.environment["GITEA_WORK_DIR"] = str(rig.directory)
    rig.shell("gitea migrate")
    # Gitea never demotes its last administrator.
    rig.shell("gitea admin user create --admin --username keeper --email keeper@example.com --random-password")
    rig.shell(add_source)
    rig.serve("gitea web", "/api/healthz")

    def sign_in_and_out(admin_status: int) -> None:
        expect_status(rig.browser.visit(f"{rig.url}/user/oauth2/conclave"), 200)
        profile = rig.browser.visit(f"{rig.url}/user/settings").text
        expect(f'value="{rig.user}"' in profile, profile)
        expect_status(rig.browser.visit(f"{rig.url}/-/admin"), admin_status)
        rig.browser.visit(f"{rig.url}/user/logout", {"_csrf": find(r'name="_csrf" value="([^"]+)"', profile)})
        expect("/user/login" in rig.browser.visit(f"{rig.url}/user/settings").url, "the session has not ended")

    rig.join("gitea-admins")
    sign_in_and_out(200)
    rig.leave("gitea-admins")
    sign_in_and_out(403)
    expect(rig.browser.passwords == 1, "the recipe says that the SSO session outlives a sign-out")


def oauth2_proxy(rig: Rig) -> None:
    settings, start = rig.steps
    rig.write("oauth2-proxy.cfg", settings, f'http_address = "127.0.0.1:{rig.port}"', 'upstreams = ["static://202"]')
    rig.serve(start, "/ping")
    expect_status(rig.browser.visit(rig.url), 403)
    rig.join("staff")
    expect_status(rig.browser.visit(rig.url), 202)
    # The sign-out leads back to the application, and from there to the password.
    expect_status(rig.browser.visit(f"{rig.url}/oauth2/sign_out"), 202)
    expect(rig.browser.passwords == 2, "the SSO session has not ended")
    rig.leave("staff")
    rig.until("the proxy denies access", lambda: rig.browser.visit(rig.url).status_code == 403)


def vault(rig: Rig) -> None:
    rig.environment |= {"VAULT_ADDR": rig.url, "VAULT_TOKEN": secrets.token_hex()}
    rig.serve(f'vault server -dev -dev-root-token-id="$VAULT_TOKEN" -dev-listen-address=127.0.0.1:{rig.port}', "/v1/sys/health")
    rig.shell("""echo 'path "sys/mounts" { capabilities = ["read"] }' | vault policy write admin -""")
    rig.shell("\n".join(rig.steps))

    def sign_in(redirect_uri: str) -> dict[str, str]:
        """The requests of Vault's web UI and CLI."""
        started = requests.post(f"{rig.url}/v1/auth/oidc/oidc/auth_url", json={"redirect_uri": redirect_uri}, timeout=60)
        back = rig.browser.visit(started.json()["data"]["auth_url"], until=redirect_uri)
        done = expect_status(requests.get(f"{rig.url}/v1/auth/oidc/oidc/callback", query_of(back), timeout=60), 200)
        return {"X-Vault-Token": done.json()["auth"]["client_token"]}

    rig.join("vault-admins")
    token = sign_in(f"{rig.url}/ui/vault/auth/oidc/oidc/callback")
    expect_status(requests.get(f"{rig.url}/v1/sys/mounts", headers=token, timeout=60), 200)
    rig.leave("vault-admins")
    token = sign_in("http://localhost:8250/oidc/callback")
    expect_status(requests.get(f"{rig.url}/v1/sys/mounts", headers=token, timeout=60), 403)
    expect_status(requests.post(f"{rig.url}/v1/auth/token/revoke-self", headers=token, timeout=60), 204)
    expect_status(requests.get(f"{rig.url}/v1/auth/token/lookup-self", headers=token, timeout=60), 403)


def kubernetes(rig: Rig) -> None:
    authentication, bind, add_context = rig.steps
    admin, site = secrets.token_hex(), rig.cluster.folder / "site"
    etcd, peer = (f"http://127.0.0.1:{rig.port + offset}" for offset in (1, 2))
    rig.write("authentication.yaml", authentication)
    rig.write("tokens.csv", f"{admin},keeper,keeper,system:masters")
    rig.start(
        f"etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer}"
        f" --initial-advertise-peer-urls {peer} --initial-cluster default={peer}"
    )
    rig.start(
        "kube-apiserver --authentication-config authentication.yaml --authorization-mode RBAC --token-auth-file tokens.csv"
        f" --etcd-servers {etcd} --bind-address 127.0.0.1 --secure-port {urlsplit(rig.url).port}"
        " --advertise-address 127.0.0.1 --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24"
        f" --tls-cert-file {site}.crt --tls-private-key-file {site}.key --service-account-issuer {rig.url}"
        f" --service-account-key-file {site}.key --service-account-signing-key-file {site}.key"
    )
    rig.wait_for("/readyz")
    rig.environment["KUBECONFIG"] = str(rig.directory / "kubeconfig")
    rig.shell(add_context)
    rig.shell(f"kubectl config set-credentials keeper --token {admin}")
    rig.shell("kubectl config set-context keeper --cluster conclave --user keeper; kubectl config use-context keeper")
    rig.shell(bind)

    # The requests of kubelogin, with the arguments that the recipe gives it.
    issuer, client_id, scope = (
        find(rf"--oidc-{name}=([^'\s]+)", add_context) for name in ("issuer-url", "client-id", "extra-scope")
    )
    metadata = requests.get(f"{issuer}/.well-known/openid-configuration", timeout=60).json()
    verifier, client = secrets.token_urlsafe(), {"client_id": client_id, "redirect_uri": "http://localhost:8000"}
    challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")
    request = client | {
        "response_type": "code",
        "scope": f"openid {scope}",
        "code_challenge": challenge,
        "code_challenge_method": "S256",
    }

    def redeem(**grant: str) -> requests.Response:
        return requests.post(metadata["token_endpoint"], client | grant, timeout=60)

    def list_secrets(tokens: dict[str, str]) -> int:
        return requests.get(
            f"{rig.url}/api/v1/secrets", headers={"Authorization": f"Bearer {tokens['id_token']}"}, timeout=60
        ).status_code

    rig.join("kubernetes-admins")
    back = rig.browser.visit(f"{metadata['authorization_endpoint']}?{urlencode(request)}", until=client["redirect_uri"])
    tokens = expect_status(
        redeem(grant_type="authorization_code", code=query_of(back)["code"], code_verifier=verifier), 200
    ).json()
    rig.until("the API server has loaded the issuer's keys", lambda: list_secrets(tokens) == 200)
    rig.leave("kubernetes-admins")
    refreshed = expect_status(redeem(grant_type="refresh_token", refresh_token=tokens["refresh_token"]), 200).json()
    expect(list_secrets(refreshed) == 403, "the user still has the role")
    rig.sign_out()
    expect_status(redeem(grant_type="refresh_token", refresh_token=refreshed["refresh_token"]), 400)


def minio(rig: Rig) -> None:
    rig.write("environment", *rig.steps)
    rig.environment |= {"MINIO_UPDATE": "off", "MINIO_ROOT_USER": "keeper", "MINIO_ROOT_PASSWORD": secrets.token_hex(16)}
    addresses = f"--address 127.0.0.1:{rig.port + 1} --console-address 127.0.0.1:{rig.port}"
    rig.serve(f"set -a; source environment; minio server data {addresses}", "/api/v1/login")
    api = f"{rig.url}/api/v1"

    def sign_in() -> requests.Response:
        """The requests of the MinIO console."""
        back = query_of(rig.browser.visit(rig.browser.get(f"{api}/login").json()["redirectRules"][0]["redirect"], until=rig.url))
        return rig.browser.post(f"{api}/login/oauth2/auth", json={"code": back["code"], "state": back["state"]})

    def sign_out() -> None:
        expect(rig.browser.post(f"{api}/logout", json={}).ok, "the sign-out has failed")
        expect(not rig.browser.get(f"{api}/session").ok, "the session has not ended")

    rig.join("readwrite")
    rig.join("readonly")
    expect_status(sign_in(), 204)
    expect_status(rig.browser.post(f"{api}/buckets", json={"name": "first"}), 200)
    sign_out()
    rig.leave("readwrite")
    expect_status(sign_in(), 204)
    expect_status(rig.browser.post(f"{api}/buckets", json={"name": "second"}), 403)
    sign_out()
    rig.leave("readonly")
    expect(not sign_in().ok, "a user without a policy has signed in")
    expect(rig.browser.passwords == 1, "the recipe says that the SSO session outlives a sign-out")


def synapse(rig: Rig) -> None:
    installation = f"""
server_name: localhost
report_stats: false
trusted_key_servers: []
federation_domain_whitelist: []
signing_key_path: signing.key
macaroon_secret_key: '{secrets.token_hex()}'
database: {{name: sqlite3, args: {{database: homeserver.db}}}}
sso: {{client_whitelist: ['{rig.url}/client']}}
listeners:
  - {{port: {rig.port}, bind_addresses: [127.0.0.1], type: http, x_forwarded: true, resources: [{{names: [client]}}]}}
"""
    rig.write("homeserver.yaml", installation, *rig.steps)
    rig.serve("python3 -m synapse.app.homeserver -c homeserver.yaml", "/health")
    api, client = f"{rig.url}/_matrix/client/v3", f"{rig.url}/client"

    def sign_in() -> requests.Response:
        return rig.browser.visit(f"{api}/login/sso/redirect?{urlencode({'redirectUrl': client})}", until=client)

    rig.join("matrix-users")
    login = {"type": "m.login.token", "token": query_of(sign_in())["loginToken"]}
    session = expect_status(requests.post(f"{api}/login", json=login, timeout=60), 200).json()
    expect(session["user_id"] == f"@{rig.user}:localhost", session)
    token = {"Authorization": f"Bearer {session['access_token']}"}
    expect_status(requests.get(f"{api}/account/whoami", headers=token, timeout=60), 200)
    rig.sign_out()
    rig.until(
        "the logout token arrives", lambda: requests.get(f"{api}/account/whoami", headers=token, timeout=60).status_code == 401
    )
    rig.leave("matrix-users")
    denied = sign_in()
    expect("not allowed to log in" in denied.text, denied.text)


def jupyterhub(rig: Rig) -> None:
    installation = f"""
c.JupyterHub.bind_url = "http://127.0.0.1:{rig.port}"
c.JupyterHub.hub_port = {rig.port + 1}
c.ConfigurableHTTPProxy.api_url = "http://127.0.0.1:{rig.port + 2}"
c.ConfigurableHTTPProxy.should_start = False
"""
    rig.write("jupyterhub_config.py", installation, *rig.steps)
    # The hub would start its proxy in a session of its own, where it outlives the check.
    rig.environment["CONFIGPROXY_AUTH_TOKEN"] = secrets.token_hex()
    rig.start(f"configurable-http-proxy --ip 127.0.0.1 --port {rig.port} --api-ip 127.0.0.1 --api-port {rig.port + 2}")
    rig.serve("jupyterhub", "/hub/health")
    sign_in = f"{rig.url}/hub/oauth_login?next=/hub/home"

    def sign_in_and_out(admin_status: int) -> None:
        home = expect_status(rig.browser.visit(sign_in), 200)
        expect(home.url == f"{rig.url}/hub/home" and rig.user in home.text, home.text)
        expect_status(rig.browser.visit(f"{rig.url}/hub/admin"), admin_status)
        expect("signed out" in rig.browser.visit(f"{rig.url}/hub/logout").text, "Conclave does not confirm the sign-out")

    rig.join("jupyter-users")
    rig.join("jupyter-admins")
    sign_in_and_out(200)
    rig.leave("jupyter-admins")
    sign_in_and_out(403)
    rig.leave("jupyter-users")
    expect_status(rig.browser.visit(sign_in), 403)
    expect(rig.browser.passwords == 3, "the SSO session has not ended")


def flask(rig: Rig) -> None:
    rig.write("app.py", *rig.steps)
    rig.environment["FLASK_SECRET_KEY"] = secrets.token_urlsafe()
    rig.serve(f"flask run --port {rig.port}", "/")
    rig.join("engineers")
    user = expect_status(rig.browser.visit(rig.url), 200).json()
    expect((user["sub"], user["groups"]) == (rig.user_id, ["engineers"]), user)
    rig.leave("engineers")
    # The sign-out leads back to the application, and from there to the password.
    user = expect_status(rig.browser.visit(f"{rig.url}/sign-out"), 200).json()
    expect(user["groups"] == [] and rig.browser.passwords == 2, user)


def django(rig: Rig) -> None:
    settings, urls = rig.steps
    behind_proxy = 'SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")'
    home = """
from django.contrib.auth.decorators import login_required
from django.http import HttpResponse
urlpatterns += [path("", login_required(lambda request: HttpResponse(request.user.email)))]
"""
    rig.shell("django-admin startproject project .")
    for name, added in (("project/settings.py", [behind_proxy, settings]), ("project/urls.py", [urls, home])):
        rig.write(name, (rig.directory / name).read_text(), *added)
    rig.shell("python3 manage.py migrate")
    rig.serve(f"python3 manage.py runserver --noreload 127.0.0.1:{rig.port}", "/")
    page = expect_status(rig.browser.visit(rig.url), 200)
    expect(page.text == f"{rig.user}@example.com", page.text)


CHECKS = {
    check.__name__.replace("_", "-"): check
    for check in (django, flask, gitea, jupyterhub, kubernetes, minio, oauth2_proxy, synapse, vault)
}
