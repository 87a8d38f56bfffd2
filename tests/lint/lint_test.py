#!/usr/bin/env python3
"""Each linter fails the lint step on a new file, and none looks at a file of the baseline."""
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
FAULTS = {
    "layout.cc": ("clang-format", "int   misaligned;\n"),
    "pointer.cc": ("clang-tidy", "int* pointer = 0;\n"),
    "lone.h": ("clang-tidy", "inline int* lone = 0;\n"),
    "unused_test.py": ("flake8", "import os\n"),
    "untyped.py": ("mypy", "def identity(value):\n    return value\n"),
    "script": ("shellcheck", "#!/bin/sh\nls $1\n"),
}


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (".clang-format", ".clang-tidy", ".gitignore"):
            shutil.copy(HERE.parents[1] / name, self.root)
        for name, (_, text) in FAULTS.items():
            self.write(f"old/{name}", text)
        source = self.root / "pointer.cc"
        self.write("build/release/compile_commands.json", json.dumps(
            [{"directory": str(self.root), "file": str(source), "command": f"c++ -std=c++20 -c {source}"}]))
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "Baseline")
        self.git("tag", "baseline")

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments],
                       cwd=self.root, check=True, capture_output=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def lint(self, status, baseline="baseline"):
        done = subprocess.run([sys.executable, HERE / "lint.py", "--root", self.root, "--baseline", baseline],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_each_linter_can_fail_the_step(self):
        for name, (tool, text) in FAULTS.items():
            with self.subTest(name):
                self.write(name, text)
                self.assertIn(f"{tool} failed", self.lint(1))
            (self.root / name).unlink()

    def test_a_new_header_is_checked_with_its_source_and_an_old_one_is_not(self):
        self.write("pointer.h", "inline int* pointer = 0;\n")
        self.write("pointer.cc", '#include "pointer.h"\n\n#include "old/lone.h"\n')
        output = self.lint(1)
        self.assertIn("pointer.h:1:", output)
        self.assertNotIn("lone.h", output)

    def test_moved_files_stay_exempt(self):
        self.git("mv", "old", "moved")
        self.git("commit", "-m", "Move")
        self.git("mv", "moved", "again")
        self.lint(0)
        self.git("commit", "-m", "Move again")
        self.write("again/untyped.py", "import sys\n")
        self.lint(0)

    def test_tests_need_no_annotations(self):
        self.write("untyped_test.py", FAULTS["untyped.py"][1])
        self.assertIn("1 new files", self.lint(0))

    def test_a_missing_baseline_is_an_error(self):
        self.assertIn("full history", self.lint(2, baseline="0" * 40))


if __name__ == "__main__":
    unittest.main()
