"""Revokes credentials in Keycloak after the first export, and checks that `--update` follows."""

from admin import Admin
from applications import Client
from attempts import accepts_secret, expect_user
from conclave import REPORT, Account, read_report
from people import totp_credential
from wire import WORK

NEW_PHONE = "mara's new phone"
TEMPORARY_PASSWORD = "From the help desk 4"
JOB = Client("billing-job")
NEW_SECRET = WORK / "new-secret"


def change_keycloak() -> None:
    admin = Admin()
    mara = admin.find_user("mara")
    path = f"/users/{mara['id']}"
    old_phone = admin.find(f"{path}/credentials", "type", "otp")
    admin.call("DELETE", f"{path}/credentials/{old_phone['id']}")
    admin.call("PUT", path, mara | {"credentials": [totp_credential(NEW_PHONE)]})

    password = {"type": "password", "value": TEMPORARY_PASSWORD, "temporary": True}
    admin.call("PUT", f"/users/{admin.find_user('tomas')['id']}/reset-password", password)
    admin.call("DELETE", f"/users/{admin.find_user('jürgen.müller')['id']}")
    NEW_SECRET.write_text(admin.call("POST", f"{admin.client_path(JOB.id)}/client-secret")["value"])

    # The export then has no `realmRoles` and no `attributes` for her.
    sonja = admin.find_user("sonja")
    roles = f"/users/{sonja['id']}/role-mappings/realm"
    admin.call("DELETE", roles, admin.call("GET", roles))
    admin.call("PUT", f"/users/{sonja['id']}", sonja | {"attributes": {}})

    expect_removals()
    expect_revocations()
    expect_user("must change the password", "tomas", password=TEMPORARY_PASSWORD)
    expect_user("refused", "jürgen.müller")


def follow() -> None:
    update()
    expect_removals()
    expect_revocations()
    expect_user("refused", "tomas", password=TEMPORARY_PASSWORD)
    assert reported("credential_revoked") == {"mara@example.com", "tomas@example.com", JOB.id}, reported("credential_revoked")
    assert "juergen@example.com" in reported("protection_lost"), reported("protection_lost")
    expect_user("admitted", "jürgen.müller")

    update("--prune")
    assert reported("pruned") == {"juergen@example.com"}, reported("pruned")
    assert not reported("credential_revoked"), reported("credential_revoked")
    expect_user("refused", "jürgen.müller")
    expect_user("admitted", "kiosk")
    expect_user("admitted", "lena")
    print("--update follows a replaced TOTP, a temporary password and a rotated secret, and --prune a deleted user.")


def expect_revocations() -> None:
    expect_user("code rejected", "mara")
    expect_user("admitted", "mara", phone=NEW_PHONE)
    expect_user("refused", "tomas")
    assert not accepts_secret(JOB.id, JOB.secret)
    assert accepts_secret(JOB.id, NEW_SECRET.read_text())


def expect_removals() -> None:
    claims = expect_user("admitted", "sonja")["access"]
    assert claims["realm_access"]["roles"] == ["employee"] and "nickname" not in claims, claims


def update(*options: str) -> None:
    REPORT.unlink()
    print(Account().cli("import", WORK / "changed/demo-realm.json", "--update", *options, "--yes", "--report", REPORT))


def reported(code: str) -> set[str]:
    return {line["login"] for line in read_report() if line["code"] == code}
