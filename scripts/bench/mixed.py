"""What applications ask most, all at once: sign-ins, refreshes, introspections and permission checks.

Each connection waits for its response (a closed loop), so this load saturates the nodes. arrivals.py sends it at a fixed rate.
"""

import json
import math
import os
import random
import secrets
from collections import Counter
from pathlib import Path
from typing import Any

import fill
import seed
from load import SPAN, Saw
from processes import Failed, cpu_seconds, forget_peaks, peak_mb, run, say

CONNECTIONS = 32
MIX = {"check": 20, "introspection": 10, "refresh": 5, "sign-in": 1}
# Imported hashes must cost as much as those that a node makes by default.
DEFAULT_COST = {"CONCLAVE_ARGON2_MEMORY_KIB": "19456", "CONCLAVE_ARGON2_ITERATIONS": "2"}
# Of all logins, each connection gets so many for a round.
LOGINS = 500
SCRIPT = Path(__file__).with_name("mixed.lua")


def cycle(mix: dict[str, int]) -> list[str]:
    """Each kind as often as `mix` says, evenly spread. Sign-ins come first: they are slow, so at the end of a round
    most connections wait for one, and would have sent the other kinds once too often."""
    places = sorted(((at + 0.5) / count, kind) for kind, count in mix.items() for at in range(count))
    return sorted((kind for _, kind in places), key=lambda kind: kind != "sign-in")


def summary(micros: list[int], seconds: float) -> Any:
    micros.sort()
    p50, p99 = (micros[math.ceil(share * len(micros)) - 1] / 1e3 for share in (0.5, 0.99))
    return Saw(len(micros) / seconds, p50, p99, requests=len(micros))


class Load:
    """The mixed load on all nodes of one cluster. Its sessions last from round to round, and sign-ins add to them."""

    def __init__(self, cluster: Any, path: str, logins: list[dict[str, str]], admin: str = "") -> None:
        """`logins` are the credentials for sign-ins at `path`. Without `admin`, they must be those of root users."""
        self.cluster, self.path, self.admin = cluster, path, admin
        self.logins = [json.dumps({**login, "refresh": "rotating"}) for login in logins]
        self.sessions: list[str] = []
        self.errors: Counter[str] = Counter()

    @classmethod
    def of_users(cls, cluster: Any, account: Any, names: list[str]) -> Load:
        logins = [{"login": name, "password": seed.PASSWORD} for name in names]
        return cls(cluster, f"{account.base}/sign-in", logins, account.root)

    def open_sessions(self, count: int) -> None:
        logins = random.sample(self.logins, min(count, len(self.logins)))

        def sign_in(connection: fill.Connection, number: int) -> None:
            tokens = json.loads(connection.post(self.path, logins[number % len(logins)]))
            self.sessions.append(f"{tokens['account']} {tokens['access_token']} {tokens['refresh_token']}")

        fill.repeat(self.cluster.leader().url, "sessions", count, sign_in)

    def read_journals(self, prefix: Path, mix: dict[str, int]) -> tuple[dict[str, list[int]], Counter[str]]:
        """The microseconds by kind, and the errors. Keeps the sessions whose refresh token is unused."""
        micros: dict[str, list[int]] = {kind: [] for kind in mix}
        errors: Counter[str] = Counter()
        used = set()
        for index in range(CONNECTIONS):
            for line in Path(f"{prefix}-{index}.out").read_text().splitlines():
                match line.split():
                    case ["ok", kind, time]:
                        micros[kind].append(int(time))
                    case ["error", kind, status]:
                        errors[f"{kind} {status}"] += 1
                    case ["session", *session]:
                        self.sessions.append(" ".join(session))
                    case ["used", token]:
                        used.add(token)
        self.sessions = [session for session in self.sessions if session.split()[-1] not in used]
        return micros, errors

    def run(self, mix: dict[str, int], seconds: float = SPAN) -> dict[str, Any]:
        """One round: a `Saw` of the successful requests of each kind, and one of "all"."""
        prefix, pids = self.cluster.folder / "mixed", self.cluster.pids
        for index in range(CONNECTIONS):
            lines = [f"login {login}" for login in random.choices(self.logins, k=LOGINS)]
            lines += [f"session {session}" for session in self.sessions[index::CONNECTIONS]]
            Path(f"{prefix}-{index}").write_text("\n".join(lines))
        urls = [node.url for node in self.cluster.nodes]
        environment = {
            "URLS": " ".join(urls), "CYCLE": " ".join(cycle(mix)), "INPUT": str(prefix), "SIGN_IN": self.path,
            "CHECK": seed.PERMISSION, "ADMIN": self.admin, "RUN": secrets.token_hex(3),
        }  # fmt: skip
        options = [f"-t{CONNECTIONS}", f"-c{CONNECTIONS}", f"-d{max(1, round(seconds))}", "--timeout", "30s"]
        forget_peaks(pids)
        before = cpu_seconds(pids)
        output = run("wrk", *options, "-s", SCRIPT, urls[0], env={**os.environ, **environment})
        cpu_s = cpu_seconds(pids) - before
        _, took, unanswered = output.splitlines()[-1].split()
        micros, errors = self.read_journals(prefix, mix)
        errors += Counter({"no response": int(unanswered)})
        if errors:
            say(f"  errors: {dict(errors)}")
        self.errors += errors
        if missing := [kind for kind, times in micros.items() if not times]:
            raise Failed(f"no {' and no '.join(missing)} succeeded in {seconds} s")
        micros = {"all": [time for times in micros.values() for time in times], **micros}
        seen = {kind: summary(times, float(took)) for kind, times in micros.items()}
        seen["all"].per_1000, seen["all"].peak_mb = 1000 * cpu_s / seen["all"].requests, peak_mb(pids)
        return seen


def describe(seen: dict[str, Any]) -> str:
    """One round in one line."""
    p99 = ", ".join(f"{kind} {saw.p99_ms:.1f}" for kind, saw in seen.items() if kind != "all")
    return f"{seen['all'].rate:,.0f} a second; p99 in ms: {p99}"
