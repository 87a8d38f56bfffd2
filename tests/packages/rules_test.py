#!/usr/bin/env python3
"""The packages by the rules of the distributions, and the unit by systemd's."""
import filecmp
import glob
import subprocess
import tempfile
import unittest

import built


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
        names = glob.glob("*.[dr][ep][bm]", root_dir=built.AGAIN)
        self.assertEqual(len(names), 7, "two packages and their symbols as .deb, and as .rpm, where the "
                         "symbols are one package")
        equal, different, missing = filecmp.cmpfiles(built.THIS, built.AGAIN, names, shallow=False)
        self.assertEqual((len(equal), different, missing), (7, [], []))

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
                    file.write(text.replace("ExecStart=/usr", f"ExecStart={root}/usr"))
                status, output = run("systemd-analyze", "verify", "--man=no", unit)
                self.assertEqual((status, output), (0, ""))


if __name__ == "__main__":
    unittest.main()
