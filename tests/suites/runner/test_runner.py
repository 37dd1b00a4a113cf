"""Tests tests/run: its choices directly, and its processes in a copy with made-up suites."""

import os
import re
import runpy
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

SUITES = Path(__file__).resolve().parents[1]
RUNNER = SUITES.parent / "run"
runner = SimpleNamespace(**runpy.run_path(str(RUNNER)))
LISTED = runner.parse_list((SUITES / "list").read_text())


def select(mode, *names):
    return runner.select_runs(LISTED, mode, list(names), None)


def find_next(waiting, running, built=tuple(runner.BUILDS)):
    schedules = [LISTED[name].schedule if name in LISTED else name for name in running]
    with mock.patch.dict(os.environ, clear=True):
        run = runner.find_next_run(select("ci", *waiting), schedules, set(built))
    return run and run.suite.name


class List(unittest.TestCase):
    def test_every_directory_is_listed_and_executable(self):
        self.assertEqual({script.parent.name for script in SUITES.glob("*/run.sh")}, set(LISTED))
        for suite in LISTED.values():
            self.assertTrue(os.access(suite.script, os.X_OK), suite.name)
            self.assertNotEqual((suite.ci, suite.release), ("-", "-"), suite.name)

    def test_default_ports_are_far_enough_apart(self):
        ports = sorted(
            {
                (int(port), script.parent.name)
                for script in SUITES.glob("*/*.sh")
                for port in re.findall(r"\$\{PORT:-(\d+)\}", script.read_text())
            }
        )
        for index in range(1, len(ports)):
            self.assertGreaterEqual(ports[index][0] - ports[index - 1][0], 30, ports[index])

    def test_mistakes_are_rejected(self):
        for text in ["a all - soon - -", "a all - alone other -", "a all - alone - gpu", "a all", "a - - alone - -\n" * 2]:
            with self.assertRaises(ValueError):
                runner.parse_list(text)


class Choices(unittest.TestCase):
    def test_the_mode_selects_arguments_and_packages(self):
        self.assertEqual(select("ci", "faults")[0].arguments, ["quick"])
        self.assertEqual(select("dev", "faults")[0].arguments, ["full"])
        self.assertNotIn("samba", select("ci", "ldap_source")[0].packages)
        self.assertIn("samba", select("release", "ldap_source")[0].packages)

    @mock.patch.dict(os.environ, clear=True)
    def test_the_mode_selects_the_binary(self):
        names = ["smoke", "power", "compose"]
        self.assertEqual([run.builds for run in select("ci", *names)], [["dev"], ["dev"], ["dev-static"]])
        self.assertEqual([run.builds for run in select("release", *names)], [["shipped"], ["release"], ["shipped"]])

    @mock.patch.dict(os.environ, {"BIN": "conclave"}, clear=True)
    def test_bin_replaces_only_the_binary(self):
        self.assertEqual(select("ci", "faults")[0].builds, ["faults"])

    def test_nothing_runs_beside_the_rust_tests(self):
        self.assertIsNone(find_next(["openapi", "clippy"], ["rust"]))
        self.assertIsNone(find_next(["rust", "openapi"], ["cli"]))

    def test_two_suites_run_at_once_but_only_one_with_deadlines(self):
        self.assertEqual(find_next(["power", "cli"], ["faults"]), "cli")
        self.assertIsNone(find_next(["openapi"], ["faults", "cli"]))
        self.assertEqual(find_next(["openapi"], ["clippy", "cli"]), "openapi")

    def test_clippy_waits_for_the_builds(self):
        self.assertIsNone(find_next(["clippy"], ["build"]))
        self.assertIsNone(find_next(["clippy"], ["nice"]))
        self.assertEqual(find_next(["clippy"], ["power", "cli"]), "clippy")

    def test_a_suite_waits_only_for_its_own_builds(self):
        self.assertEqual(find_next(["faults", "cli", "lint"], ["build"], built=[]), "lint")
        self.assertEqual(find_next(["faults", "cli"], ["nice"], built=["dev"]), "cli")

    def test_a_suite_with_deadlines_runs_only_beside_a_compiler_of_low_priority(self):
        self.assertIsNone(find_next(["power"], ["build"]))
        self.assertEqual(find_next(["power"], ["nice"]), "power")

    def test_no_suite_of_ci_is_listed_below_one_that_runs_alone(self):
        schedules = [run.schedule for run in select("ci")]
        self.assertEqual(set(schedules[schedules.index("alone") :]), {"alone"})


