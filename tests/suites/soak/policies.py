"""Enforced access policies keep the web applications and administration to the office. One person tries them from outside."""

import threading
from functools import partial

from checks import Checks, Probe
from nodes import Node
from oidc import CLIENT_ID
from outcomes import Unknown, require, retry
from people import Person, Session
from personnel import Personnel
from transport import OFFICE_IP, OUTSIDE_IP, bearer, send

EXEMPT = "travelers"
PAUSE_S = 5
PROBES = ("policy, OIDC", "policy, SAML", "policy, token", "policy, administration")


class Policies:
    def __init__(self, personnel: Personnel, checks: Checks) -> None:
        self.personnel = personnel
        self.checks = checks
        self.account = checks.account

        self.account.write("POST", "groups", {"name": EXEMPT})
        self.account.write("PUT", "networks/office", {"ranges": [OFFICE_IP]})
        denial = {"outside": ["office"], "require": "deny", "state": "enforced"}
        self.account.write("PUT", "access-policies/web", {"applications": [CLIENT_ID, "wiki"], "except_groups": [EXEMPT], **denial})
        self.account.write("PUT", "access-policies/admin", {"administration": True, **denial})

        self.traveler = Person("traveler")
        personnel.create_by_api(self.traveler)
        self.ended_session: Session | None = None

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(PAUSE_S):
            self.travel()

    def travel(self) -> None:
        """The end of the exemption ends the session from outside, on every node at once. A new one does not revive it."""
        retry(self.exempt_traveler)
        if self.ended_session:
            self.check_token(self.ended_session, is_valid=False)

        session = retry(lambda: self.checks.oidc.sign_in(self.traveler, OUTSIDE_IP))
        self.check_access(session, is_exempt=True)

        self.personnel.remove_from_group(self.traveler, EXEMPT)
        self.check_access(session, is_exempt=False)
        self.ended_session = session

    def exempt_traveler(self) -> None:
        """The traveler never signs out. From 500 sessions on, they are revoked in the background, and a new exemption must wait."""
        response = self.account.submit("PUT", f"groups/{EXEMPT}/members/users/{self.traveler.id}", None)
        if response.status == 409 and response.json["code"] == "revocation_pending":
            raise Unknown("sessions are still being revoked")

        response.expect(200, 201, 204)
        self.traveler.groups.add(EXEMPT)

    def check_token(self, session: Session, is_valid: bool) -> None:
        attempt = partial(self.checks.oidc.try_introspection, person=self.traveler, session=session)
        self.run_probes([Probe("policy, token", self.traveler, attempt, is_valid)])

    def check_access(self, session: Session, is_exempt: bool) -> None:
        person = self.traveler
        self.check_token(session, is_valid=is_exempt)

        for source_ip in (OFFICE_IP, OUTSIDE_IP):
            is_inside = source_ip == OFFICE_IP
            probes = [Probe("policy, administration", person, partial(self.try_administration, source_ip=source_ip), is_inside)]
            for name, use in (("policy, OIDC", self.checks.oidc.try_cookie), ("policy, SAML", self.checks.saml.try_cookie)):
                attempt = partial(use, person=person, session=session, source_ip=source_ip)
                probes.append(Probe(name, person, attempt, is_inside or is_exempt))
            self.run_probes(probes)

    def run_probes(self, probes: list[Probe]) -> None:
        """No node may be wrong, and one must give a verdict."""
        self.checks.run_at(self.checks.cluster.nodes, [probe.run for probe in probes])
        for probe in probes:
            self.checks.run_somewhere(probe.run)

    def try_administration(self, node: Node, source_ip: str) -> bool:
        path = self.account.resolve(f"users/{self.traveler.id}")
        response = send(node.http_port, "GET", path, None, bearer(self.account.token), source_ip).expect(200, 403)
        require(response.status == 200 or "denied_by_policy" in response.text, f"{response.request}: {response.excerpt}")
        return response.status == 200
