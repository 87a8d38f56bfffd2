"""A test cluster in the state that long use leaves behind.

Every Raft log is truncated (the control group's too), each shard spans several table files, every node runs several
event loops, and the nodes in bootstrap_peers have all been replaced.
"""
import base64
import glob
import os
import random
from typing import Any

from harness import Client, Cluster, Node, on_each, wait_until
from members_test import greyctl, members_of

PREFIX = "aged/"
VALUE_BYTES = 32 << 10
KEYS_PER_FILL = 1024  # twice the log budget
SMALL_LOG = "    raft: {lanes: 2, log_budget: 16MiB, segment_size: 1MiB}\n"
WRITERS = 4


def key_of(number: int) -> str:
    return f"{PREFIX}{number:05d}"


def value_of(number: int) -> bytes:
    return base64.b64encode(random.Random(number).randbytes(VALUE_BYTES * 3 // 4))


def snapshots_installed(node: Node) -> float:
    with Client(node.metrics_port) as client:
        lines = client.request("GET", "/metrics").body.decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("grey_raft_snapshots_installed_total"))


class AgedCluster(Cluster):
    """Ages during its first start, unless it was restored from a backup."""

    nodes: list[Node]

    def __init__(self, count: int = 3, more: str = "", **options: Any) -> None:
        if "  options:\n" not in more:
            more += "\nplugins:\n  options:\n"
        if "runtime:" not in more:
            more += "\nruntime: {loops: 3}\n"
        super().__init__(count, more=more.replace("  options:\n", "  options:\n" + SMALL_LOG), **options)
        self.keys = 0

    def start(self) -> "AgedCluster":
        if any(os.path.exists(node.data_dir) for node in self.nodes):
            return super().start()
        self._replace_founders(self._start_founders())
        self.fill()
        for node in self.nodes:
            if os.path.isdir(f"{node.data_dir}/rocksdb"):
                wait_until(lambda: len(glob.glob(f"{node.data_dir}/rocksdb/*.sst")) > 2, 60, "several table files")
        return self

    def fill(self) -> None:
        """Writes enough new keys to truncate every log."""
        def write(writer: int) -> None:
            with self.nodes[writer % len(self.nodes)].client() as client:
                for number in range(self.keys + writer, self.keys + KEYS_PER_FILL, WRITERS):
                    client.put_retrying(key_of(number), value_of(number))

        self.wait_healthy(60)
        on_each(range(WRITERS), write)
        self.keys += KEYS_PER_FILL
        self._wait_replicated()

    def _wait_replicated(self) -> None:
        """Until each replica has what its leader had at first. Under load, the lag may never be 0 in all shards."""
        goals: dict[int, int] = {}

        def has_reached_goal(shard: dict[str, Any]) -> bool:
            indexes = [replica["match_index"] for replica in shard["replicas"]]
            if not shard["leader"] or not indexes or None in indexes:
                return False
            return bool(min(indexes) >= goals.setdefault(shard["shard"], max(indexes)))

        def replicated() -> bool:
            reached = [has_reached_goal(each) for each in self.nodes[0].document("/v1/cluster/replication")["shards"]]
            return bool(reached) and all(reached)

        wait_until(replicated, 60, "every replica to have the new keys")

    def check_old_keys(self, node: Node) -> None:
        """Raises AssertionError unless a listing through `node` returns everything that fill() wrote."""
        with node.client(60) as client:
            items, _ = client.scan_all(prefix=PREFIX, timeout="30s")
        found = {item["key"]: item["value"].encode() for item in items}
        lost = [number for number in range(self.keys) if found.get(key_of(number)) != value_of(number)]
        assert not lost, f"{node.id} lacks {len(lost)} of {self.keys} old keys, first {key_of(lost[0])}"

    def _start_founders(self) -> list[Node]:
        """Bootstraps and fills a cluster of temporary nodes. Returns the nodes that will replace them."""
        successors = self.nodes
        self.nodes = [Node(self, 100 + node.index) for node in successors]
        for node in self.nodes + successors:
            node.write_config()
        super().start()
        self.fill()
        self.wait_logs_truncated(16)
        return successors

    def _replace_founders(self, successors: list[Node]) -> None:
        for founder, successor in zip(list(self.nodes), successors):
            self.nodes.append(successor.start())
            status, output = greyctl(self.nodes[-2], "cluster", "replace-member", founder.id,
                                     f"{successor.host}:{successor.raft_port}")
            assert status == 0, f"replacing {founder.id}: {output}"
            assert founder.stop(60) == 0
            self.nodes.remove(founder)
            self.wait_healthy(60)
        for node in self.nodes:
            wait_until(lambda: snapshots_installed(node) > members_of(node)[node.id]["shards"], 30,
                       f"{node.id} received the control state and all its shards as snapshots")
