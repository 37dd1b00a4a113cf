"""Three nodes that the tests of one process share, and what happens to them."""

import atexit
import os
import signal
import time
import unittest
from functools import cache
from pathlib import Path
from types import SimpleNamespace

from firm import Firm
from inbox import Inbox
from servers import PORT, WORK

from cluster import Cluster  # type: ignore[attr-defined]  # mypy finds the crate


class Stage:
    def __init__(self) -> None:
        place = SimpleNamespace(binary=os.environ["BIN"], work=WORK)
        self.cluster = Cluster(place, PORT)
        atexit.register(self.cluster.remove)
        self.urls = [node.url for node in self.cluster.nodes]
        self.clock_offset_s = 0

        self.inbox = Inbox(PORT + 8)
        self.cluster.leader().operate("mail", "set", self.inbox.url, "--from", "login@example.com")

    def now(self) -> float:
        return time.time() + self.clock_offset_s

    def restart_at(self, date: float) -> None:
        """Running nodes would follow their clocks only after a minute."""
        for node in self.cluster.nodes:
            node.end(signal.SIGKILL)

        self.clock_offset_s = round(date - time.time())
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        self.cluster.settings |= {"LD_PRELOAD": str(library), "FAKETIME": f"+{self.clock_offset_s}", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        self.start_nodes()

    def start_nodes(self) -> None:
        for node in self.cluster.nodes:
            if node.process is None:
                node.start()
        self.cluster.wait()


start_stage = cache(Stage)


class StagedTest(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.stage = start_stage()
        self.stage.start_nodes()
        self.firm = Firm(self.stage.urls)
        self.root = self.firm.root

    def expect_emails(self, phrase: str, *recipients: str) -> list[str]:
        """Returns their texts."""
        return [email.text for email in self.stage.inbox.expect(self.root, phrase, *recipients)]
