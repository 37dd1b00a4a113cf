"""The requests that record.py begins with, and the fixtures that they name as `<<variable>>`."""

import re
from typing import Any
from urllib.parse import urlencode

from credentials import CALLBACK, CHALLENGE, NEW_PASSWORD, PASSWORD, VERIFIER
from peers import BASE, LINK
from replay import SETTINGS, Step

AT, OIDC = "/v1/accounts/<<account>>", "/oidc/<<account>>"
NAME, EMAIL = "name-<<n>>", "name-<<n>>@example.com"
# The nodes do not allow this host, so nothing is sent there.
RECEIVER = "https://127.0.0.1:<<own_port>>/events"
PERSON = {"name": NAME, "email": EMAIL, "password": PASSWORD, "first_name": "Ada", "last_name": "King"}
MEMBER = {"username": NAME, "email": EMAIL, "password": PASSWORD, "firstName": "Ada", "lastName": "King"}
CLIENT = {"client_id": "<<app>>", "client_secret": "<<app_secret>>"}
AUTHORIZE = {"client_id": "<<app>>", "redirect_uri": CALLBACK, "response_type": "code", "state": "s", "nonce": "n"}
AUTHORIZE |= {"scope": "openid profile email roles", "code_challenge": CHALLENGE, "code_challenge_method": "S256"}
REDEEM = {"grant_type": "authorization_code", "code": "<<code>>", "redirect_uri": CALLBACK, "code_verifier": VERIFIER}


def send(method: str, path: str, body: Any = None, by: str | None = None, **save: str) -> Step:
    step = {"method": method, "path": path, "body": body, "token": by and f"<<{by}>>", "save": save}
    return {key: value for key, value in step.items() if value or key == "body" and value is not None}


def post(path: str, body: Any = None, by: str | None = "root", /, **save: str) -> Step:
    return send("POST", path, body, by, **save)


def form(endpoint: str, fields: dict[str, str], **save: str) -> Step:
    return send("POST", f"{OIDC}/{endpoint}", **save) | {"form": fields}


def sign_in(login: str, **save: str) -> Step:
    return post(f"{AT}/sign-in", {"login": login, "password": PASSWORD}, None, **save)


def account(id: str, token: str) -> list[Step]:
    root = {"email": EMAIL, "password": PASSWORD}
    signed = post("/v1/sign-in", root, None, **{id: ".account", token: ".access_token"})
    return [post("/v1/accounts", root, None, **{f"{token}_email": ".root.email"}), signed]


def grant(username: str, password: str, **save: str) -> Step:
    return post(
        "/api/v1/auth/token", {"grant_type": "password", "username": username, "password": password}, None, **save
    )


def authorize(**more: str) -> str:
    return f"{OIDC}/authorize?{urlencode(AUTHORIZE | more, safe='<>')}"


def add_app(name: str) -> list[Step]:
    """A user with an authenticator app that waits for its first code."""
    return [
        post(f"{AT}/users", PERSON, **{name: ".id", f"{name}_login": ".name"}),
        sign_in(NAME, **{f"{name}_token": ".access_token"}),
        post(
            f"{AT}/users/me/factors/totp", {}, f"{name}_token", **{f"{name}_factor": ".id", f"{name}_secret": ".secret"}
        ),
    ]


