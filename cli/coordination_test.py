"""Checks how greyctl's watches, leases and locks handle failures, which a fake node can place exactly.

The program is named by the environment variable GREYCTL. tests/cluster/coordination_cli_test.py uses a real cluster.
"""

import contextlib
import json
import os
import pathlib
import pty
import signal
import subprocess
import tempfile
import threading
import time
import unittest

from greyctl_test import DEADLINE_S, GREYCTL, FakeNode, NodeTest, closed_url, error, query_of, run

LOST = None  # the node takes the request and closes the connection
LEASE = "ab" * 16
LEASE_PATH = f"/v1/leases/{LEASE}"
KEY = "lock/{x}/" + LEASE
KEY_PATH = f"/v1/kv/lock%2F%7Bx%7D%2F{LEASE}"
DENIED = {"error": {"code": "forbidden", "message": "no permission", "retryable": False}}
COMPACTED = error(410, "compacted", "gone")
# Prints its PID and that of a child. Both ignore SIGTERM.
STUBBORN = ["sh", "-c", "trap '' TERM; sleep 100 & echo $$ $!; wait"]


def ok(status=200, **document):
    return status, {}, json.dumps(document).encode()


def put(key, revision, value="v"):
    return {"type": "put", "key": key, "value": value, "revision": str(revision)}


def events(*items, token=None):
    return {"events": items} | ({"token": token} if token else {"initial": True})


def mark(token, behind_ms=0, **more):
    return {"token": token, "behind_ms": behind_ms, **more}


def stream(*lines):
    """A line is a document, raw bytes, or a function that blocks the stream."""
    def pieces():
        for line in lines:
            if callable(line):
                line()
            else:
                yield line if isinstance(line, bytes) else json.dumps(line).encode() + b"\n"
    return 200, {}, pieces()


def marks_every_100_ms(behind_ms, count):
    return [mark("t1", behind_ms), lambda: time.sleep(0.1)] * count


def stalled_listing():
    """What a node that is cut off from the cluster sends, for longer than any test waits."""
    return stream(events(put("a", 1)), *[{"behind_ms": None}, lambda: time.sleep(0.1)] * (20 * DEADLINE_S))


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


def name_of(pid):
    return pathlib.Path(f"/proc/{pid}/comm").read_text("utf-8").strip()


class CoordinationTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.finished = threading.Event()
        self.addCleanup(self.finished.set)

    def hang(self, *_):
        self.finished.wait()

    def script(self, method, path, *responses, node=None):
        """Gives the responses in turn, and then repeats the last one."""
        left = list(responses)

        def respond(request):
            response = left.pop(0) if len(left) > 1 else left[0]
            return response(request) if callable(response) else response
        (node or self.node).answers[method, path] = respond

    def another_node(self):
        node = FakeNode()
        self.addCleanup(node.stop)
        return node

    def requests(self, method, path, node=None):
        return [query_of(each) for each in (node or self.node).requests
                if (each[0], each[1].partition("?")[0]) == (method, path)]

    def start(self, *words):
        return self.spawn([GREYCTL, "--endpoint", self.node.url, *words])

    def spawn(self, command, stdin=subprocess.DEVNULL):
        process = subprocess.Popen(command, stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                   env={"PATH": os.environ["PATH"]})
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def wait_until(self, condition):
        deadline = time.monotonic() + DEADLINE_S
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)


