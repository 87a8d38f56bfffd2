#!/usr/bin/env python3
"""Kills a node at each step of a split, of a restore and of the first start after a restore.

The node has no replicas that could hide a loss. RocksDB is encrypted, which LMDB does not support.
--sample covers a few of the steps.
"""
import os
import shutil
import subprocess
from pathlib import Path
from unittest import mock

from crashes_test import CrashSweep
from harness import PATIENCE_S, Settings, main, wait_until

EXCEPT_LOG_SEGMENTS = "!(*/segment-*)"  # concurrent writes would add steps without end


class Steps:
    engine = None
    sample_stride = None

    def setUp(self):
        super().setUp()
        self.stride = self.sample_stride if Settings.sample else 1
        self.prepare(encrypted=self.engine == "rocksdb", engine=self.engine)

    def check_nothing_is_plaintext(self):
        if self.engine == "rocksdb":
            self.assertEqual(self.markers.find(self.node), {})

    def splits(self):
        """Empty while the control group has no leader, as after a stall of the disk."""
        listing = self.node.call(None, "GET", "/v1/cluster/jobs")
        return [] if listing.status == 503 else [job for job in listing.json()["jobs"] if job["kind"] == "split"]

    def start_split(self):
        return self.splits() or self.node.call(None, "POST", "/v1/cluster/split", {"shard": 0}).status < 300

    def is_split(self):
        """Whether the job has succeeded and the node has deleted the parent."""
        groups = self.node.metrics().count("\ngrey_raft_leader{")
        return [job["phase"] for job in self.splits()] == ["done"] and groups == 4

    def test_split(self):
        def split(step):
            self.cluster.restart(self.node)
            with self.cluster.writing():
                self.arm(step)
                self.until_killed_or(self.start_split)
                self.until_killed_or(self.is_split)

        def check():
            wait_until(self.start_split, PATIENCE_S, "the split to start")
            wait_until(self.is_split, PATIENCE_S, lambda: f"the split to end: {self.splits()}", 0.1)
            self.check_nothing_is_plaintext()

        self.sweep(split, check, EXCEPT_LOG_SEGMENTS, self.stride)

    def back_up(self):
        self.cluster.restart(self.node)
        backup = Path(self.cluster.directory, "grey.snap")
        self.cluster.greyctl("snapshot", "create", "--output", str(backup))
        self.node.kill()
        return backup

    def restore(self, backup):
        """Returns whether it has succeeded. The node's log gets the output, which names the crash point."""
        command = [Settings.greyctl(), "snapshot", "restore", "--input", backup, "--config", self.node.config_file]
        with open(self.node.log_file, "ab") as log:
            done = subprocess.run(self.points.command(0, command), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                  timeout=2 * PATIENCE_S, check=False)
        return done.returncode == 0

    def check_start_is_refused(self):
        with mock.patch.object(self.node, "allowed_exits", {os.EX_DATAERR}):
            self.assertEqual(self.node.start().wait_exit(), os.EX_DATAERR)

    def test_restore(self):
        backup = self.back_up()

        def restore(step):
            shutil.rmtree(self.node.data_dir)
            self.before_operation()
            self.arm(step)
            has_succeeded = self.restore(backup)
            self.after_kill()
            self.arm(0)
            if Path(self.node.data_dir, "FORMAT.restoring").exists():
                self.assertFalse(has_succeeded)
                self.check_start_is_refused()
                self.assertTrue(self.restore(backup), self.node.log()[-1000:])
            elif not has_succeeded:
                self.restore(backup)  # refused if the kill came after the last step; the sweep checks the data
            self.start_armed(0)

        self.sweep(restore, self.check_nothing_is_plaintext, stride=self.stride)

    def test_first_start_after_a_restore(self):
        backup = self.back_up()
        shutil.rmtree(self.node.data_dir)
        self.assertTrue(self.restore(backup))
        Path(self.node.data_dir, "reserve").unlink(missing_ok=True)
        shutil.rmtree(self.saved)
        shutil.copytree(self.node.data_dir, self.saved)
        self.sweep(self.start_armed, self.cluster.write, stride=self.stride)


class EncryptedRocksDb(Steps, CrashSweep):
    engine = "rocksdb"
    sample_stride = 17


class Lmdb(Steps, CrashSweep):
    engine = "lmdb"
    sample_stride = 5


if __name__ == "__main__":
    main()
