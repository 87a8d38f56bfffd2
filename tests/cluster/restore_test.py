#!/usr/bin/env python3
"""A cluster never adopts another history's data, and revisions rise across every break in its own history."""
import json
import pathlib
import shutil
import subprocess

from access_fixture import PATIENCE_S, AccessTest
from backup_test import greyctl
from harness import Settings, main, wait_until
from recover_test import KEYS, SHARDS, read_all, restart, served, write_all


class RestoreTest(AccessTest):
    def start(self, count):
        options = {"kv": {"wiped_after": "1s", "bootstrap_wait": "0s"}}
        self.cluster = self.start_cluster(count, SHARDS, options)
        self.cluster.nodes[0].greyctl(None, "cluster", "finalize")
        self.highest = max(write_all(self.cluster.nodes[0], "old"))
        return self.cluster.nodes

    def back_up(self, name, *flags):
        path = pathlib.Path(self.cluster.directory, name)
        self.cluster.running()[0].greyctl(self.cluster.admin, "snapshot", "create", "--output", str(path), *flags)
        return path

    def restore(self, node, backup, *flags):
        if node.running():
            node.kill()
        shutil.rmtree(node.data_dir)
        done = greyctl("snapshot", "restore", "--input", backup, "--config", node.config_file, *flags)
        self.assertEqual(done.returncode, 0, done.stderr)


class ForeignData(RestoreTest):
    def test_a_restored_node_joins_a_running_cluster_without_the_backup(self):
        self.start(1)
        self.cluster.enable()
        backup = self.back_up("with-access-rules")
        first, _, restored = self.start(3)
        write_all(first, "new")
        self.restore(restored, backup)
        restored.start()
        for _ in range(2):
            self.cluster.wait_healthy(PATIENCE_S)
            self.assertEqual(read_all(restored), ["new"] * SHARDS)
            first.greyctl(None, "cluster", "verify")
            restart(restored)
        self.assertIn("discarding the restored backup", restored.log())

    def assert_refuses_to_start(self, node, status=65):
        refusals = node.log().count("data is from another node")
        node.start()
        self.assertEqual(node.wait_exit(), status)
        self.assertGreater(node.log().count("data is from another node"), refusals)

    def test_an_engine_of_another_history_prevents_the_start(self):
        other, = self.start(1)
        backup = self.back_up("backup")
        other.stop()
        node, = self.start(1)
        write_all(node, "new")
        node.stop()
        engine = pathlib.Path(node.data_dir, "rocksdb")
        own = engine.rename(pathlib.Path(self.cluster.directory, "own"))
        for _ in ("another cluster's", "restored"):
            shutil.copytree(pathlib.Path(other.data_dir, "rocksdb"), engine)
            self.assert_refuses_to_start(node)
            self.assertIn("data is from another node", greyctl("fsck", "--config", node.config_file).stdout)
            shutil.rmtree(engine)
            self.restore(other, backup)
        own.rename(engine)
        restart(node)
        self.assertEqual(read_all(node), ["new"] * SHARDS)

        pathlib.Path(other.data_dir, "service_kv/restored").unlink()  # the restore is incomplete
        self.assert_refuses_to_start(other)
        self.assertIn("incomplete restore", greyctl("fsck", "--config", other.config_file).stdout)

    def test_a_single_node_does_not_start_without_its_restored_data(self):
        node, = self.start(1)
        self.restore(node, self.back_up("backup"))
        shutil.rmtree(pathlib.Path(node.data_dir, "rocksdb"))
        node.start()
        self.assertNotEqual(node.wait_exit(), 0)
        self.assertIn("restore again", node.log())

    def test_one_repair_replaces_a_lost_identity_and_log(self):
        node = self.start(3)[2]
        node.stop()
        shutil.rmtree(pathlib.Path(node.data_dir, "raft"))
        pathlib.Path(node.data_dir, "identity").unlink()
        node.greyctl(None, "repair", "--config", node.config_file)
        node.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(read_all(node), ["old"] * SHARDS)

    def test_a_restore_ends_with_greyctl(self):
        node, = self.start(1)
        backup = self.back_up("backup")
        node.stop()
        shutil.rmtree(node.data_dir)
        command = [Settings.greyctl(), "snapshot", "restore", "--input", "-", "--config", node.config_file]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as interrupted:
            wait_until(pathlib.Path(node.data_dir, "FORMAT.restoring").exists, PATIENCE_S, "the restore to begin")
            interrupted.kill()
            wait_until(lambda: greyctl("snapshot", "restore", "--input", backup, "--config",
                                       node.config_file).returncode == 0, PATIENCE_S, "another restore", 0.2)

    def test_another_clusters_database_files_are_refused_without_their_marker(self):
        other, = self.start(1)
        other.stop()
        node, = self.start(1)
        node.stop()
        engine = pathlib.Path(node.data_dir, "rocksdb")
        shutil.rmtree(engine)
        shutil.copytree(pathlib.Path(other.data_dir, "rocksdb"), engine, ignore=shutil.ignore_patterns("OWNER-*"))
        for _ in range(2):
            self.assert_refuses_to_start(node, status=1)


