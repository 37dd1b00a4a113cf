"""Runs the examples of the manual's pages. tests/suites/guide/pages.sh describes the rules."""

import argparse
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from compare import Comparison, shorten_issuer
from page import Example, examples
from shell import BlockError, Python, Shell

PROJECT = Path(__file__).resolve().parents[3]
SIDECARS = PROJECT / "tests/docs"
# These pages need a running cluster and the clients of older systems: `tests/run coming_from` runs them.
COMPATIBLE_APIS = ("compatible-apis", "katamari-iam", "keystone", "rodmena-auth", "root-and-iam-user")
LOCAL_PORT = re.compile(r"(?:(?<=127\.0\.0\.1:)|(?<=localhost:))\d+")


class PageError(Exception):
    """A page cannot run, or shows something that is not so."""


@dataclass(frozen=True)
class Harness:
    """What all pages of one invocation have in common."""

    binary: Path
    port: int
    mode: str
    has_named_pages: bool
    # For what is too slow to create for each page.
    cache: Path


class Run:
    """One run of a page, in which the page's ports stand for those in `ports`."""

    def __init__(self, page: Path, ports: dict[int, int], shell: Shell, scratch: Path) -> None:
        self.page, self.ports, self.shell, self.scratch = page, ports, shell, scratch
        self.directives: list[list[str]] = []
        # Blocks after a difference still run, so that one run reports all differences.
        self.differences: list[str] = []
        # The ID of the harness's account, if its issuer has a path.
        self.account_in_issuer: str | None = None

    def read_sidecar(self) -> None:
        """Sources the page's sidecar, whose directives end up in a file."""
        sidecar = SIDECARS / name_of(self.page).removeprefix("tests/").removeprefix("docs/")
        for script in (SIDECARS / "lib.sh", sidecar.with_suffix(".sh")):
            if script.exists():
                self.step(script.name, script.read_text(encoding="utf-8"))
        recorded = self.scratch / "directives"
        if recorded.exists():
            text = move_ports(recorded.read_text(encoding="utf-8"), inverse(self.ports))
            self.directives = [line.split("\x1f") for line in text.split("\0")]

    def arguments(self, directive: str) -> list[list[str]]:
        """Returns the arguments of each use of a directive."""
        return [arguments for name, *arguments in self.directives if name == directive]

    def find_reason_to_skip(self, harness: Harness) -> str | None:
        """Says why the page does not run in the harness's mode."""
        if harness.mode != "tenant" and self.arguments("own_nodes"):
            return "it starts its own nodes"
        if harness.mode == "sample" and not harness.has_named_pages and not self.arguments("runs_on_sample"):
            return "its sidecar lacks `runs_on_sample`"
        return next((reason for mode, reason in self.arguments("skip_in") if mode == harness.mode), None)

    def start_cluster(self, mode: str) -> None:
        """Starts the cluster that the page's examples call."""
        self.step("starting the cluster", "start_cluster")
        if mode != "setup":
            self.account_in_issuer = self.step("reading the account ID", "print_account_id").strip()

    def step(self, name: str, code: str) -> str:
        """Runs shell code and returns its output."""
        try:
            return self.shell.run(move_ports(code, self.ports))
        except BlockError as error:
            failure = f"{name} failed:\n{code}\n--- it printed:\n{error}"
            raise PageError("\n".join([*self.differences, failure])) from error

    def run(self, found: list[Example]) -> None:
        """Runs the examples with their hooks."""
        for kind in ("before", "after", "instead"):
            for text, _ in self.arguments(kind):
                if not any(text in example.code.text for example in found):
                    raise PageError(f"no block contains the text of the hook `{kind} {text}`")
        with closing(Python()) as python:
            for example in found:
                for command in self.hooks("before", example):
                    self.step(f"the hook before line {example.code.line}", command)
                self.compare(example, self.execute(example, python))
                for command in self.hooks("after", example):
                    self.step(f"the hook after line {example.code.line}", command)

    def hooks(self, kind: str, example: Example) -> list[str]:
        """Returns the commands of the hooks that select a block."""
        return [command for text, command in self.arguments(kind) if text in example.code.text]

    def rewritten(self, text: str) -> str:
        """Applies the sidecar's replacements."""
        for old, new in self.arguments("rewrite"):
            text = text.replace(old, new)
        return text

    def execute(self, example: Example, python: Python) -> str:
        """Runs a block, or the hook that replaces it."""
        name = f"line {example.code.line}"
        if example.code.language == "sh":
            return self.step(name, "\n".join(self.hooks("instead", example)) or self.rewritten(example.code.text))
        try:
            return python.run(move_ports(example.code.text, self.ports))
        except BlockError as error:
            raise PageError(f"{name} failed:\n{error}") from error

    def compare(self, example: Example, printed: str) -> None:
        """Fails if the page shows other output."""
        printed = move_ports(printed, inverse(self.ports))
        if os.environ.get("VERBOSE"):
            print(f"--- line {example.code.line}: {example.code.text.splitlines()[0]}\n{printed}")
        if example.output is None:
            return

        if self.account_in_issuer:
            printed = shorten_issuer(printed, self.account_in_issuer)
        comparison = Comparison(
            [shape for shapes in self.arguments("varies") for shape in shapes],
            {name for names in self.arguments("varying_fields") for name in names},
        )
        difference = comparison.difference(example.output.language, self.rewritten(example.output.text), printed)
        if difference:
            self.differences.append(f"line {example.output.line}: {difference}\n--- it printed:\n{printed}")

    def report(self, found: list[Example]) -> None:
        """Prints the result, or fails."""
        if self.differences:
            raise PageError("\n".join(self.differences))
        outputs = sum(example.output is not None for example in found)
        print(f"{name_of(self.page)}: {len(found)} blocks ran, {outputs} outputs match", flush=True)


