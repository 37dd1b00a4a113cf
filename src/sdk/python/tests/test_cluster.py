"""The SDK and the sample application, against three real nodes."""

import itertools
import os
import re
import ssl
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import apps
import httpx
import pytest
from cluster import PASSWORD, PATIENCE, eventually
from fakes import API, Blocking

from conclave_iam import (
    ApiError,
    AsyncClient,
    Client,
    ForbiddenError,
    InvalidTokenError,
    ResponseInfo,
    UnavailableError,
    Verifier,
)

TESTS = Path(__file__).parent
SAMPLE = TESTS.parent / "sample"


@pytest.fixture
def root(cluster):
    return cluster.new_account(f"{uuid.uuid4().hex}@example.com")


@pytest.fixture
def admin(cluster, root):
    with Client(cluster.urls, root["account"], token=root["access_token"], timeout=PATIENCE) as client:
        yield client


def mara_signs_in(admin):
    admin.create_role({"name": "trader", "permissions": ["read", "order:read"]})
    admin.create_user({"name": "mara", "password": PASSWORD, "roles": ["trader"]})
    return admin.sign_in({"login": "mara", "password": PASSWORD})["access_token"]


def machine(admin, name, *permissions, **client):
    """Creates a role, a service account and a client. Returns the API key, and the client's credentials."""
    admin.create_role({"name": name, "permissions": list(permissions)})
    key = admin.create_service_account({"name": name, "roles": [name]})["api_key"]
    created = admin.create_client({"name": name, "service_account": name, **client})
    return key, {"client_id": created["id"], "client_secret": created["client_secret"]}


def oidc_token(cluster, admin, **form):
    response = cluster.http.post(f"/oidc/{admin.account}/token", data={"grant_type": "client_credentials", **form})
    return response.raise_for_status().json()["access_token"]


def test_administration(cluster, root, new_client):
    client, info = new_client(cluster.urls, root["account"], session=root, timeout=PATIENCE), ResponseInfo()
    for name in ("a", "b", "c", "c"):
        client.create_role({"name": name}, idempotency_key=name, info=info)
    assert [role["name"] for role in client.iter_roles(limit=2)] == ["a", "b", "c"]
    client.update_role("c", {"add_permissions": ["x"]}, if_match=info.etag)
    with pytest.raises(ApiError, match="412 precondition_failed"):
        client.delete_role("c", if_match=info.etag)
    assert client.get_role("c", consistency=f"as-of={info.revision}")["permissions"] == []
    assert client.delete_role("c") is None
    assert len(list(client.iter_audit(action="role.create", after=0, limit=2))) == 3

    user = client.create_user({"email": "a/b+c@example.com", "first_name": "Zoë", "passwordless": True})
    assert client.get_user("by-name/a/b+c@example.com") == user
    assert "Zoë".encode() in client.export_account(format="csv")
    for upload in (b"email\nnew@example.com\n", [("file", ("users.csv", b"email\nnew@example.com\n"))]):
        started = client.start_import(upload, format="csv", dry_run=True)
        assert started["total"] == 1
        eventually(lambda started=started: client.get_import(started["id"])["state"] != "running")
    report = client.request("GET", f"imports/{started['id']}/report", query={"format": "csv"})
    assert report.headers["content-type"].startswith("text/csv")


def test_a_configuration_is_planned_applied_and_exported(admin):
    config = admin.export_config() | {"roles": {"editor": {"permissions": ["articles:*"]}}}
    plan, request = admin.plan_config({"config": config}), {"config": config}
    assert [(one["action"], one["name"]) for one in plan["changes"]] == [("create", "editor")]
    first, retry = (admin.apply_config(request | {"digest": plan["digest"]}, idempotency_key="k") for _ in range(2))
    assert first == retry
    assert admin.export_config()["roles"] == config["roles"]
    with pytest.raises(ApiError, match="invalid_config") as raised:
        admin.plan_config({"config": config | {"rolls": {}}})
    assert "rolls" in str(raised.value.body["errors"])


