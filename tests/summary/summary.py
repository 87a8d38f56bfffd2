#!/usr/bin/env python3
"""Counts the results of tests/run.sh, and shows where its time went.

Each step leaves NAME.status with its exit status, and NAME.time with its start, duration, user and system time in
seconds. A ctest step also leaves NAME.xml in JUnit format.
"""
import argparse
import pathlib
import re
import sys
from collections.abc import Iterator
from xml.etree import ElementTree

PASSED, FAILED, SKIPPED, UNSUPPORTED = "passed", "failed", "skipped", "not supported by this system"
Result = tuple[str, str]  # outcome and test name


def ctest_results(path: pathlib.Path) -> Iterator[Result]:
    for case in ElementTree.parse(path).iter("testcase"):
        name, output = case.get("name", ""), case.findtext("system-out", "")
        if case.get("status") == "fail":
            yield FAILED, name
        elif case.get("status") != "run" or re.search(r"(?m)^OK \(.*skipped=", output):
            yield SKIPPED, name  # ctest itself passes a unittest program that skipped some cases
        else:
            yield PASSED, name
        # GoogleTest cases skip for want of a kernel or file system feature, which no script can install.
        for unsupported in sorted(set(re.findall(r"\[  SKIPPED \] (\S+\.\S+)", output))):
            yield UNSUPPORTED, unsupported


def step_results(status_file: pathlib.Path) -> list[Result]:
    report = status_file.with_suffix(".xml")
    results = list(ctest_results(report)) if report.exists() else []
    if int(status_file.read_text()) != 0 and FAILED not in dict(results):
        results.append((FAILED, status_file.stem))
    return results or [(PASSED, status_file.stem)]


def minutes(seconds: float) -> str:
    return "{:4}:{:02}".format(*divmod(round(seconds), 60))


def print_times(directory: pathlib.Path) -> None:
    stages = []
    for path in directory.glob("*.time"):
        if found := re.search(r"(?m)^(\d+) (\d+) (\d+) (\d+)$", path.read_text()):  # absent if the step was killed
            start, duration, user, system = map(int, found.groups())
            stages.append((start, duration, user + system, path.stem))
    print(f"{'start':>7} {'time':>7} {'CPU':>7}  stage")
    for start, duration, cpu, name in sorted(stages):
        print(f"{minutes(start)} {minutes(duration)} {minutes(cpu)}  {name}")
    tests = [(float(case.get("time", "0")), f"{case.get('name')} ({path.stem})")
             for path in directory.glob("*.xml") for case in ElementTree.parse(path).iter("testcase")]
    print(f"\n{'time':>7}  slowest tests")
    for seconds, name in sorted(tests, reverse=True)[:10]:
        print(f"{minutes(seconds)}  {name}")
    print()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--no-skips", action="store_true", help="fail if a test was skipped")
    parser.add_argument("directory", type=pathlib.Path)
    options = parser.parse_args()
    print_times(options.directory)
    results = [result for step in sorted(options.directory.glob("*.status")) for result in step_results(step)]
    for outcome, name in results:
        if outcome != PASSED:
            print(f"{outcome}: {name}")
    outcomes = [outcome for outcome, _ in results]
    print(", ".join(f"{outcomes.count(outcome)} {outcome}" for outcome in (PASSED, FAILED, SKIPPED)))
    return int(PASSED not in outcomes or FAILED in outcomes or (options.no_skips and SKIPPED in outcomes))


if __name__ == "__main__":
    sys.exit(main())
