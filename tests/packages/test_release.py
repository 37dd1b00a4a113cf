"""Releases of the chart on a real kube-apiserver, with real nodes. `run.sh DIR helm` runs it, as root."""

import json
import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from chart import CHART, EXAMPLE, PROJECT, SOURCE, CommandError, get, helm, kubectl
from kubelet import Kubelet
from runtimes import Docker, Namespaces

API = "/v1/accounts/main"
ORGANIZATION = 'Müller & "Söhne": $(POD_NAME) #1'
PASSWORD = "nine copper kettles sing"


def setUpModule():
    kubectl("create", "namespace", "identity")
    kubectl("label", "namespace", "identity", "pod-security.kubernetes.io/warn=restricted")


def dry_run(*arguments, stdin=""):
    """Unknown fields and violations of the Pod Security Standard `restricted` are errors."""
    kubectl("create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", *arguments, stdin=stdin)


class DryRun(unittest.TestCase):
    def test_plain_manifests(self):
        dry_run("--kustomize", PROJECT / "scripts/deploy/kubernetes")

    def test_example(self):
        helm("install", "conclave", CHART, "--dry-run=server", values=EXAMPLE)
        dry_run("--filename=-", stdin=helm("template", "conclave", CHART, values=EXAMPLE))

    def test_other_values_and_the_longest_name(self):
        term = {"matchExpressions": [{"key": "disk", "operator": "Exists"}]}
        values = EXAMPLE | {
            "image": {"repository": "registry.example.com:5000/conclave", "digest": "sha256:" + "0" * 64},
            "imagePullSecrets": [{"name": "registry"}],
            "url": "https://id.example.com:8443",
            "storage": {"size": "1Ti", "className": "fast"},
            "service": {"type": "LoadBalancer", "port": 80, "externalTrafficPolicy": "Local", "annotations": {"a": "true"}},
            "ingress": {"enabled": True, "annotations": {"b": "1"}, "paths": {"/api": None}},
            "backup": {"target": "s3://fernway/conclave", "webIdentity": {"enabled": True, "roleArn": "arn:role"}},
            "restore": {"name": "2026-03-02", "to": 48211, "keepApiKeys": True},
            "zoneLabel": "topology.kubernetes.io/zone",
            "pods": [{"leaderPriority": 100}],
            "topologySpreadConstraints": [],
            "nodeSelector": {"pool": "identity"},
            "tolerations": [{"operator": "Exists"}],
            "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}},
            "priorityClassName": "high",
            "podLabels": {"team": "1", "app.kubernetes.io/name": "other"},
            "extraEnv": [{"name": "CONCLAVE_JWT_SECRET", "valueFrom": {"secretKeyRef": {"name": "jwt", "key": "secret"}}}],
            "extraVolumes": [{"name": "more", "emptyDir": {}}],
            "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
        }
        dry_run("--filename=-", stdin=helm("template", "x" * 53, CHART, values=values))


