#!/usr/bin/env python3
"""Tests the container image, the Compose file and the Helm chart; see docs/containers.md.

Needs root, packaging/install-deps.sh --containers, and micromamba unless the Kubernetes tools are on PATH.
"""
import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import image
import runtime

PROGRAMS = ["docker-compose", "etcd", "helm", "kubectl", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]
CONDA_PACKAGES = ["docker-compose", "etcd", "kubernetes-helm", "kubernetes-client", "kubernetes-server"]
SUITES = ["script_test", "startup_test", "probe_test", "template_test", "values_test", "image_test", "compose_test",
          "chart_test", "kubernetes_test", "deployments_test"]


def install_tools() -> None:
    prefix = image.WORK / "tools"
    os.environ["PATH"] = f"{prefix}/bin:{os.environ['PATH']}"
    missing = [program for program in PROGRAMS if not shutil.which(program)]
    if missing and not shutil.which("micromamba"):
        sys.exit(f"run.py: install micromamba, or put these programs on PATH: {' '.join(missing)}")
    if missing:
        subprocess.run(["micromamba", "create", "--quiet", "--yes", "--prefix", prefix, "--override-channels",
                        "--channel", "conda-forge", *CONDA_PACKAGES], check=True)


def find_package(directory: Path | None, deb: bool) -> Path:
    if directory is None:
        directory = image.WORK / "packages"
        shutil.rmtree(directory, ignore_errors=True)
        build = ["packaging/build-packages.sh", "--deb"] if deb else ["packaging/build-release.sh"]
        subprocess.run([*build, "--output", directory], cwd=image.TREE, check=True)
    arch = runtime.sh("dpkg", "--print-architecture").strip()
    archives = [] if deb else list(directory.glob(f"grey-distributed-[0-9]*-linux-{arch}.tar.gz"))
    found = archives or list(directory.glob(f"grey-distributed_*_{arch}.deb"))
    if len(found) != 1:
        sys.exit(f"run.py: {directory} must hold one release archive or .deb for {arch}, but has {len(found)}")
    return found[0].resolve()


def run_tests(names: list[str]) -> int:
    runtime.sh("mount", "-t", "tmpfs", "tmpfs", "/run")  # for ip netns
    runtime.create_bridge()
    result = unittest.TextTestRunner(verbosity=2).run(unittest.defaultTestLoader.loadTestsFromNames(names))
    return int(not result.wasSuccessful())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tests", nargs="*", default=SUITES, help=f"modules, classes or methods of {', '.join(SUITES)}")
    parser.add_argument("--packages", type=Path, metavar="DIR", help="use the release archive or .deb in DIR")
    parser.add_argument("--deb", action="store_true", help="build the image from a .deb instead of the archive")
    parser.add_argument("--stage", choices=["build", "test"], help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.stage == "build":
        image.build(options.packages)
        return 0
    if options.stage == "test":
        return run_tests(options.tests)
    if os.geteuid() != 0:
        sys.exit("run.py: these tests create namespaces and need root")

    os.umask(0o022)
    install_tools()
    itself = [sys.executable, str(Path(__file__).resolve()), "--stage"]
    package = find_package(options.packages, options.deb)
    subprocess.run(["unshare", "--mount", *itself, "build", "--packages", package], check=True)
    # The tests can reach no other network, and their processes and mounts end with these namespaces.
    with tempfile.TemporaryDirectory(prefix="grey-containers-") as scratch:
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        return subprocess.run(["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", *itself, "test",
                               *options.tests], env={**environment, "TMPDIR": scratch}, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
