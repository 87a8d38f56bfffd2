#!/usr/bin/env python3
"""Without the right keys, greyd, fsck and repair name the cause and change nothing."""
import shutil
from pathlib import Path

from encrypted_cluster import EncryptionTest, digests, new_key
from harness import EX_CONFIG, main, run_greyd

RINGS = ("keyring", "keyring.copy")
RETRY, BAD_DATA = 1, 65  # exit statuses of greyd; systemd restarts it after the first
NOT_CHECKED = 65  # the exit status of fsck and repair


class Refusals(EncryptionTest):
    def stopped_node(self):
        """Some of its writes are in tables, and others only in the log."""
        cluster = self.start(1)
        self.node, = cluster.nodes
        cluster.set_role("reader", read=[""])
        cluster.write()
        cluster.restart(self.node)
        cluster.write()
        self.node.kill()
        return self.node

    def assert_refused(self, cause, exit_status):
        node, before = self.node, digests(self.node)
        with self.subTest(cause=cause, command="greyd"):
            status, output = run_greyd("--config", node.config_file)
            self.assertEqual(status, exit_status, output)
            self.assertRegex(output, cause)
            self.assertNotIn(self.cluster.key[:32], output)
        for command in (["fsck"], ["repair"], ["repair", "--accept-loss"]):
            with self.subTest(cause=cause, command=command):
                done = node.greyctl(None, *command, "--config", node.config_file, succeeds=False)
                self.assertEqual(done.returncode, NOT_CHECKED, done.stdout + done.stderr)
                self.assertRegex(done.stdout + done.stderr, cause)
        self.assertEqual(digests(node), before, cause)

    def assert_starts(self):
        self.node.greyctl(None, "fsck")
        self.cluster.restart(self.node)
        self.assert_intact()

    def test_unusable_master_keys(self):
        node, cluster = self.stopped_node(), self.cluster
        cluster.set_keys(new_key())
        self.assert_refused("wrong master key", EX_CONFIG)
        cluster.set_keys(cluster.key[:-1])
        self.assert_refused("master.key is invalid: line 1", RETRY)
        cluster.key_file.unlink()
        self.assert_refused("master.key.*No such file", RETRY)
        cluster.set_provider(node, command={"command": ["/bin/sh", "-c", "exit 7"]})
        self.assert_refused("status 7", RETRY)
        cluster.set_provider(node, command={"command": [shutil.which("sleep"), "60"], "timeout": "100ms"})
        self.assert_refused("timed out", RETRY)
        cluster.set_provider(node)
        self.assert_refused("key_provider is not set", EX_CONFIG)
        cluster.set_keys(cluster.key)
        cluster.use_key_file(node)
        self.assert_starts()

    def test_lost_key_rings(self):
        node = self.stopped_node()
        rings = {path: path.read_bytes() for path in (Path(node.data_dir, name) for name in RINGS)}
        for path in rings:
            path.unlink()
        self.assert_refused("no usable key ring", BAD_DATA)
        for path, data in rings.items():  # either copy is enough
            path.write_bytes(data)
            self.cluster.restart(node)
            self.assert_intact()
            node.kill()
            for recreated in rings:
                recreated.unlink()

    def check_replaced_rings(self, replacements):
        own = self.read_rings()
        self.write_rings(replacements)
        self.assert_refused("data key", BAD_DATA)
        self.write_rings(own)
        self.assert_starts()

    def read_rings(self):
        return {name: Path(self.node.data_dir, name).read_bytes() for name in RINGS}

    def write_rings(self, rings):
        for name, data in rings.items():
            Path(self.node.data_dir, name).write_bytes(data)

    def test_a_foreign_key_ring_under_the_same_master_key(self):
        node, cluster = self.stopped_node(), self.cluster
        own = Path(node.data_dir).rename(Path(cluster.directory, "own"))
        cluster.restart(node)
        node.kill()
        foreign = self.read_rings()
        shutil.rmtree(node.data_dir)
        own.rename(node.data_dir)
        self.check_replaced_rings(foreign)

    def test_a_key_ring_from_before_a_rotation(self):
        node, cluster = self.stopped_node(), self.cluster
        outdated = self.read_rings()
        cluster.restart(node)
        cluster.greyctl("encryption", "rotate")
        cluster.write()
        node.kill()
        self.check_replaced_rings(outdated)

    def test_lmdb(self):
        cluster = self.create(1)
        node, = cluster.nodes
        cluster.replace["engine: rocksdb"] = "engine: lmdb"
        node.write_config()
        for flags in (["--check"], []):
            status, output = run_greyd("--config", node.config_file, *flags)
            self.assertEqual(status, EX_CONFIG, output)
            self.assertRegex(output, "lmdb.*encryption")
        self.assertEqual(digests(node), {})


if __name__ == "__main__":
    main()
