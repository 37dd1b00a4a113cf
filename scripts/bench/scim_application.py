"""A SCIM server in memory that does as little as it can, and notes when each new user and each deactivation arrives.

Run with its port, and the requests that it accepts in each second (`inf` for all).
"""

import asyncio
import json
import random
import re
import sys
import time
from collections import Counter
from typing import Any
from urllib.parse import parse_qs

NAME_OF = {"Users": "userName", "Groups": "displayName"}


class Application:
    def __init__(self, per_second: float) -> None:
        # The ID of a resource is its position.
        self.resources: dict[str, list[dict[str, Any]]] = {kind: [] for kind in NAME_OF}
        self.named: dict[str, dict[str, dict[str, Any]]] = {kind: {} for kind in NAME_OF}
        self.members: dict[str, set[str]] = {}
        # By `externalId`. On Linux, all processes have the same monotonic clock.
        self.deactivated_at: dict[str, float] = {}
        self.created_at: dict[str, float] = {}
        self.per_second = per_second
        # For each second, including those that were rejected.
        self.requests: Counter[int] = Counter()

    def handle(self, method: str, target: str, body: Any) -> tuple[int, Any]:
        path, _, query = target.partition("?")
        kind, _, resource_id = path[1:].partition("/")
        if kind == "progress":
            return 200, self.describe_progress()
        if kind == "deactivations":
            return 200, self.deactivated_at
        if kind == "creations":
            return 200, self.created_at

        second = int(time.monotonic())
        self.requests[second] += 1
        if self.requests[second] > self.per_second:
            return 429, {}

        if kind not in NAME_OF:
            return 404, {}
        if not resource_id:
            return self.create(kind, body) if method == "POST" else self.search(kind, query)

        resource = self.resources[kind][int(resource_id)]
        if method == "GET":
            members = [{"value": member} for member in self.members.get(resource_id, ())]
            return 200, (resource | {"members": members} if kind == "Groups" else resource)
        for operation in body["Operations"]:
            self.apply(resource, operation)
        return 204, None

    def describe_progress(self) -> dict[str, Any]:
        users = self.resources["Users"]
        return {
            "users": len(users),
            "any_user": random.choice(users)["externalId"] if users else None,
            "members": sum(map(len, self.members.values())),
            "requests": self.requests.total(),
            "rejected": sum(max(0, count - self.per_second) for count in self.requests.values()),
        }

    def create(self, kind: str, resource: dict[str, Any]) -> tuple[int, Any]:
        if self.named[kind].setdefault(resource[NAME_OF[kind]], resource) is not resource:
            return 409, {}
        resource["id"] = str(len(self.resources[kind]))
        self.resources[kind].append(resource)
        if kind == "Users":
            self.created_at[resource["externalId"]] = time.monotonic()
        return 201, resource

    def search(self, kind: str, query: str) -> tuple[int, Any]:
        name = parse_qs(query).get("filter", [""])[0].partition(" eq ")[2].strip('"')
        found = [self.named[kind][name]] if name in self.named[kind] else []
        return 200, {"totalResults": len(found), "Resources": found}

    def apply(self, resource: dict[str, Any], operation: dict[str, Any]) -> None:
        path, value = operation["path"], operation.get("value")
        if path == "members":
            self.members.setdefault(resource["id"], set()).update(member["value"] for member in operation["value"])
        elif path.startswith("members["):
            self.members.get(resource["id"], set()).discard(path.split('"')[1])
        else:
            resource[path] = value
        if path == "active" and value is False:
            self.deactivated_at.setdefault(resource["externalId"], time.monotonic())

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
                method, target, _ = head.split(" ", 2)
                length = re.search(r"\ncontent-length: *(\d+)", head, re.IGNORECASE)
                body = await reader.readexactly(int(length[1])) if length else b""

                status, result = self.handle(method, target, json.loads(body) if body else None)
                text = "" if result is None else json.dumps(result)
                headers = f"content-type: application/scim+json\r\ncontent-length: {len(text)}"
                if status == 429:
                    headers += "\r\nretry-after: 1"
                writer.write(f"HTTP/1.1 {status} \r\n{headers}\r\n\r\n{text}".encode())
        except (asyncio.IncompleteReadError, ConnectionError):
            return
        finally:
            writer.close()


async def main() -> None:
    server = await asyncio.start_server(Application(float(sys.argv[2])).serve, "127.0.0.1", int(sys.argv[1]))
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
