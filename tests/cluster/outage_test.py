#!/usr/bin/env python3
"""Five nodes share the leaderships of a failed one, and doctor's advice raises their fault tolerance."""
import json

from harness import SHARDS, ClusterTest, main, wait_until
from members_test import greyctl

PATIENCE_S = 120


class Outage(ClusterTest):
    def wait_for_even_leaders(self, cluster, nodes):
        counts = []

        def even():
            leaders = cluster.shard_leaders(nodes[0])
            counts[:] = [leaders.count(node.id) for node in nodes]
            return sum(counts) == SHARDS and max(counts) - min(counts) <= 1

        wait_until(even, PATIENCE_S, lambda: f"even leaders; seen: {counts}", 0.5)

    def test_leaders_are_even_during_and_after_an_outage(self):
        cluster = self.make_cluster(5).start()
        cluster.wait_healthy(PATIENCE_S)
        first, *survivors = cluster.nodes
        status, output = greyctl(first, "cluster", "wait", "--balanced")
        self.assertEqual(status, 0, output)
        first.kill()
        self.wait_for_even_leaders(cluster, survivors)
        first.start()
        cluster.wait_healthy(PATIENCE_S)
        self.wait_for_even_leaders(cluster, cluster.nodes)

    def test_the_advised_command_raises_the_fault_tolerance(self):
        cluster = self.make_cluster(5).start()
        cluster.wait_healthy(PATIENCE_S)
        first = cluster.nodes[0]

        def advice():
            findings = json.loads(greyctl(first, "doctor", "-o", "json")[1])["findings"]
            return [each["command"] for each in findings if each["id"] == "quorum.few_replicas"]

        command, = wait_until(advice, PATIENCE_S, "doctor's advice", 0.5)
        wait_until(lambda: greyctl(first, *command.split()[1:])[0] == 0, PATIENCE_S, command, 0.5)
        wait_until(lambda: first.document("/v1/cluster/status")["fault_tolerance"] == 2, PATIENCE_S,
                   "a fault tolerance of 2", 0.5)
        self.assertEqual(advice(), [])


if __name__ == "__main__":
    main()
