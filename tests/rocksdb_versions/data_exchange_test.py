#!/usr/bin/env python3
"""Moves one cluster's data from the first build to each of the others and back.

Each build leaves three data directories: one killed during a flush and a compaction (with LMDB,
during writes), one stopped cleanly, and one killed soon after it ingested snapshots. The Raft logs
are truncated, so they cannot replace what an engine fails to read."""
import argparse
import contextlib
import os
import random
import sys
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests/cluster"))

import harness  # noqa: E402
from harness import Client, ClusterTest, Unanswered, report, run_greyd, wait_until  # noqa: E402
from workload import Load  # noqa: E402

SHARDS = 2
WRITERS = 2
LARGE_KEYS = 25  # per writer
LARGE_BYTES = 64 << 10
LOG_MIB = 16
LIMIT_S = 180  # allows for an emulator on a busy machine
TABLE_MAGIC = (0x88E241B785F4CFF7).to_bytes(8, "little")
OPTIONS = """
runtime: {{loops: 1}}
plugins:
  options:
    raft: {{log_budget: {log_mib}MiB, max_replay_log: 0B, segment_size: 1MiB}}
    lmdb: {{write_buffer: 1MiB}}
    rocksdb: {{write_buffer: 1MiB, compaction_rate: 1MiB, compression: {compression}}}
"""


