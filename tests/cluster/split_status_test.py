#!/usr/bin/env python3
"""What a cluster reports during and after splits: status, tables, events, metrics, quotas and lease listings."""
import json
import re
import subprocess

from access_fixture import PATIENCE_S, AccessTest
from harness import Settings, main, quote, shard_tags, wait_until
from resp_client import wait_until_finalized

TAGS = shard_tags(16)


class SplitStatusCase(AccessTest):
    def start(self, *arguments, **named):
        self.cluster = self.start_cluster(*arguments, **named)
        wait_until_finalized(self.cluster)
        self.node = self.cluster.nodes[0]

    def get(self, path):
        return self.cluster.administer("GET", f"/v1/{path}")

    def fill(self, size=1):
        for tag in TAGS:
            self.cluster.put(quote(f"q/{{{tag}}}"), "x" * size)

    def begin_split(self, shard):
        return self.cluster.administer("POST", "/v1/cluster/split", {"shard": shard})["job"]

    def finish(self, job, check=lambda: None, phase="done"):
        def has_ended():
            check()
            return self.get(f"cluster/jobs/{job}")["done"]

        wait_until(has_ended, PATIENCE_S, lambda: f"the end of {self.get(f'cluster/jobs/{job}')}")
        self.assertEqual(self.get(f"cluster/jobs/{job}")["phase"], phase)

    def split(self, shard, check=lambda: None):
        self.finish(self.begin_split(shard), check)

    def events(self):
        return [(each["type"], each["shards"]) for each in reversed(self.get("cluster/events")["events"])
                if each["type"].startswith("split_")]

    def expect_events(self, *events):
        wait_until(lambda: self.events() == list(events), PATIENCE_S, lambda: f"{events}, not {self.events()}", 0.1)

    def expect_series(self, shards):
        def groups():
            return [set(re.findall(rf'(?m)^{name}{{group="(\d+)"', node.metrics()))
                    for node in self.cluster.nodes for name in ("grey_raft_leader", "grey_raft_term")]

        wait_until(lambda: all(each == set(map(str, shards)) for each in groups()), PATIENCE_S,
                   lambda: f"series for {shards} only: {groups()}", 0.1)


