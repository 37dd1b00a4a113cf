"""FastAPI dependencies that protect routes. Call `init_app`, then use them with `Depends`."""

from collections.abc import Awaitable, Callable
from typing import Annotated

from fastapi import Depends, FastAPI, Request
from fastapi.encoders import jsonable_encoder
from fastapi.responses import JSONResponse
from fastapi.security import HTTPBearer

from . import _guard
from ._guard import AccessDeniedError, Caller, Names, Rule
from ._principal import Claims, Principal
from ._verifier import Verifier


def init_app(app: FastAPI, verifier: Verifier) -> None:
    """Call it for each application, also for mounted ones."""
    app.state.conclave_verifier = verifier

    @app.exception_handler(AccessDeniedError)
    async def respond(_: Request, error: AccessDeniedError) -> JSONResponse:
        return JSONResponse({"detail": error.detail}, error.status, error.headers)


# `HTTPBearer` only adds the security scheme to the application's OpenAPI specification.
async def _caller(request: Request, _: Annotated[object, Depends(HTTPBearer(auto_error=False))]) -> Caller:
    if not hasattr(request.app.state, "conclave_verifier"):
        raise RuntimeError("Call conclave_iam.fastapi.init_app(app, verifier) first.")
    return Caller(request.app.state.conclave_verifier, request.headers.get("authorization"))


async def get_current_token_payload(caller: Annotated[Caller, Depends(_caller)]) -> Claims:
    """The claims of a valid token that is not revoked."""
    return await caller.claims_async()


async def get_current_user(claims: Annotated[Claims, Depends(get_current_token_payload)]) -> Principal:
    """The user. A service gets 401."""
    principal = Principal.from_claims(claims)
    _guard.is_user(principal)
    return principal


async def get_current_service_client(claims: Annotated[Claims, Depends(get_current_token_payload)]) -> Principal:
    """The service. A user gets 401."""
    principal = Principal.from_claims(claims)
    _guard.is_service(principal)
    return principal


def get_optional_current_user(caller: Annotated[Caller, Depends(_caller)]) -> Principal | None:
    """The user, or `None` where `get_current_user` responds with 401."""
    return caller.optional_user()


def require_roles(*roles: Names) -> Callable[..., Awaitable[Principal]]:
    """Requires a user with any of the roles, and returns the user."""
    rule = _guard.any_role(roles)

    async def dependency(user: Annotated[Principal, Depends(get_current_user)]) -> Principal:
        rule(user)
        return user

    return dependency


def require_organization(
    parameter: str | None = None, *, roles: Names | None = None
) -> Callable[..., Awaitable[Principal]]:
    """Requires a user who has signed in to an organization, and returns the user.

    `parameter` is the path parameter that must have its ID or slug. With `roles`, the user needs any of them there.
    """
    rule_for = _guard.in_organization(parameter, roles)

    async def dependency(request: Request, user: Annotated[Principal, Depends(get_current_user)]) -> Principal:
        rule_for(request.path_params)(user)
        return user

    return dependency


def require_scopes(*scopes: Names) -> Callable[..., Awaitable[Claims]]:
    """Requires all of the scopes, and returns the claims."""
    return _claims_if(_guard.all_scopes(scopes))


def require_any_scope(*scopes: Names) -> Callable[..., Awaitable[Claims]]:
    """Requires any of the scopes, and returns the claims."""
    return _claims_if(_guard.any_scope(scopes))


def require_permission(permission: str, *, resource: tuple[str, str] | None = None) -> Callable[..., Principal]:
    """Asks Conclave whether the user or service has the permission now, and returns it.

    `resource` is a type and the path parameter with the ID, such as `("order", "order_id")`.
    """

    def dependency(request: Request, caller: Annotated[Caller, Depends(_caller)]) -> Principal:
        return caller.permit(permission, resource, _read_path(request))

    return dependency


def require_access(action: str, resource: tuple[str, str]) -> Callable[..., Principal]:
    """Asks Conclave in one request whether the token is valid, and may perform the action on the resource now.

    `resource` is a type and the path parameter with the ID, such as `("order", "order_id")`. Unlike
    `require_permission`, it also applies the token's scopes and organization, and needs `iam:tokens:introspect`.
    """

    def dependency(request: Request, caller: Annotated[Caller, Depends(_caller)]) -> Principal:
        return caller.authorize(action, resource, _read_path(request))

    return dependency


def _read_path(request: Request) -> dict[str, object]:
    """The path parameters as the route gets them. Otherwise `042` would reach the record 42 without its conditions."""
    values = dict(request.path_params)
    dependants = [request.scope["route"].dependant]
    for dependant in dependants:
        dependants.extend(dependant.dependencies)
        for field in dependant.path_params:
            # FastAPI itself rejects an invalid one.
            value, errors = field.validate(request.path_params.get(field.alias))
            if not errors and not isinstance(value, str):
                values[field.alias] = jsonable_encoder(value)
    return values


def _claims_if(rule: Rule) -> Callable[..., Awaitable[Claims]]:
    async def dependency(claims: Annotated[Claims, Depends(get_current_token_payload)]) -> Claims:
        rule(Principal.from_claims(claims))
        return claims

    return dependency