def name_of(page: Path) -> str:
    """Returns a page's path in the project."""
    return str(page.relative_to(PROJECT))


def move_ports(text: str, ports: dict[int, int]) -> str:
    """Replaces the ports of this machine's URLs."""
    return LOCAL_PORT.sub(lambda port: str(ports.get(int(port[0]), port[0])), text)


def inverse(ports: dict[int, int]) -> dict[int, int]:
    """Maps the real ports back to those of the page."""
    return {real: shown for shown, real in ports.items()}


@contextmanager
def start(page: Path, ports: dict[int, int], harness: Harness) -> Iterator[Run]:
    """Provides a shell in an empty directory, in which `conclave` is the binary."""
    scratch = Path(tempfile.mkdtemp(prefix=f"guide-{page.stem}-"))
    (scratch / "page").mkdir()
    (scratch / "bin").mkdir()
    (scratch / "bin/conclave").symlink_to(harness.binary.resolve())
    # A reader's terminal shows no progress meter in place of the output.
    (scratch / ".curlrc").write_text("no-progress-meter\n", encoding="utf-8")
    environment = os.environ | {
        "PATH": f"{scratch / 'bin'}:{os.environ['PATH']}",
        "CURL_HOME": str(scratch),
        # `conclave login` must not touch the contexts of whoever runs the pages.
        "XDG_CONFIG_HOME": str(scratch / "config"),
        "PIP_ROOT_USER_ACTION": "ignore",
        "PIP_DISABLE_PIP_VERSION_CHECK": "1",
        "CACHE": str(harness.cache),
        "MODE": harness.mode,
        "PROJECT": str(PROJECT),
        "SCRATCH": str(scratch),
    }
    try:
        with closing(Shell(scratch / "page", scratch, environment)) as shell:
            run = Run(page, ports, shell, scratch)
            run.read_sidecar()
            yield run
    finally:
        if os.environ.get("KEEP"):
            print(f"kept {scratch}")
        else:
            shutil.rmtree(scratch, ignore_errors=True)


def run_alone(page: Path, harness: Harness) -> None:
    """Runs a page with nodes of its own."""
    found = examples(page, ("sh",))
    if not found:
        return
    ports = {8080 + above + offset: harness.port + above + offset for above in (0, 1000) for offset in range(30)}
    with start(page, ports, harness) as run:
        if reason := run.find_reason_to_skip(harness):
            print(f"{name_of(page)}: skipped, because {reason}", flush=True)
            return
        if missing := [tool for tools in run.arguments("needs") for tool in tools if not shutil.which(tool)]:
            raise PageError(f"NOT RUN: install {', '.join(missing)}")

        if not run.arguments("own_nodes"):
            run.start_cluster(harness.mode)
        run.step("the sidecar's preparation", "prepare")
        run.run(found)
        run.report(found)


def run_on_nodes(page: Path, nodes: list[int], harness: Harness) -> None:
    """Runs a page, with its Python blocks, on a running cluster: once with each node in the place of port 8080."""
    found = examples(page, ("sh", "python"))
    for first in range(len(nodes) if found else 0):
        ports = {8080 + offset: nodes[(first + offset) % len(nodes)] for offset in range(len(nodes))}
        with start(page, ports, harness) as run:
            run.step("the sidecar's preparation", "prepare")
            run.run(found)
            run.report(found)


def run_pages(pages: list[Path], running_nodes: list[int], harness: Harness) -> list[str]:
    """Runs each page, and returns the names of those that failed."""
    failed = []
    for page in pages:
        try:
            if running_nodes:
                run_on_nodes(page, running_nodes, harness)
            else:
                run_alone(page, harness)
        except (PageError, FileNotFoundError) as error:
            print(f"{name_of(page)}: {error}", file=sys.stderr, flush=True)
            failed.append(name_of(page))
    return failed


def main() -> int:
    """Runs the pages and returns the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=Path, required=True)
    parser.add_argument("--port", type=int, required=True, help="the first port")
    parser.add_argument("--running-nodes", type=int, default=0, help="use this many nodes that listen from --port on")
    modes = parser.add_mutually_exclusive_group()
    modes.add_argument("--setup", dest="mode", action="store_const", const="setup", help="run on an installation")
    modes.add_argument("--sample", dest="mode", action="store_const", const="sample", help="run on the sample company")
    parser.set_defaults(mode="tenant")
    parser.add_argument("pages", nargs="*")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))

    found = sorted([*PROJECT.glob("docs/**/*.md"), *SIDECARS.glob("examples/*.md")])
    manual = [page for page in found if page.stem not in COMPATIBLE_APIS]
    pages = [PROJECT / name for name in options.pages] or [PROJECT / "README.md", *manual]
    nodes = [options.port + node for node in range(options.running_nodes)]
    with tempfile.TemporaryDirectory(prefix="guide-cache-") as cache:
        harness = Harness(options.binary, options.port, options.mode, bool(options.pages), Path(cache))
        failed = run_pages(pages, nodes, harness)

    if failed:
        print(f"FAILED: {', '.join(failed)}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
