"""Checks the recipes that the arguments name against one cluster. `tests/run recipes` installs the products and runs this."""

import sys
import time
import traceback

from clients.cluster import Cluster, Failed, expect
from products import CHECKS
from rig import Rig


def main(names: list[str]) -> None:
    expect(bool(names) and set(names) <= set(CHECKS), f"there are checks for: {', '.join(CHECKS)}")
    failed = []
    with Cluster(CONCLAVE_OUTBOUND_ALLOW="localhost") as cluster:
        # The recipe for oauth2-proxy asks for this.
        cluster.ask("PATCH", f"/v1/accounts/{cluster.account}/openid", {"emails_are_verified": True})
        for name in names:
            begun = time.monotonic()
            try:
                with Rig(cluster, name) as rig:
                    CHECKS[name](rig)
            except (Failed, KeyError, OSError):
                traceback.print_exc()
                failed.append(name)
            print(f"recipes: {name} {'FAILED' if name in failed else 'passed'}, {time.monotonic() - begun:.0f} s", flush=True)
        expect(not failed, f"failed: {', '.join(failed)}")


if __name__ == "__main__":
    main(sys.argv[1:])
