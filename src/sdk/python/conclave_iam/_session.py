"""Decides when and how a client gets its next access token. It does no I/O, so both clients share it.

A token is refreshed when a fifth of its lifetime remains. One caller does that, briefly, while the others use the
current token. So a short outage does not affect a client whose token is still valid.
"""

import time
import uuid
from collections.abc import Mapping
from typing import Any

import httpx

from ._assertion import Assertion
from ._call import Call, read_field, read_json
from ._errors import ApiError, ConclaveError, UnavailableError, log
from ._settings import Settings


class Session:
    def __init__(self, settings: Settings) -> None:
        # Secrets from files often end with a newline.
        self._api_key = (settings.get("api_key") or "").strip()
        self.client_credentials: dict[str, str] = {}
        self._assertion_source = settings.get("client_assertion") or settings.get("client_assertion_file")
        if self._assertion_source:
            self.client_credentials = {"client_id": settings["client_id"], "client_assertion_type": _JWT_BEARER}
        elif client_id := settings.get("client_id"):
            self.client_credentials = {"client_id": client_id, "client_secret": settings["client_secret"].strip("\r\n")}
        self._on_refresh = settings.get("on_refresh")
        self.token: str | None = None
        self._refresh_token: str | None = None
        self._refresh_at = self._expires_at = 0.0
        self._idempotency_key = ""
        given: Mapping[str, Any] = settings.get("session") or {}
        if given:
            token = given.get("access_token")
            self._store(token, given.get("expires_in", 0) if token else 0, given.get("refresh_token"))

    @property
    def is_due(self) -> bool:
        can_refresh = bool(self._api_key or self.client_credentials or self._refresh_token)
        return can_refresh and time.monotonic() >= self._refresh_at

    @property
    def is_valid(self) -> bool:
        return time.monotonic() < self._expires_at

    def client_call(self, endpoint: str, form: Mapping[str, str]) -> Call:
        """A call of an OAuth endpoint, with the client's credentials."""
        assertion = Assertion(self._assertion_source) if self._assertion_source else None
        return Call(
            "POST", "/oidc/{account}/" + endpoint, form={**form, **self.client_credentials}, assertion=assertion
        )

    def refresh_call(self) -> Call:
        if self.client_credentials:
            return self.client_call("token", {"grant_type": "client_credentials", "scope": "conclave"})
        if self._api_key:
            path, body, key = "service-accounts/sign-in", {"api_key": self._api_key}, str(uuid.uuid4())
        else:
            # The key outlasts a failed or cancelled call: with another key, the cluster would take the retry for the
            # reuse of a stolen token.
            path, body, key = "tokens/refresh", {"refresh_token": self._refresh_token or ""}, self._idempotency_key
        return Call("POST", "/v1/accounts/{account}/" + path, json=body, headers={"Idempotency-Key": key})

    def refresh_deadline(self, deadline: float) -> float:
        """An early refresh leaves time for the call itself."""
        now = time.monotonic()
        return now + min(_EARLY_REFRESH, (deadline - now) / 2) if self.is_valid else deadline

    def refreshed(self, response: httpx.Response, call: Call) -> None:
        if not response.is_success:
            error = ApiError.from_response(response)
            # The cluster would repeat its rejection for the same key. A proxy's says nothing about an earlier attempt.
            if error.status in (401, 403) and "code" in error.body:
                self._idempotency_key = str(uuid.uuid4())
            if call.assertion and error.code == "invalid_client":
                if call.assertion.may_be_spent:
                    error._add_hint(_SPENT_HINT)
                error._add_hint(_TEST_HINT)
            raise error
        tokens = read_json(response)
        token, lifetime = read_field(tokens, "access_token", str), read_field(tokens, "expires_in", int)
        self._store(token, lifetime, tokens.get("refresh_token", self._refresh_token))
        if self._on_refresh and self._refresh_token:
            tokens["refresh_token"] = self._refresh_token
            self._on_refresh(tokens)

    def failed(self, error: ConclaveError, call: Call) -> None:
        """Postpones the refresh if the token is still valid, and raises otherwise."""
        if not self.is_valid:
            # The outcome and the idempotency key in the error must be those of the caller's call.
            raise call.unavailable(str(error)) if isinstance(error, UnavailableError) else error
        log.warning("The access token was not refreshed: %s", error)
        self._refresh_at = min(time.monotonic() + _EARLY_REFRESH, self._expires_at)

    def is_rejected(self, token: str | None, response: httpx.Response) -> bool:
        """Whether another token may succeed: ours was revoked, or has expired while this machine was asleep."""
        if response.status_code != 401 or ApiError.from_response(response).code != "invalid_token":
            return False
        if token == self.token:
            self._refresh_at = self._expires_at = 0.0
        return True

    def _store(self, token: str | None, lifetime: float, refresh_token: str | None) -> None:
        now = time.monotonic()
        self.token, self._refresh_token, self._idempotency_key = token, refresh_token, str(uuid.uuid4())
        self._expires_at, self._refresh_at = now + lifetime, now + 0.8 * lifetime


_EARLY_REFRESH = 2.0
_JWT_BEARER = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
_SPENT_HINT = "An earlier attempt failed, and may have used up the token if it is single-use"
_TEST_HINT = "An administrator can see which rule fails with `conclave app federated-credentials test`"
