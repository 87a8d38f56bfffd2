#!/usr/bin/env python3
"""The comparison of replicas: what it reads, how it resumes and repeats, and its metrics."""
import os
import pathlib
import random
import re
import struct
import tempfile

from harness import PATIENCE_S, Client, ClusterTest, Loopback, Settings, main, shard_tags, wait_until

SINGLE_COPY = {rf"{key}: \d": f"{key}: 1" for key in ("replication_factor", "write_quorum", "read_quorum")}
SUCCESS = "grey_kv_last_verify_timestamp_seconds"
OVERDUE = "grey_kv_verify_overdue"
WEEK_HOURS = 168


class SteppedClocks(Loopback):
    def __init__(self, shift_file):
        self.shift_file = shift_file

    def command(self, index, command):
        return ["env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/cluster", "LD_PRELOAD=libshifted_clock.so",
                f"GREY_CLOCK_SHIFT_FILE={self.shift_file}", *command]


def metric(node, name):
    with Client(node.metrics_port, host=node.host) as client:
        return float(re.findall(rf"(?m)^{name} (\S+)$", client.request("GET", "/metrics").body.decode())[0])


def begin(node):
    with node.client() as client:
        return client.request("POST", "/v1/cluster/verify", "{}", {"Content-Type": "application/json"}).json()


def result(node):
    wait_until(lambda: node.document("/v1/cluster/verify")["state"] == "done", 90, "the end of the comparison", 0.1)
    return node.document("/v1/cluster/verify")


def equal_slots(node):
    """The bounds of the ranges in the node's stored progress."""
    path = pathlib.Path(node.data_dir, "service_kv/verify-progress")
    return [slot for slot, in struct.iter_unpack("<H", path.read_bytes()[55:-4])] if path.exists() else []


def wait_for_level(cluster):
    """Nodes share their progress once the initial feature level is active. A put with a TTL waits for that."""
    cluster.wait_healthy(60)
    for node in cluster.nodes:
        with node.client() as client:
            for tag in shard_tags(3):
                client.put_retrying(tag, "value", "?ttl=1h")


def bytes_read(node):
    return int(re.findall(r"rchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text())[0])


class Verify(ClusterTest):
    def test_each_comparison_reads_a_shared_table_once(self):
        cluster = self.make_cluster(1, SINGLE_COPY).start()
        cluster.wait_healthy(60)
        node, size = cluster.nodes[0], 32 * 100_000
        with node.client() as client:
            for tag in shard_tags():
                client.put_retrying(f"{{{tag}}}", random.Random(tag).randbytes(100_000))
        self.assertEqual(node.stop(), 0)
        cluster.start().wait_healthy(60)
        for _ in range(2):
            before = bytes_read(node)
            begin(node)
            self.assertEqual(result(node)["shards"]["equal"], 32)
            self.assertTrue(size < bytes_read(node) - before < 5 * size, bytes_read(node) - before)
        success = metric(node, SUCCESS)
        self.assertGreater(success, 0)
        self.assertEqual(node.stop(), 0)
        cluster.start().wait_healthy(60)
        self.assertEqual(metric(node, SUCCESS), success)

    def interrupted(self):
        """Each node has one shard. The first one is killed after it has found the first two shards equal."""
        # The comparison waits for a paused node for a few election timeouts.
        replace = {**SINGLE_COPY, "shards: 32": "shards: 3", r"election_timeout: \S+": "election_timeout: 3s"}
        cluster = self.make_cluster(3, replace).start()
        wait_for_level(cluster)
        leaders = cluster.shard_leaders(cluster.nodes[0])
        first, second, third = (cluster.node_named(leaders[shard]) for shard in range(3))
        third.pause()
        started = begin(first)["started_at_ms"]
        wait_until(lambda: all(equal_slots(node)[-1:] > [10_000] for node in (first, second)), PATIENCE_S, "two shards")
        first.kill()
        return first, second, third, started

    def test_a_requested_comparison_resumes_after_a_restart(self):
        first, second, third, started = self.interrupted()
        second.kill()
        third.resume()
        first.start()
        wait_until(first.has_started, PATIENCE_S, "the start")
        resumed = result(first)
        self.assertEqual((resumed["started_at_ms"], resumed["shards"]["equal"]), (started, 3), resumed)

    def test_another_node_continues_a_comparison(self):
        _, second, third, _ = self.interrupted()
        third.resume()
        wait_until(lambda: all(metric(node, SUCCESS) for node in (second, third)), 90, "a success", 0.2)

    def test_a_weekly_comparison_is_repeated_after_an_outage(self):
        shift = self.enterContext(tempfile.NamedTemporaryFile())
        cluster = self.make_cluster(3, {"shards: 32": "shards: 2"}, network=SteppedClocks(shift.name)).start()
        wait_for_level(cluster)
        wait_until(lambda: all(pathlib.Path(node.data_dir, "service_kv/verify-progress").exists()
                               for node in cluster.nodes), PATIENCE_S, "the first records")
        self.assertEqual([metric(node, OVERDUE) for node in cluster.nodes], [0, 0, 0])
        *others, absent = cluster.nodes
        absent.kill()
        os.truncate(shift.name, 2 * WEEK_HOURS + 1)
        wait_until(lambda: any("finished: 0 of 2 shards match" in node.log() for node in others), 90, "a failure", 0.2)
        self.assertEqual([(metric(node, SUCCESS), metric(node, OVERDUE)) for node in others], [(0, 1), (0, 1)])
        absent.start()
        cluster.wait_healthy(60)
        wait_until(lambda: all(metric(node, SUCCESS) for node in cluster.nodes), 120, "a success", 0.2)
        self.assertEqual([metric(node, OVERDUE) for node in cluster.nodes], [0, 0, 0])


if __name__ == "__main__":
    main()
