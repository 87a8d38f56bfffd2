#!/usr/bin/env python3
"""Runs install.sh on a mock root directory, with a mock micromamba."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().with_name("install.sh")
MOCKS = {
    "id": "echo 0",
    "ldconfig": "",
    "micromamba": """[ -z "$OFFLINE" ] || exit 1
        while [ "$1" != --prefix ]; do shift; done
        mkdir -p "$2"/{x86_64-conda-linux-gnu/sysroot,lib/gcc/x/16}
        touch "$2"/lib/{gcc/x/16/specs,libzstd.so,libstdc++.so.6.0.36,lib{a,t,ub}san.so.2.0.0}""",
}


class InstallTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.scratch / "the root"
        self.home = self.root / "opt/grey-toolchain"
        self.libraries = self.root / "usr/lib/x86_64-linux-gnu"
        self.commands = self.root / "usr/local/bin"
        for directory in (self.libraries, self.commands, self.root / "etc/ld.so.conf.d"):
            directory.mkdir(parents=True)
        for name, body in MOCKS.items():
            (self.scratch / name).write_text(f"#!/bin/bash\n{body}\n")
            (self.scratch / name).chmod(0o755)

    def install(self, status=0, offline=""):
        done = subprocess.run([SCRIPT, self.root], capture_output=True, text=True, check=False,
                              env={"PATH": f"{self.scratch}:{os.defpath}", "OFFLINE": offline})
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def test_only_an_older_libstdcxx_is_overridden(self):
        for version, is_overridden in (("6.0.9", True), ("6.0.40", False)):
            (self.libraries / f"libstdc++.so.{version}").touch()
            self.install()
            self.assertEqual((self.home / "runtime/libstdc++.so.6.0.36").exists(), is_overridden)

    def test_an_existing_command_is_kept(self):
        (self.commands / "node").write_text("mine")
        self.assertIn("Keeping", self.install())
        self.assertEqual((self.commands / "node").read_text(), "mine")
        self.assertEqual(os.readlink(self.commands / "g++"), "/opt/grey-toolchain/bin/g++")

    def test_a_failed_download_keeps_the_earlier_installation(self):
        self.install()
        self.install(status=1, offline="1")
        self.assertTrue((self.home / "bin/g++").exists())
        self.assertEqual(os.listdir(self.root / "opt"), ["grey-toolchain"])

    def test_a_link_out_of_the_root_is_refused(self):
        (self.root / "opt").symlink_to(self.scratch)
        self.assertIn("is a link that leaves", self.install(status=1))
        self.assertFalse((self.scratch / "grey-toolchain").exists())


if __name__ == "__main__":
    unittest.main()
