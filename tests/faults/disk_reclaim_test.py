#!/usr/bin/env python3
"""A disk that the store has filled with its own data: deleting keys makes it writable again without a restart.

The `Long*` classes are not part of the default CI run."""
import os
import random
import shutil
import subprocess
import sys
import time

import namespaces
import paths  # noqa: F401
from harness import ClusterTest, main, report, wait_until

VALUE_BYTES = 256 << 10
PATIENCE_S = 120
SETTLED_S = 6  # writes refused for this long: the node has freed all it can


def value_of(key):
    return random.Random(key).randbytes(VALUE_BYTES)


def command(*words):
    subprocess.run(words, check=True, capture_output=True)


class SmallDisks(ClusterTest):
    engine = "rocksdb"

    def mount(self, directory, size_mib):
        command("mount", "-t", "tmpfs", "-o", f"size={size_mib}m", "tmpfs", directory)

    def start(self, *sizes_mib, more=""):
        replace = {"engine: rocksdb": f"engine: {self.engine}"}
        if len(sizes_mib) == 1:
            replace.update({rf"{name}: \d": f"{name}: 1"
                            for name in ("replication_factor", "write_quorum", "read_quorum")})
        self.cluster = self.make_cluster(len(sizes_mib), replace=replace, more=more)
        for node, size_mib in zip(self.cluster.nodes, sizes_mib):
            os.makedirs(node.data_dir)
            self.mount(node.data_dir, size_mib)
            self.addCleanup(command, "umount", "-l", node.data_dir)
            os.chmod(node.data_dir, 0o750)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.node = self.cluster.nodes[0]
        self.client = self.node.client(PATIENCE_S)
        self.addCleanup(self.client.close)

    def free_mib(self):
        return [shutil.disk_usage(node.data_dir).free >> 20 for node in self.cluster.nodes]

    def fill(self, prefix):
        """Writes until the refusals persist, and returns the acknowledged keys."""
        keys = []
        accepted_at = time.monotonic()
        while True:
            key = f"{prefix}/{len(keys)}"
            answer = self.client.put(key, value_of(key))
            waited_s = time.monotonic() - accepted_at
            if answer.status == 200:
                keys.append(key)
                accepted_at = time.monotonic()
            elif answer.status == 507 and waited_s > SETTLED_S and self.node.state() == "read_only":
                report(f"full with {len(keys) * VALUE_BYTES >> 20} MiB of values, MiB free: {self.free_mib()}")
                return keys
            else:
                self.assertLess(waited_s, PATIENCE_S, f"{answer} in state {self.node.state()}")
                time.sleep(0.1)

    def delete(self, keys):
        for key in keys:
            wait_until(lambda key=key: self.client.delete(key).status in (204, 404), PATIENCE_S, f"delete of {key}")

    def check_writable(self, count):
        began = time.monotonic()
        for number in range(count):
            key = f"after/{number}"
            wait_until(lambda key=key: self.client.put(key, value_of(key)).status == 200, PATIENCE_S,
                       lambda key=key: f"put of {key}, MiB free: {self.free_mib()}", 0.1)
        self.cluster.wait_healthy(PATIENCE_S)
        report(f"writable and healthy after {time.monotonic() - began:.1f} s, MiB free: {self.free_mib()}")

    def check_kept(self, keys):
        for key in keys:
            self.assertTrue(self.client.get(key).body == value_of(key), key)

    def fill_and_delete_half(self, prefix="key"):
        """Every second key stays, so that no file becomes garbage as a whole."""
        keys = self.fill(prefix)
        self.assertEqual(self.client.request("GET", "/readyz").status, 200)
        self.delete(keys[::2])
        self.check_writable(len(keys) // 10)
        self.check_kept(keys[1::2])
        return keys


class OneNode(SmallDisks):
    def test_deletes_free_space(self):
        self.start(500)
        keys = self.fill_and_delete_half()
        self.node.kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.client.close()
        self.check_kept(keys[1::2])
        self.assertEqual({self.client.get(key).status for key in keys[::2]}, {404})


class OneNodeLmdb(OneNode):
    engine = "lmdb"


class LongStop(SmallDisks):
    engine = "lmdb"

    def test_stop_with_a_full_engine(self):
        self.start(250, more="\nplugins: {options: {raft: {min_free: 0}, lmdb: {write_buffer: 4MiB}}}\n")
        keys = self.fill("key")
        self.assertIn("storage engine has no space", str(self.node.document("/v1/cluster/status")["problems"]))
        self.node.stop(60)
        command("mount", "-o", "remount,size=1g", self.node.data_dir)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.client.close()
        self.check_kept(keys)


class LongCluster(SmallDisks):
    def test_equal_disks(self):
        self.start(600, 600, 600)
        self.delete(self.fill_and_delete_half("first"))
        self.fill_and_delete_half("second")

    def test_leader_with_a_larger_disk_does_not_overfill_its_quorum(self):
        self.start(2000, 550, 580)
        self.fill_and_delete_half()

    def test_follower_with_a_smaller_disk_recovers_when_everything_is_deleted(self):
        self.start(2000, 2000, 300)
        keys = [f"key/{number}" for number in range((400 << 20) // VALUE_BYTES)]
        for key in keys:
            wait_until(lambda key=key: self.client.put(key, value_of(key)).status == 200, PATIENCE_S, f"put of {key}")
        time.sleep(2 * SETTLED_S)  # the leaders offer snapshots that do not fit
        report(f"written, MiB free: {self.free_mib()}")
        self.assertEqual(self.node.state(), "degraded")
        self.delete(keys)
        self.check_writable(100)
        self.cluster.nodes[1].kill()
        for key in keys[:100]:  # the small node is now part of every quorum
            wait_until(lambda key=key: self.client.put(key, b"new").status == 200, PATIENCE_S, f"put of {key}")


class LongClusterLmdb(LongCluster):
    engine = "lmdb"


class LongBtrfs(SmallDisks):
    def mount(self, directory, size_mib):
        image = f"{directory}.image"
        with open(image, "wb") as file:
            file.truncate(size_mib << 20)
        try:
            command("mkfs.btrfs", "-q", image)
            command("mount", "-o", "loop,commit=300", image, directory)
        except (OSError, subprocess.CalledProcessError) as error:
            self.skipTest(f"cannot mount btrfs: {error}")

    def test_deletes_free_space(self):
        self.start(800)
        self.fill_and_delete_half()

    def test_space_of_another_programs_deleted_file_is_used_before_the_next_commit(self):
        self.start(800)
        other = os.path.join(self.node.data_dir, "other")
        # Enough stays free that no write fails, because btrfs commits early when one does.
        command("fallocate", "--length", f"{self.free_mib()[0] - 40}MiB", other)
        command("sync", "--file-system", other)
        wait_until(lambda: self.client.put("key", b"value").status == 507, PATIENCE_S, "a refused put", 0.1)
        os.remove(other)
        self.check_writable(1)

    def test_quota(self):
        """statvfs does not show this quota: writes fail with EDQUOT on a disk that looks empty."""
        self.start(2000)
        command("btrfs", "quota", "enable", self.node.data_dir)
        command("btrfs", "quota", "rescan", "-w", self.node.data_dir)
        command("btrfs", "qgroup", "limit", "450M", self.node.data_dir)
        keys = self.fill("key")
        command("btrfs", "qgroup", "limit", "none", self.node.data_dir)
        self.check_writable(len(keys))
        self.check_kept(keys)


class LongBtrfsLmdb(LongBtrfs):
    engine = "lmdb"

    def test_deletes_free_space(self):
        """btrfs frees an extent only when all of it is a hole, so scattered deletes are not enough."""
        self.start(800)
        keys = self.fill("key")
        half = len(keys) // 2
        self.delete(keys[:half])
        self.check_writable(len(keys) // 10)
        self.check_kept(keys[half:])


if __name__ == "__main__":
    reason = namespaces.why_no_own_mounts()
    if reason:
        print(f"skipped: no small disk can be mounted: {reason}", flush=True)
        sys.exit(namespaces.SKIPPED)
    main()
