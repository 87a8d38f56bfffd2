#!/usr/bin/env python3
"""Each linter fails the lint step on a new file, and none looks at a file of the baseline."""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import lint_tools
import pass_cache

HERE = Path(__file__).resolve().parent
CONSOLE = "plugins/api_http/console"
SETTINGS = (".clang-format", ".clang-tidy", ".gitignore", ".prettierrc.json", "tests/lint/console_globals.d.ts",
            "tests/lint/eslint.config.mjs", "tests/lint/tsconfig.json", "sdk/clients/js/tsconfig.json",
            "sdk/clients/go/go.mod")
FAULTS = {
    "layout.cc": ("clang-format", "int   misaligned;\n"),
    "pointer.cc": (lint_tools.CLANG_TIDY, "int* pointer = 0;\n"),
    "lone.h": (lint_tools.CLANG_TIDY, "inline int* lone = 0;\n"),
    "unused_test.py": ("flake8", "import os\n"),
    "untyped.py": ("mypy", "def identity(value):\n    return value\n"),
    "script": ("shellcheck", "#!/bin/sh\nls $1\n"),
    "layout.go": ("gofmt", "package   main\n"),
    "sdk/clients/go/assign.go": ("go vet", "package grey\n\nfunc assign(x int) { x = x }\n"),
    "layout.css": ("prettier", "p{margin:0}\n"),
    "layout.html": ("prettier", "<p   >text</p>\n"),
    "layout.mjs": ("prettier", "export const   one = 1;\n"),
    "loose.ts": ("eslint", "export var one: number = 1;\n"),
    f"{CONSOLE}/untyped.js": ("tsc", "export const identity = (value) => value;\n"),
    "sdk/clients/js/src/untyped.ts": ("tsc", "export const identity = (value) => value;\n"),
    # Scripts may return Any, but the client may not.
    "sdk/clients/python/grey_client/loose.py": ("mypy", "def one() -> int:\n    return eval('1')\n"),
}
BANNED = (
    'document.body.innerHTML = "<p>";',
    'document.body["outerHTML"] = location.hash;',
    'document.body.insertAdjacentHTML("afterend", "<p>");',
    "Object.assign(document.body, { innerHTML: location.hash });",
    'document.body.setAttribute("srcdoc", location.hash);',
    "new DOMParser();",
    'document.write("<p>");',
    "eval(location.hash);",
    "new Function(location.hash);",
    'setTimeout("close()");',
    "eval(location.hash); // eslint-disable-line no-eval",
)


