#!/usr/bin/env python3
"""Prints the license notices of all that is in the static binary: crates, and what embedded.py lists.

The texts are those that the crates, the toolchain and the system come with. A component that comes without one gets its
copyright lines and the standard text of its license. Identical texts are printed once.
"""

import html
import re
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path, PurePath
from typing import Any

import crates
import embedded

HEAD = """\
Third-party notices

Conclave's binary is built from the components below. Each is used unmodified. The source code of a crate, which the
MPL-2.0 entitles you to for some of them, is the published crate of that name and version; `cargo vendor` in Conclave's
source directory downloads all of them.
"""
GLIBC = """\
The binary is linked statically with the GNU C Library, which is under the GNU Lesser General Public License, version
2.1 or later. Its source code is at https://www.gnu.org/software/libc/. To use another version of the library, build
Conclave from its source code.
"""
# Standard texts that the toolchain lacks.
LICENSES = Path(__file__).with_name("licenses")
PLACEHOLDER = re.compile(r"^(Copyright \(c\) <year> <.*>|<copyright notice>) *\n", re.MULTILINE)
RULE = "=" * 100
NOTICE_NAME = re.compile(r"(un)?licen[cs]e|copying|copyright|notice", re.IGNORECASE)
SOURCE_SUFFIXES = {".rs", ".c", ".h", ".go", ".py", ".js", ".jsx", ".toml", ".json", ".yml", ".html"}


def main() -> None:
    toolchain = Path(crates.rustc("--print", "sysroot")) / "share/doc/rust"
    graph = crates.load()
    # Crates without a source are Conclave's own.
    packages = sorted((one for one in graph.packages.values() if one["source"]), key=title)
    notices = [(title(package), text) for package in packages for text in texts_of(package, toolchain / "licenses")]
    for component in embedded.list_components(graph):
        notices += notices_of(component, toolchain / "licenses")
    notices.append(("The Rust standard library", plain(toolchain / "COPYRIGHT-library.html")))
    notices.append(("The GNU C Library", glibc()))
    sys.stdout.buffer.write(render(notices).encode())


def render(notices: list[tuple[str, str]]) -> str:
    groups: dict[str, tuple[str, dict[str, None]]] = {}
    for component, text in notices:
        _, components = groups.setdefault(" ".join(text.split()), (text, {}))
        components[component] = None
    sections = ("\n".join([RULE, *components, RULE, "", text.strip("\n"), ""]) for text, components in groups.values())
    return "\n".join([HEAD, *sections])


def title(package: dict[str, Any]) -> str:
    return f"{package['name']} {package['version']} ({package['license'] or 'see below'})"


def texts_of(package: dict[str, Any], standard: Path) -> list[str]:
    """The crate's license files. For one that is published without any, the standard texts of its licenses."""
    directory = Path(package["manifest_path"]).parent
    if own := [content.decode(errors="replace").replace("\r\n", "\n") for content in files_of(directory)]:
        return own
    names = license_names(package["license"] or "")
    if not names or not all((standard / f"{name}.txt").is_file() for name in names):
        sys.exit(f"{title(package)} has no license file, and {standard} has no text for its license")
    authors = ", ".join(package["authors"]) or f"the authors of {package['name']}"
    texts = ((standard / f"{name}.txt").read_text("utf-8") for name in names)
    return [text.replace("<year> <copyright holders>", authors) for text in texts]


def notices_of(component: embedded.Component, standard: Path) -> list[tuple[str, str]]:
    if not component.copyright:
        return []

    name = f"{component.name} {component.version}".strip()
    heading = "\n    ".join([f"{name} ({component.license})", *component.copyright.splitlines()])
    texts = {file.stem: file for directory in (standard, LICENSES) for file in directory.glob("*.txt")}

    # Of alternative licenses, one is enough.
    for alternative in component.license.split(" OR "):
        names = license_names(alternative)
        if all(name in texts for name in names):
            return [(heading, PLACEHOLDER.sub("", texts[name].read_text("utf-8"))) for name in names]
    sys.exit(f"{name} is under {component.license}: add that text to {LICENSES}")


def license_names(expression: str) -> list[str]:
    return [name for name in re.findall(r"[\w.-]+", expression) if name not in ("OR", "AND", "WITH")]


def files_of(directory: Path) -> Iterator[bytes]:
    """Looks in subdirectories and archives too, where crates keep C libraries and Swagger UI."""
    for file in sorted(filter(Path.is_file, directory.rglob("*"))):
        if is_notice(file.relative_to(directory)):
            yield file.read_bytes()
        elif file.suffix == ".zip" and zipfile.is_zipfile(file):
            with zipfile.ZipFile(file) as archive:
                names = sorted(one.filename for one in archive.infolist() if not one.is_dir())
                yield from (archive.read(name) for name in names if is_notice(PurePath(name)))


def is_notice(path: PurePath) -> bool:
    return path.suffix not in SOURCE_SUFFIXES and any(NOTICE_NAME.search(name) for name in path.parts[-2:])


def plain(page: Path) -> str:
    text = html.unescape(re.sub(r"<[^>]*>", "", page.read_text("utf-8").partition("<body>")[2]))
    return re.sub(r"\n\s*\n", "\n\n", text)


def glibc() -> str:
    """With the copyright file and the license, where Debian and Ubuntu, or Fedora and Red Hat, keep them."""
    files = [Path("/usr/share/doc/libc6/copyright"), Path("/usr/share/common-licenses/LGPL-2.1")]
    files += sorted(Path("/usr/share/licenses/glibc").glob("*"))
    texts = [file.read_text("utf-8", "replace") for file in files if file.is_file()]
    if not texts:
        print("notices.py: this system lacks the license files of glibc, so the notices only name it", file=sys.stderr)
    return "\n".join([GLIBC, *texts])


if __name__ == "__main__":
    main()
