"""The documented rules of four vendors, enforced in front of scim2-server. No vendor's service was run.

A comment names the page that each rule comes from. "Assumed" marks what a working model needs and no page states.
"""

import hashlib
import math
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from application import DOMAIN, patch
from wire import Request, Response, Send, scim_error

USER_WRITES = ("POST /Users", "PUT /Users/{id}", "PATCH /Users/{id}")


class Violation(Exception):
    """A request that the vendor rejects, and that Conclave should therefore never send."""


def require(condition: object, rule: str) -> None:
    if not condition:
        raise Violation(rule)


def parse_filter(request: Request, *attributes: str) -> tuple[str, str]:
    """The attribute and value of a filter, which must be one `eq` on one of `attributes`. Both are empty without one."""
    if "filter" not in request.query:
        return "", ""
    match = re.fullmatch(r'(\S+) eq "((?:[^"\\]|\\.)*)"', request.query["filter"])
    if not match or match[1] not in attributes:
        raise Violation(f"a filter is one `eq` on {' or '.join(attributes)}")
    return match[1], match[2]


def find_slots(request: Request, attribute: str) -> Iterator[tuple[dict[str, Any], str]]:
    """Where a POST, PUT or PATCH sets a top-level attribute: each object, and the key in it."""
    if request.method in ("POST", "PUT") and attribute in request.body:
        yield request.body, attribute
    for operation in request.operations:
        if operation.get("path") == attribute and "value" in operation:
            yield operation, "value"
        elif "path" not in operation and attribute in operation["value"]:
            yield operation["value"], attribute


def list_values(request: Request, attribute: str) -> list[Any]:
    return [holder[key] for holder, key in find_slots(request, attribute)]


def list_resources(response: Response) -> list[dict[str, Any]]:
    if not response.is_success or not isinstance(response.body, dict):
        return []
    return response.body.get("Resources", []) if "totalResults" in response.body else [response.body]


def list_response(resources: list[dict[str, Any]], **fields: object) -> Response:
    schemas = ["urn:ietf:params:scim:api:messages:2.0:ListResponse"]
    return Response(200, {"schemas": schemas, "itemsPerPage": len(resources), "Resources": resources, **fields})


def split_removal(operation: dict[str, Any]) -> list[dict[str, Any]]:
    """Translates the removal of a list of members: scim2-server knows only the form with a filter."""
    return [{"op": "remove", "path": f'members[value eq "{member["value"]}"]'} for member in operation["value"]]


@dataclass
class RateLimit:
    """A token bucket."""

    per_second: float
    burst: int
    used: float = 0
    at: float = field(default_factory=time.monotonic)

    def check(self) -> Response | None:
        now = time.monotonic()
        self.used = max(0, self.used - (now - self.at) * self.per_second)
        self.at = now

        excess = self.used + 1 - self.burst
        if excess <= 0:
            self.used += 1
            return None
        retry_after = str(math.ceil(excess / self.per_second))
        return replace(scim_error(429, "Rate limit exceeded"), headers={"retry-after": retry_after})


class Vendor:
    """Has no rules but those of the server behind it."""

    profile = "generic"

    def handle(self, request: Request, forward: Send) -> Response:
        return forward(request)


