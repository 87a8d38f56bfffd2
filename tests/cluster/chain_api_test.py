#!/usr/bin/env python3
"""The server's side of continuous backup, on both engines. tests/backups covers the agent and the restored data."""
import os
import random
import subprocess

from chain_fixture import POINT_ID, ChainClient
from harness import PATIENCE_S, ClusterTest, Settings, main, wait_until
from sessions_test import metric_of


class Chains(ClusterTest):
    engine = "rocksdb"

    def setUp(self):
        self.cluster = self.make_cluster(replace={"shards: 32": "shards: 4",
                                                  "engine: rocksdb": f"engine: {self.engine}"})
        self.cluster.start().wait_healthy()
        self.node = self.cluster.nodes[0]

    def put(self, key, value):
        with self.node.client() as client:
            self.assertEqual(client.put(key, value).status, 200)

    def wait_for_empty_journals(self):
        wait_until(lambda: all(metric_of(node, "grey_kv_journal_bytes") == 0 for node in self.cluster.nodes),
                   PATIENCE_S, "empty journals")

    def test_a_chain_survives_restarts_and_ends_when_it_overflows(self):
        chain = ChainClient("limit=3000000")
        self.assertEqual(chain.advance(self.node).status, 200)
        first = chain.point
        idle = chain.advance(self.cluster.nodes[1])
        self.assertEqual(idle.status, 204)
        self.assertGreater(int(idle.headers["Grey-Unchanged-At"]), 0)

        value = random.Random(1).randbytes(2_000_000)  # incompressible, so it is in the file as it is
        self.put("large", value)
        self.assertIn(value[-1000:], chain.request(self.node, first).body)
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start().wait_healthy()
        self.assertIn(value[-1000:], chain.advance(self.cluster.nodes[2]).body)
        self.put("small", "1")
        self.assertLess(len(chain.advance(self.node).body), 10_000)
        self.assertEqual(chain.request(self.node, first).error_code(), "chain_ended")
        verified = subprocess.run([Settings.greyctl(), "--endpoints", f"127.0.0.1:{self.node.api_port}", "cluster",
                                   "verify"], capture_output=True, text=True, timeout=120)
        self.assertEqual(verified.returncode, 0, verified)

        for _ in range(3):
            self.put("large", value)
        self.assertEqual(chain.advance(self.node).status, 410)
        self.assertEqual(chain.close(self.node).status, 204)
        self.put("large", value)
        self.wait_for_empty_journals()


class ChainsOnLmdb(Chains):
    engine = "lmdb"


class Refusals(ClusterTest):
    def test_bad_requests_and_too_many_chains(self):
        cluster = self.make_cluster(replace={"shards: 32": "shards: 2"})
        cluster.start().wait_healthy()
        node = cluster.nodes[0]
        chains = [ChainClient() for _ in range(5)]
        self.assertEqual([chain.advance(node).status for chain in chains], [200] * 4 + [409])
        chains[0].close(node)
        self.assertEqual(chains[4].advance(node).status, 200)
        path = f"/v1/snapshot/chains/{chains[1].id}"
        with node.client() as client:
            for target in ("/v1/snapshot/chains/x", "/v1/snapshot/chains/" + "0" * 32, f"{path}?after=1",
                           f"{path}?after={'0' * 32}", f"{path}?max_pause=1h", f"{path}?limit=-1",
                           f"{path}?retention=soon", f"{path}?retention=721h", "/v1/snapshot/chains/all"):
                self.assertEqual(client.request("POST", target).status, 400, target)
            for query in ("format=tar", "format=base&consistency=stale", "max_pause=1s"):
                self.assertEqual(client.request("GET", f"/v1/snapshot?{query}").status, 400, query)
            base = client.request("GET", "/v1/snapshot?format=base&max_pause=5s").body
        self.assertEqual(chains[1].advance(node).status, 204)
        self.assertEqual(chains[1].request(node, base[POINT_ID].hex()).status, 410)
        with node.client() as client:
            self.assertEqual(client.request("DELETE", "/v1/snapshot/chains/all").status, 204)
        self.assertEqual({chain.advance(node).status for chain in chains}, {410})
        file = os.path.join(cluster.directory, "base")
        with open(file, "wb") as out:
            out.write(base)
        inspected = subprocess.run([Settings.greyctl(), "snapshot", "inspect", file], capture_output=True, text=True)
        self.assertEqual(inspected.returncode, 1)
        self.assertIn("greyctl backup fetch", inspected.stderr)


if __name__ == "__main__":
    main()
