#!/usr/bin/env python3
"""Chooses the expensive checks of one CI run; see "Rotation" in docs/testing.md.

    rotation.py BUILD_DIR [SLOT]

Without SLOT, the commit hash chooses one. Prints five lines, which may be empty: the slot's number, its
description, its group of sanitizer tests, its share of clang-tidy as K/N, and a regular expression for
the tests with the label `rotating` that belong to other slots.
"""
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from ctest_listing import names_of_tests, pattern_for

MUTANT_PREFIX = "sim_finds_"


class Slot(NamedTuple):
    sanitizer_group: str = ""  # of tests/sanitizers/groups.py; a slot without one runs mutants instead
    is_full: bool = False  # the group compiles the service, which leaves no time for anything else


SLOTS = dict(enumerate([
    Slot("raft"), Slot("engines"), Slot("kernel"), Slot("apis"), Slot("cli"),
    Slot("shard", is_full=True), Slot("service", is_full=True), Slot("cluster", is_full=True),
    Slot(), Slot(),
], 1))
MUTANT_SLOTS = [number for number, slot in SLOTS.items() if not slot.sanitizer_group]
SHARING_SLOTS = [number for number, slot in SLOTS.items() if not slot.is_full]


def slot_of_commit() -> int:
    """Outside a Git checkout, this is the first slot."""
    commit = subprocess.run(["git", "rev-parse", "HEAD"], capture_output=True, text=True, check=False)
    return int(commit.stdout, 16) % len(SLOTS) + 1 if commit.returncode == 0 else 1


def dealt_to(number: int, numbers: Sequence[int], tests: Sequence[str]) -> Sequence[str]:
    """What one slot gets when the tests are dealt to some slots in turn."""
    return tests[numbers.index(number)::len(numbers)] if number in numbers else []


def tests_of_other_slots(number: int, tests: Sequence[str]) -> list[str]:
    mutants = sorted(test for test in tests if test.startswith(MUTANT_PREFIX))
    variants = sorted(set(tests) - set(mutants))
    return sorted(set(tests) - {*dealt_to(number, MUTANT_SLOTS, mutants), *dealt_to(number, SHARING_SLOTS, variants)})


def main() -> None:
    if len(sys.argv) < 2 or not Path(sys.argv[1], "CTestTestfile.cmake").exists():
        sys.exit("usage: rotation.py BUILD_DIR [SLOT], with a build directory that has tests")
    build_dir, *named = sys.argv[1:]
    if named and named[0] not in map(str, SLOTS):
        sys.exit(f"there is no rotation slot '{named[0]}'; choose one from 1 to {len(SLOTS)}")
    number = int(named[0]) if named else slot_of_commit()
    group = SLOTS[number].sanitizer_group
    tests = names_of_tests(build_dir, "-L", "rotating", "--fixture-exclude-any", ".*")
    print(number)
    print(f"Rotation slot {number} of {len(SLOTS)}, with " + (f"the sanitizer group {group}" if group else "mutants"))
    print(group)
    print(f"{SHARING_SLOTS.index(number) + 1}/{len(SHARING_SLOTS)}" if number in SHARING_SLOTS else "")
    print(pattern_for(tests_of_other_slots(number, tests)))


if __name__ == "__main__":
    main()
