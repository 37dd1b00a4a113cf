"""Tries each user at each client. The same code observes Keycloak and Conclave."""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import saml_application
from applications import CLIENTS, Client
from browser import Browser
from oidc import Provider
from people import USERNAMES
from wire import ORIGIN, Json

# These differ between two sign-ins at the same server, so their values are not compared. `acr` is 0 with an older session.
VOLATILE = {"iat", "exp", "auth_time", "jti", "sid", "at_hash", "s_hash", "acr"}


class Case(NamedTuple):
    client: str
    flow: str
    scope: str
    # Empty for client credentials.
    user: str


Observations = dict[Case, Json]


def observe(issuer: str, find_sso_url: Callable[[Client], str | None]) -> Observations:
    provider = Provider(issuer)
    browsers = {username: Browser(username) for username in USERNAMES}
    observations = {}

    for client in CLIENTS:
        sso_url = find_sso_url(client) if "saml" in client.flows else None
        for case in list_cases(client):
            if case.flow == "credentials":
                scope = {"scope": case.scope} if case.scope else {}
                seen = provider.request_tokens(client, {"grant_type": "client_credentials"} | scope)
            elif case.flow == "password":
                seen = provider.send_password(case.user, client, case.scope)
            elif case.flow == "saml":
                seen = saml_application.sign_in(browsers[case.user], client, sso_url) if sso_url else {"outcome": "refused"}
            else:
                seen = provider.sign_in(browsers[case.user], client, case.flow, case.scope)
            observations[case] = normalize("", seen)
    return observations


def list_cases(client: Client) -> Iterator[Case]:
    for flow in client.flows:
        basic = () if flow in ("credentials", "saml") else ("openid",)
        usernames = [""] if flow == "credentials" else USERNAMES
        for scopes in sorted({basic, basic + client.optional_scopes}):
            for username in usernames:
                yield Case(client.id, flow, " ".join(scopes), username)


def normalize(name: str, value: Any) -> Any:
    """Removes what depends on the run: volatile values, the port, and the order of lists."""
    if name in VOLATILE:
        return "*"
    if name == "scope":
        return " ".join(sorted(value.split()))
    if isinstance(value, dict):
        return {key: normalize(key, item) for key, item in sorted(value.items())}
    if isinstance(value, list):
        return sorted(value, key=str)
    return value.replace(ORIGIN, "") if isinstance(value, str) else value
