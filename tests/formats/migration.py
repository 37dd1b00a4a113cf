"""What comes from another system: imported users with their password hashes, clients, and a lazy migration."""

import base64
import json
import time
from typing import Any

from credentials import ALWAYS, DAY, PASSWORD, Browser, Issued, Outcomes
from nodes import call, must
from partners import BROKEN_LOGIN, PARTNER_URL, SECRET
from peers import claims_of, totp, wait_for
from saml_peers import format_time
from tenant import Tenant

OLD_PASSWORD = "KettleOnShelf9"
# One hash of that password for each form that nodes store, by username. The costs are low, to keep the check quick.
HASHES = {
    "argon2id": "$argon2id$v=19$m=256,t=1,p=1$c2FsdHNhbHRzYWx0$dDoEu/R1FWSwl2/M1ChAfw",
    "argon2i": "$argon2i$v=19$m=256,t=1,p=1$c2FsdHNhbHRzYWx0$5z9YBa5aIE7g9FlplRpKBA",
    "argon2d": "$argon2d$v=19$m=256,t=1,p=1$c2FsdHNhbHRzYWx0$MN75vbzH5EtV0hJZwQSBrw",
    "bcrypt": "$2b$04$abcdefghijklmnopqrstuuXPlZER2TSFjznBFY2Y3NyLh7qq45UyG",
    "bcrypt-sha256": "bcrypt_sha256$$2b$04$abcdefghijklmnopqrstuuHWpuabaIzKkQswsWPHVLE5IJ5yTwcX.",
    "pbkdf2-sha1": "pbkdf2_sha1$1000$saltsalt$WHQ5GeAkW6GdoXEz3oWD8XYQumY=",
    "pbkdf2-sha256": "pbkdf2_sha256$1000$saltsalt$WMNrmyI6WeobhL1p7LLbiBUFVfGOT4Xca+KA5bKKS1s=",
    "scrypt": "scrypt$256$saltsalt$8$1$"
    "NOpuy8m1xYwPUmWNazZLWz+pkFSuNrd57olk8tXq9OvBPeAFMz3tavIA14a2RAGiGs6bVvwP3G4xrwFojxLiLg==",
    "sha256-crypt": "$5$rounds=1000$saltsalt$GlwP3I2d7gmPGMWEjkFxAWMiu/rnl/T0dxZM1Tagu99",
    "sha512-crypt": "$6$rounds=1000$saltsalt$"
    "K72Ll.ebyaxtytrO0iDvBoZctTAn1/Zn8ZX0y4tDVX6.jV1u1dzfqYSimszh2jShMV6qL.fjj3H3RyktathT11",
    "yescrypt": "$y$j75$F5Jx5fExrKuPp53xLKQ..1$P.ipLos99DpXs86LIPu9QS0nR1XlCv0z2njsqkYxabA",
    "md5-crypt": "$1$saltsalt$rZZsRQ6JRLZF5ToXVLPoB0",
    "apr1": "$apr1$saltsalt$NIdA7AzuSBnzWCk9HxvNv.",
    "phpass": "$P$6saltsalt3Vwejl5RbMmKfXEU9tE4G1",
    "django-md5": "md5$saltsalt$9a25e062661c106744fb6e756daf169e",
    "sha1": "{SHA}iidhnLMLjcedloen8LsEWVB0guc=",
    "salted-sha256": "{SSHA256}IG1a3HLZOgizqWEj+GZKdtV5984nMM0ro/ZLWg+tl8BzYWx0",
    "salted-sha512": "{SSHA512}"
    "DcoAYTmW3kBZqsoILZGEuLAQcIPA9iNwugAI0Qn60iZ3ZtKJh8FBCnsd6+hIIhcYA8OrzFED6AROrAxxnpjvpHNhbHQ=",
}
DEVISE = {
    "file": "id,email,encrypted_password,reset_password_token,confirmed_at\n"
    "4711,devise@example.com,$2a$04$abcdefghijklmnopqrstuupAhKMX/kL7E7YEwoz/BpsAE7WBoJEzi,,2026-01-02 03:00:00\n",
    "pepper": "pepper-of-the-app",
}
FIREBASE_USER = {
    "localId": "firebase0000000000000000001",
    "email": "firebase@example.com",
    "emailVerified": True,
    "passwordHash": "FJnoY44s6NnypCItzMjb26ERPcq3X1XOnMFq3QFmqvE=",
    "salt": "c2FsdHNhbHQ=",
}
FIREBASE = {
    "file": json.dumps({"users": [FIREBASE_USER]}),
    "hash_config": "hash_config {\nalgorithm: SCRYPT,\n"
    "base64_signer_key: AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=,\n"
    "base64_salt_separator: Bw==,\nrounds: 8,\nmem_cost: 8,\n}\n",
}
KEYCLOAK_HASH = "PzsKBCxfExtTCEm34013kKPOslc3KlKazkpFVC45XeepPT7eXoqs+6NttioQ6+fGf3GkzTmTqjGT0tSJMv8uEw=="
KEYCLOAK_TOTP = "twenty bytes of key."
# Short enough to count as weak.
SHOP = {"client_id": "shop", "client_secret": "shop-2019"}


