#!/usr/bin/env python3
"""Writes the generated files of the SDKs from openapi.json. `scripts/sdk.sh generate` runs it with a node's specification.

An emitter is a module beside this one, named like its directory in src/sdk. Its function `emit(api: model.Api)` returns
the text of each file, by its path from the root of the repository.
"""

import argparse
import importlib
import json
import sys
from pathlib import Path

import model
import released

ROOT = Path(__file__).resolve().parents[2]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("specification", type=Path)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file differs")
    arguments = parser.parse_args()
    api = model.load(json.loads(arguments.specification.read_bytes()))
    files: dict[str, str] = {}
    for sdk in sorted(ROOT.glob("src/sdk/*/")):
        files |= importlib.import_module(sdk.name).emit(api)
    if breaks := list(released.find_breaks(released.load(), files)):
        sys.exit("\n".join(["This breaks programs of a release. Keep what it had, and add an optional field or a new operation:", *breaks]))

    stale = [name for name, text in files.items() if not (ROOT / name).exists() or (ROOT / name).read_text("utf-8") != text]
    if arguments.check and stale:
        sys.exit(f"out of date: {', '.join(stale)}\nRun `scripts/sdk.sh generate`, and commit the result.")
    for name in stale:
        (ROOT / name).write_text(files[name], "utf-8")
        print(f"wrote {name}")


if __name__ == "__main__":
    main()
