#!/usr/bin/env python3
"""tests/run.sh with real CMake, Ninja and ctest, on a miniature project whose tests record that they ran."""
import fcntl
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests/cluster"))
sys.path.insert(0, str(TREE / "tests/sanitizers"))
from groups import GROUPS  # noqa: E402
from harness import wait_until  # noqa: E402
from rotation import SLOTS  # noqa: E402

COPIED = ("CMakePresets.json", "packaging/build.sh", "packaging/with-progress.sh", "tests/run.sh",
          "tests/runner/build_targets.py", "tests/runner/ctest_listing.py", "tests/runner/rotation.py",
          "tests/runner/stages.sh", "tests/summary/summary.py")
MOCKED = ("packaging/install-deps.sh", "tests/npm/npm_tools.py", "tests/lint/lint.py", "tests/long.sh",
          "tests/sanitizers/run.py", "build/release/bin/greysim", "record")
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(miniature NONE)
enable_testing()
set(record ${CMAKE_SOURCE_DIR}/record)
foreach(name product argument variable declared)
  add_custom_command(OUTPUT ${name}.out COMMAND ${record} built ${name} COMMAND touch ${name}.out)
  add_custom_target(${name} ALL DEPENDS ${name}.out)
endforeach()
add_custom_command(OUTPUT mutated.out COMMAND ${record} built mutated COMMAND touch mutated.out)
add_custom_target(mutated DEPENDS mutated.out)
function(test name labels)
  add_test(NAME ${name} COMMAND ${record} ran ${name} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}")
