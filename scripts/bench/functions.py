"""What single functions take: the median of criterion, which also tells what changed since its last run."""

import json

from processes import run
from table import HERE, Table

FUNCTIONS = ["apply a new role, 1000 users", "apply a new role, 100000 users", "find a user by name, 1000 users",
             "find a user by name, 100000 users", "verify a known token", "verify a new token"]


def functions(bench):
    table = Table("functions", "single functions that requests use, on one thread, as measured by `cargo bench`")
    run("cargo", "bench", "--quiet", "--locked", "-p", "conclave", "--features", "bench,jemalloc", "--bench", "functions", cwd=HERE)
    for name in FUNCTIONS:
        told = json.loads((HERE / "target" / "criterion" / name / "new" / "estimates.json").read_text())
        table.add(name, ratio=told["median"]["point_estimate"] / 1000, unit="µs")
    table.finish()
