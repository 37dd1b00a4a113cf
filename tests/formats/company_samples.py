"""The requests and fixtures for what 0.4.0 added. They change how sign-ins work, so they have their own accounts."""

from typing import Any
from urllib.parse import urlencode

from credentials import CALLBACK, CHALLENGE, PASSWORD
from partners import PROVIDER_KEY, READER_DN, SECRET
from peers import BASE
from provisioning import ENTERPRISE
from replay import SAML_APPLICATION, SAML_PROVIDER, Step
from saml_peers import create_certificate
from samples import AT, EMAIL, NAME, PERSON, account, post, send

FIRM = "/v1/accounts/<<firm>>"
# An account has room for only a few providers and directories, so this one is replaced after each change.
BRANCH = "/v1/accounts/<<branch>>"
CRM = "/saml/<<firm>>/idp/<<crm>>"
SP = "/saml/<<firm>>/sp/<<idp>>"
SCIM = "/scim/v2"
# Saves the path of a redirect within the cluster.
REDIRECT = f"location ^{BASE}(.*)"

PHONE = "+447700900123"
GATEWAY = {"kind": "http", "url": "<<gateway>>", "authorization": "Bearer key", "prefixes": ["+44"]}
# The nodes do not allow this host, so nothing is sent there.
NOWHERE = "https://127.0.0.1:<<own_port>>"
SOURCE = {"kind": "oauth", "url": NOWHERE, "client_id": "conclave", "client_secret": SECRET}
PROVIDER = {"id": NAME, "name": "Partner", "kind": "oidc", "issuer": NOWHERE, "client_id": "c", "client_secret": SECRET}
SAML = {"entity_id": SAML_APPLICATION, "acs_urls": [f"{SAML_APPLICATION}/acs"], "idp_initiated": True}
SAML |= {"logout_url": f"{SAML_APPLICATION}/logout"}
EVERYONE = {"name": "Application", "access": {"everyone": True}}
CONFIG = {"config": {"version": 1, "name": "platform", "roles": {NAME: {"permissions": ["deploy:*"]}}}}
TABLE = f"email,groups\n{EMAIL},Imported\nno address,\n"

SCIM_USER = {"userName": NAME, "externalId": NAME, "name": {"givenName": "Ada", "familyName": "King"}, "active": True}
SCIM_USER |= {"emails": [{"value": EMAIL, "type": "work", "primary": True}], ENTERPRISE: {"department": "Sales"}}
SCIM_USER |= {"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User", ENTERPRISE]}
SCIM_GROUP = {"displayName": NAME, "externalId": NAME, "members": [{"value": "<<scim_user>>"}]}
SCIM_GROUP |= {"schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"]}


def in_firm(method: str, path: str, body: Any = None, /, **save: str) -> Step:
    return send(method, FIRM + path, body, "firm_root", **save)


def in_branch(method: str, path: str, body: Any = None, /, **save: str) -> Step:
    return send(method, BRANCH + path, body, "branch_root", **save)


def by_scim(method: str, path: str, body: Any = None, /, **save: str) -> Step:
    return send(method, SCIM + path, body, "scim_key", **save)


def sign_in_to_firm(login: str, **save: str) -> Step:
    return post(f"{FIRM}/sign-in", {"login": login, "password": PASSWORD}, None, **save)


def add_cookie(step: Step, cookie: str) -> Step:
    return step | {"headers": step.get("headers", {}) | {"cookie": f"<<{cookie}>>"}}


def wait_for_slot(step: Step) -> Step:
    """A node runs few imports, exports and plans at a time, and an earlier one may still have its slot."""
    return step | {"while": {".status": 429}}


def start_import(**save: str) -> Step:
    return wait_for_slot(in_firm("POST", "/imports?file_name=staff.csv", **save)) | {"raw": TABLE}


def wait_for_end(step: Step) -> Step:
    return step | {"while": {".state": "running"}}


def check_proxy(uri: str, suffix: str = "", **save: str) -> Step:
    headers = {"x-forwarded-method": "GET", "x-forwarded-proto": "https", "x-forwarded-host": "wiki.example.com"}
    headers |= {"x-forwarded-uri": uri, "accept": "text/html"}
    return send("GET", f"/forward-auth/<<firm>>/<<wiki>>{suffix}", **save) | {"headers": headers}


