#!/usr/bin/env python3
"""Prints the SBOM of the static binary as CycloneDX 1.5: its crates, and what embedded.py lists.

Crates that only run during the build have the scope `excluded`. The output has no time and nothing random, so the same lock
file and toolchain give the same bytes.
"""

import json
import tomllib
import uuid
from typing import Any
from urllib.parse import quote

import crates
import embedded


def main() -> None:
    print(json.dumps(build_sbom(crates.load()), indent=1))


def build_sbom(graph: crates.Graph) -> dict[str, Any]:
    lock = tomllib.loads((crates.ROOT / "Cargo.lock").read_text("utf-8"))
    checksums = {f"{package['name']}@{package['version']}": package.get("checksum") for package in lock["package"]}
    components = {crate: describe_crate(graph, crate, checksums[crate]) for crate in sorted(graph.packages)}
    edges = {crate: set(graph.dependencies[crate]) for crate in components}

    for component in embedded.list_components(graph):
        components[component.purl] = describe_embedded(component)
        edges[component.purl] = set()
        for parent in component.parents:
            edges[parent].add(component.purl)

    references = {key: component["bom-ref"] for key, component in components.items()}
    content = {
        "metadata": {"component": components.pop(graph.root) | {"type": "application"}},
        "components": list(components.values()),
        "dependencies": [{"ref": references[key], "dependsOn": sorted(references[other] for other in edges[key])} for key in edges],
    }
    serial_number = uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(content))
    return {"bomFormat": "CycloneDX", "specVersion": "1.5", "serialNumber": serial_number.urn, "version": 1} | content


def describe_crate(graph: crates.Graph, crate: str, checksum: str | None) -> dict[str, Any]:
    package = graph.packages[crate]
    # Conclave's own crates are not in the registry, where their names may belong to others.
    kind = "cargo" if package["source"] else "generic"
    purl = f"pkg:{kind}/{package['name']}@{quote(package['version'])}"
    description = {
        "type": "library",
        "bom-ref": purl,
        "name": package["name"],
        "version": package["version"],
        "scope": "required" if crate in graph.linked else "excluded",
        "purl": purl,
        "licenses": package["license"] and [{"expression": package["license"].replace("/", " OR ")}],
        "hashes": checksum and [{"alg": "SHA-256", "content": checksum}],
    }
    return {field: value for field, value in description.items() if value}


def describe_embedded(component: embedded.Component) -> dict[str, Any]:
    description = {
        "type": component.type,
        "bom-ref": component.purl,
        "name": component.name,
        "version": component.version,
        "scope": "required",
        "purl": component.purl,
        "licenses": [{"expression": component.license}],
        "copyright": component.copyright,
    }
    return {field: value for field, value in description.items() if value}


if __name__ == "__main__":
    main()
