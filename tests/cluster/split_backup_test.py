#!/usr/bin/env python3
"""Backups, chains, verification and restores while shards split, and afterwards."""
import json
import os
import re
import socket
import sys
import threading
import time
from pathlib import Path

from backup_test import restore
from chain_fixture import ChainClient
from harness import PATIENCE_S, main, shard_of, wait_until

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "backups"))
from backup_fixture import NO_WAIT, ONE_NODE, BackupTest, rfc3339  # noqa: E402

KEYS = 60


class SplitBackupTest(BackupTest):
    def setUp(self):
        super().setUp()
        self.greyctl("cluster", "finalize")
        self.expected = {}
        self.write("first")

    def write(self, value, numbers=range(KEYS)):
        for number in numbers:
            self.put(f"key-{number}", value)
            self.expected[f"app/key-{number}"] = value

    def split(self, shard, *flags):
        self.greyctl("cluster", "split", shard, *flags)

    def shards(self):
        return sorted(shard["shard"] for shard in self.node.document("/v1/cluster/replication")["shards"])

    def create(self, *flags):
        self.greyctl("snapshot", "create", "--output", self.output, *flags)
        return self.inspect()

    def inspect(self):
        return json.loads(self.greyctl("snapshot", "inspect", self.output, "-o", "json").stdout)

    def restored(self):
        """The summary of a restore into four shards, and the new cluster's items by key."""
        cluster = self.make_cluster(1, replace=ONE_NODE, more=NO_WAIT)
        done = restore(cluster.nodes[0], self.output)
        self.assertEqual(done.returncode, 0, done.stderr)
        cluster.start().wait_healthy()
        with cluster.nodes[0].client() as client:
            items = client.scan_all(prefix="app/key-", limit=1000)[0]
            for item in items:
                if "ttl" in item:
                    item["ttl_ms"] = int(client.get(item["key"]).headers["Grey-Ttl-Ms"])
        cluster.nodes[0].kill()
        return done.stdout, {item["key"]: item for item in items}

    def assert_values(self, items, expected):
        self.assertEqual({key: item["value"] for key, item in items.items()}, expected)


class OneNode(SplitBackupTest):
    def test_a_chain_continues_over_two_generations(self):
        timed = [f"app/key-timed-{number}" for number in range(12)]
        for key in timed:
            self.assertEqual(self.client.put(key, "timed", "?ttl=1h").status, 200)
            self.expected[key] = "timed"
        agent = self.start_agent("--continuous", "--interval", "100ms")
        agent.wait_for("backup")
        self.write("before", range(0, KEYS, 2))
        self.wait_until_stored()
        before, before_ms = dict(self.expected), time.time_ns() // 1_000_000

        # The children inherit these changes, and must each report only their own.
        agent.pause()
        self.write("inherited", range(0, KEYS, 3))
        self.split("all")
        self.write("child", range(0, KEYS, 6))
        agent.resume()
        self.wait_until_stored()
        self.split(self.shards()[0])
        self.write("grandchild", range(0, KEYS, 5))
        for number in range(0, KEYS, 7):
            self.client.delete(f"app/key-{number}")
            del self.expected[f"app/key-{number}"]
        self.wait_until_stored()
        self.assertEqual(agent.stop(), 0)
        self.assertEqual(len(self.backups()), 1, agent.output())

        items = self.restored()[1]
        self.assert_values(items, self.expected)
        for key in timed:
            self.assertTrue(3_000_000 < items[key]["ttl_ms"] < 3_600_000, items[key])
        self.fetch("--at", rfc3339(before_ms))
        self.assert_values(self.restored()[1], before)

    def test_an_increment_has_each_inherited_change_once(self):
        chain = ChainClient()
        self.assertEqual(chain.advance(self.node).status, 200)
        value = os.urandom(100_000)
        self.put("random", value)
        self.split(shard_of("app/random", 4))
        self.assertEqual(chain.advance(self.node).body.count(value[-1000:]), 1)
        self.assertEqual(chain.close(self.node).status, 204)
        self.assertEqual(chain.advance(self.node).status, 410)

    def test_a_download_outlives_the_parent(self):
        names = [name for name in map(str, range(400)) if shard_of(f"app/{name}", 4) == 3]
        for name in names[:40]:  # more than the socket and the server buffer
            self.put(name, os.urandom(500_000))
        removal = r"shard 3: replica \d+ was removed"
        with socket.socket() as download:
            download.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            download.settimeout(PATIENCE_S)
            download.connect((self.node.host, self.node.api_port))
            download.sendall(b"GET /v1/snapshot HTTP/1.0\r\n\r\n")
            response = bytearray(download.recv(1))
            self.split(3)
            self.split(4)  # a child, which the download does not read
            wait_until(lambda: "shard 4: replica" in self.node.log(), PATIENCE_S, "the deletion of a later parent")
            self.assertNotIn("backup completed", self.node.log())
            self.assertNotRegex(self.node.log(), removal)
            while piece := download.recv(1 << 20):
                response += piece
        self.output.write_bytes(response.partition(b"\r\n\r\n")[2])
        self.assertEqual((self.inspect()["shards"], self.differences()), (4, 0))
        wait_until(lambda: re.search(removal, self.node.log()), PATIENCE_S, "the deletion of the parent")


class ThreeNodes(SplitBackupTest):
    NODES = 3

    def test_backups_and_verification_during_and_after_splits(self):
        self.put("ballast", os.urandom(100_000))
        self.greyctl("cluster", "set", "snapshot_rate=64KiB")
        chain = ChainClient()
        splitter = threading.Thread(target=self.split, args=("all",))
        splitter.start()
        self.addCleanup(splitter.join)
        while splitter.is_alive():
            for flags in ((), ("--consistency", "stale")):
                self.create(*flags)
                self.assertEqual(self.differences(), 0, flags)
            self.assertIn(chain.advance(self.node).status, (200, 204))
            self.greyctl("cluster", "verify")
        wait_until(lambda: len(self.shards()) == 8, PATIENCE_S, "eight shards")
        self.assertIn("8 of 8 shards", self.greyctl("cluster", "verify").stdout)

        self.write("after")
        highest = max(int(item["revision"]) for item in self.client.scan_all(prefix="app/key-")[0])
        self.assertEqual(self.create()["shards"], 8)
        summary, items = self.restored()
        self.assertIn("The backup has 8 shards", summary)
        self.assert_values(items, self.expected)
        self.assertGreater(min(int(item["revision"]) for item in items.values()), highest)

        shards = self.shards()
        self.cluster.wait_caught_up()
        for node in self.cluster.nodes[1:]:
            node.kill()
        stale = self.create("--consistency", "stale")["stale"]
        self.assertEqual(sorted(source["shard"] for source in stale["sources"]), shards)
        self.assert_values(self.restored()[1], self.expected)


if __name__ == "__main__":
    main()
