"""Decides whether a line of the import's report announces a difference."""

import re

from applications import CLIENTS, ROLE_PREFIX
from differences import Difference
from observer import Case
from people import USERS
from wire import REALM, Json


def announces(line: Json, case: Case, difference: Difference) -> bool:
    if line["login"] not in (case.client, REALM, *logins_of(case)):
        return False
    if difference.kind in ("weaker", "stricter"):
        return announces_sign_in(line, case, difference)
    return announces_claim(line, difference)


def logins_of(case: Case) -> list[str]:
    if not case.user:
        return [f"service-account-{case.client}"]
    emails = {user["username"]: user["email"] for user in USERS}
    return [case.user, emails.get(case.user) or f"{case.user}@example.com"]


def announces_sign_in(line: Json, case: Case, difference: Difference) -> bool:
    subject = difference.path[0]
    code = line["code"]
    if code == ("protection_lost" if difference.kind == "weaker" else "protection_changed"):
        # A line about the realm would otherwise excuse every user at every client.
        is_specific = line["login"] != REALM or subject == "factors"
        return is_specific and re.search(WORDS[subject], line["detail"]) is not None

    if difference.kind == "weaker" or subject != "outcome" or line["login"] == REALM:
        return False
    if code == "grant_not_supported":
        return case.flow in ("implicit", "password")
    if code == "needs_pkce":
        return case.client in WITHOUT_PKCE
    return code in CLOSING_CODES


def announces_claim(line: Json, difference: Difference) -> bool:
    path = difference.path
    if CODE_BY_CLAIM.get(path[0]) == line["code"]:
        return True

    if line["login"] != REALM:
        names = {".".join(path[:depth]) for depth in range(1, len(path) + 1)}
    elif difference.item:
        # A line about the realm that mentions `aud` must not excuse each wrong audience.
        names = set()
    else:
        names = {".".join(path)}

    absent = path[: difference.absent_depth]
    names |= {".".join(absent), *absent[-1:], difference.item, difference.item.removeprefix(ROLE_PREFIX)}
    return not names.isdisjoint(re.findall("`([^`]+)`", line["detail"].replace("\\.", ".")))


WORDS = {"outcome": r"(?i)flow|access rule|sign in|password|disabled", "factors": r"OTP|MFA|factor", "consent": "consent"}

# These say that a user or a client cannot sign in.
CLOSING_CODES = {
    "client_id_not_allowed",
    "client_invalid",
    "client_left_out",
    "name_left_out",
    "password_left_out",
    "protocol_not_supported",
    "redirect_left_out",
}

CODE_BY_CLAIM = {"iss": "issuer_changes", "Issuer": "issuer_changes", "sub": "subject_changes", "NameID": "subject_changes"}

WITHOUT_PKCE = {client.id for client in CLIENTS if not client.sends_pkce}
