"""Runs the parts of the suite against the cluster that run.sh has started."""

import argparse
import sys
import time
from collections.abc import Callable
from pathlib import Path

import certification
import differential
import history
import vectors
from pdp import Failed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--urls", nargs=3, required=True)
    parser.add_argument("--pids", nargs=3, type=int, required=True)
    parser.add_argument("--config", type=Path, required=True, help="of any node")
    parser.add_argument("parts", nargs="*", choices=["vectors", "certification", "cedar", "history"])
    arguments = parser.parse_args()

    parts: dict[str, Callable[[], str]] = {
        "vectors": lambda: vectors.run(arguments.urls),
        "certification": lambda: certification.run(arguments.urls),
        "cedar": lambda: differential.run(arguments.urls),
        "history": lambda: history.run(history.Nodes(arguments.urls, arguments.pids, arguments.config)),
    }
    for name in arguments.parts or parts:
        start = time.monotonic()
        try:
            summary = parts[name]()
        except Failed as error:
            sys.exit(f"FAILED: {name}: {error}")
        print(f"{name} ({time.monotonic() - start:.0f} s): {summary}", flush=True)


if __name__ == "__main__":
    main()
