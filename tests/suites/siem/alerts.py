"""The alerts of the guide, read from its table."""

import re
from functools import reduce
from typing import Any

from company import ROOT

Condition = dict[str, list[str]]


def read_alerts() -> dict[str, Condition]:
    guide = (ROOT / "docs/administer/siem.md").read_text()
    (table,) = re.findall(
        r"\| Alert on \| Condition \|\n\|[-|]+\n(.*?)\n\n", guide, re.DOTALL
    )

    rows = [row.strip("| ").split(" | ") for row in table.split("\n")]
    return {name: parse_condition(text) for name, text in rows}


def parse_condition(text: str) -> Condition:
    """The values that each attribute may have."""
    clauses = [clause.split(" is ") for clause in text.replace("`", "").split(", and ")]
    return {path: re.split(", | or ", values) for path, values in clauses}


def is_match(condition: Condition, event: dict[str, Any]) -> bool:
    return all(
        str(reduce(lambda value, key: value.get(key, {}), path.split("."), event))
        in values
        for path, values in condition.items()
    )
