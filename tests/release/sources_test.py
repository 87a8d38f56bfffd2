#!/usr/bin/env python3
"""The release build's pins, downloads and command line. Compiles nothing, and uses no network."""
import contextlib
import io
import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest import mock

PACKAGING = Path(__file__).resolve().parents[2] / "packaging"
sys.path.insert(0, str(PACKAGING / "release"))
import sources  # noqa: E402

DEBIAN = {
    "debian/patches/series": "# a comment\nfix\n",
    "debian/patches/fix": "--- a/code\n+++ b/code\n@@ -1 +1 @@\n-vulnerable\n+patched\n",
}


class Fetch(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, GREY_DEBIAN_MIRROR=f"file://{self.directory}/{{archive}}"))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.pin = {"version": "1-1", "directory": "pool/updates/demo", "sha256": {}}
        self.publish("demo_1-1.debian.tar.gz", DEBIAN)
        self.upstream = self.publish("demo_1.orig.tar.gz", {"demo-1/code": "vulnerable\n"})
        self.code = self.directory / "out/demo/code"

    def publish(self, name, files):
        path = self.directory / "debian-security" / self.pin["directory"] / name
        path.parent.mkdir(parents=True, exist_ok=True)
        with tarfile.open(path, "w:gz") as archive:
            for file, text in files.items():
                entry = tarfile.TarInfo(file)
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text.encode()))
        self.pin["sha256"][name] = sources.sha256(path)
        return path

    def fetch(self):
        sources.fetch("demo", self.pin, self.directory / "out")

    def test_applies_debians_patches(self):
        self.fetch()
        self.assertEqual(self.code.read_text(), "patched\n")

    def test_a_patch_that_does_not_apply_fails(self):
        self.publish("demo_1.orig.tar.gz", {"demo-1/code": "rewritten\n"})
        self.assertRaisesRegex(SystemExit, "patches", self.fetch)

    def test_refuses_a_changed_file_and_recovers(self):
        original = self.upstream.read_bytes()
        self.upstream.write_bytes(original + b"\0")
        self.assertRaisesRegex(SystemExit, "pinned checksum", self.fetch)
        self.assertFalse(self.code.exists())
        self.upstream.write_bytes(original)
        self.fetch()
        self.assertTrue(self.code.exists())

    def test_a_superseded_version_names_the_remedy(self):
        self.upstream.unlink()
        self.assertRaisesRegex(SystemExit, "sources.py update", self.fetch)

    def test_a_new_version_replaces_the_tree(self):
        self.fetch()
        self.code.write_text("stale")
        self.pin["version"] = "1-2"
        self.fetch()
        self.assertEqual(self.code.read_text(), "patched\n")


class Pins(unittest.TestCase):
    def test_each_library_is_pinned_and_built(self):
        script = (PACKAGING / "release/build-libraries.sh").read_text()
        self.assertCountEqual(re.findall(r"^build_(\S+)\(\)", script, re.M), json.loads(sources.PINS.read_text()))

    def test_updates_follow_debians_version_order(self):
        offers = [("a", {"suite": "s", "version": version}) for version in ("3.5.10-1", "3.5.10-1~deb13u1", "3.5.7-1")]
        with mock.patch.object(sources, "published", return_value=offers):
            self.assertEqual(sources.latest({"a": {"suite": "s", "version": "3.5.9-1"}})["a"]["version"], "3.5.10-1")


class CommandLine(unittest.TestCase):
    def test_bad_arguments_are_refused(self):
        for arguments, message in ((["--arch", "sparc"], "amd64 or arm64"), (["--output"], "needs a value"),
                                   (["--fast"], "unknown argument")):
            done = subprocess.run([PACKAGING / "build-release.sh", *arguments], capture_output=True, text=True)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    unittest.main()
