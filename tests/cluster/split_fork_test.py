#!/usr/bin/env python3
"""Each node builds the new shards of a split from its own replica, or gets them from another node."""
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from access_fixture import PATIENCE_S
from harness import main, wait_until
from slow_disks import SlowDisks
from split_test import SETTINGS, SplitTest

MIB = 1 << 20
LOGGED = "grey_raft_log_batch_bytes_sum"
LEADERLESS = "grey_raft_leaderless_groups"
RECEIVED = "grey_raft_snapshot_received_bytes_total"


def total(node, metric):
    return sum(float(line.split()[-1]) for line in node.metrics().splitlines() if line.startswith(metric))


class Forks(SplitTest):
    def finish_split(self):
        self.cluster.administer("PATCH", SETTINGS, {"snapshot_rate": None})
        job = self.wait_for_job(lambda job: job["done"])
        self.assertEqual(job["phase"], "done", job)
        self.cluster.wait_healthy(PATIENCE_S)
        self.assert_intact()
        self.ctl("verify")

    def test_the_data_passes_neither_a_log_nor_the_network_with_mixed_engines(self):
        cluster = self.start(shards=1, engine=["rocksdb", "lmdb", "rocksdb"])
        self.fill(40, 256 << 10)
        cluster.wait_caught_up()
        before = [total(node, LOGGED) for node in cluster.nodes]
        self.ctl("split", "0")
        self.finish_split()
        for node, logged in zip(cluster.nodes, before):
            self.assertLess(total(node, LOGGED) - logged, MIB)
        # A replica that is late may need a snapshot, but a quorum has built the new shards.
        self.assertLessEqual(sum(total(node, RECEIVED) > 0 for node in cluster.nodes), 1)

    def test_no_write_fails_with_large_values_and_slow_syncs(self):
        disks, stop = SlowDisks(), threading.Event()
        self.addCleanup(disks.close)
        cluster = self.start(shards=1, network=disks)
        self.fill(40, 256 << 10)
        for node in cluster.nodes:
            disks.set_delay(node.index, 100)

        def write(key):
            with self.node.client(PATIENCE_S) as client:
                while not stop.is_set():
                    value = random.randbytes(256 << 10)
                    response = client.put(key, value)
                    self.assertEqual(response.status, 200, response)
                    self.stored[key] = (value, response.etag)

        with ThreadPoolExecutor(8) as pool:
            writers = pool.map(write, [f"hot-{number}" for number in range(8)])
            try:
                self.ctl("split", "0", "--no-wait")
                self.wait_for_job(lambda job: job["done"])
            finally:
                stop.set()
            list(writers)
        for node in cluster.nodes:
            disks.set_delay(node.index, 0)
        self.finish_split()

    def test_nodes_that_restart_during_the_copy_get_snapshots(self):
        cluster = self.start(shards=1)
        self.start_slow_split()
        self.fill(10, prefix="during-")
        for node in cluster.nodes[1:]:
            self.assertEqual(node.stop(PATIENCE_S), 0)  # which flushes, so that the fork is not replayed
            node.start()
            cluster.wait_healthy(PATIENCE_S)
            # Its empty children cannot have a leader while the first node copies, which is no outage.
            wait_until(lambda: 'grey_raft_leader{group="2"} 0' in node.metrics(), PATIENCE_S, "an open child")
            wait_until(lambda: total(node, LEADERLESS) == 0, 10, "no group is reported as leaderless")
        self.finish_split()
        self.wait_for_shards([1, 2])
        wait_until(lambda: all(total(node, RECEIVED) > 9 * MIB for node in cluster.nodes[1:]), PATIENCE_S, "snapshots")

    def test_a_split_is_planned_again_if_every_copy_is_interrupted(self):
        cluster = self.start(1, shards=1)
        self.start_slow_split()
        self.assertEqual(self.node.stop(PATIENCE_S), 0)
        cluster.start().wait_healthy(PATIENCE_S)
        self.finish_split()
        self.wait_for_shards([3, 4])
        self.wait_for_groups(3)


if __name__ == "__main__":
    main()
