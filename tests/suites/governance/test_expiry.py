"""What happens without anybody's action."""

from firm import DAY_S, REASON, parse_csv, request_access, send_to
from stage import StagedTest
from wire import wait_for


class Minutes(StagedTest):
    def test_the_account_goes_when_the_time_is_over(self):
        firm = self.firm
        application, _ = self.enterContext(firm.provision())
        firm.lena.call("POST", f"{request_access(firm.omar)}/approve")
        request = request_access(firm.amara)
        ends_at = self.stage.now() + 300
        firm.lena.call("POST", f"{request}/approve", {"duration_s": 300})
        wait_for("the accounts", application.list_active, ["amara", "omar"])

        self.stage.restart_at(ends_at - 20)
        self.assertTrue(firm.amara.call("GET", request)["active"])
        wait_for("the deactivation", application.list_active, ["omar"])
        self.assertTrue(0 < self.stage.now() - ends_at < 15, self.stage.now() - ends_at)

        wait_for("the members", application.list_groups, [("Ops", ["omar"])])
        over = firm.amara.call("GET", request)
        self.assertEqual((over["state"], over["active"]), ("approved", False))


class Days(StagedTest):
    def test_expired_requests_stay_in_the_file_and_reviewers_get_a_reminder(self):
        firm = self.firm
        self.root.create_users(["bo"], "Ops")
        review = firm.start_review(self.stage.now() + 10 * DAY_S)
        for text in self.expect_emails("Access review at", "lena", "omar"):
            self.assertIn(f"/me/{self.root.id}/reviews/{review.partition('/')[2]}", text)

        firm.lena.call("POST", f"{request_access(firm.omar)}/approve")
        request = request_access(firm.amara)
        self.expect_emails("Access request for “Ops”", "lena", "lena", "omar", "omar")

        self.stage.restart_at(self.stage.now() + 8 * DAY_S)
        self.root.sign_in_as_root()
        self.expect_emails("Reminder", "lena", "omar")
        wait_for("the end of the membership", firm.list_members, ["bo"])

        late = send_to(self.stage.urls[0], self.root, "POST", f"{request}/approve")
        self.assertEqual((late.status, late.body["code"]), (409, "already_decided"))
        for url in self.stage.urls:
            rows = parse_csv(send_to(url, self.root, "GET", "access-requests", format="csv").body)
            history = [(row["user"], row["state"], row["reason"], row["decided_by"]) for row in rows]
            self.assertEqual(history, [("amara", "expired", REASON, ""), ("omar", "approved", REASON, "lena")])

        # A new request records the expiry, as the hourly cleanup does.
        request_access(self.root.act_as("amara"))
        rows = parse_csv(self.root.call("GET", "access-requests", format="csv"))
        self.assertEqual([row["state"] for row in rows], ["pending", "expired", "approved"])
        self.assertEqual(len(firm.list_events("access-request.expire")), 1)
