#!/usr/bin/env python3
"""No file of an encrypted node contains a key or value. The same steps find them all without encryption."""
import fnmatch
import os
import shutil

from encrypted_cluster import EncryptionTest, metric
from harness import PATIENCE_S, main, shard_tags, wait_until
from markers import NAMES, Markers

LOG, TABLES, RULES = "raft/lane-*", "rocksdb/*.sst", "service_kv/access"
RULE_MARKERS = {"role prefix", "token hash"}
DATA_MARKERS = set(NAMES) - RULE_MARKERS


class DataDirectories(EncryptionTest):
    def scan(self, nodes, plaintext):
        """`plaintext` has the markers that each group of files contains without encryption."""
        for node in nodes:
            def missing():
                found = self.markers.find(node)
                return [(files, name) for files, names in plaintext.items() for name in names
                        if not any(name in found[path] for path in fnmatch.filter(found, files))]

            if self.encrypted:
                self.assertEqual(self.markers.find(node, [self.cluster.key]), {}, node.id)
            else:
                wait_until(lambda: not missing(), PATIENCE_S, lambda: f"on {node.id}: {missing()}", 0.5)

    def truncate_logs(self):
        keys = [f"%7B{tag}%7Dfilling" for tag in shard_tags(2)]
        for key in keys * 50:
            self.cluster.put(key, os.urandom(300_000))
        for key in keys:
            self.cluster.put(key, "")
        self.cluster.wait_logs_truncated(16)

    def exercise(self, encrypted):
        self.encrypted, self.markers = encrypted, Markers()
        cluster = self.start(3, encrypted)
        *others, late = cluster.nodes
        self.assertEqual(late.stop(), 0)
        self.markers.write(cluster)
        self.scan(others, {LOG: DATA_MARKERS | RULE_MARKERS, RULES: RULE_MARKERS})

        self.truncate_logs()
        cluster.restart(late)
        wait_until(lambda: metric(late, "grey_raft_snapshots_installed_total") >= 2, PATIENCE_S, "snapshots", 0.1)
        self.scan([late], {TABLES: DATA_MARKERS, RULES: RULE_MARKERS})

        cluster.greyctl("cluster", "split", "--to", "3")
        self.assertGreaterEqual(len(cluster.shard_leaders(others[0])), 3)
        self.markers.check_readable(cluster)
        cluster.greyctl("cluster", "verify")
        cluster.greyctl("snapshot", "create", "--output", "backup")
        self.assertEqual(cluster.status()["state"], "encrypted" if encrypted else "off")
        for node in cluster.nodes:
            self.assertEqual(node.stop(), 0)
        self.scan(cluster.nodes, {TABLES: DATA_MARKERS | RULE_MARKERS})

        for node in cluster.nodes:
            shutil.rmtree(node.data_dir)
            node.greyctl(None, "snapshot", "restore", "--input", "backup", "--config", node.config_file)
        self.scan(cluster.nodes, {TABLES: DATA_MARKERS, "*": RULE_MARKERS})
        cluster.start().wait_healthy()
        self.markers.check_readable(cluster)
        self.scan(cluster.nodes, {TABLES: DATA_MARKERS, RULES: RULE_MARKERS})
        self.assertEqual(cluster.status()["state"], "encrypted" if encrypted else "off")

    def test_with_encryption(self):
        self.exercise(encrypted=True)

    def test_without_encryption(self):
        self.exercise(encrypted=False)


if __name__ == "__main__":
    main()
