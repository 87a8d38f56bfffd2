#!/usr/bin/env python3
"""Backups of a running cluster, made under load while leaders die, and new clusters out of them.

What makes a backup one moment: a write that was acknowledged before another one began is never
missing where the other one is there."""
import json
import os
import subprocess
import threading
import time

from harness import (ClusterTest, Settings, Unanswered, main, quick, make_directory, report, wait_until)
from workload import InsertLoad, check_kept, expected_inserts

FEWER_SHARDS = {"shards: 32": "shards: 5"}
ONE_COPY = {"replication_factor: 3": "replication_factor: 1", "write_quorum: 2": "write_quorum: 1",
            "read_quorum: 2": "read_quorum: 1"}


def greyctl(*arguments, **named):
    return subprocess.run([Settings.greyctl(), *arguments], capture_output=True, text=True,
                          timeout=300, **named)


def restore(node, path, **named):
    return greyctl("snapshot", "restore", "--input", path, "--config", node.config_file, **named)


def revisions(client):
    return [int(item["revision"]) for item in client.scan_all(limit=10000)[0]]


class Chain:
    """Writes one key after the other, each when the one before is acknowledged, so that its keys
    change shards all the time."""

    def __init__(self, nodes, name):
        self.name = name
        self.written = 0  # acknowledged
        self._nodes = nodes
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        turn = 0
        while not self._stop.is_set():
            node = self._nodes[turn % len(self._nodes)]
            turn += 1
            with node.client() as client:
                try:
                    while not self._stop.is_set():
                        if client.put(f"{self.name}/{self.written:06d}", "x").status != 200:
                            break
                        self.written += 1
                except (Unanswered, OSError):
                    self._stop.wait(0.01)

    def stop(self):
        self._stop.set()
        self._thread.join()

    def gap(self, client):
        """What is wrong with what a cluster holds of it, or None; and how much that is."""
        items, _ = client.scan_all(prefix=self.name + "/", limit=10000)
        numbers = [int(item["key"].split("/")[1]) for item in items]
        return None if numbers == list(range(len(numbers))) else numbers[-5:], len(numbers)


