"""With read leases, every check of an access token sees all acknowledged changes, on every node.

Checkers ask all nodes without a break. In each round, writers revoke or grant access at the same time, and ask every node as soon
as they have the acknowledgement. In some rounds a node is paused. It resumes only when those questions wait in its sockets, so it
meets them with old data and a lease that has run out.
"""

import http.client
import json
import os
import random
import signal
import subprocess
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from pdp import PATIENCE_S, POLL_S, Account, begin, compare, expect, receive, require
from switches import Switch, create_switches

GRANTED = "granted"
ROLES = ("follower", "leader")
# A slow machine goes on beyond the duration, until the history is long enough.
DURATION_S, MAX_DURATION_S = 15, 120
PAUSE_EVERY, CHECKERS_PER_NODE = 3, 2
# For each switch, node and direction; and for each direction at a paused leader and at a paused follower.
MIN_CHECKS, MIN_CHECKS_WHILE_PAUSED = 20, 3


@dataclass(frozen=True)
class Operation:
    """A change and the outcome that checks must have after it, or a check and its outcome."""

    switch: str
    token: str
    start: float
    end: float
    outcome: str
    node: int
    # `leader` or `follower`, if the check was sent to a paused node.
    paused: str | None = None

    def __str__(self) -> str:
        return f"{self.switch}: {self.outcome} at node {self.node + 1}, from {self.start:.6f} to {self.end:.6f}"


@dataclass(frozen=True)
class PendingCheck:
    switch: str
    token: str
    start: float
    node: int
    paused: str | None
    connection: http.client.HTTPConnection


def match_checks(changes: list[Operation], checks: list[Operation]) -> list[tuple[Operation, Operation]]:
    """Each check that began after a change was acknowledged, and ended before the next began, with that change."""
    by_token = defaultdict(list)
    for change in changes:
        by_token[change.token].append(change)

    pairs = []
    for check in checks:
        begun = [change for change in by_token[check.token] if change.start <= check.end]
        if begun and begun[-1].end < check.start:
            pairs.append((check, begun[-1]))
    return pairs


def find_violations(changes: list[Operation], checks: list[Operation]) -> list[str]:
    pairs = match_checks(changes, checks)
    return [f"check ({check}) after change ({change})" for check, change in pairs if check.outcome != change.outcome]


def check_planted_faults(changes: list[Operation], checks: list[Operation]) -> None:
    """One stale allow or stale denial of each switch must be found."""
    samples = {(check.switch, check.outcome == GRANTED): check for check, _ in match_checks(changes, checks)}
    for (_, is_granted), check in samples.items():
        stale = replace(check, outcome="no_role" if is_granted else GRANTED)
        compare(f"violations with the planted check ({stale})", len(find_violations(changes, [*checks, stale])), 1)


class Nodes:
    def __init__(self, urls: Sequence[str], pids: Sequence[int], config: Path) -> None:
        self.urls, self.pids, self.config = urls, pids, config

    def operate(self, *arguments: str) -> str:
        return subprocess.check_output([os.environ["BIN"], *arguments, "--config", self.config], text=True)

    def wait_for_leases(self) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not all("\nconclave_read_lease_valid 1" in require(url, "GET", "/metrics").text for url in self.urls):
            expect(time.monotonic() < deadline, "a node gets no read lease")
            time.sleep(POLL_S)

    def find(self, role: str, rng: random.Random) -> int:
        self.wait_for_leases()
        leader = json.loads(self.operate("members", "--json"))["leader"] - 1
        return leader if role == "leader" else (leader + rng.randint(1, 2)) % 3

    @contextmanager
    def pause(self, node: int | None) -> Iterator[None]:
        if node is None:
            yield
            return

        os.kill(self.pids[node], signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pids[node], signal.SIGCONT)


