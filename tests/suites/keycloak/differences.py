"""Finds what differs between Keycloak's and Conclave's answers to one case."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from wire import Json


@dataclass(frozen=True)
class Difference:
    # `weaker` or `stricter` for the sign-in. `lost`, `added` or `changed` for a claim.
    kind: str
    # The claim's name, after those of the objects around it. For the sign-in: `outcome`, `factors` or `consent`.
    path: tuple[str, ...]
    # The item of a list that only one side has.
    item: str = ""
    example: str = ""
    # The length of the part of `path` that one side lacks altogether.
    absent_depth: int = 0


def find_differences(expected: Json, seen: Json) -> Iterator[Difference]:
    old = expected["outcome"]
    new = seen["outcome"]
    if old != new:
        # Whoever may add a factor or choose a password gets in afterwards.
        is_weaker = new == "admitted" or old == "refused" or new == "must add a factor"
        subject = "factors" if {old, new} == {"admitted", "must add a factor"} else "outcome"
        yield Difference("weaker" if is_weaker else "stricter", (subject,), example=f"{old} -> {new}")
    elif old == "admitted":
        yield from compare_steps(expected, seen)
        yield from compare_values("response", ("refresh_token",), expected.get("refresh_token"), seen.get("refresh_token"))
        for place in ("id", "access", "userinfo", "assertion"):
            yield from compare_values(place, (), expected.get(place, {}), seen.get(place, {}))


def compare_steps(expected: Json, seen: Json) -> Iterator[Difference]:
    old = expected.get("factors", [])
    new = seen.get("factors", [])
    if old != new:
        yield Difference("weaker" if set(old) - set(new) else "stricter", ("factors",), example=f"{old} -> {new}")
    if expected.get("consent") != seen.get("consent"):
        yield Difference("weaker" if expected["consent"] else "stricter", ("consent",))


def compare_values(place: str, path: tuple[str, ...], old: Any, new: Any, absent_depth: int = 0) -> Iterator[Difference]:
    # Python takes 1 for True, and JSON does not.
    if json.dumps(old) == json.dumps(new):
        return

    if old is None or new is None:
        absent_depth = absent_depth or len(path)
    if path in (("aud",), ("scope",)):
        old, new = (value.split() if isinstance(value, str) else value for value in (old, new))

    types = {type(value) for value in (old, new) if value is not None}
    if types == {dict} and (old or new):
        for name in sorted({*(old or {}), *(new or {})}):
            yield from compare_values(place, (*path, name), (old or {}).get(name), (new or {}).get(name), absent_depth)
    elif types == {list} and (old or new):
        for kind, items, others in (("lost", old, new), ("added", new, old)):
            for item in items or []:
                if item not in (others or []):
                    yield Difference(kind, path, str(item), place, absent_depth)
    else:
        kind = "added" if old is None else "lost" if new is None else "changed"
        yield Difference(kind, path, "", f"{place}: {old!r} -> {new!r}", absent_depth)
