#!/usr/bin/env python3
"""Corrupts an engine file of a running node, again and again. Each corruption is followed by a listing, a backup and
the rebuild of another node's replicas, in random order, and then by verify. No key may be lost, no result may be short,
no node may crash, and the cluster must remove the corruption without an operator.

  live_corruption_test.py --engine lmdb --rounds 200 --seed 7
"""
import argparse
import collections
import json
import os
import pathlib
import random
import re
import shutil
import struct
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
from harness import Cluster, Settings, add_arguments, set_up, shard_tags, wait_until  # noqa: E402

SHARDS = 3
KEYS = 400
LIMIT_S = 90
PAGE = 4096
SST_FOOTER = 53
PLACES = ("first", "last", "index", "any", "metadata")
OPTIONS = """plugins:
  options:
    raft: {log_budget: 16MiB, segment_size: 1MiB}
"""


def varints(data):
    value = shift = 0
    for byte in data:
        value |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            yield value
            value = shift = 0


def sst_range(data, place, rng):
    """A table holds data blocks, a filter, the index, other metadata and the footer, in this order."""
    _, _, index, index_size = list(varints(data[1 - SST_FOOTER:]))[:4]
    name = b"ata.size"  # of the property rocksdb.data.size, whose beginning is prefix-compressed
    data_size = max(1, next(varints(data[data.rindex(name) + len(name):])))
    return {"first": (0, min(data_size, 1000)), "last": (max(0, data_size - 100), data_size), "any": (0, data_size),
            "index": (index, index + index_size),
            "metadata": rng.choice([(data_size, index + 1), (index + index_size, len(data))])}[place]


def lmdb_range(data, place, rng):
    """The used part of a page of the newest commit. Branch pages are the index."""
    meta = max((0, PAGE), key=lambda start: struct.unpack_from("<Q", data, start + 144))
    free_root, root = (struct.unpack_from("<Q", data, meta + offset)[0] for offset in (80, 128))
    branches, leaves, pending = [], [], [root * PAGE]
    while pending:
        start = pending.pop(0)
        flags, lower = struct.unpack_from("<HH", data, start + 10)
        (branches if flags == 1 else leaves).append(start)
        if flags == 1:
            nodes = struct.unpack_from(f"<{(lower - 16) // 2}H", data, start + 16)
            pending += [struct.unpack_from("<I", data, start + node)[0] * PAGE for node in nodes]
    if place == "metadata" and (free_root * PAGE > len(data) or rng.random() < 0.5):
        return meta, meta + 152
    start = rng.choice({"first": leaves[:1], "last": leaves[-1:], "any": leaves, "index": branches or leaves,
                        "metadata": [free_root * PAGE]}[place])
    lower, upper = struct.unpack_from("<HH", data, start + 12)
    return rng.choice([(start, start + lower), (start + upper, start + PAGE)])


def corrupt(node, engine, place, rng):
    """Returns a description, or None if the engine was writing or deleting the chosen file."""
    pattern, locate = {"rocksdb": ("*.sst", sst_range), "lmdb": ("data.mdb", lmdb_range)}[engine]
    paths = sorted(pathlib.Path(node.data_dir, engine).glob(pattern))
    try:
        (path,) = rng.choices(paths, [each.stat().st_size ** 0.5 for each in paths])
        with path.open("r+b") as file:
            data = file.read()
            offset = rng.randrange(*locate(data, place, rng))
            (kind,) = rng.choices(("bit flip", "zeros", "noise", "truncation"), (6, 2, 2, 1))
            size = min(512, len(data) - offset)
            file.seek(offset)
            if kind == "truncation":
                file.truncate()
            elif kind == "bit flip":
                file.write(bytes([data[offset] ^ 1 << rng.randrange(8)]))
            else:
                file.write(bytes(size) if kind == "zeros" else rng.randbytes(size))
    except (FileNotFoundError, ValueError, struct.error):
        return None
    return f"{kind} at byte {offset} of {len(data)} in {path.name} ({place}) on {node.id}"


def greyctl(node, *arguments):
    return subprocess.run([Settings.greyctl(), *arguments], capture_output=True, text=True, timeout=2 * LIMIT_S,
                          env={"GREY_ENDPOINTS": f"http://{node.host}:{node.api_port}"}, check=False)


