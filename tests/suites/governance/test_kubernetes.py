"""No right outlives a canceled request, except in an ID token that the API server has no way to check."""

import shutil
import unittest
from contextlib import ExitStack
from urllib.parse import urlencode

import api_server
import browser
from firm import Firm, request_access
from servers import WORK
from wire import Request, wait_for

from cluster import Cluster


def list_secrets(tokens):
    """Returns the API server's verdict."""
    try:
        api_server.kubectl(f"--token {tokens['id_token']} get --raw /api/v1/secrets")
    except RuntimeError as error:
        return "forbidden" if "(Forbidden)" in str(error) else str(error)
    return "allowed"


class Kubernetes(unittest.TestCase):
    def setUp(self):
        cluster = self.enterContext(Cluster())
        self.firm = Firm(cluster.nodes)
        self.application, _ = self.enterContext(self.firm.provision())

        for suffix in ("crt", "key"):
            shutil.copy(cluster.folder / f"site.{suffix}", WORK / f"kube.{suffix}")
        issuer = f"--oidc-issuer-url {cluster.base}/oidc/{self.firm.root.id} --oidc-ca-file {cluster.ca} --oidc-client-id app"
        api_server.start(self.enterContext(ExitStack()), f"{issuer} --oidc-groups-claim groups --oidc-groups-prefix conclave:")
        api_server.kubectl("create clusterrolebinding ops --clusterrole cluster-admin --group conclave:Ops")

    def sign_in(self, name):
        return browser.sign_in(self.firm.root, self.firm.client, name, "openid groups offline_access")

    def refresh(self, tokens):
        form = self.firm.client_credentials | {"grant_type": "refresh_token", "refresh_token": tokens["refresh_token"]}
        return self.firm.root.send(Request("POST", f"/oidc/{self.firm.root.id}/token", urlencode(form).encode(), headers=browser.FORM))

    def test_the_role_comes_with_the_approval_and_goes_with_the_cancellation(self):
        firm = self.firm
        # Omar may sign in without the group, so he loses only the role.
        firm.root.call("PATCH", "clients/app", {"access": {"groups": ["Ops"], "users": ["omar"]}})
        requests = {user: request_access(user) for user in (firm.amara, firm.omar)}
        omar = self.sign_in("omar")
        wait_for("the issuer's keys", lambda: list_secrets(omar), "forbidden")

        for request in requests.values():
            firm.lena.call("POST", f"{request}/approve")
        amara = self.refresh(self.sign_in("amara")).body
        omar = self.refresh(omar).body
        self.assertEqual([list_secrets(amara), list_secrets(omar)], ["allowed"] * 2)
        wait_for("the accounts", self.application.list_active, ["amara", "omar"])

        for user, request in requests.items():
            user.call("POST", f"{request}/cancel")
        # Each request goes to the next node.
        self.assertEqual([self.refresh(amara).body.get("error") for _ in range(3)], ["invalid_grant"] * 3)
        self.assertEqual(list_secrets(self.refresh(omar).body), "forbidden")
        wait_for("the deactivation", self.application.list_active, ["omar"])
