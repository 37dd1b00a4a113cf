"""Flask decorators that protect views. Call `init_app`, and put them below the route's decorator."""

from collections.abc import Callable, Mapping
from functools import wraps
from typing import Any, cast

from flask import Flask, current_app, request

from . import _guard
from ._guard import AccessDeniedError, Caller, Names, Rule
from ._principal import Claims, Principal
from ._verifier import Verifier


def init_app(app: Flask, verifier: Verifier) -> None:
    app.extensions["conclave"] = verifier
    app.register_error_handler(AccessDeniedError, lambda error: ({"detail": error.detail}, error.status, error.headers))


def get_current_token_payload() -> Claims:
    """The claims of a valid token that is not revoked."""
    return _caller().claims()


def get_current_user() -> Principal:
    """The user. A service gets 401."""
    return _caller().principal(_guard.is_user)


def get_current_service_client() -> Principal:
    """The service. A user gets 401."""
    return _caller().principal(_guard.is_service)


def get_optional_current_user() -> Principal | None:
    """The user, or `None` where `get_current_user` responds with 401."""
    return _caller().optional_user()


def require_token[View: Callable[..., Any]](view: View) -> View:
    """Requires a valid token of a user or service."""
    return _protect(view, lambda caller, _: caller.claims())


def require_user[View: Callable[..., Any]](view: View) -> View:
    """Requires the token of a user."""
    return _require(_guard.is_user)(view)


def require_service_client[View: Callable[..., Any]](view: View) -> View:
    """Requires the token of a service."""
    return _require(_guard.is_service)(view)


def require_roles[View: Callable[..., Any]](*roles: Names) -> Callable[[View], View]:
    """Requires a user with any of the roles."""
    return _require(_guard.any_role(roles))


def require_organization[View: Callable[..., Any]](
    parameter: str | None = None, *, roles: Names | None = None
) -> Callable[[View], View]:
    """Requires a user who has signed in to an organization.

    `parameter` is the path parameter that must have its ID or slug. With `roles`, the user needs any of them there.
    """
    rule_for = _guard.in_organization(parameter, roles)
    return lambda view: _protect(view, lambda caller, path: caller.principal(rule_for(path)))


def require_scopes[View: Callable[..., Any]](*scopes: Names) -> Callable[[View], View]:
    """Requires all of the scopes."""
    return _require(_guard.all_scopes(scopes))


def require_any_scope[View: Callable[..., Any]](*scopes: Names) -> Callable[[View], View]:
    """Requires any of the scopes."""
    return _require(_guard.any_scope(scopes))


def require_permission[View: Callable[..., Any]](
    permission: str, *, resource: tuple[str, str] | None = None
) -> Callable[[View], View]:
    """Asks Conclave whether the user or service has the permission now.

    `resource` is a type and the path parameter with the ID, such as `("order", "order_id")`.
    """
    return lambda view: _protect(view, lambda caller, path: caller.permit(permission, resource, path))


def require_access[View: Callable[..., Any]](action: str, resource: tuple[str, str]) -> Callable[[View], View]:
    """Asks Conclave in one request whether the token is valid, and may perform the action on the resource now.

    `resource` is a type and the path parameter with the ID, such as `("order", "order_id")`. Unlike
    `require_permission`, it also applies the token's scopes and organization, and needs `iam:tokens:introspect`.
    """
    return lambda view: _protect(view, lambda caller, path: caller.authorize(action, resource, path))


def _require[View: Callable[..., Any]](rule: Rule) -> Callable[[View], View]:
    return lambda view: _protect(view, lambda caller, _: caller.principal(rule))


def _protect[View: Callable[..., Any]](view: View, check: Callable[[Caller, Mapping[str, object]], object]) -> View:
    @wraps(view)
    def protected(*args: object, **kwargs: object) -> object:
        check(_caller(), request.view_args or {})
        return current_app.ensure_sync(view)(*args, **kwargs)

    return cast("View", protected)


def _caller() -> Caller:
    if "conclave" not in current_app.extensions:
        raise RuntimeError("Call conclave_iam.flask.init_app(app, verifier) first.")
    caller = Caller(current_app.extensions["conclave"], request.headers.get("Authorization"))
    # Not in `g`, which outlives the request if the application has pushed a context of its own.
    return cast("Caller", request.environ.setdefault("conclave.caller", caller))
