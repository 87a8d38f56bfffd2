"""Splits the cases of a test program into the quick tier, those that need an idle machine, and the rest."""
import sys
import unittest
from collections.abc import Iterator
from typing import Any, TypeVar

SELECTIONS = ("all", "quick", "parallel", "alone")
_MARK = "_selection"
Target = TypeVar("Target")


def alone(target: Target) -> Target:
    """Marks a test method or class that load would break, such as one that asserts a latency.

    Subclasses inherit the mark, but CMake finds it only in the text of the script that it registers."""
    setattr(target, _MARK, "alone")
    return target


def quick(target: Target) -> Target:
    """Marks a test method or class for the default tier of tests/run.sh. It must tolerate a busy machine."""
    setattr(target, _MARK, "quick")
    return target


def _cases(test: unittest.TestSuite | unittest.TestCase) -> Iterator[unittest.TestCase]:
    if isinstance(test, unittest.TestCase):
        yield test
    else:
        for child in test:
            yield from _cases(child)


def _selection_of(case: unittest.TestCase) -> str:
    method = getattr(case, case._testMethodName)
    return getattr(method, _MARK, getattr(case, _MARK, "parallel"))


def runs_alone(case: unittest.TestCase) -> bool:
    return _selection_of(case) == "alone"


class SelectingProgram(unittest.TestProgram):
    """unittest.main() for some of SELECTIONS. The other cases are neither set up nor reported."""

    def __init__(self, selections: list[str], **arguments: Any) -> None:
        self._selections = set(selections)
        super().__init__(**arguments)

    def runTests(self) -> None:
        if errors := unittest.defaultTestLoader.errors:
            sys.exit("\n".join(map(str, errors)))
        selected = [case for case in _cases(self.test) if self._selections & {"all", _selection_of(case)}]
        if not selected:
            # The unmarked cases are registered as a test even if there are none.
            if "parallel" in self._selections and self.test.countTestCases():
                print("Ran 0 tests: every case is marked @quick or @alone", file=sys.stderr)
                sys.exit(0)  # unittest fails an empty run since Python 3.12
            sys.exit("--cases selects no test case: check the test names and the @quick and @alone marks")
        self.test: unittest.TestSuite = unittest.TestSuite(selected)
        super().runTests()
