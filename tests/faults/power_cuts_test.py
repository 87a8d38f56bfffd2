#!/usr/bin/env python3
"""Cuts the power at each step of a split, of a restore and of the first start after a restore.

The data directories are on an ext4 image, which is shut down without a flush after each kill. Everything that was
not synced is then lost. --sample covers a few of the steps.
"""
import fcntl
import itertools
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("cluster", "encryption")]
import namespaces  # noqa: E402
from bulk_crashes_test import EXCEPT_LOG_SEGMENTS, Steps  # noqa: E402
from crashes_test import MAX_STEPS, CrashPoints, CrashSweep  # noqa: E402
from encrypted_cluster import EncryptionTest  # noqa: E402
from harness import PATIENCE_S, Settings, Unanswered, main, report, wait_until  # noqa: E402

EXT4_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2
IMAGE_BYTES = 16 << 30  # sparse


class Disk:
    def __init__(self):
        self.directory = Path(tempfile.mkdtemp(prefix="grey-power-"))
        self.image, self.root = self.directory / "image", self.directory / "root"
        self.root.mkdir()
        with open(self.image, "wb") as image:
            image.truncate(IMAGE_BYTES)
        subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_journal_init=1", self.image], check=True)
        self.mount()

    def mount(self):
        # By default ext4 writes a file that replaces another, and its journal every five seconds.
        subprocess.run(["mount", "-o", "loop,noinit_itable,noauto_da_alloc,commit=600", self.image, self.root],
                       check=True)

    def sync(self):
        subprocess.run(["sync", "--file-system", self.root], check=True)

    def cut_power(self):
        """No process may use the disk."""
        unsynced = self.root / "unsynced"
        unsynced.write_text("lost")
        root = os.open(self.root, os.O_RDONLY)
        try:
            if os.fstat(root).st_dev == self.directory.stat().st_dev:
                raise AssertionError("the image is not mounted")
            fcntl.ioctl(root, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(root)
        subprocess.run(["umount", self.root], check=True)
        self.mount()
        assert not unsynced.exists(), "the power cut has lost nothing"

    def close(self):
        subprocess.run(["umount", "--lazy", self.root], check=True)
        shutil.rmtree(self.directory)


class OnDisk:
    def create(self, *arguments):
        self.disk = Disk()
        self.addCleanup(self.disk.close)
        cluster = super().create(*arguments)
        for node in cluster.nodes:
            node.data_dir = str(self.disk.root / node.id)
            node.write_config()
        return cluster

    def before_operation(self):
        self.disk.sync()

    def after_kill(self):
        self.disk.cut_power()


class EncryptedRocksDb(OnDisk, Steps, CrashSweep):
    engine = "rocksdb"
    sample_stride = 19


class Lmdb(OnDisk, Steps, CrashSweep):
    engine = "lmdb"
    sample_stride = 6

    def test_split(self):
        """Every step, because after one of them a new shard has data and no log, which fsck must accept."""
        self.stride, self.runs_fsck = 1, True
        super().test_split()


class OneNodesCrashPoints(CrashPoints):
    paths = EXCEPT_LOG_SEGMENTS
    index = 0

    def command(self, index, command):
        return super().command(index, command) if index == self.index else command


def phases_of_splits(listing):
    return {job["subject"]: job["phase"] for job in listing["jobs"] if job["kind"] == "split"}


class MixedEngines(OnDisk, EncryptionTest):
    """All nodes lose power when one of them reaches its step. Each step has a split of its own."""

    def setUp(self):
        super().setUp()
        self.points = OneNodesCrashPoints()
        cluster = self.create(3, False, self.points)
        cluster.use_key_file(cluster.nodes[0])
        config = Path(cluster.nodes[1].config_file)
        config.write_text(config.read_text().replace("engine: rocksdb", "engine: lmdb"))
        self.points.control = Path(cluster.directory, "crash-step")
        self.points.control.touch()
        for node in cluster.nodes:
            node.allowed_exits = {-signal.SIGKILL}

    def split_phases(self):
        return phases_of_splits(self.cluster.nodes[2].document("/v1/cluster/jobs"))

    def start_split(self, shard):
        """Returns whether it has a job. Either request fails if the crash comes first."""
        node = self.cluster.nodes[2]
        listing = node.call(None, "GET", "/v1/cluster/jobs")
        if listing.status in (503, 504):
            return False
        return (f"shard {shard}" in phases_of_splits(listing.json())
                or node.call(None, "POST", "/v1/cluster/split", {"shard": shard}).status < 300)

    def is_split(self, shards):
        return all(node.metrics().count("\ngrey_raft_leader{") == shards + 1 for node in self.cluster.nodes)

    def sweep(self, index, sample_stride):
        cluster, victim = self.cluster, self.cluster.nodes[index]
        self.points.index = index
        self.max_retried_requests += MAX_STEPS  # the first requests after each restart
        cluster.start().wait_healthy()
        cluster.greyctl("cluster", "finalize")
        self.assertTrue(Path(cluster.nodes[1].data_dir, "lmdb").is_dir())
        for count, step in enumerate(itertools.count(1, sample_stride if Settings.sample else 1)):
            self.assertLess(step, MAX_STEPS)
            # An attempt whose copies were all interrupted leaves a gap in the numbers.
            live = [each["shard"] for each in cluster.administer("GET", "/v1/cluster/replication")["shards"]]
            shard, shards = min(live), len(live) + 1
            cluster.write(count=40)
            with cluster.writing():
                self.points.control.write_bytes(bytes(step))
                wait_until(lambda shard=shard: not victim.running() or self.start_split(shard), PATIENCE_S,
                           "the split to start", 0.1)
                self.wait_for_crash_or_split(victim, shards)
                has_crashed = not victim.running()
                for node in cluster.nodes:
                    node.kill()
            self.points.control.write_bytes(b"")
            self.after_kill()
            cluster.restart(*cluster.nodes)
            wait_until(lambda shard=shard: self.start_split(shard), PATIENCE_S, "the split to start", 0.1)
            wait_until(lambda shards=shards: self.is_split(shards) and set(self.split_phases().values()) == {"done"},
                       2 * PATIENCE_S, lambda: f"the split to end: {self.split_phases()}", 0.1)
            self.assert_intact()
            if not has_crashed:
                break
        report(f"cut the power at {count} steps")
        self.assertGreater(count, 1)

    def wait_for_crash_or_split(self, victim, shards):
        def has_ended():
            try:
                return not victim.running() or self.is_split(shards)
            except (OSError, Unanswered):
                return False

        wait_until(has_ended, PATIENCE_S, "a crash or the end of the split")

    def test_steps_of_encrypted_rocksdb(self):
        self.sweep(0, 13)

    def test_steps_of_lmdb(self):
        self.sweep(1, 5)


if __name__ == "__main__":
    if reason := namespaces.why_no_own_mounts():
        print(f"skipped: {reason}")
        sys.exit(namespaces.SKIPPED)
    main()