endfunction()
test(core "quick;serial" ${CMAKE_BINARY_DIR})
test(plain unit file=${CMAKE_BINARY_DIR}/argument.out)
test(timed serial)
test(seeds compute)
test(partition faults)
test(deb packages)
test(mutant "compute;extended")
test(variant_a rotating)
test(variant_b "rotating;serial")
test(sim_finds_a "compute;rotating" ${CMAKE_BINARY_DIR}/mutated.out)
set_tests_properties(timed PROPERTIES ENVIRONMENT TOOL=${CMAKE_BINARY_DIR}/variable.out)
set_tests_properties(seeds PROPERTIES REQUIRED_FILES ${CMAKE_BINARY_DIR}/declared.out)
"""


class Runner(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="a checkout ")))
        self.log = self.root / "log"
        for path in COPIED + MOCKED:
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        for path in COPIED:
            shutil.copy(TREE / path, self.root / path)
        for path in MOCKED:
            self.mock(path, f'call="${{0##*/}} $1 $2"; [[ $2 != --share ]] || call+=" $3"\n'
                            f'echo $call >>"{self.log}"; [[ $call != $FAIL* ]]')
        (self.root / "CMakeLists.txt").write_text(PROJECT)

    def mock(self, path, body):
        (self.root / path).write_text(f"#!/bin/bash\n{body}\n")
        (self.root / path).chmod(0o755)

    def run_tests(self, *arguments, fail="nothing", status=0):
        self.log.write_text("")
        done = subprocess.run([self.root / "tests/run.sh", *arguments], env={**os.environ, "FAIL": fail},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + (done.stderr if status else "")

    def calls(self, prefix):
        return sorted(line[len(prefix):].strip() for line in self.log.read_text().splitlines()
                      if line.startswith(prefix))

    def test_the_default_builds_and_runs_only_the_quick_tier(self):
        output = self.run_tests()
        self.assertEqual(self.calls(""), ["install-deps.sh --core-tests", "record built product", "record ran core"])
        self.assertRegex(output, r"\d:\d\d  quick build\n")
        self.assertTrue(output.endswith("\n1 passed, 0 failed, 0 skipped\n"), output)

    def test_each_tier_includes_the_one_before(self):
        full = ["core", "plain", "seeds", "timed"]
        for flags, more in (("--full", []), ("--system --rotation 8 --no-asan --no-machines", ["partition"]),
                            ("--rotation 8", ["partition", "deb"])):
            self.run_tests(*flags.split())
            self.assertEqual(self.calls("record ran"), sorted(full + more))
            self.assertEqual((len(self.calls("lint.py")), len(self.calls("greysim"))), (1, 2))

    def test_long_hands_over_to_the_campaigns(self):
        self.run_tests("--long", "--no-asan")
        self.assertEqual(self.calls(""), ["install-deps.sh --tests", "long.sh --all --no-asan", "npm_tools.py"])
        self.run_tests("--long", fail="long.sh", status=1)

    def test_the_slots_together_run_each_rotating_test_and_sanitizer_group_once(self):
        ran, groups, shares = [], [], []
        for slot in SLOTS:
            output = self.run_tests("--rotation", str(slot))
            self.assertIn(f"to repeat it: tests/run.sh --rotation {slot}\n", output)
            self.assertRegex("".join(self.calls("lint.py")), "^--changed")
            shares += self.calls("lint.py --changed --share")
            self.assertEqual("mutated" in self.calls("record built"), "sim_finds_a" in self.calls("record ran"))
            ran += self.calls("record ran")
            groups += self.calls("run.py --build-only")
        self.assertEqual([ran.count(name) for name in ("variant_a", "variant_b", "sim_finds_a", "mutant", "plain")],
                         [1, 1, 1, 0, len(SLOTS)])
        self.assertEqual(sorted(groups), sorted(GROUPS))
        self.assertEqual(shares, [f"{number + 1}/7" for number in range(7)])

    def test_the_commit_chooses_the_slot(self):
        git = ["git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=test@example.com"]
        subprocess.run([*git, "init", "--quiet"], check=True)
        slots = set()
        while len(slots) < 2:
            subprocess.run([*git, "commit", "--quiet", "--allow-empty", "-m", "Empty"], check=True)
            slot = int(subprocess.check_output([*git, "rev-parse", "HEAD"]), 16) % len(SLOTS) + 1
            self.assertIn(f"Rotation slot {slot} of ", self.run_tests("--system"))
            slots.add(slot)

    def test_a_slot_must_exist(self):
        for slot in ("0", "99", "raft"):
            self.assertRegex(self.run_tests("--rotation", slot, status=2), "no rotation slot|--rotation needs")
            self.assertEqual(self.calls("record"), [])

    def test_a_sanitizer_failure_fails_the_run(self):
        self.assertIn("failed: sanitizer tests\n",
                      self.run_tests("--rotation", "1", fail="run.py --junit", status=1))

    def test_only_builds_what_the_matching_tests_need(self):
        for name, built in (("plain", ["argument"]), ("timed", ["variable"]), ("seeds", ["declared"]), ("mutant", [])):
            self.run_tests("--only", name)
            self.assertEqual((self.calls("record ran"), self.calls("record built")), ([name], built))
        self.assertEqual(self.run_tests("--list", "--only", "^p", "--only", "deb"), "plain\npartition\ndeb\n")

    def test_a_pattern_must_match(self):
        for pattern in ("absent", "(", "", "--full"):
            self.assertRegex(self.run_tests("--only", pattern, status=2), "no test name matches|--only needs")
            self.assertEqual(self.calls("record"), [])

    def test_a_failed_build_ends_the_run(self):
        self.run_tests("--full", fail="record built product", status=1)
        self.assertEqual(self.calls("record ran"), [])

    def test_a_failure_in_any_stage_fails_the_run(self):
        for call, name in (("lint.py", "lint"), ("record ran seeds", "seeds"), ("record ran core", "core")):
            self.assertIn(f"failed: {name}\n", self.run_tests("--full", fail=call, status=1))
            self.assertIn("timed", self.calls("record ran"))

    def test_a_killed_stage_names_the_signal(self):
        self.mock("tests/lint/lint.py", "kill -KILL $$")
        self.assertIn("The stage 'lint' ended with status 137 (signal 9)", self.run_tests("--full", status=1))

    def test_a_second_run_waits_for_the_first(self):
        with open(self.root / "build/test-results.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            run = self.enterContext(subprocess.Popen(["env", "FAIL=nothing", self.root / "tests/run.sh"], text=True,
                                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
            self.assertIn("Waiting for another", run.stdout.readline())
            self.assertFalse(self.log.exists())
        self.assertIn("1 passed, 0 failed", run.stdout.read())

    def assert_signal_ends_the_background_stages(self, number, status):
        # A shell script survives a SIGINT that arrives just as its child exits. This one survives any.
        self.mock("tests/lint/lint.py", "trap '' INT; echo $$ >new; mv new pid; exec sleep 200")
        # A process group, as a shell gives to a job.
        with subprocess.Popen(["env", "--default-signal", "FAIL=nothing", self.root / "tests/run.sh", "--full"],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0) as run:
            wait_until((self.root / "pid").exists, 300, "lint starts")
            program = f"/proc/{int((self.root / 'pid').read_text())}/exe"
            self.assertTrue(os.path.exists(program))
            os.killpg(run.pid, number)
            wait_until(lambda: not os.path.exists(program), 120, "lint ends")
        self.assertEqual(run.returncode, status)

    def test_ctrl_c_ends_the_background_stages(self):
        self.assert_signal_ends_the_background_stages(signal.SIGINT, 130)

    def test_sigterm_ends_the_background_stages(self):
        self.assert_signal_ends_the_background_stages(signal.SIGTERM, -signal.SIGTERM)

    def test_a_hangup_ends_the_background_stages(self):
        self.assert_signal_ends_the_background_stages(signal.SIGHUP, 129)


if __name__ == "__main__":
    unittest.main()