def create_realm() -> str:
    """An export of Keycloak."""

    def create_credential(kind: str, secret: dict[str, Any], **parameters: Any) -> dict[str, str]:
        return {"type": kind, "secretData": json.dumps(secret), "credentialData": json.dumps(parameters)}

    secret = {"value": KEYCLOAK_HASH, "salt": "c2FsdHNhbHQ="}
    password = create_credential("password", secret, algorithm="pbkdf2-sha512", hashIterations=1000)
    app = create_credential("otp", {"value": KEYCLOAK_TOTP}, subType="totp", algorithm="HmacSHA1", digits=6, period=30)
    user = {"enabled": True, "createdTimestamp": 1767322800000, "credentials": [password]}
    users = [
        user | {"username": "keycloak", "realmRoles": ["Release Manager"], "groups": ["/shop/buyers"]},
        user | {"username": "keycloak-app", "credentials": [password, app]},
        user | {"username": "keycloak-no-app", "requiredActions": ["CONFIGURE_TOTP"]},
    ]

    roles = {"realm": [{"name": "Release Manager"}], "client": {"shop": [{"name": "orders-read"}]}}
    group = {"name": "shop", "path": "/shop", "clientRoles": {"shop": ["orders-read"]}}
    group["subGroups"] = [{"name": "buyers", "path": "/shop/buyers"}]
    client = {"clientId": "shop", "enabled": True, "secret": SHOP["client_secret"], "protocol": "openid-connect"}
    client |= {"redirectUris": ["https://app.example.com/*"], "standardFlowEnabled": True, "fullScopeAllowed": True}
    client |= {"defaultClientScopes": ["profile", "roles", "email"], "attributes": {"post.logout.redirect.uris": "+"}}
    return json.dumps({"realm": "demo", "roles": roles, "groups": [group], "users": users, "clients": [client]})


def run_import(tenant: Tenant, parts: dict[str, str], query: str = "") -> Issued:
    """Sends the parts as a form, and waits for the end of the import."""

    def find_result() -> Issued | None:
        progress = must(tenant.call_as_root("GET", f"/imports/{started['id']}"))
        return None if progress["state"] == "running" else dict(progress)

    def start_import() -> Issued | None:
        response = call(
            tenant.port, "POST", f"/v1/accounts/{tenant.account}/imports?{query}", form, tenant.token, headers
        )
        # The node frees its one slot only after an import has been reported as finished.
        return None if response.status == 429 else dict(must(response))

    headers = {"content-type": "multipart/form-data; boundary=boundary"}
    sections = [
        f'--boundary\r\ncontent-disposition: form-data; name="{name}"; filename="{name}"\r\n\r\n{content}\r\n'
        for name, content in parts.items()
    ]
    form = f"{''.join(sections)}--boundary--\r\n".encode()

    started = wait_for("start of the import", start_import)
    return wait_for("end of the import", find_result)


