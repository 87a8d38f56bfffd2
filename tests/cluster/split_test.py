#!/usr/bin/env python3
"""Split jobs: by request and by size, their refusals, and what survives them."""
import contextlib
import json
import platform
import random
import shutil
import threading
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from access_fixture import PATIENCE_S, AccessCluster
from harness import SOURCE_DIR, ClusterTest, Settings, main, make_directory, quote, shard_of, shard_tags, wait_until
from resp_client import wait_until_finalized

SPLIT = "/v1/cluster/split"
SETTINGS = "/v1/cluster/settings"
SESSION = {"Grey-Client-Id": "0123456789abcdef" * 2, "Grey-Serial": "1"}
SLOW = {"snapshot_rate": 64 << 10}


class SplitTest(ClusterTest):
    def start(self, count=3, shards=2, engine="rocksdb", configure=None, network=None, greyd=None):
        self.cluster = cluster = AccessCluster(count, shards, configure=configure, network=network)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        cluster.greyd = greyd or cluster.greyd
        for node, own in zip(cluster.nodes, [engine] * count if isinstance(engine, str) else engine):
            cluster.replace["engine: rocksdb"] = f"engine: {own}"
            node.write_config()
        wait_until_finalized(cluster.start())
        self.node = cluster.nodes[0]
        self.stored = {}
        return cluster

    def fill(self, count, size=10, prefix="key-"):
        with self.node.client(PATIENCE_S) as client:
            for number in range(count):
                key, value = f"{prefix}{number}", random.randbytes(size)
                response = client.put(key, value)
                self.assertEqual(response.status, 200, response)
                self.stored[key] = (value, response.etag)

    def assert_intact(self):
        for key, expected in self.stored.items():
            response = self.node.served(None, "GET", f"/v1/kv/{quote(key)}")
            self.assertEqual((response.body, response.etag), expected, key)

    def ctl(self, *arguments, succeeds=True):
        done = self.node.greyctl(None, "cluster", *arguments, succeeds=succeeds)
        return done.stdout if succeeds else done.stderr

    def replication(self):
        return self.cluster.administer("GET", "/v1/cluster/replication")["shards"]

    def wait_for_shards(self, expected):
        wait_until(lambda: [each["shard"] for each in self.replication()] == expected, PATIENCE_S,
                   lambda: f"the shards {expected}: {self.replication()}", 0.1)

    def jobs(self):
        jobs = self.cluster.administer("GET", "/v1/cluster/jobs")["jobs"]
        return [job for job in jobs if job["kind"] == "split"]

    def wait_for_job(self, condition):
        """Returns the newest split job."""
        return wait_until(lambda: next(filter(condition, self.jobs()[:1]), None), PATIENCE_S,
                          lambda: f"a step of {self.jobs()}", 0.1)

    def start_slow_split(self):
        """Of shard 0. It copies for at least a minute."""
        self.fill(40, 256 << 10)
        self.cluster.administer("PATCH", SETTINGS, SLOW)
        job = json.loads(self.ctl("split", "0", "--no-wait", "-o", "json"))["job"]
        self.wait_for_job(lambda job: job.get("split") and job["split"]["shards"][0]["step"] == "copying")
        return job

    def wait_for_groups(self, count):
        """Until every node has that many Raft groups, including the control group."""
        def groups(node):
            return node.metrics().count("\ngrey_raft_leader{")

        wait_until(lambda: all(groups(node) == count for node in self.cluster.running()), PATIENCE_S,
                   lambda: f"{count} groups: {[groups(node) for node in self.cluster.running()]}", 0.1)


