"""Django decorators that protect views.

In the settings, set `CONCLAVE_VERIFIER` to a `Verifier`, and add `conclave_iam.django.ConclaveMiddleware`.
"""

from collections.abc import Callable, Mapping
from functools import wraps
from typing import Any, cast

from asgiref.sync import iscoroutinefunction, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.http import HttpRequest, JsonResponse
from django.utils.deprecation import MiddlewareMixin

from . import _guard
from ._guard import AccessDeniedError, Caller, Names, Rule
from ._principal import Claims, Principal
from ._verifier import Verifier


class ConclaveMiddleware(MiddlewareMixin):
    """Turns the helpers' rejections into responses. It protects no view by itself."""

    def process_exception(self, request: HttpRequest, error: Exception) -> JsonResponse | None:
        if not isinstance(error, AccessDeniedError):
            return None
        return JsonResponse({"detail": error.detail}, status=error.status, headers=error.headers)


def get_current_token_payload(request: HttpRequest) -> Claims:
    """The claims of a valid token that is not revoked."""
    return _caller(request).claims()


def get_current_user(request: HttpRequest) -> Principal:
    """The user. A service gets 401."""
    return _caller(request).principal(_guard.is_user)


def get_current_service_client(request: HttpRequest) -> Principal:
    """The service. A user gets 401."""
    return _caller(request).principal(_guard.is_service)


def get_optional_current_user(request: HttpRequest) -> Principal | None:
    """The user, or `None` where `get_current_user` responds with 401."""
    return _caller(request).optional_user()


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
    def protected(request: HttpRequest, /, *args: object, **kwargs: object) -> object:
        check(_caller(request), kwargs)
        return view(request, *args, **kwargs)

    async def protected_async(request: HttpRequest, /, *args: object, **kwargs: object) -> object:
        await sync_to_async(check, thread_sensitive=False)(_caller(request), kwargs)
        return await view(request, *args, **kwargs)

    wrapper = wraps(view)(protected_async if iscoroutinefunction(view) else protected)
    # Browsers never add a bearer token by themselves. Django 4.2's `csrf_exempt` would make an async view synchronous.
    vars(wrapper)["csrf_exempt"] = True
    return cast("View", wrapper)


def _caller(request: HttpRequest) -> Caller:
    verifier = getattr(settings, "CONCLAVE_VERIFIER", None)
    if not isinstance(verifier, Verifier):
        raise ImproperlyConfigured("Set CONCLAVE_VERIFIER to a conclave_iam.Verifier.")
    caller = Caller(verifier, request.headers.get("Authorization"))
    return cast("Caller", request.META.setdefault("conclave.caller", caller))
