"""The settings that both clients take, and those from the environment."""

import os
import ssl
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, TypedDict

from ._call import Call
from ._errors import ApiError, ConclaveError
from ._failover import Nodes
from .types import Tokens


class StoredSession(TypedDict):
    refresh_token: str


class Settings(TypedDict, total=False):
    api_key: str
    """The API key of a service account."""
    client_id: str
    """An OIDC client that has API access. It requires one of the next three."""
    client_secret: str
    client_assertion_file: str | os.PathLike[str]
    """The file with the token of a CI job or a pod, for a federated credential. It is read at each sign-in."""
    client_assertion: Callable[[], str | bytes | Awaitable[str | bytes]]
    """Returns such a token, at each sign-in. Only `AsyncClient` takes an async function."""
    session: Tokens | StoredSession
    """The response of a sign-in, or only its refresh token. That works once, so give it to one client in one process."""
    on_refresh: Callable[[Tokens], object]
    """Gets the new tokens of `session`, to store them."""
    timeout: float
    """The seconds for a call with all its attempts: 15 by default."""
    ssl_context: ssl.SSLContext
    """For a private certificate authority."""
    allow_http: bool
    """Allows plain HTTP to other hosts than this one."""


class Configured:
    """The checked settings of a client."""

    def __init__(self, urls: str | Sequence[str], account: str | None, token: object, settings: Settings) -> None:
        if unknown := settings.keys() - Settings.__optional_keys__:
            raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
        if sum(bool(settings.get(name)) for name in _CLIENT_PROOFS) != bool(settings.get("client_id")):
            raise ValueError(f"client_id and one of {', '.join(_CLIENT_PROOFS)} are required together")
        if (function := settings.get("client_assertion")) and not callable(function):
            raise TypeError("client_assertion must be a function that returns the current token")
        if sum(map(bool, [token, *map(settings.get, _CREDENTIALS)])) > 1:
            raise ValueError("only one of token, api_key, client_id and session is allowed")
        if isinstance(token, str) and (mistake := _NOT_TOKENS.get(token.strip()[:4])):
            raise ValueError(f"token must be an access token, but is {mistake}")
        session: Mapping[str, Any] = settings.get("session") or {}
        self.account: str = session.get("account", "main") if account is None else account
        self._is_account_default = account is None and "account" not in session
        self._nodes = Nodes(urls, allow_http=settings.get("allow_http", False))
        self._timeout = settings.get("timeout", 15.0)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self._nodes.urls!r}, {self.account!r})"

    def _explain(self, error: ConclaveError, call: Call) -> ConclaveError:
        """Names the default account in the errors that a wrong account causes."""
        is_suspect = self._is_account_default and "{account}" in call.path
        if is_suspect and isinstance(error, ApiError) and error.code in _WRONG_ACCOUNT_CODES:
            error._add_hint("The default account 'main' was tried. Pass account, or set CONCLAVE_ACCOUNT for from_env")
        return error


def with_environment(settings: Settings) -> dict[str, Any]:
    """The arguments of a client, from the variables that the CLI reads. Credentials in `settings` replace theirs."""
    names = ["url", "account"]
    if "client_assertion" in settings or "client_assertion_file" in settings:
        names += ["client_id"]
    elif not any(name in settings for name in _CREDENTIALS):
        names += ["token", "api_key", "client_id", "client_secret"]
    found = _read_variables(names)
    # As in the CLI, every other credential takes precedence over the file.
    if not {*found, *settings} & {"token", "api_key", "session", *_CLIENT_PROOFS}:
        found |= _read_variables(["client_assertion_file"])
    if "url" not in found:
        raise ValueError("CONCLAVE_URL is not set")
    urls = found.pop("url")
    return {"urls": urls, **found, **settings}


def _read_variables(names: Sequence[str]) -> dict[str, str]:
    return {name: value for name in names if (value := os.environ.get(f"CONCLAVE_{name.upper()}", "").strip())}


_CLIENT_PROOFS = ("client_secret", "client_assertion_file", "client_assertion")
_CREDENTIALS = ("api_key", "client_id", "session")
_WRONG_ACCOUNT_CODES = ("bad_credentials", "invalid_client", "invalid_token", "not_found")
_NOT_TOKENS = {
    "cak_": "an API key: pass it as api_key, or in CONCLAVE_API_KEY",
    "ccs_": "a client secret: pass it as client_secret, with client_id",
    "crt_": "a refresh token: pass it as session={'refresh_token': ...}",
}