def issue_migration(tenant: Tenant) -> Issued:
    rows = [f'{name},"{stored}"' for name, stored in HASHES.items()]
    table = "\n".join(["username,password_hash", *rows, "unsupported,$7$unknown"])
    report = run_import(tenant, {"file": table})["id"]
    run_import(tenant, DEVISE, "format=devise")
    run_import(tenant, FIREBASE)
    realm = create_realm()
    run_import(tenant, {"file": realm})
    run_import(tenant, {"file": f"email\n{tenant.email('imported')}\n"}, "invite=true&source=invited")
    tenant.create_public_client("legacy", subject="legacy_id")

    run_import(tenant, {"file": f"username\nwaiting\nmigrated\n{BROKEN_LOGIN}\n"}, "lazy=true&source=lazy")
    source = {"kind": "http", "url": f"{PARTNER_URL}/passwords", "client_secret": SECRET}
    must(tenant.call_as_root("PUT", "/password-source", source | {"until": format_time(time.time() + 364 * DAY)}))
    must(tenant.sign_in("migrated"))
    tenant.sign_in(BROKEN_LOGIN)
    wait_for("error of the source", lambda: tenant.call_as_root("GET", "/password-source").get("last_error"))

    return {
        "import": report,
        "realm": realm,
        "hashed users": [*HASHES, "devise@example.com", "firebase@example.com"],
        "link from an import": tenant.mailbox.take(tenant.email("imported")),
    }


def list_reads(issued: Issued) -> dict[str, int]:
    reads = dict.fromkeys(["/imports", f"/imports/{issued['import']}/report"], 6 * DAY)
    return reads | {"/password-source": 360 * DAY, "/users/devise@example.com": ALWAYS, "/users/keycloak": ALWAYS}


def use_migration(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    use_imported_clients(tenant, outcomes)
    use_imported_users(tenant, issued, outcomes)

    outcomes.note("password at the password source", 360 * DAY, tenant.sign_in("waiting"))
    outcomes.note("password that was migrated lazily", ALWAYS, tenant.sign_in("migrated"))


def use_imported_clients(tenant: Tenant, outcomes: Outcomes) -> None:
    def fetch_token(client: dict[str, str], login: str) -> dict[str, Any]:
        browser = Browser(tenant)
        browser.authorize(client["client_id"])
        return claims_of(tenant.redeem(browser.submit(login=login, password=OLD_PASSWORD), client).get("access_token"))

    claims = fetch_token(SHOP, "keycloak")
    roles = [claims.get("realm_access"), claims.get("resource_access")]
    expected = [{"roles": ["Release Manager"]}, {"shop": {"roles": ["orders-read"]}}]
    outcomes.note("imported client with a prefix, a weak secret and Keycloak's format", ALWAYS, roles, expected)

    outcomes.note("legacy ID", ALWAYS, fetch_token({"client_id": "legacy"}, "devise@example.com").get("sub"), "4711")


def use_imported_users(tenant: Tenant, issued: Issued, outcomes: Outcomes) -> None:
    note = outcomes.note
    for login in issued["hashed users"]:
        note(f"imported hash of {login}", ALWAYS, tenant.sign_in(login, OLD_PASSWORD))

    flow = tenant.sign_in("keycloak-app", OLD_PASSWORD).get("flow") or ""
    code = totp(base64.b32encode(KEYCLOAK_TOTP.encode()).decode(), tenant.clock.now())
    note("imported authenticator app", ALWAYS, tenant.api("POST", "/sign-in/factor", {"flow": flow, "code": code}))
    note(
        "imported demand for MFA",
        ALWAYS,
        tenant.sign_in("keycloak-no-app", OLD_PASSWORD).code(),
        "second_factor_missing",
    )

    reset = {"token": issued["link from an import"], "password": PASSWORD}
    note("link from an import", 6 * DAY, tenant.api("POST", "/password-reset/complete", reset), 204)

    again = run_import(tenant, {"file": issued["realm"]})
    counts = [again[name] for name in ["unchanged", "created", "skipped", "clients_created", "roles_created"]]
    note("repeated import", ALWAYS, counts, [3, 0, 0, 0, 0])
