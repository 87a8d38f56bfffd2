#!/usr/bin/env python3
"""greyctl's watches, leases, locks and elections on three nodes. cli/coordination_test.py injects rarer failures."""
import itertools
import json
import os
import signal
import subprocess
from pathlib import Path

from access_fixture import PATIENCE_S, AccessTest
from harness import Settings, main, quick, quote, start_process, wait_until

# Prints the lock's key, its token and its own PID, and keeps running.
HOLD = ["--", "sh", "-c", 'echo "$GREY_LOCK_KEY $GREY_LOCK_TOKEN $$"; exec sleep 600']


class Background:
    """A running greyctl, with both output streams in one file."""

    def __init__(self, path, words, environment):
        self.path = path
        with open(path, "wb") as log:
            self.process = start_process([Settings.greyctl(), *words], log, environment)

    def text(self):
        return self.path.read_text("utf-8")

    def lines(self):
        """The complete lines, without greyctl's messages."""
        return [line for line in self.text().split("\n")[:-1] if not line.startswith("greyctl: ")]

    def wait_for_lines(self, count):
        wait_until(lambda: len(self.lines()) >= count, PATIENCE_S, lambda: f"{count} lines in {self.text()!r}")
        return self.lines()

    def wait(self):
        return self.process.wait(PATIENCE_S)

    def close(self):
        self.process.kill()
        self.wait()


