"""A review does its work once, whichever node leads, and every node has the same evidence."""

import hashlib
import json
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from signal import SIGKILL

from firm import HOUR_S, decide_items, parse_csv, send_to
from processes import until
from proxy import always
from stage import StagedTest
from wire import PATIENCE_S, scim_error, wait_for


class ReviewTest(StagedTest):
    def download_evidence(self, review):
        """Also from the node that was killed."""
        self.stage.start_nodes()
        files = [send_to(url, self.root, "GET", f"{review}/items", format="csv").body for url in self.stage.urls]
        recorded = self.root.call("GET", review)["sha256"]
        [event] = self.firm.list_events("access-review.close")

        self.assertEqual([hashlib.sha256(file).hexdigest() for file in files], [recorded] * 3)
        self.assertIn(f"sha256: {recorded}", json.dumps(event))
        return parse_csv(files[0])


class SmallReview(ReviewTest):
    def test_the_next_leader_removes_undecided_members(self):
        firm = self.firm
        self.root.create_users(["bo", "cy", "di"], "Ops")
        self.root.call("PATCH", "clients/app", {"access": {"groups": ["Ops"], "users": ["amara"]}})
        application, _ = self.enterContext(firm.provision())

        due_at = self.stage.now() + 10
        review = firm.start_review(due_at, undecided="remove")
        decide_items(firm.lena, review, bo="keep", cy="remove")
        self.assertEqual(firm.list_members(), ["bo", "di"])
        self.stage.cluster.leader().end(SIGKILL)
        self.assertLess(self.stage.now(), due_at)

        firm.wait_for_state(review, "closed")
        self.assertGreater(self.stage.now(), due_at)
        self.assertEqual(firm.list_members(), ["bo"])
        self.assertEqual(firm.read_item_states(review), {"amara": "not_reviewed", "bo": "kept", "cy": "removed", "di": "removed"})
        wait_for("the deactivations", application.list_active, ["amara", "bo"])

        lena = f"user/{self.root.find_user_id('lena')}"
        self.assertCountEqual([row["decided_by"] for row in self.download_evidence(review)], ["", lena, lena, "system"])


class AccessAtTheClose(ReviewTest):
    def close(self, review):
        """Returns the rows of the evidence by login."""
        self.root.call("POST", f"{review}/close")
        self.firm.wait_for_state(review, "closed")
        logins = {f"user/{item['holder']['id']}": item["holder"]["login"] for item in self.root.list_all(f"{review}/items")}
        rows = self.download_evidence(review)
        return {login: [row for row in rows if row["holder"] == holder] for holder, login in logins.items()}

    def test_a_lead_who_moves_to_an_inner_group_has_not_lost_the_application(self):
        firm = self.firm
        ops = self.root.call("GET", "groups/Ops")["id"]
        interns = self.root.create_group("Interns")
        self.root.call("PUT", "groups/Ops/members/groups/Interns")
        self.root.call("PATCH", "roles/lead", {"manages": {"groups": [ops, interns]}})
        self.root.call("PUT", "groups/Ops/members/users/lena")
        review = firm.start_review(self.stage.now() + HOUR_S)

        lena = self.root.find_user_id("lena")
        firm.lena.call("PUT", f"groups/{interns}/members/users/{lena}")
        firm.lena.call("DELETE", f"groups/{ops}/members/users/{lena}")

        rows = self.close(review)["lena"]
        self.assertEqual(
            [(row["paths"], row["state"], row["added_at_close"], row["access_at_close"]) for row in rows],
            [("Ops > Pager", "removed", "", "client/app"), ("Interns > Ops > Pager", "not_reviewed", "true", "client/app")],
        )

    def test_a_removal_that_has_not_reached_the_application_is_pending(self):
        firm = self.firm
        self.root.create_users(["bo", "cy"], "Ops")
        application, proxy = self.enterContext(firm.provision())
        wait_for("the accounts", application.list_active, ["bo", "cy"])
        review = firm.start_review(self.stage.now() + HOUR_S)
        decide_items(firm.lena, review, bo="remove")
        wait_for("the deactivation", application.list_active, ["cy"])
        wait_for("its record", lambda: sorted(link["state"] for link in self.root.list_all("clients/app/provisioning/users")), ["active", "deactivated"])

        proxy.fault = always(scim_error(500, "Internal error"))
        decide_items(firm.lena, review, cy="remove")
        rows = self.close(review)
        outcomes = {login: (row["state"], bool(row["removed_at"]), row["accounts_at_close"]) for login, [row] in rows.items()}
        self.assertEqual(outcomes, {"bo": ("removed", True, ""), "cy": ("removal_pending", False, "client/app")})


class LargeReview(ReviewTest):
    GROUPS = tuple(f"team-{number}" for number in range(50))
    USERS = tuple(f"user-{number}" for number in range(200))
    ITEMS = len(GROUPS) * len(USERS)

    def kill_midway(self, leader, state, counter):
        def list_begun():
            return [review for review in self.root.list_all("access-reviews") if review["progress"][counter]]

        [review] = until(f"a review that is {state}", list_begun, PATIENCE_S, 0.005)
        leader.end(SIGKILL)
        self.assertEqual(review["state"], state)
        self.assertLess(review["progress"][counter], 0.75 * self.ITEMS, "the leader may have finished before it was killed")

    def test_leaders_are_killed_while_items_are_listed_and_removed(self):
        self.root.create_users(self.USERS)
        for group in self.GROUPS:
            self.root.create_group(group)
            self.root.commit([{"action": "add_group_member", "group": group, "member": f"users/{user}"} for user in self.USERS])

        due_at = self.stage.now() + HOUR_S
        leader = self.stage.cluster.leader()
        with ThreadPoolExecutor(1) as pool:
            start = pool.submit(self.firm.start_review, due_at, groups=self.GROUPS, undecided="remove")
            self.kill_midway(leader, "listing", "total")
        review = start.result()
        self.assertEqual([one["progress"]["open"] for one in self.root.list_all("access-reviews")], [self.ITEMS])

        self.stage.restart_at(due_at - 30)
        self.root.sign_in_as_root()
        self.kill_midway(self.stage.cluster.leader(), "closing", "removed")
        self.firm.wait_for_state(review, "closed")

        rows = self.download_evidence(review)
        self.assertEqual(Counter(row["state"] for row in rows), {"removed": self.ITEMS})
        self.assertEqual(len({(row["holder"], row["grant_id"]) for row in rows}), self.ITEMS)
        self.assertEqual([member for group in self.GROUPS for member in self.firm.list_members(group)], [])
        wait_for("equal digests", lambda: len({node.members()["digest"] for node in self.stage.cluster.nodes}), 1)
