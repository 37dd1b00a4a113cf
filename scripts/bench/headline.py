"""The highest arrival rate of the mixed load at which three nodes keep their latencies."""

import itertools
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any

import fill
import seed
from arrivals import Arrivals, Outcome
from earlier import find_earlier
from load import ROUNDS, SPAN
from mixed import CONNECTIONS, DEFAULT_COST, MIX, Load, cycle, summary
from processes import Failed, say
from table import Table, version

from cluster import Cluster

USERS = 1_000
# The limits of the p99, in ms: of sign-ins, and of all other requests together.
LIMITS = {"sign-in": 250, "the rest": 20}
HALVINGS, STEP_S = 4, 3
# A rate counts only if it holds for ROUNDS times SPAN. If it does not, this share of it is tried.
BACK_OFF, ATTEMPTS = 0.85, 5


class Search:
    """The search on one cluster."""

    def __init__(self, name: str, cluster: Any) -> None:
        url = cluster.leader().url
        account = seed.account(url)
        self.name = name
        self.load = Load.of_users(cluster, account, fill.users(url, account, USERS, DEFAULT_COST, USERS)[1])
        self.load.open_sessions(4 * CONNECTIONS)
        self.arrivals = Arrivals(self.load, cycle(MIX))
        self.held: dict[str, Any] | None = None

    def take_steps(self) -> Iterator[None]:
        """Pauses after each measurement, so that two searches can take turns."""
        self.saturated = self.load.run(MIX, STEP_S)["all"]
        say(f"  {self.name}: {self.saturated.rate:,.0f} a second if saturated")
        yield

        low, high = 0.0, 1.1 * self.saturated.rate
        for _ in range(HALVINGS):
            rate = (low + high) / 2
            # One stall of the machine must not halve the result.
            holds = self.try_rate(rate, STEP_S) or self.try_rate(rate, STEP_S)
            low, high = (rate, high) if holds else (low, rate)
            yield

        for attempt in range(ATTEMPTS):
            self.held = self.try_rate((low or high) * BACK_OFF**attempt, ROUNDS * SPAN)
            if self.held:
                return
            yield

    def try_rate(self, rate: float, seconds: float) -> dict[str, Any] | None:
        """A `Saw` of each kind, if the rate keeps the limits without an error."""
        outcome = self.arrivals.run(rate, lambda second: second >= seconds)
        # An overloaded node may reject a request, but never give a wrong response.
        self.load.errors.update({error: count for error, count in outcome.errors.items() if not error.endswith(" 503")})

        seen = summarize(outcome)
        holds = not outcome.errors and all(seen[kind].p99_ms <= limit for kind, limit in LIMITS.items())
        p99 = ", ".join(f"{kind} {seen[kind].p99_ms:.1f}" for kind in (*LIMITS, "check", "refresh"))
        errors = f"; errors: {dict(outcome.errors)}" if outcome.errors else ""
        say(
            f"  {self.name}: {rate:,.0f} a second for {seconds:.0f} s {'holds' if holds else 'is too much'}; "
            f"p99 in ms: {p99}; generator: {outcome.own_share:.0%} of a core{errors}"
        )
        return seen if holds else None

    def add_rows(self, table: Table, prefix: str) -> None:
        table.add(f"{prefix}saturated, {CONNECTIONS} connections", [self.saturated])
        for kind, saw in (self.held or {}).items():
            table.add(prefix + kind, [saw])
        table.add(f"{prefix}errors", ratio=self.load.errors.total(), at_most=0, unit="")


def summarize(outcome: Outcome) -> dict[str, Any]:
    rest = [time for kind, times in outcome.micros.items() if kind != "sign-in" for time in times]
    micros = {"all": rest + outcome.micros["sign-in"], "the rest": rest, **outcome.micros}
    return {kind: summary(times, outcome.seconds) for kind, times in micros.items()}


def mixed(bench: Any) -> None:
    earlier = find_earlier(bench)
    table = Table(
        "mixed",
        f"1 sign-in to 5 refreshes, 10 introspections and 20 checks, of {USERS:,} users, on three nodes with default "
        f"settings except rate limits; the highest arrival rate with a p99 of {LIMITS['sign-in']} ms for sign-ins and "
        f"{LIMITS['the rest']} ms for the rest",
    )
    with ExitStack() as stack:
        searches = [Search("ours", stack.enter_context(Cluster(bench, bench.port)))]
        if earlier:
            searches.append(Search("old", stack.enter_context(Cluster(earlier, bench.port + 10))))
        list(itertools.zip_longest(*(search.take_steps() for search in searches)))

    ours, old = searches[0], searches[-1]
    ours.add_rows(table, "")
    if earlier:
        old.add_rows(table, "old: ")
        if ours.held and old.held:
            table.add(f"rate against {version(earlier.binary)}", ratio=ours.held["all"].rate / old.held["all"].rate)
    table.finish()

    if ours.load.errors:
        raise Failed(f"unexpected responses: {dict(ours.load.errors)}")
    if not ours.held:
        raise Failed("no rate has kept the limits")
