#!/usr/bin/env python3
"""Without an agent, the journal of continuous backup ends its chain instead of filling a small disk."""
import os
import random
import subprocess
import sys

import namespaces
import paths  # noqa: F401 (finds the harness)
from chain_fixture import ChainClient
from harness import PATIENCE_S, ClusterTest, main, wait_until

DISK_MIB = 700
ONE_COPY = {"replication_factor: 3": "replication_factor: 1", "write_quorum: 2": "write_quorum: 1",
            "read_quorum: 2": "read_quorum: 1", "shards: 32": "shards: 2"}


class AbsentAgent(ClusterTest):
    def test_more_changes_than_the_disk_holds(self):
        cluster = self.make_cluster(1, replace=ONE_COPY)
        node = cluster.nodes[0]
        disk = os.path.join(cluster.directory, "disk")
        os.mkdir(disk)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=False)
        node.data_dir = os.path.join(disk, "data")
        os.mkdir(node.data_dir, 0o750)
        node.write_config()
        cluster.start().wait_healthy()
        chain = ChainClient()
        self.assertEqual(chain.advance(node).status, 200)
        value = random.Random(1).randbytes(1 << 19)
        with node.client(PATIENCE_S) as client:
            def is_written(number):
                status = client.put(f"key/{number % 8}", value).status
                self.assertNotEqual(status, 507, f"the disk is full after {number // 2} MiB")
                return status == 200

            for number in range(2 * DISK_MIB):
                wait_until(lambda: is_written(number), PATIENCE_S, "a write")
        self.assertEqual(chain.advance(node).error_code(), "chain_ended")
        self.assertIn("ending continuous backup", node.log())


if __name__ == "__main__":
    reason = namespaces.why_no_own_mounts()
    if reason:
        print(f"skipped: no small disk can be mounted: {reason}", flush=True)
        sys.exit(namespaces.SKIPPED)
    main()
