"""The company's account, and the requests of its administrator."""

import copy
import json
import secrets
from typing import Any

import tally
from nodes import Cluster, Node
from outcomes import Unknown, retry
from people import Person
from transport import Response, bearer, send, send_json


class Account:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.token = ""

        self.root = {"email": "root@conclave.example", "password": secrets.token_urlsafe(18)}
        self.id: str = self.write("POST", "/iam/v1/SignUpAsRootUser", self.root)["accountId"]
        self.sign_in_as_root()

    def sign_in_as_root(self) -> None:
        self.token = ""
        self.token = self.write("POST", "/v1/sign-in", self.root)["access_token"]

    def act_as(self, person: Person) -> Account:
        other = copy.copy(self)
        other.token = ""
        other.token = other.write("POST", "sign-in", {"login": person.name, "password": person.password})["access_token"]
        return other

    def write(self, method: str, path: str, body: object = None) -> Any:
        text = None if body is None else json.dumps(body)
        return self.submit(method, path, text).expect(200, 201, 204).json

    def submit(self, method: str, path: str, body: str | None, content_type: str = "application/json") -> Response:
        """Tries node after node with one idempotency key, until the outcome is known."""
        headers = {"content-type": content_type, "idempotency-key": secrets.token_hex(16)}
        if self.token:
            headers |= bearer(self.token)

        def attempt() -> Response:
            try:
                return send(self.cluster.pick_node().http_port, method, self.resolve(path), body, headers)
            except Unknown:
                tally.count("writes retried")
                raise

        response = retry(attempt)
        if response.status < 300:
            tally.count("writes acknowledged")
        return response

    def read(self, path: str) -> Response:
        return retry(lambda: self.read_at(self.cluster.pick_node(), path))

    def read_at(self, node: Node, path: str) -> Response:
        return send_json(node.http_port, "GET", self.resolve(path), None, bearer(self.token))

    def list_at(self, node: Node, path: str) -> list[Any]:
        page = self.read_at(node, path).expect(200).json
        items = page["items"]
        while page.get("next"):
            page = self.read_at(node, f"{path}?cursor={page['next']}").expect(200).json
            items += page["items"]
        return items

    def resolve(self, path: str) -> str:
        return path if path.startswith("/") else f"/v1/accounts/{self.id}/{path}"
