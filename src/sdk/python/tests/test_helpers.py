"""The helpers respond alike in all frameworks."""

import json

import apps
import httpx
import pytest
from fakes import problem

from conclave_iam import Principal
from conclave_iam.fastapi import require_scopes

ROUTES = ["token", "user", "service", "optional", "roles", "scopes", "any-scope"]


@pytest.fixture(params=["fastapi", "flask", "django", "django-async"])
def send(request, issuer):
    return apps.sender(request.param, issuer.verifier())


def test_who_passes_where(send, issuer):
    issuer.revoked.add(1)
    nobody = [401, 401, 401, None, 401, 401, 401]
    for token, expected in [
        (None, nobody),
        ("nonsense", nobody),
        (issuer.token(1), nobody),
        (issuer.token(status=None), nobody),
        (issuer.token(scope="reader"), ["mara", "mara", 401, "mara", 403, 403, 403]),
        (issuer.token(kind="service-account", scopes=["read"]), ["mara", "mara", 401, "mara", 403, 403, 403]),
        (issuer.token(roles=["trader"], scope="write"), ["mara", "mara", 401, "mara", "mara", 403, "mara"]),
        (
            issuer.token(sub="shop", auth_time=None, roles=["admin"], scope="write read"),
            ["shop", 401, "shop", None, 401, "shop", "shop"],
        ),
        # A machine's token after a token exchange, and a user's from a release without `azp`.
        (issuer.token(sub="job", auth_time=None, roles=["admin"]), ["job", 401, "job", None, 401, 403, 403]),
        (issuer.token(azp=None, scope="write", scopes=["read"]), ["mara", "mara", 401, "mara", 403, 403, "mara"]),
    ]:
        responses = [send(route, token) for route in ROUTES]
        assert [one.json()["id"] if one.is_success else one.status_code for one in responses] == expected


def test_a_token_opens_only_its_own_organization(send, issuer):
    editor = issuer.token(org_id="7f3a", org_name="acme", org_roles=["editor"])
    viewer = issuer.token(org_id="7f3a", org_name="acme", org_roles=["viewer"], roles=["editor"])
    assert [send("organization", editor, one).status_code for one in ("acme", "7f3a", "globex")] == [200, 200, 403]
    assert [send(route, viewer, "acme").status_code for route in ("any-organization", "organization")] == [200, 403]
    assert [send("any-organization", token).status_code for token in (issuer.token(), None)] == [403, 401]


def test_a_rejection_says_why(send, issuer):
    assert send("token", None).headers["www-authenticate"] == "Bearer"
    detail = send("scopes", issuer.token(scope="read")).json()["detail"]
    assert detail == {"error": "insufficient_scope", "error_description": "Missing scopes: write"}
    assert "only some of its owner's roles" in send("roles", issuer.token(roles_omitted=True)).text
    assert "DPoP" in send("token", issuer.token(), scheme="DPoP").text


def test_a_mapped_claim_is_not_the_username(issuer):
    assert Principal.from_claims(issuer.verifier().verify(issuer.token(username="root"))).username is None


def test_an_outage_is_503_everywhere_and_names_no_node(send, issuer):
    issuer.intercept = lambda request: problem(503, "no_leader")
    for route in [*ROUTES, "permission"]:
        response = send(route, issuer.token())
        assert (response.status_code, "a.test" in response.text) == (503, False)


def test_a_permission_is_checked_for_each_request(send, issuer):
    verdicts = [*(httpx.Response(200, json={"allowed": one}) for one in (True, False)), problem(403, "forbidden")]
    issuer.intercept = lambda request: verdicts.pop(0) if request.method == "POST" else None
    assert [send("permission", issuer.token()).status_code for _ in range(3)] == [200, 403, 503]
    check = {"user": "by-id/mara", "permission": "order:read", "resource": {"type": "order", "id": "1001"}}
    assert json.loads(issuer.requests[-1].content) == check


def test_a_permission_check_outlasts_a_silent_node(send, issuer, clock):
    def check(request):
        if request.url.host == "a.test":
            clock.sleep(request.extensions["timeout"]["read"])
            raise httpx.ReadTimeout("")
        return httpx.Response(200, json={"allowed": True})

    issuer.intercept = lambda request: check(request) if request.method == "POST" else None
    assert send("permission", issuer.token()).status_code == 200


def test_an_empty_requirement_is_an_error():
    with pytest.raises(ValueError, match="at least one"):
        require_scopes([])
