"""Runs the company and the faults side by side, and fails unless all of this holds:

- Every node shows every acknowledged write, and the digests agree after each fault.
- Credentials work until they are revoked, and then on no node, not even one that is cut off.
- The provisioned application ends with exactly the intended users and group members.
- Requests, activations and reviews change exactly the intended memberships, and all nodes have the same evidence.
- Memory, disk and open files grow no more than resources.py allows.
- No node panics, exits or responds with status 500, and the audit logs verify.
- Every protocol and every fault has had its turn.
"""

import argparse
import secrets
import shutil
import signal
import threading
from collections.abc import Callable
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from pathlib import Path
from random import Random

import report
from account import Account
from checks import Checks
from faults import Faults
from governance import Governance
from network import Network
from nodes import SIZE, Cluster
from outcomes import interrupt_run, require
from people import Person
from personnel import Personnel
from provisioning import ScimApplication
from resources import Resources
from team import Source, Team

# Only one team imports, because imports of an account wait for each other.
TEAMS: dict[str, Source] = {"amber": "API", "birch": "API", "cedar": "API", "delta": "SCIM", "ember": "SCIM", "fjord": "import"}
MIN_MINUTES = 4


def run_soak(network: Network, cluster: Cluster, application: ScimApplication, options: argparse.Namespace) -> None:
    minutes = options.minutes
    seed = options.seed
    round_trip_ms = network.set_links(options.links)
    cluster.start()
    account = Account(cluster)
    # A lockout would hide a password that still works.
    account.write("PATCH", "settings", {"lockout": {"failures": 0, "lock_for_s": 60}})
    personnel = Personnel(account)
    checks = Checks(account)
    application.start_provisioning(account)

    teams = [Team(name, source, Random(f"{seed} {name}"), personnel, checks) for name, source in TEAMS.items()]
    governance = Governance(personnel, checks)
    faults = Faults(cluster, Random(seed), pause_s=min(30, 2.5 * minutes))
    resources = Resources(cluster, options.output / "resources.csv")
    run_side_by_side([faults.run, resources.run, governance.run, *(team.run for team in teams)], minutes, resources)

    people = [person for team in teams for person in team.everybody] + governance.everybody
    print("Waiting for the provisioned application")
    application.wait_for_state(people)
    # The final checks are thousands of reads in a row.
    network.set_links("")
    check_final_state(checks, people)

    rows = [*report.judge_counts(minutes, round_trip_ms), *resources.judge_growth()]
    for text, has_passed in rows:
        print("ok    " if has_passed else "FAILED", text)
    require(all(has_passed for _, has_passed in rows), "see the table")


def run_side_by_side(tasks: list[Callable[[threading.Event], None]], minutes: int, resources: Resources) -> None:
    """Ends early if a task fails."""
    stop = threading.Event()
    with ThreadPoolExecutor(len(tasks)) as pool:
        futures = [pool.submit(task, stop) for task in tasks]
        try:
            for minute in range(1, minutes + 1):
                failed, _ = wait(futures, 60, FIRST_EXCEPTION)
                for future in failed:
                    future.result()
                report.print_progress(minute, resources)
        finally:
            stop.set()

    for future in futures:
        future.result()


def check_final_state(checks: Checks, people: list[Person]) -> None:
    cluster = checks.cluster
    for node in cluster.nodes:
        print(f"Checking {len(people):,} people and the audit logs at {node.name}")
        checks.check_everybody(node, people)
        for trail in ("acts", "checks"):
            cluster.verify_audit_log(node, checks.account.id, trail)
        node.check_process()
    cluster.compare_digests()
    cluster.check_logs()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser()
    parser.add_argument("output", type=Path)
    parser.add_argument("minutes", type=int, nargs="?", default=60)
    parser.add_argument("seed", type=int, nargs="?", default=secrets.randbelow(1_000_000))
    parser.add_argument("--links", default="", metavar="PROFILE")
    parser.add_argument("--leases", action="store_true")
    options = parser.parse_intermixed_args()

    if options.minutes < MIN_MINUTES:
        parser.error(f"all faults take {MIN_MINUTES} minutes")
    return options


def main() -> None:
    options = parse_options()
    work = options.output / "work"
    work.mkdir(parents=True)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt_run)
    print(f"{options.minutes} minutes, seed {options.seed}, links: {options.links or 'no distance'}")

    network = Network(SIZE, options.seed)
    cluster = Cluster(work, network.machines, options.leases)
    application = ScimApplication(work)
    try:
        run_soak(network, cluster, application, options)
    except BaseException:
        print(f"FAILED with seed {options.seed}. Logs and data are in {work}")
        raise
    finally:
        cluster.stop()
        application.stop()

    shutil.rmtree(work)
    print(f"Passed. The samples are in {options.output / 'resources.csv'}")


if __name__ == "__main__":
    main()
