"""The exceptions. Their text never contains a credential, and they can be pickled, as task queues do."""

import logging
import re
from typing import Any

import httpx

log = logging.getLogger("conclave_iam")


class ConclaveError(Exception):
    """The base class of this package's exceptions. Wrong arguments raise `ValueError` or `TypeError` instead."""


class ApiError(ConclaveError):
    """Conclave rejected the request. Decide by `status` and `code`; `detail` is for people."""

    def __init__(self, status: int, body: dict[str, Any] | None = None, retry_after: int | None = None) -> None:
        # Not the body, which `repr` would show: it can hold the `flow` of a sign-in.
        super().__init__(status)
        self.status = status
        self.body = body = body or {}
        """All fields of the response, such as `permission`, `flow` or `errors`."""
        self.code: str = body.get("code") or body.get("error") or "unknown"
        self.detail: str = body.get("detail") or body.get("error_description") or httpx.codes.get_reason_phrase(status)
        self.field: str | None = body.get("field")
        self.request_id: str | None = body.get("request_id")
        self.retry_after = retry_after
        """The seconds to wait before another request."""
        self._hint = ""

    def __str__(self) -> str:
        text = f"{self.status} {self.code}: {self.detail}"
        return f"{text} ({self._hint})" if self._hint else text

    def _add_hint(self, hint: str) -> None:
        self._hint = f"{self._hint}. {hint}" if self._hint else hint

    @classmethod
    def from_response(cls, response: httpx.Response) -> ApiError:
        """Also accepts OAuth and AuthZEN errors, and the pages of proxies."""
        try:
            body = response.json()
        except ValueError:
            body = _read_plain_text(response)
        wait = response.headers.get("retry-after", "")
        error = cls(
            response.status_code, body if isinstance(body, dict) else {}, int(wait) if wait.isdecimal() else None
        )
        if response.has_redirect_location:
            # The query of a proxy's sign-in page can hold secrets.
            target = response.headers["location"].partition("?")[0]
            error._hint = f"Redirects are not followed. This one leads to {target}"
        elif error.status == 404 and error.code in ("unknown", "route_not_found"):
            error._hint = "Check that the URL is the cluster's, such as https://id.example.com"
        return error


def _read_plain_text(response: httpx.Response) -> dict[str, str] | None:
    """An error of the AuthZEN API is one line of text. A node's response has a request ID."""
    headers, text = response.headers, response.text.strip()
    is_of_node = headers.get("content-type", "").startswith("text/plain") and "x-request-id" in headers
    if not (is_of_node and len(text) <= 1000 and text.isprintable()):
        return None

    body = {"detail": text, "request_id": headers["x-request-id"]}
    if challenge := re.search(r'error="(\w+)"', headers.get("www-authenticate", "")):
        body["error"] = challenge[1]
    return body


class UnavailableError(ConclaveError):
    """No node served the request in time."""

    def __init__(self, message: str, *, outcome_unknown: bool = False, idempotency_key: str | None = None) -> None:
        super().__init__(message)
        self.outcome_unknown = outcome_unknown
        """Whether a write may have been applied."""
        self.idempotency_key = idempotency_key
        """Repeat the call with this key, and the write is applied only once."""


class InvalidTokenError(ConclaveError):
    """A verifier rejected the token: respond with 401."""


class RevokedTokenError(InvalidTokenError):
    """The token is genuine, but its session has ended."""

    def __init__(self, message: str = "The token is revoked.") -> None:
        super().__init__(message)


class ForbiddenError(ConclaveError):
    """The token is valid, but may not do this: respond with 403."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(reason, message)
        self.reason = reason
        """Such as `no_role`, `condition_failed`, `insufficient_scope` or `wrong_organization`."""

    def __str__(self) -> str:
        return str(self.args[1])
