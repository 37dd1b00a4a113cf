"""Requests, activations and reviews, by people of their own. What a node must show of them is always known."""

import base64
import hashlib
import hmac
import threading
import time
from datetime import UTC, datetime, timedelta

import tally
from account import Account
from checks import Checks
from nodes import Node
from outcomes import require, wait_until
from people import Person
from personnel import Personnel

# Nobody else is in these groups, and no application gets them.
ELIGIBLE = "responders"
REQUESTED = "production"
ACTIVATED = "emergency"
HOUR_S = 3600
PAUSE_S = 5
EVENTS = ("request denied", "request canceled", "activation ended", "review closed")


class Governance:
    def __init__(self, personnel: Personnel, checks: Checks) -> None:
        self.personnel = personnel
        self.checks = checks
        self.account = checks.account
        self.everybody: list[Person] = []

        ids = {group: self.account.write("POST", "groups", {"name": group})["id"] for group in (ELIGIBLE, REQUESTED, ACTIVATED)}
        for group in (REQUESTED, ACTIVATED):
            settings = {"eligible": [ELIGIBLE], "approval": group == REQUESTED, "max_duration_s": HOUR_S}
            self.account.write("PATCH", f"groups/{group}", {"requests": settings})
        self.account.write("POST", "roles", {"name": "lead", "manages": {"groups": [ids[REQUESTED]]}})

        self.lead = self.hire("lead")
        personnel.assign_role(self.lead, "lead")

    def run(self, stop: threading.Event) -> None:
        """Each round has a new person, because a user has only 20 requests a day."""
        while True:
            person = self.hire_responder()
            user = self.account.act_as(person)
            # An approval requires a recent sign-in.
            lead = self.account.act_as(self.lead)

            self.deny_and_cancel(person, user, lead)
            self.approve(person, user, lead)
            self.review(person, lead)
            self.activate(person, user)

            self.personnel.delete(person)
            if stop.wait(PAUSE_S):
                return

    def leave_requests(self) -> str:
        """Leaves an approved request and a pending one, whose path it returns."""
        person = self.hire_responder()
        self.approve(person, self.account.act_as(person), self.account.act_as(self.lead))
        return request_group(self.account.act_as(self.hire_responder()), REQUESTED)

    def hire_responder(self) -> Person:
        person = self.hire(f"responder-{len(self.everybody)}")
        self.personnel.add_to_group(person, ELIGIBLE)
        return person

    def hire(self, name: str) -> Person:
        person = Person(name)
        self.personnel.create_by_api(person)
        self.everybody.append(person)
        return person

    def deny_and_cancel(self, person: Person, user: Account, lead: Account) -> None:
        lead.write("POST", f"{request_group(user, REQUESTED)}/deny")
        self.expect_groups(person, person.groups)
        tally.count("request denied")

        request = self.approve(person, user, lead)
        user.write("POST", f"{request}/cancel")
        self.expect_groups(person, person.groups - {REQUESTED})
        tally.count("request canceled")

    def approve(self, person: Person, user: Account, lead: Account) -> str:
        request = request_group(user, REQUESTED)
        lead.write("POST", f"{request}/approve")
        self.expect_groups(person, person.groups | {REQUESTED})
        return request

    def review(self, person: Person, lead: Account) -> None:
        settings = {"name": "Production", "groups": [REQUESTED], "due_at": (datetime.now(UTC) + timedelta(days=1)).isoformat()}
        review = f"access-reviews/{self.account.write('POST', 'access-reviews', settings)['id']}"
        self.wait_for_state(review, "open")

        items = lead.read(f"{review}/items").expect(200).json["items"]
        require([item["holder"]["id"] for item in items] == [person.id], f"{review} has {items}")
        lead.write("POST", f"{review}/decisions", {"items": [{"id": items[0]["id"], "decision": "remove"}]})
        self.expect_groups(person, person.groups - {REQUESTED})

        self.account.write("POST", f"{review}/close")
        self.wait_for_state(review, "closed")
        recorded = self.account.read(review).expect(200).json["sha256"]

        def check_evidence(node: Node) -> None:
            file = self.account.read_at(node, f"{review}/items?format=csv").expect(200).text
            require(hashlib.sha256(file.encode()).hexdigest() == recorded, f"{node.name} has other evidence of {review}")

        self.checks.run_at(self.checks.cluster.nodes, [check_evidence])
        tally.count("review closed")

    def activate(self, person: Person, user: Account) -> None:
        factor = user.write("POST", "users/me/factors/totp")
        user.write("POST", f"users/me/factors/{factor['id']}/confirm", {"code": compute_code(factor["secret"])})
        request_group(user, ACTIVATED)
        self.expect_groups(person, person.groups | {ACTIVATED})

        self.personnel.remove_from_group(person, ELIGIBLE)
        self.expect_groups(person, person.groups - {ACTIVATED})
        tally.count("activation ended")

    def expect_groups(self, person: Person, groups: set[str]) -> None:
        person.groups = groups
        self.checks.check_record_at(self.checks.cluster.nodes, person)

    def wait_for_state(self, review: str, state: str) -> None:
        wait_until(f"{review} is {state}", lambda: self.account.read(review).expect(200).json["state"] == state)


def request_group(user: Account, group: str) -> str:
    """Returns the path of the request."""
    request = user.write("POST", "access-requests", {"group": group, "reason": "On call", "duration_s": HOUR_S})
    return f"access-requests/{request['id']}"


def compute_code(secret: str) -> str:
    """The next code of an authenticator app (RFC 6238), which stays valid during a minute of retries."""
    step = int(time.time()) // 30 + 1
    mac = hmac.digest(base64.b32decode(secret.replace(" ", "")), step.to_bytes(8), "sha1")
    offset = mac[-1] & 15
    return f"{(int.from_bytes(mac[offset : offset + 4]) & 0x7FFFFFFF) % 1_000_000:06}"
