"""Asks ctest which tests a filter selects."""
import json
import re
import subprocess
from collections.abc import Iterable
from typing import Any


def list_tests(build_dir: str, *filters: str) -> list[dict[str, Any]]:
    return json.loads(subprocess.check_output(["ctest", "--show-only=json-v1", *filters], cwd=build_dir))["tests"]


def names_of_tests(build_dir: str, *filters: str) -> list[str]:
    return [test["name"] for test in list_tests(build_dir, *filters)]


def pattern_for(names: Iterable[str]) -> str:
    """A regular expression for ctest -R or -E that matches only these tests."""
    return f"^({'|'.join(map(re.escape, names)) or '-'})$"
