#!/usr/bin/env python3
"""Tests the campaign runner with mocked commands in a temporary repository, and checks the real table."""
import ast
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from campaign import LIMIT_MINUTES, select, with_needs
from table import CAMPAIGNS

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[1]
PATIENCE_S = 60
DRIVER = """
import json, pathlib, sys
import campaign, long, runner, step
tree = pathlib.Path(sys.argv[1])
table, runner.LIMIT_S, step.GRACE_S = json.loads(sys.argv[2])
sys.exit(long.main(sys.argv[3:], [campaign.Campaign(**each) for each in table], tree))
"""
# Is killed between the start of a step's process and the start of its guard, and prints the former's id.
KILLED_BEFORE_THE_GUARD = """
import os, pathlib, signal, subprocess, sys
import step
def start_and_die(*arguments, start=subprocess.Popen, **options):
    process = start(*arguments, **options)
    print(process.pid, flush=True)
    os.kill(os.getpid(), signal.SIGKILL)
subprocess.Popen = start_and_die
tree = pathlib.Path(sys.argv[1])
step.Step(sys.argv[2], tree, tree / "build/output")
"""
# Until build/go exists, this step has a child that ignores SIGTERM.
BLOCK = "[ -e build/go ] || { (trap '' TERM; echo $BASHPID >build/p; mv build/p build/child; exec sleep 300) & wait; }"


def note(word):
    return f"echo {word} >>build/calls"


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.01)


def has_ended(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].startswith("Z")
    except (FileNotFoundError, ProcessLookupError):
        return True


class Sandbox(unittest.TestCase):
    def setUp(self):
        self.tree = Path(tempfile.mkdtemp(prefix="grey campaigns "))
        self.addCleanup(shutil.rmtree, self.tree)
        self.build = self.tree / "build"
        self.build.mkdir()
        (self.tree / ".gitignore").write_text("/build/\n")
        (self.tree / "source").write_text("1")
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "first")
        self.table = []
        self.limit_s = 3600

    def git(self, *arguments):
        environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
        return subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.org", *arguments], cwd=self.tree,
                              env=environment, check=True, capture_output=True, text=True).stdout.strip()

    def calls(self):
        """The words that the steps have noted since the last call."""
        path = self.build / "calls"
        words = path.read_text().split() if path.exists() else []
        path.unlink(missing_ok=True)
        return words


