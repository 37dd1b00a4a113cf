"""The administrator's side: three nodes behind a trusted HAProxy, and accounts with the network `office`."""

import itertools
import time
from collections.abc import Callable

from addresses import OFFICE_RANGES, PROXY, add_addresses
from browser import PASSWORD
from clients.cluster import HAPROXY, Cluster, Failed, expect
from company import Company

account_numbers = itertools.count()


class ProxiedCluster(Cluster):
    """Its HAProxy also accepts IPv6, and appends to `X-Forwarded-For` like that of the manual."""

    balancer_template = HAPROXY.replace("bind 127.0.0.1:", "option forwardfor\n  bind [::]:")

    def __init__(self) -> None:
        add_addresses()
        limits = {f"CONCLAVE_RATE_LIMIT_{name}": "off" for name in ("LOGIN", "REGISTER", "SERVICE", "API")}
        super().__init__(CONCLAVE_TRUSTED_PROXIES=PROXY, CONCLAVE_OUTBOUND_ALLOW="localhost", **limits)


class Office(Company):
    """A new account, with the users `grace` and `tim`."""

    def __init__(self, cluster: Cluster) -> None:
        self.root_email = f"root-{next(account_numbers)}@example.com"
        super().__init__(cluster.another(self.root_email, PASSWORD))
        self.api("PUT", "/networks/office", {"ranges": OFFICE_RANGES})

    def set_policy(self, **fields: object) -> None:
        """Replaces the only policy. By default, it is enforced for all applications outside the office."""
        policy = {"applications": "all", "outside": ["office"], "state": "enforced", **fields}
        self.api("PUT", "/access-policies/remote", policy)

    def loosen_policy(self, **fields: object) -> None:
        """Retries while the leader is still ending sessions."""

        def try_change() -> bool:
            try:
                self.set_policy(**fields)
            except Failed as error:
                expect("revocation_pending" in str(error), error)
                return False
            return True

        wait_until(try_change, "the policy can be loosened")


def wait_until(is_done: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + 30
    while not is_done():
        expect(time.monotonic() < deadline, f"timed out waiting until {what}")
        time.sleep(0.1)
