#!/usr/bin/env python3
"""Starts a node on an incomplete data directory, as systemd does before an operator can repair it.

Each kind of file is removed, emptied and truncated. Three starts followed by a repair must keep every key that the
repair alone keeps, and a refused start must change no file. --sample covers a few cases for each engine.
"""
import contextlib
import itertools
import re
import shutil
import signal
import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("cluster", "encryption")]
from crashes_test import CrashPoints  # noqa: E402
from damages import used_bytes  # noqa: E402
from encrypted_cluster import digests, new_key  # noqa: E402
from harness import (PATIENCE_S, ClusterTest, Settings, Unanswered, main, report, run_greyd,  # noqa: E402
                     shard_tags, wait_until)

STAYS_DOWN = (65, 78)  # systemd does not restart greyd after these
OPTIONS = """
runtime: {loops: 1}
plugins:
  options:
    raft: {lanes: 2, log_budget: 16MiB, segment_size: 1MiB}
    kv: {bootstrap_wait: 0s}
"""
FILE_DAMAGES = ("remove", "empty", "halve", "shorten")
DIRECTORY_DAMAGES = ("remove", "empty")
REDUNDANT_FILES = ("keyring*", "service_kv/genesis*")
WHOLE_DATABASES = ("rocksdb", "lmdb", "lmdb/data.mdb")
# Without these, all tables and the log are intact.
LOSSLESS = r"FORMAT|identity|keyring|keyring\.copy|rocksdb/[A-Z].*"