class Recorder:
    def __init__(self, nodes: Nodes, pool: ThreadPoolExecutor) -> None:
        self.nodes, self.pool = nodes, pool
        self.rng = random.Random(int(os.environ.get("SEED", "1")))
        self.account = Account(nodes.urls)
        self.switches = create_switches(self.account)
        self.changes: list[Operation] = []
        self.checks: list[Operation] = []
        self.latest: dict[str, list[Operation]] = {switch.name: [] for switch in self.switches}
        self.pauses: Counter[str] = Counter()
        self.is_over = threading.Event()

        for switch in self.switches:
            self.toggle(switch, 0)

    def toggle(self, switch: Switch, node: int) -> None:
        earlier = self.latest[switch.name]
        is_granted = bool(earlier) and earlier[-1].outcome == GRANTED
        start = time.monotonic()
        (switch.revoke if is_granted else switch.grant)(self.nodes.urls[node])

        change = Operation(switch.name, switch.token, start, time.monotonic(), switch.reason if is_granted else GRANTED, node)
        self.changes.append(change)
        self.latest[switch.name] = [*earlier[-1:], change]

    def begin_check(self, switch: Switch, token: str, node: int, paused: str | None = None) -> PendingCheck:
        body, start = switch.build_question(token), time.monotonic()
        connection = begin(self.nodes.urls[node], "POST", "/access/v1/evaluation", body, self.account.backend_headers)
        return PendingCheck(switch.name, token, start, node, paused, connection)

    def finish_check(self, check: PendingCheck) -> None:
        response = receive(check.connection)
        end = time.monotonic()
        # A node without a lease and a leader decides nothing.
        if response.status == 503:
            return

        compare(f"the status of a check of {check.switch}: {response.text}", response.status, 200)
        body = response.json()
        outcome = GRANTED if body["decision"] else body["context"]["reason"]
        self.checks.append(Operation(check.switch, check.token, check.start, end, outcome, check.node, check.paused))

    def keep_checking(self, node: int, rng: random.Random) -> None:
        """Also asks about the token before the latest, which must stay revoked."""
        while not self.is_over.is_set():
            switch = rng.choice(self.switches)
            self.finish_check(self.begin_check(switch, rng.choice(self.latest[switch.name]).token, node))

    def toggle_and_ask(self, switch: Switch, writer: int, paused: dict[int, str]) -> list[PendingCheck]:
        self.toggle(switch, writer)
        return [self.begin_check(switch, switch.token, node, paused.get(node)) for node in range(3)]

    def play_round(self, role: str | None) -> None:
        """Pauses a node with that role, if any, before the writes or among them."""
        victim = self.nodes.find(role, self.rng) if role else None
        writers = [node for node in range(3) if node != victim]
        paused = {victim: role} if victim is not None and role else {}
        self.pauses.update(paused.values())

        switches = self.rng.sample(self.switches, len(self.switches))
        # One is left out, so that the switches do not move in step.
        early, late = switches[1:3], switches[3:] + (switches[:1] if role else [])
        writes = [self.pool.submit(self.toggle_and_ask, switch, self.rng.choice(writers), {}) for switch in early]
        if role:
            wait(writes, return_when=FIRST_COMPLETED)
        with self.nodes.pause(victim):
            writes += [self.pool.submit(self.toggle_and_ask, switch, self.rng.choice(writers), paused) for switch in late]
            pending = [check for write in writes for check in write.result()]

        for check in pending:
            self.finish_check(check)

    def list_gaps(self) -> list[str]:
        """What the history has too few conclusive checks of."""
        checks = [check for check, _ in match_checks(self.changes, list(self.checks))]
        by_node = Counter((check.switch, check.node, check.outcome == GRANTED) for check in checks)
        by_pause = Counter((check.paused, check.outcome == GRANTED) for check in checks)

        gaps = []
        for is_granted, kind in [(True, "allows"), (False, "denials")]:
            gaps += [f"{kind} at a paused {role}" for role in ROLES if by_pause[role, is_granted] < MIN_CHECKS_WHILE_PAUSED]
            for name in self.latest:
                gaps += [f"{kind} of {name} at node {node + 1}" for node in range(3) if by_node[name, node, is_granted] < MIN_CHECKS]
        return gaps

    def record(self) -> float:
        """Returns how long it took."""
        checkers = [self.pool.submit(self.keep_checking, number % 3, random.Random(number)) for number in range(3 * CHECKERS_PER_NODE)]
        start = time.monotonic()
        try:
            while (elapsed := time.monotonic() - start) < DURATION_S or (elapsed < MAX_DURATION_S and self.list_gaps()):
                for _ in range(PAUSE_EVERY - 1):
                    self.play_round(None)
                self.play_round(ROLES[self.pauses.total() % 2])
                self.nodes.wait_for_leases()
        finally:
            self.is_over.set()
            for checker in checkers:
                checker.result()
        return elapsed


def run(nodes: Nodes) -> str:
    nodes.operate("node", "read-lease", "on", "--length", "1s")
    nodes.wait_for_leases()
    with ThreadPoolExecutor(32) as pool:
        recorder = Recorder(nodes, pool)
        duration_s = recorder.record()
    changes, checks = recorder.changes, recorder.checks

    violations = find_violations(changes, checks)
    expect(not violations, f"{len(violations)} checks contradict an acknowledged change:\n" + "\n".join(violations[:20]))
    gaps = recorder.list_gaps()
    expect(not gaps, f"the history has too few {', '.join(gaps)}")
    check_planted_faults(changes, checks)

    matched = [check for check, _ in match_checks(changes, checks)]
    allowed = sum(check.outcome == GRANTED for check in matched)
    return (
        f"no stale decision in {len(checks)} checks beside {len(changes)} changes in {duration_s:.0f} s: "
        f"{len(matched) - allowed} had to deny and {allowed} to allow, {sum(check.paused is not None for check in matched)} of them in "
        f"{recorder.pauses['leader']} pauses of the leader and {recorder.pauses['follower']} of a follower; planted faults are found"
    )