class WatchTest(CoordinationTest):
    def watch(self, *words, others=()):
        """Every script ends with an error that ends the watch."""
        endpoints = ",".join(node.url for node in (self.node, *others))
        result = run("--endpoints", endpoints, "kv", "watch", "--prefix", "p/", *words)
        self.assertEqual(result.returncode, 1, result.stderr)
        return result.stdout.decode(), result.stderr.decode()

    def positions(self, node=None):
        return [query.get("since", query.get("initial", ["now"]))[0]
                for query in self.requests("GET", "/v1/watch", node)]

    def test_resumes_from_the_last_complete_line_after_every_kind_of_break(self):
        stopping = {"error": {"code": "starting", "message": "stopping", "retryable": True}}
        self.script("GET", "/v1/watch",
                    stream(mark("t0"), events(put("a", 1), token="t1"), b'{"events":[],"token":"half'),
                    (502, {}, b"<html>"), error(504, "timeout", "late"), LOST,
                    stream(mark("t2"), stopping),
                    stream(events(put("b\t\x1b", 2, "x\ny"), {"type": "expired", "key": "a", "revision": "3"},
                                  token="t3"), DENIED))
        out, err = self.watch()
        self.assertEqual(out, "put\ta\t1\tv\nput\tb\\t\\x1B\t2\tx\\ny\nexpired\ta\t3\n")
        self.assertEqual(self.positions(), ["now", "t1", "t1", "t1", "t1", "t2"])
        self.assertTrue(err.endswith("greyctl: the watch was ended: no permission (forbidden)\n"), err)

    def test_leaves_a_silent_node(self):
        other = self.another_node()
        self.script("GET", "/v1/watch", stream(mark("t1"), self.hang))
        self.script("GET", "/v1/watch", stream(DENIED), node=other)
        self.watch("--timeout", "1s", others=[other])
        self.assertEqual(self.positions(other), ["t1"])

    def test_leaves_a_node_that_is_behind_once_another_can_serve(self):
        other = self.another_node()
        refusal = error(503, "no_quorum", "no quorum", True)
        self.script("GET", "/v1/watch", stream(*marks_every_100_ms(60_000, 280)), refusal)
        self.script("GET", "/v1/watch", refusal, stream(mark("new")), stream(DENIED), node=other)
        _, err = self.watch("--timeout", "1s", others=[other])
        self.assertEqual(self.positions(other), ["now", "now", "t1"])
        self.assertEqual(err.count("fallen behind"), 1)

    def test_leaves_a_node_whose_listing_has_stalled(self):
        other = self.another_node()
        self.script("GET", "/v1/watch", lambda _: stalled_listing())
        self.script("GET", "/v1/watch", lambda _: stream(
            events(put("a", 1), put("b", 2)), mark("t", synced=True), DENIED), node=other)
        out, _ = self.watch("--initial", "--timeout", "1s", others=[other])
        self.assertEqual(out, "put\ta\t1\tv\nput\tb\t2\tv\n")

    def test_stays_with_a_long_listing_that_makes_progress(self):
        lines = [line for number in range(35) for line in (
            lambda: time.sleep(0.1), json.dumps(events(put(f"k{number}", 1))).encode() + b'\n{"behind_ms":null}\n')]
        self.script("GET", "/v1/watch", lambda _: stream(*lines, DENIED))
        out, err = self.watch("--initial", "--timeout", "1s")
        self.assertEqual(out, "".join(f"put\tk{number}\t1\tv\n" for number in range(35)))
        self.assertEqual(self.positions(), ["true"])
        self.assertEqual(err, "greyctl: the watch was ended: no permission (forbidden)\n")

    def test_compacted_is_a_failure(self):
        for ending in (COMPACTED, stream({"error": {"code": "compacted"}})):
            self.script("GET", "/v1/watch", ending)
            self.assertRegex(self.watch("--since", "old")[1], r"\Agreyctl: .*compacted.*--initial\n\Z")

    def test_a_repeated_listing_reports_the_differences(self):
        self.script("GET", "/v1/watch",
                    stream(events(put("a", 1))),
                    stream(events(put("a", 1), put("b", 2), put("c", 3)), mark("t1", synced=True), mark("t1")),
                    COMPACTED,
                    stream(events(put("a", 1), put("c", 9)), mark("t2", synced=True), DENIED))
        out, err = self.watch("--initial", "-o", "json")
        expected = [events(put("a", 1)), events(put("b", 2), put("c", 3)), mark("t1", synced=True),
                    events(put("c", 9)), events({"type": "delete", "key": "b"}), mark("t2", synced=True)]
        self.assertEqual([json.loads(line) for line in out.splitlines()], json.loads(json.dumps(expected)))
        self.assertEqual(self.positions(), ["true", "true", "t1", "true"])
        self.assertIn("listing the keys again", err)

    def test_runs_a_slow_and_failing_command_for_every_event(self):
        self.script("GET", "/v1/watch", stream(
            events(put("slow", 1, "x" * 300_000), put("$(id) b", 2, "two"), token="t1"),
            events({"type": "delete", "key": "slow", "revision": "3"}, token="t2"), DENIED))
        command = ('[ "$GREY_EVENT_REVISION" = 1 ] && sleep 3.5; '
                   'echo "$GREY_EVENT_TYPE,$GREY_EVENT_KEY,$GREY_EVENT_TOKEN,$(head -c 3)"; exit 3')
        out, err = self.watch("--timeout", "1s", "--", "sh", "-c", command)
        self.assertEqual(out, "put,slow,,xxx\nput,$(id) b,t1,two\ndelete,slow,t2,\n")
        self.assertEqual(err.count("exited with 3"), 3)
        self.assertEqual(self.positions(), ["now"])

    def test_a_missing_command_ends_it(self):
        self.script("GET", "/v1/watch", stream(events(put("a", 1), token="t1"), self.hang))
        self.assertIn("cannot run '/no/such'", self.watch("--", "/no/such")[1])

    def test_a_closed_pipe_ends_it_quietly(self):
        for following in (mark("t1"), events(put("b", 2), token="t2")):
            closed = threading.Event()
            self.script("GET", "/v1/watch", stream(events(put("a", 1), token="t1"), closed.wait, following, self.hang))
            process = self.start("kv", "watch", "a")
            self.assertEqual(process.stdout.readline(), "put\ta\t1\tv\n")
            process.stdout.close()
            closed.set()
            self.assertEqual((process.wait(DEADLINE_S), process.stderr.read()), (0, ""))

    def test_fails_at_the_start_if_no_endpoint_responds(self):
        for words in (["kv", "watch", "a"], ["lock", "x", "--", "true"]):
            self.assertEqual(run("--endpoint", closed_url(), *words).returncode, 3)


