"""Verifies a user's Argon2id hash in each format of an export, with argon2-cffi and Python's own readers.

hashes.py DIRECTORY USERNAME PASSWORD
"""

import csv
import json
import sys
import tarfile
from pathlib import Path

from argon2 import PasswordHasher  # type: ignore[import-not-found, unused-ignore]
from argon2.exceptions import VerifyMismatchError  # type: ignore[import-not-found, unused-ignore]


def from_conclave(file: Path, name: str) -> str:
    records = map(json.loads, file.read_text(encoding="utf-8").splitlines())
    return str(next(one["password_hash"] for one in records if one["type"] == "user" and one.get("name") == name))


def from_keycloak(file: Path, name: str) -> str:
    user = next(one for one in json.loads(file.read_bytes())["users"] if one["username"] == name)
    secret, data = (json.loads(user["credentials"][0][key]) for key in ("secretData", "credentialData"))
    more = {key: values[0] for key, values in data["additionalParameters"].items()}
    version = {"1.3": 19, "1.0": 16}[more["version"]]
    cost = f"m={more['memory']},t={data['hashIterations']},p={more['parallelism']}"
    salt, output = secret["salt"].rstrip("="), secret["value"].rstrip("=")
    return f"${data['algorithm']}{more['type']}$v={version}${cost}${salt}${output}"


def from_auth0(file: Path, name: str) -> str:
    with tarfile.open(file) as archive:
        files = (archive.extractfile(member) for member in archive if member.name.startswith("users-"))
        users = [user for one in files if one for user in json.load(one)]
    return str(next(one["custom_password_hash"]["hash"]["value"] for one in users if one.get("username") == name))


def from_csv(file: Path, name: str) -> str:
    with file.open(encoding="utf-8-sig", newline="") as lines:
        return next(row["password_hash"] for row in csv.DictReader(lines) if row["username"] == name)


def from_ldif(file: Path, name: str) -> str:
    entry = next(one for one in file.read_text(encoding="ascii").split("\n\n") if f"\nuid: {name}\n" in one)
    return entry.split("userPassword: {ARGON2}")[1].splitlines()[0]


def accepts(stored: str, password: str) -> bool:
    try:
        return bool(PasswordHasher().verify(stored, password))
    except VerifyMismatchError:
        return False


def main(directory: str, name: str, password: str) -> None:
    readers = {
        "all.jsonl": from_conclave,
        "all-realm.json": from_keycloak,
        "all.tar": from_auth0,
        "all.csv": from_csv,
        "all.ldif": from_ldif,
    }
    for file, read in readers.items():
        stored = read(Path(directory, file), name)
        if not accepts(stored, password) or accepts(stored, password + "x"):
            sys.exit(f"FAILED: the hash in {file} is not that of the password")
    print("argon2-cffi verifies the hash in all five formats")


if __name__ == "__main__":
    main(*sys.argv[1:])
