#!/usr/bin/env python3
"""Writes the fixtures of a release with that release's binaries: a data directory per engine, and a backup."""
import argparse
import os
import pathlib
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
from backup_test import FEWER_SHARDS, ONE_COPY  # noqa: E402
from harness import WATCHDOG_S, Cluster, Node, add_arguments, set_up, wait_until  # noqa: E402
from members_test import greyctl  # noqa: E402

ENGINES = ("rocksdb", "lmdb")
SMALL_LOG = "\nplugins:\n  options:\n    raft: {log_budget: 16MiB, segment_size: 1MiB}\n"
FLUSHED = {f"key/{number}": b"value %d" % number for number in range(50)} | {
    "binary": bytes(range(256)), "empty": b"", "large": b"large" * 20_000, "long/" + "k" * 900: b"long key"}
ONLY_IN_LOG = {"key/1": b"overwritten", "tail": b"not flushed"}
DELETED_KEY = "deleted"
EXPIRING_KEY = "expiring"


def single_node_settings(engine: str) -> dict[str, str]:
    return {**FEWER_SHARDS, **ONE_COPY, "engine: rocksdb": f"engine: {engine}"}


def put_all(node: Node, values: dict[str, bytes], query: str = "") -> None:
    with node.client() as client:
        for key, value in values.items():
            wait_until(lambda: client.put(key, value, query).status == 200, 30, f"a put of {key}")


def pack(node: Node, archive: pathlib.Path) -> None:
    subprocess.run(["tar", "--create", "--xz", "--sparse", "--numeric-owner", "--exclude=./reserve",
                    "--file", archive, "--directory", node.data_dir, "."], check=True)


def unpack(node: Node, archive: pathlib.Path) -> None:
    os.mkdir(node.data_dir)
    subprocess.run(["tar", "--extract", "--no-same-owner", "--file", archive, "--directory", node.data_dir], check=True)


def write_fixture(cluster: Cluster, engine: str, directory: pathlib.Path) -> None:
    node = cluster.nodes[0]
    cluster.start().wait_healthy()
    put_all(node, FLUSHED | {DELETED_KEY: b"gone"})
    put_all(node, {EXPIRING_KEY: b"soon"}, "?ttl=24h")
    node.stop()
    cluster.start().wait_healthy()
    put_all(node, ONLY_IN_LOG)
    for command in ("kv", "del", DELETED_KEY), ("snapshot", "create", "--output", str(directory / "backup.snap")):
        status, output = greyctl(node, *command)
        assert status == 0, output
    node.kill()
    pack(node, directory / f"{engine}.tar.xz")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    parser.add_argument("directory", type=pathlib.Path, help="a new directory, named after the release's commit")
    options = parser.parse_args()
    set_up(options, WATCHDOG_S)
    options.directory.mkdir()
    for engine in ENGINES:
        cluster = Cluster(1, single_node_settings(engine), SMALL_LOG)
        write_fixture(cluster, engine, options.directory)
        cluster.close()


if __name__ == "__main__":
    main()
