#!/usr/bin/env python3
"""Builds groups of tests with ASan and UBSan in build/asan, and runs them.

  tests/sanitizers/run.py raft engines
"""
import argparse
import os
import subprocess
import sys
from pathlib import Path

from groups import GROUPS, members

TREE = Path(__file__).resolve().parents[2]
sys.path.append(str(TREE / "tests/runner"))
from build_targets import targets_for  # noqa: E402
from ctest_listing import names_of_tests, pattern_for  # noqa: E402

BUILD_DIR = "build/asan"
CANARY = "sanitizer_canary_test"  # runs with every group


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("groups", nargs="*", metavar="GROUP", help=", ".join(GROUPS))
    parser.add_argument("--list", action="store_true", help="print the names of the groups")
    parser.add_argument("--build-only", action="store_true", help="do not run the tests")
    parser.add_argument("--junit", type=Path, metavar="FILE", help="write a JUnit report")
    options = parser.parse_args()
    if not options.list and not (options.groups and set(options.groups) <= set(GROUPS)):
        parser.error(f"name at least one of these groups, and no others: {', '.join(GROUPS)}")
    return options


def main() -> int:
    options = parse_arguments()
    if options.list:
        print("\n".join(GROUPS))
        return 0
    junit = ["--output-junit", str(options.junit.resolve())] if options.junit else []
    os.chdir(TREE)
    os.umask(0o022)  # greyd refuses plugins that other users can change
    if status := subprocess.call(["packaging/build.sh", "--preset", "asan", "sanitizer_canary"]):
        return status
    tests = names_of_tests(BUILD_DIR, "-L", "gtest|fuzz|sanitizer")
    selected = [CANARY]
    for group in options.groups:
        selected += members(group, tests) or sys.exit(f"no test belongs to the group {group}")
    selection = ["-R", pattern_for(selected)]
    status = subprocess.call(["packaging/build.sh", "--preset", "asan", *targets_for(BUILD_DIR, *selection)])
    if status or options.build_only:
        return status
    return subprocess.call(["ctest", "--test-dir", BUILD_DIR, "--output-on-failure", "--test-output-truncation", "head",
                            "-j", str(len(os.sched_getaffinity(0))), *selection, *junit])


if __name__ == "__main__":
    sys.exit(main())