FIXTURES: dict[str, list[Step]] = {
    "account": account("account", "root"),
    "spare account": account("spare", "spare_root"),
    "stranger": [post(f"{AT}/users", PERSON), sign_in(NAME, stranger=".access_token")],
    "developer": [post(f"{AT}/roles", {"name": "developer", "permissions": ["orders:read"]})],
    "role": [post(f"{AT}/roles", {"name": NAME, "description": "D", "permissions": ["carts:*"]}, role=".name")],
    "user": [post(f"{AT}/users", PERSON | {"roles": ["developer"]}, user=".id", login=".email")],
    "session": [sign_in("<<login>>", access=".access_token", refresh=".refresh_token", session=".session")],
    "service": [
        post(f"{AT}/service-accounts", {"name": NAME, "roles": ["developer"]}, service=".id", service_name=".name"),
        post(f"{AT}/service-accounts/<<service>>/keys", {"label": "L"}, key=".key_id", api_key=".api_key"),
    ],
    "admin": [grant("admin", str(SETTINGS["bootstrap_admin_password"]), admin=".access_token")],
    "member": [post("/api/v1/admin/users", MEMBER, "admin", user_id=".id", username=".username")],
    "member's session": [grant("<<username>>", PASSWORD, member=".access_token", member_refresh=".refresh_token")],
    "program": [
        post(
            "/api/v1/admin/clients",
            {"clientId": NAME, "name": "Program", "scopes": ["read:data"], "tokenLifetime": 600},
            "admin",
            client_id=".id",
            program=".clientId",
            program_secret=".clientSecret",
        )
    ],
    "client key": [
        post("/api/keys/rotate", None, None, holder=".data.new_key") | {"token": "4b3f6b1e-6a1c-4b58-9f5c-<<n>>"},
        post("/api/role/editor", None, "holder"),
        post("/api/permission/editor/draft", None, "holder"),
        post("/api/apikeys/user/ada", {"label": "L"}, "holder", user_key=".data.api_key", key_id=".data.key_id"),
        post("/api/membership/ada/editor", None, "holder"),
    ],
    "recovery": [post("/api/keys/get_rotate_key", None, "holder", rotate_key=".data.rotate_key")],
    # From here on, 0.3.0 and later.
    "openid": [
        {"command": ["openid", "base", BASE]},
        {"command": ["mail", "set", "<<smtp>>", "--from", "login@example.com"]},
        send("PATCH", f"{AT}/settings", {"sign_in_by_mail": True, "registration": {"open": True}}, "root"),
        send("PATCH", f"{AT}/openid", {"registration": "open"}, "root"),
    ],
    "group": [post(f"{AT}/groups", {"name": NAME, "description": "D"}, group=".id")],
    "webhook": [post(f"{AT}/webhooks", {"url": RECEIVER, "types": ["account.reopen"]}, webhook=".id")],
    "client": [post(f"{AT}/clients", {"name": NAME, "redirect_uris": [CALLBACK]}, client=".id", secret=".secret_id")],
    "invitation": [
        post(f"{AT}/invitations", {"emails": [EMAIL]}, invitation=".items[].id", guest=".items[].email"),
    ],
    "invitation link": [{"email": "<<guest>>", "save": {"invitation_link": LINK}}],
    "reset link": [
        post(f"{AT}/password-reset", {"login": "<<login>>"}, None),
        {"email": "<<login>>", "save": {"reset_link": LINK}},
    ],
    "address link": [
        send("PUT", f"{AT}/users/me/email", {"email": EMAIL}, "access"),
        {"email": EMAIL, "save": {"address_link": LINK}},
    ],
    "email code": [
        post(f"{AT}/users", PERSON),
        post(f"{AT}/sign-in/email", {"login": NAME}, None, email_flow=".flow"),
        {"email": EMAIL, "save": {"email_code": r"^(\d{8})$"}},
    ],
    "new app": add_app("novice"),
    "first code": [{"totp": "<<novice_secret>>", "save": {"novice_code": 0}}],
    "app": [
        *add_app("careful"),
        {"totp": "<<careful_secret>>", "save": {"careful_code": 0}},
        post(f"{AT}/users/me/factors/<<careful_factor>>/confirm", {"code": "<<careful_code>>"}, "careful_token"),
    ],
    "next code": [
        sign_in("<<careful_login>>", flow=".flow") | {"fails": True},
        {"totp": "<<careful_secret>>", "save": {"careful_next": 30}},
    ],
    "application": [
        post(f"{AT}/service-accounts", {"name": "robot", "roles": ["developer"]}),
        post(
            f"{AT}/clients",
            {"name": "Notes", "redirect_uris": [CALLBACK], "logout_uris": [CALLBACK], "service_account": "robot"}
            | {"grant_types": ["authorization_code", "refresh_token", "device_code", "client_credentials"]}
            | {"scopes": ["orders:read"]},
            app=".id",
            app_secret=".client_secret",
        ),
    ],
    "pending request": [send("GET", authorize(), pending="redirect.r")],
    "browser": [
        post(f"{AT}/users", PERSON | {"roles": ["developer"]}),
        send("GET", authorize(), browser_request="redirect.r"),
        form("sign-in", {"r": "<<browser_request>>", "login": NAME, "password": PASSWORD}, cookie="cookie"),
    ],
    "code": [send("GET", authorize(), code="redirect.code") | {"headers": {"cookie": "<<cookie>>"}}],
    "tokens": [
        send("GET", authorize(), own_code="redirect.code") | {"headers": {"cookie": "<<cookie>>"}},
        form(
            "token",
            REDEEM | CLIENT | {"code": "<<own_code>>"},
            bearer=".access_token",
            renewal=".refresh_token",
            hint=".id_token",
        ),
    ],
    "device": [form("device-authorization", CLIENT | {"scope": "openid"}, device_code=".device_code")],
}
# Created before all reads, so that lists have items.
FIRST = ["developer", "stranger", "role", "session", "service", "member's session", "program"]
FIRST_WITH_OPENID = ["openid", "group", "webhook", "client", "invitation", "tokens"]
# Not created again after a request has used them, and created again after every request.
LASTING = {"account", "stranger", "developer", "admin", "openid", "application", "browser"}
FRAGILE = {"code", "device", "first code", "next code"}

