#!/usr/bin/env python3
"""Steps of the nodes' wall clocks neither expire leases nor keep them alive."""
import os
import pathlib
import tempfile
import time

from harness import Loopback, Settings, main, wait_until
from lost_history_test import KEYS, LEASED_KEYS, PREFIX, SHARDS, HistoryTest, listing, request
from recover_test import served
from watch_follower import PATIENCE_S

SHORT_TTL_S = 2
START_HOURS = 100  # the library cannot shift a clock below the real time


class ShiftedClocks(Loopback):
    def __init__(self, directory):
        self.directory = directory

    def shift_file(self, index):
        return pathlib.Path(self.directory, str(index))

    def command(self, index, command):
        self.shift_file(index).write_bytes(bytes(START_HOURS))
        return ["env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/cluster", "LD_PRELOAD=libshifted_clock.so",
                f"GREY_CLOCK_SHIFT_FILE={self.shift_file(index)}", *command]


class ClockJump(HistoryTest):
    def step_clock(self, node, hours):
        os.truncate(self.cluster.network.shift_file(node.index), START_HOURS + hours)
        shift_s = node.document("/v1/cluster/status")["as_of_ms"] / 1000 - time.time()
        self.assertEqual(round(shift_s / 3600), START_HOURS + hours)

    def grant_short_lease(self, node):
        """Attaches KEYS, and returns when the grant was sent; False if the lease expired meanwhile."""
        sent = time.monotonic()
        lease = request(node, "POST", f"/v1/leases?ttl={SHORT_TTL_S}s").json()["lease"]
        return all(served(node, "put", key, "short", f"?lease={lease}").status == 200 for key in KEYS) and sent

    def test_leases_ignore_the_wall_clock(self):
        clocks = ShiftedClocks(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = self.make_cluster(3, replace={"shards: 32": f"shards: {SHARDS}"}, network=clocks).start()
        self.cluster.wait_healthy(PATIENCE_S)
        nodes = self.cluster.nodes
        self.administer(nodes[0], "cluster", "finalize")
        lease = self.attach_keys(nodes[0], "1h")
        for node, shifts in zip(nodes, ((48, 0, -48), (96, 96, 96), (-96, -96, -96))):
            sent = wait_until(lambda: self.grant_short_lease(node), PATIENCE_S, "keys with a short lease")
            for each, hours in zip(nodes, shifts):
                self.step_clock(each, hours)
            self.administer(node, "cluster", "transfer-leader", "--from", node.id, "--shard", "all")
            wait_until(lambda: len(listing(node, PREFIX)) < len(KEYS), PATIENCE_S, "the short lease expires")
            self.assertGreaterEqual(time.monotonic() - sent, SHORT_TTL_S, "the short lease expired early")
            wait_until(lambda: not listing(node, PREFIX), PATIENCE_S, "all keys of the short lease expire")
            self.assertEqual(set(listing(node, "leased/")), set(LEASED_KEYS))
            self.assertEqual(request(node, "GET", f"/v1/leases/{lease}").status, 200)


if __name__ == "__main__":
    main()
