#!/usr/bin/env python3
"""Replicas with a corrupt table file or with different content: detection, rebuild and verify."""
import json
import pathlib
import random
import shutil
import subprocess

from harness import Client, ClusterTest, Settings, main, wait_until

VALUES = {f"key-{i:03}": random.Random(i).randbytes(4000).hex() for i in range(60)}
VICTIM = "key-030"


def greyctl(node, *arguments):
    done = subprocess.run([Settings.greyctl(), *arguments],
                          env={"GREY_ENDPOINTS": f"http://{node.host}:{node.api_port}"},
                          capture_output=True, text=True, timeout=90, check=False)
    return done.returncode, done.stdout + done.stderr


def flip_bit(node, text):
    """In every table file that contains the text. Returns a function that undoes it."""
    tables = [path for files in ("rocksdb/*.sst", "lmdb/data.mdb") for path in pathlib.Path(node.data_dir).glob(files)]
    places = [(path, path.read_bytes().find(text.encode())) for path in tables]
    places = [(path, offset) for path, offset in places if offset >= 0]
    assert places, f"no table file of {node.id} contains {text}"

    def flip():
        for path, offset in places:
            with path.open("r+b") as file:
                file.seek(offset)
                byte = file.read(1)[0]
                file.seek(offset)
                file.write(bytes([byte ^ 1]))
    flip()
    return flip


def put_together(client, values):
    """A flush between single puts could leave any key in a table's first block. That block has the engine's own
    records, so a node does not start if it is corrupt."""
    body = json.dumps({"then": [{"put": {"key": key, "value": value}} for key, value in values.items()]})
    wait_until(lambda: client.request("POST", "/v1/txn", body, {"Content-Type": "application/json"}).status == 200,
               30, "the puts")


