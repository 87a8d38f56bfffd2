#!/usr/bin/env python3
"""Installs etcd 3.5 and the applications under test into build/etcd-programs. Needs no privileges.

  programs.py NAME...   installs them and prints their directories"""
import fcntl
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests/applications"))

from install import InstallError, execute, install_once, unpack_debian  # noqa: E402

__all__ = ["InstallError"]
ROOT = TREE / "build/etcd-programs"
CLIENTS = TREE / "tests/etcd/clients"
CONDA = {"kubernetes": ["kubernetes-server=1.34", "kubernetes-client=1.34"], "vault": ["vault=2.0"],
         "coredns": ["coredns=1.8"]}
# Debian 12 has only etcd 3.4 and Patroni 3.0.
DEBIAN_13 = {"etcd": ["etcd-server", "etcd-client"], "patroni": ["patroni"]}


def debian_mirror() -> str:
    sources = execute("apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages")
    found = re.search(r"^\S+/debian/$", sources, re.M)
    return found.group() if found else "http://deb.debian.org/debian"


def unpack_debian_13(directory: Path, packages: list[str]) -> None:
    """Uses package lists of its own, so the system's are unchanged."""
    with tempfile.TemporaryDirectory(dir=ROOT) as name:
        work = Path(name)
        (work / "lists/partial").mkdir(parents=True)
        (work / "sources.list").write_text(
            f"deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {debian_mirror()} trixie main\n")
        settings = {"Dir::Etc::SourceList": work / "sources.list", "Dir::Etc::SourceParts": "-",
                    "Dir::State::Lists": work / "lists", "Dir::Cache": work, "Acquire::Languages": "none",
                    "Acquire::Retries": 3}
        apt = ["apt-get", *(f"-o{key}={value}" for key, value in settings.items())]
        execute(*apt, "update", "--error-on=any")
        execute(*apt, "download", *packages, cwd=work)
        for archive in work.glob("*.deb"):
            execute("dpkg-deb", "--extract", archive, directory)


def install_locked(name: str, contents: str, install: Callable[[Path], object]) -> Path:
    """Tests that run in parallel may need the same program."""
    ROOT.mkdir(parents=True, exist_ok=True)
    with open(ROOT / f"{name}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        install_once(ROOT / name, contents, lambda: install(ROOT / name))
    return ROOT / name


def directory_of(name: str) -> Path:
    """The directory with the executables of a key of CONDA or DEBIAN_13."""
    if name in DEBIAN_13:
        packages = DEBIAN_13[name]
        return install_locked(name, " ".join(packages), lambda into: unpack_debian_13(into, packages)) / "usr/bin"
    return install_locked(name, " ".join(CONDA[name]), lambda into: execute(
        "micromamba", "create", "--yes", "--prefix", into, "--override-channels", "--channel", "conda-forge",
        *CONDA[name])) / "bin"


def patroni_runtime() -> tuple[dict[str, str], Path]:
    """Patroni's environment under Debian's Python, and the directory of PostgreSQL's programs."""
    own, directory = directory_of("patroni").parent, ROOT / "patroni-runtime"
    modules = "click dateutil dnspython etcd prettytable psutil psycopg2 urllib3  yaml"
    environment = unpack_debian(directory, "postgresql-15", "postgresql-client-15",
                                *(f"python3-{name}" for name in modules.split()))
    environment["PYTHONPATH"] = f"{own}/lib/python3/dist-packages:{directory}/usr/lib/python3/dist-packages"
    return environment, directory / "usr/lib/postgresql/15/bin"


def go_client(name: str) -> Path:
    """Builds clients/NAME.go against Debian's build of etcd's client library."""
    source, libraries = CLIENTS / f"{name}.go", ROOT / "go-libraries"

    def build(into: Path) -> None:
        unpack_debian(libraries, "golang-etcd-server-dev")
        execute("env", "GO111MODULE=off", "CGO_ENABLED=0", f"GOPATH={libraries}/usr/share/gocode:/usr/share/gocode",
                "go", "build", "-o", into / name, source)

    if not shutil.which("go"):
        raise InstallError("go is not on PATH; install golang-go")
    return install_locked(f"go-{name}", source.read_text(), build) / name


def npm_client() -> dict[str, str]:
    """The environment in which node finds etcd3."""
    def install(into: Path) -> None:
        shutil.copytree(CLIENTS, into)
        execute("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", cwd=into)

    directory = install_locked("npm", (CLIENTS / "package-lock.json").read_text(), install)
    return {"PATH": os.environ["PATH"], "NODE_PATH": str(directory / "node_modules")}


if __name__ == "__main__":
    try:
        for argument in sys.argv[1:]:
            print(directory_of(argument))
    except InstallError as error:
        sys.exit(f"programs.py: {error}")
