"""The requests and fixtures for what 0.5.0 added, in an account of their own."""

from typing import Any

from company_samples import in_branch
from credentials import CALLBACK
from partners import PROVIDER_KEY, SECRET
from replay import SAML_PROVIDER, WORKLOAD, Step
from saml_peers import create_certificate
from samples import EMAIL, NAME, PERSON, account, post, send

AGENCY = "/v1/accounts/<<agency>>"
DATE = "2099-01-01T00:00:00Z"
PROVISIONING = {"url": f"<<scim_application>>/{NAME}", "token": SECRET, "groups": ["<<team>>"]}
PROVISIONING |= {"attributes": [{"name": "title", "value": "Agent"}]}
CREDENTIAL = {"label": NAME, "issuer": WORKLOAD["iss"], "audience": WORKLOAD["aud"], "claims": {"sub": WORKLOAD["sub"]}}
CREDENTIAL |= {"jwks": {"keys": [PROVIDER_KEY.jwk()]}}
MACHINE = {"name": "Deploy", "grant_types": ["client_credentials"], "service_account": "deploy"}
READER = {"name": "reader", "email": "reader@example.com", "groups": ["Team"], "roles": ["reader"]}
RESOURCE = {"parents": [{"type": "folder", "id": "7"}], "attributes": {"status": "draft"}}
EVALUATION = {"subject": {"type": "user", "id": "reader"}, "action": {"name": "read"}}
EVALUATION |= {"resource": {"type": "record", "id": "42"}}


def in_agency(method: str, path: str, body: Any = None, /, **save: str) -> Step:
    return send(method, AGENCY + path, body, "agency_root", **save)


def ask_authzen(endpoint: str, **members: Any) -> Step:
    return post(f"/access/v1/{endpoint}", EVALUATION | members, "agency_root")


def create_application(**save: str) -> Step:
    client = {"name": "Chat", "type": "public", "redirect_uris": [CALLBACK], "access": {"groups": ["<<team>>"]}}
    return in_agency("POST", "/clients", client, **save)


def wait_for_links(client: str) -> list[Step]:
    """Provisioning runs in the background, and a pending link lacks fields."""
    path = f"/clients/<<{client}>>/provisioning"
    lists = [
        in_agency("GET", f"{path}/{kind}") | {"while": {".items[].state": "pending"}} for kind in ["users", "groups"]
    ]
    return [*lists, in_agency("GET", path) | {"while": {".sync_pending": True}}]


FIXTURES: dict[str, list[Step]] = {
    "agency": [
        *account("agency", "agency_root"),
        in_agency("POST", "/roles", {"name": "reader", "permissions": ["record:read"]}),
        in_agency("POST", "/groups", {"name": "Team"}, team=".id"),
        in_agency("POST", "/users", PERSON | READER),
        in_agency("POST", "/bindings", {"principal": "groups/Team", "role": "reader", "on": "folder/7"}),
        in_agency("PUT", "/resources/record/42", RESOURCE),
        in_agency("POST", "/service-accounts", {"name": "deploy"}),
        post(f"{AGENCY}/sign-in", {"login": "reader", "password": "wrong"}, None) | {"fails": True},
    ],
    "contractor": [in_agency("POST", "/users", PERSON | {"expires_at": DATE}, contractor=".id")],
    "shift": [in_agency("POST", "/groups", {"name": NAME}, shift=".id")],
    "deleted user": [
        in_agency("POST", "/users", PERSON, parting=".id"),
        in_agency("PUT", "/users/<<parting>>/deletion"),
    ],
    "registered resource": [in_agency("PUT", f"/resources/note/{NAME}", RESOURCE, note=".id")],
    "workload": [
        in_agency("POST", "/clients", MACHINE, workload=".id"),
        in_agency("POST", "/clients/<<workload>>/federated-credentials", CREDENTIAL, federated_credential=".id"),
    ],
    "paused application": [
        create_application(paused=".id"),
        in_agency("PUT", "/clients/<<paused>>/provisioning", PROVISIONING),
    ],
    "provisioned application": [
        create_application(chat=".id"),
        in_agency("PUT", "/clients/<<chat>>/provisioning", PROVISIONING | {"state": "active"}),
        *wait_for_links("chat"),
        # From here on, only requests change the links.
        in_agency("PATCH", "/clients/<<chat>>/provisioning", {"state": "paused"}),
    ],
    "leaver": [
        in_agency("POST", "/users", PERSON, leaver=".id"),
        in_agency(
            "POST",
            "/clients",
            {"name": "Notes", "type": "public", "redirect_uris": [CALLBACK], "access": {"users": ["<<leaver>>"]}},
            used=".id",
        ),
        in_agency("PUT", "/clients/<<used>>/provisioning", PROVISIONING | {"state": "active", "groups": []}),
        *wait_for_links("used"),
        in_agency("PATCH", "/clients/<<used>>/provisioning", {"state": "paused"}),
        in_agency("POST", "/users/<<leaver>>/disable"),
    ],
}
# Created before all reads, so that lists have items.
FIRST = ["leaver"]
LASTING = {"agency"}


