#!/usr/bin/env python3
"""The harness fails a test whose nodes exit unasked or whose requests need too many retries."""
import contextlib
import io
import os
import resource
import shutil
import signal
import subprocess
import sys
import unittest

from harness import PATIENCE_S, ClusterTest, main, retry, start_process, wait_until

ONE_COPY = {"shards: 32": "shards: 1", "replication_factor: 3": "replication_factor: 1",
            "write_quorum: 2": "write_quorum: 1", "read_quorum: 2": "read_quorum: 1"}


def send_unasked(node, number):
    wait_until(node.has_started, PATIENCE_S, node.log)
    os.kill(node.process.pid, number)
    node.process.wait(PATIENCE_S)


class Harness(unittest.TestCase):
    def setUp(self):
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))

    def failures_of(self, body, count=1):
        """Runs body(cluster) as a test, and returns the text of its failures."""
        outer = self

        class Inner(ClusterTest):
            def runTest(self):
                outer.cluster = self.make_cluster(count, ONE_COPY if count == 1 else {"shards: 32": "shards: 1"})
                outer.addCleanup(shutil.rmtree, outer.cluster.directory, ignore_errors=True)
                body(outer.cluster)

        result = unittest.TestResult()
        with contextlib.redirect_stdout(io.StringIO()):
            Inner().run(result)
        return "".join(text for _, text in result.failures + result.errors)

    def test_an_abort_of_one_node_of_three_fails_a_test_that_does_not_notice(self):
        def body(cluster):
            cluster.start().wait_healthy()
            send_unasked(cluster.nodes[2], signal.SIGABRT)
            with cluster.nodes[0].client() as client:
                client.put_retrying("key", "value")

        self.assertIn("node-3 was ended by SIGABRT although the test did not ask", self.failures_of(body, 3))
        self.assertIn("[greyd] started", self.cluster.nodes[2].log())

    def test_requested_exits_pass_and_leave_no_directory(self):
        def body(cluster):
            node, = cluster.start().nodes
            node.kill()
            wait_until(node.start().has_started, PATIENCE_S, node.log)
            node.stop()
            self.assertNotEqual(node.start("--no-such-flag").wait_exit(), 0)
            node.allowed_exits = {-signal.SIGKILL}
            send_unasked(node.start(), signal.SIGKILL)
            node.start()

        self.assertEqual(self.failures_of(body), "")
        self.assertFalse(os.path.exists(self.cluster.directory))

    def test_later_calls_do_not_excuse_an_exit(self):
        for number, call, text in ((signal.SIGKILL, "kill", "was ended by SIGKILL"),
                                   (signal.SIGTERM, "stop", "exited with status 0"),
                                   (signal.SIGSEGV, "wait_exit", "was ended by SIGSEGV"),
                                   (signal.SIGABRT, "start", "was ended by SIGABRT")):
            def body(cluster):
                node, = cluster.start().nodes
                send_unasked(node, number)
                getattr(node, call)()

            with self.subTest(call):
                self.assertIn(f"node-1 {text} although", self.failures_of(body))
                self.assertEqual(self.cluster.nodes[0].log().count("[greyd] started"), 1)

    def test_a_sanitizer_report_of_a_killed_node_fails(self):
        for line in ("a.cc:3:9: runtime error: signed integer overflow", "==7==ERROR: LeakSanitizer: detected",
                     "WARNING: ThreadSanitizer: data race (pid=7)"):
            def body(cluster):
                node, = cluster.start().nodes
                node.kill()
                with open(node.log_file, "a") as log:
                    print(line, file=log)

            with self.subTest(line):
                self.assertRegex(self.failures_of(body), "node-1 logged: .*" + line[:20])

    def test_a_crash_of_another_program_fails(self):
        def body(_):
            start_process([sys.executable, "-c", "import os; os.abort()"], subprocess.DEVNULL).wait(PATIENCE_S)

        self.assertIn("was ended by SIGABRT", self.failures_of(body))

    def test_retries_are_limited(self):
        def repeating(requests):
            def body(_):
                for _ in range(requests):
                    errors = ["503", "503", None]
                    retry(lambda: errors.pop(0), "a request", interval_s=0)
            return body

        limit = ClusterTest.max_retried_requests
        self.assertEqual(self.failures_of(repeating(limit)), "")
        self.assertIn(f"{limit + 1} requests needed {2 * limit + 2} retries", self.failures_of(repeating(limit + 1)))


if __name__ == "__main__":
    main()
