#!/usr/bin/env python3
"""The slow-request log names the phase that held a request up, and never a key or a value."""
import json
import re
import urllib.request

import harness
from harness import shard_tags, wait_until
from slow_disks import SlowDisks

DELAY_MS = 150
SECRET = "private-text"


def slow_lines(node):
    return re.findall(r"slow request: (.*)", node.log())


def slow_requests(node):
    with urllib.request.urlopen(f"http://{node.host}:{node.metrics_port}/metrics", timeout=10) as response:
        return float(re.search(r"^grey_kv_slow_requests_total (\S+)", response.read().decode(), re.M)[1])


class SlowRequests(harness.ClusterTest):
    def start(self, threshold):
        disks = SlowDisks()
        self.addCleanup(disks.close)
        cluster = self.make_cluster(network=disks,
                                    more=f"\nplugins:\n  options:\n    kv: {{slow_request: {threshold}}}\n")
        cluster.start()
        cluster.wait_healthy(60)
        self.tags = shard_tags()
        body = {"then": [{"put": {"key": f"{{{tag}}}{SECRET}", "value": SECRET}} for tag in self.tags[:2]]}
        self.txn = ("POST", "/v1/txn", json.dumps(body), {"Content-Type": "application/json"})
        with cluster.nodes[0].client() as client:
            wait_until(lambda: client.request(*self.txn).status == 200, 60, "a transaction")
        for node in cluster.nodes:
            disks.set_delay(node.index, DELAY_MS)
        return cluster

    def wait_for_line(self, node, pattern):
        wait_until(lambda: any(re.match(pattern, line) for line in slow_lines(node)), 60, f"a line {pattern}")

    def test_lines_name_the_shard_the_node_and_the_phase(self):
        cluster = self.start("100ms")
        leader = cluster.node_named(cluster.nodes[0].document("/v1/cluster/replication")["shards"][3]["leader"])
        entry = next(node for node in cluster.nodes if node is not leader)
        before = slow_requests(entry)
        with entry.client() as client:
            self.assertEqual(client.put(f"{{{self.tags[3]}}}{SECRET}", SECRET).status, 200)
            self.assertEqual(slow_requests(entry), before + 1)
            self.assertEqual(client.request(*self.txn).status, 200)
        self.wait_for_line(entry, rf"put in shard 3 took \d+ ms \(ok\): .*forwarded to {leader.id} \d{{3,}} ms")
        self.wait_for_line(leader, rf"put in shard 3, forwarded by {entry.id}, took \d+ ms \(ok\): "
                                   r".*replication \d{3,} ms")
        self.wait_for_line(entry, r"txn took \d+ ms \(ok\): .*steps \d+.*; slowest step, in shard [01]: .*\d{3,} ms")
        for node in cluster.nodes:
            self.assertNotIn(SECRET, node.log())

    def test_a_flood_is_counted_but_only_sampled(self):
        node = self.start("100ms").nodes[0]
        before = slow_requests(node)
        body = json.dumps({"ops": [{"put": {"key": f"key-{number}", "value": ""}} for number in range(200)]})
        with node.client() as client:
            self.assertEqual(client.request("POST", "/v1/batch", body, self.txn[3]).status, 200)
        self.assertGreaterEqual(slow_requests(node), before + 200)
        self.wait_for_line(node, "put in shard")
        self.assertLess(len(slow_lines(node)), 100)

    def test_zero_turns_it_off(self):
        node = self.start("0s").nodes[0]
        with node.client() as client:
            self.assertEqual(client.put("key", "value").status, 200)
        self.assertEqual((slow_requests(node), slow_lines(node)), (0, []))


if __name__ == "__main__":
    harness.main()