class LeaseTest(CoordinationTest):
    def test_a_revoke_whose_response_was_lost_has_succeeded(self):
        self.script("DELETE", LEASE_PATH, LOST, error(404, "not_found", "no such lease"))
        self.run_ok("lease", "revoke", LEASE)
        self.run_failing(4, "lease", "revoke", LEASE)

    def test_keep_alive_continues_until_the_lease_has_ended(self):
        alive = ok(lease=LEASE, ttl="1000ms")
        self.script("POST", LEASE_PATH, alive, LOST, (502, {}, b""), (404, {}, b""))
        self.assertIn("is it a Grey API", self.run_failing(1, "lease", "keep-alive", LEASE))
        self.script("POST", LEASE_PATH, alive, LOST, alive, error(404, "not_found", "no such lease"))
        self.assertIn("has expired", self.run_failing(4, "lease", "keep-alive", LEASE))

    def test_keep_alive_allows_more_time_on_a_slow_network_and_less_afterwards(self):
        alive = ok(lease=LEASE, ttl="1000ms")
        self.script("POST", LEASE_PATH, alive, self.hang, self.hang, self.hang, alive)
        self.start("lease", "keep-alive", LEASE, "--timeout", "20s")

        def timeouts():
            return [int(query["timeout"][0].removesuffix("ms")) for query in self.requests("POST", LEASE_PATH)[1:]]
        self.wait_until(lambda: timeouts() and max(timeouts()) >= 1600)
        self.wait_until(lambda: timeouts()[-1] < max(timeouts()))


