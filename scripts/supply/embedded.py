"""What the binary contains besides crates: C libraries, Swagger UI with its npm packages, data, and runtime libraries."""

import json
import platform
import re
import shutil
import subprocess
import sys
import tomllib
import zipfile
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

import crates

SWAGGER_UI = Path(__file__).with_name("swagger_ui.toml")


@dataclass(frozen=True)
class Component:
    name: str
    version: str
    # An SPDX expression.
    license: str
    purl: str
    # The crates, as `NAME@VERSION`, or the components, by their package URLs, that bring it.
    parents: tuple[str, ...]
    # Empty if a crate, the toolchain or the system has its notice.
    copyright: str = ""
    # The component type of CycloneDX.
    type: str = "library"


def list_components(graph: crates.Graph) -> list[Component]:
    vendored = graph.find("utoipa-swagger-ui-vendored")
    [archive] = graph.directory(vendored).glob("res/*.zip")
    swagger_ui = list_swagger_ui(archive, graph.find("utoipa-swagger-ui"))
    return [*list_c_libraries(graph), *swagger_ui, *list_data(graph), *list_runtime(graph.root)]


def list_c_libraries(graph: crates.Graph) -> list[Component]:
    aws_lc = graph.find("aws-lc-sys")
    aws_lc_version = extract(r'AWSLC_VERSION_NUMBER_STRING "(.+)"', graph.read(aws_lc, "aws-lc/include/openssl/base.h"))
    aws_lc_license = graph.packages[aws_lc]["license"]

    jemalloc = graph.find("tikv-jemalloc-sys")
    jemalloc_version = extract(r"\+([\d.]+)", jemalloc)

    return [
        Component("AWS-LC", aws_lc_version, aws_lc_license, f"pkg:github/aws/aws-lc@v{aws_lc_version}", (aws_lc,)),
        Component("jemalloc", jemalloc_version, "BSD-2-Clause", f"pkg:generic/jemalloc@{jemalloc_version}", (jemalloc,)),
    ]


def list_swagger_ui(archive: Path, parent: str) -> list[Component]:
    with zipfile.ZipFile(archive) as files:
        [top] = zipfile.Path(files).iterdir()
        lock = json.loads((top / "package-lock.json").read_bytes())

    listed = tomllib.loads(SWAGGER_UI.read_text("utf-8"))
    if lock["version"] != listed["version"]:
        sys.exit(f"The binary embeds Swagger UI {lock['version']}, but {SWAGGER_UI} describes {listed['version']}: update that file")

    swagger_ui = Component("swagger-ui", lock["version"], "Apache-2.0", f"pkg:npm/swagger-ui@{lock['version']}", (parent,))
    components = [swagger_ui]
    for name, notice in listed["copyright"].items():
        package = lock["packages"].get(f"node_modules/{name}", {}) | listed["unlocked"].get(name, {})
        purl = f"pkg:npm/{quote(name)}@{package['version']}"
        expression = re.sub(r"^\(([^()]*)\)$", r"\1", package["license"])
        components.append(Component(name, package["version"], expression, purl, (swagger_ui.purl,), notice))
    return components


def list_data(graph: crates.Graph) -> list[Component]:
    # These crates have tables from the Unicode Character Database, without its license. Others come with it.
    unicode_crates = tuple(map(graph.find, ["precis-core", "precis-profiles", "unicase", "unicode-width"]))
    dropbox = "Copyright (c) 2012-2025 Dan Wheeler and Dropbox, Inc."

    return [
        Component("Unicode Character Database", "", "Unicode-3.0", "pkg:generic/ucd", unicode_crates, "Copyright © Unicode, Inc.", "data"),
        Component("zxcvbn word lists", "", "MIT", "pkg:github/dropbox/zxcvbn", (graph.find("zxcvbn"),), dropbox, "data"),
    ]


def list_runtime(root: str) -> list[Component]:
    """The versions are this machine's, which must be the one that built the binary."""
    rust = crates.rustc("--version").split()[1]
    glibc = platform.libc_ver()[1]
    gcc = subprocess.check_output(["cc", "-dumpfullversion"], text=True).strip()

    glibc_purl = find_debian_package("libc6") or f"pkg:generic/glibc@{glibc}"
    gcc_license = "GPL-3.0-or-later WITH GCC-exception-3.1"
    return [
        Component("Rust standard library", rust, "MIT OR Apache-2.0", f"pkg:github/rust-lang/rust@{rust}#library", (root,)),
        Component("glibc", glibc, "LGPL-2.1-or-later", glibc_purl, (root,)),
        Component("libgcc", gcc, gcc_license, f"pkg:generic/libgcc@{gcc}", (root,), "Copyright (C) Free Software Foundation, Inc."),
    ]


def find_debian_package(name: str) -> str | None:
    """Its package URL, which tells scanners the distribution's security patches."""
    if not shutil.which("dpkg-query"):
        return None

    query = ["dpkg-query", "--show", "--showformat=${Version} ${source:Package}\n", name]
    fields = subprocess.run(query, capture_output=True, text=True, check=False).stdout.split()
    if not fields:
        return None

    system = platform.freedesktop_os_release()
    distribution = f"{system['ID']}-{system.get('VERSION_ID', 'unstable')}"
    return f"pkg:deb/{system['ID']}/{name}@{quote(fields[0])}?distro={distribution}&upstream={fields[1]}"


def extract(pattern: str, text: str) -> str:
    if not (match := re.search(pattern, text)):
        sys.exit(f"A crate no longer states its library's version as {pattern}: update {__file__}")
    return match[1]