class Engines(SplitTest):
    def check_what_survives(self):
        self.fill(40)
        with self.node.client(PATIENCE_S) as client:
            once = client.put("once", "1", headers=SESSION)
            self.assertEqual(client.put("once", "2").status, 200)
            self.assertEqual(client.put("expiring", "v", "?ttl=1h").status, 200)
            lease = client.request("POST", "/v1/leases?ttl=1h").json()["lease"]
            for number in range(8):
                self.assertEqual(client.put(f"leased-{number}", "v", f"?lease={lease}").status, 200)

        output = self.node.greyctl(None, "lock", "held", "--", Settings.greyctl(), "cluster", "split", "all").stdout
        self.assertIn("split 2 of 2 shards; the cluster has 4", output)
        self.assertEqual(self.ctl("split", "3"), "split shard 3 into shards 6 and 7\n")
        self.wait_for_shards([2, 4, 5, 6, 7])
        self.wait_for_groups(6)
        self.assert_intact()
        with self.node.client(PATIENCE_S) as client:
            self.assertEqual(client.put("once", "1", headers=SESSION).etag, once.etag)
            self.assertEqual(client.get("once").body, b"2")
            self.assertIn("ttl", client.scan_all(prefix="expiring")[0][0])
            self.assertEqual(len(client.scan_all(prefix="leased-")[0]), 8)
            self.assertEqual(client.request("POST", f"/v1/leases/{lease}").status, 200)
            self.assertLess(client.request("DELETE", f"/v1/leases/{lease}").status, 300)
            wait_until(lambda: not client.scan_all(prefix="leased-")[0], PATIENCE_S, "the end of the lease")
            value, etag = self.stored["key-0"]
            changed = client.put("key-0", value, headers={"If-Match": etag})
            self.assertGreater(int(changed.etag.strip('"')), int(etag.strip('"')))
            self.stored["key-0"] = (value, changed.etag)

        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.wait_for_shards([2, 4, 5, 6, 7])
        self.wait_for_groups(6)
        self.assert_intact()

    def test_rocksdb(self):
        self.start()
        self.check_what_survives()

    def test_lmdb(self):
        self.start(engine="lmdb")
        self.check_what_survives()

    @unittest.skipUnless(platform.machine() == "x86_64", "the archived plugins are built for x86-64")
    def test_the_archived_engine(self):
        directory = make_directory("archived-")
        self.addCleanup(shutil.rmtree, directory)
        Path(shutil.copy(Path(SOURCE_DIR, "tests/abi/sdk-1.0/storage_gcc.so"), directory)).chmod(0o755)
        self.start(1, engine="old_storage", configure=lambda _, sections: sections["plugins"].update(path=[directory]))
        self.check_what_survives()


