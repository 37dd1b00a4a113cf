"""The SBOM of this checkout. It fails when Swagger UI changes, until swagger_ui.toml follows."""

import json
import tempfile
import unittest
import zipfile
from pathlib import Path

import crates
import embedded
import sbom


class Sbom(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.sbom = sbom.build_sbom(crates.load())
        cls.scopes = {component["name"]: component["scope"] for component in cls.sbom["components"]}

    def test_it_has_what_the_binary_contains(self):
        for name in ("tokio", "AWS-LC", "jemalloc", "swagger-ui", "react", "glibc", "libgcc", "Rust standard library"):
            self.assertEqual(self.scopes.get(name), "required", name)

    def test_build_tools_are_excluded(self):
        self.assertEqual((self.scopes["cc"], self.scopes["serde_derive"]), ("excluded", "excluded"))

    def test_it_lacks_crates_of_tests_and_of_disabled_features(self):
        self.assertFalse({"proptest", "quinn", "ring"} & self.scopes.keys())

    def test_every_component_is_a_dependency_of_another(self):
        used = {reference for entry in self.sbom["dependencies"] for reference in entry["dependsOn"]}
        self.assertEqual(used, {component["bom-ref"] for component in self.sbom["components"]})


class SwaggerUi(unittest.TestCase):
    def test_another_version_stops_the_build(self):
        archive = Path(self.enterContext(tempfile.TemporaryDirectory())) / "ui.zip"
        with zipfile.ZipFile(archive, "w") as files:
            files.writestr("ui/package-lock.json", json.dumps({"version": "99.0.0"}))

        with self.assertRaisesRegex(SystemExit, "Swagger UI 99.0.0"):
            embedded.list_swagger_ui(archive, "parent")
