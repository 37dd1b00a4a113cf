#!/usr/bin/env python3
"""What the conformance plans of the OpenID Foundation look at, without its test suite: one function for each module."""

import base64
import queue
import re
import sys
import urllib.parse
from typing import Any

import conformance_basic as basic
import requests
from conformance_basic import LONG_STATE, client, jwt_part
from flows import an_application_hears_of_a_sign_out
from flows_servers import HOST, Site
from joserfc import jwt
from joserfc.jwk import RSAKey
from relying_party import AFTER_LOGOUT, CALLBACK, ada, last_page, look, prepare, run_all

from cluster import Cluster, Failed, expect

# --- config


def discovery_endpoint_verification(cluster: Cluster) -> None:
    """The metadata and the keys have what the specifications ask for, in the right form."""
    answer = requests.get(f"{cluster.issuer}/.well-known/openid-configuration", timeout=30)
    expect(answer.status_code == 200 and answer.headers["Content-Type"] == "application/json", answer.text)
    told: dict[str, Any] = answer.json()
    expect(told["issuer"] == cluster.issuer, told["issuer"])
    addresses = {name: value for name, value in told.items() if name.endswith(("_endpoint", "_uri"))}
    expect(all(value.startswith("https://") for value in addresses.values()), addresses)
    needed = {"authorization_endpoint", "token_endpoint", "userinfo_endpoint", "jwks_uri", "registration_endpoint"}
    expect(needed <= addresses.keys(), addresses)
    for name, value in told.items():
        if name.endswith("_supported") and not isinstance(value, bool):
            expect(value and len(set(value)) == len(value) and all(isinstance(one, str) for one in value), (name, value))
    for name, value in {
        "response_types_supported": "code",
        "subject_types_supported": "public",
        "id_token_signing_alg_values_supported": "RS256",
        "grant_types_supported": "authorization_code",
        "scopes_supported": "openid",
        "claims_supported": "sub",
    }.items():
        expect(value in told[name], (name, told[name]))
    expect(
        all(re.fullmatch(r"[a-z]{2}(-[A-Z][a-z]{3})?(-[A-Z]{2})?", one) for one in told["ui_locales_supported"]),
        told["ui_locales_supported"],
    )
    check_keys(requests.get(told["jwks_uri"], timeout=30).json()["keys"])


def check_keys(keys: list[dict[str, str]]) -> None:
    """Public halves alone, each with an id of its own (RFC 7517; RFC 7518, section 6)."""
    expect(len({key["kid"] for key in keys}) == len(keys), keys)
    members = {"RSA": {"n", "e"}, "EC": {"crv", "x", "y"}}
    for key in keys:
        expect(key.keys() == {"kty", "kid", "alg", "use"} | members[key["kty"]] and key["use"] == "sig", key)
        numbers = [key[name] for name in members[key["kty"]] - {"crv"}]
        expect(all(re.fullmatch(r"[A-Za-z0-9_-]+", number) for number in numbers), key)
    expect({key["alg"] for key in keys} == {"RS256", "ES256"}, keys)


# --- rp-initiated-logout


def rp_initiated_logout_discovery_endpoint_verification(cluster: Cluster) -> None:
    """The metadata name the endpoint."""
    endpoint = client(cluster).metadata["end_session_endpoint"]
    expect(endpoint.startswith("https://"), endpoint)


class Leaving:
    """Somebody who is signed in, and an application that signs them out."""

    def __init__(self, cluster: Cluster) -> None:
        self.app, self.person = client(cluster), ada(cluster)
        self.hint = self.app.sign_in(self.person).id

    def url(self, **changes: str | None) -> str:
        """A request to sign out. `None` leaves a parameter out."""
        usual = {"id_token_hint": self.hint, "post_logout_redirect_uri": AFTER_LOGOUT, "state": LONG_STATE}
        asked = {name: value for name, value in (usual | changes).items() if value is not None}
        return f"{self.app.metadata['end_session_endpoint']}?{urllib.parse.urlencode(asked)}"

    def returns(self, to: str, **changes: str | None) -> None:
        """The browser is sent back at once, and nobody is signed in any more."""
        page = look(self.person, self.url(**changes))
        expect(page.location == to, page)
        self.is_over()

    def stays(self, **changes: str | None) -> None:
        """The user is signed out without a question, and the browser is not sent back."""
        page = look(self.person, self.url(**changes))
        expect(page.status == 200 and "You are signed out" in page.text, page)
        self.is_over()

    def asks(self, **changes: str | None) -> None:
        """A page asks first, and the session lives until the user agrees. The browser is not sent back."""
        page = look(self.person, self.url(**changes))
        expect(page.status == 200 and "Sign out?" in page.text, page)
        self.app.code(self.person, prompt="none")
        said = last_page(self.person, self.url(**changes))
        expect("You are signed out" in said, said)
        self.is_over()

    def is_over(self) -> None:
        """Nobody is signed in."""
        error = self.app.error(self.person, prompt="none")
        expect(error == "login_required", error)