# What the parameters of paths stand for, where that is not the variable of their name. The first match counts.
PARAMETERS = [
    (
        r"^/api/(?!v1)",
        {"user": "ada", "role": "editor", "permission": "draft", "workflow": "draft", "key": "<<key_id>>"},
    ),
    (r"/clients/\{client\}/secrets", {"key": "<<secret>>"}),
    (r"/confirm$", {"user": "me", "factor": "<<novice_factor>>"}),
    (r"/factors/(totp|passkeys|recovery-codes)", {"user": "me"}),
    (r"/factors|/devices", {"user": "<<careful>>", "factor": "<<careful_factor>>", "device": "none"}),
    (r"\{account\}/(settings|signing-keys)$", {"account": "<<spare>>"}),
    (r"", {"kind": "invitation", "language": "en", "mail": "1-0", "node": "9", "token": "none"}),
]
# Who sends a request that needs a bearer token. The first match counts.
CALLERS = [
    (r"^/api/v1/(admin|auth/introspect)", "admin"),
    (r"^/api/v1/", "member"),
    (r"^/api/", "holder"),
    (r"/factors/\{factor\}/confirm$", "novice_token"),
    (r"/factors/recovery-codes$", "careful_token"),
    (r"/factors/(totp|passkeys)|/users/\{user\}/password$", "access"),
    (r"\{account\}/(settings|signing-keys)$", "spare_root"),
    (r"", "root"),
]
QUERIES = {
    r"GET .*/check$": "permission=orders:read&user=<<login>>",
    r"/who-can$": "permission=orders:read",
    r"DELETE .*/roles$": "name=<<role>>",
    r"/events$": "after=0&until=1",
}
# What replaces members of the examples in the specification, where an example has them. Later matches count more.
MEMBERS: dict[str, dict[str, Any]] = {
    r"": {
        "name": NAME,
        "username": NAME,
        "clientId": NAME,
        "id": NAME,
        "email": EMAIL,
        "emails": [EMAIL],
        "url": RECEIVER,
    }
    | {"password": PASSWORD, "current_password": PASSWORD, "currentPassword": PASSWORD, "new_password": NEW_PASSWORD}
    | {"login": "<<login>>", "user": "<<login>>", "accountId": "<<account>>", "members": ["users/<<user>>"]}
    | {"token": "<<access>>", "refresh_token": "<<refresh>>", "api_key": "<<api_key>>"}
    | {"checks": [{"permission": "orders:read", "user": "<<login>>"}], "preconditions": []}
    | {"actions": [{"action": "create_role", "name": NAME}], "expires_at": "<<tomorrow>>"},
    r"(?i)SignInAsRootUser|/v1/sign-in$": {"email": "<<spare_root_email>>"},
    r"(?i)SignInAsIAMUser": {"email": "<<login>>"},
    r"/service-accounts/sign-in": {"name": "<<service_name>>"},
    r"/api/apikeys": {"api_key": "<<user_key>>", "permission": "draft"},
    r"/api/keys": {"rotate_key": "<<rotate_key>>"},
    r"/api/v1/auth": {"token": "<<member>>", "refresh_token": "<<member_refresh>>", "username": "<<username>>"}
    | {"client_id": "<<program>>", "client_secret": "<<program_secret>>"},
    r"/service-token": {"scope": "read:data", "audience": []},
    r"/invitations/accept": {"token": "<<invitation_link>>"},
    r"/password-reset/complete": {"token": "<<reset_link>>", "password": NEW_PASSWORD},
    r"/email/confirm": {"token": "<<address_link>>"},
    r"/sign-in/email/code": {"flow": "<<email_flow>>", "code": "<<email_code>>"},
    r"/sign-in/factor": {"flow": "<<flow>>", "code": "<<careful_next>>"},
    r"/confirm$": {"code": "<<novice_code>>"},
}


