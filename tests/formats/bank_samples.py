"""The requests and fixtures for what 0.6.0 added, in an account of their own."""

from typing import Any

from agency_samples import DATE, PROVISIONING, in_agency
from credentials import CALLBACK, PASSWORD
from partners import PROVIDER_KEY
from realms import ENDPOINTS, FORMAT, ISSUER
from replay import Step
from samples import EMAIL, NAME, PERSON, RECEIVER, account, post, send

BANK = "/v1/accounts/<<bank>>"
NETWORK = {"ranges": ["203.0.113.0/24"]}
POLICY = {"applications": "all", "administration": True, "outside": ["office"], "require": "aal2", "max_age_s": 3600}
REQUEST = {"group": "Payments", "reason": "Audit", "duration_s": 3600}
REVIEW = {"name": NAME, "due_at": "<<tomorrow>>", "groups": ["Traders"]}
RULE = {"requests": {"eligible": "everyone", "max_duration_s": 28800}}
MACHINE = {"name": "Batch", "grant_types": ["client_credentials"], "service_account": "batch"}


def in_bank(method: str, path: str, body: Any = None, /, **save: str) -> Step:
    return send(method, BANK + path, body, "bank_root", **save)


def create_user(token: str) -> list[Step]:
    signed = post(f"{BANK}/sign-in", {"login": NAME, "password": PASSWORD}, None, **{token: ".access_token"})
    return [in_bank("POST", "/users", PERSON), signed]


def in_reviewed(method: str, path: str, body: Any = None, /, **save: str) -> Step:
    """An account can have only a few open reviews, so each review gets a new one."""
    return send(method, f"/v1/accounts/<<reviewed>>{path}", body, "reviewed_root", **save)


FIXTURES: dict[str, list[Step]] = {
    "bank": [
        *account("bank", "bank_root"),
        {"command": ["openid", "realm", "add", ISSUER, "--account", "<<bank>>"]},
        in_bank("PATCH", "/settings", {"alerts": {"user_failures": 5}}),
        in_bank("POST", "/groups", {"name": "Payments"}),
        in_bank("PATCH", "/groups/Payments", RULE),
        in_bank("POST", "/users", {"name": "teller", "password": PASSWORD}),
        in_bank("POST", "/service-accounts", {"name": "batch"}),
        in_bank("POST", "/clients", MACHINE | {"token_format": "keycloak"}, batch=".id", batch_secret=".client_secret"),
        in_bank("PUT", "/networks/office", NETWORK),
    ],
    "network": [in_bank("PUT", f"/networks/{NAME}", NETWORK, network=".name")],
    "policy": [in_bank("PUT", "/access-policies/remote", POLICY, policy=".name")],
    "applicant": create_user("applicant"),
    "access request": [*create_user("requester"), post(f"{BANK}/access-requests", REQUEST, "requester", request=".id")],
    "review": [
        *account("reviewed", "reviewed_root"),
        in_reviewed("POST", "/groups", {"name": "Traders"}),
        in_reviewed("POST", "/users", {"name": "trader", "password": PASSWORD, "groups": ["Traders"]}),
        in_reviewed("POST", "/access-reviews", REVIEW, review=".id"),
        in_reviewed("GET", "/access-reviews/<<review>>") | {"while": {".state": "listing"}},
        in_reviewed("GET", "/access-reviews/<<review>>/items", review_item=".items[].id"),
    ],
    "alert": [
        in_bank("POST", "/users", PERSON),
        *[post(f"{BANK}/sign-in", {"login": NAME, "password": "wrong"}, None) | {"fails": True}] * 5,
        in_bank("GET", "/alerts", alert=".items[].id") | {"while": {".items": []}},
    ],
}
# Created before all reads, so that lists have items.
FIRST = ["policy", "access request", "alert"]
LASTING = {"bank"}


