"""The checks of Kubernetes, and of Argo CD, which needs its API server."""

import base64
import hashlib
import secrets
from urllib.parse import urlencode

import requests
from clients.cluster import expect
from rig import Rig, expect_status, find, query_of

# Argo CD watches these resources, but a sign-in needs none of their fields.
ARGO_DEFINITION = """---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {{name: {plural}.argoproj.io}}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {{kind: {kind}, plural: {plural}}}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema: {{type: object, x-kubernetes-preserve-unknown-fields: true}}
"""
ARGO_OBJECT = """---
apiVersion: v1
kind: {kind}
metadata:
  name: {name}
  labels: {{app.kubernetes.io/part-of: argocd}}
"""


def kubernetes(rig: Rig) -> None:
    authentication, bind, add_context = rig.steps
    rig.write("authentication.yaml", authentication)
    start_api_server(rig, rig.port - 1, "--authentication-config authentication.yaml")
    rig.shell(add_context)
    rig.shell(f"kubectl config set-context keeper --cluster conclave; {bind}")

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


def argo_cd(rig: Rig) -> None:
    settings, policy = rig.steps
    api_server, redis, metrics, unused = range(rig.port + 3, rig.port + 7)
    start_api_server(rig, api_server)
    rig.write(
        "installation.yaml",
        *(ARGO_DEFINITION.format(kind=kind, plural=f"{kind.lower()}s") for kind in ("Application", "ApplicationSet", "AppProject")),
        ARGO_OBJECT.format(kind="Secret", name="argocd-secret"),
        ARGO_OBJECT.format(kind="ConfigMap", name="argocd-cm") + settings,
        ARGO_OBJECT.format(kind="ConfigMap", name="argocd-rbac-cm") + policy,
    )
    rig.shell("kubectl create -f installation.yaml; kubectl wait --for condition=established crd --all")
    rig.start(f"redis-server --bind 127.0.0.1 --port {redis}")
    # The CLI's binary contains the server, without the web UI.
    rig.serve(
        f"ARGOCD_BINARY_NAME=argocd-server argocd --insecure --address 127.0.0.1 --port {rig.port} --redis 127.0.0.1:{redis}"
        f" --metrics-address 127.0.0.1 --metrics-port {metrics} --repo-server 127.0.0.1:{unused} --dex-server 127.0.0.1:{unused}",
        "/healthz",
    )
    api = f"{rig.url}/api/v1"

    def sign_in_and_out(is_admin: str) -> None:
        rig.browser.visit(f"{rig.url}/auth/login")
        allowed = expect_status(rig.browser.get(f"{api}/account/can-i/clusters/create/*"), 200).json()
        expect(allowed == {"value": is_admin}, allowed)
        back = rig.browser.visit(f"{rig.url}/auth/logout")
        expect(back.url == f"{rig.url}/", back.url)
        expect_status(rig.browser.get(f"{api}/projects"), 401)

    rig.join("argocd-admins")
    sign_in_and_out("yes")
    rig.leave("argocd-admins")
    sign_in_and_out("no")
    expect(rig.browser.passwords == 2, "the SSO session has not ended")


def start_api_server(rig: Rig, port: int, options: str = "") -> None:
    """Also starts etcd on the two ports after `rig.port`, and makes kubectl an administrator."""
    admin = secrets.token_hex()
    site = rig.cluster.folder / "site"
    url = f"https://localhost:{port}"
    etcd, peer = (f"http://127.0.0.1:{rig.port + offset}" for offset in (1, 2))
    rig.write("tokens.csv", f"{admin},keeper,keeper,system:masters")
    rig.start(
        f"etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer}"
        f" --initial-advertise-peer-urls {peer} --initial-cluster default={peer}"
    )
    rig.start(
        f"kube-apiserver {options} --authorization-mode RBAC --token-auth-file tokens.csv"
        f" --etcd-servers {etcd} --bind-address 127.0.0.1 --secure-port {port}"
        " --advertise-address 127.0.0.1 --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24"
        f" --tls-cert-file {site}.crt --tls-private-key-file {site}.key --service-account-issuer {url}"
        f" --service-account-key-file {site}.key --service-account-signing-key-file {site}.key"
    )
    rig.until("the API server is ready", lambda: requests.get(f"{url}/readyz", timeout=10).ok)

    rig.environment["KUBECONFIG"] = str(rig.directory / "kubeconfig")
    rig.shell(f"kubectl config set-cluster keeper --server {url}; kubectl config set-credentials keeper --token {admin}")
    rig.shell("kubectl config set-context keeper --cluster keeper --user keeper; kubectl config use-context keeper")
