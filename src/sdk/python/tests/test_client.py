"""Failover, token refresh, paging and events of both clients, against scripted nodes."""

import asyncio
import json
import pickle
import threading
import typing
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest
from fakes import NODES, Script, problem

from conclave_iam import ApiError, AsyncClient, Client, ConclaveError, UnavailableError, types

pytestmark = pytest.mark.usefixtures("clock")
DOWN, LOST = httpx.ConnectError("refused"), httpx.ReadTimeout("")
ROLE = {"name": "editor"}


def tokens(number):
    return {"access_token": f"access-{number}", "refresh_token": f"refresh-{number}", "expires_in": 1000}


def stream(text):
    return httpx.Response(200, text=text, headers={"content-type": "text/event-stream"})


@pytest.mark.parametrize("failure", [DOWN, LOST, problem(503, "no_leader"), httpx.Response(502, text="<html>")])
def test_a_write_fails_over_with_one_key_and_stays_with_the_good_node(new_client, failure):
    nodes = Script(failure, failure, ROLE)
    client = new_client(NODES, transport=nodes)
    assert [client.create_role(ROLE), client.create_role(ROLE)] == [ROLE, ROLE]
    first, second, third, other = nodes.headers("idempotency-key")
    assert first == second == third != other
    assert nodes.hosts() == "abcc"


@pytest.mark.parametrize(
    ("first", "is_unknown"),
    [
        (DOWN, False),
        (LOST, True),
        (problem(503, "busy"), False),
        (problem(503, "outcome_unknown", outcome_unknown=True), True),
        (httpx.Response(504), True),
    ],
)
def test_an_outage_ends_at_the_timeout_and_tells_the_outcome(new_client, clock, first, is_unknown):
    nodes = Script(first, DOWN)
    with pytest.raises(UnavailableError, match="b.test: refused") as raised:
        new_client(NODES, transport=nodes).create_role(ROLE, timeout=4)
    error = pickle.loads(pickle.dumps(raised.value))
    assert (error.outcome_unknown, {error.idempotency_key}) == (is_unknown, set(nodes.headers("idempotency-key")))
    assert 3 <= clock.elapsed < 4.01


def test_the_last_short_attempt_does_not_hide_the_cause(new_client, clock):
    def respond(request):
        if clock.elapsed < 2:
            raise httpx.ConnectError("untrusted certificate")
        clock.sleep(request.extensions["timeout"]["connect"])
        raise httpx.ConnectTimeout("")

    with pytest.raises(UnavailableError, match="untrusted certificate"):
        new_client(NODES[0], transport=httpx.MockTransport(respond)).get_account(timeout=3)


def test_a_read_has_no_unknown_outcome(new_client):
    with pytest.raises(UnavailableError) as raised:
        new_client(NODES, transport=Script(LOST, httpx.Response(504))).get_account()
    assert not raised.value.outcome_unknown


def test_a_failed_refresh_does_not_hide_the_outcome_of_the_write(new_client):
    nodes = Script(LOST, problem(401, "invalid_token"), DOWN)
    with pytest.raises(UnavailableError) as raised:
        new_client(NODES, session=tokens(1), transport=nodes).create_role(ROLE, idempotency_key="mine")
    assert (raised.value.outcome_unknown, raised.value.idempotency_key) == (True, "mine")


def test_an_upload_is_repeated_only_if_it_was_not_sent(new_client):
    nodes = Script(DOWN, LOST, {})
    with pytest.raises(UnavailableError) as raised:
        new_client(NODES, transport=nodes).start_import(b"email\n")
    assert (nodes.hosts(), raised.value.idempotency_key) == ("ab", None)


def test_a_rate_limit_is_waited_for_only_within_the_timeout(new_client, clock):
    nodes = Script(problem(429, "limited", {"retry-after": "3"}), ROLE, problem(429, "limited", {"retry-after": "60"}))
    client = new_client(NODES, transport=nodes)
    client.get_role("editor")
    with pytest.raises(ApiError) as raised:
        client.get_role("editor")
    assert (raised.value.retry_after, round(clock.elapsed)) == (60, 3)


