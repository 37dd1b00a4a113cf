"""Every exported event is valid, and has only the names that its reader may see."""

import json
import unittest

from company import ACCOUNT, ROOT, Company, parse_lines, run_on
from schema import validate

SHAPES = ROOT / "src/api/ocsf/shapes.golden"


class Exports(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.company = Company()

    def assert_valid(self, events):
        self.assertTrue(events)
        for event in events:
            validate(event)

    def test_the_shapes_of_all_event_types(self):
        self.assert_valid(parse_lines(SHAPES.read_text()))

    def test_an_invalid_event_is_seen(self):
        event = parse_lines(SHAPES.read_text())[0]
        for change in ({"time": "now"}, {"login": "tess"}, {"class_name": "Other"}):
            self.assertRaises(AssertionError, validate, event | change)

    def test_the_whole_history(self):
        for trail in ("acts", "checks", "denials"):
            events = self.company.export(trail)
            self.assert_valid(events)
            self.assertEqual(
                len({event["metadata"]["uid"] for event in events}), len(events)
            )

    def test_the_log_of_the_cluster(self):
        self.assert_valid(
            parse_lines(run_on(self.company.node, "audit", "export", "--ocsf"))
        )

    def test_an_operator_gets_no_names(self):
        text = run_on(
            self.company.node,
            "audit",
            "export",
            "--ocsf",
            "--account",
            ACCOUNT,
            "--trail",
            "denials",
        )
        self.assert_valid(parse_lines(text))
        self.assertFalse(
            [event for event in parse_lines(text) if "name" in event["user"]]
        )

    def test_a_stream_describes_as_a_page_does(self):
        streamed = [
            json.loads(event["data"])
            for event in self.company.stream("describe=true&after=0&until=50")
        ]
        self.assertEqual(
            streamed, self.company.call("GET", "audit?describe=true")["items"]
        )
