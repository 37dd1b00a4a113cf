"""Forward auth with a session's cookie, against a permission check."""

from typing import Any
from urllib.parse import urlsplit

import checks
import seed
from load import Ask, ratio, rounds, wrk
from openid import Provider, send
from table import Table

from cluster import ADMIN, CHEAP, Cluster, expect

HOST = "wiki.example.com"


def forwarded(uri: str) -> dict[str, str]:
    """What a proxy sends about a request."""
    return {"x-forwarded-method": "GET", "x-forwarded-proto": "https", "x-forwarded-host": HOST, "x-forwarded-uri": uri}


def target(url: str) -> str:
    parts = urlsplit(url)
    return f"{parts.path}?{parts.query}"


def signed_in(url: str, account: seed.Account, **headers: str) -> Ask:
    """The check of a request by `dev`, whom a group admits to the application. All requests have the `headers`."""
    group = expect(201, url, "POST", f"{account.base}/groups", account.root, {"name": "Staff"})["id"]
    expect(200, url, "PUT", f"{account.base}/groups/{group}/members/users/dev", account.root)
    client = {"id": "wiki", "name": "Wiki", "proxy": {"origins": [f"https://{HOST}"]}, "access": {"groups": [group]}}
    expect(201, url, "POST", f"{account.base}/clients", account.root, client)
    provider, path = Provider(url, account, f"/oidc/{account.id}", headers=headers), f"/forward-auth/{account.id}/wiki"
    provider.sign_in()
    start, _ = send(url, "GET", path, None, accept="text/html", **forwarded("/"), **headers)
    callback, _ = send(url, "GET", target(start["location"]), None, cookie=provider.cookie, **headers)
    nonce = start["set-cookie"].partition(";")[0]
    back, _ = send(url, "GET", path, None, cookie=nonce, **forwarded(target(callback["location"])), **headers)
    session = back["set-cookie"].partition(";")[0]
    return Ask("GET", path, lambda body: body == b"", {"cookie": f"{nonce}; {session}", **forwarded("/page"), **headers})


def forward_auth(bench: Any) -> None:
    table = Table("forward_auth", f"forward auth with {checks.CONNECTIONS} connections to the leader of three nodes")
    with Cluster(bench, bench.port, **ADMIN, **CHEAP) as cluster:
        url = cluster.leader().url
        account = seed.account(url)
        check, proxy = checks.asking(account, "linearizable"), signed_in(url, account)
        seen = rounds({
            "check": lambda: wrk(url, check, checks.CONNECTIONS, pids=cluster.pids),
            "forward auth": lambda: wrk(url, proxy, checks.CONNECTIONS, pids=cluster.pids),
        })
    table.add("check", seen["check"])
    table.add("forward auth", seen["forward auth"], ratio(seen["forward auth"], seen["check"]), at_least=0.8)
    table.finish()
