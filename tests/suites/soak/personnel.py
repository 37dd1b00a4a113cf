"""The ways in which people join, move and leave. Each changes its person only once the cluster has acknowledged it."""

import json
import math
import time
from datetime import UTC, datetime

from account import Account
from outcomes import Unknown, require, retry, wait_until
from people import DEPARTMENTS, DOMAIN, ROLES, STAFF, Person
from transport import Response, bearer, send_json

SCIM_USER = "urn:ietf:params:scim:schemas:core:2.0:User"
SCIM_PATCH = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
NOTICE_S = 2
# A node's time is that of its last applied entry, plus the time since. So it trails the clock by the delay of replication.
CLUSTER_TIME_LAG_S = 1


class Personnel:
    def __init__(self, account: Account) -> None:
        self.account = account

        for group in (STAFF, *DEPARTMENTS):
            account.write("POST", "groups", {"name": group})
        for role in ROLES:
            account.write("POST", "roles", {"name": role, "permissions": [f"articles:{role}"]})
        directory = {"name": "workforce", "trusted_domains": [DOMAIN], "passwords": True}
        self.scim_key: str = account.write("POST", "directories", directory)["api_key"]

    def create_by_api(self, person: Person) -> None:
        user = {"name": person.name, "email": person.email, "password": person.password, "groups": [STAFF]}
        person.id = self.account.write("POST", "users", user)["id"]
        person.groups.add(STAFF)

    def create_by_scim(self, person: Person) -> None:
        emails = [{"value": person.email, "primary": True}]
        user = {"schemas": [SCIM_USER], "userName": person.name, "emails": emails, "password": person.password}
        self.write_by_scim("POST", "/Users", user, status_if_repeated=409)
        person.id = self.find_user_id(person)
        self.add_to_group(person, STAFF)

    def create_by_import(self, people: list[Person]) -> None:
        rows = [f"{person.name},{person.email},{person.password},{STAFF}" for person in people]
        table = "\n".join(["username,email,password,groups", *rows])
        retry(lambda: self.import_table(table, len(people)), patience_s=180)

        for person in people:
            person.id = self.find_user_id(person)
            person.groups.add(STAFF)

    def add_to_group(self, person: Person, group: str) -> None:
        self.account.write("PUT", f"groups/{group}/members/users/{person.id}")
        person.groups.add(group)

    def remove_from_group(self, person: Person, group: str) -> None:
        self.account.write("DELETE", f"groups/{group}/members/users/{person.id}")
        person.groups.remove(group)

    def assign_role(self, person: Person, role: str) -> None:
        self.account.write("PUT", f"users/{person.id}/roles/{role}")
        person.roles.add(role)

    def remove_role(self, person: Person, role: str) -> None:
        self.account.write("DELETE", f"users/{person.id}/roles/{role}")
        person.roles.remove(role)

    def enable(self, person: Person) -> None:
        self.account.write("POST", f"users/{person.id}/enable")
        person.status = "active"

    def disable(self, person: Person) -> None:
        self.account.write("POST", f"users/{person.id}/disable")
        person.status = "disabled"

    def delete(self, person: Person) -> None:
        self.account.write("DELETE", f"users/{person.id}")
        person.status = "deleted"

    def disable_by_scim(self, person: Person) -> None:
        patch = {"schemas": [SCIM_PATCH], "Operations": [{"op": "replace", "path": "active", "value": False}]}
        self.write_by_scim("PATCH", f"/Users/{person.id}", patch, status_if_repeated=200)
        person.status = "disabled"

    def delete_by_scim(self, person: Person) -> None:
        self.write_by_scim("DELETE", f"/Users/{person.id}", None, status_if_repeated=404)
        person.status = "deleted"

    def expire_user(self, person: Person) -> None:
        self.pass_end_date("PATCH", f"users/{person.id}", {})
        person.status = "disabled"

    def expire_membership(self, person: Person) -> None:
        self.pass_end_date("POST", f"groups/{STAFF}/members", {"member": f"users/{person.id}"})
        person.groups.remove(STAFF)

    def pass_end_date(self, method: str, path: str, fields: dict[str, str]) -> None:
        """Sets a near end date, and returns as soon as it has passed on every node."""

        def set_date() -> int:
            date = math.ceil(time.time()) + NOTICE_S
            body = json.dumps(fields | {"expires_at": datetime.fromtimestamp(date, UTC).isoformat()})
            response = self.account.submit(method, path, body)
            if response.status == 400 and time.time() >= date:
                raise Unknown("the end date has passed during the retries")
            response.expect(200)
            return date

        date = retry(set_date)
        time.sleep(max(0, date + CLUSTER_TIME_LAG_S - time.time()))

    def write_by_scim(self, method: str, path: str, body: object, status_if_repeated: int) -> None:
        """SCIM has no idempotency keys, so a retry may find that an earlier attempt took effect."""
        statuses = [200, 201, 204]

        def attempt() -> Response:
            port = self.account.cluster.pick_node().http_port
            try:
                return send_json(port, method, f"/scim/v2{path}", body, bearer(self.scim_key))
            except Unknown:
                statuses.append(status_if_repeated)
                raise

        retry(attempt).expect(*statuses)

    def import_table(self, table: str, rows: int) -> None:
        """An import ends with the node that runs it. Importing the same file again continues it."""
        response = self.account.submit("POST", "imports?plain_passwords=true&trust_emails=true", table, "text/csv")
        if response.status == 409:
            raise Unknown(f"an earlier attempt still runs: {response.excerpt}")
        path = f"imports/{response.expect(202).json['id']}"

        wait_until("the import ends", lambda: self.account.read(path).expect(200).json["state"] != "running")
        result = self.account.read(path).expect(200).json
        if result["state"] == "stopped":
            raise Unknown("the import has stopped")
        require((result["state"], result["created"] + result["unchanged"]) == ("finished", rows), f"import: {result}")

    def find_user_id(self, person: Person) -> str:
        return self.account.read(f"users/{person.name}").expect(200).json["id"]
