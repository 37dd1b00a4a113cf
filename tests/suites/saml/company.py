"""The administrator's side: users, a group, and SAML applications."""

import urllib.request
from typing import Any

from browser import PASSWORD
from clients.cluster import Cluster

# Its name needs escaping in XML.
GROUP = "R&D Zürich"


class Company:
    """`grace` is in the group that may use the applications, `tim` is not."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.path = cluster, f"/v1/accounts/{cluster.account}"
        self.grace = cluster.user("grace", PASSWORD, email="grace@example.com")["id"]
        cluster.user("tim", PASSWORD)
        self.group = self.api("POST", "/groups", {"name": GROUP})["id"]
        self.api("PUT", f"/groups/{self.group}/members/users/grace")

    def api(self, method: str, path: str, body: object = None) -> Any:
        return self.cluster.ask(method, self.path + path, body)

    def add_application(self, client: str, **saml: object) -> str:
        """Returns the entity ID of its identity provider."""
        self.cluster.client(id=client, name=client, saml=saml, access={"groups": [self.group]})
        return f"{self.cluster.base}/saml/{self.cluster.account}/idp/{client}"

    def configure(self, client: str, **saml: object) -> None:
        self.api("PATCH", f"/clients/{client}", {"saml": saml})

    def download(self, url: str) -> str:
        with urllib.request.urlopen(url, context=self.cluster.context(), timeout=30) as response:
            return response.read().decode()
