#!/usr/bin/env python3
"""No unit test or fuzz target escapes the sanitizers.

  groups_test.py BUILD_DIR
"""
import sys
import unittest
from pathlib import Path

from groups import GROUPS, members

sys.path.append(str(Path(__file__).resolve().parents[1] / "runner"))
from ctest_listing import names_of_tests  # noqa: E402


class Groups(unittest.TestCase):
    def test_every_unit_test_and_fuzz_target_is_in_one_group(self):
        tests = names_of_tests(BUILD_DIR, "-L", "gtest|fuzz", "-E", "_extended$")
        self.assertGreater(len(tests), 70)
        for test in tests:
            with self.subTest(test):
                self.assertEqual(sum(bool(members(group, [test])) for group in GROUPS), 1, "see groups.py")


if __name__ == "__main__":
    BUILD_DIR = sys.argv.pop(1)
    unittest.main()
