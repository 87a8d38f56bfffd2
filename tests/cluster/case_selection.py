"""Splits a test program into the cases that tolerate a busy machine and those that need an idle one."""
import sys
import unittest
from collections.abc import Iterator
from typing import Any, TypeVar

SELECTIONS = ("all", "parallel", "alone")
_MARK = "_runs_alone"
Target = TypeVar("Target")


def alone(target: Target) -> Target:
    """Marks a test method or class that load would break, such as one that asserts a latency.

    Subclasses inherit the mark, but CMake finds it only in the text of the script that it registers."""
    setattr(target, _MARK, True)
    return target


def _cases(test: unittest.TestSuite | unittest.TestCase) -> Iterator[unittest.TestCase]:
    if isinstance(test, unittest.TestCase):
        yield test
    else:
        for child in test:
            yield from _cases(child)


def _selection_of(case: unittest.TestCase) -> str:
    method = getattr(case, case._testMethodName)
    return "alone" if hasattr(case, _MARK) or hasattr(method, _MARK) else "parallel"


class SelectingProgram(unittest.TestProgram):
    """unittest.main() for one of SELECTIONS. The other cases are neither set up nor reported."""

    def __init__(self, selection: str, **arguments: Any) -> None:
        self._selection = selection
        super().__init__(**arguments)

    def runTests(self) -> None:
        if errors := unittest.defaultTestLoader.errors:
            sys.exit("\n".join(map(str, errors)))
        selected = [case for case in _cases(self.test) if self._selection in ("all", _selection_of(case))]
        if not selected:
            sys.exit(f"--cases {self._selection} selects no test case: check the test names and the @alone marks")
        self.test: unittest.TestSuite = unittest.TestSuite(selected)
        super().runTests()
