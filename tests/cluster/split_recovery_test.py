#!/usr/bin/env python3
"""greyctl recover, fsck and repair during and after splits."""
import json
import os
import pathlib
import shutil
import subprocess

from backup_test import ONE_COPY
from harness import ClusterTest, Settings, main, shard_tags, wait_until
from members_test import greyctl
from recover_test import PATIENCE_S, restart, served

# One in each quarter of the slots.
KEYS = [f"{{{tag}}}key" for tag in shard_tags(4)]
FOUR_LANES = "\nplugins:\n  options:\n    raft:\n      lanes: 4\n"  # group G is in lane G % 4


def write_all(node, value):
    return [int(served(node, "put", key, value).etag.strip('"')) for key in KEYS]


def read_all(node):
    responses = [served(node, "get", key) for key in KEYS]
    return [response.body.decode() if response.status == 200 else response.status for response in responses]


def offline(node, *arguments):
    done = subprocess.run([Settings.greyctl(), *arguments, "--config", node.config_file], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S, check=False)
    return done.returncode, done.stdout


def delete_lanes(node, *lanes):
    for lane in lanes:
        shutil.rmtree(pathlib.Path(node.data_dir, f"raft/lane-{lane}"))


class SplitTest(ClusterTest):
    def start(self, count, raft_options=""):
        replace = {"shards: 32": "shards: 1", **(ONE_COPY if count == 1 else {})}
        self.cluster = self.make_cluster(count, replace, FOUR_LANES + raft_options).start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.node = self.cluster.nodes[0]
        self.run_greyctl("cluster", "finalize")
        self.revisions = [0] * len(KEYS)
        self.write("before")
        self.cluster.wait_caught_up(PATIENCE_S)
        return self.cluster.nodes

    def run_greyctl(self, *arguments):
        status, output = greyctl(self.node, *arguments)
        self.assertEqual(status, 0, f"greyctl {arguments}: {output}")
        return output

    def write(self, value):
        before, self.revisions = self.revisions, write_all(self.node, value)
        for old, new in zip(before, self.revisions):
            self.assertGreater(new, old)

    def assert_serves(self, values):
        self.assertEqual(read_all(self.node), values)
        self.write("recovered")

    def shards(self):
        return sorted(shard["shard"] for shard in self.node.document("/v1/cluster/replication")["shards"])

    def wait_for_deletion(self, shard):
        wait_until(lambda: f"shard {shard}: replica" in self.node.log(), PATIENCE_S, f"shard {shard} is deleted")

    def start_slow_split(self):
        """Returns during a copy that takes a minute."""
        for number in range(60):
            served(self.node, "put", f"bulk/{number}", os.urandom(64 << 10))
        self.run_greyctl("cluster", "set", "snapshot_rate=64KiB")
        self.run_greyctl("cluster", "split", "0", "--no-wait")
        wait_until(self.is_copying, PATIENCE_S, "the copy", 0.1)

    def is_copying(self):
        jobs = self.node.document("/v1/cluster/jobs")["jobs"]
        return any(shard["step"] == "copying" for job in jobs for shard in (job.get("split") or {}).get("shards", []))

    def assert_has_bulk(self):
        self.assertEqual(served(self.node, "request", "GET", "/v1/kv?prefix=bulk/&count_only=true").json()["count"], 60)


class Recover(SplitTest):
    def plan(self):
        """Returns the field `split` by shard."""
        lost = ",".join(node.id for node in self.cluster.nodes if not node.running())
        self.plan_file = os.path.join(self.cluster.directory, "plan.json")
        self.printed = self.run_greyctl("recover", "plan", "--lost", lost, "--output", self.plan_file,
                                        "--timeout", "30s")
        plan = json.loads(pathlib.Path(self.plan_file).read_text())
        self.digest = plan["digest"]
        return {group["group"] - 1: group.get("split") for group in plan["groups"] if group["group"]}

    def apply(self, *flags):
        return self.run_greyctl("recover", "apply", self.plan_file, "--confirm", self.digest, *flags)

    def lose_others(self):
        for node in self.cluster.nodes[1:]:
            node.kill()

    def split_without_finishing(self, count):
        """The parent stays while a voter of its children is down. This node then has every write."""
        second, third = self.start(count)[1:3]
        third.kill()
        self.run_greyctl("cluster", "split", "0")
        self.write("after")
        second.kill()

    def lose_lanes(self, *lanes):
        """Another survivor must then hold the new replicas of their groups."""
        self.assertEqual(self.node.stop(), 0)
        delete_lanes(self.node, *lanes)
        status, output = offline(self.node, "repair")
        self.assertEqual(status, 0, output)
        restart(self.node)

    def test_after_several_splits(self):
        self.start(3)
        for _ in range(2):
            self.run_greyctl("cluster", "split", "all")
        self.write("after")
        self.cluster.wait_caught_up(PATIENCE_S)
        self.lose_others()
        self.assertEqual(self.plan(), dict.fromkeys([3, 4, 5, 6]))
        self.apply()
        self.assert_serves(["after"] * 4)

    def test_during_the_copy(self):
        self.start(3)
        self.start_slow_split()
        self.write("during")
        with self.node.client() as client:
            wait_until(lambda: client.get(KEYS[-1], "?consistency=stale").body == b"during", PATIENCE_S, "replication")
        self.lose_others()
        planned = self.plan()
        self.assertIsNone(planned.pop(0))
        self.assertEqual(set(planned.values()), {"unused"})
        self.assertNotIn("--accept-empty", self.printed + self.apply())
        self.assert_serves(["during"] * 4)
        self.run_greyctl("cluster", "set", "snapshot_rate=1GiB")
        wait_until(lambda: len(self.shards()) == 2, PATIENCE_S, "the job splits the shard again", 0.1)
        self.assert_serves(["recovered"] * 4)
        self.assert_has_bulk()

    def test_the_survivor_has_missed_the_split(self):
        survivor, second, third = self.start(3)
        self.assertEqual(survivor.stop(), 0)
        self.node = second
        self.run_greyctl("cluster", "split", "0")
        self.write("lost")
        second.kill()
        third.kill()
        self.node = survivor
        restart(survivor)
        self.assertEqual(self.plan(), {0: None})
        self.apply()
        self.assert_serves(["before"] * 4)

    def test_a_retired_parent_is_deleted(self):
        self.split_without_finishing(3)
        self.assertEqual(self.plan(), {1: None, 2: None})
        self.apply()
        self.assert_serves(["after"] * 4)
        self.wait_for_deletion(0)

    def test_a_lost_child_is_reloaded_from_its_parent(self):
        self.split_without_finishing(4)
        self.lose_lanes(3)
        self.assertEqual(self.plan(), {0: None, 1: None, 2: "damaged"})
        self.assertIn("later writes may be missing from shard 2", self.printed)
        self.assertIn("--accept-empty", self.apply())
        self.apply("--accept-empty")
        self.assert_serves(["after", "after", "before", "before"])
        self.wait_for_deletion(0)

    def test_a_lost_parent_is_not_recreated(self):
        self.split_without_finishing(4)
        self.lose_lanes(1, 3)
        self.assertEqual(self.plan(), {0: "incomplete", 1: None, 2: None})
        self.apply("--accept-empty")
        self.assert_serves(["after", "after", 404, 404])