class Release(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        runtime = Docker(os.environ["IMAGE"]) if os.environ["IMAGE"] else Namespaces(os.environ["BIN"])
        self.addCleanup(runtime.close)
        runtime.create_secrets(self.directory / "keys")
        kubectl("create", "secret", "generic", "conclave", f"--from-file={self.directory}/keys")
        admin = ["--from-literal=username=maya", "--from-file=password=/dev/stdin"]
        kubectl("create", "secret", "generic", "conclave-admin", *admin, stdin=PASSWORD + "\n")
        kubectl("create", "configmap", "ca-bundle", "--from-file=/etc/ssl/certs/ca-certificates.crt")
        self.values = EXAMPLE | {
            "image": {"repository": runtime.repository},
            "bootstrap": EXAMPLE["bootstrap"] | {"organization": ORGANIZATION},
            "settings": EXAMPLE["settings"] | {"max_import_bytes": 100_000_000, "rate_limit_login": False, "registration": True},
            "pods": [{"zone": "zone-a"}, {"zone": "zone-b", "leaderPriority": 100}, {"zone": "zone-c"}],
        }
        self.pods = Kubelet("sso-conclave", self.directory, runtime)
        self.addCleanup(self.pods.close)

    def upgrade(self, chart=CHART, **changes):
        helm("upgrade", "--install", "sso", chart, values=self.values | changes)
        self.values |= changes

    def wait_for_voters(self, count):
        self.pods.wait(lambda: f"{count} voters, can lose {count // 2}" in self.pods.conclave(0, "members"))

    def assert_signed_in(self, token):
        for ordinal in self.pods.containers:
            self.pods.wait(lambda ordinal=ordinal: self.pods.request(ordinal, f"{API}/users/me", token=token)[0] == 200)

    def test_life_cycle(self):
        token = self.install()
        for step in (self.upgrade_without_the_administrators_secret, self.scale_up, self.scale_down, self.reinstall):
            step()
            self.assert_signed_in(token)
        self.restore()

    def install(self):
        self.upgrade()
        self.pods.start(0, 1, 2)
        self.wait_for_voters(3)
        self.pods.wait(lambda: re.search(r"leader .*sso-conclave-1\..* zone-b", self.pods.conclave(0, "members")))
        status, session = self.pods.request(1, f"{API}/sign-in", {"login": "maya", "password": PASSWORD})
        self.assertEqual(status, 200, session)
        token = session["access_token"]
        self.assertEqual(self.pods.request(2, f"{API}/openid", token=token)[1]["brand"]["name"], ORGANIZATION)
        self.assertEqual(self.pods.request(0, "/.well-known/openid-configuration")[1]["issuer"], EXAMPLE["url"])
        self.assertEqual(self.pods.request(0, "/v1/accounts", {"email": "eve@example.com", "password": PASSWORD})[0], 403)
        return token

    def upgrade_without_the_administrators_secret(self):
        # The API server rejects a new version of the chart if that changes an immutable field.
        helm("package", SOURCE, "--version=99.0.0+1", "--app-version=99.0.0", "--destination", self.directory)
        self.upgrade(self.directory / "conclave-99.0.0+1.tgz", podLabels={"team": "identity"})
        self.assertIn(":99.0.0", json.dumps(get("statefulset/sso-conclave")))
        self.upgrade(bootstrap={"enabled": False})
        kubectl("delete", "secret", "conclave-admin")
        for ordinal in (2, 1, 0):
            self.pods.start(ordinal)

    def scale_up(self):
        self.upgrade(replicas=5)
        self.pods.start(3, 4)
        self.wait_for_voters(5)

    def scale_down(self):
        with self.assertRaisesRegex(CommandError, "conclave node remove"):
            self.upgrade(replicas=3)
        for line in self.pods.conclave(0, "members").splitlines():
            if "sso-conclave-3." in line or "sso-conclave-4." in line:
                self.pods.wait(lambda line=line: self.pods.conclave(0, "remove", line.split()[0]))
        self.upgrade(replicas=3, confirmScaleDownTo=3)
        self.pods.stop(3, 4)
        self.wait_for_voters(3)

    def reinstall(self):
        helm("uninstall", "sso")
        self.pods.stop(0, 1, 2)
        self.upgrade()
        # In another order, so that the pods swap IP addresses.
        self.pods.start(2, 0, 1)

    def restore(self):
        self.upgrade(
            backup={"target": "/backups"},
            extraVolumes=[{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}],
            extraVolumeMounts=[{"name": "backups", "mountPath": "/backups"}],
        )
        self.pods.start(0, 1, 2)
        self.pods.wait(lambda: "to_revision" in self.pods.conclave(1, "backup", "list", "--json"))

        helm("uninstall", "sso")
        self.pods.stop(0, 1, 2)
        # These pods share no volume, so the first one gets what the preferred leader has stored.
        shutil.rmtree(self.directory / "sso-conclave-0/backups")
        (self.directory / "sso-conclave-1/backups").rename(self.directory / "sso-conclave-0/backups")
        self.delete_volumes(0, 1, 2)
        self.upgrade(restore={"name": "drill", "keepApiKeys": True})
        self.pods.start(2, 1, 0)
        self.wait_for_voters(3)
        status, session = self.pods.request(2, f"{API}/sign-in", {"login": "maya", "password": PASSWORD})
        self.assertEqual(status, 200, session)

        # A second restore would end this session.
        self.pods.stop(0)
        self.delete_volumes(0)
        self.pods.start(0)
        self.assert_signed_in(session["access_token"])

    def delete_volumes(self, *ordinals):
        for ordinal in ordinals:
            shutil.rmtree(self.directory / f"sso-conclave-{ordinal}/var/lib/conclave")
