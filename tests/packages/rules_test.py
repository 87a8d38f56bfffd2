#!/usr/bin/env python3
"""The packages by the rules of the distributions, and the unit by systemd's."""
import filecmp
import glob
import os
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

import built

sys.path.insert(0, os.path.join(built.TREE, "tests", "docs"))
import links  # noqa: E402


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode, done.stdout


class Rules(unittest.TestCase):
    def test_lintian(self):
        status, output = run("lintian", "--allow-root", "--fail-on", "error,warning",
                             *glob.glob(built.THIS + "/*.deb"))
        self.assertEqual(status, 0, output)

    def test_systemd_is_there_when_the_package_is_set_up(self):
        # Not only one of the small packages that make users and nothing else.
        package, = glob.glob(built.THIS + "/grey-distributed_*.deb")
        self.assertIn("systemd", run("dpkg-deb", "-f", package, "Depends")[1].strip().split(", "))

    def test_rpmlint(self):
        # Not that of the symbols, which rpm makes by itself and rpmlint cannot read.
        packages = [name for name in glob.glob(built.THIS + "/*.rpm") if "debuginfo" not in name]
        status, output = run("rpmlint", "--strict", "-c", built.TREE + "/packaging/rpm/rpmlint.toml",
                             *packages)
        self.assertEqual(status, 0, output)

    def test_maintainer(self):
        def of_deb(folder):
            (package,) = glob.glob(folder + "/grey-distributed_*.deb")
            return run("dpkg-deb", "-f", package, "Maintainer")

        (package,) = glob.glob(built.THIS + "/grey-distributed-[0-9]*.rpm")
        status, packager = run("rpm", "-qp", "--qf", "%{PACKAGER}\n", package)
        self.assertEqual(of_deb(built.THIS), (status, packager))
        self.assertIn("The authors of Grey Distributed <", packager)
        self.assertEqual(of_deb(built.NEXT), (0, built.PUBLISHER + "\n"))

    def test_two_builds_are_equal(self):
        names = glob.glob("grey-distributed*", root_dir=built.AGAIN)
        self.assertEqual(len(names), 10, "three packages in two formats, three of symbols, and the archive")
        equal, different, missing = filecmp.cmpfiles(built.THIS, built.AGAIN, names, shallow=False)
        self.assertEqual((len(equal), different, missing), (10, [], []))

    def test_the_rpm_bundles_no_part_of_glibc_and_requires_nothing_that_it_bundles(self):
        package, = glob.glob(built.THIS + "/grey-distributed-[0-9]*.rpm")
        bundled = re.findall(r"/lib/grey/lib/(.+)", run("rpm", "-qpl", package)[1])
        requires, glibc = run("rpm", "-qp", "--requires", package)[1], run("dpkg", "-L", "libc6")[1]
        self.assertTrue(bundled)
        self.assertEqual([name for name in bundled if name in requires or name in glibc], [])
        self.assertNotIn("GLIBC_ABI", requires)
        minor = max(map(int, re.findall(r"GLIBC_2\.(\d+)", requires)))
        self.assertIn(f"must provide glibc 2.{minor},", Path(built.TREE, "packaging/README.md").read_text("utf-8"))

    def test_the_server_has_the_manual_and_the_runbook_of_every_alert(self):
        with tempfile.TemporaryDirectory() as root:
            run("dpkg-deb", "-x", glob.glob(built.THIS + "/grey-distributed_*.deb")[0], root)
            manual = Path(root, "usr/share/doc/grey-distributed")
            self.assertEqual(list(links.problems(manual)), [])
            sections = list(links.references(manual, Path(root, "usr/share/grey/alerts.yml")))
            self.assertTrue(sections)
            for page, anchor in sections:
                self.assertIn(anchor, links.anchors(page))

    def test_the_archive_has_one_top_directory(self):
        path, = Path(built.THIS).glob("*.tar.gz")
        top = path.name.removesuffix(".tar.gz")
        with tarfile.open(path) as archive:
            self.assertEqual({(each.name.split("/")[0], each.uid) for each in archive}, {(top, 0)})
            self.assertIn(f"{top}/LICENSE", archive.getnames())
        self.assertIn(f"{path.name}: OK", run("env", "-C", built.THIS, "sha256sum", "-c", "SHA256SUMS")[1])

    def test_an_ordinary_build_cannot_become_a_release_package(self):
        arch = run("dpkg", "--print-architecture")[1].strip()
        for named, reason in ((arch, "system's libraries"), ("arm64" if arch == "amd64" else "amd64", "not compiled")):
            with tempfile.TemporaryDirectory() as directory:
                status, output = run(built.TREE + "/packaging/release/pack.sh", built.TREE + "/build/release",
                                     named, directory)
                self.assertEqual((status, os.listdir(directory)), (2, []))
                self.assertIn(reason, output)

    def test_unit(self):
        with tempfile.TemporaryDirectory() as root:
            run("dpkg-deb", "-x", glob.glob(built.THIS + "/grey-distributed_*.deb")[0], root)
            for name in ("greyd", "grey-backup-agent"):
                unit = f"{root}/lib/systemd/system/{name}.service"
                status, output = run("systemd-analyze", "security", "--offline=true", "--threshold=20", unit)
                self.assertEqual(status, 0, output)
                with open(unit, encoding="utf-8") as file:
                    text = file.read()
                with open(unit, "w", encoding="utf-8") as file:
                    file.write(text.replace("=/usr/", f"={root}/usr/"))
                status, output = run("systemd-analyze", "verify", "--man=no", unit)
                self.assertEqual((status, output), (0, ""))


if __name__ == "__main__":
    unittest.main()
