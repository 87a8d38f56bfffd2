#!/usr/bin/env python3
"""Contended transactions share commits, and others neither do nor starve."""
import json
import os
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "cluster"))
from harness import ClusterTest, main, shard_tags  # noqa: E402
from hot_key_load import HotKeyLoad, combined_transactions  # noqa: E402


class HotKeys(ClusterTest):
    def test_shared_commits(self):
        cluster = self.make_cluster().start()
        cluster.wait_healthy()
        nodes = cluster.nodes
        hot, other = (f"hot/{{{tag}}}" for tag in shard_tags()[:2])

        def transact(value):
            body = json.dumps({"then": [{"put": {"key": other + "cold", "value": value}}, {"get": {"key": hot}}]})
            with nodes[0].client(40) as client:
                self.assertEqual(client.request("POST", "/v1/txn?timeout=30s", body).status, 200)

        for _ in range(20):
            transact("alone")
        self.assertEqual(combined_transactions(nodes), 0)
        with HotKeyLoad(nodes, clients=40, keys=2) as load:
            load.check_progress()
            transact("too large for a batch" * 1000)
            load.check_progress()
            load.finish()


if __name__ == "__main__":
    main()