class Repository(unittest.TestCase):
    flags = ()

    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.scratch / "checkout"
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.scratch / "cache")))
        for name in SETTINGS:
            self.write(name, (HERE.parents[1] / name).read_text())
        for name, (_, text) in FAULTS.items():
            self.write(f"old/{name}", text)
        self.configure("pointer.cc")
        (self.root / "build/npm").symlink_to(HERE.parents[1] / "build/npm")
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "Baseline")
        self.git("tag", "baseline")

    def configure(self, *sources):
        self.write("build/lint/compile_commands.json", json.dumps([
            {"directory": str(self.root), "file": str(self.root / source),
             "command": shlex.join(["c++", "-std=c++23", f"-I{self.root}", *self.flags, "-c", source])}
            for source in sources]))

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments],
                       cwd=self.root, check=True, capture_output=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def lint(self, status, *arguments, baseline="baseline"):
        done = subprocess.run([sys.executable, HERE / "lint.py", "--root", self.root, "--baseline", baseline,
                               "--build-dir=build/lint", "--since=HEAD", *arguments],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr


class Lint(Repository):
    def test_each_linter_can_fail_the_step(self):
        for name, (tool, text) in FAULTS.items():
            if tool == "clang-format" and lint_tools.has_other_clang_format():
                continue
            with self.subTest(name):
                self.write(name, text)
                self.assertIn(f"{tool} failed", self.lint(1))
            (self.root / name).unlink()

    def test_only_the_projects_clang_format_checks_the_layout(self):
        self.write("layout.cc", FAULTS["layout.cc"][1])
        formatter = self.scratch / "clang-format"
        formatter.touch(0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.scratch}:{os.environ['PATH']}"))
        for version, status, message in (("14.0.6", 1, "clang-format failed"), ("unknown", 1, "clang-format failed"),
                                         ("19.1.7", 0, "the C++ layout is not checked")):
            formatter.write_text(f"#!/bin/sh\necho Debian clang-format version {version}\nexit 1\n")
            self.assertIn(message, self.lint(status, "--fast"))

    def test_changed_checks_what_differs_from_the_last_pass_and_a_share_of_the_rest(self):
        for name in ("a.cc", "b.cc"):
            self.write(name, FAULTS["pointer.cc"][1])
        self.write("c.cc", '#include "c.h"\n')
        self.write("c.h", "\n")
        self.git("add", ".")
        self.git("commit", "-m", "Findings that an earlier pass did not have")
        self.git("tag", "passed")
        changed = ("--changed", "--last-pass=passed")
        self.lint(0, *changed)
        for share, found, other in (("1/3", "a.cc:1:", "b.cc"), ("2/3", "b.cc:1:", "a.cc")):
            output = self.lint(1, *changed, "--share", share)
            self.assertIn(found, output)
            self.assertNotIn(other, output)
        self.write("c.h", FAULTS["lone.h"][1])
        self.git("commit", "-am", "Change a header")
        self.write("d.cc", FAULTS["pointer.cc"][1])
        self.assertEqual(sorted(set(re.findall(r"(\w+\.\w+):1:", self.lint(1, *changed)))), ["c.h", "d.cc"])
        self.write(".clang-tidy", (self.root / ".clang-tidy").read_text() + "# edited\n")
        self.assertIn("a.cc:1:", self.lint(1, *changed))

    def test_a_mistyped_path_is_an_error(self):
        self.assertIn("no such file or directory: absent", self.lint(2, "absent"))

    def test_the_flags_of_a_unity_build_are_not_used(self):
        self.write("pointer.cc", "int* pointer = nullptr;\n")
        self.configure("build/CMakeFiles/target.dir/Unity/unity_0_cxx.cxx")
        self.assertIn("cannot configure build/lint", self.lint(2))  # this repository has no CMake project

    def test_the_console_may_not_parse_markup_or_evaluate_text(self):
        for index, statement in enumerate(BANNED):
            self.write(f"{CONSOLE}/banned_{index}.js", statement + "\n")
        output = self.lint(1)
        for index, statement in enumerate(BANNED):
            self.assertRegex(output, rf"banned_{index}\.js\n(.+\n)*? +1:\d+ +error ", statement)

    def test_a_console_script_passes_once_it_is_formatted(self):
        self.write(f"{CONSOLE}/chart.js",
                   "new Chart(document.createElement('canvas'),{type:'line',data:{datasets:[]}})")
        self.write("elsewhere.css", FAULTS["layout.css"][1])
        self.lint(0, "--format", self.root / CONSOLE)
        self.lint(0, self.root / CONSOLE)
        self.assertEqual((self.root / "elsewhere.css").read_text(), FAULTS["layout.css"][1])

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


class Batches(Repository):
    SOURCES = ("src/a_test.cc", "src/b_test.cc", "old/layout.cc")

    def setUp(self):
        super().setUp()
        self.configure(*self.SOURCES)
        self.write("src/shared.h", "#pragma once\nnamespace lib {\nstruct Shared {};\n}  // namespace lib\n")
        self.write("old/layout.cc", "int* exempt = 0;\n")
        self.write("old/lone.h", "using Number = int;\ninline int* exempt = 0;\n")
        self.commit('#include "shared.h"\n', '#include "old/lone.h"\nNumber number = 0;\n')

    def commit(self, *texts):
        for name, text in zip(self.SOURCES, texts):
            self.write(name, text)
        self.git("add", ".")
        self.git("commit", "-m", "Change")

    def test_a_finding_has_its_true_line_and_is_never_cached(self):
        self.commit("int one;\n", "int two;\nint* pointer = 0;\n")
        for counts in ("0 cached, 2 batched, 1 single", "2 cached, 0 batched, 1 single"):
            self.assertRegex(self.lint(1), rf"(?s)src/b_test\.cc:2:16.*{counts}")

    def test_a_finding_in_a_header(self):
        self.write("src/b_test.h", "inline int* own = 0;\n")
        self.write("src/unused.h", "inline int* unused = 0;\n")
        self.commit("int one;\n", '#include "b_test.h"\n')
        output = self.lint(1)
        self.assertIn("b_test.h:1:", output)
        self.assertIn("unused.h:1:", output)

    def test_a_main_file_check_sees_batched_sources(self):
        self.commit('#include "shared.h"\nusing lib::Shared;\nenum class Mode { Shared };\n')
        self.assertRegex(self.lint(1), "(?s)rechecking.*misc-unused-using-decls")

    def test_a_use_in_another_file_does_not_hide_an_unused_declaration(self):
        using = '#include "shared.h"\nusing lib::Shared;\n'
        self.commit(using, using + "Shared shared;\n")
        self.assertIn("a_test.cc:2:", self.lint(1))

    def test_local_names_of_tests_do_not_collide(self):
        self.commit(*["namespace {\nint same = 1;\n}  // namespace\n"] * 2)
        self.assertIn("3 batched, 0 single", self.lint(0))

    def test_other_collisions_cost_a_single_run(self):
        self.commit(*["static int same = 1;\n"] * 2)
        self.assertIn("2 batched, 1 single", self.lint(0))

    def test_another_checkout_uses_the_cache(self):
        self.assertIn("3 batched", self.lint(0))
        self.root = shutil.move(self.root, self.scratch / "path with spaces")
        self.configure(*self.SOURCES)
        self.assertIn("3 cached", self.lint(0))

    def test_a_changed_header_invalidates_the_cache(self):
        self.lint(0)
        self.write("old/lone.h", "using Number = int*;\n")
        self.commit()
        self.assertIn("b_test.cc:2:", self.lint(1))

    def test_changed_settings_invalidate_the_cache(self):
        self.lint(0)
        self.flags = ["-DOTHER"]
        self.configure(*self.SOURCES)
        self.assertIn("0 cached", self.lint(0))
        self.write(".clang-tidy", "Checks: -*,cppcoreguidelines-avoid-non-const-global-variables\n")
        self.assertIn("b_test.cc:2:", self.lint(1))

    def test_the_cache_may_be_unwritable(self):
        (self.scratch / "cache").touch()
        self.lint(0)

    def test_the_cache_evicts_the_least_recently_used(self):
        for time, key in enumerate("abc"):
            pass_cache.add(key)
            os.utime(pass_cache.directory() / key, (time, time))
        pass_cache.contains("a")
        pass_cache.trim(2)
        self.assertEqual(list(filter(pass_cache.contains, "abc")), ["a", "c"])

    def test_a_missing_include_is_found_after_its_batch_passed(self):
        self.commit('#include "shared.h"\n', "lib::Shared in_new;\n", "lib::Shared in_old;\n")
        self.lint(0)
        for option in ("--since=HEAD~", "--each"):
            output = self.lint(1, option)
            self.assertIn("b_test.cc:1:", output)
            self.assertIn("layout.cc:1:", output)

    def test_an_old_source_is_compiled_when_its_first_include_changes(self):
        self.commit("", "", '#include "lone.h"\nint* unlinted = 0;\n')
        self.lint(0, "--each")
        self.write("old/lone.h", "std::string missing;\n")
        self.assertIn("lone.h:1:", self.lint(1))


if __name__ == "__main__":
    unittest.main()
