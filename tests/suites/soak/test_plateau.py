"""The verdict on memory, for invented samples."""

import unittest

from plateau import MB, MIN_STEADY_S, Usage, judge_memory

STEPS = range(240)
ROWS = [20_000 + step * 150 % 1024 for step in STEPS]
OPEN_LOG = [(12 * MB + step * 30_000) % (16 * MB) for step in STEPS]
BURSTS = [80 * MB + OPEN_LOG[step] + (30 * MB if step % 40 > 32 else 0) for step in STEPS]
LEAK = [size + step * 30_000 for step, size in enumerate(BURSTS)]


class Verdicts(unittest.TestCase):
    def expect(self, rows, heap_bytes, words, has_passed):
        verdict = judge_memory(MIN_STEADY_S, [Usage(5 * step, rows[step], heap_bytes[step], OPEN_LOG[step]) for step in STEPS])
        self.assertIn(words, verdict[0])
        self.assertEqual(verdict[1], has_passed)

    def test_bursts_and_the_open_log_are_no_leak(self):
        self.expect(ROWS, BURSTS, "memory levels off with", True)

    def test_a_leak_fails_although_the_log_is_freed(self):
        self.expect(ROWS, LEAK, "memory grows", False)

    def test_data_that_is_not_level_fails(self):
        for change in (20, -20):
            self.expect([20_000 + step * change for step in STEPS], BURSTS, "cannot tell", False)

    def test_a_short_run_has_no_verdict(self):
        self.assertIsNone(judge_memory(MIN_STEADY_S - 1, []))