class Runs(Sandbox):
    def add(self, name, *steps, minutes=1, needs=(), **options):
        self.table.append({"name": name, "minutes": minutes, "steps": steps or [note(name)], "needs": needs, **options})

    def start(self, *words):
        settings = json.dumps([self.table, self.limit_s, 0.2])
        process = subprocess.Popen([sys.executable, "-Sc", DRIVER, self.tree, settings, *words], cwd=HERE, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL))
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.terminate)
        return process

    def finish(self, process, status=0):
        output = process.communicate(timeout=PATIENCE_S)[0]
        self.assertEqual(process.returncode, status, output)
        return output

    def run_long(self, *words, status=0):
        return self.finish(self.start(*words), status)

    def rows(self):
        return {row["name"]: row for row in json.loads(self.run_long("--list", "--json"))}

    def blocked_child(self):
        path = self.build / "child"
        wait_until(path.exists)
        pid = int(path.read_text())
        path.unlink()
        return pid

    def test_a_pass_is_not_repeated_without_again(self):
        self.add("a")
        self.run_long("--all")
        self.run_long("a")
        self.assertEqual(self.calls(), ["a"])
        self.run_long("--again", "a")
        self.assertEqual(self.calls(), ["a"])

    def test_a_failure_does_not_end_the_run_and_only_its_step_is_repeated_last(self):
        self.add("a", note("a1") + "; echo why; test -e build/go | cat", note("a2"))
        self.add("b")
        self.assertRegex(self.run_long("--all", status=1), r"(?ms)^why$.*^a .* 1/2  failed .*^b .* 1/1  passed")
        self.assertEqual(self.calls(), ["a1", "a2", "b"])
        (self.build / "go").touch()
        self.add("c")
        self.run_long("--all")
        self.assertEqual(self.calls(), ["c", "a1"])
        self.assertRegex((self.build / "long-results/a.log").read_text(), r"(?s)FAILED.*\nwhy\n.*passed.*passed")

    def test_a_pass_counts_only_for_its_source(self):
        self.add("a")
        changes = [lambda: (self.tree / "source").write_text("2"), lambda: (self.tree / "new").write_text("1"),
                   lambda: (self.tree / "new").write_text("2"), lambda: self.git("commit", "--allow-empty", "-m", "x")]
        self.run_long("a")
        commit = self.git("rev-parse", "HEAD")[:8]
        for number, change in enumerate(changes):
            change()
            row = self.rows()["a"]
            self.assertEqual((row["state"], row["commit"]), ("outdated", commit + ("+" if number else "")))
            self.run_long("a")
        os.utime(self.tree / "source", (1, 1))
        os.utime(self.tree / ".gitignore", (1, 1))
        self.run_long("a")
        self.assertEqual(self.calls(), ["a"] * 5)

    def test_a_pass_does_not_count_if_the_source_changed_meanwhile(self):
        self.add("a", "echo 2 >source")
        self.assertIn("source has changed", self.run_long("a"))
        self.assertEqual(self.rows()["a"]["state"], "outdated")
        (self.tree / "source").write_text("1")
        self.assertEqual(self.rows()["a"]["state"], "outdated")

    def test_a_signal_stops_the_children_and_the_next_run_resumes(self):
        self.add("a", note("a1"), BLOCK, note("a3"))
        self.add("b")
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            process = self.start("--all")
            child = self.blocked_child()
            process.send_signal(number)
            self.assertRegex(self.finish(process, 128 + number), r"(?m)^a .* 1/3  pending")
            wait_until(lambda: has_ended(child))
        self.assertEqual(self.calls(), ["a1"])
        (self.build / "go").touch()
        self.run_long("--all")
        self.assertEqual(self.calls(), ["a3", "b"])

    def test_a_killed_runner_takes_its_step_along_and_keeps_the_output(self):
        self.add("a", f"echo attempt; {BLOCK}")
        process = self.start("a")
        child = self.blocked_child()
        process.kill()
        self.finish(process, -signal.SIGKILL)
        wait_until(lambda: has_ended(child))
        (self.build / "go").touch()
        self.run_long("a")
        self.assertIn("attempt\nattempt\n", (self.build / "long-results/a.log").read_text())

    def test_a_step_does_not_run_before_it_is_guarded(self):
        killed = subprocess.run([sys.executable, "-Sc", KILLED_BEFORE_THE_GUARD, self.tree, note("a")], cwd=HERE,
                                capture_output=True, text=True, check=False)
        self.assertEqual(killed.returncode, -signal.SIGKILL, killed.stderr)
        wait_until(lambda: has_ended(int(killed.stdout)))
        self.assertEqual(self.calls(), [])

    def test_a_malformed_record_counts_as_no_result(self):
        self.add("a", note("a1"))
        self.run_long("a")
        path = self.build / "long-results/a.json"
        for change in ({"passed_steps": None}, {"passed_steps": {}}, {"measured_minutes": "x"}, {"commit": None}):
            path.write_text(json.dumps(json.loads(path.read_text()) | change))
            self.run_long("a")
        self.assertEqual(self.calls(), ["a1"] * 5)

    def test_the_time_limit_kills_the_process_group_and_fails(self):
        self.limit_s = 1
        self.add("a", "trap '' TERM; sleep 300 & echo $! >>build/calls; wait")
        self.assertRegex(self.run_long("a", status=1), r"(?m)^a .* failed .* timed out")
        for child in self.calls():  # none only if the step took a second to start
            wait_until(lambda: has_ended(child))

    def test_what_a_step_leaves_running_is_stopped(self):
        self.add("a", "sleep 300 & echo $! >>build/calls")
        self.run_long("a")
        child, = self.calls()
        wait_until(lambda: has_ended(child))

    def test_a_second_run_waits_and_repeats_nothing(self):
        self.add("a", note("a") + "; until [ -e build/go ]; do sleep 0.02; done")
        first = self.start("a")
        wait_until((self.build / "calls").exists)
        second = self.start("a")
        self.assertIn("Waiting for another", second.stdout.readline())
        self.assertEqual(self.rows()["a"]["state"], "pending")
        (self.build / "go").touch()
        self.finish(first)
        self.finish(second)
        self.assertEqual(self.calls(), ["a"])

    def test_steps_run_concurrently(self):
        self.add("a", "until [ -e build/go ]; do sleep 0.02; done", "touch build/go", jobs=2)
        self.run_long("a")

    def test_a_build_runs_once_in_each_run_that_needs_it(self):
        self.add("build-x")
        for name in "abc":
            self.add(name, needs=["build-x"])
        self.add("d", needs=["a"])
        self.run_long("a", "b")
        self.run_long("a")
        self.assertEqual(self.calls(), ["build-x", "a", "b"])
        self.run_long("--all")
        self.assertEqual(self.calls(), ["build-x", "c", "d"])

    def test_a_failed_build_fails_only_what_needs_it(self):
        self.add("build-x", note("build-x") + "; false")
        self.add("a", needs=["build-x"])
        self.add("b", needs=["a"])
        self.add("c")
        self.run_long("--all", status=1)
        self.assertEqual(self.calls(), ["build-x", "c"])
        self.assertEqual([row["state"] for row in self.rows().values()], ["failed"] * 3 + ["passed"])

    def test_minutes_counts_builds_and_prefers_measured_times(self):
        self.add("build-x", minutes=20)
        self.add("a", minutes=20, needs=["build-x"])
        self.add("b", minutes=40)
        self.add("c", minutes=20)
        self.assertIn("left out 2", self.run_long("--all", "--minutes", "30"))
        self.assertEqual(self.calls(), ["c"])
        self.run_long("b")
        (self.tree / "source").write_text("2")
        self.assertEqual([row["estimated"] for row in self.rows().values()], [True, True, False, False])
        self.run_long("--all", "--minutes", "10")
        self.assertEqual(self.calls(), ["b", "b", "c"])

    def test_names_and_groups_select(self):
        self.add("a-1")
        self.add("a-10", group="asan")
        self.add("ab", group="machines")
        self.run_long("--again", "a-1")
        self.run_long("--again", "a", "a-1")
        self.assertEqual(self.calls(), ["a-1", "a-1", "a-10"])
        self.run_long("--again", "--all", "--no-asan", "--no-machines")
        self.assertEqual(self.calls(), ["a-1"])

    def test_usage_errors_run_nothing(self):
        self.add("a", group="asan")
        for words in ([], ["a", "b"], ["a", "--all"], ["a", "--json"], ["a", "--minutes", "0"], ["a", "--no-asan"]):
            self.run_long(*words, status=2)
        self.assertEqual(self.calls(), [])

    def test_a_truncated_record_counts_as_no_result(self):
        self.add("a")
        self.run_long("a")
        (self.build / "long-results/a.json").write_text('{"state": "pas')
        self.assertEqual(self.rows()["a"]["state"], "pending")


