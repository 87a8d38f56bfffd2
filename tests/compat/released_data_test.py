#!/usr/bin/env python3
"""Data directories and a backup that release c485336 wrote open whole. fixtures.py describes their content."""
import pathlib

import fixtures
from backup_test import greyctl as offline_greyctl, restore
from harness import ClusterTest, main
from members_test import greyctl

RELEASE = pathlib.Path(__file__).with_name("c485336")
EXPECTED = fixtures.FLUSHED | fixtures.ONLY_IN_LOG | {fixtures.EXPIRING_KEY: b"soon"}


class ReleasedData(ClusterTest):
    def stopped_node(self, engine):
        return self.make_cluster(1, fixtures.single_node_settings(engine), fixtures.SMALL_LOG).nodes[0]

    def start_and_check(self, node):
        node.cluster.start().wait_healthy(60)
        with node.client() as client:
            keys = [item["key"] for item in client.scan_all(keys_only="true")[0]]
            self.assertEqual({key: client.get(key).body for key in keys}, EXPECTED)
            self.assertIn("Grey-TTL-Ms", client.get(fixtures.EXPIRING_KEY).headers)

    def open_data_directory(self, engine):
        node = self.stopped_node(engine)
        fixtures.unpack(node, RELEASE / f"{engine}.tar.xz")
        checked = offline_greyctl("fsck", "--data-dir", node.data_dir)
        self.assertEqual(checked.returncode, 0, checked)
        self.start_and_check(node)
        format_file = pathlib.Path(node.data_dir, "FORMAT")
        self.assertIn("grey-data 2\n", format_file.read_text())
        status, output = greyctl(node, "cluster", "finalize")
        self.assertEqual(status, 0, output)
        self.assertNotIn("grey-data 2\n", format_file.read_text())
        node.kill()
        self.start_and_check(node)

    def test_rocksdb(self):
        self.open_data_directory("rocksdb")

    def test_lmdb(self):
        self.open_data_directory("lmdb")

    def test_backup(self):
        node = self.stopped_node("rocksdb")
        restored = restore(node, RELEASE / "backup.snap")
        self.assertEqual(restored.returncode, 0, restored)
        self.start_and_check(node)


if __name__ == "__main__":
    main()
