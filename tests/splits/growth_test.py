#!/usr/bin/env python3
"""A cluster of 3 nodes and 4 shards is upgraded, and grows under load by new members and splits.

GREY_RELEASED_GREYD names a greyd of release bde5898d that writes the data; by default this build does.
The other arguments are those of tests/cluster/harness.py.
"""
import argparse
import os
import sys
import time
from unittest import mock

from split_cluster import BULK_KEY_BYTES, MIB, STEP_LIMIT_S, SplitCluster
import harness
from growth_load import GrowthLoad, OldState
from harness import ClusterTest, Settings, alone, main, on_each, report, wait_until
from split_killer import STEPS, SplitKiller

FIRST_SHARDS = 4
SAMPLE = {"keys": 4000, "value_size": 1024, "nodes": 4, "shards": 16, "kills_per_step": 1}
LONG = {"keys": 10_000_000, "value_size": 32, "nodes": 7, "shards": 64, "kills_per_step": 3}
CLIENT_TIMEOUTS = ("bank_fixture.REQUEST_TIMEOUT_S", "coordination_clients.REQUEST_TIMEOUT_S",
                   "watch_follower.SILENCE_S")


class Growth(ClusterTest):
    options = None

    def setUp(self):
        self.began = time.monotonic()
        print()
        # No node is paused here, so only the server should give up on a request.
        for name in CLIENT_TIMEOUTS:
            patch = mock.patch(name, 30)
            patch.start()
            self.addCleanup(patch.stop)
        self.cluster = self.new_cluster(FIRST_SHARDS)

    def log(self, text):
        report(f"{time.monotonic() - self.began:6.1f} s  {text}")

    def new_cluster(self, shards):
        cluster = SplitCluster(shards, self.options.engine, loops=2)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        return cluster

    def fill(self):
        cluster = self.cluster
        cluster.greyd = os.environ.get("GREY_RELEASED_GREYD", Settings.greyd())
        cluster.start().wait_healthy()
        cluster.load(self.options.keys, self.options.value_size)
        self.log(f"{cluster.greyd} has written {self.options.keys:,} keys with {self.options.engine}")
        self.fingerprint = cluster.fingerprint()
        self.assertEqual(self.fingerprint.keys, self.options.keys)

    def upgrade(self, load):
        cluster = self.cluster
        cluster.greyd = Settings.greyd()
        for node in cluster.nodes:
            self.assertEqual(node.stop(), 0)
            node.start()
            cluster.wait_healthy()
        cluster.greyctl("cluster", "finalize")
        self.log("upgraded and finalized")
        load.check_progress(cluster.nodes[0])

    def grow(self, load, split_all):
        """New members join before each doubling, so that splits and moves overlap."""
        cluster, shards = self.cluster, FIRST_SHARDS
        while shards < self.options.shards:
            doublings = (self.options.shards // shards).bit_length() - 1
            for _ in range(-((len(cluster.nodes) - self.options.nodes) // doublings)):
                node = cluster.new_node().start()
                cluster.greyctl("cluster", "add-member", f"{node.host}:{node.raft_port}")
                cluster.wait_healthy(nodes=[node])
                load.use_node(node)
                self.log(f"{node.id} has joined")
            split_all(shards)
            shards *= 2
            cluster.wait_healthy()
            self.assertEqual(cluster.shard_count(), shards)
            self.log(f"{shards} shards")
            load.check_progress(cluster.nodes[-1])
        shares = cluster.wait_balanced()
        self.assertEqual((len(shares), sum(shares)), (self.options.nodes, 3 * shards))
        self.log(f"balanced; replicas per node: {shares}")

    def check_disk_space(self, before):
        """The parents of the last doubling alone would double the size."""
        def used():
            return self.cluster.gauge("grey_storage_used_bytes")

        limit = 1.5 * before + MIB * len(self.cluster.nodes)
        wait_until(lambda: used() <= limit, 300, lambda: f"the engines use {limit:,.0f} bytes, not {used():,.0f}", 0.5)
        self.log(f"the engines use {used() / MIB:,.1f} MiB ({before / MIB:,.1f} MiB before the splits), "
                 f"the logs {self.cluster.gauge('grey_raft_log_used_bytes') / MIB:,.0f} MiB")

    def check_backup_and_files(self):
        cluster = self.cluster
        values, backup = cluster.other_values(), os.path.join(cluster.directory, "backup.snap")
        cluster.greyctl("snapshot", "create", "--output", backup, "--timeout", "60s")
        self.log(f"the backup has {os.path.getsize(backup) / MIB:,.1f} MiB")
        self.assertEqual(on_each(cluster.nodes, lambda node: node.stop()), [0] * len(cluster.nodes))
        on_each(cluster.nodes, lambda node: cluster.greyctl("fsck", "--config", node.config_file, node=node))
        self.log("fsck passes on every node")
        restored = self.new_cluster(FIRST_SHARDS)
        on_each(restored.nodes, lambda node: restored.greyctl(
            "snapshot", "restore", "--input", backup, "--config", node.config_file, node=node))
        restored.start().wait_healthy(STEP_LIMIT_S)
        self.assertEqual(restored.fingerprint(), self.fingerprint)
        self.assertEqual(restored.other_values(), values)
        self.log("the restored cluster has the same contents")

    def exercise(self, split_all, may_fail):
        cluster = self.cluster
        self.fill()
        old_state = OldState(cluster)
        with GrowthLoad(cluster) as load:
            load.check_progress(cluster.nodes[0])
            self.upgrade(load)
            disk_before = cluster.gauge("grey_storage_used_bytes")
            if not may_fail:
                load.forbid_failures()
            self.grow(load, split_all)
            load.finish()
            self.log(f"checked {load.summary()}")
        old_state.check()
        self.assertEqual(cluster.fingerprint(), self.fingerprint)
        self.log("the old keys, ETags, sessions, TTLs, lease, lock and cursor are intact")
        cluster.greyctl("cluster", "verify")
        self.log("cluster verify passes")
        self.check_disk_space(disk_before)
        self.check_backup_and_files()

    @alone  # a starved machine would let requests time out
    def test_without_faults(self):
        self.exercise(lambda _: self.cluster.greyctl("cluster", "split", "all"), may_fail=False)

    def test_with_kills(self):
        killer = SplitKiller(self.cluster, self.options.kills_per_step, self.log)
        data_bytes = self.options.keys * (BULK_KEY_BYTES + self.options.value_size)
        self.exercise(lambda shards: killer.split_all(data_bytes // shards), may_fail=True)
        self.log(f"kills by step: {dict(killer.kills)}")
        self.assertGreater(sum(killer.kills.values()), 0)
        if self.options.long:  # whether a sample meets the brief steps depends on the machine's speed
            self.assertEqual([step for step in STEPS if not killer.kills[step]], [])


def parse_options():
    """Leaves the other arguments to the harness."""
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--long", action="store_true", help="the full size, with a kill in every step")
    parser.add_argument("--engine", choices=("rocksdb", "lmdb"), default="rocksdb")
    for name, default in (LONG if "--long" in sys.argv else SAMPLE).items():
        parser.add_argument(f"--{name.replace('_', '-')}", type=int, default=default,
                            help=f"default: {SAMPLE[name]}, or {LONG[name]} with --long")
    options, sys.argv[1:] = parser.parse_known_args()
    if options.shards <= FIRST_SHARDS or options.shards & (options.shards - 1):
        parser.error(f"--shards must be a power of two above {FIRST_SHARDS}")
    if options.nodes < 3 or options.keys < 200 or options.kills_per_step < 1:
        parser.error("the minimum is 3 nodes, 200 keys and 1 kill")
    return options


if __name__ == "__main__":
    Growth.options = parse_options()
    if Growth.options.long:
        harness.WATCHDOG_S = 3 * 3600
    main()
