#!/usr/bin/env python3
"""A replica catches up under sustained writes, although its snapshot outlasts the log budget several times."""
import os
import re
import time

from harness import Client, ClusterTest, main, report, wait_until

MIB = 1 << 20
VALUE_BYTES = 256 << 10
BUDGET_MIB = 16
SHARD_MIB = 48
WRITES_PER_SECOND = 32
PATIENCE_S = 90
OPTIONS = f"""
plugins:
  options:
    raft: {{log_budget: {BUDGET_MIB}MiB, max_replay_log: 0B, segment_size: 1MiB, snapshot_rate: 3MiB}}
    rocksdb: {{write_buffer: 4MiB}}
"""


def snapshot_mib_received(node):
    with Client(node.metrics_port) as client:
        text = client.request("GET", "/metrics").body.decode()
    found = re.search(r"(?m)^grey_raft_snapshot_received_bytes_total (\S+)", text)
    return float(found[1]) / MIB if found else 0


class LargeShard(ClusterTest):
    def setUp(self):
        self.values = {}
        self.writes = 0

    def overwrite_next_key(self, client):
        key = f"key-{self.writes % (SHARD_MIB * MIB // VALUE_BYTES)}"
        self.values[key] = os.urandom(VALUE_BYTES)
        self.assertEqual(client.put(key, self.values[key]).status, 200)
        self.writes += 1

    def test_one_transfer_suffices(self):
        cluster = self.make_cluster(replace={"shards: 32": "shards: 1"}, more=OPTIONS).start()
        cluster.wait_healthy()
        first, _, third = cluster.nodes
        third.stop()
        with first.client() as client:
            while self.writes * VALUE_BYTES < 2 * SHARD_MIB * MIB:
                self.overwrite_next_key(client)
            cluster.wait_logs_truncated(BUDGET_MIB)
            third.start()
            wait_until(third.has_started, PATIENCE_S, "the third node starts")
            began, before = time.monotonic(), self.writes
            while snapshot_mib_received(third) < SHARD_MIB or first.state() != "healthy":
                elapsed = time.monotonic() - began
                self.assertLess(elapsed, PATIENCE_S, "the replica does not catch up")
                time.sleep(max(0, (self.writes - before) / WRITES_PER_SECOND - elapsed))
                for _ in range(8):
                    self.overwrite_next_key(client)
        written_mib = (self.writes - before) * VALUE_BYTES / MIB
        report(f"{written_mib:.0f} MiB written during a catch-up of {time.monotonic() - began:.0f} s")
        self.assertGreater(written_mib, 3 * BUDGET_MIB)
        cluster.wait_caught_up(PATIENCE_S)
        self.assertLess(snapshot_mib_received(third), 1.5 * SHARD_MIB, "the transfer started again")
        with third.client() as client:
            def has_every_value():
                return all(client.get(key, "?consistency=stale").body == value for key, value in self.values.items())

            wait_until(has_every_value, PATIENCE_S, "the replica has the last value of each key")


if __name__ == "__main__":
    main()
