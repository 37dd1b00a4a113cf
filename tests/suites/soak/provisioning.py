"""scim2-server as an application that the cluster provisions."""

import secrets
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import tally
from account import Account
from oidc import CLIENT_ID
from outcomes import Unknown, retry
from people import SHARED_GROUPS, Person
from transport import bearer, send

PORT = 7000
# Longer than the minute after which a leader reads back what a former leader may have overwritten.
CONVERGENCE_S = 150


class ScimApplication:
    def __init__(self, directory: Path) -> None:
        self.token = secrets.token_hex(20)
        command = [str(Path(sys.executable).with_name("scim2-server")), "--port", str(PORT), "--bearer-token", self.token]
        with (directory / "scim2-server.log").open("w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def start_provisioning(self, account: Account) -> None:
        retry(lambda: self.list_resources("Users"))
        settings = {"url": f"http://127.0.0.1:{PORT}/v2", "token": self.token, "groups": SHARED_GROUPS, "state": "active"}
        account.write("PUT", f"clients/{CLIENT_ID}/provisioning", settings)

    def wait_for_state(self, people: list[Person]) -> None:
        """Nobody asks for a sync: the cluster must get there by itself."""
        admitted = [person for person in people if person.has_access]
        intended = Counter(f"group {group}" for group in SHARED_GROUPS)
        intended.update(f"{person.email} is active" for person in admitted)
        intended.update(f"{person.email} is in {group}" for person in admitted for group in person.groups)

        def compare() -> None:
            actual = self.read_facts()
            if actual != intended:
                raise Unknown(f"the application lacks {list(intended - actual)}, and has {list(actual - intended)}")

        retry(compare, CONVERGENCE_S)
        for user in self.list_resources("Users"):
            tally.count("provisioned: active" if user["active"] else "provisioned: deactivated")

    def read_facts(self) -> Counter[str]:
        users = self.list_resources("Users")
        names = {user["id"]: user["userName"] for user in users}

        facts = Counter(f"{user['userName']} is active" for user in users if user["active"])
        facts.update(f"{name} exists {count} times" for name, count in Counter(names.values()).items() if count > 1)
        for group in self.list_resources("Groups"):
            facts[f"group {group['displayName']}"] += 1
            facts.update(f"{names.get(member['value'])} is in {group['displayName']}" for member in group.get("members", []))
        return facts

    def list_resources(self, kind: str) -> list[dict[str, Any]]:
        resources: list[dict[str, Any]] = []
        while True:
            path = f"/v2/{kind}?startIndex={len(resources) + 1}&count=200"
            page = send(PORT, "GET", path, None, bearer(self.token)).expect(200).json
            resources += page.get("Resources", [])
            if len(resources) >= page["totalResults"]:
                return resources
