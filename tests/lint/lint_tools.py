"""Runs the external programs of the lint step."""
import os
import subprocess

Command = list[str]
CORES = len(os.sched_getaffinity(0))


class LintError(Exception):
    """The check cannot run."""


def run(command: Command, stderr: int = subprocess.STDOUT) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=stderr, text=True, errors="replace", check=False)
    except FileNotFoundError as error:
        raise LintError(f"{command[0]} is not installed: run packaging/install-deps.sh --full-tests") from error


def passes(command: Command) -> bool:
    done = run(command)
    if done.returncode != 0:
        print(f"{os.path.basename(command[0])} failed:\n{done.stdout}", flush=True)
    return done.returncode == 0
