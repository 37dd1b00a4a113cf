"""What applications do that a SCIM client may not expect. Each quirk stands in front of scim2-server, and they combine."""

import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from email.utils import formatdate
from functools import partial
from typing import Any

from application import patch
from vendors import Vendor, list_resources, split_removal
from wire import Request, Response, Send, scim_error

Quirk = Callable[[Request, Send], Response]


class Quirky(Vendor):
    """The first quirk sees a request first."""

    def __init__(self, *quirks: Quirk) -> None:
        self.quirks = quirks

    def handle(self, request: Request, forward: Send) -> Response:
        if not self.quirks:
            return forward(request)
        first, *others = self.quirks
        return first(request, partial(Quirky(*others).handle, forward=forward))


def require_unique_email(request: Request, forward: Send) -> Response:
    if request.route == "POST /Users":
        query = {"filter": f'emails.value eq "{request.body["emails"][0]["value"]}"'}
        if list_resources(forward(Request("GET", "/Users", None, query, request.headers))):
            return scim_error(409, "The email address is taken")
    return forward(request)


def upsert_by_email(request: Request, forward: Send) -> Response:
    if request.route == "POST /Users":
        query = {"filter": f'emails.value eq "{request.body["emails"][0]["value"]}"'}
        if found := list_resources(forward(Request("GET", "/Users", None, query, request.headers))):
            return forward(replace(request, method="PUT", path=f"/Users/{found[0]['id']}"))
    return forward(request)


def hide_inactive(request: Request, forward: Send) -> Response:
    if request.route != "GET /Users":
        return forward(request)
    conditions = filter(None, [request.query.get("filter"), "active eq true"])
    return forward(replace(request, query=request.query | {"filter": " and ".join(conditions)}))


def reject_email_search(request: Request, forward: Send) -> Response:
    is_by_email = request.query.get("filter", "").startswith("emails")
    return scim_error(400, "Unsupported filter") if is_by_email else forward(request)


def drop_active(request: Request, forward: Send) -> Response:
    """The attribute is optional (RFC 7643, section 4.1.1)."""
    if request.method in ("POST", "PUT"):
        request.body.pop("active", None)
    response = forward_only(request, forward, [one for one in request.operations if one.get("path") != "active"])

    for resource in list_resources(response):
        resource.pop("active", None)
    return response


def ignore_removal_by_filter(request: Request, forward: Send) -> Response:
    operations = []
    for operation in request.operations:
        if not is_removal(operation):
            operations.append(operation)
        elif "value" in operation:
            operations += split_removal(operation)
    return forward_only(request, forward, operations)


def ignore_removals(request: Request, forward: Send) -> Response:
    return forward_only(request, forward, [one for one in request.operations if not is_removal(one)])


def reject_patch(status: int) -> Quirk:
    """PATCH is optional (RFC 7644, section 3.5.2)."""

    def handle(request: Request, forward: Send) -> Response:
        if request.method == "PATCH":
            return scim_error(status, "No such route")

        response = forward(request)
        if request.route == "GET /Groups/{id}" and response.is_success:
            response.body.setdefault("members", [])
        return response

    return handle


def reject_new_users(request: Request, forward: Send) -> Response:
    """The error quotes the last name."""
    if request.route == "POST /Users":
        return scim_error(400, f"The name {request.body['name']['familyName']} is invalid")
    return forward(request)


def retry_after_seconds(seconds: int) -> Response:
    return replace(scim_error(429, "Too many requests"), headers={"retry-after": str(seconds)})


def retry_after_date(seconds: int) -> Response:
    date = formatdate(time.time() + seconds, usegmt=True)
    return replace(scim_error(429, "Too many requests"), headers={"retry-after": date})


def forbid_until_reset(seconds: int) -> Response:
    headers = {"x-ratelimit-remaining": "0", "x-ratelimit-reset": str(int(time.time()) + seconds)}
    return replace(scim_error(403, "API rate limit exceeded"), headers=headers)


def limit_rate(per_second: int, reject: Callable[[int], Response] = retry_after_seconds) -> Quirk:
    """Searches count too."""
    requests: Counter[int] = Counter()

    def handle(request: Request, forward: Send) -> Response:
        second = int(time.time())
        requests[second] += 1
        return forward(request) if requests[second] <= per_second else reject(1)

    return handle


def is_removal(operation: dict[str, Any]) -> bool:
    return operation["op"] == "remove" and operation["path"].startswith("members")


def forward_only(request: Request, forward: Send, operations: list[dict[str, Any]]) -> Response:
    """Replaces the operations of a PATCH."""
    if request.method != "PATCH":
        return forward(request)
    return forward(replace(patch(request.path, *operations), headers=request.headers)) if operations else Response(204)
