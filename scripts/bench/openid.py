"""The OpenID Provider, each endpoint against what the API did before or against a bare route."""

import base64
import functools
import hashlib
import http.client
import json
import os
import re
import statistics
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import parse_qs, urlencode, urlsplit

import bare
import checks
import oauth
import passwords
import seed
import tokens
import writes
from load import Ask, Saw, bearer, median, ratio, rounds, wrk
from processes import Failed, rss_mb, run
from table import Table

from cluster import ADMIN, CHEAP, Cluster, ask, expect

CONNECTIONS = 32
CALLBACK = "https://app.example.com/callback"
VERIFIER = "a-verifier-of-43-characters-is-long-enough-"
CHALLENGE = base64.urlsafe_b64encode(hashlib.sha256(VERIFIER.encode()).digest()).decode().rstrip("=")
FORM = {"content-type": "application/x-www-form-urlencoded"}


def send(
    url: str, method: str, path: str, form: dict[str, str] | None = None, **headers: str
) -> tuple[http.client.HTTPMessage, bytes]:
    """Head and body of the reply to a browser or an application; redirects are not followed."""
    connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=10)
    try:
        connection.request(method, path, urlencode(form) if form else None, {**headers, **(FORM if form else {})})
        reply = connection.getresponse()
        text = reply.read()
        if reply.status >= 400:
            raise Failed(f"{method} {url}{path} answered {reply.status}: {text[:300]!r}")
        return reply.headers, text
    finally:
        connection.close()