def authorize_portal(**more: str) -> str:
    query = {"client_id": "<<portal>>", "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid"}
    query |= {"code_challenge": CHALLENGE, "code_challenge_method": "S256"}
    return f"/oidc/<<firm>>/authorize?{urlencode(query | more, safe='<>')}"


FIXTURES: dict[str, list[Step]] = {
    "firm": [
        *account("firm", "firm_root"),
        in_firm("PUT", "/sms", GATEWAY),
        in_firm("PATCH", "/settings", {"status_lists": True, "second_factor_kinds": ["totp", "sms"]}),
        in_firm("POST", "/roles", {"name": "editor", "permissions": ["record:write"]}),
    ],
    "branch": account("branch", "branch_root"),
    "employee": [
        in_firm("POST", "/users", PERSON | {"attributes": {"quota": 5}}, employee=".id", employee_email=".email"),
    ],
    "employee's session": [
        sign_in_to_firm(
            "<<employee_email>>",
            employee_token=".access_token",
            status_list=r".access_token.status.status_list.uri (\w+)$",
        ),
    ],
    "nested groups": [
        in_firm("POST", "/groups", {"name": f"outer-{NAME}"}, outer=".id"),
        in_firm("POST", "/groups", {"name": f"inner-{NAME}"}, inner=".id"),
        in_firm("PUT", "/groups/<<outer>>/members/groups/<<inner>>"),
    ],
    "binding": [
        in_firm(
            "POST",
            "/bindings",
            {
                "principal": "users/<<employee>>",
                "role": "editor",
                "on": "record/1",
                "expires_at": "2099-01-01T00:00:00Z",
            },
            binding=".id",
        ),
    ],
    "portal": [
        in_firm(
            "POST",
            "/clients",
            EVERYONE
            | {"type": "public", "redirect_uris": [CALLBACK], "home_page": CALLBACK, "launcher": {"description": "D"}}
            | {"claims": [{"name": "quota", "from": "attributes.quota"}]},
            portal=".id",
        ),
    ],
    "firm's browser": [
        in_firm("POST", "/users", PERSON),
        send("GET", authorize_portal(), firm_request="redirect.r"),
        send("POST", "/oidc/<<firm>>/sign-in", firm_cookie="cookie")
        | {"form": {"r": "<<firm_request>>", "login": NAME, "password": PASSWORD}},
    ],
    "SAML application": [in_firm("POST", "/clients", EVERYONE | {"id": NAME, "saml": SAML}, crm=".id")],
    "rotating SAML application": [in_firm("POST", "/clients", EVERYONE | {"saml": SAML}, rotating=".id")],
    "SAML key": [in_firm("POST", "/clients/<<rotating>>/saml/keys", saml_key=".id")],
    "LDAP application": [in_firm("POST", "/clients", EVERYONE | {"id": NAME, "ldap": {"posix": True}}, hosts=".id")],
    "app password": [
        post(
            f"{FIRM}/users/me/app-passwords",
            {"client": "<<hosts>>", "label": "L"},
            "employee_token",
            app_password=".id",
        ),
    ],
    "proxy": [
        in_firm(
            "POST",
            "/clients",
            EVERYONE | {"proxy": {"origins": ["https://wiki.example.com"], "public_paths": ["/health"]}},
            wiki=".id",
        ),
    ],
    "proxy session": [
        check_proxy("/", proxy_start=REDIRECT, proxy_nonce="cookie"),
        add_cookie(send("GET", "<<proxy_start>>", proxy_callback="location example.com(.*)"), "firm_cookie"),
        add_cookie(check_proxy("<<proxy_callback>>", proxy_cookie="cookie"), "proxy_nonce"),
    ],
    "provider": [
        in_firm("DELETE", "/identity-providers/partner") | {"fails": True},
        in_firm("POST", "/identity-providers", PROVIDER | {"id": "partner"}, provider=".id"),
    ],
    "SAML provider": [
        in_firm(
            "POST",
            "/identity-providers",
            {"id": NAME, "name": "Partner", "kind": "saml", "entity_id": SAML_PROVIDER, "sso_url": SAML_PROVIDER}
            | {"certificates": [create_certificate(PROVIDER_KEY)], "attributes": {"email": "contact"}}
            | {"create": True, "domains": ["example.com"]},
            idp=".id",
        ),
    ],
    "rotating SAML provider": [
        in_branch(
            "POST",
            "/identity-providers",
            {"id": NAME, "name": "Partner", "kind": "saml", "entity_id": SAML_PROVIDER, "sso_url": SAML_PROVIDER}
            | {"certificates": [create_certificate(PROVIDER_KEY)]},
            rotating_idp=".id",
        ),
    ],
    "provider's SAML key": [in_branch("POST", "/identity-providers/<<rotating_idp>>/saml/keys", idp_key=".id")],
    "SAML response": [
        send("GET", authorize_portal(), idp_request="redirect.r"),
        send(
            "GET", "/oidc/<<firm>>/providers/<<idp>>/start?r=<<idp_request>>", idp_url="location", idp_cookie="cookie"
        ),
        {"assertion": "<<idp_url>>", "for": BASE + SP, "save": {"saml_response": EMAIL}},
    ],
    "posted SAML response": [
        send("POST", f"{SP}/acs", after_acs=REDIRECT) | {"form": {"SAMLResponse": "<<saml_response>>"}},
    ],
    "identity": [
        in_firm("POST", "/users/<<employee>>/identities", {"provider": "<<idp>>", "subject": NAME}, identity=".id")
    ],
    "LDAP provider": [
        in_branch(
            "POST",
            "/identity-providers",
            {"id": NAME, "name": "Corp", "kind": "ldap", "urls": ["<<ldap>>"], "create": True, "sync_minutes": 0}
            | {"bind_dn": READER_DN, "bind_password": SECRET, "users_base": "dc=corp", "groups_base": "dc=corp"},
            corp=".id",
        ),
        in_branch("POST", "/identity-providers/<<corp>>/sync", {}),
        wait_for_end(in_branch("GET", "/identity-providers/<<corp>>/sync")),
    ],
    "directory": [in_branch("POST", "/directories", {"name": NAME}, directory=".id", directory_key=".key_id")],
    "SCIM directory": [in_firm("POST", "/directories", {"name": NAME}, scim_directory=".id", scim_key=".api_key")],
    "SCIM user": [by_scim("POST", "/Users", SCIM_USER, scim_user=".id")],
    "SCIM group": [by_scim("POST", "/Groups", SCIM_GROUP, scim_group=".id")],
    "import": [start_import(import_id=".id"), wait_for_end(in_firm("GET", "/imports/<<import_id>>"))],
    "password source": [
        *account("lazy", "lazy_root"),
        send("PUT", "/v1/accounts/<<lazy>>/password-source", SOURCE, "lazy_root"),
        send("PUT", "/v1/accounts/<<lazy>>/sms", GATEWAY, "lazy_root"),
        send("PUT", "/v1/accounts/<<lazy>>/mail/support", {"email": EMAIL}, "lazy_root"),
    ],
    "phone": [
        in_firm("POST", "/users", PERSON),
        sign_in_to_firm(NAME, texter_token=".access_token"),
        post(f"{FIRM}/users/me/factors/sms", {"phone": PHONE}, "texter_token", phone=".id"),
        {"sms": PHONE, "save": {"sms_code": r"(\d{6})"}},
        post(f"{FIRM}/users/me/factors/<<phone>>/confirm", {"code": "<<sms_code>>"}, "texter_token"),
        # Otherwise the next message has to wait for 30 seconds.
        in_firm("DELETE", f"/users/{NAME}/lockout"),
        sign_in_to_firm(NAME, sms_flow=".flow") | {"fails": True},
    ],
}
# Created before all reads, so that lists have items.
FIRST = ["portal", "binding", "identity", "app password", "import", "SCIM group", "SAML application"]
LASTING = {"firm", "portal", "firm's browser", "SAML application", "LDAP application", "proxy", "SAML provider"}
LASTING |= {"SCIM directory", "import"}
FRAGILE = {"SAML response", "posted SAML response"}