class Jobs(SplitTest):
    def test_writers_do_not_outrun_a_slow_split(self):
        self.start(1, shards=1)
        self.start_slow_split()
        stop = threading.Event()

        def write(key):
            """Returns whether the split ended before 64 MiB were written."""
            with self.node.client(PATIENCE_S) as client:
                for _ in range(1024):
                    value = random.randbytes(64 << 10)
                    response = client.put(key, value)
                    self.assertEqual(response.status, 200, response)
                    self.stored[key] = (value, response.etag)
                    if stop.wait(0.01):
                        return True
            return False

        with ThreadPoolExecutor(8) as pool:
            writers = pool.map(write, [f"hot-{number}" for number in range(8)])
            try:
                self.wait_for_shards([1, 2])
            finally:
                stop.set()
            self.assertTrue(all(writers))
        self.assert_intact()

    def test_refusals(self):
        cluster = self.start(1)
        for body in ({}, {"shard": -1}, {"shard": "0"}, {"shard": 0, "dryrun": True}, {"shard": 0, "dry_run": 1},
                     {"shard": 0, "request_id": 0}, "{"):
            self.assertEqual(self.node.served(None, "POST", SPLIT, body).status, 400, body)
        self.assertIn("no such shard: 2", self.ctl("split", "2", succeeds=False))
        self.assertIn("invalid shard", self.ctl("split", "first", succeeds=False))
        self.assertRegex(self.ctl("split", "all", "--dry-run"), r"(?s)\n1 +8192 .*node-1.* from 2 to 4 shards")
        self.assertEqual(self.jobs(), [])

        self.fill(120, prefix=f"{{{shard_tags(2)[1]}}}")
        self.assertRegex(self.ctl("split", "all", succeeds=False),
                         "split 1 of 2 shards.* shard 1 was not split: one hash tag fills it")
        self.assertIn("already split; its keys are in shards 2 and 3", self.ctl("split", "0", succeeds=False))
        self.assertIn("abandoned split; its keys are in shard 1", self.ctl("split", "4", succeeds=False))
        self.wait_for_groups(4)
        self.assertIn("the cluster has 4 shards", self.ctl("split", "--to", "4"))  # it passes over shard 1
        self.assertNotEqual(json.loads(self.ctl("split", "--to", "5", "--no-wait", "-o", "json"))["subject"], "shard 1")
        self.assertIn("the cluster has 5 shards", self.ctl("split", "--to", "5"))
        self.assert_intact()
        cluster.wait_healthy(PATIENCE_S)

    def test_a_retry_with_a_request_id_returns_the_ended_job(self):
        cluster = self.start(1)
        body = {"shard": "all", "request_id": 7}
        job = self.node.served(None, "POST", SPLIT, body).json()["job"]
        self.wait_for_job(lambda each: each["done"])
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        cluster.wait_healthy(PATIENCE_S)
        repeated = self.node.served(None, "POST", SPLIT, body).json()
        self.assertEqual((repeated["job"], repeated["phase"], len(self.replication())), (job, "done", 4))
        self.assertGreater(self.node.served(None, "POST", SPLIT, {**body, "request_id": 8}).json()["job"], job)

    def test_a_cancelled_split_leaves_nothing_and_a_node_may_be_down(self):
        cluster = self.start()
        job = self.start_slow_split()
        self.assertEqual(cluster.nodes[1].served(None, "POST", SPLIT, {"shard": 0}).json()["job"], job)
        self.assertEqual(self.ctl("jobs", "--cancel", str(job)), f"job {job} is cancelled\n")
        self.wait_for_groups(3)
        self.wait_for_shards([0, 1])

        cluster.administer("PATCH", SETTINGS, {"snapshot_rate": None})
        cluster.nodes[2].kill()
        self.assertRegex(self.ctl("split", "0"), "into shards 4 and 5; the old data is deleted once node-3 is back")
        self.assert_intact()
        cluster.nodes[2].start()
        cluster.wait_healthy(PATIENCE_S)
        self.wait_for_groups(4)

        def used():
            return sum(table.stat().st_size for table in Path(self.node.data_dir).glob("rocksdb/*.sst"))

        def has_one_copy():
            with contextlib.suppress(FileNotFoundError):  # a compaction has deleted a table
                return used() < 13 << 20

        wait_until(has_one_copy, PATIENCE_S, lambda: f"one copy of the 10 MiB: {used()} bytes", 0.1)

    def test_a_drain_interrupts_a_split_which_is_planned_again(self):
        cluster = self.start(shards=1)
        cluster.administer("PATCH", SETTINGS, {"replication_factor": 2})
        self.ctl("wait", "--balanced")
        leaving = max(replica["node"] for replica in self.replication()[0]["replicas"])
        self.start_slow_split()
        self.node.call(None, "DELETE", f"/v1/cluster/members/{leaving}?timeout=500ms")
        self.wait_for_job(lambda job: f"{leaving} was leaving" in " ".join(job["blockers"]))
        cluster.administer("PATCH", SETTINGS, {"snapshot_rate": None})
        self.assertEqual(self.wait_for_job(lambda job: job["done"])["note"], "split shard 0 into shards 3 and 4")
        self.ctl("remove-member", leaving)
        self.assert_intact()

    def test_a_large_shard_splits_automatically_and_the_nodes_even_out(self):
        cluster = self.start(shards=3)
        self.assertRegex(self.ctl("set"), r"split_size.* 4(\.0)? GiB")
        cluster.administer("PATCH", SETTINGS, {"replication_factor": 1, "split_size": 0})
        self.ctl("wait", "--balanced")
        self.ctl("split", "0")
        self.ctl("split", "1")
        with self.node.client(PATIENCE_S) as client:
            for key in [key for key in map(str, range(200)) if shard_of(key, 3) == 2][:24]:
                value = random.randbytes(256 << 10)
                self.stored[key] = (value, client.put(key, value).etag)
        for node in cluster.nodes:  # which renews their size estimates
            node.stop(PATIENCE_S)
        cluster.start().wait_healthy(PATIENCE_S)

        self.ctl("set", "split_size=5MiB")
        job = self.wait_for_job(lambda job: job["subject"] == "shard 2 (automatic)" and job["done"])
        self.assertEqual(job["phase"], "done", job)
        self.ctl("wait", "--balanced")
        self.wait_for_shards([3, 4, 5, 6, 7, 8])
        self.wait_for_groups(3)
        self.assertEqual(Counter(shard["leader"] for shard in self.replication()),
                         {node.id: 2 for node in cluster.nodes})
        self.assert_intact()


if __name__ == "__main__":
    main()