def test_end_dates_provisioning_and_offboarding(cluster, admin):
    end = "2099-03-31T23:59:59.000Z"
    user = admin.create_user({"name": "ida", "passwordless": True, "expires_at": "31 March 2099"})
    assert user["expires_at"] == end
    admin.create_group({"name": "Agency"})
    admin.add_group_member("Agency", {"member": "users/ida", "expires_at": end})
    assert admin.list_group_members("Agency")["items"][0]["expires_at"] == end

    # New settings are paused, so nothing is sent.
    admin.create_client({"id": "wiki", "name": "Wiki"})
    settings = {"url": f"{cluster.urls[0]}/scim", "token": "s3cret", "groups": ["Agency"]}
    assert admin.set_provisioning("wiki", settings)["state"] == "paused"
    assert [group["name"] for group in admin.iter_provisioned_groups("wiki")] == ["Agency"]
    admin.delete_provisioning("wiki")

    admin.disable_user("ida")
    assert admin.get_offboarding("ida")["complete"]
    assert list(admin.iter_offboardings()) == []


def test_machines_sign_in_again_also_within_a_stream_and_by_a_slug(cluster, admin, new_client):
    slug = f"slug-{admin.account}"
    cluster.command("account", "set", admin.account, "--slug", slug)
    key, secret = machine(admin, "sync", "iam:audit:read", api_access={"service": True})
    for name, credentials in (("by-key", {"api_key": key + "\n"}), ("by-secret", secret)):
        client = new_client(cluster.urls, slug, timeout=PATIENCE, **credentials)
        events = client.follow_events(action="role.create")
        assert next(events).name == "heartbeat"
        admin.end_service_account_sessions("sync")
        admin.create_role({"name": name})
        assert next(event.record for event in events if event.record)["target"] == f"role/{name}"
        assert client.get_service_account("me")["name"] == "sync"
    token = oidc_token(cluster, admin, scope="conclave", **secret)
    with Client(cluster.urls, slug) as anonymous:
        assert Verifier(anonymous, audience="urn:conclave:api").verify(token)["sub"] == secret["client_id"]


def test_lost_responses_cost_neither_the_session_nor_a_second_write(cluster, root):
    seen, stored = set(), []

    class LosesEachFirstResponse(httpx.HTTPTransport):
        def handle_request(self, request):
            response, key = super().handle_request(request), request.headers["idempotency-key"]
            if key in seen:
                return response
            seen.add(key)
            response.close()
            raise httpx.ReadError("lost")

    settings = {"session": root | {"expires_in": 0}, "on_refresh": stored.append, "transport": LosesEachFirstResponse()}
    with Client(cluster.urls, root["account"], timeout=PATIENCE, **settings) as client, ThreadPoolExecutor(8) as pool:
        assert "".join(pool.map(lambda name: client.create_role({"name": name})["name"], "abcdefgh")) == "abcdefgh"
    assert len(stored) == 1


@pytest.mark.parametrize("status_lists", [False, True])
def test_helpers_with_tokens_of_v1(cluster, admin, status_lists):
    admin.update_settings({"status_lists": status_lists})
    token = mara_signs_in(admin)
    send = apps.sender("django", Verifier(Client(cluster.urls, admin.account), audience="conclave"))
    assert [send(route, token).status_code for route in ("roles", "service", "permission")] == [200, 401, 200]
    admin.unassign_user_role("mara", "trader")
    admin.create_binding({"principal": "users/mara", "role": "trader", "on": "order/7"})
    assert [send("permission", token, order).status_code for order in ("7", "8", "9" * 300)] == [200, 403, 403]
    with pytest.raises(InvalidTokenError):
        Verifier(Client(cluster.urls, "default"), audience="conclave").verify(token)
    admin.disable_user("mara")
    eventually(lambda: "revoked" in send("user", token).text)


@pytest.mark.parametrize("framework", ["fastapi", "flask", "django"])
def test_one_request_checks_token_permission_and_conditions(admin, framework):
    token, verifier = mara_signs_in(admin), Verifier(admin, audience="conclave")
    tests = [{"path": "resource.id", "op": "ne", "value": "8"}, {"path": "context.bulk", "op": "absent"}]
    admin.set_condition("not-8", {"permissions": ["order:read"], "any": [tests], "state": "enforced"})
    send = apps.sender(framework, verifier)
    assert [send("access", token, order).status_code for order in ("7", "8", "9" * 300)] == [200, 403, 403]
    with pytest.raises(ForbiddenError) as raised:
        verifier.authorize(token, "read", ("order", "7"), context={"bulk": True})
    assert raised.value.reason == "condition_failed"

    admin.end_user_sessions("mara")
    assert [send("access", one).status_code for one in (token, "", "a.b.c")] == [401, 401, 401]


