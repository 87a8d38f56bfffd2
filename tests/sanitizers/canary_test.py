#!/usr/bin/env python3
"""Each sanitizer of this build ends a faulty program, with a report that the cluster harness recognizes.

  canary_test.py CANARY SANITIZERS
"""
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))
from processes import SANITIZER_EXIT, SANITIZER_REPORT  # noqa: E402

FAULTS = {"address": ["leak", "use-after-free"], "undefined": ["overflow"], "thread": ["race"]}


class Canary(unittest.TestCase):
    def test_a_program_without_a_fault_passes(self):
        subprocess.run([CANARY], check=True)

    def test_every_fault_is_fatal(self):
        faults = [fault for sanitizer in SANITIZERS.split(",") for fault in FAULTS.get(sanitizer, [])]
        self.assertTrue(faults)
        for fault in faults:
            with self.subTest(fault):
                done = subprocess.run([CANARY, fault], capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, SANITIZER_EXIT, done.stderr)
                self.assertRegex(done.stderr, SANITIZER_REPORT)


if __name__ == "__main__":
    CANARY, SANITIZERS = sys.argv[1:]
    unittest.main(argv=sys.argv[:1])
