"""Runs, for each mutant, the tests that reach its function: the quickest first, until one fails."""

import json
import os
import re
import subprocess
import sys
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import weave

# Shrinking takes time, and a stored counterexample would reach the next mutant.
PROPTEST = {"PROPTEST_RNG_SEED": "1", "PROPTEST_MAX_SHRINK_ITERS": "0", "PROPTEST_DISABLE_FAILURE_PERSISTENCE": "1"}
IS_QUICK = bool(os.environ.get("QUICK"))
MAX_MEMORY = 4 << 30
CORES = len(os.sched_getaffinity(0))


@dataclass(frozen=True)
class Test:
    name: str
    seconds: float
    functions: frozenset[int]


@dataclass(frozen=True)
class Binary:
    path: Path
    directory: Path

    def list_tests(self) -> list[str]:
        listed = subprocess.check_output([self.path, "--list"], text=True)
        return re.findall(r"^(\S+): test$", listed, re.MULTILINE)

    def run(self, test: str, variables: dict[str, str], seconds: int) -> subprocess.CompletedProcess[str]:
        """The limit is of processor time, so that a busy machine does not make a mutant look detected."""
        command = ["prlimit", f"--cpu={seconds}", f"--as={MAX_MEMORY}", "--core=0", str(self.path), "--exact", test]
        environment = os.environ | PROPTEST | {"RUST_BACKTRACE": "0"} | variables
        return subprocess.run(command, cwd=self.directory, env=environment, capture_output=True, text=True, check=False)

    def trace(self, test: str) -> Test | None:
        """Runs a test without a mutant. `None` if it is too slow for QUICK."""
        started = time.monotonic()
        result = self.run(test, {"MUTANT_TRACE": "1"}, 1 if IS_QUICK else 1800)
        seconds = time.monotonic() - started
        if IS_QUICK and seconds > 0.5:
            return None
        if result.returncode != 0:
            raise SystemExit(f"{test} fails without a mutant:\n{result.stdout}")

        functions = frozenset(map(int, re.findall(r"^reached (\d+)$", result.stderr, re.MULTILINE)))
        return Test(test, seconds, functions)

    def detects(self, test: Test, mutant: weave.Mutant) -> bool:
        return self.run(test.name, {"MUTANT": str(mutant.number)}, int(10 + 5 * test.seconds)).returncode != 0


def strip_position(name: str) -> str:
    return re.sub(r":\d+:\d+:", ":", name)


def find_survivors(binary: Binary, cases: list[tuple[weave.Function, weave.Mutant]]) -> list[str]:
    with ThreadPoolExecutor(CORES) as pool:
        traced = filter(None, pool.map(binary.trace, binary.list_tests()))
        tests = sorted(traced, key=lambda test: test.seconds)
        print(f"{len(cases)} mutants; {len(tests)} tests pass in {sum(test.seconds for test in tests):.0f} s")

        def survives(case: tuple[weave.Function, weave.Mutant]) -> bool:
            function, mutant = case
            is_detected = any(binary.detects(test, mutant) for test in tests if function.number in test.functions)
            if not is_detected:
                print(f"SURVIVED {mutant.name}")
            return not is_detected

        return [mutant.name for (_, mutant), survived in zip(cases, pool.map(survives, cases), strict=True) if survived]


def read_mutants(work: Path) -> list[dict[str, Any]]:
    """Leaves out the equivalent ones. cargo-mutants would not apply its patterns to the mutants that delete a field."""
    patterns = tomllib.loads(Path(__file__).with_name("equivalent.toml").read_text())["exclude_re"]
    listed = json.loads((work / "mutants.json").read_text())
    return [entry for entry in listed if not any(re.search(pattern, entry["name"]) for pattern in patterns)]


def main(work: Path) -> int:
    listed = read_mutants(work)
    packages = {entry["package"] for entry in listed}
    if len(packages) != 1:
        raise SystemExit("name files of exactly one crate")

    os.chdir(work / "sources")
    package, sources = packages.pop(), weave.read_sources(listed)
    binary = Binary(weave.build(package, sources), weave.find_library(package).parent)
    cases = [(function, mutant) for source in sources for function in source.functions for mutant in function.mutants]

    survivors_file = work / "survivors.txt"
    if os.environ.get("AGAIN"):
        earlier = set(map(strip_position, survivors_file.read_text().splitlines()))
        cases = [case for case in cases if strip_position(case[1].name) in earlier]

    survivors = find_survivors(binary, cases)
    survivors_file.write_text("".join(f"{name}\n" for name in survivors))
    print(f"the tests detect {len(cases) - len(survivors)} of {len(cases)} mutants")
    return int(bool(survivors))


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
