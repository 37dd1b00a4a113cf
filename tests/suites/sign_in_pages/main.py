"""Runs the checks that the arguments name, or all."""

import sys

import own_page
import themes
from clients.cluster import Cluster
from first_day import open_chromium
from rig import Rig

CHECKS = {"themes": themes.check, "own_page": own_page.check}


def main() -> None:
    for name in sys.argv[1:] or CHECKS:
        with Cluster() as cluster, Rig(cluster, "authjs") as rig, open_chromium() as browser:
            CHECKS[name](rig, browser)
        print(f"{name}: passed")


if __name__ == "__main__":
    main()
