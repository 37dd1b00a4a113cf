"""A clock, and nodes that are functions."""

import asyncio
import inspect
import threading
import time
import zlib

import httpx
import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from jwt.algorithms import ECAlgorithm
from jwt.utils import base64url_encode

from conclave_iam import Client, Verifier

NODES = ["https://a.test", "https://b.test", "https://c.test"]
API = "https://api.example.com"
LIST = "/oidc/default/status-lists/" + "0f" * 16


def problem(status, code, headers=None, **fields):
    return httpx.Response(status, json={"code": code, "detail": "A reason.", **fields}, headers=headers)


def settle():
    """Waits for the background refreshes of all verifiers."""
    for thread in threading.enumerate():
        if thread.name == "conclave-refresh" and thread.is_alive():
            thread.join()


class Clock:
    def __init__(self):
        self.start, self.elapsed = int(time.time()), 0.0

    def monotonic(self):
        self.elapsed += 1e-6
        return self.elapsed

    def time(self):
        return self.start + self.elapsed

    def sleep(self, seconds):
        self.elapsed += seconds

    async def sleep_async(self, seconds):
        self.sleep(seconds)


class Script(httpx.MockTransport):
    """Gives its outcomes in turn, and then repeats the last. An outcome is a body, a response or an exception."""

    def __init__(self, *outcomes):
        super().__init__(self.respond)
        self.outcomes, self.requests = list(outcomes), []

    def respond(self, request):
        self.requests.append(request)
        outcome = self.outcomes.pop(0) if len(self.outcomes) > 1 else self.outcomes[0]
        if isinstance(outcome, Exception):
            raise outcome
        if isinstance(outcome, dict):
            return httpx.Response(200, json=outcome)
        return httpx.Response(outcome.status_code, headers=outcome.headers, content=outcome.content)

    def hosts(self):
        return "".join(request.url.host[0] for request in self.requests)

    def headers(self, name):
        return [request.headers.get(name) for request in self.requests]


class Blocking:
    """An `AsyncClient` with the interface of a `Client`."""

    def __init__(self, client):
        self.client, self.loop = client, asyncio.new_event_loop()

    def __getattr__(self, name):
        def call(*args, **kwargs):
            result = getattr(self.client, name)(*args, **kwargs)
            return self.iterate(result) if inspect.isasyncgen(result) else self.loop.run_until_complete(result)

        return call

    def iterate(self, items):
        async def step():
            return await anext(items, None)

        while item := self.loop.run_until_complete(step()):
            yield item

    def close(self):
        self.aclose()
        self.loop.run_until_complete(self.loop.shutdown_asyncgens())
        self.loop.close()


class Issuer:
    """Signs OIDC tokens, and serves their keys and their status list. `intercept` may respond in its place."""

    URL = "https://id.test"

    def __init__(self, clock):
        self.clock, self.revoked, self.requests = clock, set(), []
        self.intercept = lambda request: None
        self.rotate("first")

    def rotate(self, key_id):
        self.key_id, self.key = key_id, ec.generate_private_key(ec.SECP256R1())

    def verifier(self, **options):
        client = Client(NODES, "default", token="own", transport=httpx.MockTransport(self.respond))
        return Verifier(client, audience=API, **options)

    def token(self, index=0, header=None, **claims):
        status = {"status_list": {"uri": self.URL + LIST, "idx": index}}
        times = {"auth_time": self.clock.start, "exp": self.clock.time() + 900}
        usual = {"aud": API, "sub": "mara", "azp": "shop", "status": status, **times}
        return self.sign({"typ": "at+jwt"} | (header or {}), usual | claims)

    def status_list(self, typ="statuslist+jwt", size=512, bits=1, **claims):
        packed = zlib.compress(sum(1 << index for index in self.revoked).to_bytes(size, "little"))
        content = {"bits": bits, "lst": base64url_encode(packed).decode()}
        usual = {"sub": self.URL + LIST, "exp": self.clock.time() + 60, "status_list": content}
        return httpx.Response(200, text=self.sign({"typ": typ}, usual | claims))

    def sign(self, header, claims):
        claims = {"iss": self.URL, "iat": self.clock.start} | claims
        present = {name: value for name, value in claims.items() if value is not None}
        return jwt.encode(present, self.key, "ES256", {"kid": self.key_id} | header)

    def count(self, path):
        settle()
        return sum(request.url.path.endswith(path) for request in self.requests)

    def respond(self, request):
        self.requests.append(request)
        if response := self.intercept(request):
            return response
        if request.url.path == LIST:
            return self.status_list()
        key = ECAlgorithm.to_jwk(self.key.public_key(), as_dict=True) | {"kid": self.key_id, "alg": "ES256"}
        bodies = {"jwks.json": {"keys": [key]}, ".well-known/openid-configuration": {"issuer": self.URL}}
        return httpx.Response(200, json=bodies[request.url.path.removeprefix("/oidc/default/")])
