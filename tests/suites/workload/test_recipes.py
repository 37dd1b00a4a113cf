"""Runs the commands and jobs of docs/connect/workload-identity.md. run.sh starts the cluster."""

import json
import os
import re
import secrets
import shlex
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.request
from contextlib import ExitStack
from pathlib import Path

import api_server
import yaml
from api_server import PATIENCE_S, WORK, kubectl
from issuer import GITHUB_JOB, GITLAB_JOB, GitHub, GitLab

BIN, URLS = os.environ["BIN"], os.environ["URLS"].split()
PAGE = (Path(__file__).parents[3] / "docs/connect/workload-identity.md").read_text()
PASSWORD = "correct horse on a quiet meadow"


def find_blocks(heading, language):
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(rf"^```{language}\n(.*?)^```", section, re.MULTILINE | re.DOTALL)


def post(path, body):
    request = urllib.request.Request(URLS[0] + path, json.dumps(body).encode(), {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as response:
        return json.load(response)


def wait_for(what, is_done):
    deadline = time.monotonic() + PATIENCE_S
    while not is_done():
        assert time.monotonic() < deadline, f"still not: {what}"
        time.sleep(0.2)


class Recipe(unittest.TestCase):
    """A new account, and a repository with its configuration."""

    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(dir=WORK))
        (self.directory / "iam").mkdir()
        (self.directory / "conclave").symlink_to(BIN)

        root = {"email": f"root-{secrets.token_hex(6)}@example.com", "password": PASSWORD}
        self.account = post("/v1/accounts", root)["account"]["id"]
        self.admin_token = post("/v1/sign-in", root)["access_token"]
        self.administer(find_blocks("Create the application", "sh")[0])

    def run_script(self, script, environment):
        base = {
            "PATH": f"{self.directory}:{os.environ['PATH']}",
            "HOME": str(self.directory),
            "TMPDIR": str(self.directory),
            "CONCLAVE_ACCOUNT": self.account,
        }
        command = ["bash", "-eo", "pipefail", "-c", script]
        return subprocess.run(
            command, cwd=self.directory, env=base | environment, text=True, capture_output=True, timeout=PATIENCE_S, check=False
        )

    def administer(self, script):
        environment = {"CONCLAVE_URL": URLS[0], "CONCLAVE_TOKEN": self.admin_token, "KUBECONFIG": str(api_server.KUBECONFIG)}
        done = self.run_script(script, environment)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stderr}")
        return done.stdout

    def create_application(self, command):
        created = json.loads(self.administer(f"{command.strip()} --json"))
        self.assertIsNone(created.get("client_secret"))
        self.client, self.audience = created["id"], created["issuer"]

    def read_job(self, heading):
        """The recipe's YAML, with this account's issuer."""
        return find_blocks(heading, "yaml")[0].replace("https://id.example.com", self.audience)

    def start_issuer(self, issuer):
        threading.Thread(target=issuer.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(issuer.server_close)
        self.addCleanup(issuer.shutdown)
        return issuer

    def commit_role(self, name):
        (self.directory / "iam/roles.yaml").write_text(f"version: 1\nroles:\n  {name}: {{permissions: ['reports:read']}}\n")

    def list_managed_roles(self):
        return [role["name"] for role in json.loads(self.administer("conclave role list --json")) if "managed" in role["name"]]

    def assert_applies(self, run_job):
        """Each run goes to another node, with a new token, and prunes the role of the last one."""
        for number, url in enumerate(URLS):
            self.commit_role(f"managed-{number}")
            done = run_job(url)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(self.list_managed_roles(), [f"managed-{number}"])

    def assert_rejected(self, run_job):
        before = self.list_managed_roles()
        self.commit_role("managed-by-stranger")
        done = run_job(URLS[1])
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertNotIn("eyJ", done.stdout + done.stderr)
        self.assertEqual(self.list_managed_roles(), before)

    def find_failed_rule(self, token):
        path = f"clients/{self.client}/federated-credentials/test"
        (self.directory / "test.json").write_text(json.dumps({"token": token}))
        return json.loads(self.administer(f"conclave api POST {path} --data @test.json"))["results"][0]["failed_rule"]

    def assert_not_logged(self, tokens):
        logs = "".join(log.read_text() for log in (WORK / "dev").glob("node-*.log"))
        self.assertTrue(logs and tokens)
        self.assertFalse(any(part in logs for token in tokens for part in token.split(".")[1:]))


class GitHubActions(Recipe):
    def test_the_workflow_applies_only_from_the_trusted_repository_and_branch(self):
        github = self.start_issuer(GitHub())
        self.create_application(f"{find_blocks('GitHub Actions', 'sh')[0].strip()} --issuer {github.url}")
        workflow = self.read_job("GitHub Actions")
        subprocess.run(["actionlint", "-"], input=workflow, text=True, check=True)

        step = yaml.safe_load(workflow.replace("${{ runner.temp }}", str(self.directory)))["jobs"]["apply"]["steps"][-1]
        runner = {"ACTIONS_ID_TOKEN_REQUEST_URL": github.request_url, "ACTIONS_ID_TOKEN_REQUEST_TOKEN": github.request_token}

        def run_job(url):
            return self.run_script(step["run"], step["env"] | runner | {"CONCLAVE_URL": url})

        self.assert_applies(run_job)
        for claims in [{"repository_id": "999999"}, {"ref": "refs/pull/7/merge"}, {"event_name": "pull_request_target"}]:
            github.job = GITHUB_JOB | claims
            self.assert_rejected(run_job)
            self.assertEqual(self.find_failed_rule(github.issued[-1]), "claim")

        github.job = GITHUB_JOB | {"sub": "repo:fernway/iam:ref:refs/heads/main"}
        self.assert_applies(run_job)
        self.administer(find_blocks("Revoke access", "sh")[0])
        self.assert_rejected(run_job)
        self.assert_not_logged(github.issued)


class GitLabCi(Recipe):
    def test_the_job_applies_only_from_the_trusted_project_and_branch(self):
        gitlab = self.start_issuer(GitLab())
        self.create_application(f"{find_blocks('GitLab CI', 'sh')[0].strip()} --issuer {gitlab.url}")
        job = yaml.safe_load(self.read_job("GitLab CI"))["apply"]

        def run_job(url):
            tokens = {name: gitlab.issue(request["aud"]) for name, request in job["id_tokens"].items()}
            return self.run_script("\n".join(job["script"]), job["variables"] | tokens | {"CONCLAVE_URL": url})

        self.assert_applies(run_job)
        tag_named_main = {"ref_type": "tag", "ref_path": "refs/tags/main"}
        merge_request = {"pipeline_source": "merge_request_event"}
        for claims in [{"project_id": "21"}, merge_request, tag_named_main]:
            gitlab.job = GITLAB_JOB | claims
            self.assert_rejected(run_job)
            self.assertEqual(self.find_failed_rule(gitlab.issued[-1]), "claim")
        self.assert_not_logged(gitlab.issued)


class Kubernetes(Recipe):
    @classmethod
    def setUpClass(cls):
        api_server.start(cls.enterClassContext(ExitStack()))

    def test_the_job_applies_with_inline_keys_and_by_discovery(self):
        prepare, start_job = find_blocks("Kubernetes", "console")
        self.administer(prepare)
        self.create_application(find_blocks("Kubernetes", "sh")[0])

        (self.directory / "job.yaml").write_text(self.read_job("Kubernetes"))
        (self.directory / "ca.crt").write_bytes(api_server.CERTIFICATE.read_bytes())
        self.commit_role("managed")
        self.administer(start_job)
        self.create_pod()

        self.assertEqual(self.fetch_keys_anonymously(), 403)
        self.assert_applies(self.run_pod)
        self.check_other_tokens()
        self.check_discovery()
        self.assert_not_logged(self.issued)

    def create_pod(self):
        """As the job controller would."""
        self.pod = json.loads(kubectl("get jobs --namespace iam --output json"))["items"][0]["spec"]["template"]["spec"]
        manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "job", "namespace": "iam"}, "spec": self.pod}
        kubectl("create -f -", json.dumps(manifest))
        self.issued = []

    def request_token(self, arguments):
        self.issued.append(kubectl(f"create token --namespace iam {arguments}").strip())
        return self.issued[-1]

    def request_pod_token(self, flags):
        return self.request_token(f"{self.pod['serviceAccountName']} --bound-object-kind Pod --bound-object-name job {flags}")

    def run_pod(self, url, token=None):
        """As the kubelet would, with the test's directory as the container's root."""
        projection = self.pod["volumes"][0]["projected"]["sources"][0]["serviceAccountToken"]
        flags = f"--audience {projection['audience']} --duration {projection['expirationSeconds']}s"
        container = self.pod["containers"][0]

        mount = self.directory / container["volumeMounts"][0]["mountPath"].lstrip("/")
        mount.mkdir(exist_ok=True)
        (mount / "next").write_text(token or self.request_pod_token(flags))
        (mount / "next").replace(mount / projection["path"])
        (self.directory / "trust").mkdir(exist_ok=True)
        (self.directory / "trust/ca.crt").write_bytes(api_server.CERTIFICATE.read_bytes())

        environment = {variable["name"]: variable["value"].lstrip("/") for variable in container["env"]}
        arguments = [argument.lstrip("/") for argument in container["args"]]
        return self.run_script(shlex.join(["conclave", *arguments]), environment | {"CONCLAVE_URL": url})

    def fetch_keys_anonymously(self):
        trust = ssl.create_default_context(cafile=api_server.CERTIFICATE)
        try:
            with urllib.request.urlopen(f"{api_server.URL}/openid/v1/jwks", timeout=PATIENCE_S, context=trust) as response:
                return response.status
        except urllib.error.HTTPError as error:
            with error:
                return error.code

    def check_other_tokens(self):
        kubectl("create serviceaccount other --namespace iam")
        # What a pod has by default. The API server extends it to a year.
        default_token = self.request_pod_token("--duration 3607s")
        for rule, token in [
            ("audience", default_token),
            ("expiry", self.request_pod_token(f"--audience {self.audience} --duration 48h")),
            ("claim", self.request_token(f"other --audience {self.audience}")),
        ]:
            self.assert_rejected(lambda url, token=token: self.run_pod(url, token))
            self.assertEqual(self.find_failed_rule(token), rule)

    def check_discovery(self):
        credentials = "conclave app federated-credentials"
        claims = "--claim /kubernetes.io/namespace=iam --claim /kubernetes.io/serviceaccount/name=apply"
        self.administer(f"{credentials} delete {self.client} Kubernetes --yes")
        self.administer(f"{credentials} add {self.client} --issuer {api_server.URL} {claims}")
        token = self.request_pod_token(f"--audience {self.audience}")
        self.assertEqual(self.find_failed_rule(token), "keys")

        kubectl(
            "create clusterrolebinding issuer-discovery --clusterrole system:service-account-issuer-discovery"
            " --group system:unauthenticated"
        )
        wait_for("keys by discovery", lambda: self.find_failed_rule(token) is None)
        self.assert_applies(self.run_pod)
