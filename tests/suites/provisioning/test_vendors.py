"""The proxy rejects what the vendors reject. Otherwise the stories would pass whatever Conclave sends."""

import unittest

import quirks
import servers
import vendors
from application import GROUP, Application, patch, user_resource
from proxy import Proxy
from wire import Request

DEACTIVATE = {"op": "replace", "path": "active", "value": False}


def new_user(**changes):
    return Request("POST", "/Users", user_resource("bo") | changes)


def new_group(**changes):
    return Request("POST", "/Groups", {"schemas": [GROUP], "displayName": "Staff", **changes})


def search(condition, **query):
    return Request("GET", "/Users", query={"filter": condition, **query})


def change_members(op, ids):
    return {"op": op, "path": "members", "value": [{"value": one} for one in ids]}


class Rules(unittest.TestCase):
    def start(self, vendor):
        self.server = servers.scim2_server()
        self.proxy = self.enterContext(Proxy(self.server.url, vendor))
        self.app = Application(self.proxy.url, self.server.token)
        self.user_id = self.server.create_user("amara")
        self.user = f"/Users/{self.user_id}"

    def send(self, request):
        request.headers["user-agent"] = "test"
        return self.app.send(request)

    def expect_violations(self, *requests):
        for request in requests:
            self.proxy.violations.clear()
            self.assertEqual((self.send(request).status, len(self.proxy.violations)), (400, 1), request)

    def test_aws(self):
        self.start(vendors.Aws())
        group = f"/Groups/{self.app.call(new_group())['id']}"
        self.expect_violations(
            new_user(name={"givenName": "Bo"}),
            new_user(displayName=None),
            new_user(emails=[{"value": "bo@example.com"}]),
            new_user(phoneNumbers=[{"value": "1"}, {"value": "2"}]),
            patch(self.user, DEACTIVATE, DEACTIVATE),
            search('userName co "a"'),
            search('userName eq "a"', startIndex="1"),
            patch(group, change_members("add", map(str, range(101)))),
            patch(group, change_members("replace", [self.user_id])),
            patch(group, {"op": "remove", "path": "members"}),
            Request("PUT", group, new_group().body),
        )

    def test_aws_shows_members_only_as_pages_of_users(self):
        self.start(vendors.Aws())
        ids = [self.user_id, self.app.create_user("bo"), self.app.create_user("cy")]
        group_id = self.app.call(new_group())["id"]
        group = f"/Groups/{group_id}"
        self.app.call(patch(group, change_members("add", ids)))
        self.app.call(patch(group, change_members("remove", ids[1:2])))

        self.assertEqual(self.server.list_groups(), [("Staff", ["amara", "cy"])])
        self.assertEqual(self.app.call(Request("GET", group))["members"], [])
        first = self.app.call(search(f'groups.value eq "{group_id}"', count="1", cursor=""))
        second = self.app.call(search(f'groups.value eq "{group_id}"', count="1", cursor=first["nextCursor"]))
        self.assertCountEqual([user["id"] for user in first["Resources"] + second["Resources"]], ids[::2])
        self.assertNotIn("nextCursor", second)

    def test_slack(self):
        self.start(vendors.Slack())
        self.expect_violations(
            new_user(userName="b" * 22), new_user(emails=[]), new_user(displayName="b@o"), search('externalId eq "a"')
        )

        self.assertEqual(self.app.call(new_user(userName="Bo+Ops"))["userName"], "bo_ops")
        self.assertEqual(self.app.call(search('email eq "bo@example.com"'))["totalResults"], 1)

    def test_a_removal_can_require_a_list(self):
        self.start(quirks.Quirky(quirks.ignore_removal_by_filter))
        self.server.create_group("Staff", self.user_id)
        group = f"/Groups/{self.app.list_all('/Groups')[0]['id']}"
        removal = change_members("remove", [self.user_id])

        self.app.call(patch(group, *vendors.split_removal(removal)))
        self.assertEqual(self.server.list_groups(), [("Staff", ["amara"])])
        self.app.call(patch(group, removal))
        self.assertEqual(self.server.list_groups(), [("Staff", [])])

    def test_members_can_require_put(self):
        self.start(quirks.Quirky(quirks.reject_patch(405)))
        group = f"/Groups/{self.app.call(new_group())['id']}"
        self.assertEqual(self.send(patch(group, change_members("add", [self.user_id]))).status, 405)

        for members, names in (([{"value": self.user_id}], ["amara"]), ([], [])):
            self.app.call(Request("PUT", group, self.app.call(Request("GET", group)) | {"members": members}))
            self.assertEqual(self.server.list_groups(), [("Staff", names)])

    def test_a_rate_limit_allows_a_burst(self):
        limit = vendors.RateLimit(1 / 60, 2)
        self.assertEqual([limit.check(), limit.check()], [None, None])
        self.assertIn(int(limit.check().headers["retry-after"]), range(50, 61))

    def test_github_enterprise(self):
        self.start(vendors.GitHubEnterprise())
        self.assertEqual(self.app.send(new_user()).status, 400)
        work_email = {"op": "replace", "path": 'emails[type eq "work"].value', "value": "a@example.com"}
        self.expect_violations(patch(self.user, work_email), new_group())

        self.assertTrue(self.send(patch(self.user, DEACTIVATE)).is_success)
        self.assertNotIn("amara", self.send(Request("GET", self.user)).body["userName"])

    def test_github_organization(self):
        self.start(vendors.GitHubOrganization())
        self.assertTrue(self.send(patch(self.user, DEACTIVATE)).is_success)
        self.assertEqual(self.send(Request("GET", self.user)).status, 404)

    def test_atlassian(self):
        self.start(vendors.Atlassian())
        group = f"/Groups/{self.app.call(new_group())['id']}"
        rename = patch(group, {"op": "replace", "path": "displayName", "value": "Crew"})
        self.expect_violations(rename, search('userName eq "a" and active eq true'))
        self.assertEqual(self.send(new_group()).status, 409)
        self.assertEqual(self.send(new_user(emails=[{"value": "bo@partner.example"}])).status, 400)

        self.app.call(patch(self.user, DEACTIVATE))
        self.assertEqual(self.send(Request("GET", self.user)).status, 404)
        self.assertEqual(self.app.call(search('userName eq "amara@example.com"'))["totalResults"], 0)
        self.assertEqual(self.app.create_user("amara"), self.user_id)
        self.assertEqual(self.server.list_active(), ["amara"])
