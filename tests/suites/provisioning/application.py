"""What an application has, read and changed over SCIM without the proxy."""

from dataclasses import dataclass
from typing import Any

from wire import SCIM_JSON, Request, Response, send

DOMAIN = "example.com"
USER = "urn:ietf:params:scim:schemas:core:2.0:User"
GROUP = "urn:ietf:params:scim:schemas:core:2.0:Group"
PATCH = "urn:ietf:params:scim:api:messages:2.0:PatchOp"


def user_resource(name: str) -> dict[str, Any]:
    email = f"{name}@{DOMAIN}"
    return {
        "schemas": [USER],
        "externalId": f"local-{name}",
        "userName": email,
        "name": {"givenName": name.title(), "familyName": "Local"},
        "displayName": f"{name.title()} Local",
        "emails": [{"value": email, "type": "work", "primary": True}],
        "active": True,
    }


def patch(path: str, *operations: dict[str, Any]) -> Request:
    return Request("PATCH", path, {"schemas": [PATCH], "Operations": list(operations)})


def name_of(user: dict[str, Any]) -> str:
    """Tests know a user by the start of the email address, because some applications rewrite `userName`."""
    return user["emails"][0]["value"].partition("@")[0]


def is_active(user: dict[str, Any]) -> bool:
    return user.get("active", True)


@dataclass
class Application:
    url: str
    token: str

    def send(self, request: Request) -> Response:
        request.headers |= {"authorization": f"Bearer {self.token}", "content-type": SCIM_JSON}
        return send(self.url, request)

    def call(self, request: Request) -> Any:
        response = self.send(request)
        assert response.is_success, f"{request.method} {self.url}{request.path}: {response}"
        return response.body

    def list_all(self, path: str) -> list[dict[str, Any]]:
        resources: list[dict[str, Any]] = []
        while True:
            page = self.call(Request("GET", path, query={"startIndex": str(len(resources) + 1), "count": "500"}))
            resources += page.get("Resources", [])
            if len(resources) >= page["totalResults"]:
                return resources

    def find_user(self, name: str) -> dict[str, Any]:
        [user] = [user for user in self.list_all("/Users") if name_of(user) == name]
        return user

    def list_active(self) -> list[str]:
        """Sorted, and with duplicates."""
        return sorted(name_of(user) for user in self.list_all("/Users") if is_active(user))

    def list_groups(self) -> list[tuple[str, list[str]]]:
        """The name and the members of each group, all sorted."""
        groups = self.list_all("/Groups")
        names = {user["id"]: name_of(user) for user in self.list_all("/Users")}
        return sorted(
            (group["displayName"], sorted(names.get(one["value"], "(deleted)") for one in group.get("members", [])))
            for group in groups
        )

    def create_user(self, name: str) -> str:
        return self.call(Request("POST", "/Users", user_resource(name)))["id"]

    def create_at_sign_in(self, name: str, domain: str = DOMAIN) -> str:
        """An account that no search for the provisioned `userName` finds."""
        user = user_resource(name) | {"userName": name, "emails": [{"value": f"{name}@{domain}", "primary": True}]}
        del user["externalId"]
        return self.call(Request("POST", "/Users", user))["id"]

    def create_group(self, name: str, member_id: str) -> None:
        group = self.call(Request("POST", "/Groups", {"schemas": [GROUP], "displayName": name}))
        self.call(patch(f"/Groups/{group['id']}", {"op": "add", "path": "members", "value": [{"value": member_id}]}))

    def delete_user(self, name: str) -> None:
        """As in an application with a database, the memberships go too."""
        user_id = self.find_user(name)["id"]
        for group in self.list_all("/Groups"):
            if any(member["value"] == user_id for member in group.get("members", [])):
                # scim2-server would keep the member. django-scim2 rejects this form, and does not need it.
                self.send(patch(f"/Groups/{group['id']}", {"op": "remove", "path": f'members[value eq "{user_id}"]'}))
        self.call(Request("DELETE", f"/Users/{user_id}"))
