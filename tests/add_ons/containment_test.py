#!/usr/bin/env python3
"""A plugin that blocks, crashes or registers a bad metric is limited and named."""
import os
import re
import signal
import time
from pathlib import Path
from unittest import mock

from add_on_fixture import PATIENCE_S, AddOnTest, Settings, main, wait_until
from harness import Client, Unanswered

EX_SOFTWARE = 70


class ContainmentTest(AddOnTest):
    def create_cluster(self, count, timeout, **named):
        return self.create(count, {"extension": ["misbehaving"]}, files=["tests/add_ons/misbehaving.so"],
                           runtime={"loops": 3, "blocked_loop_timeout": timeout}, **named)

    def status_of(self, port, path):
        """Connections are spread over the loops, so some reach the blocked one and get no response."""
        def attempt():
            try:
                with Client(port, 1) as client:
                    return client.request("GET", path).status
            except Unanswered:
                return None

        return wait_until(attempt, PATIENCE_S, f"a response to {path}")


class BlockedLoop(ContainmentTest):
    def block(self, loop):
        cluster = self.create_cluster(3, "0s", shards=9).serve()
        good, _, bad = cluster.nodes
        wait_until(lambda: cluster.shard_leaders(good).count(bad.id) == 3, PATIENCE_S,
                   "balanced leaders", 0.25)
        cluster.commit_fault(bad, "deadlock", loop)
        wait_until(lambda: f"the plugin misbehaving has held event loop {loop}" in bad.log(), PATIENCE_S, "the log")
        wait_until(lambda: re.search(r"  at .*misbehaving\.so", bad.log()), PATIENCE_S, "the plugin in the backtrace")
        for number in range(30):
            cluster.put(f"key/{number}", "value")
        return good, bad

    def wait_for_true_state(self, node):
        wait_until(lambda: node.state() == "degraded", PATIENCE_S, lambda: f"degraded: {self.cluster.findings()}", 0.25)
        self.assertNotIn("quorum.lost", self.cluster.findings())
        self.assertEqual(self.status_of(node.api_port, "/readyz"), 200)

    def test_it_fails_the_health_checks_and_the_others_report_the_true_state(self):
        good, bad = self.block(2)
        for port, path in ((bad.api_port, "/healthz"), (bad.api_port, "/readyz"), (bad.metrics_port, "/healthz"),
                           (bad.metrics_port, "/readyz?scope=node"), (self.cluster.port(bad), "/health")):
            self.assertEqual(self.status_of(port, path), 503, path)
        finding = self.cluster.wait_for_finding("node.loop_blocked", good)
        self.assertEqual(finding["cause"], f"{bad.id}: the plugin misbehaving is blocking event loop 2")
        self.wait_for_true_state(good)
        bad.kill()

    def test_the_others_report_the_true_state_without_the_first_loop(self):
        good, bad = self.block(0)
        self.wait_for_true_state(good)
        bad.kill()


class Timeout(ContainmentTest):
    def test_a_pause_does_not_end_the_process_but_a_deadlock_does(self):
        cluster = self.create_cluster(1, "6s")
        node = cluster.nodes[0]
        node.allowed_exits = {EX_SOFTWARE}
        cluster.serve()
        node.pause()
        time.sleep(7)
        node.resume()
        cluster.put("key", "acknowledged")
        self.assertNotIn("has held", node.log())

        cluster.commit_fault(node, "deadlock", 1)
        self.assertEqual(node.wait_exit(), EX_SOFTWARE)
        self.assertIn("the plugin misbehaving has blocked event loop 1", node.log())
        cluster.plugins = {}  # as the runbook says
        node.write_config()
        node.start()
        self.assertEqual(node.served(None, "GET", "/v1/kv/key").body, b"acknowledged")

    def test_a_stalled_disk_does_not_end_the_process(self):
        cluster = self.create_cluster(1, "8s")
        node, delay = cluster.nodes[0], self.directory / "delay"
        delay.touch()
        with mock.patch.dict(os.environ, GREY_SYNC_DELAY_FILE=str(delay), LD_PRELOAD="libslow_sync.so",
                             LD_LIBRARY_PATH=f"{Settings.build_dir}/tests/cluster"):
            cluster.serve()
        os.truncate(delay, 14_000)
        cluster.commit_fault(node, "sync", 1)
        wait_until(lambda: "the disk does not respond" in node.log(), PATIENCE_S, "the log")
        self.assertEqual(self.status_of(node.api_port, "/readyz?scope=node"), 503)
        self.assertEqual(self.status_of(node.api_port, "/healthz"), 200)
        time.sleep(6)  # beyond the timeout
        Path(self.directory, f"{node.id}.fault.recovered").touch()
        os.truncate(delay, 0)
        wait_until(lambda: "event loop 1 runs again" in node.log(), PATIENCE_S, "the recovery")
        cluster.wait_healthy()


class Others(ContainmentTest):
    def test_blocked_workers_and_a_bad_metric_affect_only_their_plugin(self):
        cluster = self.create_cluster(1, "1m").serve()
        node = cluster.nodes[0]
        cluster.commit_fault(node, "bad-metric")
        self.assertIn('misbehaving has a series of the metric "feed.sent"',
                      cluster.wait_for_finding("plugins.invalid_metric")["cause"])
        self.assertNotIn("feed.sent", node.metrics())
        cluster.commit_fault(node, "block-workers")
        self.assertIn("of plugin misbehaving", cluster.wait_for_finding("plugins.workers_blocked")["cause"])
        self.assertIn('grey_plugin_worker_tasks{plugin="misbehaving"} 100', node.metrics())
        cluster.put("key", "value")
        self.assertIn("key", cluster.contents())
        node.kill()

    def test_a_crash_prints_a_backtrace_and_names_the_plugin(self):
        cluster = self.create_cluster(1, "1m")
        node = cluster.nodes[0]
        node.allowed_exits = {-signal.SIGSEGV}
        for fault in ("call-null", "overflow"):
            with self.subTest(fault):
                cluster.start().wait_healthy()
                cluster.commit_fault(node, fault, 1)
                self.assertEqual(node.wait_exit(), -signal.SIGSEGV)
                self.assertRegex(node.log(), r"(?s)greyd: backtrace.*misbehaving\.so\(\+0x.*"
                                             r"the plugin misbehaving has ended the process: Segmentation fault")
        node.allowed_exits.add(1)
        cluster.start().wait_healthy()
        cluster.commit_fault(node, "exit", 1)
        self.assertEqual(node.wait_exit(), 1)
        self.assertIn("the plugin misbehaving has ended the process: it called exit()", node.log())


if __name__ == "__main__":
    main()