@pytest.mark.parametrize("status", [307, 401, 409, 500])
def test_other_responses_are_final(new_client, status):
    nodes = Script(problem(status, "some_code", {"location": "https://other.test/"}, flow="secret"))
    with pytest.raises(ApiError, match=f"{status} some_code: A reason") as raised:
        new_client(NODES, token="secret", transport=nodes).create_role(ROLE)
    assert (nodes.hosts(), pickle.loads(pickle.dumps(raised.value)).body["flow"]) == ("a", "secret")
    assert "secret" not in repr(raised.value)


def test_names_stay_within_their_segment(new_client):
    nodes = Script({})
    client = new_client(" https://a.test/ ,https://b.test", transport=nodes)
    client.list_user_roles("../a?b#{account}ü", transitive=False)
    assert nodes.requests[0].url.raw_path.endswith(b"/users/..%2Fa%3Fb%23%7Baccount%7D%C3%BC/roles?transitive=false")
    for name in ("", ".", "..", None):
        with pytest.raises(ValueError, match="role must not be"):
            client.unassign_user_role("mara", name)


def test_a_misspelled_argument_is_not_ignored(new_client):
    with pytest.raises(TypeError, match="'usr'"):
        new_client(NODES, transport=Script({})).check(usr="mara", permission="orders:read")


@pytest.mark.parametrize(
    ("urls", "settings", "message"),
    [
        ("", {}, "at least one"),
        ("a.test:8080", {}, "must look like"),
        ("https://me:hunter2@a.test", {}, "without credentials"),
        ("https://me:hunter2/x@a.test", {}, "without credentials"),
        ("http://a.test", {}, "allow_http"),
        (NODES, {"token": "hunter2", "api_key": "hunter2"}, "only one"),
        ("https://a.test/oidc/123/", {}, "issuer"),
        ("https://a.test/v1/accounts/123", {}, "cluster's URL"),
        (NODES, {"token": "cak_hunter2"}, "an API key: pass it as api_key"),
        (NODES, {"token": "crt_hunter2"}, "a refresh token"),
        (NODES, {"client_secret": "hunter2"}, "together"),
        (NODES, {"apikey": "hunter2"}, "'apikey'"),
        (NODES, {"token": "hunter2\nmore"}, "visible ASCII"),
        (NODES, {"token": "hunter2"}, "not JSON"),
    ],
)
def test_wrong_settings_name_the_cause_but_no_secret(urls, settings, message):
    with pytest.raises((ValueError, TypeError, ConclaveError), match=message) as raised:
        Client(urls, transport=Script(httpx.Response(200, text="<html>")), **settings).get_account()
    assert "hunter2" not in repr(raised.value)


@pytest.mark.parametrize("credentials", [{"token": "t"}, {"api_key": "k"}])
@pytest.mark.parametrize("response", [problem(401, "bad_credentials"), problem(404, "not_found")])
def test_errors_name_the_account_only_if_it_is_the_default(new_client, credentials, response):
    for account in (None, "main"):
        with pytest.raises(ApiError) as raised:
            new_client(NODES, account, transport=Script(response), **credentials).get_account()
        text = str(pickle.loads(pickle.dumps(raised.value)))
        assert ("'main'" in text and "CONCLAVE_ACCOUNT" in text) == (account is None)
        assert raised.value.detail == "A reason."


@pytest.mark.parametrize(
    ("response", "message"),
    [
        (httpx.Response(301, headers={"location": "https://b.test/x?state=secret"}), r"leads to https://b.test/x\)"),
        (httpx.Response(404, text="<html>"), "URL is the cluster's"),
        ({}, "no valid access_token"),
        ({"access_token": "t"}, "no valid expires_in"),
        (httpx.Response(200, json=[]), "no valid access_token"),
    ],
)
def test_a_sign_in_at_another_server_names_the_cause(new_client, response, message):
    with pytest.raises(ConclaveError, match=message):
        new_client(NODES, api_key="k", transport=Script(response)).get_account()


def test_a_page_without_items_is_an_error(new_client):
    with pytest.raises(ConclaveError, match="no valid items"):
        list(new_client(NODES, transport=Script({})).iter_roles())


