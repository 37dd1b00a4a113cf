import os
from collections.abc import Callable
from typing import Any

from django.contrib.auth.models import AnonymousUser

from django_site.models import User


def authenticate(get_response: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """django-scim2 leaves the token to the project, and only asks whether the request has a user."""

    def middleware(request: Any) -> Any:
        has_token = request.headers.get("Authorization") == f"Bearer {os.environ['TOKEN']}"
        request.user = User() if has_token else AnonymousUser()
        return get_response(request)

    return middleware
