"""Runs the external programs of the lint step."""
import os
import re
import subprocess

Command = list[str]
CORES = len(os.sched_getaffinity(0))
CLANG_TIDY = "clang-tidy-22"
CLANG_SCAN_DEPS = "clang-scan-deps-22"
CLANG_FORMAT_VERSION = 14  # Debian 12's. No layout satisfies both it and version 19.


class LintError(Exception):
    """The check cannot run."""


def run(command: Command, stderr: int = subprocess.STDOUT) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=stderr, text=True, errors="replace", check=False)
    except FileNotFoundError as error:
        raise LintError(f"{command[0]} is not installed: run packaging/install-deps.sh --full-tests") from error


def has_other_clang_format() -> bool:
    """A version that cannot be read counts as the project's, so that the check still runs."""
    found = re.search(r"clang-format version (\d+)", run(["clang-format", "--version"]).stdout)
    return found is not None and int(found[1]) != CLANG_FORMAT_VERSION


def passes(command: Command) -> bool:
    done = run(command)
    if done.returncode != 0:
        print(f"{os.path.basename(command[0])} failed:\n{done.stdout}", flush=True)
    return done.returncode == 0