class Aws(Vendor):
    """The pages are those of the IAM Identity Center SCIM Implementation Developer Guide."""

    profile = "aws"
    # ListUsers, CreateGroup and PatchGroup.
    MAX_USERS = MAX_MEMBERS = 100

    def handle(self, request: Request, forward: Send) -> Response:
        # Supported API operations.
        require(request.route != "PUT /Groups/{id}", "a group cannot be replaced")

        if request.route in USER_WRITES:
            self.check_user(request)
        elif request.route == "GET /Users":
            return self.list_users(request, forward)
        elif request.route == "GET /Groups":
            # ListGroups. It also has a filter by ID and member, which this model lacks.
            parse_filter(request, "displayName", "externalId")
        elif request.route == "POST /Groups":
            require(len(request.body.get("members", [])) <= self.MAX_MEMBERS, "at most 100 members")
        elif request.route == "PATCH /Groups/{id}":
            return self.patch_group(request, forward)

        response = forward(request)
        if request.route.startswith("GET /Groups"):
            # GetGroup and ListGroups.
            for group in list_resources(response):
                group["members"] = []
        return response

    def check_user(self, request: Request) -> None:
        # PutUser and PatchUser.
        for attribute in ("emails", "phoneNumbers", "addresses"):
            require(all(len(values) <= 1 for values in list_values(request, attribute)), f"one value in {attribute}")
        for attribute in ("userName", "active"):
            require(len(list_values(request, attribute)) <= 1, f"one operation on {attribute}")
        if request.method == "PATCH":
            return

        # PutUser.
        user = request.body
        names = user.get("name", {})
        require(user.get("userName") and user.get("displayName"), "userName and displayName are required")
        require(names.get("givenName") and names.get("familyName"), "both names are required")
        require(all(email.get("primary") for email in user.get("emails", [])), "the email address must be primary")
        require("groups" not in user, "a user cannot set groups")

    def list_users(self, request: Request, forward: Send) -> Response:
        # ListUsers.
        unsupported = request.query.keys() & {"startIndex", "attributes", "excludedAttributes"}
        require(not unsupported, f"{sorted(unsupported)} are not supported")
        count = int(request.query.get("count", self.MAX_USERS))
        require(1 <= count <= self.MAX_USERS, "count is 1 to 100")
        attribute, value = parse_filter(request, "userName", "externalId", "groups.value")

        query = {"count": "1000"}
        if attribute in ("userName", "externalId"):
            query["filter"] = request.query["filter"]
        response = forward(replace(request, query=query))
        if not response.is_success:
            return response

        users = list_resources(response)
        if attribute == "groups.value":
            groups = list_resources(forward(replace(request, path=f"/Groups/{value}", query={})))
            members = {member["value"] for group in groups for member in group.get("members", [])}
            users = [user for user in users if user["id"] in members]

        # Only a request with `cursor`, which is empty at first, learns how to get the next page.
        if "cursor" not in request.query:
            return list_response(users[:count], totalResults=len(users[:count]), startIndex=1)
        start = int(request.query["cursor"].removeprefix("at:") or 0)
        following = {"nextCursor": f"at:{start + count}"} if start + count < len(users) else {}
        return list_response(users[start : start + count], **following)

    def patch_group(self, request: Request, forward: Send) -> Response:
        # PatchGroup. Assumed: a removal lists its members in `value`, and has no filter.
        operations, changes = [], 0
        for operation in request.operations:
            attributes = {operation["path"]} if "path" in operation else set(operation["value"]) - {"id"}
            require(attributes <= {"displayName", "externalId", "members"}, f"{attributes} cannot be changed")
            if "members" in attributes:
                require(operation["op"] != "replace", "members cannot be replaced")
                require(operation.get("value"), "members cannot all be removed")
                changes += len(operation["value"])

            if operation["op"] == "remove" and "members" in attributes:
                operations += split_removal(operation)
            else:
                operations.append(operation)
        require(changes <= self.MAX_MEMBERS, "at most 100 membership changes")

        response = forward(replace(patch(request.path, *operations), headers=request.headers))
        return Response(204) if response.is_success else response


class Slack(Vendor):
    """Slack's own reference of attributes was not available. "Entra" is Microsoft's tutorial for provisioning Slack."""

    profile = "slack"

    def __init__(self) -> None:
        # docs.slack.dev/reference/scim-api/rate-limits: 180 a minute each, in bursts of 20.
        updates = RateLimit(3, 20)
        self.limits = {"POST /Users": RateLimit(3, 20), "PUT /Users/{id}": updates, "PATCH /Users/{id}": updates}

    def handle(self, request: Request, forward: Send) -> Response:
        if (limit := self.limits.get(request.route)) and (rejection := limit.check()):
            return rejection

        if request.route in USER_WRITES:
            self.check_user(request)
        elif request.route == "GET /Users":
            # Entra: users are matched by these two only.
            attribute, value = parse_filter(request, "userName", "email")
            if attribute == "email":
                request.query["filter"] = f'emails.value eq "{value}"'
        return forward(request)

    def check_user(self, request: Request) -> None:
        # The page "SCIM API client" of Slack's Python SDK.
        require(request.method == "PATCH" or request.body.get("emails"), "an email address is required")
        # Entra.
        require(not any("@" in name for name in list_values(request, "displayName")), "no @ in displayName")
        for holder, key in find_slots(request, "userName"):
            # Entra, and Okta's article on the error `long_username`.
            require(len(holder[key]) <= 21, "userName has at most 21 characters")
            # Slack's Python SDK says that it is converted. Assumed: how.
            holder[key] = re.sub(r"[^a-z0-9._-]", "_", holder[key].lower())


