#!/usr/bin/env python3
"""Two of three nodes cannot reach each other, and every node still serves every shard."""
import time

import namespaces
import paths  # noqa: finds the harness
from harness import ClusterTest, Unanswered, main, on_each, shard_tags, wait_until

PATIENCE_S = 60
SHARDS = 6
RELAY_WAIT_S = 5


def problems(node):
    return " ".join(node.document("/v1/cluster/status")["problems"])


def accepts_a_write(node):
    try:
        with node.client() as client:
            return client.put("probe", "value").status == 200
    except Unanswered:
        return False


class CutLink(ClusterTest):
    network = None

    def use_every_shard(self, node):
        with node.client() as client:
            for tag in shard_tags(SHARDS):
                key = f"{{{tag}}}{node.id}"
                self.assertEqual(client.put(key, self.value).status, 200)
                self.assertEqual(client.get(key).body, self.value)

    def expect_relay(self, cluster):
        for own, other in (("node-1", "node-2"), ("node-2", "node-1")):
            text = f"{own}: no direct link to {other}"
            wait_until(lambda: text in problems(cluster.nodes[0]), PATIENCE_S, text, 0.1)
        self.assertIn("relayed through node-3", problems(cluster.nodes[2]))
        cluster.wait_healthy(PATIENCE_S)
        on_each(cluster.nodes, self.use_every_shard)

    def heal_under_load(self, cluster):
        def direct():
            on_each(cluster.nodes, self.use_every_shard)
            return "relayed" not in problems(cluster.nodes[2])

        self.network.heal()
        wait_until(direct, PATIENCE_S, "direct links")

    def restart_relay(self, cluster):
        relay = cluster.nodes[2]
        signalled = time.monotonic()
        relay.process.terminate()
        wait_until(lambda: not accepts_a_write(relay), PATIENCE_S, "the end of the relay's service", 0.1)
        self.assertGreaterEqual(time.monotonic() - signalled, RELAY_WAIT_S, "the relay drained before its wait ended")
        self.assertEqual(relay.wait_exit(), 0)
        self.assertIn("delaying shutdown by up to 5 s: other nodes relay", relay.log())
        relay.start()
        cluster.wait_healthy(PATIENCE_S)
        self.expect_relay(cluster)

    def test_dropped_then_rejected_packets(self):
        cluster = self.make_cluster(3, {"shards: 32": f"shards: {SHARDS}"}, network=self.network).start()
        cluster.wait_healthy(PATIENCE_S)
        self.value = bytes(300_000)
        self.network.cut_both(0, 1)
        self.expect_relay(cluster)
        cluster.nodes[1].kill()
        cluster.nodes[1].start()
        cluster.wait_healthy(PATIENCE_S)
        self.expect_relay(cluster)
        self.heal_under_load(cluster)

        self.value = b"rejected"
        self.network.reset(0, 1)
        self.network.reset(1, 0)
        self.expect_relay(cluster)
        self.restart_relay(cluster)
        self.heal_under_load(cluster)


if __name__ == "__main__":
    namespaces.skip_unless_available()
    CutLink.network = namespaces.Namespaces(3)
    main()
