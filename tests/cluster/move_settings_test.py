#!/usr/bin/env python3
"""The cluster settings snapshot_rate and concurrent_moves."""
from __future__ import annotations

import os

from access_fixture import PATIENCE_S, AccessCluster
from harness import ClusterTest, main, wait_until
from members_test import as_documented

SETTINGS = "/v1/cluster/settings"
DEFAULTS = {"replication_factor": 3, "write_quorum": 2, "read_quorum": 2, "snapshot_rate": None, "concurrent_moves": 2,
            "split_size": 4 << 30, "rebuild_after": 1800, "require_encryption": False}


class MoveSettings(ClusterTest):
    def start(self) -> AccessCluster:
        raft = {"log_budget": "16MiB", "max_replay_log": "0B", "segment_size": "1MiB", "snapshot_transfers": 1,
                "snapshot_rate": "64KiB"}
        cluster = AccessCluster(3, 4, {"raft": raft})
        self.own(cluster)
        cluster.start().wait_healthy(PATIENCE_S)
        return cluster

    def test_values_are_checked_stored_and_reset(self) -> None:
        first, second, _ = self.start().nodes
        for name, values in (("snapshot_rate", (0, -1, 65535, (64 << 30) + 1, "1MiB")),
                             ("concurrent_moves", (0, 65, 1.5, True)), ("split_size", (-1, 65535, 1 << 50, "off")),
                             ("rebuild_after", (-1, 9, 1 << 40, 10.5, "30m"))):
            for value in values:
                response = first.served(None, "PATCH", SETTINGS, {"write_quorum": 3, name: value})
                self.assertEqual(response.status, 400, value)
                expected = "a number from" if type(value) is int else "an integer"
                self.assertRegex(response.body.decode(), f"{name}.* must be {expected}")
        self.assertEqual(first.served(None, "PATCH", SETTINGS, {"write_quorum": 9, "concurrent_moves": 5}).status, 400)
        self.assertEqual(first.served(None, "PATCH", SETTINGS, {}).json(), DEFAULTS)

        first.served(None, "PATCH", SETTINGS, {"concurrent_moves": 8})
        first.greyctl(None, "cluster", "set", "snapshot_rate=5GiB")
        self.assertEqual(second.served(None, "PATCH", SETTINGS, {}).json(),
                         {**DEFAULTS, "snapshot_rate": 5 << 30, "concurrent_moves": 8})
        as_documented("Speed of moves and rebuilds", first)  # ends with a reset
        self.assertEqual(second.served(None, "PATCH", SETTINGS, {}).json(), DEFAULTS)

    def test_a_running_rebuild_follows_both_settings(self) -> None:
        cluster = self.start()
        first, _, third = cluster.nodes
        first.served(None, "PATCH", SETTINGS, {"concurrent_moves": 2})  # waits for the feature level
        third.kill()
        # The node misses this change, so it needs the control group's snapshot to learn the next one.
        first.served(None, "PATCH", SETTINGS, {"concurrent_moves": 1})
        for number in range(400):  # 25 minutes at the configured rate
            cluster.put(f"key-{number}", os.urandom(250_000))
        cluster.wait_logs_truncated(16)
        third.start()
        wait_until(third.has_started, PATIENCE_S, "the restart")
        wait_until(lambda: "the control group: installed a snapshot" in third.log(), PATIENCE_S,
                   "the control group's snapshot")

        def receives(count: int) -> None:
            wait_until(lambda: f"grey_raft_snapshots_receiving {count}\n" in third.metrics(), PATIENCE_S,
                       f"{count} incoming snapshots", 0.1)

        receives(1)
        first.served(None, "PATCH", SETTINGS, {"concurrent_moves": 4})
        receives(3)
        first.served(None, "PATCH", SETTINGS, {"snapshot_rate": 1 << 30})
        cluster.wait_caught_up(limit_s=PATIENCE_S)


if __name__ == "__main__":
    main()