def list_requests() -> dict[str, Step]:
    """The good request of each new operation, by its method and its path below the account."""
    lazy = "/v1/accounts/<<lazy>>"
    employee = "/users/<<employee>>"
    nesting = "/groups/<<outer>>/members/groups"
    own = f"{FIRM}/users/me"
    client_keys = "/clients/<<rotating>>/saml/keys"
    provider_keys = "/identity-providers/<<rotating_idp>>/saml/keys"
    binding = {"principal": "users/<<employee>>", "role": "editor", "on": "record/2"}
    manager = {"directory": "<<scim_directory>>"}

    steps = {
        "/bindings": [in_firm("GET", "/bindings"), in_firm("POST", "/bindings", binding)],
        "/bindings/{binding}": [in_firm("DELETE", "/bindings/<<binding>>")],
        "/clients/{client}/access": [in_firm("GET", "/clients/<<portal>>/access?user=<<employee_email>>")],
        "/clients/{client}/preview": [
            in_firm("POST", "/clients/<<portal>>/preview", {"user": "<<employee>>", "scope": "openid profile email"}),
        ],
        "/clients/{client}/saml": [in_firm("GET", "/clients/<<crm>>/saml")],
        "/clients/{client}/saml/preview": [in_firm("GET", "/clients/<<crm>>/saml/preview?user=<<employee>>")],
        "/clients/{client}/saml/keys": [in_firm(method, client_keys) for method in ["GET", "POST"]],
        "/clients/{client}/saml/keys/{key}": [in_firm("DELETE", f"{client_keys}/<<saml_key>>")],
        "/clients/{client}/saml/keys/{key}/activate": [in_firm("POST", f"{client_keys}/<<saml_key>>/activate")],
        "/config": [wait_for_slot(in_firm("GET", "/config"))],
        "/config/plan": [wait_for_slot(in_firm("POST", "/config/plan", CONFIG))],
        "/config/apply": [wait_for_slot(in_firm("POST", "/config/apply", CONFIG))],
        "/directories": [in_firm("GET", "/directories"), in_branch("POST", "/directories", {"name": NAME})],
        "/directories/{directory}": [
            *(in_branch(method, "/directories/<<directory>>") for method in ["GET", "DELETE"]),
            in_branch("PATCH", "/directories/<<directory>>", {"passwords": True}),
        ],
        "/directories/{directory}/keys": [
            in_branch("GET", "/directories/<<directory>>/keys"),
            in_branch("POST", "/directories/<<directory>>/keys", {"label": "L"}),
        ],
        "/directories/{directory}/keys/{key}": [
            in_branch("DELETE", "/directories/<<directory>>/keys/<<directory_key>>")
        ],
        "/export": [wait_for_slot(in_firm("GET", "/export"))],
        "/groups/{group}/managed-by": [in_firm("PUT", "/groups/<<inner>>/managed-by", manager)],
        "/groups/{group}/members/groups": [in_firm("GET", nesting)],
        "/groups/{group}/members/groups/{member}": [
            in_firm(method, f"{nesting}/<<inner>>") for method in ["PUT", "DELETE"]
        ],
        "/identity-providers": [
            in_firm("GET", "/identity-providers"),
            in_branch("POST", "/identity-providers", PROVIDER),
        ],
        "/identity-providers/{provider}": [
            *(in_firm(method, "/identity-providers/<<provider>>") for method in ["GET", "DELETE"]),
            in_firm("PATCH", "/identity-providers/<<provider>>", {"create": True}),
        ],
        "/identity-providers/{provider}/saml/keys": [in_branch(method, provider_keys) for method in ["GET", "POST"]],
        "/identity-providers/{provider}/saml/keys/{key}": [in_branch("DELETE", f"{provider_keys}/<<idp_key>>")],
        "/identity-providers/{provider}/saml/keys/{key}/activate": [
            in_branch("POST", f"{provider_keys}/<<idp_key>>/activate"),
        ],
        "/identity-providers/{provider}/sync": [
            in_branch("GET", "/identity-providers/<<corp>>/sync"),
            in_branch("POST", "/identity-providers/<<corp>>/sync", {"dry_run": True}),
        ],
        "/identity-providers/{provider}/test": [in_branch("POST", "/identity-providers/<<corp>>/test")],
        "/imports": [in_firm("GET", "/imports"), start_import()],
        "/imports/{import}": [in_firm("GET", "/imports/<<import_id>>")],
        "/imports/{import}/report": [in_firm("GET", "/imports/<<import_id>>/report")],
        "/imports/{import}/stop": [in_firm("POST", "/imports/<<import_id>>/stop")],
        "/mail/support": [
            *(send(method, f"{lazy}/mail/support", None, "lazy_root") for method in ["GET", "DELETE"]),
            in_branch("PUT", "/mail/support", {"email": EMAIL}),
        ],
        "/password-source": [
            *(send(method, f"{lazy}/password-source", None, "lazy_root") for method in ["GET", "DELETE"]),
            in_branch("PUT", "/password-source", SOURCE),
        ],
        "/sign-in/sms": [post(f"{FIRM}/sign-in/sms", {"flow": "<<sms_flow>>"}, None)],
        "/sms": [
            *(send(method, f"{lazy}/sms", None, "lazy_root") for method in ["GET", "DELETE"]),
            in_branch("PUT", "/sms", GATEWAY),
        ],
        "/sms/test": [post(f"{lazy}/sms/test", {"phone": PHONE}, "lazy_root")],
        "/status-lists/{list}": [send("GET", f"{FIRM}/status-lists/<<status_list>>")],
        "/users/{user}/app-passwords": [
            in_firm("GET", f"{employee}/app-passwords"),
            post(f"{own}/app-passwords", {"client": "<<hosts>>", "label": "Phone"}, "employee_token"),
        ],
        "/users/{user}/app-passwords/{app_password}": [in_firm("DELETE", f"{employee}/app-passwords/<<app_password>>")],
        "/users/{user}/applications": [in_firm("GET", f"{employee}/applications")],
        "/users/{user}/attributes": [
            in_firm("GET", f"{employee}/attributes"),
            in_firm("PUT", f"{employee}/attributes", {"department": "Finance"}),
        ],
        "/users/{user}/email/verify": [in_firm("POST", f"{employee}/email/verify", {"email": "<<employee_email>>"})],
        "/users/{user}/factors/sms": [post(f"{own}/factors/sms", {"phone": PHONE}, "employee_token")],
        "/users/{user}/identities": [
            in_firm("GET", f"{employee}/identities"),
            in_firm("POST", f"{employee}/identities", {"provider": "<<idp>>", "subject": NAME}),
        ],
        "/users/{user}/identities/{identity}": [in_firm("DELETE", f"{employee}/identities/<<identity>>")],
        "/users/{user}/managed-by": [in_firm("PUT", f"{employee}/managed-by", manager)],
    }
    return {f"{step['method']} /v1/accounts/{{account}}{path}": step for path, each in steps.items() for step in each}


