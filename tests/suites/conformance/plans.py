"""The plans, and the clients that each one needs."""

import base64
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from clients.cluster import Cluster, run
from own_page import start_own_page

Configuration = dict[str, Any]


@dataclass(frozen=True)
class Plan:
    name: str
    variant: dict[str, str]
    # Gets the URL with which those of the clients begin, and returns their part of the configuration.
    prepare: Callable[[Cluster, str], Configuration]
    may_warn: bool = True
    has_own_page: bool = False


def create_secret_clients(cluster: Cluster, url: str, **more: str) -> Configuration:
    configuration = {}
    for slot in ("client", "client2", "client_secret_post"):
        # Most modules send no PKCE.
        client = cluster.client(
            redirect_uris=[f"{url}/callback"], logout_uris=[f"{url}/post_logout_redirect"], pkce="optional", **more
        )
        configuration[slot] = {"client_id": client["id"], "client_secret": client["client_secret"]}
    return configuration


def create_backchannel_clients(cluster: Cluster, url: str) -> Configuration:
    return create_secret_clients(cluster, url, backchannel_logout_uri=f"{url}/backchannel_logout")


def create_own_page_clients(cluster: Cluster, url: str) -> Configuration:
    return create_secret_clients(cluster, url, sign_in_url=start_own_page(cluster))


def open_registration(cluster: Cluster, _url: str) -> Configuration:
    cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/openid", {"registration": "open"})
    return {"client": {"client_name": "First"}, "client2": {"client_name": "Second"}}


def create_fapi_clients(cluster: Cluster, url: str) -> Configuration:
    configuration: Configuration = {"resource": {"resourceUrl": f"{cluster.issuer}/userinfo"}}
    redirect_uris = [f"{url}/callback", f"{url}/callback?dummy1=lorem&dummy2=ipsum"]

    for slot in ("client", "client2"):
        key = generate_rsa_key(cluster, slot)
        public = {name: key[name] for name in ("kty", "alg", "use", "kid", "n", "e")}
        client = cluster.client(profile="fapi2", jwks={"keys": [public]}, redirect_uris=redirect_uris, consent="ask")
        configuration[slot] = {
            "client_id": client["id"],
            "jwks": {"keys": [key]},
            "scope": "openid offline_access",
            "dpop_signing_alg": "ES256",
        }
    return configuration


def generate_rsa_key(cluster: Cluster, key_id: str) -> dict[str, str]:
    """A private JWK for PS256. With an EC key, the suite skips the module that tries RS256."""
    file = str(cluster.folder / f"{key_id}.key")
    run("openssl", "genrsa", "-traditional", "-out", file, "2048")
    integers = re.findall(r"INTEGER +:(\w+)", run("openssl", "asn1parse", "-in", file))[1:]

    key = {"kty": "RSA", "alg": "PS256", "use": "sig", "kid": key_id}
    for name, digits in zip(("n", "e", "d", "p", "q", "dp", "dq", "qi"), integers, strict=True):
        key[name] = base64.urlsafe_b64encode(bytes.fromhex(digits)).decode().rstrip("=")
    return key


STATIC = {"client_registration": "static_client"}
CODE = {"response_type": "code"}
DISCOVERY = {"server_metadata": "discovery"}
FAPI = {
    "client_auth_type": "private_key_jwt",
    "sender_constrain": "dpop",
    "fapi_profile": "plain_fapi",
    "openid": "openid_connect",
}

PLANS = {
    "config": Plan("oidcc-config-certification-test-plan", {}, create_secret_clients),
    "basic": Plan("oidcc-basic-certification-test-plan", DISCOVERY | STATIC, create_secret_clients),
    "ownpage": Plan(
        "oidcc-basic-certification-test-plan", DISCOVERY | STATIC, create_own_page_clients, has_own_page=True
    ),
    "formpost": Plan("oidcc-formpost-basic-certification-test-plan", DISCOVERY | STATIC, create_secret_clients),
    "logout": Plan("oidcc-rp-initiated-logout-certification-test-plan", CODE | STATIC, create_secret_clients),
    "backchannel": Plan(
        "oidcc-backchannel-rp-initiated-logout-certification-test-plan", CODE | STATIC, create_backchannel_clients
    ),
    "thirdparty": Plan("oidcc-3rdparty-init-login-certification-test-plan", CODE, open_registration),
    "fapi2": Plan("fapi2-security-profile-final-test-plan", FAPI, create_fapi_clients, may_warn=False),
}
