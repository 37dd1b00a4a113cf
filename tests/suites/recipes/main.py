"""Checks the recipes that the arguments name against one cluster. `tests/run recipes` installs the products and runs this.

`rig.steps` is the configuration from the console, and is used unchanged. What a check adds to it is only what any installation
needs: ports, storage and its own secrets. Telemetry and update checks are off.
"""

import sys
import time
import traceback

from applications import gitea, jupyterhub, synapse
from clients.cluster import Cluster, Failed, expect
from frameworks import django, flask, go, spring_boot
from infrastructure import minio, oauth2_proxy, vault
from javascript import authjs, express, oidc_client_ts
from kube import argo_cd, kubernetes
from playwright.sync_api import Error as BrowserError
from rig import Rig

PRODUCTS = (argo_cd, gitea, jupyterhub, kubernetes, minio, oauth2_proxy, synapse, vault)
FRAMEWORKS = (authjs, django, express, flask, go, oidc_client_ts, spring_boot)
CHECKS = {check.__name__.replace("_", "-"): check for check in PRODUCTS + FRAMEWORKS}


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
            except (Failed, BrowserError, KeyError, OSError, ValueError):
                traceback.print_exc()
                failed.append(name)
            print(f"recipes: {name} {'FAILED' if name in failed else 'passed'}, {time.monotonic() - begun:.0f} s", flush=True)
        expect(not failed, f"failed: {', '.join(failed)}")


if __name__ == "__main__":
    main(sys.argv[1:])
