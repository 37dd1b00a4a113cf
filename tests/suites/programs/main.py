"""Runs the programs of the release in $OLD against nodes that it has set up and $NEW has taken over.

The programs and their harnesses come from the release's commit: the manual, the suite `cli`, and the tests and samples of the
SDKs. The directory named after the release adds programs for what those do not reach. All run twice: with the release's own CLI
and SDKs (`old`), and with the new ones (`new`). run.sh provides the variables.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

SUITE = Path(__file__).resolve().parent
PROJECT = SUITE.parents[2]
CLIENTS = ("old", "new")
# These need Docker, need the clients of the suite `coming_from`, or print the release's own feature level.
SKIPPED_PAGES = ("containers", "katamari-iam", "keystone", "rodmena-auth", "root-and-iam-user", "upgrades")
NODE_TEST = "node --no-warnings --experimental-vm-modules --test --test-reporter spec --test-timeout 600000"
TSC = "node_modules/.bin/tsc --ignoreConfig --strict --target ES2020 --module Node16 --types ''"


@dataclass(frozen=True)
class Difference:
    """An entry of differences.toml."""

    releases: list[str]
    clients: list[str]
    check: str
    file: str
    wrong: str
    corrected: str
    reason: str


class Checkout:
    """The files of a release, with either its own CLI and SDKs or the new ones."""

    def __init__(self, root: Path, version: str, commit: str, clients: str) -> None:
        self.root, self.version, self.clients = root, version, clients
        self.environment = os.environ | {
            "CLIENT": os.environ[clients.upper()],
            "PORT": str(int(os.environ["PORT"]) + 50 * CLIENTS.index(clients)),
            # Examples install the newest libraries, whose warnings would count as output.
            "PYTHONWARNINGS": "ignore::DeprecationWarning",
            "SUITE": str(SUITE),
            "TARBALL": str(root / "conclave-iam-sdk.tgz"),
            "CERTIFICATES": str(root / "scripts/sdk/certificates.sh"),
        }
        self.must(f"git -C {shlex.quote(str(PROJECT))} archive {commit} | tar -x")

        self.build_sdks()
        self.add_own_programs()
        self.add_take_over()

    def list_checks(self) -> Iterator[tuple[str, str]]:
        """Yields the name and the shell command of each."""
        for page in self.list_pages():
            # A page that starts its own nodes runs only the new binary, so once is enough.
            if self.clients == "new" or not re.search(r"(?m)^own_nodes", self.find_sidecar(page).read_text("utf-8")):
                yield page, f'BIN="$OLD" tests/suites/guide/pages.sh {page}'

        stand_in = 'export BIN="$PWD/conclave"'
        python, typescript = f"{stand_in}; cd src/sdk/python", f"{stand_in}; cd src/sdk/typescript"
        yield "cli", f"{stand_in}; tests/suites/cli/run.sh"
        yield "python-cluster", f'{python}; PYTHONPATH=$PWD "$VENV/bin/pytest" -q tests/test_cluster.py'
        yield "typescript-cluster", f"{typescript}; {NODE_TEST} tests/cluster/node.test.js"
        if self.clients == "new":
            yield "python-unit", f'{python}; PYTHONPATH=$PWD "$VENV/bin/pytest" -q --ignore tests/test_cluster.py'
            yield "python-types", f'{python}; "$VENV/bin/mypy" sample'
            yield "typescript-unit", f"{typescript}; {NODE_TEST} tests/unit/*.test.js"
            yield "typescript-types", f"{typescript}; {TSC} --noEmit tests/types.ts sample/notes.ts"

    def run(self, command: str, differences: list[Difference]) -> subprocess.CompletedProcess[str]:
        """Runs a command while the files expect the corrected results."""
        originals = {path: path.read_text("utf-8") for path in (self.root / one.file for one in differences)}
        try:
            for one in differences:
                text = (self.root / one.file).read_text("utf-8")
                (self.root / one.file).write_text(text.replace(one.wrong, one.corrected), "utf-8")
            return subprocess.run(
                ["bash", "-euo", "pipefail", "-c", command],
                cwd=self.root,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                errors="replace",
                check=False,
            )
        finally:
            for path, text in originals.items():
                path.write_text(text, "utf-8")

    def must(self, command: str) -> None:
        done = self.run(command, [])
        if done.returncode:
            sys.exit(f"{command}\n{done.stdout}")

    def build_sdks(self) -> None:
        """Samples and tests stay those of the release. Today's compiler builds every version of the TypeScript SDK."""
        sdk, new = self.root / "src/sdk", Path(os.environ.get("SDK") or PROJECT / "src/sdk")
        if self.clients == "new":
            for directory in ("python/conclave_iam", "typescript/src"):
                shutil.rmtree(sdk / directory)
                shutil.copytree(new / directory, sdk / directory)
            for file in ("python/pyproject.toml", "typescript/package.json"):
                shutil.copy(new / file, sdk / file)
        shutil.copy(PROJECT / "src/sdk/typescript/tsconfig.json", sdk / "typescript")

        # The manual installs the Python SDK from a git URL.
        self.must("git init -q; git add src/sdk; git -c user.name=test -c user.email=test@example.com commit -q --no-gpg-sign -m sdk")
        self.must(f"""
            cd src/sdk/typescript
            ln -s "$MODULES" node_modules
            node_modules/.bin/tsc --noCheck
            mv "$(npm pack --ignore-scripts --loglevel error)" "$TARBALL"
            {TSC} --noCheck --rootDir sample sample/notes.ts
        """)
        shutil.copy(SUITE / "typescript.sh", self.find_sidecar("docs/connect/typescript.md"))

    def add_own_programs(self) -> None:
        """Each is a sidecar, whose function `program` becomes the only example of a page."""
        for program in (SUITE / self.version).glob("*.sh"):
            page = f"docs/programs/{program.stem}.md"
            (self.root / page).parent.mkdir(exist_ok=True)
            (self.root / page).write_text("```sh\nprogram\n```\n", "utf-8")
            self.find_sidecar(page).write_text(f'source "$SUITE/lib.sh"\n{program.read_text("utf-8")}', "utf-8")

    def add_take_over(self) -> None:
        for page in self.list_pages():
            with self.find_sidecar(page).open("a", encoding="utf-8") as sidecar:
                sidecar.write('\nsource "$SUITE/take_over.sh"\n')

        # The tests of the CLI run it in an empty environment.
        variables = " ".join(f"{name}={shlex.quote(self.environment[name])}" for name in ("OLD", "NEW", "CLIENT", "LEVEL"))
        stand_in = self.root / "conclave"
        stand_in.write_text(f"#!/usr/bin/env bash\n{variables}\nsource {shlex.quote(str(SUITE / 'stand_in.sh'))}\n", "utf-8")
        stand_in.chmod(0o755)

    def list_pages(self) -> list[str]:
        pages = [self.root / "README.md", *sorted(self.root.glob("docs/**/*.md"))]
        with_examples = (page for page in pages if re.search(r"(?m)^ *```sh$", page.read_text("utf-8")))
        return [str(page.relative_to(self.root)) for page in with_examples if page.stem not in SKIPPED_PAGES]

    def find_sidecar(self, page: str) -> Path:
        sidecar = (self.root / "tests/docs" / page.removeprefix("docs/")).with_suffix(".sh")
        sidecar.parent.mkdir(exist_ok=True)
        return sidecar


