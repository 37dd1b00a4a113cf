"""The five conditions of the benchmark `decisions`, the attributes that they read, and requests that meet them.

decisions.rego has the same rules. Each fails for about one request in fifty, so most requests with a role evaluate all five.
"""

import random
from dataclasses import dataclass
from typing import Any

from decisions_data import Data, Question

COUNTRIES = ["AT", "BE", "CH", "DE", "DK", "ES", "FR", "IT", "NL", "SE"]
MAX_AMOUNT = 500
FAILS_EVERY = 50

# The alternatives of each condition.
CONDITIONS: dict[str, list[list[dict[str, Any]]]] = {
    "live": [[{"path": "resource.status", "op": "ne", "value": "archived"}]],
    "cleared": [[{"path": "subject.clearance", "op": "ge", "other": "resource.level"}]],
    "small": [[{"path": "action.amount", "op": "le", "value": MAX_AMOUNT}]],
    "channel": [[{"role": "editor"}], [{"path": "context.channel", "op": "eq", "value": "web"}]],
    "country": [[{"path": "context.country", "op": "in", "value": COUNTRIES}]],
}


def describe_user(user: int) -> dict[str, Any]:
    return {"clearance": 0 if user % FAILS_EVERY == 7 else 3, "office": f"office-{user % 9}"}


def describe_record(record: int) -> dict[str, Any]:
    return {"status": "archived" if record % FAILS_EVERY == 13 else "open", "level": 1 + record % 3}


@dataclass(frozen=True)
class DetailedQuestion(Question):
    """A question with the values that the conditions read from the request."""

    amount: int
    channel: str
    country: str

    def body(self) -> dict[str, Any]:
        action = {"name": self.action, "properties": {"amount": self.amount}}
        return super().body() | {"action": action, "context": {"channel": self.channel, "country": self.country}}

    def meets_conditions(self, data: Data) -> bool:
        user, record = describe_user(self.user), describe_record(int(self.record))
        return (
            record["status"] != "archived"
            and user["clearance"] >= record["level"]
            and self.amount <= MAX_AMOUNT
            and (self.channel == "web" or data.is_editor(self.user, int(self.record)))
            and self.country in COUNTRIES)


def draw_detailed(data: Data, rng: random.Random) -> DetailedQuestion:
    def pick[T](usual: T, rare: T) -> T:
        return usual if rng.randrange(FAILS_EVERY) else rare

    plain = data.draw_mixed(rng)
    return DetailedQuestion(
        plain.user, plain.action, plain.record, plain.is_allowed,
        pick(rng.randint(1, MAX_AMOUNT), MAX_AMOUNT + 1), pick("web", "batch"), pick(rng.choice(COUNTRIES), "AQ"))
