"""Mocks of the OIDC issuers of GitHub Actions and GitLab CI, on loopback.

Paths and claims follow docs.github.com/actions/reference/security/oidc and docs.gitlab.com/ci/secrets/id_token_authentication.
As a program, it serves GitHub's at the URL in its argument.
"""

import base64
import json
import secrets
import subprocess
import sys
import tempfile
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

Claims = dict[str, object]

GITHUB_JOB: Claims = {
    "sub": "repo:fernway@123456/iam@456789:ref:refs/heads/main",
    "repository": "fernway/iam",
    "repository_id": "456789",
    "repository_owner": "fernway",
    "repository_owner_id": "123456",
    "ref": "refs/heads/main",
    "ref_type": "branch",
    "event_name": "push",
}
GITLAB_JOB: Claims = {
    "sub": "project_path:fernway/iam:ref_type:branch:ref:main",
    "namespace_id": "72",
    "namespace_path": "fernway",
    "project_id": "20",
    "project_path": "fernway/iam",
    "ref": "main",
    "ref_type": "branch",
    "ref_path": "refs/heads/main",
    "ref_protected": "true",
    "pipeline_source": "push",
    "runner_id": 1,
}


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def openssl(*arguments: str, stdin: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *arguments], input=stdin, capture_output=True, check=True).stdout


class Issuer(ThreadingHTTPServer):
    def __init__(self, keys_path: str, job: Claims, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.keys_path = keys_path
        # The claims of the job that runs now.
        self.job = job
        self.issued: list[str] = []
        self.key = openssl("genrsa", "2048")
        self.key_id = str(uuid.uuid4())

    def list_keys(self) -> Claims:
        modulus = openssl("rsa", "-noout", "-modulus", stdin=self.key).decode().removeprefix("Modulus=")
        key = {"kty": "RSA", "alg": "RS256", "use": "sig", "kid": self.key_id, "n": encode(bytes.fromhex(modulus)), "e": "AQAB"}
        return {"keys": [key]}

    def issue(self, audience: str) -> str:
        now = int(time.time())
        header = {"typ": "JWT", "alg": "RS256", "kid": self.key_id}
        claims = {"iss": self.url, "aud": audience, "iat": now, "nbf": now - 5, "exp": now + 300, "jti": str(uuid.uuid4())}
        signed = ".".join(encode(json.dumps(part).encode()) for part in (header, claims | self.job))

        with tempfile.NamedTemporaryFile(buffering=0) as key_file:
            key_file.write(self.key)
            signature = openssl("dgst", "-sha256", "-sign", key_file.name, stdin=signed.encode())

        self.issued.append(f"{signed}.{encode(signature)}")
        return self.issued[-1]

    def respond(self, path: str, query: dict[str, str], authorization: str) -> Claims | None:
        if path == "/.well-known/openid-configuration":
            return {
                "issuer": self.url,
                "jwks_uri": self.url + self.keys_path,
                "response_types_supported": ["id_token"],
                "id_token_signing_alg_values_supported": ["RS256"],
            }
        return self.list_keys() if path == self.keys_path else None


class GitLab(Issuer):
    def __init__(self) -> None:
        super().__init__("/oauth/discovery/keys", GITLAB_JOB)


class GitHub(Issuer):
    """Also has the endpoint at which a job requests its token."""

    def __init__(self, port: int = 0) -> None:
        super().__init__("/.well-known/jwks", GITHUB_JOB, port)
        self.request_url = f"{self.url}/idtoken?api-version=2.0"
        self.request_token = secrets.token_hex()

    def respond(self, path: str, query: dict[str, str], authorization: str) -> Claims | None:
        if path == "/idtoken" and authorization.lower() == f"bearer {self.request_token}":
            return {"value": self.issue(query.get("audience", "https://github.com/fernway"))}
        return super().respond(path, query, authorization)


class Handler(BaseHTTPRequestHandler):
    server: Issuer

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        document = self.server.respond(url.path, dict(parse_qsl(url.query)), self.headers.get("authorization", ""))
        content = json.dumps(document).encode()

        self.send_response_only(200 if document else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


if __name__ == "__main__":
    github = GitHub(urlsplit(sys.argv[1]).port or 0)
    print(github.request_url, github.request_token, flush=True)
    github.serve_forever()