def request(method: str, path: str, schemes: list[str], example: Any) -> Step:
    """A request that the operation accepts, from the example of its body."""
    name = f"{method} {path}"
    values = {
        key: value for pattern, each in reversed(PARAMETERS) if re.search(pattern, path) for key, value in each.items()
    }
    filled = re.sub(r"\{(\w+)\}", lambda found: values.get(found[1], f"<<{found[1]}>>"), path)
    filled += "".join(f"?{query}" for pattern, query in QUERIES.items() if re.search(pattern, name))
    members = {
        key: value for pattern, each in MEMBERS.items() if re.search(pattern, name) for key, value in each.items()
    }
    body = None if example is None else {key: members.get(key, value) for key, value in example.items()}
    by = next(caller for pattern, caller in CALLERS if re.search(pattern, path)) if schemes else None
    return send(method, filled, body, by)


def openid() -> list[tuple[str, Step, dict[str, Any], list[str]]]:
    """The endpoints of the OpenID Provider, which the specification does not describe, in the form of `operations`."""
    browser = {"headers": {"cookie": "<<cookie>>"}}
    device = {"grant_type": "urn:ietf:params:oauth:grant-type:device_code", "device_code": "<<device_code>>"}
    exchange = {"grant_type": "urn:ietf:params:oauth:grant-type:token-exchange", "subject_token": "<<bearer>>"}
    exchange["subject_token_type"] = "urn:ietf:params:oauth:token-type:access_token"
    registration = {"client_name": NAME, "redirect_uris": [CALLBACK], "token_endpoint_auth_method": "none"}
    options = ["prompt", "max_age", "response_mode", "acr_values", "resource", "request_uri", "id_token_hint", "claims"]
    logout = f"{OIDC}/logout?id_token_hint=<<hint>>&post_logout_redirect_uri={CALLBACK}&state=s"
    pages = ["sign-in", "registration", "reset", "password", "factors", "apps", "device", "link"]
    documents = [".well-known/openid-configuration", ".well-known/oauth-authorization-server", "jwks.json"]
    steps = {path: (send("GET", f"{OIDC}/{path}"), list[str]()) for path in documents + pages}
    steps |= {
        "authorize": (send("GET", authorize()), [*AUTHORIZE, *options]),
        "authorize with a session": (send("GET", authorize()) | browser, [*AUTHORIZE, *options]),
        "authorize with prompt=none": (send("GET", authorize(prompt="none")), []),
        "authorize as a form": (form("authorize", AUTHORIZE), []),
        "sign-in as a form": (form("sign-in", {"r": "<<pending>>", "login": "<<login>>", "password": PASSWORD}), []),
        "par": (form("par", AUTHORIZE | CLIENT), []),
        "token for a code": (form("token", REDEEM | CLIENT), []),
        "token for a refresh token": (
            form("token", {"grant_type": "refresh_token", "refresh_token": "<<renewal>>"} | CLIENT),
            [],
        ),
        "token for a client": (
            form("token", {"grant_type": "client_credentials", "scope": "orders:read"} | CLIENT),
            [],
        ),
        "token for a device": (form("token", device | CLIENT), []),
        "token for a token": (form("token", exchange | CLIENT), []),
        "device-authorization": (form("device-authorization", CLIENT | {"scope": "openid"}), []),
        "userinfo": (send("GET", f"{OIDC}/userinfo", None, "bearer"), []),
        "introspect": (form("introspect", CLIENT | {"token": "<<bearer>>", "token_type_hint": "access_token"}), []),
        "revoke": (form("revoke", CLIENT | {"token": "<<renewal>>"}), []),
        "register": (post(f"{OIDC}/register", registration, None), []),
        "logout": (send("GET", logout), ["id_token_hint", "post_logout_redirect_uri", "state", "client_id"]),
    }
    return [
        (
            f"{step['method']} /oidc/{{account}}/{name}",
            step,
            {key: {"type": "string"} for key in step.get("body", {})},
            parameters,
        )
        for name, (step, parameters) in steps.items()
    ]