def list_requests() -> dict[str, Step]:
    """The good request of each new operation, by its method and its path."""
    credentials = "/clients/<<workload>>/federated-credentials"
    chat = "/clients/<<chat>>/provisioning"
    paused = "/clients/<<paused>>/provisioning"
    actions = [{"action": "unassign_role", "principal": "users/reader", "role": "reader"}]

    steps = {
        "/access/preview": [in_agency("POST", "/access/preview", {"actions": actions})],
        "/administrators": [in_agency("GET", "/administrators")],
        "/clients/{client}/federated-credentials": [
            in_agency("GET", credentials),
            in_agency("POST", credentials, CREDENTIAL),
        ],
        "/clients/{client}/federated-credentials/test": [
            in_agency("POST", f"{credentials}/test", {"token": "<<workload_token>>"}),
        ],
        "/clients/{client}/federated-credentials/{credential}": [
            in_agency("DELETE", f"{credentials}/<<federated_credential>>"),
        ],
        "/clients/{client}/provisioning": [
            in_agency("GET", chat),
            in_agency("DELETE", paused),
            in_agency("PATCH", paused, {"profile": "slack"}),
            in_agency("PUT", paused, PROVISIONING),
        ],
        "/clients/{client}/provisioning/groups": [in_agency("GET", f"{chat}/groups")],
        "/clients/{client}/provisioning/preview": [in_agency("POST", f"{paused}/preview")],
        "/clients/{client}/provisioning/sync": [in_agency("POST", f"{paused}/sync")],
        "/clients/{client}/provisioning/users": [in_agency("GET", f"{chat}/users")],
        "/clients/{client}/provisioning/users/{user}": [in_agency("DELETE", f"{chat}/users/reader")],
        "/clients/{client}/users": [in_agency("GET", "/clients/<<chat>>/users")],
        "/explain": [in_agency("POST", "/explain", EVALUATION)],
        "/groups/{group}/members": [
            in_agency("POST", "/groups/<<shift>>/members", {"member": "users/reader", "expires_at": DATE}),
        ],
        "/groups/{group}/users": [in_agency("GET", "/groups/<<team>>/users")],
        "/offboardings": [in_agency("GET", "/offboardings")],
        "/resources/{type}": [in_agency("GET", "/resources/record")],
        "/resources/{type}/{id}": [
            *(in_agency(method, "/resources/note/<<note>>") for method in ["GET", "DELETE"]),
            in_agency("PUT", f"/resources/note/{NAME}", RESOURCE),
        ],
        "/roles/{role}/users": [in_agency("GET", "/roles/reader/users")],
        "/users/{user}/access": [in_agency("GET", "/users/reader/access")],
        "/users/{user}/deletion": [
            in_agency("PUT", "/users/<<contractor>>/deletion"),
            in_agency("DELETE", "/users/<<parting>>/deletion"),
        ],
        "/users/{user}/offboarding": [in_agency("GET", "/users/<<leaver>>/offboarding")],
        "/users/{user}/offboarding/{client}/confirm": [
            in_agency("POST", "/users/<<leaver>>/offboarding/<<used>>/confirm"),
        ],
        "/users/{user}/recover": [in_agency("POST", "/users/<<contractor>>/recover", {"email": EMAIL})],
        "/users/{user}/sign-in-failures": [in_agency("GET", "/users/reader/sign-in-failures")],
    }
    authzen = {
        "evaluation": {},
        "evaluations": {"evaluations": [{"action": {"name": "read"}}, {"action": {"name": "write"}}]},
        "search/subject": {"subject": {"type": "user"}},
        "search/resource": {"resource": {"type": "record"}},
        "search/action": {},
    }

    requests = {
        f"POST /access/v1/{endpoint}": ask_authzen(endpoint, **members) for endpoint, members in authzen.items()
    }
    return requests | {
        f"{step['method']} /v1/accounts/{{account}}{path}": step for path, each in steps.items() for step in each
    }


