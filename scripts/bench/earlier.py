"""The earlier release that a benchmark compares with."""

import dataclasses
import os
from pathlib import Path
from typing import Any

from processes import Failed


def find_earlier(bench: Any) -> Any:
    """`bench` with the binary that OLD names, or `None` without OLD."""
    old = os.environ.get("OLD")
    if not old:
        return None
    if not os.access(old, os.X_OK):
        raise Failed("OLD must name the binary of an earlier release")
    return dataclasses.replace(bench, binary=Path(old).resolve())
