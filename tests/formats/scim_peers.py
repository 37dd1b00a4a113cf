"""An application with a SCIM API, in small, that nodes provision."""

import http.server
import json
import re
import threading
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from nodes import HOST
from peers import Server

# The application fails to create the first user, and to deactivate the second.
REJECTED = "rejected"
STUCK = "stuck"

Resource = dict[str, Any]


class ScimApplication:
    def __init__(self) -> None:
        self.resources: dict[str, dict[str, Resource]] = {"Users": {}, "Groups": {}}
        self.is_failing = True
        self.lock = threading.Lock()

    def handle(self, method: str, url: str, body: Resource) -> tuple[int, Any]:
        """The status and body of the response. The URL ends like `/Users?filter=…` or `/Users/ID`."""
        parts = urlsplit(url)
        found = re.search(r"/(Users|Groups)(?:/([^/]+))?$", parts.path)
        if found is None:
            return 404, None

        with self.lock:
            resources = self.resources[found[1]]
            if found[2] is None and method == "GET":
                return search(resources, dict(parse_qsl(parts.query)))
            if found[2] is None:
                return self.create(found[1], body)
            if found[2] not in resources:
                return 404, None
            return self.change(resources[found[2]], method, body)

    def create(self, kind: str, body: Resource) -> tuple[int, Any]:
        if self.is_failing and body.get("userName") == REJECTED:
            return 400, {"detail": "No seats are left"}

        remote_id = f"{kind.lower()}-{len(self.resources[kind])}"
        self.resources[kind][remote_id] = body | {"id": remote_id}
        return 201, body | {"id": remote_id}

    def change(self, resource: Resource, method: str, body: Resource) -> tuple[int, Any]:
        if method != "GET" and self.is_failing and resource.get("userName") == STUCK:
            return 500, {"detail": "The user owns a workspace"}

        if method == "PUT":
            resource |= body
        for operation in body.get("Operations", []):
            apply_operation(resource, operation["op"].lower(), operation["path"], operation.get("value"))
        return 200, json.loads(json.dumps(resource))


class ScimServer(Server):
    """Serves HTTP, and accepts every token. Each base URL below `url` is another application."""

    def __init__(self) -> None:
        applications = dict[str, ScimApplication]()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                request = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "{}")
                application = applications.setdefault(self.path.split("/")[1], ScimApplication())
                status, response = application.handle(self.command, self.path, request)

                body = json.dumps(response).encode()
                self.send_response(status)
                self.send_header("content-type", "application/scim+json")
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_PATCH = do_PUT = do_GET

            def log_message(self, *_: Any) -> None:
                pass

        super().__init__((HOST, 0), Handler)
        self.url = f"http://{HOST}:{self.server_address[1]}"


def search(resources: dict[str, Resource], query: dict[str, str]) -> tuple[int, Any]:
    condition = query.get("filter", "")
    name, _, value = condition.partition(" eq ")
    matches = [each for each in resources.values() if not condition or each.get(name) == json.loads(value)]
    page = matches[int(query.get("startIndex", 1)) - 1 :]
    return 200, {"totalResults": len(matches), "Resources": json.loads(json.dumps(page))}


def apply_operation(resource: Resource, verb: str, path: str, value: Any) -> None:
    if path.startswith("members"):
        members = {each["value"] for each in resource.get("members", [])}
        named = {each["value"] for each in value or []} | set(re.findall(r'"(.*?)"', path))
        remaining = members | named if verb == "add" else members - named
        resource["members"] = [{"value": each} for each in sorted(remaining)]
    elif path.startswith("name."):
        resource.setdefault("name", {})[path.removeprefix("name.")] = value
    else:
        resource[path] = value