class CorruptReplica(ClusterTest):
    def stopped_cluster(self, count=3, engine="rocksdb"):
        """Its data is in table files, and no cache hides a change to them."""
        replace = {"shards: 32": "shards: 1", "engine: rocksdb": f"engine: {engine}"}
        if count == 1:
            for key in "replication_factor", "write_quorum", "read_quorum":
                replace[rf"{key}: \d"] = f"{key}: 1"
        options = "plugins:\n  options:\n    rocksdb: {compression: none}\n" if engine == "rocksdb" else ""
        cluster = self.make_cluster(count, replace, options)
        self.write_and_stop(cluster, VALUES, together=True)
        return cluster

    def write_and_stop(self, cluster, values, together=False):
        cluster.start().wait_healthy(60)
        with cluster.nodes[0].client() as client:
            for group in [values] if together else [{key: value} for key, value in values.items()]:
                put_together(client, group)
        self.assertEqual(greyctl(cluster.nodes[0], "cluster", "verify")[0], 0)  # every replica has applied them
        for node in cluster.nodes:
            self.assertEqual(node.stop(), 0)

    def corrupt_majority(self):
        cluster = self.stopped_cluster()
        for node in cluster.nodes[:2]:
            flip_bit(node, VALUES[VICTIM][:40])
        cluster.start().wait_healthy(60)
        return cluster

    def check_listing(self, node, expected=VALUES):
        with node.client(40) as client:
            items, _ = client.scan_all(consistency="stale", timeout="30s")
        self.assertTrue({item["key"]: item["value"] for item in items} == expected, f"{node.id}: {len(items)} keys")

    def check_rebuilt(self, cluster, nodes, expected=VALUES):
        wait_until(lambda: all("was rebuilt" in node.log() for node in nodes), 60, "the rebuild")
        cluster.wait_healthy(60)
        status, output = greyctl(cluster.nodes[0], "cluster", "verify")
        self.assertEqual(status, 0, output)
        for node in cluster.nodes:
            self.check_listing(node, expected)

    def test_reads_move_to_the_intact_replica(self):
        cluster = self.corrupt_majority()
        with cluster.nodes[0].client(40) as client:
            self.assertEqual(client.get(VICTIM, "?timeout=30s").body, VALUES[VICTIM].encode())
        self.check_listing(cluster.nodes[1])
        self.check_rebuilt(cluster, cluster.nodes[:2])

    def test_an_entry_that_cannot_be_applied(self):
        cluster = self.corrupt_majority()
        with cluster.nodes[2].client() as client:
            wait_until(lambda: client.delete(VICTIM).status == 404, 30, "the delete")
        self.check_rebuilt(cluster, cluster.nodes[:2], {k: v for k, v in VALUES.items() if k != VICTIM})

    def test_a_backup_is_complete(self):
        cluster = self.corrupt_majority()
        first = cluster.nodes[0]
        backup = pathlib.Path(f"{first.data_dir}.backup")

        def backup_hits_corruption():
            status, output = greyctl(first, "snapshot", "create", "--output", backup)
            self.assertEqual(status, 0, output)
            self.assertRegex(output, rf"(?i)\b{len(VALUES)} keys|keys:? +{len(VALUES)}\b")
            backup.unlink()
            return any("corrupt" in node.log() for node in cluster.nodes[:2])

        # A backup skips replicas that have not applied its fence yet, so it may read only the intact one.
        wait_until(backup_hits_corruption, 60, "a backup that reads a corrupt replica")
        greyctl(first, "cluster", "verify")
        self.check_rebuilt(cluster, cluster.nodes[:2])

    def stopped_cluster_with_control_state(self):
        cluster = self.stopped_cluster().start()
        cluster.wait_healthy(60)
        with cluster.nodes[0].client() as client:  # a TTL waits for the first control state
            wait_until(lambda: client.put(VICTIM, VALUES[VICTIM], "?ttl=1h").status == 200, 30, "a put with a TTL")
        for node in cluster.nodes:
            self.assertEqual(node.stop(), 0)
        return cluster

    def test_the_control_group(self):
        cluster = self.stopped_cluster_with_control_state().start()
        cluster.wait_healthy(60)
        first = cluster.nodes[0]
        flip_bit(first, cluster.nodes[1].id)
        greyctl(first, "cluster", "verify")
        wait_until(lambda: "control group: the corrupt replica on this node was rebuilt" in first.log(), 60, "rebuild")
        self.check_rebuilt(cluster, [first])

    def test_a_replica_that_cannot_be_opened_names_repair(self):
        cluster = self.stopped_cluster_with_control_state()
        first, second, _ = cluster.nodes
        flip_bit(first, second.id)  # the engine's own records are in the same block
        cluster.start()
        wait_until(lambda: second.state() == "degraded" and "repair" in first.log(), 30, "the report")
        self.check_listing(second)
        self.assertEqual(first.wait_exit(), 65)
        status, output = greyctl(first, "repair", "--config", first.config_file)
        self.assertEqual(status, 0, output)
        first.start()
        self.check_rebuilt(cluster, [])

    def test_the_only_replica_serves_what_is_readable(self):
        node = self.stopped_cluster(1).nodes[0]
        undo = flip_bit(node, VALUES[VICTIM][:40])
        node.start()
        wait_until(lambda: node.state() in ("healthy", "read_only"), 30, "the start")
        with node.client() as client:
            wait_until(lambda: client.get("key-002").status == 200, 30, "a leader")
            responses = client.get(VICTIM), client.scan(prefix="key"), client.delete(VICTIM)
            for response, status in zip(responses, (500, 500, 503)):
                self.assertEqual(response.status, status, response)
                self.assertIn(b"greyctl repair", response.body)
            self.assertEqual(client.put("key-001", VALUES["key-001"]).status, 200)
            self.assertEqual(client.get("key-002").body, VALUES["key-002"].encode())
        self.assertEqual(node.state(), "read_only")
        self.assertEqual(node.stop(), 0)
        undo()
        node.start()
        wait_until(lambda: node.state() == "healthy", 60, "the next check")
        with Client(node.metrics_port) as scraper:
            metrics = scraper.request("GET", "/metrics").body.decode()
        self.assertRegex(metrics, r"(?m)^grey_kv_corrupt_replicas\S* 0$", "healthy before the check")
        # The log is written in the background.
        wait_until(lambda: "passed a complete check" in node.log(), 30, "the check of the mark from before the restart")
        self.check_listing(node)

    def restore(self, cluster, copy):
        copy = shutil.move(copy, cluster.directory)
        for node in cluster.nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
            status, output = greyctl(node, "snapshot", "restore", "--input", copy, "--config", node.config_file)
            self.assertEqual(status, 0, output)
        cluster.start().wait_healthy(60)

    def check_readable_keys_are_saved(self, engine):
        cluster = self.stopped_cluster(engine=engine)
        node = cluster.nodes[0]
        for key in "key-015", "key-041":
            flip_bit(node, VALUES[key][:40])
        quarantine = pathlib.Path(node.data_dir, "quarantine")
        quarantine.mkdir()
        for name in "10.corrupt.backup", "11.corrupt.backup", "12.corrupt.backup.partial":
            (quarantine / f"shard-0-{name}").touch()
        cluster.start().wait_healthy(60)
        greyctl(node, "cluster", "verify")
        self.check_rebuilt(cluster, [node])
        self.assertIn("unreadable key ranges: 2", node.log())
        first, latest = sorted(quarantine.iterdir())
        self.assertEqual(first.name, "shard-0-10.corrupt.backup")
        self.restore(cluster, latest)
        with node.client() as client:
            saved = {item["key"]: item["value"] for item in client.scan_all(prefix="key-")[0]}
        self.assertTrue(saved.items() <= VALUES.items())
        self.assertLessEqual(len(VALUES) - len(saved), 8, sorted(VALUES.keys() - saved.keys()))

    def test_the_readable_keys_are_saved(self):
        self.check_readable_keys_are_saved("rocksdb")

    def test_the_readable_keys_are_saved_on_lmdb(self):
        self.check_readable_keys_are_saved("lmdb")

    def test_a_failed_copy_does_not_block_the_rebuild(self):
        cluster = self.corrupt_majority()
        node = cluster.nodes[0]
        pathlib.Path(node.data_dir, "quarantine").touch()
        greyctl(node, "cluster", "verify")
        self.check_rebuilt(cluster, cluster.nodes[:2])
        self.assertIn("without a saved copy", node.log())

    def test_a_copy_saved_after_recovery_keeps_revisions_rising(self):
        cluster = self.stopped_cluster().start()
        survivor, *lost = cluster.nodes
        plan = pathlib.Path(cluster.directory, "plan.json")

        def succeed(*arguments):
            status, output = greyctl(survivor, *arguments)
            self.assertEqual(status, 0, output)

        def next_revision():
            with survivor.client(40) as client:
                return int(wait_until(lambda: client.put("counter", "").etag, 30, "a put").strip('"'))

        cluster.wait_healthy(60)
        succeed("cluster", "finalize")
        cluster.wait_caught_up(60)
        for node in lost:
            node.kill()
        succeed("recover", "plan", "--lost", ",".join(node.id for node in lost), "--output", plan, "--timeout", "30s")
        succeed("recover", "apply", plan, "--confirm", json.loads(plan.read_text())["digest"])
        for node in lost:
            shutil.rmtree(node.data_dir)
            node.start()
            succeed("cluster", "add-member", f"{node.host}:{node.raft_port}")
        before = next_revision()
        self.assertEqual(survivor.stop(), 0)
        pathlib.Path(survivor.data_dir, "service_kv/corrupt-1").touch()
        survivor.start()
        wait_until(lambda: "was rebuilt" in survivor.log(), 60, "the rebuild")
        (copy,) = pathlib.Path(survivor.data_dir).glob("quarantine/*")
        self.restore(cluster, copy)
        self.assertGreater(next_revision(), before)

    def diverged_cluster(self):
        """Its first node, the preferred leader, has an extra key."""
        cluster = self.stopped_cluster()
        odd = cluster.nodes[0]
        # The cluster lives through two histories, and one node keeps its engine from the first.
        for node in cluster.nodes:
            shutil.copytree(node.data_dir, f"{node.data_dir}.before")
        self.write_and_stop(cluster, {"extra": "first history"})
        for node in cluster.nodes:
            shutil.move(node.data_dir, f"{node.data_dir}.first")
            shutil.move(f"{node.data_dir}.before", node.data_dir)
        self.write_and_stop(cluster, VALUES)
        shutil.rmtree(f"{odd.data_dir}/rocksdb")
        shutil.move(f"{odd.data_dir}.first/rocksdb", odd.data_dir)
        cluster.start().wait_healthy(60)
        return cluster

    def test_a_replica_that_differs_yields_leadership_and_is_reported_after_a_restart(self):
        cluster = self.diverged_cluster()
        odd, other, _ = cluster.nodes
        obstacle = pathlib.Path(odd.data_dir, "quarantine")
        obstacle.touch()
        wait_until(lambda: cluster.shard_leaders(other)[0] == odd.id, 60, "the preferred leader")
        self.assertIn("not replaced", greyctl(other, "cluster", "verify")[1])
        wait_until(lambda: cluster.shard_leaders(other)[0] != odd.id, 60, "another leader")
        self.assertEqual(odd.stop(), 0)
        odd.start()
        wait_until(lambda: "the replica differs" in greyctl(odd, "cluster", "status")[1], 60, "the report")
        backup = pathlib.Path(cluster.directory, "backup")
        for consistency in ("--consistency", "stale"), ():
            cluster.wait_caught_up(60)
            status, output = greyctl(odd, "snapshot", "create", *consistency, "--output", backup)
            self.assertEqual(status, 0, output)
            keys = json.loads(greyctl(odd, "-o", "json", "snapshot", "inspect", backup)[1])["keys"]
            self.assertEqual(keys, len(VALUES), "the backup has read the replica that differs")
        obstacle.unlink()
        greyctl(other, "cluster", "verify")
        self.check_rebuilt(cluster, [])

    def test_verify_keeps_a_restorable_copy(self):
        cluster = self.diverged_cluster()
        odd = cluster.nodes[0]
        status, output = greyctl(cluster.nodes[1], "cluster", "verify")
        self.assertEqual(status, 1, output)
        self.assertRegex(output, rf"different +{odd.id} .*quarantine")
        self.check_rebuilt(cluster, [])

        (copy,) = pathlib.Path(odd.data_dir).glob("quarantine/*")
        self.restore(cluster, copy)
        self.check_listing(odd, {**VALUES, "extra": "first history"})


if __name__ == "__main__":
    main()