class Campaign:
    def __init__(self, engine, seed):
        self.engine = engine
        self.rng = random.Random(seed)
        self.cluster = Cluster(3, {"shards: 32": f"shards: {SHARDS}", "engine: rocksdb": f"engine: {engine}"}, OPTIONS)
        self.expected = {}
        self.counts = collections.Counter()

    def retry(self, what, attempt):
        """An operation may fail while replicas are rebuilt. `attempt` returns the error, or None on success."""
        errors = []

        def succeeded():
            assert self.cluster.running() == self.cluster.nodes, "a node has crashed"
            errors.append(attempt())
            return errors[-1] is None
        wait_until(succeeded, LIMIT_S, lambda: f"{what}: {errors[-1]}", 0.2)
        self.counts[f"retries of {what}"] += len(errors) - 1

    def store(self, key, value):
        def attempt():
            with self.cluster.nodes[0].client(LIMIT_S) as client:
                response = client.delete(key) if value is None else client.put(key, value)
            return None if response.status in (200, 204, 404) else response
        self.retry("a write", attempt)
        self.expected[key] = value
        if value is None:
            del self.expected[key]

    def change_keys(self, count):
        for number in self.rng.sample(range(KEYS), count):
            size = self.rng.choice((0, 10, 100, 300, 300, 3000))
            self.store(f"key-{number:04}", self.rng.randbytes(size).hex() or None)

    def prepare(self):
        """The filler truncates the logs, so that a rebuild needs a snapshot."""
        self.cluster.start().wait_healthy(LIMIT_S)
        self.change_keys(KEYS)
        for value in ["x" * 500_000] * 24 + [None]:
            for tag in shard_tags(SHARDS):
                self.store(f"filler{{{tag}}}", value)
        self.cluster.wait_logs_truncated(16)

    def list_keys(self, node, **parameters):
        def attempt():
            try:
                with node.client(LIMIT_S) as client:
                    items, _ = client.scan_all(limit=150, **parameters)
            except AssertionError as error:
                return error
            found = {item["key"]: item["value"] for item in items}
            assert found == self.expected, f"wrong listing on {node.id}: {len(found)} of {len(self.expected)} keys"
            return None
        self.retry("a listing", attempt)

    def back_up(self, node):
        path = os.path.join(self.cluster.directory, "backup")
        self.run_greyctl("a backup", node, "snapshot", "create", "--output", path)
        keys = json.loads(greyctl(node, "-o", "json", "snapshot", "inspect", path).stdout)["keys"]
        assert keys == len(self.expected), f"the backup has {keys} of {len(self.expected)} keys"
        os.remove(path)

    def rebuild_another(self, victim):
        node = self.rng.choice([each for each in self.cluster.nodes if each is not victim])
        node.kill()
        shutil.rmtree(os.path.join(node.data_dir, self.engine))
        node.start()
        self.cluster.wait_healthy(LIMIT_S)

    def run_greyctl(self, what, node, *arguments):
        def attempt():
            done = greyctl(node, *arguments)
            assert not re.search("different: [1-9]", done.stdout), f"replicas have diverged: {done.stdout}"
            return done.stdout + done.stderr if done.returncode else None
        self.retry(what, attempt)

    def restart(self, node):
        """Moves the node's data into its files, checks them, and empties its caches."""
        assert node.stop(LIMIT_S) == 0
        done = greyctl(node, "fsck", "--config", node.config_file)
        assert done.returncode == 0, f"corruption remains on {node.id}: {done.stdout}{done.stderr}"
        node.start()
        self.cluster.wait_healthy(LIMIT_S)

    def run_round(self, number):
        victim = self.rng.choice(self.cluster.nodes)
        self.change_keys(20)
        self.restart(victim)
        with victim.client(LIMIT_S) as client:
            for shard in range(SHARDS):  # leaders serve listings and send snapshots
                client.request("POST", "/v1/cluster/transfer", json.dumps({"to": victim.id, "shard": shard}))
        logged = len(victim.log())
        place = PLACES[number % len(PLACES)]
        what = wait_until(lambda: corrupt(victim, self.engine, place, self.rng), LIMIT_S, "a file to corrupt")
        print(f"round {number}: {what}", flush=True)
        for step in self.rng.sample([self.list_keys, self.back_up, self.rebuild_another], 3):
            step(victim)
        self.change_keys(5)
        self.run_greyctl("verify", victim, "cluster", "verify")
        self.cluster.wait_healthy(LIMIT_S)
        for node in self.cluster.nodes:
            self.list_keys(node, consistency="stale")
        self.counts["detected" if "corrupt" in victim.log()[logged:] else "harmless"] += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_arguments(parser)
    parser.add_argument("--engine", choices=("rocksdb", "lmdb"), default="rocksdb")
    parser.add_argument("--rounds", type=int, default=len(PLACES))
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    set_up(arguments, 600 + 60 * arguments.rounds)
    campaign = Campaign(arguments.engine, arguments.seed)
    began = time.monotonic()
    passed = False
    try:
        campaign.prepare()
        for number in range(arguments.rounds):
            campaign.run_round(number)
        for node in campaign.cluster.nodes:
            campaign.restart(node)
        assert arguments.rounds < len(PLACES) or campaign.counts["detected"], "no corruption hit data in use"
        passed = True
    finally:
        campaign.cluster.close(keep=Settings.keep or not passed)
        print(f"{arguments.engine}, seed {arguments.seed}, {time.monotonic() - began:.0f} s: {dict(campaign.counts)}")


if __name__ == "__main__":
    main()