@dataclass
class Provider:
    """The provider of one account at one node, and the cookie of a browser in which `dev` is signed in."""

    url: str
    account: seed.Account
    path: str
    cookie: str = ""
    # What a reverse proxy adds to the browser's requests.
    headers: dict[str, str] = field(default_factory=dict)

    def sign_in(self, login: str = "dev") -> None:
        issuer = expect(200, self.url, "GET", f"{self.path}/.well-known/openid-configuration")["issuer"]
        base = issuer.partition("/oidc/")[0]
        form = {"login": login, "password": seed.PASSWORD}
        head, _ = send(self.url, "POST", f"{self.path}/sign-in", form, origin=base, **self.headers)
        self.cookie = head["set-cookie"].partition(";")[0]

    def client(self, **settings: object) -> dict[str, str]:
        """What a new client says who it is with."""
        body = {"name": "Bench", "algorithm": "ES256", "redirect_uris": [CALLBACK], **settings}
        made = expect(201, self.url, "POST", f"{self.account.base}/clients", self.account.root, body)
        return {"client_id": made["id"]} | ({"client_secret": made["client_secret"]} if "client_secret" in made else {})

    def request(self, client: dict[str, str], **more: str) -> str:
        """The address of an authorization request."""
        asked = {"client_id": client["client_id"], "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
        proof = {"code_challenge": CHALLENGE, "code_challenge_method": "S256"}
        return f"{self.path}/authorize?{urlencode({**asked, **proof, **more})}"

    def form(self, client: dict[str, str]) -> str:
        """The address of the sign-in form, for a browser that has no session."""
        head, _ = send(self.url, "GET", self.request(client))
        place = urlsplit(head["location"] or "")
        return f"{place.path}?{place.query}"

    def code(self, client: dict[str, str]) -> str:
        """A code for the browser's session, without a page."""
        head, _ = send(self.url, "GET", self.request(client, prompt="none"), cookie=self.cookie, **self.headers)
        answer = parse_qs(urlsplit(head["location"] or "").query)
        if "code" not in answer:
            raise Failed(f"/authorize sends the browser to {head['location']}")
        return answer["code"][0]

    def tokens(self, client: dict[str, str]) -> Any:
        """Those of a new session of a client."""
        grant = {"grant_type": "authorization_code", "redirect_uri": CALLBACK, "code_verifier": VERIFIER}
        return json.loads(send(self.url, "POST", f"{self.path}/token", {**client, **grant, "code": self.code(client)})[1])

    def granting(self, client: dict[str, str], right: Callable[[Any], bool], **form: str) -> Ask:
        # The braces are for the next line of a file.
        return Ask("POST", f"{self.path}/token", right, FORM, urlencode({**client, **form}, safe="{}"))


def is_es256(told: Any) -> bool:
    return tokens.part(told["access_token"], 0)["alg"] == "ES256"


def rotating(bench: Any, provider: Provider, client: dict[str, str]) -> Ask:
    """Refreshes of a public client: each token is used once, and the reply has the next one."""
    spare, lines = [provider.tokens(client)["refresh_token"]], bench.work / "openid-refresh-tokens"
    lines.write_text("\n".join(provider.tokens(client)["refresh_token"] for _ in range(CONNECTIONS + 4)))

    def right(told: Any) -> bool:
        spare.append(told["refresh_token"])
        return is_es256(told)

    made = provider.granting(client, right, grant_type="refresh_token", refresh_token="{line}")
    made.lines, made.spare, made.take, made.keep = lines, spare, '"refresh_token":"([^"]+)"', "lines"
    return made


def redeeming(bench: Any, provider: Provider, client: dict[str, str], load: Callable[..., Saw]) -> Saw:
    """Codes, each redeemed once. They are drawn before, from the page that sends them on."""
    lines = bench.work / "openid-codes"
    lines.unlink(missing_ok=True)
    path = provider.request(client, prompt="none", response_mode="form_post")
    drawing = Ask("GET", path, None, {"cookie": provider.cookie}, take='name="code" value="([^"]+)"', keep=str(lines))
    wrk(provider.url, drawing, CONNECTIONS, 1, sample=False)
    grant = {"grant_type": "authorization_code", "redirect_uri": CALLBACK, "code_verifier": VERIFIER, "code": "{line}"}
    asked = provider.granting(client, lambda told: "id_token" in told, **grant)
    asked.lines = lines
    return load(asked, sample=False)


def memory(cluster: Cluster, loads: dict[str, Callable[[], Saw]]) -> dict[str, float]:
    """The KB that the leader keeps of each request of these loads."""
    pid = cluster.leader().pid
    grown = dict.fromkeys(loads, 0.0)

    def measured(label: str) -> Saw:
        before = rss_mb(pid)
        saw = loads[label]()
        grown[label] += rss_mb(pid) - before
        return saw

    # The first requests also fill caches, and meanwhile the memory of password hashes is freed.
    rounds(loads, 2)
    seen = rounds({label: functools.partial(measured, label) for label in loads})
    return {label: 1024 * grown[label] / sum(saw.requests for saw in saws) for label, saws in seen.items()}


def last_entry(url: str) -> int:
    """The index of the last entry in the log."""
    found = re.search(rb"^conclave_raft_last (\d+)$", ask(url, "GET", "/metrics")[1], re.MULTILINE)
    if not found:
        raise Failed(f"{url}/metrics does not say how long the log is")
    return int(found[1])


def pages(bench: Any, provider: Provider, client: dict[str, str], load: Callable[[Ask], Saw], table: Table) -> None:
    """What everybody may read, each against a bare route with the same bytes."""
    for label, path, right in (
        ("discovery", f"{provider.path}/.well-known/openid-configuration", lambda told: provider.path in told["issuer"]),
        ("jwks.json", f"{provider.path}/jwks.json", lambda told: len(told["keys"]) >= 2),
        ("sign-in page", provider.form(client), lambda text: b'name="password"' in text),
    ):
        page = Ask("GET", path, right)
        with bare.route(bench, provider.url, page) as route:
            measured = functools.partial(bare.measured, route, page, CONNECTIONS)
            seen = rounds({"bare": measured, "ours": functools.partial(load, page)})
        table.add(f"bare route, {label}", seen["bare"])
        table.add(label, seen["ours"], ratio(seen["ours"], seen["bare"]), at_least=0.7)
    # The last of them is what people wait for.
    table.add("sign-in page: p99 until it is whole", ratio=median(seen["ours"], "p99_ms"), at_most=20, unit="ms")
    text = send(provider.url, "GET", provider.form(client))[1]
    linked = re.findall(r'(?:href|src)="(/oidc/[^"]+)"', text.decode())
    size = len(text) + sum(len(send(provider.url, "GET", file)[1]) for file in linked)
    table.add("sign-in page with style sheet and script", ratio=size / 1000, at_most=30, unit="KB")


def signatures(
    bench: Any, provider: Provider, account: seed.Account, load: Callable[..., Saw], table: Table
) -> None:
    """What tokens take beside their signatures: an access token and an ID token each time."""
    old = provider.client(algorithm="RS256")
    new = provider.client()

    def refreshing(client: dict[str, str], right: Callable[[Any], bool]) -> Callable[[], Saw]:
        token = provider.tokens(client)["refresh_token"]
        return lambda: load(provider.granting(client, right, grant_type="refresh_token", refresh_token=token))

    def signing() -> Saw:
        """In each round, because the speed of the machine changes; on all cores, as the nodes sign."""
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            said = pool.map(run, [bench.example("signatures")] * (os.cpu_count() or 1))
        times.extend(tuple(map(float, line.split())) for line in said)
        return Saw(0)

    times: list[tuple[float, ...]] = []
    seen = rounds({
        "one write": lambda: load(writes.roles(account)),
        "code": lambda: redeeming(bench, provider, new, load),
        "ES256": refreshing(new, is_es256),
        "RS256": refreshing(old, lambda told: tokens.part(told["access_token"], 0)["alg"] == "RS256"),
        "signatures": signing,
    })  # fmt: skip
    es256, rs256 = map(statistics.median, zip(*times))
    cpu = {label: median(saws, "per_1000") for label, saws in seen.items()}
    table.add("a replicated write", seen["one write"])
    took = cpu["code"] / (cpu["one write"] + 2 * es256)
    table.add("/token, code: CPU to a write and two signatures", seen["code"], took, at_most=1.3)
    table.add("refresh, confidential client, RS256", seen["RS256"])
    took = (cpu["RS256"] - cpu["ES256"]) / (2 * (rs256 - es256))
    table.add("RS256 instead of ES256: CPU to that of the signatures", ratio=took, at_most=1.1)


def sessions(bench: Any, cluster: Cluster, provider: Provider, table: Table) -> None:
    """Sign-ins on the page, with passwords hashed as by default; and what sessions take."""
    provider.sign_in()
    page = Ask("POST", f"{provider.path}/sign-in", None, FORM, urlencode({"login": "dev", "password": seed.PASSWORD}))

    def load(ask: Ask, sample: bool = True) -> Saw:
        return wrk(provider.url, ask, passwords.CALLERS, pids=cluster.pids, sample=sample)

    seen = rounds({
        "bare": lambda: passwords.hashes(bench, passwords.CALLERS),
        "ours": lambda: load(page, sample=False),
    })  # fmt: skip
    table.add("bare hash pool", seen["bare"])
    table.add("POST /sign-in", seen["ours"], ratio(seen["ours"], seen["bare"]), at_least=0.95)
    # Sessions of /api/v1 for programs have no refresh token either.
    client = provider.client(grant_types=["authorization_code"])
    old = seed.client(provider.url)
    kept = memory(cluster, {
        "ours": lambda: redeeming(bench, provider, client, load),
        "old": lambda: load(oauth.granting(*old)),
    })  # fmt: skip
    table.add("memory of a session of /api/v1", ratio=kept["old"], unit="KB")
    table.add("memory of a session without a refresh token, to that", ratio=kept["ours"] / kept["old"], at_most=1.5)


def train(bench: Any, url: str, account: seed.Account, seconds: float) -> None:
    """The same requests without figures, for the profile of the release build."""
    provider = Provider(url, account, f"/oidc/{account.id}")
    expect(201, url, "POST", f"{account.base}/service-accounts", account.root, {"name": "job", "roles": ["deployer"]})
    program, secret, public = provider.client(service_account="job"), provider.client(), provider.client(type="public")
    provider.sign_in()
    session = provider.tokens(secret)

    def load(ask: Ask, sample: bool = False) -> Saw:
        return wrk(url, ask, CONNECTIONS, seconds, sample=sample)

    for request in (
        Ask("GET", f"{provider.path}/.well-known/openid-configuration", None),
        Ask("GET", f"{provider.path}/jwks.json", None),
        Ask("GET", provider.form(secret), None),
        Ask("GET", provider.request(secret, prompt="none"), None, {"cookie": provider.cookie}),
        Ask("GET", f"{provider.path}/userinfo", None, bearer(session["access_token"])),
        provider.granting(program, is_es256, grant_type="client_credentials"),
        provider.granting(secret, is_es256, grant_type="refresh_token", refresh_token=session["refresh_token"]),
        provider.granting(provider.client(service_account="job", shared_sessions=True), is_es256, grant_type="client_credentials"),
        rotating(bench, provider, public),
    ):
        load(request)
    redeeming(bench, provider, secret, load)


def oidc(bench: Any) -> None:
    table = Table(
        "oidc",
        f"the OpenID Provider, which signs with ES256 here, with {CONNECTIONS} connections to the leader of three nodes, "
        "with the audit log on; compared with `/v1`, `/api/v1` and a bare route",
    )
    with Cluster(bench, bench.port, **ADMIN, **CHEAP) as cluster:
        url = cluster.leader().url
        account = seed.account(url)
        provider = Provider(url, account, f"/oidc/{account.id}")
        expect(201, url, "POST", f"{account.base}/service-accounts", account.root, {"name": "job", "roles": ["deployer"]})
        program, secret, public = provider.client(service_account="job"), provider.client(), provider.client(type="public")
        provider.sign_in()
        session, old_client = provider.tokens(secret), seed.client(url)
        old_token = expect(200, url, "POST", "/api/v1/auth/service-token", None, json.loads(oauth.granting(*old_client).body))
        entries: dict[str, list[float]] = {}

        def load(ask: Ask, sample: bool = True) -> Saw:
            return wrk(url, ask, CONNECTIONS, pids=cluster.pids, sample=sample)

        def counted(label: str, run: Callable[[], Saw]) -> Saw:
            """The same with the entries that the log has got for a thousand requests."""
            before = last_entry(url)
            saw = run()
            entries.setdefault(label, []).append(1000 * (last_entry(url) - before) / saw.requests)
            return saw

        def authorize() -> Saw:
            """Samples cannot be redirects, so one answer is looked at afterwards: the session must be live still."""
            path = provider.request(secret, prompt="none")
            saw = load(Ask("GET", path, None, {"cookie": provider.cookie}), sample=False)
            provider.code(secret)
            return saw

        credentials = provider.granting(program, is_es256, grant_type="client_credentials")
        refresh = provider.granting(secret, is_es256, grant_type="refresh_token", refresh_token=session["refresh_token"])
        userinfo = Ask("GET", f"{provider.path}/userinfo", lambda told: "sub" in told, bearer(session["access_token"]))
        # As /authorize and /userinfo, these read the newest state.
        check = checks.asking(account, "linearizable")
        known = old_token["access_token"]
        introspect = tokens.asking(known, "linearizable", json.dumps({"token": known}))
        # What is measured, what it is compared with, and the aim.
        pairs = {
            "client credentials": ("service token of /api/v1", 0.9),
            "refresh, public client": ("refresh with rotation of /v1", 0.8),
            "refresh, confidential client": ("refresh with rotation of /v1", None),
            "/authorize, signed in": ("permission check, linearizable", 0.7),
            "/userinfo, known token": ("introspection of a known token, linearizable", 0.8),
        }
        # Checks are audited a moment later, so nothing that counts log entries follows them.
        seen = rounds({
            "service token of /api/v1": lambda: load(oauth.granting(*old_client)),
            "client credentials": lambda: load(credentials),
            "refresh with rotation of /v1": lambda: load(oauth.refreshing(bench, url, account)),
            "refresh, public client": lambda: load(rotating(bench, provider, public)),
            "refresh, confidential client": lambda: counted("refresh, confidential client", lambda: load(refresh)),
            "/authorize, signed in": lambda: counted("/authorize, signed in", authorize),
            "permission check, linearizable": lambda: load(check),
            "introspection of a known token, linearizable": lambda: load(introspect),
            "/userinfo, known token": lambda: load(userinfo),
        })  # fmt: skip
        for label, saws in seen.items():
            base, aim = pairs.get(label, (None, None))
            table.add(label, saws, ratio(saws, seen[base]) if base else None, at_least=aim)
            if label in entries:
                # The log also gets the time now and then.
                table.add(f"{label}: log entries", ratio=max(entries[label]), at_most=1, unit="per 1000")
        pages(bench, provider, secret, load, table)
        signatures(bench, provider, account, load, table)
    with Cluster(bench, bench.port, **ADMIN) as cluster:
        url = cluster.leader().url
        account = seed.account(url)
        sessions(bench, cluster, Provider(url, account, f"/oidc/{account.id}"), table)
    table.finish()