def list_endpoints() -> list[tuple[str, Step, dict[str, Any], list[str]]]:
    """What the specification does not describe, in the form of `operations`."""
    grant = {"grant_type": "client_credentials", "client_id": "<<workload>>", "client_assertion": "<<workload_token>>"}
    grant["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"

    steps = {
        "GET /.well-known/authzen-configuration": send("GET", "/.well-known/authzen-configuration"),
        "POST /oidc/{account}/token for a workload": send("POST", "/oidc/<<agency>>/token") | {"form": grant},
    }
    return [(name, step, {}, []) for name, step in steps.items()]


# New values in older operations, and requests that must be rejected.
CASES: dict[str, Step] = {
    "user with an end date": in_agency("PATCH", "/users/<<contractor>>", {"expires_at": "31 March 2099"})
    | {"values": [".expires_at"]},
    "user with a past end date": in_agency("PATCH", "/users/<<contractor>>", {"expires_at": "2001-01-01"}),
    "users with their effective roles": in_agency("GET", "/users?effective=true&role=reader"),
    "audit log with descriptions": in_agency("GET", "/audit?describe=true&action=user.create&user=reader"),
    "invitation with a profile": in_agency(
        "POST", "/invitations", {"emails": [EMAIL], "name": NAME, "attributes": {"department": "Sales"}}
    ),
    "settings of sessions, passkeys and deleted logins": in_branch(
        "PATCH",
        "/settings",
        {
            "session_lifetime_s": 28800,
            "keep_signed_in_days": 7,
            "passkeys_enable_mfa": True,
            "keep_deleted_logins": True,
        },
    ),
    "client with a federated credential": in_agency(
        "POST", "/clients", MACHINE | {"federated_credentials": [CREDENTIAL]}
    ),
    "client that allows preflights": in_agency(
        "POST",
        "/clients",
        {"name": NAME, "access": {"everyone": True}}
        | {"proxy": {"origins": ["https://wiki.example.com"], "allow_preflight": True}},
    ),
    "SAML provider with HTTP-POST": in_branch(
        "POST",
        "/identity-providers",
        {"id": NAME, "name": "Partner", "kind": "saml", "entity_id": SAML_PROVIDER, "sso_url": SAML_PROVIDER}
        | {"certificates": [create_certificate(PROVIDER_KEY)], "sso_binding": "post"},
    ),
    "SMS gateway with an API key": in_branch(
        "PUT",
        "/sms",
        {"kind": "twilio", "url": "<<gateway>>", "account_sid": "AC" + "0" * 32, "api_key_sid": "SK" + "1" * 32}
        | {"auth_token": SECRET, "from": "Agency", "prefixes": ["+44"]},
    ),
    "transaction with resources": in_agency(
        "POST",
        "/transactions",
        {"actions": [{"action": action, "type": "note", "id": NAME} for action in ["set_resource", "delete_resource"]]},
    ),
    "resource in a cycle": in_agency("PUT", "/resources/folder/7", {"parents": [{"type": "record", "id": "42"}]}),
    "evaluation that is denied": ask_authzen("evaluation", action={"name": "write"}),
    "evaluation that is incomplete": post("/access/v1/evaluations", {"evaluations": [{}]}, "agency_root"),
    "federated credential without an ID of the repository": in_agency(
        "POST",
        "/clients/<<workload>>/federated-credentials",
        {"label": NAME, "issuer": "https://token.actions.githubusercontent.com", "claims": {"ref": "refs/heads/main"}},
    ),
    "test of a malformed workload token": in_agency(
        "POST", "/clients/<<workload>>/federated-credentials/test", {"token": "x"}
    )
    | {"values": [".results[].failed_rule"]},
}
