"""The steps that run.sh calls. They pass their results through files in $WORK."""

import sys

import conclave
import exports
import recording
import update
import way_back
from admin import Admin
from attempts import enroll_and_sign_in
from compare import compare
from observer import observe
from realm import build_realm
from wire import ISSUER, WORK


def observe_keycloak() -> None:
    # A user who is stopped after the second factor needs the same code at the next client.
    admin = Admin()
    policy = {name: value for name, value in admin.call("GET", "").items() if name.startswith("otpPolicy")}
    admin.call("PUT", "", policy | {"otpPolicyCodeReusable": True})
    observations = observe(ISSUER, lambda _: f"{ISSUER}/protocol/saml")
    admin.call("PUT", "", policy)

    recording.write_observations(WORK / recording.OBSERVED, observations)


def compare_conclave() -> None:
    account = conclave.Account()
    expected = recording.read_observations(WORK / recording.OBSERVED)
    seen = observe(account.find_issuer(), account.find_sso_url)

    # Keycloak checks a client's role before the enrollment, and Conclave after it. What counts is where the user ends up.
    for case, old in expected.items():
        if case.flow == "code" and old["outcome"] == "refused" and seen.get(case) == {"outcome": "must add a factor"}:
            seen[case] = enroll_and_sign_in(case.user, case.client, case.scope)

    if not compare(expected, seen, conclave.read_report()):
        sys.exit(1)


STEPS = {
    "build-realm": build_realm,
    "observe-keycloak": observe_keycloak,
    "save-recording": recording.save,
    "load-recording": recording.load,
    "move": conclave.move,
    "compare": compare_conclave,
    "change-keycloak": update.change_keycloak,
    "update": update.follow,
    "change-conclave": way_back.change_conclave,
    "go-back": way_back.go_back,
    "export-moved-realm": exports.export_moved_realm,
    "export-sample": exports.export_sample,
    "import-moved-realm": exports.import_moved_realm,
    "import-sample": exports.import_sample,
}

if __name__ == "__main__":
    STEPS[sys.argv[1]]()
