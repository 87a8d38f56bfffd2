#!/usr/bin/env python3
"""A cluster runs for a year without care: see README.md."""
import base64
import os
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

from stepped_cluster import MIB, PATIENCE_S, Settings, SteppedCluster, harness, series_of, usage_of, written_bytes
import churn

sys.path.append(str(Path(__file__).resolve().parents[1] / "faults"))
import namespaces  # noqa: E402

DAY_S = 86_400
# By how much the last third of the year may exceed the middle third: a factor, and an amount.
ALLOWANCES = {"heap MiB": (1.1, 2), "descriptors": (1, 6), "files": (1, 6), "disk MiB": (1.1, 4), "series": (1.03, 0)}
SAMPLE_FACTOR = 2  # its caches are still filling, and a third is a single round
# Small enough to be full after the first third.
SMALL_BUFFERS = {"raft": {"segment_size": "1MiB", "log_budget": "16MiB", "entry_cache": "64KiB"},
                 "rocksdb": {"write_buffer": "1MiB", "block_cache": "1MiB"}, "kv": {"hot_records": "1MiB"}}


class Churn(harness.ClusterTest):
    max_retried_requests = 200  # each step of the clock starts elections

    def leftovers(self):
        """Keys that should have expired, and the series of removed objects."""
        cluster = self.cluster
        shards = {str(each["shard"]) for each in cluster.administer("GET", "/v1/cluster/replication")["shards"]}
        live = {"group": {"control", *shards}, "peer": {"1", "2", "3"}}
        found = [item["key"] for item in cluster.administer("GET", "/v1/kv?limit=10000&keys_only=true")["items"]
                 if churn.MARKER in item["key"]]
        found += [item["key"] for item in cluster.gateway().items(keys_only=True)]
        for series in (series for node in cluster.nodes for series in series_of(node)):
            labels = re.findall(r'\b(group|peer)="(\w+)"', series)
            if churn.MARKER in series or any(value not in live[name] for name, value in labels):
                found.append(series)
        return found

    def test_resources_level_off_while_objects_come_and_go(self):
        rounds, jobs = (3, 3) if Settings.sample else (24, 10)
        cluster = self.cluster = self.own(SteppedCluster(3, 2, "128MiB", options=SMALL_BUFFERS)).serve()
        load = churn.Churn(cluster, jobs)
        load.prepare()
        live = cluster.contents()
        samples = []
        for _ in range(rounds):
            load.run_round()
            cluster.advance(366 * DAY_S // rounds)
            cluster.wait_healthy(PATIENCE_S)
            harness.wait_until(lambda: not self.leftovers(), PATIENCE_S, self.leftovers, 0.3)
            usages = [usage_of(node) for node in cluster.nodes]
            samples.append({name: max(usage[name] for usage in usages) for name in ALLOWANCES})
            harness.report(f"day {cluster.ahead_s // DAY_S}: " +
                           ", ".join(f"{value:.0f} {name}" for name, value in samples[-1].items()))
        self.assertEqual(cluster.contents(), live)
        third = rounds // 3
        for name, (factor, amount) in ALLOWANCES.items():
            # Resident memory has brief peaks of up to twice its level.
            level = statistics.median if name == "heap MiB" else max
            middle, last = (level(each[name] for each in part) for part in (samples[third:-third], samples[-third:]))
            with self.subTest(name):
                self.assertLessEqual(last, middle * (SAMPLE_FACTOR if Settings.sample else factor) + amount)


def device_bytes_written(directory):
    """What the block device has written, including the file system's journal."""
    subprocess.run(["sync", "--file-system", directory], check=True)
    device = os.stat(directory).st_dev
    sectors = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[6]
    return 512 * int(sectors)


class Quiet(harness.ClusterTest):
    def mount_own_disk(self, directory):
        """A process's write_bytes counts whole folios, even if the file system writes only one block of them."""
        if reason := namespaces.why_no_own_mounts():
            self.skipTest(f"cannot mount a disk: {reason}")
        image = f"{directory}.image"
        os.makedirs(directory)
        for command in (["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "3G"],
                        ["mount", "-o", "loop", image, directory]):
            subprocess.run(command, check=True, capture_output=True)
        self.addCleanup(subprocess.run, ["umount", "-l", directory], check=True)
        os.chmod(directory, 0o750)

    def wait_for_background_writes(self):
        """A compaction takes real time. Stepping on would put many minutes of flushes into each of its seconds."""
        node = self.cluster.nodes[0]

        def is_quiet():
            before = written_bytes(node)
            time.sleep(0.1)
            return written_bytes(node) == before

        harness.wait_until(is_quiet, PATIENCE_S, "the end of the node's writes", 0)

    def put_every_ten_seconds(self, client, minutes):
        for number in range(6 * minutes):
            client.put_retrying(f"alive/{number % 4}", str(number))
            self.cluster.advance(10)
            client.request("GET", "/healthz")  # wakes the node's timers
            self.wait_for_background_writes()

    def test_a_nearly_idle_node_writes_less_than_1_gb_a_day(self):
        cluster = self.cluster = self.own(SteppedCluster(1, 32))
        node = cluster.nodes[0]
        self.mount_own_disk(node.data_dir)
        cluster.serve()
        for batch in range(200):
            cluster.administer("POST", "/v1/batch?timeout=30s", {"ops": [
                {"put": {"key": f"data/{batch}/{i}", "value": base64.b64encode(os.urandom(2250)).decode()}}
                for i in range(250)]})
        minutes = 120
        with node.client(PATIENCE_S) as client:
            self.put_every_ten_seconds(client, 30)  # the engine settles the loaded data
            before = device_bytes_written(node.data_dir)
            self.put_every_ten_seconds(client, minutes)
        written = device_bytes_written(node.data_dir) - before
        daily_gb = written * DAY_S / (60 * minutes) / 1e9
        harness.report(f"{written / MIB:.0f} MiB in {minutes} minutes beside 150 MB of data: {daily_gb:.2f} GB a day")
        self.assertLess(daily_gb, 1)


if __name__ == "__main__":
    harness.main()
