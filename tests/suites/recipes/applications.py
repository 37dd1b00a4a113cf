"""The checks of Gitea, Synapse and JupyterHub."""

import secrets
from urllib.parse import urlencode

import requests
from clients.cluster import expect
from rig import Rig, expect_status, find, query_of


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
