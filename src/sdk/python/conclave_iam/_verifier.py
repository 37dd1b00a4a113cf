"""Validates access tokens with an account's public keys and status lists, without a request for each token."""

from collections.abc import Mapping

import anyio.to_thread

from ._cache import WouldBlock
from ._call import read_field
from ._client import Client
from ._errors import ForbiddenError, InvalidTokenError
from ._keys import Keys, is_v1_token
from ._principal import Claims, read_organization
from ._process import PerProcess
from ._status import StatusLists


class Verifier:
    """Create one when the application starts. Threads, tasks and forked workers can share it."""

    def __init__(
        self,
        client: Client,
        *,
        audience: str,
        issuer: str | None = None,
        require_status: bool = False,
        leeway: float = 5,
        keycloak_format: bool = False,
        require_organization: bool = False,
    ) -> None:
        """Sends no request yet. `client` names the nodes and the account, and needs no credentials.

        `audience` is your API's identifier for OIDC tokens, or `conclave` for the tokens of `/v1`. `issuer` is the
        account's by default; `keystone-auth` selects the tokens of `/api/v1`. `require_status` rejects tokens that have
        no status list. `leeway` is how many seconds the cluster's clock may be ahead; it never extends a token's life.
        `keycloak_format` also accepts the access tokens of clients with `token_format: "keycloak"`.
        `require_organization` rejects tokens that are not for an organization.
        """
        if not isinstance(client, Client):
            raise TypeError("a Verifier requires a Client, also in asynchronous code")
        if not audience:
            raise ValueError("audience must not be empty")
        self.client = client
        self._audience, self._require_status = audience, require_status
        self._keycloak_format = keycloak_format
        self._require_organization = require_organization
        self._profile = "keystone" if issuer == "keystone-auth" else "v1" if audience == "conclave" else "oidc"
        self._keys = PerProcess(lambda: Keys(client, issuer, leeway, is_oidc=self._profile == "oidc"))
        self._lists = PerProcess(lambda: StatusLists(client, self._keys.get()))

    def verify(self, token: str) -> Claims:
        """Returns the claims. Raises `InvalidTokenError` (respond with 401) or `UnavailableError` (503).

        A revoked token is rejected within a second if the account has `status_lists`, and otherwise when it expires.
        """
        return self._verify(token, block=True)

    async def verify_async(self, token: str) -> Claims:
        """Like `verify`, but never blocks the event loop."""
        try:
            return self._verify(token, block=False)
        except WouldBlock:
            return await anyio.to_thread.run_sync(self.verify, token)

    def authorize(
        self,
        token: str,
        action: str,
        resource: tuple[str, str],
        *,
        action_properties: Mapping[str, object] | None = None,
        resource_properties: Mapping[str, object] | None = None,
        context: Mapping[str, object] | None = None,
    ) -> Claims:
        """Like `verify`, and asks Conclave in one request whether the token may perform the action on the resource now.

        `resource` is a type and an ID. Conditions read the properties and the `context`. Also raises
        `ForbiddenError` (403). The client needs `iam:checks:read` and `iam:tokens:introspect`.
        """
        if self._profile == "keystone":
            raise ValueError("authorize accepts the tokens of OIDC and /v1: use require_permission for these")
        claims = self.verify(token)

        response = self.client.evaluate(
            {
                "subject": {"type": "access_token", "id": token.strip(), "properties": {"audience": self._audience}},
                "action": {"name": action, "properties": dict(action_properties or {})},
                "resource": {
                    "type": resource[0],
                    "id": str(resource[1]),
                    "properties": dict(resource_properties or {}),
                },
                "context": dict(context or {}),
            }
        )
        if read_field(response, "decision", bool):
            return claims

        denial = read_field(response, "context", dict)
        reason = read_field(denial, "reason", str)
        message = read_field(denial.get("error"), "message", str)
        if reason == "invalid_token":
            raise InvalidTokenError(message)
        raise ForbiddenError(reason, message)

    def _verify(self, token: str, *, block: bool) -> Claims:
        if not isinstance(token, str):
            raise InvalidTokenError("The token is missing, or is not a string.")
        try:
            claims = self._keys.get().decode(
                token.strip(), "at+jwt", self._audience, block=block, keycloak_format=self._keycloak_format
            )
        except InvalidTokenError:
            if self._profile != "v1" and is_v1_token(token.strip()):
                raise InvalidTokenError(_V1_TOKEN) from None
            raise
        if "cnf" in claims:
            raise InvalidTokenError(BOUND)
        if self._require_organization and not read_organization(claims):
            raise InvalidTokenError(NO_ORGANIZATION)
        if "status" in claims:
            self._lists.get().check(claims["status"], block=block)
        elif self._require_status:
            raise InvalidTokenError(NO_STATUS)
        return claims


BOUND = "The token is bound to a key (DPoP), but only bearer tokens are accepted."
NO_ORGANIZATION = "The token is not for an organization. Sign in with the parameter organization."
NO_STATUS = "The token has no status claim. Enable the account setting status_lists, and get a new token."
_V1_TOKEN = 'The token is from a sign-in at /v1. Only a verifier with audience="conclave" accepts it.'