def find_failure(checkout: Checkout, command: str, differences: list[Difference]) -> str | None:
    """A check must pass with all its differences, and fail without any one of them."""
    done = checkout.run(command, differences)
    if done.returncode:
        return done.stdout or f"exit code {done.returncode}"
    for one in differences:
        if checkout.run(command, [other for other in differences if other != one]).returncode == 0:
            return f"This entry of differences.toml is stale: {one.reason}"
    return None


def run_checks(checkout: Checkout, texts: list[str]) -> Iterator[tuple[str, bool]]:
    """Yields the name of each selected check, and whether it has passed."""
    entries = (Difference(**one) for one in tomllib.loads((SUITE / "differences.toml").read_text("utf-8")).get("difference", []))
    differences = [one for one in entries if checkout.version in one.releases and checkout.clients in one.clients]
    checks = dict(checkout.list_checks())
    if unknown := [one.check for one in differences if one.check not in checks or not one.reason]:
        sys.exit(f"These entries of differences.toml name no check, or have no reason: {', '.join(unknown)}")

    for check, command in checks.items():
        name = f"{checkout.version} {checkout.clients} {check}"
        if texts and not any(text in name for text in texts):
            continue
        start = time.monotonic()
        failure = find_failure(checkout, command, [one for one in differences if one.check == check])
        result = f"{name} ({time.monotonic() - start:.0f} s)"
        print(f"FAILED {result}\n{failure}\n" if failure else f"ok     {result}\n", end="", flush=True)
        yield name, not failure


def find_commit(version: str) -> str:
    found = re.search(rf"(?m)^ *{re.escape(version)}\b.*commit=(\w+)", (PROJECT / "scripts/build_release.sh").read_text("utf-8"))
    return found[1] if found else sys.exit(f"scripts/build_release.sh does not know the release {version}.")


def main() -> None:
    version = subprocess.check_output([os.environ["OLD"], "--version"], text=True).split()[1]
    commit = find_commit(version)
    if subprocess.call([PROJECT / "scripts/sdk/released.py", "record", "--check", commit]):
        sys.exit(1)

    def run_with(clients: str) -> list[tuple[str, bool]]:
        root = Path(tempfile.mkdtemp(dir=os.environ["WORK"]))
        return list(run_checks(Checkout(root, version, commit, clients), sys.argv[1:]))

    # A page mostly waits for the restart and the feature level.
    with ThreadPoolExecutor() as pool:
        results = dict(result for part in pool.map(run_with, CLIENTS) for result in part)

    failed = [name for name, has_passed in results.items() if not has_passed]
    print(f"{version}: {len(results) - len(failed)} of {len(results)} checks passed")
    if failed or not results:
        sys.exit(f"FAILED: {', '.join(failed) or 'no check has such a name'}")


if __name__ == "__main__":
    main()
