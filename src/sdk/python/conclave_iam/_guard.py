"""The rules of the FastAPI, Flask and Django helpers. It knows no framework.

Names, results and status codes are those of Keystone's dependencies. Unlike them, these never accept a token whose
revocation cannot be checked.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Literal

import anyio.to_thread

from ._errors import ApiError, ConclaveError, ForbiddenError, InvalidTokenError, log
from ._online import check_active, is_allowed
from ._principal import Claims, Principal
from ._verifier import BOUND, NO_ORGANIZATION, Verifier
from .types import Check

type Names = str | Iterable[str]
type Rule = Callable[[Principal], None]


class AccessDeniedError(Exception):
    """A helper rejects a request with 401, 403 or 503. The framework's integration turns it into the response."""

    def __init__(self, status: int, code: str, description: str) -> None:
        super().__init__(status, code, description)
        self.status = status
        self.detail = {"error": code, "error_description": description}
        self.headers = dict(_HEADERS.get(code, {}))


class Caller:
    """The sender of one request. Its token is verified once."""

    def __init__(self, verifier: Verifier, authorization: str | None) -> None:
        scheme, _, token = (authorization or "").strip().partition(" ")
        self._verifier, self._scheme = verifier, scheme.lower()
        self._bearer = token.strip() if self._scheme == "bearer" else ""
        self._claims: Claims | None = None

    def claims(self) -> Claims:
        if self._claims is None:
            with _denying():
                claims = self._verifier.verify(self._token())
                if "status" not in claims:
                    check_active(self._verifier, self._token(), claims)
            self._claims = claims
        return self._claims

    async def claims_async(self) -> Claims:
        if self._claims is None:
            with _denying():
                claims = await self._verifier.verify_async(self._token())
                if "status" not in claims:
                    await anyio.to_thread.run_sync(check_active, self._verifier, self._token(), claims)
            self._claims = claims
        return self._claims

    def principal(self, *rules: Rule) -> Principal:
        principal = Principal.from_claims(self.claims())
        for rule in rules:
            rule(principal)
        return principal

    def optional_user(self) -> Principal | None:
        try:
            return self.principal(is_user)
        except AccessDeniedError as error:
            if error.status != 401:
                raise
            return None

    def permit(self, permission: str, resource: tuple[str, str] | None, path: Mapping[str, object]) -> Principal:
        """`resource` is a type, and the name of the parameter in `path` that has the ID."""
        principal = self.principal()
        denied = AccessDeniedError(403, "forbidden", f"Missing permission: {permission}")
        check: Check = {"permission": permission}
        if resource:
            check["resource"] = {"type": resource[0], "id": str(path[resource[1]])}
        with _denying():
            try:
                if is_allowed(self._verifier, self._token(), principal, check):
                    return principal
            except ApiError as error:
                # The sender chooses the resource's ID, and an invalid one is no outage.
                if (error.status, error.code) != (400, "invalid_value"):
                    raise
                log.warning("Cannot check %s: %s", permission, error)
        raise denied

    def authorize(self, action: str, resource: tuple[str, str], path: Mapping[str, object]) -> Principal:
        """`resource` is as for `permit`."""
        with _denying():
            self._claims = self._verifier.authorize(self._token(), action, (resource[0], str(path[resource[1]])))
        return Principal.from_claims(self._claims)

    def _token(self) -> str:
        if self._scheme == "dpop":
            raise InvalidTokenError(BOUND)
        if not self._bearer:
            raise AccessDeniedError(401, "no_token", "Send an access token as 'Authorization: Bearer TOKEN'.")
        return self._bearer


def is_user(principal: Principal) -> None:
    if principal.is_service:
        raise AccessDeniedError(401, "invalid_token", "This requires the token of a user.")


def is_service(principal: Principal) -> None:
    if not principal.is_service:
        raise AccessDeniedError(401, "invalid_token", "This requires the token of a service.")


def any_role(names: tuple[Names, ...]) -> Rule:
    roles = _flatten(names)

    def rule(principal: Principal) -> None:
        is_user(principal)
        if principal.roles.isdisjoint(roles):
            raise _missing(principal, "roles", "This requires one of the roles", roles)

    return rule


def in_organization(parameter: str | None, names: Names | None) -> Callable[[Mapping[str, object]], Rule]:
    """The rule for the path parameters of a request. `parameter` names the one with the organization's ID or slug."""
    roles = None if names is None else _flatten((names,))

    def rule(principal: Principal, path: Mapping[str, object]) -> None:
        is_user(principal)
        own = principal.organization
        if own is None:
            raise AccessDeniedError(403, "forbidden", NO_ORGANIZATION)
        if parameter is not None and str(path[parameter]) not in (own.id, own.slug):
            raise AccessDeniedError(403, "forbidden", "The token is for another organization.")
        if roles and own.roles.isdisjoint(roles):
            raise AccessDeniedError(403, "forbidden", f"This requires one of the roles: {', '.join(roles)}")

    return lambda path: lambda principal: rule(principal, path)


def all_scopes(names: tuple[Names, ...]) -> Rule:
    scopes = _flatten(names)

    def rule(principal: Principal) -> None:
        if missing := [scope for scope in scopes if scope not in principal.scopes]:
            raise _missing(principal, "scopes", "Missing scopes", missing)

    return rule


def any_scope(names: tuple[Names, ...]) -> Rule:
    scopes = _flatten(names)

    def rule(principal: Principal) -> None:
        if principal.scopes.isdisjoint(scopes):
            raise _missing(principal, "scopes", "This requires one of the scopes", scopes)

    return rule


def _missing(principal: Principal, kind: Literal["roles", "scopes"], text: str, names: list[str]) -> AccessDeniedError:
    description = f"{text}: {', '.join(names)}"
    if principal.claims.get(f"{kind}_omitted"):
        description += f". The token lists only some of its owner's {kind}."
    return AccessDeniedError(403, "forbidden" if kind == "roles" else "insufficient_scope", description)


def _flatten(names: tuple[Names, ...]) -> list[str]:
    flat = [name for one in names for name in ([one] if isinstance(one, str) else one)]
    if not flat:
        raise ValueError("name at least one role or scope")
    return flat


@contextmanager
def _denying() -> Iterator[None]:
    try:
        yield
    except InvalidTokenError as error:
        raise AccessDeniedError(401, "invalid_token", str(error)) from error
    except ForbiddenError as error:
        code = "insufficient_scope" if error.reason == "insufficient_scope" else "forbidden"
        raise AccessDeniedError(403, code, str(error)) from error
    except ConclaveError as error:
        # The reason names nodes and the application's own permissions, so only the log gets it.
        log.error("Cannot check a request: %s", error)
        raise AccessDeniedError(503, "temporarily_unavailable", "Access cannot be checked now. Try again.") from error


_HEADERS = {
    "no_token": {"WWW-Authenticate": "Bearer"},
    "invalid_token": {"WWW-Authenticate": 'Bearer error="invalid_token"'},
    "insufficient_scope": {"WWW-Authenticate": 'Bearer error="insufficient_scope"'},
    "temporarily_unavailable": {"Retry-After": "1"},
}