def rp_initiated_logout(cluster: Cluster) -> None:
    """Back to the application, with the state."""
    Leaving(cluster).returns(f"{AFTER_LOGOUT}?state={LONG_STATE}")


def rp_initiated_logout_bad_post_logout_redirect_uri(cluster: Cluster) -> None:
    """An address that is not registered."""
    Leaving(cluster).stays(post_logout_redirect_uri="https://rp.example/elsewhere")


def rp_initiated_logout_modified_id_token_hint(cluster: Cluster) -> None:
    """Our own ID token, but without a signature."""
    leaving = Leaving(cluster)
    header = base64.urlsafe_b64encode(b'{"alg":"none"}').decode().rstrip("=")
    leaving.asks(id_token_hint=f"{header}.{leaving.hint.split('.')[1]}.")


def rp_initiated_logout_no_id_token_hint(cluster: Cluster) -> None:
    """Nobody says which application asks."""
    Leaving(cluster).asks(id_token_hint=None)


def rp_initiated_logout_no_params(cluster: Cluster) -> None:
    """The user is asked."""
    Leaving(cluster).asks(id_token_hint=None, post_logout_redirect_uri=None, state=None)


def rp_initiated_logout_no_post_logout_redirect_uri(cluster: Cluster) -> None:
    """A page says that it is done."""
    Leaving(cluster).stays(post_logout_redirect_uri=None)


def rp_initiated_logout_no_state(cluster: Cluster) -> None:
    """Back to the application, and nothing is added."""
    Leaving(cluster).returns(AFTER_LOGOUT, state=None)


def rp_initiated_logout_only_state(cluster: Cluster) -> None:
    """The user is asked."""
    Leaving(cluster).asks(id_token_hint=None, post_logout_redirect_uri=None)


def rp_initiated_logout_query_added_to_post_logout_redirect_uri(cluster: Cluster) -> None:
    """Not the address that is registered."""
    Leaving(cluster).stays(post_logout_redirect_uri=f"{AFTER_LOGOUT}?foo=bar")


def rp_initiated_logout_bad_id_token_hint(cluster: Cluster) -> None:
    """The right claims, signed by somebody else."""
    leaving = Leaving(cluster)
    header, claims = jwt_part(leaving.hint, 0), jwt_part(leaving.hint, 1)
    leaving.asks(id_token_hint=jwt.encode(header, claims, RSAKey.generate_key(2048)))


# --- backchannel-rp-initiated-logout


def backchannel_logout_discovery_endpoint_verification(at: tuple[Cluster, Site]) -> None:
    """The metadata say that applications hear of sign-outs, and of whose session."""
    cluster, _ = at
    rp_initiated_logout_discovery_endpoint_verification(cluster)
    told = client(cluster).metadata
    for name in ("backchannel_logout_supported", "backchannel_logout_session_supported"):
        expect(told.get(name) is True, (name, told.get(name)))


def backchannel_rp_initiated_logout(at: tuple[Cluster, Site]) -> None:
    """The server of the application gets a logout token, once."""
    an_application_hears_of_a_sign_out(at)
    _, site = at
    try:
        # The leader looks every 2 seconds for what it has to send.
        again = site.notices.get(timeout=5)
    except queue.Empty:
        return
    raise Failed(f"a second notice: {again}")


PLANS = {
    "basic": basic.MODULES,
    "config": [discovery_endpoint_verification],
    "rp-initiated-logout": [
        rp_initiated_logout_discovery_endpoint_verification,
        rp_initiated_logout,
        rp_initiated_logout_bad_post_logout_redirect_uri,
        rp_initiated_logout_modified_id_token_hint,
        rp_initiated_logout_no_id_token_hint,
        rp_initiated_logout_no_params,
        rp_initiated_logout_no_post_logout_redirect_uri,
        rp_initiated_logout_no_state,
        rp_initiated_logout_only_state,
        rp_initiated_logout_query_added_to_post_logout_redirect_uri,
        rp_initiated_logout_bad_id_token_hint,
    ],
}

# These need the server of an application too.
BACKCHANNEL = [backchannel_logout_discovery_endpoint_verification, backchannel_rp_initiated_logout]


def main() -> bool:
    """Whether all modules pass."""
    with Cluster(CONCLAVE_OUTBOUND_ALLOW=HOST) as cluster:
        prepare(cluster)
        results = [run_all(f"{plan}: oidcc-", modules, cluster) for plan, modules in PLANS.items()]
        site = Site(cluster, CALLBACK)
        results.append(run_all("backchannel-rp-initiated-logout: oidcc-", BACKCHANNEL, (cluster, site)))
    return all(results)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
