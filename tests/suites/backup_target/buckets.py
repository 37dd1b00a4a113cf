"""Starts each S3 server on first use, and accesses its bucket as the owner."""

import functools
import hashlib
import hmac
import json
import re
import time
from urllib.parse import urlencode

from programs import PORT, WORK, is_listening, start
from wire import Request, Response, send, wait_for

BUCKET = "backups"
REGION = "eu-west-1"
ACCESS_KEY_ID = "conclave"
SECRET = "secret-of-the-bucket"
KMS_KEY = "backups"
DOMAIN = "s3.test"


class Bucket:
    def __init__(self, port: int) -> None:
        self.host = f"127.0.0.1:{port}"

        wait_for("the S3 server", lambda: is_listening(port))
        wait_for("the bucket", lambda: self.send("PUT", "").status in (200, 409))
        # SeaweedFS allocates its volumes during the first upload.
        wait_for("the first upload", lambda: self.send("PUT", "warm-up", bytes(4096)).status, 200)

    def send(self, method: str, name: str, body: bytes = b"", **query: str) -> Response:
        path = f"/{BUCKET}/{name}".rstrip("/")
        query = dict(sorted(query.items()))
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        scope = f"{now[:8]}/{REGION}/s3/aws4_request"
        digest = hashlib.sha256(body).hexdigest()
        headers = {"host": self.host, "x-amz-content-sha256": digest, "x-amz-date": now}

        signed = ";".join(headers)
        canonical = "\n".join([method, path, urlencode(query), *map(":".join, headers.items()), "", signed, digest])
        text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest()])
        signature = f"AWS4{SECRET}".encode()
        for part in (*scope.split("/"), text):
            signature = hmac.digest(signature, part.encode(), "sha256")

        credential = f"Credential={ACCESS_KEY_ID}/{scope}, SignedHeaders={signed}, Signature={signature.hex()}"
        headers["authorization"] = f"AWS4-HMAC-SHA256 {credential}"
        return send(f"http://{self.host}", Request(method, path, body, query, headers))

    def call(self, method: str, name: str, body: bytes = b"", **query: str) -> bytes:
        response = self.send(method, name, body, **query)
        assert response.is_success, f"{method} {name}: {response}"
        return response.body

    def list_names(self, prefix: str) -> list[str]:
        listing = self.call("GET", "", prefix=f"{prefix}/").decode()
        assert "<IsTruncated>true" not in listing, "more than one page of objects"
        return sorted(re.findall("<Key>([^<]*[^</])</Key>", listing))

    def read_all(self, prefix: str) -> dict[str, bytes]:
        responses = {name: self.send("GET", name) for name in self.list_names(prefix)}
        assert all(response.status in (200, 404) for response in responses.values()), responses
        return {name: response.body for name, response in responses.items() if response.is_success}


@functools.cache
def start_minio() -> Bucket:
    port = PORT + 20
    settings = {"ROOT_USER": ACCESS_KEY_ID, "ROOT_PASSWORD": SECRET, "SITE_REGION": REGION}
    settings |= {"DOMAIN": DOMAIN, "KMS_SECRET_KEY": f"{KMS_KEY}:{'A' * 43}="}
    settings |= dict.fromkeys(("UPDATE", "CALLHOME_ENABLE", "BROWSER"), "off")
    variables = {f"MINIO_{name}": value for name, value in settings.items()}

    start(["minio", "server", WORK / "minio", "--address", f"127.0.0.1:{port}"], WORK / "minio.log", variables)
    return Bucket(port)


@functools.cache
def start_seaweedfs() -> Bucket:
    port = PORT + 30
    data = WORK / "weed"
    data.mkdir()
    keys = {"accessKey": ACCESS_KEY_ID, "secretKey": SECRET}
    identity = {"name": "owner", "credentials": [keys], "actions": ["Admin", "Read", "Write", "List"]}
    (data / "s3.json").write_text(json.dumps({"identities": [identity]}))

    flags = [f"-dir={data}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none"]
    flags += ["-s3", f"-s3.config={data}/s3.json", "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=256", "-volume.max=50"]
    flags += [f"-filer.localSocket={data}/filer.sock", f"-s3.localSocket={data}/s3.sock"]
    for offset, service in enumerate(("s3", "master", "volume", "filer")):
        flags += [f"-{service}.port={port + offset}", f"-{service}.port.grpc={port + offset + 4}"]

    start(["weed", "server", *flags], WORK / "weed.log", {})
    return Bucket(port)