class Processes(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "tests/suites").mkdir(parents=True)
        self.runner = self.root / "tests/run"
        # These tests install nothing.
        self.runner.write_text(re.sub(r"COMMON_PACKAGES = .*", "COMMON_PACKAGES = []", RUNNER.read_text()))
        shutil.copymode(RUNNER, self.runner)

    def add_suite(self, name, commands, builds="-"):
        script = self.root / "tests/suites" / name / "run.sh"
        script.parent.mkdir()
        script.write_text(f"#!/usr/bin/env bash\n{commands}\n")
        script.chmod(0o755)
        with (self.root / "tests/suites/list").open("a") as listed:
            listed.write(f"{name} quick all waits {builds} -\n")

    def replace_cargo(self, commands):
        message = '{"executable": "built", "target": {"kind": ["bin"], "name": "conclave"}}'
        cargo = self.root / "cargo"
        cargo.write_text(f"#!/bin/sh\n{commands} && echo '{message}'\n")
        cargo.chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, {"PATH": f"{self.root}:{os.environ['PATH']}", "BIN": ""}))

    def call_runner(self, *arguments):
        return subprocess.run([self.runner, *arguments], capture_output=True, text=True, check=False)

    def test_a_failure_is_shown_and_can_be_repeated(self):
        self.add_suite("bad", 'echo "called with $*"; [ -e fixed ]')
        self.add_suite("good", "echo hidden; echo test result: ok")

        first = self.call_runner("--ci")
        self.assertEqual(first.returncode, 1)
        self.assertIn("bad.log\ncalled with quick\n\n== results", first.stdout)
        self.assertIn("test result: ok", first.stdout)
        self.assertNotIn("hidden", first.stdout)
        self.assertTrue(first.stdout.endswith("1 passed, 1 failed\n"))
        self.assertRegex((self.root / "target/ci-times").read_text(), r"\d s  good\n")

        self.assertEqual(self.call_runner("good").returncode, 0)
        (self.root / "fixed").touch()
        second = self.call_runner("--failed")
        self.assertIn("called with quick", second.stdout)
        self.assertTrue(second.stdout.endswith("1 passed, 0 failed\n"))
        self.assertTrue(self.call_runner("--failed").stdout.endswith("0 passed, 0 failed\n"))

    def test_a_suite_gets_its_own_arguments(self):
        self.add_suite("echo", 'printf "<%s>" "$@"')
        self.assertIn("<-k><two words>", self.call_runner("echo", "--", "-k", "two words").stdout)
        self.assertEqual(self.call_runner("other").returncode, 2)

    def test_suites_run_while_the_tests_compile_at_a_low_priority(self):
        # The build of the tests ends only after the suite has run.
        self.replace_cargo('nice > "$1.nice"; touch built; [ "$1" = build ] || timeout 60 cat pipe')
        os.mkfifo(self.root / "pipe")
        self.add_suite("early", "timeout 60 tee pipe", "binary")
        self.add_suite("late", "true", "tests")

        self.assertEqual(self.call_runner("--ci").returncode, 0)
        self.assertEqual(int((self.root / "build.nice").read_text()), os.nice(0))
        self.assertEqual(int((self.root / "test.nice").read_text()), 19)

    def test_each_suite_has_its_own_cpu_time(self):
        self.add_suite("busy", "python3 -c 'import time\nwhile time.process_time() < 1: pass'; timeout 60 tee pipe")
        self.add_suite("idle", "timeout 60 cat pipe")
        os.mkfifo(self.root / "pipe")

        output = self.call_runner("--ci").stdout
        self.assertRegex(output, r"s +[1-9] s  passed +busy")
        self.assertRegex(output, r"s +0 s  passed +idle")

    def test_cargo_builds_once_in_every_call(self):
        self.replace_cargo("echo >> calls; cp source new && mv new built")
        self.add_suite("one", 'cmp "$BIN" source', "binary")
        self.add_suite("two", 'cmp "$BIN" source', "dynamic")
        self.add_suite("plain", "true")

        for source in ["first", "edited"]:
            (self.root / "source").write_text(source)
            self.assertEqual(self.call_runner("--ci").returncode, 0)
        self.assertEqual((self.root / "calls").read_text(), "\n\n")
        self.assertEqual(Path(self.call_runner("--binary").stdout.strip()).read_text(), "edited")

        (self.root / "source").unlink()
        self.assertTrue(self.call_runner("--ci").stdout.endswith("1 passed, 3 failed\n"))

    def test_ctrl_c_lets_a_suite_clean_up(self):
        self.add_suite("slow", "trap 'touch cleaned; exit 1' INT; : > started; while sleep 0.1; do :; done")
        with subprocess.Popen([self.runner, "slow"], stdout=subprocess.DEVNULL) as process:
            while process.poll() is None and not (self.root / "started").exists():
                time.sleep(0.05)
            process.send_signal(signal.SIGINT)

        self.assertEqual(process.returncode, 1)
        self.assertTrue((self.root / "cleaned").exists())
        self.assertIn("slow", self.call_runner("--failed", "--list").stdout)


if __name__ == "__main__":
    unittest.main()
