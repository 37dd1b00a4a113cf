"""The sign-in with a platform's token, against scripted nodes."""

import asyncio
import traceback
from urllib.parse import parse_qs

import httpx
import pytest
from fakes import NODES, Script, problem

from conclave_iam import ApiError, AsyncClient, Client, ConclaveError, UnavailableError

pytestmark = pytest.mark.usefixtures("clock")
DOWN, LOST = httpx.ConnectError("refused"), httpx.ReadTimeout("")
GRANT, ROLE = {"access_token": "access", "expires_in": 1000}, {"name": "editor"}
REJECTED = httpx.Response(401, json={"error": "invalid_client", "error_description": "No."})


def jwt(number):
    return f"eyJhbGci.eyJzdWIi.signature-{number}"


def sent(nodes, field="client_assertion"):
    forms = [parse_qs(request.read().decode()) for request in nodes.requests if request.url.path.endswith("/token")]
    return [form.get(field, [None])[0] for form in forms]


@pytest.fixture
def file(tmp_path):
    (tmp_path / "token").write_text(jwt(1))
    return tmp_path / "token"


def test_the_file_is_read_again_after_expiry_and_after_a_revocation(new_client, clock, file):
    nodes = Script(GRANT, ROLE, GRANT, problem(401, "invalid_token"), GRANT | {"access_token": "new"}, ROLE)
    client = new_client(NODES, client_id="job", client_assertion_file=file, transport=nodes)
    assert client.get_role("editor") == ROLE

    file.write_text(jwt(2))
    clock.sleep(1000)
    assert client.get_role("editor") == ROLE
    assert sent(nodes) == [jwt(1), jwt(2), jwt(2)]
    assert set(sent(nodes, "client_assertion_type")) == {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be"])
@pytest.mark.parametrize("text", [f" {jwt(1)}\r\n", f'"{jwt(1)}"\n', f'{{"count": 1, "value": "{jwt(1)}"}}'])
def test_a_token_is_found_whichever_program_wrote_it(file, text, encoding):
    file.write_bytes(text.encode(encoding))
    nodes = Script(GRANT, ROLE)
    Client(NODES, client_id="job", client_assertion_file=file, transport=nodes).get_role("editor")
    assert sent(nodes) == [jwt(1)]


def test_an_error_names_the_cause_and_quotes_no_token(new_client, file):
    def fails(path):
        nodes = Script(GRANT)
        with pytest.raises(ConclaveError) as raised:
            new_client(NODES, client_id="job", client_assertion_file=path, transport=nodes).get_account()
        assert not nodes.requests and "signature-1" not in "".join(traceback.format_exception(raised.value))
        return str(raised.value)

    for path, cause in [(file.parent, "directory"), (file.with_name("none"), "No such file"), (jwt(1), "is a token")]:
        assert cause in fails(path)
    wrong = {"\n": "is empty", "null": "not a JWT", f'{{"token": "{jwt(1)}"}}': "`value`", jwt(1) * 3000: "64 KiB"}
    for text, cause in wrong.items():
        file.write_text(text)
        assert cause in fails(file)


def test_only_an_attempt_that_may_have_used_the_token_gets_a_new_one(new_client):
    nodes, tokens = Script(DOWN, LOST, GRANT, ROLE), map(jwt, range(9))
    new_client(NODES, client_id="job", client_assertion=lambda: next(tokens), transport=nodes).get_role("editor")
    assert sent(nodes) == [jwt(0), jwt(0), jwt(1)]


@pytest.mark.parametrize("earlier", [[], [LOST]])
def test_a_rejection_points_to_the_test_and_to_a_lost_attempt(new_client, file, earlier):
    client = new_client(NODES, client_id="job", client_assertion_file=file, transport=Script(*earlier, REJECTED))
    with pytest.raises(ApiError, match="federated-credentials test.*default account") as raised:
        client.get_account()
    assert ("used up" in str(raised.value)) == bool(earlier)


def test_an_unavailable_issuer_is_named(new_client, file):
    down = httpx.Response(503, json={"error": "temporarily_unavailable", "error_description": "The issuer is down."})
    with pytest.raises(UnavailableError, match="The issuer is down"):
        new_client(NODES, client_id="job", client_assertion_file=file, transport=Script(down)).get_account()


def test_a_valid_access_token_outlasts_a_function_that_fails(new_client, clock):
    tokens = [jwt(1)]
    client = new_client(NODES, client_id="job", client_assertion=tokens.pop, transport=Script(GRANT, ROLE))
    for seconds in (0, 900):
        clock.sleep(seconds)
        assert client.get_role("editor") == ROLE

    clock.sleep(100)
    with pytest.raises(ConclaveError, match="raised IndexError"):
        client.get_role("editor")


def test_the_async_client_awaits_the_function():
    async def fetch():
        return jwt(1)

    nodes = Script(GRANT, ROLE)
    asyncio.run(AsyncClient(NODES, client_id="job", client_assertion=fetch, transport=nodes).get_role("editor"))
    assert sent(nodes) == [jwt(1)]


def test_the_file_is_the_last_credential_of_the_environment(monkeypatch, file):
    def sign_in(variables, **settings):
        environment = {"CONCLAVE_URL": NODES[0], "CONCLAVE_CLIENT_ASSERTION_FILE": str(file)} | variables
        monkeypatch.setattr("os.environ", environment)
        nodes = Script(GRANT)
        Client.from_env(transport=nodes, **settings).get_account()
        return sent(nodes)

    job, secret = {"CONCLAVE_CLIENT_ID": "job"}, {"CONCLAVE_CLIENT_SECRET": "secret"}
    assert sign_in(job) == sign_in({}, client_id="job") == [jwt(1)]
    assert sign_in(job | secret) == [None]
    assert sign_in(job | secret, client_assertion=lambda: jwt(2)) == [jwt(2)]
    assert sign_in({"CONCLAVE_TOKEN": "t"}) == []
    with pytest.raises(ValueError, match="together"):
        sign_in({})
