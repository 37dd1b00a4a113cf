"""Which texts notices.py finds for a crate or another component."""

import tempfile
import unittest
import zipfile
from pathlib import Path

import embedded
import notices


class Notices(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write({"standard/MIT.txt": "Copyright <year> <copyright holders>", "crate/Cargo.toml": ""})

    def write(self, files):
        for name, text in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(text)

    def texts(self, expression="MIT"):
        manifest = self.directory / "crate/Cargo.toml"
        package = {"name": "one", "version": "1.0.0", "license": expression, "authors": ["Ada"], "manifest_path": manifest}
        return notices.texts_of(package, self.directory / "standard")

    def test_bundled_libraries_count_but_source_files_do_not(self):
        self.write({"crate/LICENCE.md": "own", "crate/c/COPYING": "c", "crate/.licenses/Ada": "ada", "crate/src/license.rs": "code"})
        with zipfile.ZipFile(self.directory / "crate/ui.zip", "w") as archive:
            archive.writestr("ui/NOTICE", "ui")
            archive.writestr("ui/license.jsx", "code")
        self.assertEqual(sorted(self.texts()), ["ada", "c", "own", "ui"])

    def test_a_crate_without_files_gets_the_standard_text_or_stops_the_build(self):
        self.assertEqual(self.texts(), ["Copyright Ada"])
        for expression in ("MIT AND Zlib", None):
            with self.assertRaisesRegex(SystemExit, "one 1.0.0"):
                self.texts(expression)

    def test_an_embedded_component_gets_its_copyright_and_the_standard_texts_or_stops_the_build(self):
        def find(expression):
            component = embedded.Component("one", "1.0.0", expression, "pkg:npm/one@1.0.0", (), "Copyright Ada")
            return notices.notices_of(component, self.directory / "standard")

        self.write({"standard/MIT.txt": "Copyright (c) <year> <copyright holders>\nPermission"})
        self.assertEqual(find("Zlib OR MIT"), [("one 1.0.0 (Zlib OR MIT)\n    Copyright Ada", "Permission")])
        self.assertEqual(len(find("MIT AND BSD-3-Clause")), 2)
        with self.assertRaisesRegex(SystemExit, "one 1.0.0"):
            find("MIT AND Zlib")

    def test_a_text_is_printed_once_below_all_its_crates(self):
        text = notices.render([("one", "Same  text"), ("two", "Other"), ("three", "Same\ntext\n")])
        self.assertEqual((text.count("Same"), "one\nthree\n" in text, "Other" in text), (1, True, True))


if __name__ == "__main__":
    unittest.main()
