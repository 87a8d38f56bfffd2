#!/usr/bin/env python3
"""Runs test modules that need no image, control plane or privileges. Exits 77 if a tool is missing."""
import argparse
import importlib.util
import os
import shutil
import sys
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path.append(str(TREE / "tests/applications"))
from install import execute, install_once  # noqa: E402

HELM = "kubernetes-helm=4"


def install_helm() -> None:
    prefix = TREE / "build/containers/helm"
    prefix.parent.mkdir(parents=True, exist_ok=True)
    install_once(prefix, HELM, lambda: execute(
        "micromamba", "create", "--yes", "--prefix", prefix, "--override-channels", "--channel", "conda-forge", HELM))
    os.environ["PATH"] += f":{prefix}/bin"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tests", nargs="+", help="modules, classes or methods")
    parser.add_argument("--helm", action="store_true", help="install Helm unless it is on PATH")
    options = parser.parse_args()
    if options.helm and not shutil.which("helm") and shutil.which("micromamba"):
        install_helm()
    if not importlib.util.find_spec("yaml") or (options.helm and not shutil.which("helm")):
        print("skipped: these tests need PyYAML, and the chart's also need helm or micromamba")
        return 77
    result = unittest.TextTestRunner(verbosity=2).run(unittest.defaultTestLoader.loadTestsFromNames(options.tests))
    return int(not result.wasSuccessful())


if __name__ == "__main__":
    sys.exit(main())