class CoordinationCliTest(AccessTest):
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.start_shared_cluster(shards=4).enable()

    def tearDown(self):
        for node in self.cluster.nodes:
            if not node.running():
                node.start()
        self.cluster.wait_healthy(PATIENCE_S)

    def environment(self, secret=None):
        endpoints = ",".join(f"http://{node.host}:{node.api_port}" for node in self.cluster.nodes)
        return self.cluster.nodes[0].environment(secret or self.cluster.admin) | {"GREY_ENDPOINTS": endpoints}

    def greyctl(self, *words, status=0):
        done = subprocess.run([Settings.greyctl(), *words], env=self.environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def start(self, *words, secret=None):
        path = Path(self.cluster.directory, f"greyctl-{next(self.numbers)}.log")
        background = Background(path, words, self.environment(secret))
        self.addCleanup(background.close)
        return background

    def queue(self, name):
        return self.cluster.administer("GET", "/v1/kv?prefix=" + quote(f"lock/{{{name}}}/"))["items"]

    def wait_for_queue(self, name, length):
        wait_until(lambda: len(self.queue(name)) == length, PATIENCE_S, f"{length} contenders for {name}")

    def fenced_put(self, holder, value, status):
        key, token, _ = holder.lines()[0].split()
        self.greyctl("kv", "txn", "--if", f"{key} revision {token}", "--then", f"put fenced {value}", status=status)

    def test_lease(self):
        lease = self.greyctl("lease", "grant", "--ttl", "10m", "--near", "leased/a")
        self.greyctl("kv", "put", "leased/a", "1", "--lease", lease)
        self.greyctl("kv", "txn", "--lease", lease, "--then", "put leased/b 2", "--then", "put leased/c 3")
        self.assertRegex(self.greyctl("lease", "show", lease), r"TTL: +10m\nRemaining: +\d+m.*\nOwner: +\S*root")
        self.assertEqual(json.loads(self.greyctl("lease", "keep-alive", lease, "--once", "-o", "json"))["lease"], lease)
        self.assertEqual(self.greyctl("kv", "count", "leased/"), "3")
        self.greyctl("lease", "revoke", lease)
        self.assertEqual(self.greyctl("kv", "count", "leased/"), "0")
        for verb in ("show", "keep-alive", "revoke"):
            self.greyctl("lease", verb, lease, status=4)
        self.greyctl("kv", "put", "leased/a", "1", "--lease", lease, status=4)

    @quick
    def test_contenders_exclude_each_other_with_rising_tokens(self):
        log = Path(self.cluster.directory, "critical-sections")
        script = 'echo "$GREY_LOCK_TOKEN" >>"$0"; sleep 0.1; echo "$GREY_LOCK_TOKEN" >>"$0"'
        # With this TTL the test ends in time only if each holder releases the lock.
        contenders = [self.start("lock", "mutex", "--ttl", "10m", "--", "sh", "-c", script, str(log))
                      for _ in range(8)]
        for contender in contenders:
            self.assertEqual(contender.wait(), 0, contender.text())
        tokens = [int(line) for line in log.read_text("utf-8").split()]
        self.assertEqual(tokens, sorted(2 * list(set(tokens))))
        self.assertEqual(len(tokens), 16)
        self.assertEqual(self.queue("mutex"), [])

    def test_a_holder_that_overwrites_its_key_leaves_no_key_behind(self):
        script = '"$0" kv put "$GREY_LOCK_KEY" detached; exec sleep 600'
        self.greyctl("lock", "overwritten", "--", "sh", "-c", script, str(Settings.greyctl()), status=1)
        self.assertEqual(self.queue("overwritten"), [])

    def test_a_waiter_that_gives_up_leaves_the_queue(self):
        self.start("lock", "busy", "--ttl", "10m", *HOLD).wait_for_lines(1)
        self.greyctl("lock", "busy", "--ttl", "10m", "--wait", "0", "--", "true", status=4)
        middle = self.start("lock", "busy", "--ttl", "10m", *HOLD)
        self.wait_for_queue("busy", 2)
        last = self.start("lock", "busy", "--ttl", "10m", *HOLD)
        self.wait_for_queue("busy", 3)
        middle.process.terminate()
        self.assertEqual(middle.wait(), 128 + signal.SIGTERM)
        self.assertEqual(len(self.queue("busy")), 2)
        self.greyctl("lock", "busy", "--wait", "0", "--", "true", status=4)
        self.assertEqual(middle.lines() + last.lines(), [])

    def test_a_paused_holder_is_fenced_and_a_killed_one_is_replaced(self):
        paused = self.start("lock", "fence", "--ttl", "4s", *HOLD)
        pid = paused.wait_for_lines(1)[0].split()[2]
        paused.process.send_signal(signal.SIGSTOP)
        killed = self.start("lock", "fence", "--ttl", "4s", *HOLD)
        killed.wait_for_lines(1)
        killed.process.kill()
        wait_until(lambda: not os.path.exists(f"/proc/{pid}"), PATIENCE_S, "the end of the paused holder's command")
        last = self.start("lock", "fence", "--ttl", "10m", *HOLD)
        last.wait_for_lines(1)
        self.fenced_put(last, "last", 0)
        self.fenced_put(paused, "paused", 4)
        self.fenced_put(killed, "killed", 4)
        self.assertEqual(self.greyctl("kv", "get", "fenced"), "last")
        paused.process.send_signal(signal.SIGCONT)
        self.assertEqual(paused.wait(), 1)
        self.assertIn("lost 'fence'", paused.text())

    @quick
    def test_election(self):
        observer = self.start("elect", "chief", "--observe")
        observer.wait_for_lines(1)
        self.greyctl("elect", "chief", "--show", status=4)
        first = self.start("elect", "chief", "ann", "--ttl", "10m", "-o", "json")
        leader = json.loads(first.wait_for_lines(1)[0])
        second = self.start("elect", "chief", "bob", "--ttl", "10m")
        self.wait_for_queue("chief", 2)
        self.assertEqual(json.loads(self.greyctl("elect", "chief", "--show", "-o", "json")), leader)
        first.process.terminate()
        self.assertEqual(first.wait(), 0)
        second.wait_for_lines(1)
        self.greyctl("lease", "revoke", self.queue("chief")[0]["key"].rpartition("/")[2])
        self.assertEqual(second.wait(), 1)
        self.assertEqual(observer.wait_for_lines(4), ["", "ann", "bob", ""])

    def test_a_watch_and_a_lock_survive_the_crash_of_every_node_in_turn(self):
        holder = self.start("lock", "steady", "--ttl", "10m", *HOLD)
        holder.wait_for_lines(1)
        waiter = self.start("lock", "steady", "--ttl", "10m", *HOLD)
        self.wait_for_queue("steady", 2)
        self.cluster.put("seen/before", "x")
        watcher = self.start("kv", "watch", "--prefix", "seen/", "--initial", "-o", "json")
        watcher.wait_for_lines(2)
        written = ["seen/before"]
        for node in self.cluster.nodes:
            node.kill()
            for number in range(5):
                written.append(f"seen/{node.id}/{number}")
                self.greyctl("kv", "incr", written[-1])  # applied exactly once, unlike a repeated put
            node.start()
            self.cluster.wait_healthy(PATIENCE_S)

        def seen():
            return sorted(event["key"] for line in watcher.lines() for event in json.loads(line).get("events", []))
        wait_until(lambda: set(seen()) == set(written), PATIENCE_S, watcher.text)
        self.assertEqual(seen(), sorted(written))
        self.assertIn("reconnecting", watcher.text())
        self.assertEqual(waiter.lines(), [])
        self.fenced_put(holder, "steady", 0)
        self.cluster.nodes[0].kill()
        holder.process.terminate()
        self.assertEqual(holder.wait(), 128 + signal.SIGTERM)
        waiter.wait_for_lines(1)

    def test_a_watch_resumes_from_a_printed_token_and_ends_with_its_access_token(self):
        secret = self.cluster.create_identity("reader", read=["config/"])
        first = self.start("kv", "watch", "config/a", "-o", "json")
        token = json.loads(first.wait_for_lines(1)[0])["token"]
        first.close()
        revision = self.greyctl("kv", "put", "config/a", "one")
        second = self.start("kv", "watch", "config/a", f"--since={token}", secret=secret)
        self.assertEqual(second.wait_for_lines(1), [f"put\tconfig/a\t{revision}\tone"])
        self.assertEqual(self.start("kv", "watch", "other", secret=secret).wait(), 1)
        self.greyctl("access", "token", "revoke", "reader")
        self.assertEqual(second.wait(), 1)


if __name__ == "__main__":
    main()