def test_a_session_without_an_access_token_is_refreshed_first(new_client):
    for rest in ({}, {"expires_in": 900}):
        nodes = Script(tokens(2), ROLE)
        new_client(NODES, session={"refresh_token": "refresh-1", **rest}, transport=nodes).get_role("editor")
        assert nodes.headers("authorization") == [None, "Bearer access-2"]


def test_a_datetime_is_sent_as_rfc_3339(new_client):
    nodes = Script({})
    new_client(NODES, transport=nodes).list_audit(since=datetime(2030, 1, 2, 3, tzinfo=timezone(timedelta(hours=2))))
    assert nodes.requests[0].url.params["since"] == "2030-01-02T01:00:00+00:00"


def test_an_async_client_works_in_one_event_loop_after_another():
    connections = set()

    class Node(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            connections.add(self)
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

    async def twice(client):
        return [await client.get_account(), await client.get_account()]

    with ThreadingHTTPServer(("127.0.0.1", 0), Node) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        client = AsyncClient(f"http://127.0.0.1:{server.server_port}")
        try:
            assert [asyncio.run(twice(client)) for _ in range(3)] == [[{}, {}]] * 3
            asyncio.run(client.aclose())
        finally:
            server.shutdown()
    assert len(connections) == 3


def test_the_environment_configures_a_client(monkeypatch):
    monkeypatch.setattr("os.environ", {"CONCLAVE_URL": ",".join(NODES), "CONCLAVE_TOKEN": "t", "CONCLAVE_ACCOUNT": ""})
    assert repr(Client.from_env()) == repr(Client.from_env(api_key="other")) == f"Client({NODES}, 'main')"


def test_a_failed_early_refresh_is_not_noticed_and_keeps_its_key(new_client, clock):
    nodes, stored = Script(problem(503, "outcome_unknown", {"retry-after": "9"}), ROLE, ROLE, tokens(2), ROLE), []
    client = new_client(NODES[0], session=tokens(1), on_refresh=stored.append, transport=nodes)
    for seconds in (801, 1, 2):
        clock.sleep(seconds)
        assert client.get_role("editor") == ROLE
    assert nodes.headers("authorization") == [None, "Bearer access-1", "Bearer access-1", None, "Bearer access-2"]
    assert nodes.requests[0].headers["idempotency-key"] == nodes.requests[3].headers["idempotency-key"]
    assert stored == [tokens(2)]


def test_a_refresh_token_keeps_its_key_until_the_cluster_rejects_it(new_client):
    nodes = Script(LOST, httpx.Response(408), problem(403, "account_suspended"), tokens(2), ROLE)
    client = new_client(NODES, session={"refresh_token": "refresh-1"}, transport=nodes)
    for status in ("408", "403"):
        with pytest.raises(ApiError, match=status):
            client.get_role("editor")
    assert client.get_role("editor") == ROLE
    lost, through_proxy, rejected, last, _ = nodes.headers("idempotency-key")
    assert lost == through_proxy == rejected != last


def test_a_session_names_the_default_account(new_client):
    nodes = Script(ROLE)
    new_client(NODES, session=tokens(1) | {"account": "123"}, transport=nodes).get_role("editor")
    assert nodes.requests[0].url.path == "/v1/accounts/123/roles/editor"


def test_a_rejected_token_is_replaced_once(new_client):
    nodes = Script(problem(401, "invalid_token"))
    with pytest.raises(ApiError, match="invalid_token"):
        new_client(NODES, token=iter("xyz").__next__, transport=nodes).get_account()
    assert nodes.headers("authorization") == ["Bearer x", "Bearer y"]


def test_tasks_share_a_refresh_and_a_cancelled_one_is_repeated_with_its_key(clock):
    keys, arrived = [], asyncio.Event()

    async def respond(request):
        if request.method == "GET":
            return httpx.Response(200, json=request.headers["authorization"])
        keys.append(request.headers["idempotency-key"])
        arrived.set()
        await (asyncio.Future() if len(keys) == 1 else asyncio.sleep(0))
        return httpx.Response(200, json=tokens(2))

    async def story():
        client = AsyncClient(NODES, session=tokens(1), transport=httpx.MockTransport(respond))
        clock.sleep(1001)
        first, *others = [asyncio.create_task(client.get_account()) for _ in range(10)]
        await arrived.wait()
        first.cancel()
        return await asyncio.gather(*others)

    assert asyncio.run(story()) == ["Bearer access-2"] * 9
    assert keys == [keys[0]] * 2


def test_paging_continues_after_an_empty_page_and_on_another_node(new_client):
    nodes = Script({"items": [1], "next": "x"}, {"items": [], "next": "y"}, DOWN, {"items": [2]})
    assert list(new_client(NODES, transport=nodes).iter_audit(by="a", after=7)) == [1, 2]
    assert [nodes.requests[index].url.query for index in (0, -1)] == [b"by=a&after=7", b"by=a&cursor=y"]


def test_events_resume_after_the_last_whole_one_however_long_the_outage(new_client):
    record = {"agent": "line\u2028separator"}
    nodes = Script(
        stream(f"retry: 2000\nid: 0\n\nid: 1\ndata: {json.dumps(record, ensure_ascii=False)}\n\nid: 2\ndata: {{"),
        *[DOWN] * 60,
        stream('event: gap\r\ndata: {"oldest":5}\r\n\r\nevent: end\ndata: {"reason":"complete"}\n\n'),
    )
    events = [(one.id, one.name, one.record) for one in new_client(NODES, transport=nodes).follow_events()]
    assert events == [("0", "heartbeat", None), ("1", "message", record), ("1", "gap", None)]
    assert nodes.requests[-1].url.query == b"after=1"


def test_events_skip_a_silent_node_but_wait_for_a_heartbeat(new_client, clock):
    timeouts = []

    def respond(request):
        timeouts.append(request.extensions["timeout"])
        if request.url.host == "a.test":
            clock.sleep(timeouts[-1]["read"])
            raise LOST
        return stream('id: 1\n\nevent: end\ndata: {"reason":"complete"}\n\n')

    assert len(list(new_client(NODES, transport=httpx.MockTransport(respond)).follow_events())) == 1
    assert timeouts[-1]["read"] > 30


def test_events_do_not_end_silently(new_client):
    nodes = Script(stream('event: end\ndata: {"reason":"forbidden"}\n\n'), problem(403, "forbidden"))
    with pytest.raises(ApiError, match="forbidden"):
        list(new_client(NODES, transport=nodes).follow_events())
    with pytest.raises(UnavailableError):
        list(new_client(NODES, transport=Script(DOWN)).follow_events())


def test_the_types_can_be_inspected_at_run_time():
    dictionaries = [one for one in vars(types).values() if hasattr(one, "__total__")]
    assert types.User in dictionaries
    assert all(map(typing.get_type_hints, dictionaries))


def test_a_search_follows_empty_pages_and_leaves_the_body_alone(new_client):
    def page(token, *names):
        return {"results": [{"name": name} for name in names], "page": {"next_token": token}}

    nodes = Script(page("1", "read"), LOST, page("2"), page("", "write"))
    client = new_client(NODES, token="t", transport=nodes)
    search = {"subject": {"type": "user", "id": "a"}, "resource": {"type": "record", "id": "1"}, "page": {"limit": 1}}
    assert [action["name"] for action in client.iter_search_actions(search)] == ["read", "write"]
    assert json.loads(nodes.requests[-1].content) == search | {"page": {"limit": 1, "token": "2"}}
    assert search["page"] == {"limit": 1}


def test_a_plain_text_error_has_its_detail_and_refreshes_the_token(new_client):
    node = {"x-request-id": "7"}
    expired = httpx.Response(401, text="Expired.", headers=node | {"www-authenticate": 'Bearer error="invalid_token"'})
    nodes = Script(expired, tokens(2), httpx.Response(400, text="No subject.", headers=node))
    with pytest.raises(ApiError) as raised:
        new_client(NODES, session=tokens(1), transport=nodes).evaluate({})
    assert (raised.value.detail, raised.value.request_id) == ("No subject.", "7")
    assert nodes.headers("authorization")[-1] == "Bearer access-2"
