"""Compiles all mutants of a crate into one test binary, in which the variable MUTANT selects one.

The body of each mutated function becomes a `match` with one arm for each mutant. Arms that do not compile are dropped.
"""

import json
import re
import subprocess
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

# With MUTANT_TRACE, it prints each function that a test reaches.
SWITCH = """
pub(crate) fn active_mutant(function: usize) -> usize {
    use std::io::Write as _;
    use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
    use std::sync::LazyLock;
    static ACTIVE: LazyLock<usize> = LazyLock::new(|| std::env::var("MUTANT").map_or(0, |n| n.parse().unwrap()));
    static TRACES: LazyLock<bool> = LazyLock::new(|| std::env::var_os("MUTANT_TRACE").is_some());
    static REACHED: [AtomicBool; 1 << 16] = [const { AtomicBool::new(false) }; 1 << 16];
    if *TRACES && !REACHED[function].swap(true, Relaxed) {
        std::io::stderr().write_all(format!("reached {function}\\n").as_bytes()).unwrap();
    }
    *ACTIVE
}
"""


@dataclass(frozen=True)
class Mutant:
    number: int
    name: str
    # Offsets in the file.
    start: int
    end: int
    replacement: str


@dataclass
class Function:
    number: int
    # Offsets in the file: of `fn` or `const fn`, and of the body without its braces.
    head: int
    start: int
    end: int
    mutants: list[Mutant] = field(default_factory=list)


@dataclass
class Source:
    path: Path
    text: str
    functions: list[Function]
    # The mutant in each line of the woven file.
    mutant_at: dict[int, Mutant] = field(default_factory=dict)

    def weave(self) -> None:
        self.mutant_at.clear()
        woven, position = "", 0
        for function in self.functions:
            signature = self.text[function.head : function.start].removeprefix("const ")
            woven += f"{self.text[position : function.head]}{signature} match crate::active_mutant({function.number}) {{\n"
            for mutant in function.mutants:
                body = self.text[function.start : mutant.start] + mutant.replacement + self.text[mutant.end : function.end]
                arm = f"{mutant.number} => {build_arm(signature, body)},\n"
                first = woven.count("\n") + 1
                self.mutant_at |= dict.fromkeys(range(first, first + arm.count("\n")), mutant)
                woven += arm
            woven += f"_ => {build_arm(signature, self.text[function.start : function.end])} }}"
            position = function.end
        self.path.write_text(woven + self.text[position:])

    def drop(self, mutants: set[Mutant]) -> None:
        for function in self.functions:
            function.mutants = [mutant for mutant in function.mutants if mutant not in mutants]


def build_arm(signature: str, body: str) -> str:
    """All arms must have one type, but each iterator has its own."""
    if "-> impl Iterator" in signature:
        return f"Box::new({{ {body} }}) as Box<dyn Iterator<Item = _> + '_>"
    return f"{{ {body} }}"


def read_sources(listed: list[dict[str, Any]]) -> list[Source]:
    """`listed` is the output of cargo-mutants. Its mutants of constants cannot be switched, and are left out."""
    by_file = defaultdict(list)
    for number, entry in enumerate(listed, 1):
        if entry["function"]:
            by_file[Path(entry["file"])].append((number, entry))
    return [read_source(path, entries) for path, entries in by_file.items()]


def read_source(path: Path, entries: list[tuple[int, dict[str, Any]]]) -> Source:
    text = path.read_text()
    line_starts = [0] + [found.end() for found in re.finditer("\n", text)]

    def find_offsets(span: dict[str, dict[str, int]]) -> tuple[int, int]:
        start, end = (line_starts[span[side]["line"] - 1] + span[side]["column"] - 1 for side in ("start", "end"))
        return start, end

    functions: list[Function] = []
    for number, entry in sorted(entries, key=lambda pair: find_offsets(pair[1]["function"]["span"])):
        start, end = find_offsets(entry["function"]["span"])
        # The mutants of a nested function belong to the outer one.
        if not functions or start > functions[-1].end:
            head = re.compile(r"(const )?fn \w+[(<][^{]*\{").search(text, start)
            assert head, f"no function at {entry['name']}"
            functions.append(Function(number, head.start(), head.end(), end - 1))
        functions[-1].mutants.append(Mutant(number, entry["name"], *find_offsets(entry["span"]), entry["replacement"]))
    return Source(path, text, functions)


def build(package: str, sources: list[Source]) -> Path:
    """Returns the test binary. Afterwards, `sources` has only the mutants that compile."""
    library = find_library(package)
    library.write_text("#![allow(warnings)]\n" + library.read_text() + SWITCH)

    command = ["cargo", "test", "--locked", "--package", package, "--lib", "--no-run", "--message-format=json"]
    while True:
        for source in sources:
            source.weave()
        result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
        messages = [json.loads(line) for line in result.stdout.splitlines()]
        if result.returncode == 0:
            return Path([message["executable"] for message in messages if message.get("executable")][-1])

        errors = [m["message"] for m in messages if m["reason"] == "compiler-message" and m["message"]["level"] == "error"]
        unviable = {mutant for error in errors for mutant in blame(error["spans"], sources)}
        callers = [error["spans"][0] for error in errors if "non-const" in error["message"]]
        unwoven = [span for span in callers if all(source.path != Path(span["file_name"]) for source in sources)]
        if not unviable and not unwoven:
            raise SystemExit("".join(error["rendered"] for error in errors))
        print(f"{len(unviable)} mutants do not compile")
        for source in sources:
            source.drop(unviable)
        for span in unwoven:
            remove_const(Path(span["file_name"]), span["byte_start"])


def remove_const(path: Path, offset: int) -> None:
    """A woven function is not `const`, so its caller at `offset` cannot be. Offsets stay valid."""
    content = path.read_bytes()
    start = content.rindex(b"const fn ", 0, offset)
    path.write_bytes(content[:start] + b"      fn " + content[start:].removeprefix(b"const fn "))


def find_library(package: str) -> Path:
    metadata = json.loads(subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version=1"]))
    targets = next(one["targets"] for one in metadata["packages"] if one["name"] == package)
    return Path(next(target["src_path"] for target in targets if "lib" in target["kind"]))


def blame(spans: list[dict[str, Any]], sources: list[Source]) -> Iterator[Mutant]:
    """The mutants in whose arms an error is."""
    for span in spans:
        if not span["is_primary"]:
            continue
        while span["expansion"]:
            span = span["expansion"]["span"]
        for source in sources:
            if source.path == Path(span["file_name"]) and span["line_start"] in source.mutant_at:
                yield source.mutant_at[span["line_start"]]
