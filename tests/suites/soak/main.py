"""Runs the company and the faults side by side, and fails unless all of this holds:

- Every node shows every acknowledged write, and the digests agree after each fault.
- Credentials work until they are revoked, and then on no node, not even one that is cut off.
- The provisioned application ends with exactly the intended users and group members.
- Requests, activations and reviews change exactly the intended memberships, and all nodes have the same evidence.
- Enforced access policies deny requests from outside, and allow those from the office and of exempt users.
- Memory, disk and open files grow no more than resources.py allows, and memory levels off when the data does (plateau.py).
- After the loss of all nodes, the bucket restores all that was acknowledged 10 seconds before (restore.py).
- No node panics, exits or responds with status 500, and the audit logs verify.
- Every protocol and every fault has had its turn.
"""

import argparse
import secrets
import signal
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_EXCEPTION, Future, ThreadPoolExecutor, wait
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from random import Random

import plateau
import report
import restore
from company import Company
from faults import Faults
from network import Network
from nodes import SIZE, Cluster
from outcomes import interrupt_run, require
from programs import WORK
from provisioning import ScimApplication
from resources import Resources
from steady import SteadyLoad

Task = Callable[[threading.Event], None]

MIN_MINUTES = 10
CHANGES_MINUTES = 30
STEADY_MINUTES = plateau.MIN_STEADY_S // 60
LAST_CHANGES_S = 20


def run_soak(network: Network, cluster: Cluster, application: ScimApplication, options: argparse.Namespace) -> None:
    round_trip_ms = network.set_links(options.links)
    cluster.start()
    company = Company(cluster, options.seed)
    application.start_provisioning(company.account)
    failures = run_under_faults(company, options, round_trip_ms)

    print("Waiting for the provisioned application")
    application.wait_for_state(company.everybody)
    # The final checks are thousands of reads in a row.
    network.set_links("")
    company.check_state(cluster.nodes)
    failures += report.print_verdicts(report.judge_counts(report.FINAL_FLOORS, options.changes_s / 60, round_trip_ms))

    # The restore must replay changes of every kind from the log.
    network.set_links(options.links)
    with run_side_by_side(company.list_tasks()) as changes:
        watch_tasks(changes, LAST_CHANGES_S)
    lost = restore.lose_cluster(company)

    network.set_links("")
    restore.restore_cluster(cluster, lost)
    restore.check_restored(company, lost)
    require(not failures, "\n".join(failures))


def run_under_faults(company: Company, options: argparse.Namespace, round_trip_ms: int) -> list[str]:
    """Returns the counts and sizes that are out of bounds, which need not keep the other checks from running."""
    minutes = options.minutes
    changes_s = options.changes_s
    steady_s = minutes * 60 - changes_s
    faults = Faults(company.cluster, Random(options.seed), pause_s=min(30, minutes))
    resources = Resources(company.cluster, options.output / "resources.csv")

    with run_side_by_side([faults.run, resources.run, resources.count_rows, partial(report.print_progress, resources)]) as background:
        with run_side_by_side(company.list_tasks()) as changes:
            watch_tasks(background + changes, changes_s)
        failures = report.print_verdicts(report.judge_counts(report.CHANGE_FLOORS, changes_s / 60, round_trip_ms))

        steady_from_s = resources.seconds
        with run_side_by_side([SteadyLoad(company, Random(options.seed)).run]) as steady:
            watch_tasks(background + steady, steady_s)
        end_s = resources.seconds

    failures += report.print_verdicts(report.judge_counts(report.RUN_FLOORS, minutes, round_trip_ms))
    failures += report.print_verdicts(resources.judge_growth("changes", changes_s))
    failures += report.print_verdicts(resources.judge_growth("whole run", end_s))
    report.print_resources(resources, steady_from_s, end_s)

    samples = resources.list_samples(steady_from_s + plateau.SETTLE_S, end_s)
    verdict = plateau.judge_memory(steady_s, [sample.usage for sample in samples])
    if not verdict:
        print(f"NOT CHECKED: cannot tell whether memory levels off, which requires {STEADY_MINUTES} minutes of steady load")
        return failures
    return failures + report.print_verdicts([verdict])


@contextmanager
def run_side_by_side(tasks: list[Task]) -> Iterator[list[Future[None]]]:
    stop = threading.Event()
    with ThreadPoolExecutor(len(tasks)) as pool:
        futures = [pool.submit(task, stop) for task in tasks]
        try:
            yield futures
        finally:
            stop.set()

    for future in futures:
        future.result()


def watch_tasks(futures: list[Future[None]], seconds: float) -> None:
    """Ends early if a task fails."""
    failed, _ = wait(futures, seconds, FIRST_EXCEPTION)
    for future in failed:
        future.result()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser()
    parser.add_argument("output", type=Path)
    parser.add_argument("minutes", type=int, nargs="?", default=CHANGES_MINUTES + STEADY_MINUTES)
    parser.add_argument("seed", type=int, nargs="?", default=secrets.randbelow(1_000_000))
    parser.add_argument("--changes", type=int, default=CHANGES_MINUTES, metavar="MINUTES")
    parser.add_argument("--links", default="regions", metavar="PROFILE")
    parser.add_argument("--leases", action=argparse.BooleanOptionalAction, default=True)
    options = parser.parse_intermixed_args()

    if options.minutes < MIN_MINUTES:
        parser.error(f"all faults must fit into the first half, which requires {MIN_MINUTES} minutes")
    if options.changes < MIN_MINUTES / 2:
        parser.error(f"all faults must fit into the changes, which requires {MIN_MINUTES // 2} minutes")
    options.changes_s = min(options.minutes * 30, options.changes * 60)
    return options


def main() -> None:
    options = parse_options()
    WORK.mkdir(parents=True)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt_run)
    print(f"{options.minutes} minutes, seed {options.seed}, links: {options.links or 'no distance'}")

    network = Network(SIZE, options.seed)
    settings = restore.start_bucket(options.minutes) | ({"read_lease": "1s"} if options.leases else {})
    cluster = Cluster(WORK, network.machines, settings)
    application = ScimApplication(WORK)
    try:
        run_soak(network, cluster, application, options)
    except BaseException:
        print(f"FAILED with seed {options.seed}. Logs and data are in {WORK}")
        raise
    finally:
        cluster.stop()
        application.stop()

    print(f"Passed. The samples are in {options.output / 'resources.csv'}")


if __name__ == "__main__":
    main()