def test_fastapi_checks_the_id_that_its_route_gets(admin):
    from fastapi import Depends, FastAPI
    from fastapi.testclient import TestClient

    from conclave_iam.fastapi import init_app, require_access

    app, token = FastAPI(), mara_signs_in(admin)
    init_app(app, Verifier(admin, audience="conclave"))
    tests = [{"path": "resource.id", "op": "ne", "value": "8"}]
    admin.set_condition("not-8", {"permissions": ["order:read"], "any": [tests], "state": "enforced"})

    @app.get("/{order}", dependencies=[Depends(require_access("read", ("order", "order")))])
    def read(order: int):
        return order

    client = TestClient(app, headers={"authorization": f"Bearer {token}"})
    assert [client.get(f"/{order}").status_code for order in ("7", "8", "08", "8.0", "x")] == [200, 403, 403, 403, 422]


def test_a_verifier_follows_an_emergency_key_rotation(admin):
    admin.update_settings({"status_lists": True})
    verifier, old = Verifier(admin, audience="conclave", require_status=True), mara_signs_in(admin)
    assert verifier.verify(old)["username"] == "mara"
    admin.rotate_signing_key({"immediately": True})
    assert verifier.verify(admin.sign_in({"login": "mara", "password": PASSWORD})["access_token"])
    with pytest.raises(InvalidTokenError):
        verifier.verify(old)


def test_helpers_with_tokens_of_keystone(cluster, admin):
    native, (key, _) = mara_signs_in(admin), machine(admin, "bot", "order:read")
    user, service = (
        cluster.http.post(f"/api/v1/auth/{path}", json=body, headers={"x-account-id": admin.account}).json()[
            "access_token"
        ]
        for path, body in [
            ("token", {"grant_type": "password", "username": "mara", "password": PASSWORD}),
            ("service-token", {"grant_type": "client_credentials", "client_id": "bot", "client_secret": key}),
        ]
    )
    send = apps.sender("fastapi", Verifier(admin, audience="keystone-auth", issuer="keystone-auth"))
    routes = ("roles", "any-scope", "scopes", "service", "permission")
    assert [send(route, user).status_code for route in routes] == [200, 200, 403, 401, 200]
    assert [send(route, service).status_code for route in routes] == [401, 403, 403, 200, 200]
    assert send("user", native).status_code == 401
    admin.end_user_sessions("mara")
    assert "revoked" in send("user", user).text


@pytest.mark.parametrize("status_lists", [False, True])
def test_helpers_with_the_oidc_token_of_a_user(cluster, admin, status_lists):
    admin.update_settings({"status_lists": status_lists})
    mara_signs_in(admin)
    _, secret = machine(admin, "api", "iam:checks:read", resources=[API], api_access={"service": True})
    web = {"client_id": "web", "redirect_uri": "https://web.test/callback", "resource": API}
    created = admin.create_client(
        {"id": "web", "name": "Web", "redirect_uris": [web["redirect_uri"]], "pkce": "optional"}
    )
    query = {"response_type": "code", "scope": "openid roles", "nonce": "n", **web}
    page = cluster.http.get(f"/oidc/{admin.account}/authorize", params=query, follow_redirects=True)
    form = {"r": re.search('name="r" value="([^"]+)"', page.text)[1], "login": "mara", "password": PASSWORD}
    code = httpx.URL(cluster.http.post(f"/oidc/{admin.account}/sign-in", data=form).headers["location"]).params["code"]
    token = oidc_token(
        cluster, admin, grant_type="authorization_code", code=code, client_secret=created["client_secret"], **web
    )

    send = apps.sender("flask", Verifier(Client(cluster.urls, admin.account, **secret), audience=API))
    assert [send(route, token).status_code for route in ("roles", "service", "permission")] == [200, 401, 200]
    admin.unassign_user_role("mara", "trader")
    assert send("permission", token).status_code == 403
    admin.end_user_sessions("mara")
    eventually(lambda: "revoked" in send("user", token).text)


def test_a_machine_stays_a_machine_after_a_token_exchange(cluster, admin):
    admin.update_settings({"status_lists": True})
    front = "https://front.example.com"
    admin.create_client({"name": "API", "resources": [API]})
    _, job = machine(admin, "job", "order:read")
    _, gateway = machine(admin, "gateway", resources=[front], exchange_to=[API])
    exchange = {
        "grant_type": "urn:ietf:params:oauth:grant-type:token-exchange",
        "subject_token_type": "urn:ietf:params:oauth:token-type:access_token",
        "subject_token": oidc_token(cluster, admin, resource=front, **job),
    }
    token = oidc_token(cluster, admin, resource=API, **exchange, **gateway)
    send = apps.sender("flask", Verifier(admin, audience=API))
    assert [send(route, token).status_code for route in ("user", "service", "permission")] == [401, 200, 200]
    admin.disable_service_account("job")
    eventually(lambda: "revoked" in send("service", token).text)