class OneNode(SplitStatusCase):
    def expect_healthy(self, totals):
        status = self.get("cluster/status")
        self.assertEqual((status["state"], status["findings"]), ("healthy", []))
        self.assertIn(status["shards"]["total"], totals)
        self.assertEqual(status["shards"]["with_leader"], status["shards"]["total"])
        self.assertEqual(self.node.call(None, "GET", "/readyz").status, 200)

    def test_new_shards_are_hidden_while_they_load_and_after_a_cancellation(self):
        self.start(1, 1)
        self.fill(64 << 10)
        self.cluster.administer("PATCH", "/v1/cluster/settings", {"snapshot_rate": 64 << 10})
        job = self.begin_split(0)
        wait_until(lambda: self.get(f"cluster/jobs/{job}").get("split", {}).get("copied_bytes"), PATIENCE_S, "the copy")
        self.expect_healthy({1})
        self.assertEqual([each["shard"] for each in self.get("cluster/stats")["shards"]], [0])
        self.assertEqual([(each["shards"], each["shards_led"]) for each in self.get("cluster/members")["members"]],
                         [(1, 1)])
        self.cluster.administer("DELETE", f"/v1/cluster/jobs/{job}")
        self.finish(job, lambda: self.expect_healthy({1}), "cancelled")
        self.expect_events(("split_started", [0, 1, 2]), ("split_abandoned", [0, 1, 2]))
        self.expect_series([0])

    def test_a_quota_keeps_its_usage(self):
        self.start(1, 1)
        self.fill()
        used = sum(len(f"q/{{{tag}}}x") for tag in TAGS)
        for prefix, limit in (("q/", used), ("q", used + 1)):
            self.cluster.administer("POST", "/v1/cluster/quotas", {"prefix": prefix, "bytes": limit})

        def usage():
            return [(each["used_bytes"], each["exceeded"]) for each in self.get("cluster/quotas")["quotas"]]

        def check():
            self.assertEqual(usage(), [(used, False), (used, True)])
            self.assertEqual(self.node.served(None, "PUT", "/v1/kv/q/more", "x").status, 507)

        wait_until(lambda: usage() == [(used, False), (used, True)], PATIENCE_S, usage)
        self.split(0, check)
        self.split("all", check)
        self.node.served(None, "DELETE", "/v1/kv/" + quote(f"q/{{{TAGS[0]}}}"))
        left = used - len(f"q/{{{TAGS[0]}}}x")
        wait_until(lambda: usage() == [(left, False)] * 2, PATIENCE_S, usage)

    def test_lease_cursors_continue_across_splits(self):
        self.start(1, 2)
        leases = [self.node.served(None, "POST", f"/v1/leases?ttl=1h&key={quote('{' + tag + '}')}").json()["lease"]
                  for tag in 3 * TAGS]
        # Their order differs from that of their slots.
        keys = [f"{number}{{{tag}}}" for number in range(3) for tag in TAGS]
        self.cluster.administer("POST", "/v1/txn",
                                {"then": [{"put": {"key": key, "value": "1", "lease": leases[0]}} for key in keys]})
        listings = {"leases": ("leases", "lease", leases), f"lease-keys/{leases[0]}": ("items", "key", keys)}

        def read(path, seen, cursor, limit):
            page = self.get(f"{path}?limit={limit}" + (f"&cursor={cursor}" if cursor else ""))
            return seen + [each[listings[path][1]] for each in page[listings[path][0]]], page.get("next")

        def expect_all(path, seen=(), cursor=None, limit=1000):
            seen, cursor = read(path, list(seen), cursor, limit)
            while cursor:
                seen, cursor = read(path, seen, cursor, limit)
            self.assertCountEqual(seen, listings[path][2])

        def check():
            for path in listings:
                expect_all(path)

        positions = [(path, *read(path, [], None, limit)) for path in listings for limit in (5, 30)]
        self.split("all", check)
        positions += [(path, *read(path, seen, cursor, 2)) for path, seen, cursor in positions]
        self.split("all", check)
        for position in positions:
            expect_all(*position, limit=3)

    def test_doctor_suggests_splits_until_there_are_enough_shards(self):
        self.start(1, 4)
        self.fill()

        def advice():
            done = subprocess.run([Settings.greyctl(), "doctor", "-o", "json"], env=self.node.environment(),
                                  capture_output=True, timeout=PATIENCE_S, check=False)
            return [each for each in json.loads(done.stdout)["findings"] if each["id"].startswith("shards.")]

        finding, = wait_until(advice, PATIENCE_S, "the advice")
        self.assertRegex(finding["cause"], r"4 shards for 1 node with \d+ event loop")
        self.node.greyctl(None, *finding["command"].split()[1:])
        self.assertEqual(advice(), [])

        self.node.stop()
        self.cluster.replace["shards: 32"] = "shards: 8"
        self.node.write_config()
        self.node.start()
        self.cluster.wait_healthy()
        self.assertNotIn("storage.shards", str(self.get("cluster/status")["notices"]))


class ThreeNodes(SplitStatusCase):
    def test_reports_and_transfers_use_the_live_shards(self):
        self.start(3, 2)
        self.fill()
        self.split(0)
        self.cluster.wait_healthy()
        self.expect_series([1, 2, 3])
        self.expect_events(("split_started", [0, 2, 3]), ("split_committed", [0, 2, 3]))
        for document in ("replication", "stats"):
            self.assertEqual([(each["shard"], each["first_slot"], each["last_slot"], each["parent"])
                              for each in self.get(f"cluster/{document}")["shards"]],
                             [(1, 8192, 16383, None), (2, 0, 4095, 0), (3, 4096, 8191, 0)])
        self.assertRegex(self.node.greyctl(None, "cluster", "replication").stdout, r"(?m)^3 .* 4096-8191 +0$")
        self.assertEqual([each["shards"] for each in self.get("cluster/members")["members"]], [3, 3, 3])
        self.assertEqual(self.get("cluster/status")["shards"]["total"], 3)
        wait_until(lambda: self.get("cluster/status")["estimated_keys"] is not None, PATIENCE_S, "an estimate")
        wait_until(lambda: not any(each["unknown"] for each in self.get("cluster/stats")["loss"]["nodes"]),
                   PATIENCE_S, "the loss outlook")

        transfer = ("cluster", "transfer-leader", "--shard")
        self.assertIn("shard 0 has been split", self.node.greyctl(None, *transfer, "0", succeeds=False).stderr)
        self.assertIn("cluster replication lists", self.node.greyctl(None, *transfer, "4", succeeds=False).stderr)
        moved = self.cluster.administer("POST", "/v1/cluster/transfer", {"shard": 3, "to": "node-2"})
        self.assertEqual(moved["leader"], "node-2")
        self.cluster.administer("POST", "/v1/cluster/transfer", {"shard": "all", "from": "node-2"})
        self.assertNotIn("node-2", [each["leader"] for each in self.get("cluster/replication")["shards"]])


if __name__ == "__main__":
    main()
