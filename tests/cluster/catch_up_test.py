#!/usr/bin/env python3
"""What it costs a node to catch up, and that it does so when the write quorum needs it."""
from __future__ import annotations

import contextlib
import os
import pathlib
import shutil

from access_fixture import PATIENCE_S, AccessCluster, AccessNode
from harness import ClusterTest, main, shard_tags, wait_until

MIB = 1 << 20
VALUE_BYTES = 256 << 10
SHARDS = 3
OPTIONS = {"kv": {"wiped_after": "1s"}, "raft": {"log_budget": "16MiB", "segment_size": "1MiB"}}


def metric(node: AccessNode, name: str) -> float:
    return sum(float(line.split()[-1]) for line in node.metrics().splitlines() if line.startswith(name))


def log_bytes(node: AccessNode) -> int:
    total = 0
    for path in pathlib.Path(node.data_dir).glob("raft/lane-*/segment-*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def has_highest_level(node: AccessNode) -> bool:
    """/v1/version already reports a level that a new cluster is still activating."""
    active = node.document("/v1/cluster/diagnostics")["feature_level"]
    return bool(active == node.document("/v1/version")["highest_feature_level"])


class CatchUp(ClusterTest):
    def start(self) -> AccessCluster:
        cluster = AccessCluster(3, SHARDS, OPTIONS)
        self.own(cluster)
        cluster.start().wait_healthy(PATIENCE_S)
        # A new cluster raises its level only while every node runs.
        wait_until(lambda: all(map(has_highest_level, cluster.nodes)), PATIENCE_S, "the highest feature level")
        return cluster

    def assert_recovers(self, cluster: AccessCluster) -> None:
        wait_until(cluster.nodes[2].has_started, PATIENCE_S, "the restart")
        for tag in shard_tags(SHARDS):
            cluster.put(f"after/%7B{tag}%7D", "1")
        cluster.wait_healthy(PATIENCE_S)
        cluster.wait_caught_up(PATIENCE_S)

    def test_a_quiet_shard_is_replayed_and_a_busy_one_is_compressed(self) -> None:
        cluster = self.start()
        first, second, third = cluster.nodes
        quiet, busy, _ = shard_tags(SHARDS)
        for number in range(48):
            cluster.put(f"%7B{quiet}%7D/{number}", os.urandom(VALUE_BYTES))
        cluster.wait_caught_up(PATIENCE_S)
        third.kill()
        cluster.put(f"%7B{quiet}%7D/missed", "1")
        for number in range(160):
            cluster.put(f"%7B{busy}%7D/{number % 16}", "x" * VALUE_BYTES)
        wait_until(lambda: max(log_bytes(first), log_bytes(second)) < 24 * MIB, PATIENCE_S, "the logs' truncation")
        third.start()
        self.assert_recovers(cluster)
        self.assertGreaterEqual(metric(third, "grey_raft_snapshots_installed_total"), 1)
        self.assertLess(metric(third, "grey_raft_snapshot_received_bytes_total"), MIB)

    def test_lost_state_is_rebuilt_although_the_write_quorum_needs_it(self) -> None:
        cluster = self.start()
        first, second, third = cluster.nodes
        cluster.administer("PATCH", "/v1/cluster/settings", {"write_quorum": 3})
        for number in range(80):
            cluster.put(f"key-{number % 12}", "x" * VALUE_BYTES)
        for directory in ("rocksdb", ""):
            with self.subTest(lost=directory or "everything"):
                first.greyctl(None, "cluster", "transfer-leader", third.id, "--shard", "0")
                second.pause()
                for tag in shard_tags(SHARDS):
                    third.call(None, "PUT", f"/v1/kv/pending/%7B{tag}%7D?timeout=40ms", "1")
                third.kill()
                second.resume()
                shutil.rmtree(pathlib.Path(third.data_dir, directory))
                third.start()
                self.assert_recovers(cluster)


if __name__ == "__main__":
    main()
