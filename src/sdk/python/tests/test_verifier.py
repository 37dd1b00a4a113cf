"""The verifier, against an issuer that the test controls."""

import asyncio
import multiprocessing
import threading

import httpx
import jwt
import pytest
from fakes import API, LIST, problem, settle

from conclave_iam import InvalidTokenError, Organization, Principal, RevokedTokenError, UnavailableError


@pytest.mark.parametrize(
    "change",
    [
        {"aud": "https://other.test"},
        {"aud": None},
        {"iss": "https://id"},
        {"exp": None},
        {"nbf": 2**33},
        {"header": {"typ": "logout+jwt"}},
        {"header": {"kid": "other"}},
        {"header": {"jku": "https://other.test"}},
        {"index": -1},
        {"index": 4096},
        {"status": {}},
        {"status": {"status_list": {"idx": 0, "uri": "https://other.test/list"}}},
    ],
)
def test_a_token_with_one_fault_is_rejected(issuer, change):
    verifier = issuer.verifier()
    assert verifier.verify(issuer.token())["sub"] == "mara"
    with pytest.raises(InvalidTokenError):
        verifier.verify(issuer.token(**change))


def test_what_the_issuer_did_not_sign_is_rejected(issuer):
    claims, header = issuer.verifier().verify(issuer.token()), {"typ": "at+jwt", "kid": "first"}
    altered = issuer.token(sub="root").rpartition(".")[0] + "." + issuer.token().rpartition(".")[2]
    for token in (None, b"a.b.c", "", "a.b.c", "ü.\ud800.", altered, jwt.encode(claims, None, "none", header)):
        with pytest.raises(InvalidTokenError):
            issuer.verifier().verify(token)


def test_a_verifier_can_require_an_organization(issuer):
    verifier = issuer.verifier(require_organization=True)
    claims = verifier.verify(issuer.token(org_id="7f3a", org_name="acme", org_roles=["editor"]))
    assert Principal.from_claims(claims).organization == Organization("7f3a", "acme", frozenset({"editor"}))
    for token in (issuer.token(), issuer.token(org_id=7)):
        assert Principal.from_claims(issuer.verifier().verify(token)).organization is None
        with pytest.raises(InvalidTokenError, match="not for an organization"):
            verifier.verify(token)


def test_a_token_of_an_unsupported_kind_is_told_the_cause(issuer):
    for token, cause in [
        (jwt.encode({}, "k" * 32, "HS256", {"typ": "at+jwt", "kid": "first"}), "jwt_secret"),
        (issuer.token(cnf={"jkt": "thumbprint"}), "DPoP"),
        (issuer.token(header={"typ": "JWT"}), "ID token"),
        (issuer.token(header={"typ": "JWT"}, typ="Bearer"), "Keycloak"),
        (issuer.token(iss="urn:conclave:c:123", aud="conclave"), 'audience="conclave"'),
        (issuer.token(iss="urn:conclave:c:123", header={"kid": "of-v1"}), 'audience="conclave"'),
        (issuer.token(padding="x" * 8192), "too long"),
    ]:
        with pytest.raises(InvalidTokenError, match=cause):
            issuer.verifier().verify(token)


def test_keycloaks_format_is_an_option_that_admits_no_id_token(issuer):
    verifier, header = issuer.verifier(keycloak_format=True), {"typ": "JWT"}
    assert verifier.verify(issuer.token(header=header, typ="Bearer", aud=[API, "account"]))["sub"] == "mara"
    assert verifier.verify(issuer.token())["sub"] == "mara"
    for claims, cause in [
        ({}, "ID token"),
        ({"typ": "ID"}, "ID token"),
        ({"typ": "Bearer", "aud": "account"}, "Audience"),
        ({"typ": "Bearer", "cnf": {"jkt": "thumbprint"}}, "DPoP"),
    ]:
        with pytest.raises(InvalidTokenError, match=cause):
            verifier.verify(issuer.token(header=header, **claims))
    with pytest.raises(InvalidTokenError, match="type"):
        verifier.verify(issuer.token(header={"typ": "logout+jwt"}, typ="Bearer"))

    issuer.revoked.add(7)
    with pytest.raises(RevokedTokenError):
        issuer.verifier(keycloak_format=True).verify(issuer.token(7, header, typ="Bearer"))


def test_keycloaks_roles_count_only_in_its_format(issuer):
    roles = {"realm_access": {"roles": ["staff"]}, "resource_access": {"shop": {"roles": ["read"]}}}
    verifier = issuer.verifier(keycloak_format=True)
    claims = verifier.verify(issuer.token(header={"typ": "JWT"}, typ="Bearer", **roles))
    assert Principal.from_claims(claims).roles == {"staff", "shop:read"}
    assert not Principal.from_claims(verifier.verify(issuer.token(**roles))).roles