def list_requests() -> dict[str, Step]:
    """The good request of each new operation, by its method and its path."""
    policy = "/access-policies/<<policy>>"
    request = "/access-requests/<<request>>"
    review = "/access-reviews/<<review>>"
    chat = "/clients/<<chat>>/provisioning"

    steps = {
        "/access-policies": [in_bank("GET", "/access-policies")],
        "/access-policies/{policy}": [
            in_bank("GET", policy),
            in_bank("DELETE", policy),
            in_bank("PUT", policy, POLICY),
        ],
        "/access-policies/{policy}/report": [in_bank("GET", f"{policy}/report")],
        "/access-requests": [in_bank("GET", "/access-requests"), post(f"{BANK}/access-requests", REQUEST, "applicant")],
        "/access-requests/{request}": [in_bank("GET", request)],
        "/access-requests/{request}/approve": [in_bank("POST", f"{request}/approve", {"duration_s": 1800})],
        "/access-requests/{request}/cancel": [post(f"{BANK}{request}/cancel", None, "requester")],
        "/access-requests/{request}/deny": [in_bank("POST", f"{request}/deny", {"comment": "Ask Treasury"})],
        "/access-reviews": [in_reviewed("GET", "/access-reviews"), in_reviewed("POST", "/access-reviews", REVIEW)],
        "/access-reviews/{review}": [in_reviewed("GET", review)],
        "/access-reviews/{review}/close": [in_reviewed("POST", f"{review}/close")],
        "/access-reviews/{review}/decisions": [
            in_reviewed("POST", f"{review}/decisions", {"items": [{"id": "<<review_item>>", "decision": "remove"}]}),
        ],
        "/access-reviews/{review}/items": [in_reviewed("GET", f"{review}/items")],
        "/access-reviews/{review}/repeat": [in_reviewed("POST", f"{review}/repeat", {"name": NAME})],
        "/administration/access": [in_bank("GET", "/administration/access?user=teller")],
        "/alerts": [in_bank("GET", "/alerts")],
        "/alerts/{alert}": [in_bank("DELETE", "/alerts/<<alert>>")],
        "/audit/ocsf": [in_bank("GET", "/audit/ocsf?action=user.create")],
        "/clients/{client}/provisioning/deactivations": [
            in_agency("GET", f"{chat}/deactivations"),
            in_agency("POST", "/clients/<<paused>>/provisioning/deactivations", {"remote_ids": ["orphan"]}),
        ],
        "/clients/{client}/provisioning/orphans": [in_agency("GET", "/clients/<<used>>/provisioning/orphans")],
        # No link is held here. evidence.py confirms one.
        "/clients/{client}/provisioning/users/{user}/confirm": [
            in_agency("POST", f"{chat}/users/reader/confirm", {"remote_id": "orphan"}),
        ],
        "/networks": [in_bank("GET", "/networks")],
        "/networks/{network}": [
            *(in_bank(method, "/networks/<<network>>") for method in ["GET", "DELETE"]),
            in_bank("PUT", "/networks/office", NETWORK),
        ],
        "/users/me/requestable-groups": [send("GET", f"{BANK}/users/me/requestable-groups", None, "applicant")],
    }
    return {f"{step['method']} /v1/accounts/{{account}}{path}": step for path, each in steps.items() for step in each}


def list_endpoints() -> list[tuple[str, Step, dict[str, Any], list[str]]]:
    """What the specification does not describe, in the form of `operations`."""
    grant = {"grant_type": "client_credentials", "client_id": "<<batch>>", "client_secret": "<<batch_secret>>"}
    steps = [
        send("GET", "/realms/demo/.well-known/openid-configuration"),
        send("GET", f"{ENDPOINTS}/certs"),
        send("POST", f"{ENDPOINTS}/token") | {"form": grant},
    ]
    return [(f"{step['method']} {step['path']}", step, {}, []) for step in steps]


# New values in older operations, and requests that must be rejected.
CASES: dict[str, Step] = {
    "group that can be requested": in_bank("PATCH", "/groups/Payments", RULE),
    "second request for a group": post(f"{BANK}/access-requests", REQUEST, "requester"),
    "approval by the requester": post(f"{BANK}/access-requests/<<request>>/approve", {}, "requester"),
    "policy that locks its author out": in_bank("PUT", "/access-policies/own", POLICY | {"state": "enforced"}),
    "invitation with an end date": in_bank("POST", "/invitations", {"emails": [EMAIL], "user_expires_at": DATE}),
    "webhook for a SIEM": in_bank(
        "POST", "/webhooks", {"url": RECEIVER, "types": ["account.reopen"], "format": "ocsf", "denials": True}
    ),
    "client with FAPI 2.0": in_bank(
        "POST",
        "/clients",
        {"name": NAME, "profile": "fapi2", "redirect_uris": [CALLBACK], "jwks": {"keys": [PROVIDER_KEY.jwk()]}},
    ),
    "client with mappers": in_bank(
        "POST", "/clients", {"name": NAME, "redirect_uris": [CALLBACK], "token_format": "keycloak", "keycloak": FORMAT}
    ),
    "application that rejects duplicates": in_agency(
        "PUT", "/clients/<<paused>>/provisioning", PROVISIONING | {"rejects_duplicates": True}
    ),
}
