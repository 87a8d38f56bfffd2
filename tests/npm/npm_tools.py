#!/usr/bin/env python3
"""Installs the npm packages pinned in this directory into build/npm, unless they are already there.

Tests import this module and call install(). Several processes may do so at the same time.

Three packages are not at their latest release:
- chart.js matches Debian's libjs-chart.js.
- typescript is a library for openapi-typescript and ESLint's parser, whose peer ranges exclude newer ones.
  The compiler, .bin/tsc, is the alias @typescript/native.
- @node18/node is @types/node for the oldest Node.js that sdk/clients/js supports.
"""
import fcntl
import hashlib
import shutil
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).resolve().parent
PREFIX = SOURCE.parents[1] / "build" / "npm"
MANIFESTS = ("package.json", "package-lock.json")


class InstallError(Exception):
    """The packages cannot be installed."""


def install(source: Path = SOURCE, prefix: Path = PREFIX) -> Path:
    """Returns the node_modules directory. The programs are in its subdirectory .bin."""
    modules = prefix / "node_modules"
    # Written last and removed by `npm ci`, so an interrupted installation is repeated.
    stamp = modules / ".installed"
    digest = hashlib.sha256(b"".join((source / name).read_bytes() for name in MANIFESTS)).hexdigest()
    prefix.mkdir(parents=True, exist_ok=True)
    with open(prefix / ".lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text() == digest:
            return modules
        if not shutil.which("npm"):
            raise InstallError("npm is not installed: install Node.js 26, or run packaging/toolchain/install.sh")
        stamp.unlink(missing_ok=True)
        for name in MANIFESTS:
            shutil.copyfile(source / name, prefix / name)
        done = subprocess.run(["npm", "ci", "--ignore-scripts", "--include=dev", "--no-audit", "--no-fund"], cwd=prefix,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            raise InstallError(f"npm ci failed in {prefix}:\n{done.stdout}")
        # Two packages provide tsc, and npm does not promise which one it links.
        (modules / ".bin/tsc").unlink()
        (modules / ".bin/tsc").symlink_to("../@typescript/native/bin/tsc")
        stamp.write_text(digest)
    return modules


if __name__ == "__main__":
    try:
        install()
    except InstallError as error:
        sys.exit(f"npm_tools: {error}")
