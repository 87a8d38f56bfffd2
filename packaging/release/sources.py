#!/usr/bin/env python3
"""Fetches the Debian source packages that the release build bundles, as pinned in sources.json.

  sources.py fetch DIR    download them, and unpack each with Debian's patches into DIR/NAME
  sources.py outdated     list the packages that Debian has updated; exits 1 if there are any
  sources.py update       pin Debian's current versions

A mirror drops superseded versions. To rebuild an old release, set GREY_DEBIAN_MIRROR to
https://snapshot.debian.org/archive/{archive}/DATE, with a DATE such as 20261231.
"""
import argparse
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from email import message_from_string
from pathlib import Path
from typing import TypedDict

PINS = Path(__file__).with_name("sources.json")
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
UNPATCHED = {"rocksdb"}  # built as its authors released it
TARBALL_LINE = re.compile(r"^ ([0-9a-f]{64}) \d+ ([^\s/]+\.(?:orig|debian)\.tar\.\w+)$", re.M)


class Pin(TypedDict):
    suite: str
    version: str
    directory: str  # in Debian's archive
    sha256: dict[str, str]  # of the upstream tarball and of Debian's


def mirror(archive: str) -> str:
    template = os.environ.get("GREY_DEBIAN_MIRROR", "http://deb.debian.org/{archive}")
    return template.replace("{archive}", archive)


def sha256(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def download(url: str, checksum: str, directory: Path) -> Path:
    path = directory / url.rpartition("/")[2]
    if path.exists() and sha256(path) == checksum:
        return path
    if subprocess.run(["curl", "-fsSL", "--retry", "3", "-o", path, url]).returncode != 0:
        sys.exit(f"cannot download {url}\nIf Debian has replaced this version, run "
                 "`packaging/release/sources.py update`, or see its --help to keep the version.")
    if sha256(path) != checksum:
        path.unlink()
        sys.exit(f"{url} does not match its pinned checksum")
    return path


def apply_patches(tree: Path) -> None:
    series = tree / "debian/patches/series"
    for patch in re.findall(r"^[^#\s]+", series.read_text() if series.exists() else "", re.M):
        command = ["patch", "--silent", "--force", "-p1", "-i", f"debian/patches/{patch}"]
        if subprocess.run(command, cwd=tree).returncode != 0:
            sys.exit(f"cannot apply {series.parent / patch}")


def fetch(name: str, pin: Pin, directory: Path) -> None:
    unpacked, downloads = directory / name, directory / "downloads"
    stamp = directory / f"{name}.version"
    if unpacked.exists() and stamp.exists() and stamp.read_text() == pin["version"]:
        return
    print(f"Fetching {name} {pin['version']}", flush=True)
    downloads.mkdir(parents=True, exist_ok=True)
    stamp.unlink(missing_ok=True)
    shutil.rmtree(unpacked, ignore_errors=True)
    unpacked.mkdir()
    archive = "debian-security" if pin["directory"].startswith("pool/updates/") else "debian"
    for file in sorted(pin["sha256"], key=lambda file: ".debian." in file):
        url = f"{mirror(archive)}/{pin['directory']}/{file}"
        subprocess.run(["tar", "--no-same-owner", f"--strip-components={int('.orig.' in file)}",
                        "-xf", download(url, pin["sha256"][file], downloads), "-C", unpacked],
                       check=True)
    if name not in UNPATCHED:
        apply_patches(unpacked)
    stamp.write_text(pin["version"])


def published(suite: str, names: list[str]) -> Iterator[tuple[str, Pin]]:
    """The versions in a suite and its security updates. apt verifies Debian's signatures."""
    with tempfile.TemporaryDirectory() as state:
        Path(state, "lists/partial").mkdir(parents=True)
        Path(state, "sources.list").write_text("".join(
            f"deb-src [signed-by={KEYRING}] {mirror('debian' + part)} {suite}{part} main\n"
            for part in ("", "-security")))
        options = [f"-oDir::State={state}", f"-oDir::Cache={state}", "-oDir::Etc::SourceParts=-",
                   f"-oDir::Etc::SourceList={state}/sources.list", "-oAPT::Sandbox::User=root"]
        subprocess.run(["apt-get", *options, "-qq", "--error-on=any", "update"], check=True)
        records = subprocess.check_output(
            ["apt-cache", *options, "showsrc", "--only-source", *names], text=True)
    for record in records.strip().split("\n\n"):
        fields = message_from_string(record)
        if "Extra-Source-Only" not in fields:
            yield fields["Package"], Pin(
                suite=suite, version=fields["Version"], directory=fields["Directory"],
                sha256={file: checksum for checksum, file in TARBALL_LINE.findall(record)
                        if ".orig." in file or fields["Package"] not in UNPATCHED})


def latest(pins: dict[str, Pin]) -> dict[str, Pin]:
    result = dict(pins)
    for suite in {pin["suite"] for pin in pins.values()}:
        for name, pin in published(suite, [n for n, p in pins.items() if p["suite"] == suite]):
            compare = ["dpkg", "--compare-versions", pin["version"], "gt", result[name]["version"]]
            if subprocess.run(compare).returncode == 0:
                result[name] = pin
    return result


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("fetch").add_argument("directory", type=Path)
    commands.add_parser("outdated")
    commands.add_parser("update")
    arguments = parser.parse_args()
    pins: dict[str, Pin] = json.loads(PINS.read_text())
    if arguments.command == "fetch":
        for name, pin in pins.items():
            fetch(name, pin, arguments.directory)
        return 0
    current = latest(pins)
    for name, pin in pins.items():
        if current[name] != pin:
            print(f"{name}: {pin['version']} -> {current[name]['version']}")
    if arguments.command == "outdated":
        return int(current != pins)
    PINS.write_text(json.dumps(current, indent=2) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
