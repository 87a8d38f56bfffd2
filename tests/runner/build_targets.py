#!/usr/bin/env python3
"""Prints the build targets that some tests need, one per line.

    build_targets.py BUILD_DIR CTEST_FILTER...

A test needs the build outputs in its command, its environment and its REQUIRED_FILES (see grey_test_needs in
GreyTest.cmake). A test that is given the build directory itself needs the target `product`.
"""
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from ctest_listing import list_tests


def mentioned_paths(test: dict[str, Any]) -> Iterator[str]:
    words = list(test.get("command", []))  # ctest omits the command if its program is not built yet
    for entry in test.get("properties", []):
        if entry["name"] in ("REQUIRED_FILES", "ENVIRONMENT"):
            words += entry["value"]
    for word in words:
        path = word if os.path.isabs(word) else word.partition("=")[2]
        if os.path.isabs(path):
            yield os.path.realpath(path)


def targets_for(build_dir: str, *filters: str) -> list[str]:
    build_dir = os.path.realpath(build_dir)
    tests = list_tests(build_dir, *filters)
    listing = subprocess.check_output(["ninja", "-t", "targets", "all"], cwd=build_dir, text=True)
    outputs = [line.rpartition(": ")[0] for line in listing.splitlines() if not line.endswith(": phony")]
    targets = {build_dir: "product", **{os.path.join(build_dir, output): output for output in outputs}}
    return sorted({targets[path] for test in tests for path in mentioned_paths(test) if path in targets})


def main() -> None:
    for target in targets_for(*sys.argv[1:]):
        print(target)


if __name__ == "__main__":
    main()