def list_scim_endpoints() -> dict[str, tuple[Step, list[str]]]:
    selection = ["attributes", "excludedAttributes"]
    query = ["filter", "startIndex", "count", *selection]
    search = {"schemas": ["urn:ietf:params:scim:api:messages:2.0:SearchRequest"], "filter": "id pr", "count": 100}
    patch = {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"]}
    patch["Operations"] = [{"op": "replace", "path": "externalId", "value": NAME}]

    documents = [
        "/ServiceProviderConfig",
        "/ResourceTypes",
        "/ResourceTypes/User",
        "/Schemas",
        f"/Schemas/{ENTERPRISE}",
    ]
    endpoints = {f"GET {SCIM}{path}": (by_scim("GET", path), list[str]()) for path in documents}
    endpoints[f"POST {SCIM}/.search"] = (by_scim("POST", "/.search", search), [])
    for kind, body, variable in [("Users", SCIM_USER, "scim_user"), ("Groups", SCIM_GROUP, "scim_group")]:
        one = f"/{kind}/<<{variable}>>"
        endpoints |= {
            f"GET {SCIM}/{kind}/{{id}}": (by_scim("GET", one), selection),
            f"GET {SCIM}/{kind}": (by_scim("GET", f"/{kind}"), query),
            f"POST {SCIM}/{kind}/.search": (by_scim("POST", f"/{kind}/.search", search), []),
            f"POST {SCIM}/{kind}": (by_scim("POST", f"/{kind}", body), []),
            f"PUT {SCIM}/{kind}/{{id}}": (by_scim("PUT", one, body), []),
            f"PATCH {SCIM}/{kind}/{{id}}": (by_scim("PATCH", one, patch), ["attributes"]),
            f"DELETE {SCIM}/{kind}/{{id}}": (by_scim("DELETE", one), []),
        }
    return endpoints


def list_browser_endpoints() -> dict[str, tuple[Step, list[str]]]:
    idp = "/saml/{account}/idp/{client}"
    sp = "/saml/{account}/sp/{provider}"
    proxy = "/forward-auth/{account}/{client}"
    message = ["SAMLRequest", "RelayState", "SigAlg", "Signature"]
    sso = send("GET", f"{CRM}/sso?SAMLRequest=<<AuthnRequest_in_url>>")
    logout = send("GET", f"{CRM}/logout?SAMLRequest=<<LogoutRequest_in_url>>")

    return {
        f"GET {idp}/metadata": (send("GET", f"{CRM}/metadata"), []),
        f"GET {idp}/sso": (sso, message),
        f"GET {idp}/sso with a session": (add_cookie(sso, "firm_cookie"), []),
        f"POST {idp}/sso": (send("POST", f"{CRM}/sso") | {"form": {"SAMLRequest": "<<AuthnRequest>>"}}, []),
        f"GET {idp}/start": (add_cookie(send("GET", f"{CRM}/start"), "firm_cookie"), []),
        f"GET {idp}/logout": (logout, message),
        f"POST {idp}/logout": (send("POST", f"{CRM}/logout") | {"form": {"SAMLRequest": "<<LogoutRequest>>"}}, []),
        f"GET {sp}/metadata": (send("GET", f"{SP}/metadata"), []),
        f"POST {sp}/acs": (send("POST", f"{SP}/acs") | {"form": {"SAMLResponse": "<<saml_response>>"}}, []),
        f"GET the page after {sp}/acs": (add_cookie(send("GET", "<<after_acs>>"), "idp_cookie"), []),
        "GET /oidc/{account}/authorize with idp_hint": (send("GET", authorize_portal(idp_hint="<<idp>>")), []),
        f"GET {proxy}": (check_proxy("/"), []),
        f"GET {proxy}/nginx": (check_proxy("/", "/nginx"), []),
        f"GET {proxy} for a public path": (check_proxy("/health"), []),
        f"GET {proxy} with a session": (add_cookie(check_proxy("/"), "proxy_cookie"), []),
    }


def list_endpoints() -> list[tuple[str, Step, dict[str, Any], list[str]]]:
    """SCIM, SAML and forward auth, which the specification does not describe, in the form of `operations`."""
    endpoints = []
    for name, (step, parameters) in (list_scim_endpoints() | list_browser_endpoints()).items():
        members = {
            key: {"type": "string"} if isinstance(value, str) else {} for key, value in step.get("body", {}).items()
        }
        endpoints.append((name, step, members, parameters))
    return endpoints


# New values in older operations, and requests that must be rejected.
CASES: dict[str, Step] = {
    "check on a resource": in_firm(
        "POST", "/check", {"user": "<<employee>>", "permission": "write", "resource": {"type": "record", "id": "1"}}
    ),
    "role from a template": in_firm("POST", "/roles", {"name": NAME, "template": "help-desk"}),
    "role that manages others": in_firm("POST", "/roles", {"name": NAME, "manages": {"roles": ["editor"]}}),
    "user with an invitation": in_firm("POST", "/users", {"email": EMAIL, "invite": True, "groups": ["<<outer>>"]}),
    "client with Keycloak's format": in_firm(
        "POST",
        "/clients",
        {"name": NAME, "redirect_prefixes": [f"{CALLBACK}/"], "subject": "legacy_id", "token_format": "keycloak"}
        | {"api_access": {"user": ["iam:users:read"]}},
    ),
    "webhook with a header": post(
        f"{AT}/webhooks", {"url": NOWHERE, "types": ["account.reopen"], "header": {"name": "X-Key", "value": "key"}}
    ),
    "groups in a cycle": in_firm("PUT", "/groups/<<inner>>/members/groups/<<outer>>"),
    "managed user": in_firm("PATCH", "/users/<<scim_user>>", {"first_name": "A"}),
    "configuration with an error": in_firm("POST", "/config/plan", {"config": {"version": 1, "rolls": {}}}),
    "SCIM user with a stale If-Match": by_scim("PUT", "/Users/<<scim_user>>", SCIM_USER)
    | {"headers": {"if-match": 'W/"1"'}},
    "SCIM user with an address that is taken": by_scim(
        "POST", "/Users", {"userName": NAME, "emails": [{"value": "<<employee_email>>"}]}
    )
    | {"values": [".scimType"]},
    **{
        f"{SCIM}{path}": by_scim(method, path) for method, path in [("POST", "/Bulk"), ("GET", "/Me"), ("GET", "/none")]
    },
}