class GitHub(Vendor):
    """What enterprises and organizations share.

    "Guide" is "Provisioning users and groups with SCIM using the REST API". Other names are operations of the REST API.
    """

    profile = "github"

    def __init__(self) -> None:
        # Guide, on rate limits.
        self.creations = RateLimit(1000 / 3600, 1000)

    def handle(self, request: Request, forward: Send) -> Response:
        # Guide, on valid requests.
        require(request.headers.get("user-agent"), "User-Agent is required")
        if request.route == "PATCH /Users/{id}":
            # Update an attribute for a SCIM user, and for a SCIM enterprise user.
            require(not any("[" in one.get("path", "") for one in request.operations), "no filters in paths")
        if request.route == "POST /Users" and (rejection := self.creations.check()):
            return rejection
        return forward(request)


class GitHubEnterprise(GitHub):
    def handle(self, request: Request, forward: Send) -> Response:
        if request.route in ("POST /Groups", "PUT /Groups/{id}"):
            # Provision a SCIM enterprise group: the schema `group`.
            require(request.body.get("externalId"), "a group requires externalId")

        response = super().handle(request, forward)
        # Update an attribute for a SCIM enterprise user: a suspended user's login is obfuscated. Assumed: SCIM shows that.
        for user in list_resources(response):
            if user.get("active") is False:
                user["userName"] = hashlib.sha256(user["userName"].encode()).hexdigest()[:30]
        return response


class GitHubOrganization(GitHub):
    def handle(self, request: Request, forward: Send) -> Response:
        # Assumed: only enterprises have groups.
        if request.path.startswith("/Groups"):
            return scim_error(404, "Not Found")

        response = super().handle(request, forward)
        # Update an attribute for a SCIM user: deactivating deletes the SCIM ID.
        if response.is_success and False in list_values(request, "active"):
            forward(Request("DELETE", request.path, headers=request.headers))
        return response


class Atlassian(Vendor):
    """Atlassian's own reference of operations was not available. "Users" and "Groups" are the SCIM pages of the library
    go-atlassian, which describe these operations. "Introduction" is Atlassian's "About the user provisioning REST API".
    """

    profile = "atlassian"

    def handle(self, request: Request, forward: Send) -> Response:
        if request.route in USER_WRITES:
            # Introduction, on limitations.
            emails = [email["value"] for values in list_values(request, "emails") for email in values]
            if not all(email.endswith(f"@{DOMAIN}") for email in emails):
                return scim_error(400, "The email address is not on a verified domain")

        if request.path.startswith("/Users"):
            return self.handle_user(request, forward)
        if request.path.startswith("/Groups"):
            return self.handle_group(request, forward)
        return forward(request)

    def handle_user(self, request: Request, forward: Send) -> Response:
        if request.route == "GET /Users":
            # Users. Assumed: a search leaves out deactivated users.
            parse_filter(request, "userName", "externalId")
            condition = " and ".join(filter(None, [request.query.get("filter"), "active eq true"]))
            return forward(replace(request, query=request.query | {"filter": condition}))

        if request.route == "POST /Users":
            # Assumed: creating a deactivated user activates it.
            query = {"filter": f'userName eq "{request.body["userName"]}" and active eq false'}
            for user in list_resources(forward(Request("GET", "/Users", None, query, request.headers))):
                return replace(forward(replace(request, method="PUT", path=f"/Users/{user['id']}")), status=201)
            return forward(request)

        # Users: after a deactivation by DELETE, which the introduction equates with `active: false`.
        current = forward(Request("GET", request.path, headers=request.headers))
        if current.is_success and not current.body["active"]:
            return scim_error(404, "Resource not found")
        return forward(request)

    def handle_group(self, request: Request, forward: Send) -> Response:
        # Groups.
        parse_filter(request, "displayName")
        for name in list_values(request, "displayName"):
            query = {"filter": f'displayName eq "{name}"'}
            named = list_resources(forward(Request("GET", "/Groups", None, query, request.headers)))
            if request.method == "POST" and named:
                return scim_error(409, "A group with this name exists")
            is_same = any(request.path == f"/Groups/{group['id']}" for group in named)
            require(request.method == "POST" or is_same, "a group cannot be renamed")
        return forward(request)