class Offline(SplitTest):
    def expect(self, wanted, *arguments):
        status, output = offline(self.node, *arguments)
        self.assertEqual(status == 0, wanted, output)
        return output

    def accept_loss(self):
        output = self.expect(True, "repair", "--accept-loss")
        self.expect(True, "fsck")
        restart(self.node)
        return output

    def split_twice(self):
        self.start(1)
        for _ in range(2):
            self.run_greyctl("cluster", "split", "all")
        for parent in range(3):  # until then, fsck reports on them too
            self.wait_for_deletion(parent)
        self.write("after")
        self.assertEqual(self.node.stop(), 0)
        self.expect(True, "fsck")

    def test_a_lost_log_names_only_shards_that_exist(self):
        self.split_twice()
        delete_lanes(self.node, 1)
        self.assertRegex(self.expect(False, "fsck"), r"lost entries for shard 4\b")
        self.assertRegex(self.accept_loss(), r"may be lost in shard 4\b")
        self.assert_serves(["after"] * 4)
        self.assertEqual(self.shards(), [3, 4, 5, 6])
        self.assertEqual(self.node.stop(), 0)
        delete_lanes(self.node, 0, 1, 2, 3)
        self.accept_loss()
        self.assert_serves(["recovered"] * 4)
        self.run_greyctl("cluster", "split", "3")
        self.assertEqual(self.shards(), [4, 5, 6, 7, 8])
        self.assert_serves(["recovered"] * 4)

    def test_the_logs_have_only_the_writes_after_a_split(self):
        self.split_twice()
        shutil.rmtree(pathlib.Path(self.node.data_dir, "rocksdb"))
        self.assertIn("truncated from the log for shards 3, 4, 5, 6", self.expect(False, "fsck"))
        self.assertIn("are lost in shards 3, 4, 5, 6", self.accept_loss())
        self.assert_serves(["after"] * 4)

    def test_a_lost_engine_and_a_lost_log_leave_the_other_shards(self):
        self.split_twice()
        shutil.rmtree(pathlib.Path(self.node.data_dir, "rocksdb"))
        delete_lanes(self.node, 1)
        self.accept_loss()
        self.assert_serves(["after", 404, "after", "after"])

    def test_a_child_replays_the_rest_of_a_truncated_log(self):
        self.start(1, "      log_budget: 16MiB\n      segment_size: 1MiB\n")
        self.run_greyctl("cluster", "split", "0")
        for _ in range(200):  # more than twice the budget
            served(self.node, "put", KEYS[0] + "filler", os.urandom(200_000))
        self.cluster.wait_logs_truncated(16)
        self.write("after")
        self.assertEqual(self.node.stop(), 0)
        shutil.rmtree(pathlib.Path(self.node.data_dir, "rocksdb"))
        self.assertRegex(self.expect(False, "fsck"), r"truncated from the log for shards 1, 2\b")
        self.assertRegex(self.accept_loss(), r"are lost in shards 1, 2\b")
        self.assertGreater(int(served(self.node, "get", KEYS[0]).etag.strip('"')), self.revisions[0])
        self.assert_serves(["after"] * 4)

    def test_a_lost_shard_map_is_not_replaced_by_the_first_one(self):
        self.split_twice()
        shutil.rmtree(pathlib.Path(self.node.data_dir, "rocksdb"))
        delete_lanes(self.node, 0)
        self.assertIn("shards were split", self.expect(False, "repair", "--accept-loss"))
        self.expect(False, "fsck")

    def test_a_copy_starts_again(self):
        self.start(1)
        self.start_slow_split()
        self.write("during")
        self.assertEqual(self.node.stop(), 0)
        self.expect(True, "fsck")
        delete_lanes(self.node, 2)
        self.accept_loss()
        self.run_greyctl("cluster", "set", "snapshot_rate=1GiB")
        wait_until(lambda: self.shards() == [1, 2], PATIENCE_S, "the split", 0.1)
        self.assert_serves(["during"] * 4)
        self.assert_has_bulk()


if __name__ == "__main__":
    main()