class LockTest(CoordinationTest):
    def setUp(self):
        super().setUp()
        self.serve(self.node, "60s")

    def serve(self, node, ttl):
        """A free lock, in which the contender's key has revision 7."""
        node.answers.update({
            ("POST", "/v1/leases"): ok(201, lease=LEASE, ttl=ttl), ("POST", LEASE_PATH): ok(lease=LEASE, ttl=ttl),
            ("DELETE", LEASE_PATH): (204, {}, b""), ("PUT", KEY_PATH): (200, {"ETag": '"7"'}, b""),
            ("DELETE", KEY_PATH): (204, {}, b""), ("GET", "/v1/kv"): ok(items=[put(KEY, 7)]),
            ("GET", "/v1/watch"): lambda request: stream(
                events(put(query_of(request)["key"][0], 7)), mark("t", synced=True), self.hang)})

    def start_holder(self, command):
        """The process, and the PIDs that its command prints."""
        process = self.start("lock", "x", "--", *command)
        pids = process.stdout.readline().split()
        self.assertTrue(pids)
        return process, pids

    def read_pids(self, process):
        """The PIDs in the next line of output. Those processes do not outlive a failed test."""
        pids = [int(word) for word in process.stdout.readline().split()]
        self.assertTrue(pids)

        def kill():
            for pid in filter(is_running, pids):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.addCleanup(kill)
        return pids

    def start_on_terminal(self, *command):
        """The process, which leads a new session, and the master side of its terminal."""
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        words = ["--endpoint", self.node.url, "lock", "x", "--", *command]
        process = self.spawn(["env", "--default-signal=INT", "setsid", "--ctty", GREYCTL, *words], slave)
        os.close(slave)
        return process, master

    def assert_released(self, times=1):
        self.assertEqual(len(self.requests("DELETE", LEASE_PATH)), times)

    def test_passes_on_the_exit_status(self):
        cases = [(["sh", "-c", "exit 42"], 42), (["sh", "-c", "kill -9 $$"], 137), (["/no/such"], 127), (["/"], 126)]
        for command, status in cases:
            self.assertEqual(run("--endpoint", self.node.url, "lock", "x", "--", *command).returncode, status)
        self.assert_released(len(cases))
        self.assertEqual(self.requests("POST", "/v1/leases")[0]["key"], ["lock/{x}/"])

    def test_the_command_gets_the_input_but_no_sockets_or_blocked_signals(self):
        for command, expected in ((["cat"], b"input"), (["grep", "-c", r"^SigBlk:\s0*$", "/proc/self/status"], b"1\n"),
                                  (["find", "/proc/self/fd/", "-lname", "socket:*"], b"")):
            result = run("--endpoint", self.node.url, "lock", "x", "--", *command, stdin=b"input")
            self.assertEqual((result.returncode, result.stdout), (0, expected))

    def test_the_command_can_read_the_terminal_and_ctrl_c_releases_the_lock(self):
        process, master = self.start_on_terminal("sh", "-c", "head -n 1; exec sleep 100")
        os.write(master, b"typed\n")
        self.assertEqual(process.stdout.readline(), "typed\n")
        # Repeated, because a shell can lose a signal that arrives just before its exec.
        self.wait_until(lambda: os.write(master, b"\x03") and process.poll() is not None)
        self.assertEqual(process.returncode, -signal.SIGINT)
        self.assert_released()

    def test_ctrl_c_reaches_a_command_in_another_process_group(self):
        for wrapper in (["timeout", "100"], ["setsid"]):
            process, master = self.start_on_terminal(*wrapper, "sh", "-c", "sh -c 'echo $$; exec sleep 100'; exit")
            job, = self.read_pids(process)
            self.wait_until(lambda: name_of(job) == "sleep")
            os.write(master, b"\x03")
            self.assertEqual(process.wait(DEADLINE_S), -signal.SIGINT)
            self.assertFalse(is_running(job))
        self.assert_released(2)

    def test_ctrl_c_stops_background_processes_even_if_the_command_ends_before_greyctl_reacts(self):
        process, master = self.start_on_terminal(
            "sh", "-c", "trap 'exit 130' INT; sh -c 'echo $$; exec sleep 100' & while :; do sleep 0.1; done")
        job, = self.read_pids(process)
        process.send_signal(signal.SIGSTOP)
        os.waitpid(process.pid, os.WUNTRACED)
        os.write(master, b"\x03")
        self.wait_until(lambda: not is_running(job))
        process.send_signal(signal.SIGCONT)
        self.assertEqual(process.wait(DEADLINE_S), -signal.SIGINT)
        self.assert_released()

    def test_a_killed_guard_does_not_release_the_lock_while_the_command_runs(self):
        process = self.spawn(["sh", "-c", 'sleep 100 & echo $!; exec "$@"', "sh", GREYCTL, "--endpoint", self.node.url,
                              "lock", "x", "--", "sh", "-c", "sleep 100 & echo $PPID $!; wait"])
        unrelated, = self.read_pids(process)
        guard, job = self.read_pids(process)
        running_at_release = []
        self.script("DELETE", LEASE_PATH, lambda _: running_at_release.append(is_running(job)) or (204, {}, b""))
        os.kill(guard, signal.SIGKILL)
        self.assertEqual(process.wait(DEADLINE_S), 137)
        self.assertEqual(set(running_at_release), {False})
        self.assertTrue(is_running(unrelated))

    def test_a_waiter_without_a_watch_gets_its_turn(self):
        for watch in (error(429, "busy", "too many watches", True), self.hang):
            self.script("GET", "/v1/kv", ok(items=[put("first", 1), put(KEY, 7)]), ok(items=[put(KEY, 7)]))
            self.script("GET", "/v1/watch", watch)
            self.assertEqual(self.start("lock", "x", "--timeout", "2s", "--", "true").wait(DEADLINE_S), 0)

    def test_a_holder_without_a_watch_notices_that_its_key_is_gone(self):
        self.script("GET", "/v1/watch", error(429, "busy", "too many watches", True))
        process, _ = self.start_holder(["sh", "-c", "echo $$; exec sleep 100"])
        self.wait_until(lambda: len(self.requests("GET", "/v1/watch")) >= 3)
        self.assertIsNone(process.poll())
        self.script("GET", "/v1/kv", ok(items=[]))
        self.assertEqual(process.wait(DEADLINE_S), 1)
        self.assertIn("lost 'x': its key", process.stderr.read())

    def test_the_release_has_the_normal_timeout(self):
        self.assertEqual(self.start("lock", "x", "--timeout", "20s", "--", "true").wait(DEADLINE_S), 0)
        self.assertEqual(self.requests("DELETE", LEASE_PATH)[0]["timeout"], ["16000ms"])

    def test_survives_unknown_outcomes(self):
        self.script("POST", "/v1/leases", LOST, ok(201, lease=LEASE, ttl="60s"))
        self.script("PUT", KEY_PATH, LOST, error(412, "condition_failed", "exists"))
        self.script("DELETE", LEASE_PATH, LOST, error(404, "not_found", "no such lease"))
        result = run("--endpoint", self.node.url, "lock", "x", "--", "printenv", "GREY_LOCK_KEY", "GREY_LOCK_TOKEN",
                     env={"GREY_LOCK_TOKEN": "of an outer lock"})
        self.assertEqual((result.returncode, result.stdout.decode(), result.stderr), (0, f"{KEY}\n7\n", b""))

    def test_watches_only_its_predecessor_and_queues_again_without_its_own_key(self):
        self.script("GET", "/v1/kv", ok(items=[put("first", 1), put(KEY, 7), put("next", 8), put("previous", 5)]),
                    ok(items=[]), ok(items=[put(KEY, 9)]))
        self.script("GET", "/v1/watch", stream(mark("t", synced=True)), lambda _: stream(mark(""), self.hang))
        result = run("--endpoint", self.node.url, "lock", "x", "--", "printenv", "GREY_LOCK_TOKEN")
        self.assertEqual((result.returncode, result.stdout), (0, b"9\n"))
        self.assertEqual(self.requests("GET", "/v1/watch")[0]["key"], ["previous"])
        self.assert_released(2)

    def test_an_interrupted_wait_releases_even_if_a_request_hangs(self):
        self.script("GET", "/v1/kv", self.hang)
        process = self.start("lock", "x", "--timeout", "10m", "--", "echo", "ran")
        self.wait_until(lambda: self.requests("GET", "/v1/kv"))
        process.terminate()
        self.assertEqual((process.communicate(timeout=DEADLINE_S), process.returncode), (("", ""), 143))
        self.assert_released()

    def test_forwards_signals_and_stops_what_the_command_leaves_behind(self):
        process, pids = self.start_holder(
            ["sh", "-c", "trap 'echo usr1' USR1; trap 'exit 5' TERM; sleep 100 & echo $!; wait; wait"])
        process.send_signal(signal.SIGUSR1)
        self.assertEqual(process.stdout.readline(), "usr1\n")
        process.terminate()
        self.assertEqual(process.wait(DEADLINE_S), 5)
        self.assertFalse(is_running(pids[0]))
        self.assert_released()

    def test_a_command_that_ends_normally_may_leave_a_daemon(self):
        with tempfile.TemporaryDirectory() as directory:
            process, pids = self.start_holder(["sh", "-c", f"(while [ -d {directory} ]; do sleep 0.1; done) & echo $!"])
            self.assertEqual(process.wait(DEADLINE_S), 0)
            self.assertTrue(is_running(pids[0]))

    def test_no_process_outlives_a_killed_greyctl(self):
        process, pids = self.start_holder(["sh", "-c", "setsid sleep 100 & echo $$ $!; wait"])
        process.kill()
        self.wait_until(lambda: not any(map(is_running, pids)))

    def test_kills_the_command_when_keep_alives_fail(self):
        for response, reason in ((self.hang, "no keep-alive succeeded"), (error(404, "not_found", ""), "its lease"),
                                 (error(401, "unauthenticated", "revoked"), "revoked")):
            self.serve(self.node, "6s")
            process, pids = self.start_holder(STUBBORN)
            self.script("POST", LEASE_PATH, response)
            self.assertEqual(process.wait(DEADLINE_S), 1)
            self.assertFalse(any(map(is_running, pids)))
            self.assertIn(f"lost 'x': {reason}", process.stderr.read())

    def test_terminates_the_command_when_its_key_is_deleted(self):
        delete = threading.Event()
        self.script("GET", "/v1/watch", stream(events(put(KEY, 7)), mark("t", synced=True), delete.wait,
                                               events({"type": "delete", "key": KEY, "revision": "8"}, token="u")))
        process, _ = self.start_holder(["sh", "-c", "trap 'echo term; exit' TERM; sleep 100 & echo $!; wait"])
        delete.set()
        out, err = process.communicate(timeout=DEADLINE_S)
        self.assertEqual((process.returncode, out), (1, "term\n"))
        self.assertIn("lost 'x': its key", err)

    def test_keep_alives_move_past_an_endpoint_that_hangs(self):
        other = self.another_node()
        for node in (self.node, other):
            self.serve(node, "9s")
        self.script("POST", LEASE_PATH, self.hang)
        process = self.start("--endpoint", other.url, "elect", "x", "me")
        self.assertEqual(process.stdout.readline(), f"Elected with key {KEY} and token 7\n")
        self.wait_until(lambda: len(self.requests("POST", LEASE_PATH, other)) == 2)
        process.terminate()
        self.assertEqual(process.wait(DEADLINE_S), 0)
        self.assertTrue(self.requests("DELETE", LEASE_PATH, other))


if __name__ == "__main__":
    unittest.main()