class Scripts(Sandbox):
    def install(self, path, body=None):
        script = self.tree / path
        script.parent.mkdir(parents=True, exist_ok=True)
        script.write_text(f"#!/bin/sh\n{body}\n" if body else (TREE / path).read_text())
        script.chmod(0o755)
        return script

    def status_of(self, *command):
        environment = os.environ | {"PATH": f"{self.tree}/mocks:{os.environ['PATH']}"}
        return subprocess.run(command, env=environment, capture_output=True, check=False).returncode

    def test_a_release_is_built_until_that_succeeds(self):
        script = self.install("tests/campaigns/build_released.sh")
        self.install("mocks/cmake", 'mkdir -p build; [ $1 = --preset ] || { echo built >>../calls; test -e ../go; }')
        commit = self.git("rev-parse", "HEAD")
        self.assertEqual(self.status_of(script, commit), 1)
        (self.build / "go").touch()
        self.assertEqual([self.status_of(script, commit) for _ in range(2)], [0, 0])
        self.assertEqual(self.calls(), ["built"] * 2)

    def test_slices_cover_each_selected_test_once_and_a_skip_fails(self):
        script = self.install("tests/campaigns/ctest_slice.sh")
        self.install("tests/runner/build_targets.py", "echo target")
        self.install("packaging/build.sh", note("$3"))
        (self.build / "x").mkdir()
        tests = {name: f"echo {name} >>../calls" for name in ("a1", "b1", "a2", "b2", "a3")} | {"c": "exit 77"}
        (self.build / "x/CTestTestfile.cmake").write_text("".join(
            f'add_test({name} sh -c "{command}")\n'
            f"set_tests_properties({name} PROPERTIES LABELS {name[0]} SKIP_RETURN_CODE 77)\n"
            for name, command in tests.items()))
        for part, expected in (("1/2", ["a1", "a3", "target"]), ("2/2", ["a2", "target"])):
            self.assertEqual(self.status_of(script, "x", part, "-L", "a"), 0)
            self.assertEqual(sorted(self.calls()), expected)
        self.assertEqual(self.status_of(script, "x", "1/1", "-L", "a|c"), 1)


