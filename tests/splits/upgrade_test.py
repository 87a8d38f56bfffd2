#!/usr/bin/env python3
"""A split that a release has begun survives the rolling upgrade and the change of the feature level.

GREY_RELEASED_GREYD names a greyd of release 0.3.0 or later.
"""
import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))
from access_fixture import PATIENCE_S  # noqa: E402
from harness import Settings, main  # noqa: E402
from split_test import SETTINGS, SplitTest  # noqa: E402


class Upgrades(SplitTest):
    def begin(self, engine):
        self.start(shards=1, engine=engine, greyd=os.environ["GREY_RELEASED_GREYD"])
        self.start_slow_split()

    def upgrade(self, nodes):
        for node in nodes:
            self.assertEqual(node.stop(PATIENCE_S), 0)
            node.greyd = Settings.greyd()
            node.start()
            self.cluster.wait_healthy(PATIENCE_S)
            self.fill(10, prefix=f"after-{node.id}-")
        self.assertFalse(self.jobs()[0]["done"])

    def finish(self, shard_count):
        self.cluster.administer("PATCH", SETTINGS, {"snapshot_rate": None})
        self.assertEqual(self.wait_for_job(lambda job: job["done"])["phase"], "done")
        self.cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(len(self.replication()), shard_count)
        self.assert_intact()
        self.ctl("verify")

    def check_with_all_nodes_upgraded(self, engine):
        self.begin(engine)
        self.upgrade(self.cluster.nodes)
        self.ctl("finalize")
        self.finish(2)
        self.ctl("split", "all")
        self.finish(4)

    def test_rocksdb(self):
        self.check_with_all_nodes_upgraded("rocksdb")

    def test_lmdb(self):
        self.check_with_all_nodes_upgraded("lmdb")

    def test_mixed_versions_finish_a_split_and_begin_another(self):
        self.begin("rocksdb")
        self.upgrade(self.cluster.nodes[:2])
        self.finish(2)
        self.ctl("split", "all")
        self.finish(4)


if __name__ == "__main__":
    main()
