"""Tests greyctl top against a fake node.

The program is named by the environment variable GREYCTL.
"""

import json
import subprocess
import unittest

from greyctl_test import GREYCTL, NodeTest, error


def rates(reads, writes, **fields):
    return {**fields, "reads_per_s": reads, "writes_per_s": writes}


STATS = {
    "as_of_ms": 1704067200000, "busiest_complete": True,
    "busiest_keys": [rates(3000.4, 0, key="flags/\x1b[2J\n", shard=2), rates(0, 50, key=None, shard=0),
                     rates(0.25, 2, key_base64="/2s=", truncated=True, shard=0)],
    "busiest_clients": [rates(3000, 52, identity="cert:\x9bweb", address="10.0.0.7")],
    "shards": [rates(0, 52, shard=0, leader="a"), rates(None, None, shard=1, leader=None),
               rates(3000, 0, shard=2, leader="b")],
}


class TopTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.node.document("/v1/cluster/stats", STATS)

    def test_tables_escape_names_and_omit_idle_shards(self):
        self.assertEqual(self.run_ok("top", "--once").decode().splitlines(), [
            "Average load over about 10 s, as of 2024-01-01T00:00:00Z",
            "",
            "READS/S  WRITES/S  SHARD  KEY",
            r"3000     0         2      flags/\x1B[2J\n",
            "0        50        0      (no read permission)",
            r"0.2      2.0       0      \xFFk...",
            "",
            "READS/S  WRITES/S  ADDRESS   CLIENT",
            r"3000     52        10.0.0.7  cert:\xC2\x9Bweb",
            "",
            "READS/S  WRITES/S  SHARD  LEADER",
            "3000     0         2      b",
            "0        52        0      a"])

    def test_json_is_limited(self):
        self.assertEqual(json.loads(self.run_ok("top", "--once", "--limit", "1", "-o", "json")), {
            "as_of_ms": STATS["as_of_ms"], "complete": True, "keys": STATS["busiest_keys"][:1],
            "clients": STATS["busiest_clients"], "shards": STATS["shards"][2:]})

    def test_an_older_node_reports_only_shards(self):
        self.node.document("/v1/cluster/stats", {"shards": STATS["shards"]})
        text = self.run_ok("top", "--once").decode()
        self.assertIn("LEADER", text)
        self.assertIn("Incomplete", text)

    def test_refreshes_across_a_temporary_failure(self):
        responses = [self.node.answers["GET", "/v1/cluster/stats"], error(503, "starting", "wait", True)]
        self.node.answers["GET", "/v1/cluster/stats"] = lambda _: responses[len(self.node.requests) == 2]
        command = [GREYCTL, "top", "--interval", "100ms", "-o", "json", "--endpoint", self.node.url]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            lines = [process.stdout.readline() for _ in range(3)]
            process.terminate()
        self.assertEqual([json.loads(line)["keys"] for line in lines], [STATS["busiest_keys"]] * 3)

    def test_errors(self):
        for flag, value in (("--limit", "0"), ("--limit", "21"), ("--interval", "1ms"), ("--interval", "soon")):
            self.assertIn(flag, self.run_failing(2, "top", flag, value))
        self.node.answers["GET", "/v1/cluster/stats"] = error(403, "forbidden", "lacks cluster read permission")
        self.assertIn("cluster read", self.run_failing(1, "top"))


if __name__ == "__main__":
    unittest.main()