def steps_of(name):
    return [step for each in select(CAMPAIGNS, [name], []) for step in each.steps]


def assigned_in(path, name):
    for node in ast.parse((TREE / path).read_text()).body:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == name:
            return ast.literal_eval(node.value)


class Table(unittest.TestCase):
    def test_every_campaign_is_well_formed(self):
        self.assertEqual(with_needs(CAMPAIGNS, CAMPAIGNS), CAMPAIGNS)  # unique names, each after what it needs
        for each in CAMPAIGNS:
            self.assertLess(each.minutes, 0.9 * LIMIT_MINUTES, each.name)
            self.assertEqual(select(CAMPAIGNS, [each.name], []), [each])
            self.assertEqual(len(set(each.steps)), len(each.steps), each.name)
            self.assertTrue(each.steps, each.name)

    def test_the_steps_are_valid_bash_and_their_scripts_exist(self):
        text = "\n".join(step for each in CAMPAIGNS for step in each.steps)
        subprocess.run(["bash", "-n"], input=text, text=True, check=True)
        for path in set(re.findall(r"\b(?:tests|packaging|docs)/[\w./-]+", text)):
            self.assertTrue((TREE / path).exists(), path)

    def test_the_released_names_still_select_campaigns(self):
        for name in ("lint aged administration applications etcd corruption rocksdb disks simulation traffic combined "
                     "encryption splits overload soak sanitizers fuzzing reproducible guide release containers "
                     "debian13").split():
            self.assertTrue(steps_of(name), name)

    def test_the_seed_ranges_have_no_gaps(self):
        def seeds(name, flags):
            ranges = re.findall(rf"(?m)--seeds (\d+)\.\.(\d+) --nodes both {flags}$", "\n".join(steps_of(name)))
            return [seed for first, last in ranges for seed in range(int(first), int(last) + 1)]

        self.assertEqual(seeds("simulation", "--target both"), list(range(10000, 20000)))
        self.assertEqual(seeds("simulation", "--target kv --scenario rolling"), list(range(1, 1001)))
        self.assertEqual(seeds("combined", "--target kv --clients combined"), list(range(10000)))
        self.assertEqual(seeds("encryption", "--target both --encryption --require-mark encryption:"),
                         [seed for seed in range(10000) if seed % 1000 < 300])
        self.assertEqual(seeds("encryption", "--target kv --clients combined --encryption"),
                         [seed for seed in range(10000) if seed % 1000 < 200])

    def test_every_fuzz_target_and_rocksdb_version_runs(self):
        for name, path, variable in (("fuzzing", "tests/fuzz/campaign.py", "PARSERS"),
                                     ("rocksdb", "tests/rocksdb_versions/run.py", "VERSIONS")):
            self.assertCountEqual([step.split()[-1] for step in steps_of(name)], assigned_in(path, variable))


if __name__ == "__main__":
    unittest.main()
