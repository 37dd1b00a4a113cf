"""No event is missing after the leader, the receiver and rsyslog have each been down."""

import json
import os
import signal
import unittest

from company import PASSWORD, PIDS, Company, find_leader, wait_for
from pipeline import Pipeline
from schema import validate


def summarize(event):
    agent = event.get("http_request", {}).get("user_agent")
    return (
        agent,
        event["metadata"]["event_code"],
        event.get("user", {}).get("name"),
        event.get("status"),
    )


class Delivery(unittest.TestCase):
    def setUp(self):
        self.company = Company()
        self.pipeline = Pipeline()
        self.addCleanup(self.pipeline.close)
        self.expected = set()

    def attempt_sign_ins(self, phase):
        """The user agent tells the phases apart."""
        self.company.sign_in("tess", "not the password", phase, 401)
        self.company.sign_in("tess", PASSWORD, phase, 200)
        self.company.be_denied("tess", "vault", phase)
        self.expected |= {
            (phase, "session.refuse", "tess", "Failure"),
            (phase, "session.open", "tess", "Success"),
            (phase, "client.refuse-access", "tess", "Failure"),
        }

    def wait_for_attempts(self):
        wait_for(
            "all attempts",
            lambda: self.expected <= set(map(summarize, self.pipeline.events)),
        )

    def test_nothing_is_missing(self):
        self.pipeline.start_receiver()
        self.pipeline.start_rsyslog()
        webhook = self.company.call("POST", "webhooks", self.pipeline.webhook)["id"]
        self.company.call("POST", "users", {"name": "tess", "password": PASSWORD})
        self.attempt_sign_ins("all is up")
        self.wait_for_attempts()

        self.pipeline.stop("rsyslog")
        self.attempt_sign_ins("rsyslog is down")

        # The leader dies with events that it could not deliver.
        self.pipeline.stop("receiver")
        self.attempt_sign_ins("the receiver is down")
        os.kill(PIDS.pop(find_leader()), signal.SIGKILL)
        self.attempt_sign_ins("the leader is dead")

        self.pipeline.start_receiver()
        self.pipeline.start_rsyslog()
        # As "Retry now" does: the next attempt could be a minute away.
        self.company.call("PATCH", f"webhooks/{webhook}", {"state": "active"})
        self.attempt_sign_ins("all is back")
        self.wait_for_attempts()

        for event in self.pipeline.events:
            validate(event)
        self.compare_with_log("acts")
        denial = self.compare_with_log("denials")[-1]
        self.assertEqual(denial["service"], {"uid": "vault", "name": "Vault"})
        self.assertEqual(denial["status_detail"], "not admitted")
        self.assertEqual(denial["src_endpoint"], {"ip": "127.0.0.1"})

    def compare_with_log(self, trail):
        """The webhook, a page and a resumed stream have the same events."""
        unique = {event["metadata"]["uid"]: event for event in self.pipeline.events}
        shipped = [
            event for event in unique.values() if event["metadata"]["log_name"] == trail
        ]
        shipped.sort(key=lambda event: event["metadata"]["sequence"])
        first = shipped[0]["metadata"]["sequence"]
        last = shipped[-1]["metadata"]["sequence"]

        page = self.company.call(
            "GET",
            f"audit/ocsf?trail={trail}&after={first - 1}&limit={last - first + 1}",
        )
        self.assertEqual(shipped, page["items"])

        events = self.company.stream(
            f"format=ocsf&trail={trail}&after={first - 1}&until={first}"
        )
        events += self.company.stream(
            f"format=ocsf&trail={trail}&after={events[0]['id']}&until={last}"
        )
        self.assertEqual(
            shipped,
            [json.loads(event["data"]) for event in events if event["event"] == "ocsf"],
        )
        return shipped
