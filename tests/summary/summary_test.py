#!/usr/bin/env python3
"""The summary of real ctest runs."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

SUMMARY = pathlib.Path(__file__).with_name("summary.py")


def summarize(*commands, flags=(), lint_status=0):
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        (directory / "CTestTestfile.cmake").write_text("".join(
            f"add_test(t{number} {command})\nset_tests_properties(t{number} PROPERTIES SKIP_RETURN_CODE 77)\n"
            for number, command in enumerate(commands)))
        ctest = subprocess.run(["ctest", "--output-junit", "suite.xml", "--test-output-truncation", "head"],
                               cwd=directory, capture_output=True, check=False)
        (directory / "suite.status").write_text(str(ctest.returncode))
        (directory / "lint.status").write_text(str(lint_status))
        done = subprocess.run([sys.executable, SUMMARY, *flags, name], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout.splitlines()[-1]


class Summary(unittest.TestCase):
    def test_a_failed_test_or_step_fails_the_run(self):
        self.assertEqual(summarize("true"), (0, "2 passed, 0 failed, 0 skipped"))
        self.assertEqual(summarize("true", "false"), (1, "2 passed, 1 failed, 0 skipped"))
        self.assertEqual(summarize("true", lint_status=1), (1, "1 passed, 1 failed, 0 skipped"))

    def test_a_missing_program_fails_the_run(self):
        self.assertEqual(summarize("true", "/no/such/program")[0], 1)

    def test_skips_fail_only_on_request(self):
        for skip in 'sh -c "exit 77"', """sh -c "seq 9999 && echo 'OK (skipped=2)'" """:
            self.assertEqual(summarize(skip), (0, "1 passed, 0 failed, 1 skipped"))
            self.assertEqual(summarize(skip, flags=["--no-skips"])[0], 1)

    def test_stages_are_in_order_and_the_ten_slowest_tests_follow(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "z build.time").write_text("0 125 200 41\n")
        (directory / "suite.time").write_text("125 9 1 1\n")
        (directory / "killed.time").write_text("")
        (directory / "suite.status").write_text("0")
        cases = "".join(f'<testcase name="t{time}" time="{time}" status="run"/>' for time in range(12))
        (directory / "suite.xml").write_text(f"<testsuite>{cases}</testsuite>")
        stages, tests, counts = subprocess.check_output([sys.executable, SUMMARY, directory], text=True).split("\n\n")
        self.assertEqual(stages.split()[4:], "0:00 2:05 4:01 z build 2:05 0:09 0:02 suite".split())
        self.assertEqual([line.split()[:2] for line in tests.splitlines()[1:]],
                         [[f"0:{time:02}", f"t{time}"] for time in range(11, 1, -1)])
        self.assertEqual(counts, "12 passed, 0 failed, 0 skipped\n")


if __name__ == "__main__":
    unittest.main()
