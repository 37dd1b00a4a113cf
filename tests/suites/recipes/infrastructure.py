"""The checks of oauth2-proxy, Vault and MinIO."""

import secrets

import requests
from clients.cluster import expect
from rig import Rig, expect_status, query_of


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
