#!/usr/bin/env python3
"""--cases runs exactly the selected cases of a test program."""
import os
import subprocess
import sys
import unittest

from harness import Settings, main

# The decorator has another name here, so that CMake does not register this script twice.
PROGRAM = """
import unittest
from harness import alone as mark, main, quick as other_mark

class Base(unittest.TestCase):
    @classmethod
    def setUpClass(cls): print(cls.__name__)

@mark
class Marked(Base):
    def test_class(self): print("class")

class MarkedChild(Marked): pass

class Mixed(Base):
    @mark
    def test_method(self): print("method")
    def test_unmarked(self): print("unmarked")

class Plain(Base):
    @other_mark
    def test_short(self): print("short")
    def test_plain(self): print("plain")

main()
"""


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, "-c", PROGRAM, "--build-dir", Settings.build_dir, *arguments],
                          cwd=os.path.dirname(os.path.abspath(__file__)), capture_output=True, text=True,
                          timeout=60, check=False)


class CaseSelection(unittest.TestCase):
    def assert_runs(self, expected: str, *arguments: str) -> None:
        done = run(*arguments)
        self.assertEqual((done.returncode, done.stdout.split()), (0, expected.split()), done.stderr)
        self.assertNotIn("skipped", done.stderr)

    def assert_fails(self, message: str, *arguments: str) -> None:
        done = run(*arguments)
        self.assertEqual((done.returncode, done.stdout), (1, ""), done.stderr)
        self.assertIn(message, done.stderr)

    def test_the_default_is_all(self) -> None:
        self.assert_runs("Marked class MarkedChild class Mixed method unmarked Plain plain short")

    def test_parallel(self) -> None:
        self.assert_runs("Mixed unmarked Plain plain", "--cases", "parallel")

    def test_quick_and_repeated_selections(self) -> None:
        self.assert_runs("Plain short", "--cases", "quick")
        self.assert_runs("Mixed unmarked Plain plain short", "--cases", "quick", "--cases", "parallel")

    def test_alone(self) -> None:
        self.assert_runs("Marked class MarkedChild class Mixed method", "--cases", "alone")

    def test_names_narrow_the_selection(self) -> None:
        self.assert_runs("Mixed method", "--cases", "alone", "Mixed", "Plain.test_plain")

    def test_an_empty_selection_fails(self) -> None:
        self.assert_fails("selects no test case", "--cases", "alone", "Plain")

    def test_all_cases_may_be_marked(self) -> None:
        self.assert_runs("", "--cases", "parallel", "Marked")

    def test_an_unknown_name_fails(self) -> None:
        self.assert_fails("Mistyped", "--cases", "alone", "Mixed", "Mistyped")


if __name__ == "__main__":
    main()
