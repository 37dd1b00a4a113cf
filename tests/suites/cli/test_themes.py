"""Themes, by commands and as code."""

import unittest

from rig import Shell

PNG = b"\x89PNG\r\n\x1a\n\xff"


class ThemeCommands(unittest.TestCase):
    def setUp(self):
        self.shell = Shell().login()
        (self.shell.home / "logo.png").write_bytes(PNG)

    def test_set_keeps_other_fields(self):
        shell = self.shell
        (shell.home / "shop.css").write_text("a { color: red }", encoding="utf-16")
        shell.run("theme upload shop logo.png")
        shell.run("theme set shop --set brand.logo=logo.png --css shop.css")
        shell.run("theme set shop --set brand.name=Shop --set layout=split")

        shell.run("theme set shop --set 'texts.en.sign_in_to={app} login'")
        self.assertIn("twice", shell.run("theme set shop --set texts.EN.login=Email", code=1))

        shown = shell.json("theme show shop")
        self.assertEqual((shown["brand"], shown["css"]), ({"name": "Shop", "logo": "logo.png"}, "a { color: red }"))
        self.assertIn("shop\tShop\tsplit\t1", shell.run("theme list"))

        self.assertIn("brand.logo", shell.run("theme delete-file shop logo.png", code=1))
        shell.run("theme delete shop --yes")
        self.assertIn("conclave theme list", shell.run("theme show shop", code=1))

    def test_a_bad_file_stops_the_whole_upload(self):
        (self.shell.home / "icon.svg").write_text("<svg/>")
        self.assertIn("icon.svg", self.shell.run("theme upload shop logo.png icon.svg", code=2))
        self.shell.run("theme show shop", code=1)

    def test_a_second_plan_is_empty(self):
        config = "version: 1\nthemes:\n  shop:\n    brand: {logo: logo.png}\n    files: {logo.png: {$file: logo.png}}\n"
        (self.shell.home / "conclave.yaml").write_text(config)
        self.shell.run("config apply --file conclave.yaml --yes")
        self.shell.run("config diff --file conclave.yaml")

        (self.shell.home / "logo.png").write_bytes(PNG + b"2")
        self.shell.run("config diff --file conclave.yaml", code=3)
