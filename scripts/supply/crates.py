"""The crates that the binary is built from, according to Cargo."""

import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Graph:
    """Crates by `NAME@VERSION`. It has build dependencies too, because some of them put data into the binary."""

    root: str
    packages: dict[str, dict[str, Any]]
    dependencies: dict[str, set[str]]
    # Without build dependencies and procedural macros.
    linked: set[str]

    def find(self, name: str) -> str:
        [crate] = [crate for crate, package in self.packages.items() if package["name"] == name]
        return crate

    def read(self, crate: str, path: str) -> str:
        return (self.directory(crate) / path).read_text("utf-8")

    def directory(self, crate: str) -> Path:
        return Path(self.packages[crate]["manifest_path"]).parent


def load() -> Graph:
    target = rustc("--print", "host-tuple")
    metadata = json.loads(cargo("metadata", "--format-version=1", f"--filter-platform={target}"))
    known = {f"{package['name']}@{package['version']}": package for package in metadata["packages"]}

    # `cargo metadata` also resolves optional dependencies that no build enables, so the edges come from `cargo tree`.
    dependencies: dict[str, set[str]] = {}
    path: list[str] = []
    for depth, crate in read_tree(target, "normal,build"):
        path[depth:] = [crate]
        dependencies.setdefault(crate, set())
        if depth:
            dependencies[path[depth - 1]].add(crate)

    linked = {crate for _, crate in read_tree(target, "normal,no-proc-macro")}
    return Graph(path[0], {crate: known[crate] for crate in dependencies}, dependencies, linked)


def read_tree(target: str, edges: str) -> list[tuple[int, str]]:
    tree = cargo("tree", "--package=conclave", f"--target={target}", f"--edges={edges}", "--prefix=depth", "--color=never")
    return [(int(depth), f"{name}@{version}") for depth, name, version in re.findall(r"^(\d+)(\S+) v(\S+)", tree, re.MULTILINE)]


def cargo(*arguments: str) -> str:
    """With the features of the shipped binary."""
    return subprocess.check_output(["cargo", *arguments, "--locked", "--features=conclave/jemalloc"], cwd=ROOT, text=True)


def rustc(*arguments: str) -> str:
    return subprocess.check_output(["rustc", *arguments], cwd=ROOT, text=True).strip()