def test_leeway_does_not_extend_a_token(issuer, clock):
    with pytest.raises(InvalidTokenError, match="expired"):
        issuer.verifier(leeway=600).verify(issuer.token(exp=clock.start))


def test_a_status_claim_can_be_required(issuer):
    assert issuer.verifier().verify(issuer.token(status=None))
    with pytest.raises(InvalidTokenError, match="status_lists"):
        issuer.verifier(require_status=True).verify(issuer.token(status=None))


def test_a_list_is_fetched_twice_a_second_from_the_configured_node_without_credentials(issuer, clock):
    verifier = issuer.verifier()
    for index in range(40):
        verifier.verify(issuer.token(index))
        settle()
        clock.sleep(0.05)
    assert (issuer.count(LIST), issuer.count("jwks.json")) == (4, 1)
    assert {(one.url.host, one.headers.get("authorization")) for one in issuer.requests} == {("a.test", None)}


@pytest.mark.parametrize("idle", [0.8, 30, 600])
@pytest.mark.parametrize("is_async", [False, True])
def test_the_first_request_after_a_pause_sees_a_revocation(issuer, clock, idle, is_async):
    verifier = issuer.verifier()
    verify = (lambda token: asyncio.run(verifier.verify_async(token))) if is_async else verifier.verify
    verify(issuer.token(9))
    issuer.revoked.add(9)
    clock.sleep(idle)
    with pytest.raises(RevokedTokenError):
        verify(issuer.token(9))
    assert all(verify(issuer.token(index)) for index in (1, 8, 10, 14))


def test_in_an_outage_a_list_is_used_until_it_expires(issuer, clock):
    verifier, token = issuer.verifier(), issuer.token()
    verifier.verify(token)
    issuer.intercept = lambda request: problem(503, "no_leader")
    clock.sleep(20)
    assert verifier.verify(token)
    settle()
    clock.sleep(40)
    with pytest.raises(UnavailableError, match="status list"):
        verifier.verify(token)
    issuer.intercept = lambda request: None
    clock.sleep(1)
    assert verifier.verify(token)


@pytest.mark.parametrize(
    "fault", [None, {"typ": "at+jwt"}, {"sub": "/other"}, {"iss": "other"}, {"exp": 1}, {"bits": 2}, {"size": 2**20}]
)
def test_after_an_invalid_list_the_next_node_is_asked(issuer, fault):
    invalid = issuer.status_list(**fault) if fault else httpx.Response(404, text="a proxy")
    issuer.intercept = lambda request: invalid if request.url == "https://a.test" + LIST else None
    assert issuer.verifier().verify(issuer.token())
    assert issuer.requests[-1].url == "https://b.test" + LIST


@pytest.mark.parametrize("field", ["code", "error"])
def test_all_tokens_of_a_deleted_list_are_revoked(issuer, clock, field):
    verifier = issuer.verifier()
    verifier.verify(issuer.token())
    issuer.intercept = lambda request: httpx.Response(404, json={field: "status_list_not_found"})
    clock.sleep(1)
    with pytest.raises(RevokedTokenError):
        verifier.verify(issuer.token())


def test_a_new_key_works_at_once_and_unknown_ones_share_a_request(issuer):
    verifier, old = issuer.verifier(), issuer.token()
    verifier.verify(old)
    issuer.rotate("second")
    assert verifier.verify(issuer.token())
    for token in [old, *(issuer.token(header={"kid": name}) for name in "abc")]:
        with pytest.raises(InvalidTokenError, match="signing key"):
            verifier.verify(token)
    assert issuer.count("jwks.json") == 2


def test_only_the_first_request_for_the_keys_accepts_stale_ones(issuer):
    verifier = issuer.verifier()
    verifier.verify(issuer.token())
    issuer.rotate("second")
    verifier.verify(issuer.token())
    requests = [one for one in issuer.requests if one.url.path.endswith("jwks.json")]
    assert [one.headers.get("conclave-consistency") for one in requests] == [None, "linearizable"]


@pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork")
def test_a_process_that_was_forked_during_a_refresh_sees_revocations(issuer, clock):
    verifier, token = issuer.verifier(), issuer.token()
    verifier.verify(token)
    meeting = threading.Barrier(2)

    def hang(request):
        meeting.wait()
        meeting.wait()

    def worker():
        issuer.intercept, issuer.revoked = lambda request: None, {0}
        clock.sleep(1)
        with pytest.raises(RevokedTokenError):
            verifier.verify(token)

    issuer.intercept = hang
    clock.sleep(0.6)
    verifier.verify(token)
    meeting.wait()
    child = multiprocessing.get_context("fork").Process(target=worker, daemon=True)
    child.start()
    meeting.wait()
    child.join(60)
    assert child.exitcode == 0