class Backups(ClusterTest):
    def setUp(self):
        self.folder = make_directory("backup-")
        self.path = os.path.join(self.folder, "grey.snap")

    def start(self, **named):
        cluster = self.make_cluster(**named).start()
        cluster.wait_healthy()
        return cluster

    def create(self, node, output=None, **named):
        return greyctl("--endpoint", f"http://{node.host}:{node.api_port}", "-o", "json",
                       "snapshot", "create", "--output", output or self.path, **named)

    def new_cluster(self, path, **named):
        """Started from the backup, and healthy."""
        cluster = self.make_cluster(**named)
        for node in cluster.nodes:
            done = restore(node, path)
            self.assertEqual(done.returncode, 0, done.stderr)
        cluster.start().wait_healthy()
        return cluster

    def test_one_moment_whatever_dies(self):
        cluster = self.start()
        chains = [Chain(cluster.nodes, f"chain{number}") for number in range(3)]
        backups, held = [], []
        with InsertLoad(cluster.nodes, "on") as load:
            for number in range(max(3, Settings.rounds)):
                victim, maker = cluster.nodes[number % 3], cluster.nodes[(number + 1) % 3]
                path = os.path.join(self.folder, f"{number}.snap")
                before = list(load.acknowledged), [chain.written for chain in chains]
                killer = threading.Timer(0.005 * number, victim.kill)
                killer.start()
                made = self.create(maker, path)
                killer.join()
                self.assertEqual(made.returncode, 0, made.stderr)
                inspected = greyctl("-o", "json", "snapshot", "inspect", path)
                self.assertEqual(json.loads(inspected.stdout), json.loads(made.stdout))
                held.append(json.loads(made.stdout)["writes_held_ms"])
                backups.append((path, before))
                victim.start()
                cluster.wait_healthy()
        for chain in chains:
            chain.stop()
        cluster.close()
        report(f"writes were held for {held} ms")
        for path, (inserts, written) in backups:
            restored = self.new_cluster(path, count=1, replace={**FEWER_SHARDS, **ONE_COPY})
            self.assertEqual(
                check_kept(expected_inserts("on", inserts), restored.nodes, "on"), [])
            with restored.nodes[0].client() as client:
                for chain, least in zip(chains, written):
                    gap, length = chain.gap(client)
                    self.assertIsNone(gap, f"{path}: {chain.name} has gaps")
                    self.assertGreaterEqual(length, least)
            restored.close()

    @quick
    def test_onto_another_number_of_nodes(self):
        cluster = self.start()
        with InsertLoad(cluster.nodes, "on") as load:
            wait_until(lambda: load.total() > 500, 60, "some data")
        with cluster.nodes[0].client() as client:
            last = max(revisions(client))
        self.assertEqual(self.create(cluster.nodes[0]).returncode, 0)
        cluster.close()
        restored = self.new_cluster(self.path, count=5)
        self.assertEqual(check_kept(load.expected(), restored.nodes, "on"), [])
        with restored.nodes[3].client() as client:
            self.assertGreater(min(revisions(client)), last)
            highest = max(revisions(client))
            answer = client.put("on/after", "x")
            self.assertEqual(answer.status, 200)
            self.assertGreater(int(answer.etag.strip('"')), highest)
        # A replica that loses everything is filled by the others, as in any cluster.
        restored.nodes[2].kill()
        subprocess.run(["rm", "-rf", os.path.join(restored.nodes[2].data_dir, "rocksdb")],
                       check=True)
        restored.nodes[2].start()
        restored.wait_healthy()
        restored.wait_caught_up()
        self.assertEqual(check_kept(load.expected(), restored.nodes, "on"), [])

    def test_a_restore_that_was_killed_is_begun_anew(self):
        cluster = self.start(count=1, replace=ONE_COPY)
        with InsertLoad(cluster.nodes, "on", pace_s=0) as load:
            wait_until(lambda: load.total() > 3000, 60, "some data")
        self.assertEqual(self.create(cluster.nodes[0]).returncode, 0)
        node = self.make_cluster(count=1, replace=ONE_COPY).nodes[0]
        for patience in (0.02, 0.05, 0.1, 0.2):
            with subprocess.Popen([Settings.greyd(), "--offline", "restore", "--config",
                                   node.config_file], stdin=subprocess.PIPE,
                                  stdout=subprocess.DEVNULL) as child:
                with open(self.path, "rb") as file:
                    child.stdin.write(file.read(200_000))
                    child.stdin.flush()
                time.sleep(patience)  # anywhere in it; nothing is judged by it
                child.kill()
            if not os.path.exists(os.path.join(node.data_dir, "FORMAT.restoring")):
                continue  # it had not begun
            for verb in ("fsck", "repair"):
                done = greyctl(verb, "--config", node.config_file)
                self.assertEqual(done.returncode, 65, done)
                self.assertIn("restore again", done.stderr + done.stdout)
            node.start()
            self.assertNotEqual(node.wait_exit(), 0, "it started on half of the data")
        spare = self.make_cluster(count=1, replace=ONE_COPY).nodes[0]  # interrupted in its first write
        os.makedirs(spare.data_dir)
        open(os.path.join(spare.data_dir, "FORMAT.restoring.tmp"), "wb").close()
        done = greyctl("snapshot", "restore", "--input", self.path, "--config", spare.config_file)
        self.assertEqual(done.returncode, 0, done.stderr)
        done = greyctl("snapshot", "restore", "--input", self.path, "--config", node.config_file,
                       "-o", "json")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("restored this node's replicas", json.loads(done.stdout)["summary"])
        node.cluster.start().wait_healthy()
        self.assertEqual(check_kept(load.expected(), node.cluster.nodes, "on"), [])

    def test_what_cannot_be_restored_leaves_nothing(self):
        cluster = self.start(count=1, replace=ONE_COPY)
        node = cluster.nodes[0]
        with node.client() as client:
            for number in range(200):
                client.put(f"key/{number}", "v" * 3000)
        self.assertEqual(self.create(node).returncode, 0)
        self.assertIn("in use by the process", restore(node, self.path).stderr)
        node.stop()
        self.assertIn("contains data", restore(node, self.path).stderr)
        # Also when nothing but log and engine is left of it.
        for name in ("identity", "service_kv"):
            subprocess.run(["rm", "-r", os.path.join(node.data_dir, name)], check=True)
        self.assertIn("contains data", restore(node, self.path).stderr)
        self.assertTrue(os.listdir(os.path.join(node.data_dir, "rocksdb")))
        blank = self.make_cluster(count=3)
        with open(self.path, "rb") as file:
            good = file.read()
        bad = os.path.join(self.folder, "bad.snap")
        flipped = bytearray(good)
        flipped[40] ^= 4  # in the heading
        for content, why in ((good[:-100], "truncated"), (bytes(flipped), "corrupt"),
                             (b"PK" + good[2:], "not a Grey Distributed backup"), (good + b"x", "trailing data")):
            with open(bad, "wb") as file:
                file.write(content)
            done = restore(blank.nodes[0], bad)
            self.assertEqual(done.returncode, 1, done)
            self.assertIn(why, done.stderr)
            self.assertIn(why, greyctl("snapshot", "inspect", bad).stderr)
            self.assertEqual(os.listdir(blank.nodes[0].data_dir), ["LOCK"])
        # What is not greyd's stays, also where its node has never belonged to a cluster.
        blank.nodes[0].start()
        wait_until(blank.nodes[0].has_started, 60, "a node that waits for its peers")
        blank.nodes[0].stop()
        notes = os.path.join(blank.nodes[0].data_dir, "notes.txt")
        with open(notes, "w", encoding="utf-8") as file:
            file.write("mine")
        self.assertIn("such as notes.txt", restore(blank.nodes[0], self.path).stderr)
        os.remove(notes)
        # One node restored, one from another file, one blank: nobody begins, and each says why.
        self.assertEqual(restore(blank.nodes[0], self.path).returncode, 0)
        self.assertIn("already contains a restored snapshot", restore(blank.nodes[0], bad).stderr)
        blank.start()
        wait_until(lambda: "the data of snapshot" in blank.nodes[0].log(), 60, "a reason")
        self.assertIn("no restored data", blank.nodes[0].log())


if __name__ == "__main__":
    main()