def test_tls_with_a_private_certificate_authority(cluster, new_client, monkeypatch):
    with cluster.tls_node() as (url, authority):
        with pytest.raises(UnavailableError, match="CERTIFICATE_VERIFY_FAILED") as raised:
            new_client(url, timeout=3).create_account({"email": "tls@example.com", "password": PASSWORD})
        assert not raised.value.outcome_unknown

        settings = {"ssl_context": ssl.create_default_context(cafile=authority), "timeout": PATIENCE}
        anonymous, login = new_client(url, **settings), {"email": "tls@example.com", "password": PASSWORD}
        anonymous.create_account(login)
        client = new_client(url, session=anonymous.sign_in_as_root(login), **settings)
        client.update_settings({"status_lists": True})
        assert next(client.follow_events()).name == "heartbeat"

        monkeypatch.setenv("SSL_CERT_FILE", str(authority))
        root = anonymous.sign_in_as_root(login)
        with Client(url, root["account"]) as trusting:
            assert Verifier(trusting, audience="conclave", require_status=True).verify(root["access_token"])


def test_forked_workers_of_gunicorn_see_a_revocation(cluster, admin):
    admin.update_settings({"status_lists": True})
    token = mara_signs_in(admin)
    environment = {"CONCLAVE_URL": ",".join(cluster.urls), "CONCLAVE_ACCOUNT": admin.account, "CONCLAVE_TOKEN": token}
    command = "gunicorn --preload --no-control-socket --workers 2 --bind 127.0.0.1:{port} apps:preloaded()"
    with cluster.application(command, TESTS, environment) as app, ThreadPoolExecutor(4) as pool:
        app.headers["authorization"] = f"Bearer {token}"
        assert {one.status_code for one in pool.map(app.post, ["/permission/1"] * 20)} == {200}
        admin.end_user_sessions("mara")
        eventually(lambda: {one.status_code for one in pool.map(app.post, ["/user/1"] * 20)} == {401})


def test_nobody_notices_that_the_leader_dies(cluster, root, admin):
    leader = cluster.leader()
    urls = cluster.urls[leader:] + cluster.urls[:leader]
    environment = {"CONCLAVE_URL": ",".join(urls), "CONCLAVE_ACCOUNT": admin.account}
    as_root = os.environ | environment | {"CONCLAVE_TOKEN": root["access_token"]}
    printed = subprocess.check_output([sys.executable, SAMPLE / "register.py"], env=as_root, text=True)
    secrets = dict(line.split("=") for line in printed.split())
    token = oidc_token(cluster, admin, client_id="shop", client_secret=secrets["SHOP_SECRET"])
    environment["CONCLAVE_API_KEY"] = secrets["ORDERS_API_KEY"]

    settings = {"account": admin.account, "token": root["access_token"], "timeout": PATIENCE}
    clients = [Client(urls, **settings), Blocking(AsyncClient(urls, **settings))]
    streams = [client.follow_events(action="role.create") for client in clients]
    assert [next(stream).name for stream in streams] == ["heartbeat"] * 2
    names = [f"role-{number:02}" for number in range(40)]

    with cluster.application("uvicorn --port {port} orders:app", SAMPLE, environment) as app:
        app.headers["authorization"] = f"Bearer {token}"
        assert app.post("/orders/1001/refund").status_code == 403
        admin.update_role("order-reader", {"add_permissions": ["orders:refund"]})

        def work(name):
            clients[0].create_role({"name": name})
            return app.get("/orders").status_code, app.post("/orders/1001/refund").status_code

        with ThreadPoolExecutor(4) as pool:
            results = pool.map(work, names)
            first = next(results)
            with cluster.without(leader):
                assert app.post("/orders/1001/refund").json() == {"order": "1001", "refunded_by": "shop"}
                assert {first, *results} == {(200, 200)}
                clients[1].create_role({"name": "last"})
                clients[1].disable_service_account("shop")
                eventually(lambda: "revoked" in app.get("/orders").text)
                for stream in streams:
                    created = (event.record["target"].removeprefix("role/") for event in stream if event.record)
                    assert sorted(itertools.takewhile(lambda name: name != "last", created)) == names
    for client in clients:
        client.close()
