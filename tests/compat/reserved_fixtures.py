#!/usr/bin/env python3
"""Writes the fixtures with ordinary keys under the prefix of keyspaces, using the binaries of two releases.

visible.tar.xz and visible.snap are a data directory and a backup of release bde5898d. hidden.tar.xz and hidden.snap are
the same after release b81b5d11 has finalized the upgrade, which hid the keys, and has stored a key in a keyspace.
"""
import argparse
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "etcd"))
import fixtures  # noqa: E402
from access_fixture import PATIENCE_S, AccessCluster  # noqa: E402
from etcd_fixture import EtcdCluster, retried  # noqa: E402
from harness import WATCHDOG_S, Settings, add_arguments, quote, set_up  # noqa: E402

PREFIX, RENAMED = "__keyspace__/{", "__renamed__/{"
SHARDS = 4
OPTIONS = {"raft": {"log_budget": "16MiB", "segment_size": "1MiB"}}
# By what follows the prefix. Some look like the records of a keyspace, and the many take more than one page.
STRAYS = {"": b"x", "user:1}/name": b"ann", "shop}": b"a root", "shop}/cart": b"a lamp and a long cable",
          "default}/inside": b"in a real keyspace", **{f"many}}/{number}": b"%d" % number for number in range(1200)}}
EXPIRING = "shop}/session"
ORDINARY = {"ordinary": b"o"}
IN_KEYSPACE = {"config": "etcd"}


def stopped_cluster() -> EtcdCluster:
    return EtcdCluster(1, SHARDS, options=OPTIONS)


def save(cluster: AccessCluster, path: pathlib.Path) -> None:
    node = cluster.nodes[0]
    node.greyctl(None, "snapshot", "create", "--output", str(path.with_suffix(".snap")))
    assert node.stop() == 0
    fixtures.pack(node, path.with_suffix(".tar.xz"))
    cluster.close()


def write_visible(directory: pathlib.Path) -> None:
    cluster = AccessCluster(1, SHARDS, OPTIONS)
    cluster.start().wait_healthy(PATIENCE_S)
    node = cluster.nodes[0]
    assert node.served(None, "PUT", f"/v1/kv/{quote(PREFIX + EXPIRING)}?ttl=800000h", "soon").status == 200
    fixtures.put_all(node, {PREFIX + rest: value for rest, value in STRAYS.items()} | ORDINARY)
    save(cluster, directory / "visible")


def write_hidden(directory: pathlib.Path) -> None:
    cluster = stopped_cluster()
    fixtures.unpack(cluster.nodes[0], directory / "visible.tar.xz")
    cluster.start().wait_healthy(PATIENCE_S)
    cluster.greyctl("cluster", "finalize")
    for key, value in IN_KEYSPACE.items():
        retried(lambda: cluster.gateway().put(key, value))
    save(cluster, directory / "hidden")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    parser.add_argument("--next-build-dir", required=True, help="of b81b5d11; --build-dir is that of bde5898d")
    parser.add_argument("directory", type=pathlib.Path, help="a new directory")
    options = parser.parse_args()
    set_up(options, WATCHDOG_S)
    directory = options.directory.resolve()
    directory.mkdir()
    write_visible(directory)
    Settings.build_dir = options.next_build_dir
    write_hidden(directory)


if __name__ == "__main__":
    main()
