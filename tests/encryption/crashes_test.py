#!/usr/bin/env python3
"""Kills a node at each step of enabling, rotation, rewriting and the destruction of keys.

The node has no replicas that could hide a loss.

--sample covers every step on the key ring and FORMAT, and a few of the others.
"""
import contextlib
import itertools
import re
import shutil
import signal
from pathlib import Path

from encrypted_cluster import EncryptionTest
from harness import PATIENCE_S, Loopback, Settings, Unanswered, main, report, wait_until
from markers import Markers

KEY_FILES = "*/@(keyring|FORMAT)*"
SAMPLE_STRIDE = 7
MAX_STEPS = 500


class CrashPoints(Loopback):
    """Preloads crash_points.cc while `control` is set."""

    control = None
    paths = "*"

    def command(self, index, command):
        if not self.control:
            return command
        return ["env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/encryption", "LD_PRELOAD=libcrash_points.so",
                f"GREY_CRASH_FILE={self.control}", f"GREY_CRASH_PATHS={self.paths}", *command]


class CrashSweep(EncryptionTest):
    runs_fsck = False  # also with --sample

    def prepare(self, encrypted, engine="rocksdb"):
        """Saves a data directory with some writes in tables, and others only in the log."""
        self.points, self.markers = CrashPoints(), Markers()
        cluster = self.start(1, encrypted, self.points, engine)
        self.node, = cluster.nodes
        self.markers.write(cluster)
        cluster.restart(self.node)
        cluster.write(self.markers.text["http value"])
        self.node.kill()
        Path(self.node.data_dir, "reserve").unlink()
        self.saved = shutil.copytree(self.node.data_dir, Path(cluster.directory, "saved"))
        if engine == "rocksdb":
            cluster.use_key_file(self.node)

    def arm(self, step):
        self.points.control.write_bytes(bytes(step))

    def until_killed_or(self, condition):
        def ended():
            with contextlib.suppress(Unanswered):
                return not self.node.running() or condition()

        wait_until(ended, PATIENCE_S, "a crash or the end of the operation")

    def before_operation(self):
        """For a subclass that cuts the power: what the test has written must survive that."""

    def after_kill(self):
        """For a subclass that cuts the power."""

    def crashes(self):
        return re.findall(r"crash point: (\w+) .*/(.*)", self.node.log())

    def sweep(self, operation, check, paths="*", stride=1):
        """Repeats operation(step) on the saved directory until it ends before that step."""
        cluster, node = self.cluster, self.node
        key, written = cluster.key, cluster.written
        earlier = len(self.crashes())
        self.max_retried_requests += 0 if Settings.sample else MAX_STEPS  # the first read after each restart
        node.allowed_exits = {-signal.SIGKILL}  # at a crash point
        self.points.control, self.points.paths = Path(cluster.directory, "crash-step"), paths
        for count, step in enumerate(itertools.count(1, stride)):
            self.assertLess(step, MAX_STEPS)
            shutil.rmtree(node.data_dir)
            shutil.copytree(self.saved, node.data_dir)
            cluster.key, cluster.written = key, dict(written)
            cluster.set_keys(key)
            self.arm(0)
            self.before_operation()
            operation(step)
            self.assertEqual(node.kill(), -signal.SIGKILL)
            self.after_kill()
            self.arm(0)
            if self.runs_fsck or not Settings.sample:
                node.greyctl(None, "fsck")
            cluster.restart(node)
            check()
            self.assert_intact()
            self.markers.check_readable(cluster)
            node.kill()
            if len(self.crashes()) == earlier + count:
                break
        cluster.key, cluster.written = key, written
        report(f"killed at {count} steps: {', '.join(map(' '.join, self.crashes()[earlier:]))}")
        self.assertGreater(count, 1)

    def start_armed(self, step):
        self.arm(step)
        self.node.start()
        self.until_killed_or(lambda: self.node.state() == "healthy")


class Crashes(CrashSweep):
    def sweep_key_change(self, operation, check):
        """Background work shifts the steps between runs, so only a sweep of the key files is sure to hit each."""
        self.sweep(operation, check, KEY_FILES)
        self.assertLessEqual({("rename", "keyring"), ("rename", "keyring.copy")}, set(self.crashes()))
        if not Settings.sample:
            self.sweep(operation, check)

    def check_rewrite_finishes(self):
        self.rewrite()
        self.assertEqual(self.markers.find(self.node), {})

    def check_new_key_suffices(self):
        self.cluster.write(count=2)
        self.node.kill()
        self.cluster.set_keys(self.cluster.key)
        self.cluster.restart(self.node)
        master_key, = self.cluster.reported("master_key")
        self.cluster.wait_key_event("rotate", f"master key {master_key} (previously")

    def test_enabling(self):
        self.prepare(encrypted=False)
        self.sweep_key_change(self.start_armed, self.cluster.write if Settings.sample else self.check_rewrite_finishes)
        self.assertIn(("rename", "FORMAT"), self.crashes())

    def test_rotation_at_start(self):
        def rotate(step):
            self.cluster.add_key()
            self.start_armed(step)

        self.prepare(encrypted=True)
        self.sweep_key_change(rotate, self.check_new_key_suffices)

    def test_online_rotation(self):
        def rotate(step):
            self.cluster.restart(self.node)
            self.cluster.add_key()
            with self.cluster.writing():
                self.arm(step)
                self.until_killed_or(lambda: self.node.call(None, "POST", "/v1/encryption/rotate", {}).status == 200)

        self.prepare(encrypted=True)
        self.sweep_key_change(rotate, self.check_new_key_suffices)

    def test_rewrite(self):
        def rewrite(step):
            self.cluster.restart(self.node)
            self.cluster.write(count=2)
            self.arm(step)
            self.until_killed_or(lambda: self.node.call(None, "POST", "/v1/encryption/rewrite", {}).status == 200)
            self.until_killed_or(lambda: self.node.document("/v1/encryption")["state"] == "encrypted")

        self.prepare(encrypted=False)
        self.sweep(rewrite, self.check_rewrite_finishes, stride=SAMPLE_STRIDE if Settings.sample else 1)

    def test_destruction(self):
        def destroy(step):
            self.cluster.restart(self.node)
            self.cluster.greyctl("encryption", "rotate")
            self.cluster.write(count=2)
            self.cluster.wait_key_event("rotate", "on request")
            wait_until(lambda: not Path(self.node.data_dir, "keyring.changes").exists(), PATIENCE_S, "the audit")
            self.arm(step)
            self.until_killed_or(lambda: self.node.call(None, "POST", "/v1/encryption/rewrite", {}).status == 200)
            self.until_killed_or(lambda: self.node.document("/v1/encryption")["nodes"][0]["data_keys"] == 1)

        def check():
            self.rewrite()
            self.assertEqual(self.cluster.reported("data_keys"), [1])
            self.cluster.wait_key_event("destroy", first_key)
            self.node.kill()
            self.cluster.restart(self.node)

        self.prepare(encrypted=True)
        first_key = Path(self.saved, "keyring").read_bytes()[24:32][::-1].hex()
        self.sweep_key_change(destroy, check)


if __name__ == "__main__":
    main()
