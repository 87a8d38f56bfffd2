#!/usr/bin/env python3
"""A running node reports that it could not start again, while a rotation can still save its data."""
import json
import time
from pathlib import Path

from encrypted_cluster import EncryptionTest, new_key
from harness import PATIENCE_S, main, wait_until


class KeyChecks(EncryptionTest):
    def wait_for(self, text, *command):
        wait_until(lambda: text in self.cluster.greyctl(*command), PATIENCE_S, f"{text!r} in {command}", 0.5)

    def cluster_status(self, field):
        return " ".join(self.cluster.administer("GET", "/v1/cluster/status")[field])

    def assert_reported_until_rotation(self, cause):
        cluster = self.cluster
        self.wait_for(cause, "encryption", "status")
        self.assertIn("\ngrey_encryption_keys_unavailable 1\n", cluster.nodes[0].metrics())
        self.assertEqual(cluster.findings().get("encryption.keys_unavailable"), "critical")
        wait_until(lambda: cause in self.cluster_status("problems"), PATIENCE_S, "a problem", 0.1)
        self.assertRegex(self.cluster_status("problems"), "do not restart.*greyctl encryption rotate")
        self.assertEqual(cluster.greyctl("doctor", succeeds=False).count("do not restart"), 1)
        cluster.set_keys(new_key())
        cluster.greyctl("encryption", "rotate")
        self.assertEqual(cluster.reported("key_problem"), [None])
        self.assertIn("\ngrey_encryption_keys_unavailable 0\n", cluster.nodes[0].metrics())
        wait_until(lambda: not self.cluster_status("problems"), PATIENCE_S, "no problem", 0.1)

    def test_lost_keys(self):
        cluster = self.start(1)
        node, = cluster.nodes
        cluster.write()
        cluster.set_keys(new_key())
        self.assert_reported_until_rotation("no longer returns")
        cluster.key_file.unlink()
        self.assert_reported_until_rotation("No such file")
        for path in Path(node.data_dir).glob("keyring*"):
            path.unlink()
        self.assert_reported_until_rotation("keyring is missing")
        cluster.restart(node)
        self.assert_intact()

    def test_a_pending_rotation_and_a_restart(self):
        cluster = self.start(3)
        node = cluster.nodes[0]
        old, = set(cluster.reported("master_key"))
        cluster.add_key()
        self.wait_for("rotation is pending", "encryption", "status")
        wait_until(lambda: "rotation is pending" in self.cluster_status("notices"), PATIENCE_S, "a notice", 0.1)
        self.assertEqual(cluster.findings().get("encryption.rotation_pending"), "advice")
        self.assertNotIn("encryption.master_keys_differ", cluster.findings())
        cluster.restart(node)
        new = cluster.reported("master_key")[0]
        self.assertRegex(node.log(), f"(?i)warn.*{old} to {new}")
        self.assertEqual(cluster.findings().get("encryption.master_keys_differ"), "advice")
        dry_run = ("encryption", "rotate", "--dry-run")
        self.assertIn(f"node-2: master key would change from {old} to {new}", cluster.greyctl(*dry_run))
        preview = json.loads(cluster.greyctl(*dry_run, "-o", "json"))
        self.assertEqual([each["master_key"] for each in preview["nodes"]], [new] * 3)

    def test_a_hanging_provider_delays_neither_status_nor_shutdown(self):
        cluster = self.create(1)
        node, = cluster.nodes
        hang = Path(cluster.directory, "hang")
        script = Path(cluster.directory, "fetch.sh")
        script.write_text(f"while [ -e {hang} ]; do sleep 0.2; done; cat {cluster.key_file}")
        cluster.set_provider(node, command={"command": ["/bin/sh", str(script)], "timeout": "2m"})
        cluster.start().wait_healthy()
        hang.touch()
        try:
            self.wait_for("has not responded", "encryption", "status")
            begin = time.monotonic()
            self.assertEqual(node.stop(), 0)
            self.assertLess(time.monotonic() - begin, 20)
        finally:
            hang.unlink()

    def test_doctor_and_cluster_wait_await_a_slow_provider(self):
        cluster = self.create(1)
        node, = cluster.nodes
        fetch = f"cat {cluster.key_file} || ! sleep 2"
        cluster.set_provider(node, command={"command": ["/bin/sh", "-c", fetch]})
        cluster.start().wait_healthy()
        cluster.key_file.unlink()
        self.assertEqual(cluster.findings().get("encryption.keys_unavailable"), "critical")
        self.assertIn("do not restart", cluster.greyctl("cluster", "wait", "--wait", "1ms", succeeds=False))
        cluster.greyctl("cluster", "wait", "--no-key-check")
        cluster.set_keys(cluster.key)
        cluster.greyctl("cluster", "wait")

    def test_config_check_rejects_only_a_malformed_key(self):
        cluster = self.create(1)
        node, = cluster.nodes
        cluster.set_keys(cluster.key[:-1])
        self.assertIn("is invalid", node.greyctl(None, "config", "check", node.config_file, succeeds=False).stderr)
        cluster.set_provider(node, file={"path": "credential"})
        self.assertIn("not verified", node.greyctl(None, "config", "check", node.config_file).stdout)


if __name__ == "__main__":
    main()
