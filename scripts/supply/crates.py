"""The crates that the binary is built from, according to `cargo metadata`."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Graph:
    """Crates by their package IDs. It has build dependencies too, because some of them put data into the binary."""

    root: str
    packages: dict[str, dict[str, Any]]
    dependencies: dict[str, list[str]]


def load(target: str) -> Graph:
    command = ["cargo", "metadata", "--format-version", "1", "--locked", "--filter-platform", target]
    shipped_features = ["--features", "conclave/jemalloc"]
    metadata = json.loads(subprocess.check_output(command + shipped_features, cwd=ROOT))
    packages = {package["id"]: package for package in metadata["packages"]}
    nodes = {node["id"]: node for node in metadata["resolve"]["nodes"]}
    root = next(crate for crate, package in packages.items() if package["name"] == "conclave")
    dependencies: dict[str, list[str]] = {}
    waiting = [root]
    while waiting:
        if (crate := waiting.pop()) not in dependencies:
            dependencies[crate] = [
                one["pkg"]
                for one in nodes[crate]["deps"]
                if one["pkg"] != crate and any(kind["kind"] != "dev" for kind in one["dep_kinds"])
            ]
            waiting += dependencies[crate]
    return Graph(root, {crate: packages[crate] for crate in dependencies}, dependencies)