def damage(path, how):
    if path.is_dir():
        shutil.rmtree(path)
        if how == "empty":
            path.mkdir()
    elif how == "remove":
        path.unlink()
    else:
        used = used_bytes(path)
        with path.open("r+b") as file:
            file.truncate({"empty": 0, "halve": used // 2, "shorten": max(used - 1, 0)}[how])


def generation(segment):
    """From the first batch header; see docs/formats/raft-log.md."""
    return int.from_bytes(segment.read_bytes()[16:24], "little")


def all_cases(directory):
    """Yields (glob, damage) for the oldest and the newest file of each kind, and for each directory."""
    kinds = {}
    for path in sorted(directory.rglob("*"), key=lambda path: path.stat().st_mtime_ns):
        name = str(path.relative_to(directory))
        kinds.setdefault(re.sub(r"\d{6,}", "", name), []).append(name)
    for _, names in sorted(kinds.items()):
        written = [name for name in names if (directory / name).is_dir() or used_bytes(directory / name)]
        if not written:
            yield names[0], "remove"
        for name in sorted({*written[:1], *written[-1:]}):
            yield from itertools.product([name], DIRECTORY_DAMAGES if (directory / name).is_dir() else FILE_DAMAGES)
    yield from itertools.product([glob for glob in REDUNDANT_FILES if any(directory.glob(glob))], FILE_DAMAGES)


class StartTest(ClusterTest):
    def configure(self, engine, encrypted=False, count=1, network=None):
        replace = {"shards: 32": "shards: 2", "engine: rocksdb": f"engine: {engine}"}
        if count == 1:
            replace.update({"replication_factor: 3": "replication_factor: 1",
                            "write_quorum: 2": "write_quorum: 1", "read_quorum: 2": "read_quorum: 1"})
        self.cluster = self.make_cluster(count, replace=replace, more=OPTIONS, network=network)
        self.node = self.cluster.nodes[0]
        self.data = Path(self.node.data_dir)
        self.written = set()
        if encrypted:
            self.enable_encryption()

    def enable_encryption(self):
        key_file = Path(self.cluster.directory, "master.key")
        key_file.touch(0o600)
        key_file.write_text(new_key())
        self.cluster.more += f"    file: {{path: {key_file}}}\nsecurity: {{encryption: {{key_provider: file}}}}\n"
        self.node.write_config()
        return key_file

    def put(self, key, value):
        with self.node.client(PATIENCE_S) as client:
            client.put_retrying(key, value)

    def write_keys(self):
        for _ in range(10):
            key = f"key/{len(self.written)}"
            self.put(key, key)
            self.written.add(key)

    def fill(self):
        """Leaves keys that are only in the engine, keys that are only in the log, and keys that are in both."""
        self.cluster.start().wait_healthy()
        for _ in range(4):
            self.write_keys()
            for tag in shard_tags(2) * 8:
                self.put(f"filler/{{{tag}}}", b"x" * 500_000)
        self.cluster.wait_logs_truncated(16)
        self.write_keys()

    def readable_keys(self, query=""):
        with self.node.client(PATIENCE_S) as client:
            return {key for key in self.written if client.get(key, query).body == key.encode()}

    def try_start(self):
        self.node.start()
        wait_until(lambda: self.node.has_started() or not self.node.running(), PATIENCE_S, "a start or a refusal")
        return self.node.has_started()


class SingleNode(StartTest):
    def state_of_files(self):
        """RocksDB's trash consists of tables that it has deleted already."""
        files = {name: digest for name, digest in digests(self.node).items() if not name.endswith(".trash")}
        return files, sorted(path for path in self.data.rglob("*") if path.is_dir())

    def load(self, glob, how):
        if self.node.process:
            self.node.kill()
        shutil.rmtree(self.data)
        shutil.copytree(self.image, self.data)
        paths = list(self.data.glob(glob))
        self.assertTrue(paths, glob)
        for path in paths:
            damage(path, how)

    def start_three_times(self):
        """Returns the number of refusals."""
        refusals = 0
        for end in (self.node.kill, self.node.stop, self.node.stop):
            before = self.state_of_files()
            if self.try_start():
                self.wait_for_replicas()
                end()
            else:
                refusals += 1
                self.assertIn(self.node.wait_exit(), STAYS_DOWN)
                self.assertEqual(self.state_of_files(), before, "a refused start changed the directory")
        return refusals

    def wait_for_replicas(self):
        """Lets the intact replicas replay their logs. The others never respond."""
        with self.node.client(PATIENCE_S) as client, contextlib.suppress(Unanswered):
            client.scan(prefix="key/", timeout="500ms")

    def keys_after_repair(self):
        status, output = run_greyd("--offline", "repair", "--config", self.node.config_file, "accept-loss")
        if not self.try_start():
            self.assertIn(self.node.wait_exit(), STAYS_DOWN)
            self.assertNotEqual(status, 0, f"the node does not start after a successful repair: {output}")
            return set()
        self.cluster.wait_healthy()
        return self.readable_keys()

    def make_image(self, engine, encrypted):
        self.configure(engine, encrypted)
        self.fill()
        self.node.kill()
        (self.data / "reserve").write_bytes(b"smaller, so that copies are cheap")
        self.image = shutil.copytree(self.data, Path(self.cluster.directory, "image"))

    def run_cases(self, engine, encrypted, sample):
        self.make_image(engine, encrypted)
        for glob, how in sample if Settings.sample else all_cases(self.image):
            with self.subTest(file=glob, damage=how):
                self.load(glob, how)
                refusals = self.start_three_times()
                if glob in WHOLE_DATABASES and how == "remove":
                    self.assertEqual(refusals, 3, "the node replaced its only database with an empty one")
                kept = self.keys_after_repair()
                report(f"{how} {glob}: {refusals} refusals, {len(kept)} of {len(self.written)} keys")
                if re.fullmatch(LOSSLESS, glob):
                    self.assertEqual(kept, self.written)
                elif kept != self.written:
                    self.load(glob, how)
                    self.assertEqual(self.keys_after_repair() - kept, set(), "the starts destroyed these keys")

    def test_rocksdb(self):
        self.run_cases("rocksdb", False, [("rocksdb/CURRENT", "remove"), ("service_kv", "remove"),
                                          ("rocksdb", "remove")])

    def test_encrypted_rocksdb(self):
        self.run_cases("rocksdb", True, [("rocksdb/MANIFEST-*", "halve"), ("keyring*", "empty")])

    def test_lmdb(self):
        """LMDB does not support encryption at rest."""
        self.run_cases("lmdb", False, [("lmdb/data.mdb", "remove"), ("lmdb/data.mdb", "empty"),
                                       ("raft/lane-1/tail", "halve")])

    def assert_starts_with_all_keys(self):
        self.assertTrue(self.try_start())
        self.cluster.wait_healthy()
        self.assertEqual(self.readable_keys(), self.written)
        self.node.kill()

    def test_log_files_can_be_put_back(self):
        self.make_image("rocksdb", False)
        segments = sorted(self.image.glob("raft/lane-1/segment-*"), key=generation)
        segment = str(segments[-2].relative_to(self.image))
        cases = [(segment, "remove"), ("raft", "remove"), ("raft/lane-0/tail", "remove"), (segment, "halve"),
                 ("raft/FORMAT", "remove"), ("raft/lane-0/manifest", "remove"), ("raft/lane-1/manifest", "remove")]
        for name, how in cases[:3] if Settings.sample else cases:
            with self.subTest(file=name, damage=how):
                self.load(name, how)
                report(f"{how} {name}: {self.start_three_times()} refusals")
                self.assertEqual((self.data / name).exists(), how != "remove", "a start replaced the file")
                (shutil.copytree if name == "raft" else shutil.copy)(self.image / name, self.data / name)
                self.assert_starts_with_all_keys()

    def refuse_then_start(self):
        current = self.data / "rocksdb/CURRENT"
        moved = current.rename(Path(self.cluster.directory, "CURRENT"))
        self.assertEqual(self.start_three_times(), 3)
        moved.rename(current)
        self.assert_starts_with_all_keys()

    def test_only_an_accepted_start_writes_the_key_ring(self):
        self.configure("rocksdb")
        self.cluster.start().wait_healthy()
        self.write_keys()
        self.node.stop()
        key_file = self.enable_encryption()
        self.refuse_then_start()
        key = new_key().strip()
        key_file.write_text(f"{key}\n{key_file.read_text()}")
        (self.data / "keyring.copy").unlink()
        self.refuse_then_start()
        self.assertTrue((self.data / "keyring.copy").exists())
        key_file.write_text(key)
        self.assert_starts_with_all_keys()


class UnattendedRecovery(StartTest):
    def test_a_crash_during_the_first_start(self):
        for engine, encrypted in (("rocksdb", False), ("rocksdb", True), ("lmdb", False))[:1 if Settings.sample else 3]:
            points = CrashPoints()
            self.configure(engine, encrypted, network=points)
            points.control = Path(self.cluster.directory, "crash-step")
            points.paths = "*/rocksdb/@(CURRENT|MANIFEST-*)" if Settings.sample else "*"
            self.node.allowed_exits = {-signal.SIGKILL}  # at a crash point
            for step in itertools.count(1):
                shutil.rmtree(self.data, ignore_errors=True)
                points.control.write_bytes(bytes(step))
                self.node.start()
                wait_until(lambda: not self.node.running() or self.node.state() == "healthy", PATIENCE_S, self.node.log)
                self.node.kill()
                if self.node.log().count("crash point:") < step:
                    break
                points.control.write_bytes(b"")
                self.cluster.start().wait_healthy()
                self.node.kill()
            self.assertGreater(step, 3)
            report(f"{engine}: {step - 1} crash points")

    def test_other_nodes_rebuild_a_missing_database(self):
        for engine, name in (("lmdb", "lmdb/data.mdb"), ("rocksdb", "rocksdb"))[:1 if Settings.sample else 2]:
            self.configure(engine, count=3)
            self.fill()
            self.node.stop()
            damage(self.data / name, "remove")
            self.assertTrue(self.try_start())
            self.cluster.wait_healthy()
            wait_until(lambda: self.readable_keys("?consistency=stale") == self.written, PATIENCE_S, "the rebuild")


if __name__ == "__main__":
    main()