class Writes(Load):
    """Inserts small keys, and overwrites and deletes large ones.

    `allowed` maps each key to the values that it may have, where None means absent."""

    def __init__(self, node, allowed, stage):
        super().__init__()
        self.allowed = allowed
        self.acknowledged_bytes = 0
        self.inserted = []
        for writer in range(WRITERS):
            self._spawn(self.run, node, stage, writer)

    def run(self, node, stage, writer):
        generator = random.Random(f"{stage}/{writer}")
        with node.client() as client:
            while not self._stop.is_set():
                choice = generator.random()
                large_key = f"large/{writer}/{generator.randrange(LARGE_KEYS)}"
                if choice < 0.2:
                    key = f"small/{generator.randbytes(8).hex()}"
                    if self.write(client, key, generator.randbytes(100)):
                        self.inserted.append(key)
                elif choice < 0.3:
                    self.write(client, large_key, None)
                else:  # compressible, or RocksDB would store the block as it is
                    self.write(client, large_key, generator.randbytes(LARGE_BYTES // 2) * 2)

    def write(self, client, key, value):
        """Retries until the write is acknowledged or the load ends."""
        self.allowed.setdefault(key, {None}).add(value)
        while not self._stop.is_set():
            with contextlib.suppress(Unanswered):
                response = client.delete(key) if value is None else client.put(key, value)
                if response.status in (200, 204) or (value is None and response.status == 404):
                    self.allowed[key] = {value}
                    with self._lock:
                        self.acknowledged_bytes += len(value or b"")
                    return True
            self._stop.wait(0.05)
        return False

    def wait_for_more(self, mib):
        goal = self.acknowledged_bytes + (mib << 20)
        wait_until(lambda: self.acknowledged_bytes >= goal, LIMIT_S, f"{mib} MiB of writes")


def table_tails(node, size):
    """The last `size` bytes of each RocksDB table, by file name."""
    tails = {}
    for path in Path(node.data_dir, "rocksdb").glob("*.sst"):
        with contextlib.suppress(FileNotFoundError), open(path, "rb", buffering=0) as file:
            file.seek(max(0, file.seek(0, os.SEEK_END) - size))
            tails[path.name] = file.read(size)
    return tails


def pause_if_flushing_and_compacting(node):
    """There is one thread for each, so two tables without a footer mean that both are writing."""
    def both_write():
        return sum(tail != TABLE_MAGIC for tail in table_tails(node, len(TABLE_MAGIC)).values()) > 1

    if not both_write():
        return False
    node.pause()
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
    if both_write():
        return True
    node.resume()
    return False


def installed_snapshots(node):
    with contextlib.suppress(Unanswered), Client(node.metrics_port) as client:
        for line in client.request("GET", "/metrics").body.splitlines():
            if line.startswith(b"grey_raft_snapshots_installed_total"):
                return float(line.split()[-1])
    return 0


def read(client, key, query=""):
    """Retries only while the node is unavailable."""
    def attempt():
        with contextlib.suppress(Unanswered):
            response = client.get(key, query)
            return None if response.status in (503, 504) else response
        return None

    response = wait_until(attempt, LIMIT_S, f"a response for {key}")
    if response.status not in (200, 404):
        raise AssertionError(f"{key}: {response}")
    return response.body if response.status == 200 else None


class DataExchange(ClusterTest):
    builds = []

    def wrong_keys(self, node, keys):
        with node.client() as client:
            return [key for key in keys
                    if read(client, key, "?consistency=stale") not in self.allowed[key]]

    def check_files(self):
        for node in self.cluster.nodes:
            status, output = run_greyd("--offline", "fsck", "--config", node.config_file,
                                       greyd=self.cluster.greyd, limit_s=LIMIT_S)
            self.assertEqual(status, 0, f"fsck of {node.id}: {output}")

    def start_and_check(self, ingested_keys):
        first, second, third = self.cluster.nodes
        third.start()  # alone, so that no new snapshot replaces the ingested one
        self.assertEqual(self.wrong_keys(third, ingested_keys), [])
        first.start()
        second.start()
        self.cluster.wait_healthy(LIMIT_S)
        with first.client() as client:
            for key, values in self.allowed.items():
                value = read(client, key)
                self.assertTrue(value in values, f"{key} has lost an acknowledged write")
                values.intersection_update({value})
        for node in self.cluster.nodes:
            wait_until(lambda node=node: not self.wrong_keys(node, self.allowed), LIMIT_S,
                       f"{node.id} has every acknowledged write", interval_s=0.5)
            # Online repair would otherwise hide a table that this build cannot read.
            self.assertNotIn("corrupt", node.log().lower())

    def write_and_crash(self, stage, engine):
        """Returns keys that the third node has received in a snapshot."""
        first, second, third = self.cluster.nodes
        third.kill()
        with Writes(first, self.allowed, f"{stage} before") as missed:
            missed.wait_for_more(LOG_MIB + 4)
        self.cluster.wait_logs_truncated(LOG_MIB)
        third.start()
        wait_until(lambda: installed_snapshots(third) >= SHARDS, LIMIT_S, "snapshots", 0.1)
        self.cluster.wait_caught_up(LIMIT_S)
        with Writes(first, self.allowed, f"{stage} after") as writes:
            writes.wait_for_more(2)
            third.kill()
            writes.wait_for_more(1)
            if engine == "rocksdb":
                wait_until(lambda: pause_if_flushing_and_compacting(first), LIMIT_S,
                           "a flush during a compaction", interval_s=0.002)
            first.kill()
        self.assertEqual(second.stop(LIMIT_S), 0)
        return missed.inserted

    def check_compression(self, compression):
        """The properties at the end of a table name its compression."""
        for node in self.cluster.nodes:
            tails = table_tails(node, 4096).values()
            self.assertTrue(any(compression.upper().encode() in tail for tail in tails),
                            f"{node.id} has no table with {compression}")

    def exchange(self, engine, compression="none"):
        self.allowed = {}
        self.cluster = self.make_cluster(
            replace={"shards: 32": f"shards: {SHARDS}", "engine: rocksdb": f"engine: {engine}"},
            more=OPTIONS.format(log_mib=LOG_MIB, compression=compression),
            greyd=str(self.builds[0] / "bin/greyd"))
        self.cluster.start().wait_healthy(LIMIT_S)
        home, *others = self.builds
        for stage, build in enumerate(each for other in others for each in (other, home)):
            ingested_keys = self.write_and_crash(stage, engine)
            if engine == "rocksdb":
                self.check_compression(compression)
            report(f"{len(self.allowed)} keys move to {build}")
            self.cluster.greyd = str(build / "bin/greyd")
            self.check_files()
            self.start_and_check(ingested_keys)
        # The first build must also be able to compact what the last one wrote.
        with Writes(self.cluster.nodes[0], self.allowed, "last") as writes:
            writes.wait_for_more(LOG_MIB)
            for node in self.cluster.nodes:
                node.kill()
        self.check_files()
        self.start_and_check([])

    def test_rocksdb_lz4(self):
        self.exchange("rocksdb", "lz4")

    def test_rocksdb_zstd(self):
        self.exchange("rocksdb", "zstd")

    def test_lmdb(self):
        self.exchange("lmdb")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build_dir", metavar="FIRST", help="a build directory or installation "
                        "prefix; its bin/greyd may be a script that ends in exec")
    parser.add_argument("others", metavar="OTHER", nargs="+")
    parser.add_argument("-k", metavar="PATTERN", default="test", help="run only matching cases")
    parser.add_argument("--keep", action="store_true", help="keep every cluster's directory")
    arguments = parser.parse_args()
    harness.set_up(arguments, harness.WATCHDOG_S * len(arguments.others))
    DataExchange.builds = [Path(each).resolve() for each in (arguments.build_dir, *arguments.others)]
    (TREE / "build").mkdir(exist_ok=True)
    harness.Settings.build_dir = str(TREE / "build")  # keeps the data out of an installation
    unittest.main(argv=[sys.argv[0], "-k", arguments.k], verbosity=2)


if __name__ == "__main__":
    main()