class Revisions(RestoreTest):
    def assert_rises(self, revisions):
        self.assertGreater(min(revisions), self.highest)
        self.highest = max(revisions)
        self.assertLess(self.highest, 1 << 51)

    def restore_all(self, backup, *flags_of_last_node):
        for node in self.cluster.nodes:
            self.restore(node, backup, *(flags_of_last_node if node is self.cluster.nodes[-1] else ()))
        self.cluster.start().wait_healthy(PATIENCE_S)
        first = self.cluster.nodes[0]
        self.assert_rises([int(served(first, "get", key).etag.strip('"')) for key in KEYS])
        first.greyctl(None, "cluster", "verify")
        self.assert_rises(write_all(first, "restored"))

    def recover(self, survivor):
        self.cluster.wait_caught_up(PATIENCE_S)
        lost = [node for node in self.cluster.running() if node is not survivor]
        for node in lost:
            node.kill()
        plan = survivor.greyctl(None, "recover", "plan", "--lost", ",".join(node.id for node in lost),
                                "--output", "plan.json", "-o", "json", "--timeout", "30s")
        survivor.greyctl(None, "recover", "apply", "plan.json", "--confirm", json.loads(plan.stdout)["digest"],
                         "--accept-empty")
        self.assert_rises(write_all(survivor, "recovered"))

    def test_restore_recover_restore(self):
        first, _, _ = self.start(3)
        backup = self.back_up("backup")
        self.restore_all(backup)
        self.recover(first)
        self.restore_all(self.back_up("stale", "--consistency", "stale"))
        self.restore_all(backup)

    def test_a_minimum_on_one_node_holds_for_added_nodes_and_later_backups(self):
        first, _, _ = self.start(3)
        self.highest = 1 << 50
        self.restore_all(self.back_up("before"), "--min-revision", str(self.highest))
        backup = self.back_up("after")
        first.kill()
        shutil.rmtree(first.data_dir)
        first.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.recover(first)
        self.restore_all(backup)
        refused = greyctl("snapshot", "restore", "--input", backup, "--config", first.config_file,
                          "--min-revision", str((1 << 50) + 1))
        self.assertIn("--min-revision", refused.stderr)

    def test_restores_and_lossy_repairs(self):
        node, = self.start(1)
        for number in range(12):  # they sort before KEYS[0], which is then not in its shard's first page
            served(node, "put", f"{number}{KEYS[0]}", "v" * 900_000)
        backup = self.back_up("backup")
        self.restore_all(backup)
        for _ in range(2):
            node.kill()
            for lost in [*pathlib.Path(node.data_dir).glob("raft/lane-*"), pathlib.Path(node.data_dir, "rocksdb")]:
                shutil.rmtree(lost)
            node.greyctl(None, "repair", "--config", node.config_file, "--accept-loss")
            restart(node)
            self.assert_rises(write_all(node, "repaired"))
        self.restore_all(backup)


if __name__ == "__main__":
    main()
