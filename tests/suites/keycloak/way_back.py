"""Takes access away in Conclave, and applies that to the old realm with the manual's script."""

import subprocess
from pathlib import Path

from admin import Admin
from applications import Client
from attempts import accepts_secret, expect_user
from conclave import Account
from wire import REALM, WORK

MANUAL = Path(__file__).parents[3] / "docs/administer/export.md"
PORTAL = Client("portal")


def change_conclave() -> None:
    account = Account()
    account.cli("user", "disable", "kiosk")
    account.cli("group", "remove", "finance", "mara")
    account.call("DELETE", f"/clients/{PORTAL.id}")
    account.cli("export", "--changes-since-import", "--out", "changes.json")


def go_back() -> None:
    expect_user("admitted", "kiosk")
    assert accepts_secret(PORTAL.id, PORTAL.secret)

    script = MANUAL.read_text().split("cat > go-back.sh << 'end'\n")[1].split("\nend\n")[0]
    left = subprocess.check_output(["bash", "-c", script, "go-back.sh", REALM], cwd=WORK, text=True)
    assert "By hand" not in left, left

    expect_user("refused", "kiosk")
    expect_user("admitted", "luis")
    assert not accepts_secret(PORTAL.id, PORTAL.secret)

    admin = Admin()
    mara = f"/users/{admin.find_user('mara')['id']}"
    assert [group["name"] for group in admin.call("GET", f"{mara}/groups")] == ["platform"]
    # The update took her new phone from Keycloak, so it is no change to apply there.
    assert {credential["type"] for credential in admin.call("GET", f"{mara}/credentials")} == {"password", "otp"}
    print("The manual's script keeps a leaver and a deleted client out of the old realm, and removes a membership.")