# Requests with values that matter.
CASES: dict[str, Step] = {
    **{
        f"user called {name}": post(f"{AT}/users", PERSON | {"name": name})
        for name in ["system", "by-id", "key-holder"]
    },
    "service account called anonymous": post(f"{AT}/service-accounts", {"name": "anonymous"}),
    "role with an unknown iam: permission": post(f"{AT}/roles", {"name": NAME, "permissions": ["iam:none"]}),
    "user with an international domain": post(f"{AT}/users", PERSON | {"email": "ü@bücher.example"})
    | {"values": [".email"]},
    "user with a name that is taken": post(f"{AT}/users", PERSON | {"name": "<<service_name>>", "email": "<<login>>"}),
    "user with a short password": post(f"{AT}/users", PERSON | {"password": "x"}),
    "sign-in with a wrong password": post(f"{AT}/sign-in", {"login": "<<login>>", "password": NEW_PASSWORD}, None),
    "user with a stale If-Match": send("PATCH", f"{AT}/users/<<user>>", {"first_name": "A"}, "root")
    | {"headers": {"if-match": '"1"'}},
    "role as XML": post(f"{AT}/roles", {"name": NAME}) | {"headers": {"content-type": "application/xml"}},
    "users with a wrong consistency": send("GET", f"{AT}/users", None, "root")
    | {"headers": {"conclave-consistency": "x"}},
    "users with a malformed token": send("GET", f"{AT}/users") | {"token": "x"},
    "profile with a malformed token": send("GET", "/api/v1/users/profile") | {"token": "x"},
    "profile as typed clients send it": send(
        "PUT", "/api/v1/users/profile", {"firstName": "New", "lastName": None, "email": None}, "member"
    ),
    **{f"unknown path below {at}": send("GET", f"{at}/none") for at in ["/v1", "/iam/v1", "/api/v1", "/api"]},
    **{f"unknown method of {at}": send("PATCH", at) for at in ["/v1/sign-in", "/api/v1/auth/token", "/api/roles"]},
}
