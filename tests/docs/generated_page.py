"""The command line shared by the generators of reference pages."""
import argparse
import difflib
import sys
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def main(page: Path, generate: Callable[[Path], str]) -> int:
    """Writes generate(build directory) to the page, or compares them with --check. Returns the exit status."""
    parser = argparse.ArgumentParser(description=f"Generates {page.name} from a build.")
    parser.add_argument("build_dir", type=Path)
    parser.add_argument("--check", action="store_true", help="fail if the page is out of date; write nothing")
    options = parser.parse_args()
    text = generate(options.build_dir.resolve())
    return write_or_check(page, text, options.check, f"{sys.argv[0]} {options.build_dir}")


def write_or_check(page: Path, text: str, check: bool, command: str) -> int:
    """Returns the exit status. `command` is the one that regenerates the page."""
    if not check:
        page.write_text(text, "utf-8")
        return 0
    current = page.read_text("utf-8")
    if current == text:
        return 0
    sys.stdout.writelines(difflib.unified_diff(current.splitlines(True), text.splitlines(True), page.name, "build"))
    print(f"{page.name} is out of date; run {command}")
    return 1
