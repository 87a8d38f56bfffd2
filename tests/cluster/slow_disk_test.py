#!/usr/bin/env python3
"""Leadership and reads leave a node with a slow disk, and return when it has recovered."""
import itertools
import re

from harness import Client, ClusterTest, main, on_each, wait_until
from slow_disks import SlowDisks

PATIENCE_S = 60
OPTIONS = "\nplugins: {options: {raft: {slow_disk_cooldown: 2s}}}\n"


def metric(node, name):
    with Client(node.metrics_port) as client:
        return float(re.search(rf"(?m)^{name} (\S+)", client.request("GET", "/metrics").body.decode())[1])


class SlowDisk(ClusterTest):
    def setUp(self):
        self.disks = SlowDisks()
        self.addCleanup(self.disks.close)
        self.cluster = self.make_cluster(3, {"shards: 32": "shards: 6"}, OPTIONS, network=self.disks).start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.keys = (f"key-{number}" for number in itertools.count())

    def write_and_read(self, node, key):
        with node.client() as client:
            self.assertEqual(client.put(key, key).status, 200)
            self.assertEqual(client.get(key).body, key.encode())

    def leaders_under_load(self):
        key = next(self.keys)
        on_each(self.cluster.nodes, lambda node: self.write_and_read(node, key))
        return set(self.cluster.shard_leaders(self.cluster.nodes[1]))

    def problems(self):
        return " ".join(self.cluster.nodes[1].document("/v1/cluster/status")["problems"])

    def test_one_slow_disk(self):
        slow = self.cluster.nodes[0]
        self.disks.set_delay(0, 300)
        wait_until(lambda: self.leaders_under_load() == {"node-2", "node-3"}, PATIENCE_S, "leadership moves")
        self.assertIn("node-1: slow disk", self.problems())
        self.assertEqual([metric(node, "grey_raft_disk_slow") for node in self.cluster.nodes], [1, 0, 0])
        forwarded = metric(slow, "grey_kv_forwarded_total")
        self.write_and_read(slow, "forwarded")
        self.assertGreaterEqual(metric(slow, "grey_kv_forwarded_total"), forwarded + 2)

        self.disks.set_delay(0, 0)
        wait_until(lambda: "node-1" in self.cluster.shard_leaders(slow), PATIENCE_S, "leadership returns while idle")
        self.assertNotIn("slow disk", self.problems())

    def test_all_disks_slow(self):
        for node in self.cluster.nodes:
            self.disks.set_delay(node.index, 200)
        for _ in range(10):
            self.leaders_under_load()
        for node in self.cluster.nodes:
            self.assertNotIn("slow disk", node.log())


if __name__ == "__main__":
    main()
