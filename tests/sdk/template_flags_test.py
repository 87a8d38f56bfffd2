#!/usr/bin/env python3
"""The compiler flags of a project from `greyctl plugin new`, with the installed SDK. It compiles no plugin.

    template_flags_test.py BUILD_DIR"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TEMPLATES = Path(__file__).resolve().parents[2] / "sdk/template"
OPTIMIZE = "grey_optimize_by_default()\n"


class TemplateFlags(unittest.TestCase):
    build_dir = None

    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", "--install", f"{cls.build_dir}/sdk", "--component", "dev", "--prefix", cls.work],
                       stdout=subprocess.DEVNULL, check=True)
        cls.template = cls.work / "share/grey/plugin-template/consensus"
        cls.project = shutil.copytree(cls.template, cls.work / "project")

    def flags(self, build_type="", cxx_flags="", edit=lambda text: text):
        """The flags for optimization, symbols and assertions, which must be the same for every source."""
        (self.project / "CMakeLists.txt").write_text(edit((self.template / "CMakeLists.txt").read_text()))
        build = self.work / "build"
        subprocess.run(["cmake", "-GNinja", "-S", self.project, "-B", build, f"-DCMAKE_PREFIX_PATH={self.work}",
                        f"-DCMAKE_BUILD_TYPE={build_type}", f"-DCMAKE_CXX_FLAGS={cxx_flags}"],
                       env={**os.environ, "CMAKE_EXPORT_COMPILE_COMMANDS": "ON"}, stdout=subprocess.DEVNULL, check=True)
        flags, = {" ".join(word for word in entry["command"].split() if word.startswith(("-O", "-g", "-DNDEBUG")))
                  for entry in json.loads((build / "compile_commands.json").read_text())}
        return flags

    def test_the_default_is_optimized_with_assertions_and_symbols(self):
        self.assertEqual(self.flags(), "-O2 -g1")
        self.assertEqual(self.flags(cxx_flags="-Wall"), "-O2 -g1")

    def test_a_build_type_replaces_the_default(self):
        self.assertEqual(self.flags("Debug"), "-g")
        self.assertEqual(self.flags("Release"), "-O3 -DNDEBUG")

    def test_the_users_flags_come_last(self):
        self.assertEqual(self.flags(cxx_flags="-O0 -g3"), "-O2 -g1 -O0 -g3")

    def test_other_projects_keep_their_flags(self):
        self.assertEqual(self.flags(edit=lambda text: text.replace(OPTIMIZE, "")), "")

    def test_every_template_is_optimized_and_packaged(self):
        projects = list(TEMPLATES.glob("*/CMakeLists.txt"))
        self.assertTrue(projects)
        for path in projects:
            with self.subTest(path.parent.name):
                self.assertIn(f"\n{OPTIMIZE}", path.read_text())
                self.assertIn("\ngrey_package_plugin(my_plugin)\n", path.read_text())


if __name__ == "__main__":
    TemplateFlags.build_dir = sys.argv.pop(1)
    unittest.main()
