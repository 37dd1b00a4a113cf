"""Stores Keycloak's export and what was observed there, for runs without Java."""

import json
from pathlib import Path

from client_key import public_jwks
from observer import Case, Observations
from wire import LDAP_URL, WORK, Json

RECORDED = Path(__file__).parent / "recorded"
EXPORT = WORK / "export"
OBSERVED = "observed.jsonl"


def write_observations(path: Path, observations: Observations) -> None:
    """A line has a case, and the claims that differ from the user's first case. `null` is an absent one."""
    first: dict[str, Json] = {}
    with path.open("w") as file:
        for case, seen in observations.items():
            print(compact([*case, make_patch(first.get(case.user, {}), seen)]), file=file)
            first.setdefault(case.user, seen)


def read_observations(path: Path) -> Observations:
    first: dict[str, Json] = {}
    observations = {}
    for line in path.read_text().splitlines():
        *fields, patch = json.loads(line)
        case = Case(*fields)
        observations[case] = apply_patch(first.get(case.user, {}), patch)
        first.setdefault(case.user, observations[case])
    return observations


def save() -> None:
    RECORDED.mkdir(exist_ok=True)
    (RECORDED / OBSERVED).write_text((WORK / OBSERVED).read_text())
    for path in EXPORT.iterdir():
        content = json.loads(path.read_text(), object_hook=remove_keys)
        members = [f"{compact(name)}:{one_item_per_line(value)}" for name, value in content.items()]
        (RECORDED / path.name).write_text("{\n" + ",\n".join(members) + "\n}\n")


def load() -> None:
    EXPORT.mkdir()
    (WORK / OBSERVED).write_text((RECORDED / OBSERVED).read_text())
    for path in RECORDED.glob("*.json"):
        content = json.loads(path.read_text(), object_hook=adapt_to_this_run)
        (EXPORT / path.name).write_text(json.dumps(content, indent=2))


def remove_keys(fields: Json) -> Json:
    private = {"privateKey", "saml.signing.private.key", "saml.encryption.private.key"}
    # The realm's HMAC and AES keys. A client's secret is a sample, and stays.
    if "kid" in fields:
        private.add("secret")
    return {name: value for name, value in fields.items() if name not in private}


def adapt_to_this_run(fields: Json) -> Json:
    if "jwks.string" in fields:
        fields["jwks.string"] = public_jwks()
    if "connectionUrl" in fields:
        fields["connectionUrl"] = [LDAP_URL]
    return fields


def make_patch(old: Json, new: Json) -> Json:
    patch: Json = {name: None for name in old if name not in new}
    for name, value in new.items():
        if compact(old.get(name)) != compact(value):
            patch[name] = make_patch(old.get(name, {}), value) if isinstance(value, dict) else value
    return patch


def apply_patch(old: Json, patch: Json) -> Json:
    new = dict(old)
    for name, value in patch.items():
        new[name] = apply_patch(old.get(name, {}), value) if isinstance(value, dict) else value
    return {name: value for name, value in new.items() if value is not None}


def one_item_per_line(value: object) -> str:
    if isinstance(value, list) and value and isinstance(value[0], dict):
        return "[\n" + ",\n".join(map(compact, value)) + "\n]"
    return compact(value)


def compact(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
