#!/usr/bin/env python3
"""greyctl cluster set: showing settings, hints, and changes that lower the fault tolerance."""
import os
import pty
import subprocess

from access_fixture import PATIENCE_S, AccessTest
from harness import Settings, main

SETTINGS = "/v1/cluster/settings"


class ClusterSet(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(3, 1).nodes[0]

    def on_terminal(self, reply, *arguments):
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, terminal)
        os.write(master, reply)
        return subprocess.run([Settings.greyctl(), "cluster", "set", *arguments], env=self.node.environment(),
                              stdin=terminal, stdout=subprocess.DEVNULL, stderr=terminal, timeout=PATIENCE_S,
                              check=False).returncode

    def test_1_misplaced_settings_get_a_hint(self):
        for setting, hint in (("log.level=debug", "SIGHUP"), ("replication_factor=default", "3 is usual"),
                              ("write_quorum=default", "majority"), ("storage.shards=8", "cluster split"),
                              ("storage.replication_factor=3", "greyctl cluster set replication_factor=")):
            done = self.node.greyctl(None, "cluster", "set", setting, succeeds=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(hint, done.stderr)

    def test_2_a_terminal_is_asked_before_tolerance_falls(self):
        self.assertEqual(self.on_terminal(b"n\n", "replication_factor=1"), 1)
        self.assertEqual(self.node.document(SETTINGS)["replication_factor"], 3)
        for reply, arguments in ((b"y\n", ["write_quorum=3"]), (b"n\n", ["write_quorum=2"]),
                                 (b"n\n", ["write_quorum=3", "--yes"]), (b"n\n", ["write_quorum=2"])):
            self.assertEqual(self.on_terminal(reply, *arguments), 0, arguments)
            self.assertEqual(self.node.document(SETTINGS)["write_quorum"], int(arguments[0][-1]))

    def test_3_a_script_is_warned(self):
        for setting, warning in (("replication_factor=2", "from 1 to 0"), ("replication_factor=1", "single copy")):
            self.assertIn(warning, self.node.greyctl(None, "cluster", "set", setting).stderr)
        self.assertEqual(self.node.greyctl(None, "cluster", "set", "replication_factor=3").stderr, "")
        refused = self.node.greyctl(None, "cluster", "set", "write_quorum=1", succeeds=False)
        self.assertNotIn("warning", refused.stderr)

    def test_4_showing_needs_read_permission_and_no_quorum_and_is_not_audited(self):
        monitor = self.cluster.create_identity("monitor", cluster="read")
        self.cluster.enable()
        self.assertRegex(self.node.greyctl(monitor, "cluster", "set").stdout, "replication_factor: +3")
        self.assertNotIn("monitor", [event["identity"].split(":")[-1] for event in self.cluster.audit("action")])
        self.node.greyctl(monitor, "cluster", "set", "write_quorum=3", succeeds=False)
        for node in self.cluster.nodes[1:]:
            node.kill()
        self.assertEqual(self.node.served(monitor, "GET", SETTINGS).json()["replication_factor"], 3)


if __name__ == "__main__":
    main()
