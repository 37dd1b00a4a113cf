"""Once provisioning is idle, the application grants no more than Conclave, or a view says that it might.

A seed decides the quirks, the rate limit, the outages, the edits and the leader changes, but not their timing. Nobody asks for a sync.
The test uses only the API of release 0.5.0, so that it can show that release's faults.
"""

import os
import random
from dataclasses import dataclass

import nodes
import quirks
from application import DOMAIN, is_active
from proxy import always, down, lose_response
from story import SETTINGS, Story
from wire import scim_error, wait_for

SEEDS = os.environ.get("SEEDS", "").split() or range(1, 13)
USERS, ROUNDS, EDITS = 6, 3, 6
GRANTS = {
    "Staff": "groups/Staff/members/users/{}",
    "Team": "groups/Team/members/users/{}",
    "approver": "users/{}/roles/approver",
}
QUIRKS = {
    "PATCH gets 404": quirks.reject_patch(404),
    "PATCH gets 405": quirks.reject_patch(405),
    "no search by email": quirks.reject_email_search,
    "unique email": quirks.require_unique_email,
    "no active": quirks.drop_active,
    "no removal": quirks.ignore_removals,
    "no removal by filter": quirks.ignore_removal_by_filter,
}
OUTAGES = {
    "down": down,
    "lost responses": lose_response,
    "500": always(scim_error(500, "Internal error")),
    "503": always(scim_error(503, "Maintenance")),
}


@dataclass
class Person:
    name: str
    id: str
    grants: set[str]
    status: str = "active"
    # The ID of an account that the application has created at a sign-in.
    own_account: str | None = None

    def list_allowed(self):
        return self.grants | {"account"} if self.status == "active" and "Staff" in self.grants else set()


class Property(Story):
    def check_seed(self, seed):
        self.random = random.Random(seed)
        self.history = [f"SEEDS={seed}"]
        self.draw_application()
        self.tenant.create_group("Team")
        self.tenant.call("POST", "roles", {"name": "approver"})
        self.people = [self.draw_person(f"user{number}") for number in range(USERS)]
        self.provision("Staff", "Team", attributes=[{"name": "title", "from": "roles"}])

        try:
            for _ in range(ROUNDS):
                self.play_round()
                wait_for("idleness", self.list_pending, [])
                self.assertEqual(self.list_false_claims(), [], "the application grants more than the views say")
                # Otherwise it would be enough to report every user as failed.
                wait_for("the end of all access that can be ended", self.list_avoidable_excess, [])
        except AssertionError as error:
            error.add_note("; ".join(self.history))
            error.add_note(f"users: {self.list_links()}\ngroups: {self.tenant.list_all(f'{SETTINGS}/groups')}")
            raise

    def draw_application(self):
        self.quirks = [name for name in QUIRKS if self.random.random() < 0.2]
        per_second = self.random.choice([5, 10, 1000, 1000])
        reject = self.random.choice([quirks.retry_after_seconds, quirks.retry_after_date, quirks.forbid_until_reset])
        self.set_quirks(quirks.limit_rate(per_second, reject), *(QUIRKS[name] for name in self.quirks))
        self.history += [*self.quirks, f"{per_second} requests a second, then {reject.__name__}"]

    def draw_person(self, name):
        person = Person(name, self.tenant.create_user_with_password(name, "Staff", "Team", roles=["approver"]), set(GRANTS))
        if self.random.random() < 0.25:
            domain = self.random.choice([DOMAIN, "private.example"])
            self.sign_in(name)
            person.own_account = self.app.create_at_sign_in(name, domain)
            self.history.append(f"{name} has an own account at {domain}")
        return person

    def play_round(self):
        """One outage at most: the third in a row is retried only after five minutes."""
        outage_at = self.random.randrange(2 * EDITS)
        for step in range(EDITS):
            if step == outage_at:
                outage = self.random.choice(list(OUTAGES))
                self.history.append(f"outage: {outage}")
                self.proxy.fault = OUTAGES[outage]

            sent = len(self.proxy.exchanges)
            self.edit(self.random.choice([person for person in self.people if person.status != "deleted"]))
            if step <= outage_at:
                wait_for("a request", lambda sent=sent: len(self.proxy.exchanges) > sent or not self.list_pending())
            if self.random.random() < 0.1:
                self.history.append("new leader")
                nodes.transfer_leadership()

        self.proxy.fault = None
        self.history.append("end of the round")

    def edit(self, person):
        edits = [*GRANTS, "new address"]
        edits += ["disable", "disable", "unconfirmed address"] if person.status == "active" else ["enable"] * 3
        edits += ["delete"] if person in self.people[:2] else []
        edit = self.random.choice(edits)
        path = f"users/{person.id}"
        address = {"email": f"{person.name}.{len(self.history)}@{DOMAIN}"}
        self.history.append(f"{person.name}: {'loses ' if edit in person.grants else ''}{edit}")

        if edit in GRANTS:
            self.tenant.call("DELETE" if edit in person.grants else "PUT", GRANTS[edit].format(person.id))
            person.grants ^= {edit}
        elif edit == "new address":
            self.tenant.call("PATCH", path, address)
        elif edit == "unconfirmed address":
            self.tenant.act_as(person.name).call("PATCH", "users/me", address)
        elif edit == "delete":
            self.tenant.call("DELETE", path)
            person.status = "deleted"
        else:
            self.tenant.call("POST", f"{path}/{edit}")
            person.status = "active" if edit == "enable" else "disabled"

    def list_pending(self):
        return [link for link in self.list_links() if link["state"] == "pending"]

    def list_excess(self):
        """For each active account: its person, whether Conclave has written it, and what it should not grant."""
        groups = self.app.list_all("/Groups")
        for account in filter(is_active, self.app.list_all("/Users")):
            [person] = [one for one in self.people if one.id == account.get("externalId") or one.own_account == account["id"]]
            grants = {"account", *account.get("title", "").split()}
            for group in groups:
                grants |= {group["displayName"] for member in group.get("members", []) if member["value"] == account["id"]}
            if excess := grants - person.list_allowed():
                yield person, "externalId" in account, excess

    def list_false_claims(self):
        # The views are read first, because a retry may make them true in between.
        states = {link["id"]: link["state"] for link in self.list_links()}
        offboarded = [one for one in self.people if self.tenant.call("GET", f"users/{one.id}/offboarding")["complete"]]

        claims = []
        for person, is_provisioned, excess in self.list_excess():
            state = states.get(person.id, "not listed")
            if person in offboarded:
                claims.append(f"{person.name} is offboarded, but has {sorted(excess)}")
            elif is_provisioned and state in ("active", "deactivated", "not listed"):
                claims.append(f"{person.name} is {state}, but has {sorted(excess)}")
        return claims

    def list_avoidable_excess(self):
        found = []
        for person, is_provisioned, excess in self.list_excess():
            if "no removal" in self.quirks:
                excess -= {"Staff", "Team"}
            # An account that counts as deactivated gets no updates.
            if "no active" in self.quirks:
                excess -= {"account", "approver"}
            if is_provisioned and excess:
                found.append(f"{person.name} has {sorted(excess)}")
        return found


for each in map(int, SEEDS):
    setattr(Property, f"test_seed_{each:02}", lambda self, seed=each: self.check_seed(seed))
