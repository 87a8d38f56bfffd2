#!/usr/bin/env python3
"""What the survivors of a lost quorum can serve and save, and backups that are interrupted."""
import json
import os
import pathlib
import signal
import socket
import subprocess
import urllib.request

from backup_test import FEWER_SHARDS, ONE_COPY, greyctl, restore
from corrupt_replica_test import VALUES, flip_bit, put_together
from harness import ClusterTest, Settings, Unanswered, main, make_directory, shard_of, wait_until

KEYS = {f"key-{number}": f"value-{number}" for number in range(40)}


class Survivors(ClusterTest):
    def start(self, count=3, replace=None, more=""):
        self.path = os.path.join(make_directory("stale-"), "grey.snap")
        cluster = self.make_cluster(count=count, replace={**FEWER_SHARDS, **(replace or {})}, more=more).start()
        cluster.wait_healthy(60)
        self.write(cluster.nodes[0], KEYS)
        return cluster

    def write(self, node, items):
        with node.client() as client:
            for key, value in items.items():
                client.put_retrying(key, value)

    def create_arguments(self, node):
        return ["--endpoint", f"http://{node.host}:{node.api_port}", "snapshot", "create", "--output", self.path]

    def stale_backup(self, node, *flags):
        """Returns the backup's own account of what it may lack."""
        wait_until(lambda: greyctl(*self.create_arguments(node), "--consistency", "stale", *flags).returncode == 0,
                   30, "a stale backup", 0.2)
        self.assertIn("may lack acknowledged writes", greyctl("snapshot", "inspect", self.path).stdout)
        return json.loads(greyctl("-o", "json", "snapshot", "inspect", self.path).stdout)["stale"]

    def restored(self):
        cluster = self.make_cluster(count=1, replace={**FEWER_SHARDS, **ONE_COPY})
        done = restore(cluster.nodes[0], self.path)
        self.assertIn("may lack acknowledged writes", done.stdout, done.stderr)
        cluster.start().wait_healthy(60)
        with cluster.nodes[0].client() as client:
            return {item["key"]: item["value"] for item in client.scan_all(prefix="key-", limit=1000)[0]}

    def test_a_restarted_survivor_serves_old_keys_and_saves_its_log_tail(self):
        self.check_restarted_survivor("rocksdb")

    def test_a_restarted_survivor_on_lmdb(self):
        self.check_restarted_survivor("lmdb")

    def check_restarted_survivor(self, engine):
        cluster = self.start(replace={"engine: rocksdb": f"engine: {engine}"})
        survivor, second, third = cluster.nodes
        third.kill()  # from here on, the survivor has every acknowledged write
        self.write(survivor, KEYS)
        leaders = cluster.shard_leaders(survivor)
        changed, deleted, guarded = [key for key in KEYS if leaders[shard_of(key, 5)] == survivor.id][:3]
        second.pause()
        with survivor.client() as client:
            tail = client.request("POST", "/v1/batch?timeout=1s", json.dumps({"ops": [
                {"put": {"key": changed, "value": "unacknowledged"}}, {"delete": {"key": deleted}},
                {"put": {"key": guarded, "value": "wrong", "if_match": "999999"}}]}),
                {"Content-Type": "application/json"}).json()["results"]
        self.assertEqual([result["error"]["code"] for result in tail], ["unknown_outcome"] * 3)
        second.kill()
        from_memory = self.stale_backup(survivor)
        survivor.kill()
        survivor.start()

        def serves_old_keys():
            try:
                with survivor.client() as client:
                    answers = [client.get(key, "?consistency=stale") for key in KEYS]
            except Unanswered:
                return False
            self.assertNotIn(404, [answer.status for answer in answers])
            return [answer.body.decode() for answer in answers] == list(KEYS.values())

        wait_until(serves_old_keys, 30, "stale reads of the committed values")
        with survivor.client() as client:
            listing = client.scan(prefix="key-", consistency="stale")
        self.assertEqual(listing.status, 503)
        self.assertIn(b"snapshot create --consistency stale", listing.body)
        stale = self.stale_backup(survivor)
        self.assertTrue(serves_old_keys(), "the backup does not change the replica")
        self.assertEqual(stale["unreachable_nodes"], [second.id, third.id])
        for account in from_memory, stale:
            self.assertGreaterEqual(sum(source["unconfirmed_entries"] for source in account["sources"]), 3)
        expected = {**KEYS, changed: "unacknowledged"}
        del expected[deleted]
        self.assertEqual(self.restored(), expected)

    def test_shards_come_from_other_nodes_and_lost_ones_are_named(self):
        cluster = self.start(replace=ONE_COPY)
        leaders = cluster.shard_leaders(cluster.nodes[0])
        lost = [shard for shard in range(5) if leaders[shard] == cluster.nodes[2].id]
        self.stale_backup(cluster.nodes[0])
        complete = pathlib.Path(self.path).read_bytes()
        cluster.nodes[2].kill()
        wait_until(lambda: cluster.nodes[0].state() != "healthy", 30, "the loss")
        done = greyctl(*self.create_arguments(cluster.nodes[0]), "--consistency", "stale")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(self.path + ".incomplete-1", done.stderr)
        self.assertEqual(greyctl("snapshot", "inspect", self.path + ".incomplete-1").returncode, 0)
        self.assertEqual(pathlib.Path(self.path).read_bytes(), complete)
        self.assertEqual(self.stale_backup(cluster.nodes[0], "--allow-missing-shards")["missing_shards"], lost)
        self.assertEqual(self.restored(), {key: KEYS[key] for key in KEYS if shard_of(key, 5) not in lost})

    def test_a_corrupt_survivor_saves_its_other_shards(self):
        cluster = self.start(more="plugins:\n  options:\n    rocksdb: {compression: none}\n")
        survivor, *lost = cluster.nodes
        with survivor.client() as client:
            put_together(client, {"{large}" + key: value for key, value in VALUES.items()})
        self.assertEqual(greyctl(*self.create_arguments(survivor)[:2], "cluster", "verify").returncode, 0)
        for node in lost:
            node.kill()
        self.assertEqual(survivor.stop(), 0)
        flip_bit(survivor, VALUES["key-030"][:40])
        survivor.start()

        def lists_keys():
            try:
                with survivor.client() as client:
                    return client.scan(prefix="key-", consistency="stale").status == 200
            except Unanswered:
                return False

        wait_until(lists_keys, 30, "a stale listing from a fully applied log")
        stale = self.stale_backup(survivor, "--allow-missing-shards")
        self.assertEqual(stale["missing_shards"], [shard_of("large", 5)])
        self.assertIn(f"greyctl repair on: {survivor.id}", " ".join(stale["warnings"]))

    def test_nohup_is_honoured_and_an_abandoned_backup_is_counted(self):
        node = self.start(count=1, replace=ONE_COPY).nodes[0]
        self.write(node, {f"large-{number}": os.urandom(1 << 20) for number in range(24)})
        node.pause()
        with subprocess.Popen(["nohup", Settings.greyctl(), *self.create_arguments(node)],
                              stdout=subprocess.DEVNULL) as backup:
            wait_until(lambda: os.path.exists(self.path + ".partial"), 30, "the start of the backup")
            node.resume()
            wait_until(lambda: backup.send_signal(signal.SIGHUP) or backup.poll() is not None, 60, "its end")
        self.assertEqual(backup.returncode, 0)
        with open(self.path, "rb") as file:
            self.assertEqual(file.read(12), b"GREYSNAP\1\0\0\0", "released versions can read it")

        with socket.create_connection((node.host, node.api_port), 30) as connection:
            connection.sendall(b"GET /v1/snapshot HTTP/1.1\r\nHost: localhost\r\n\r\n")
            connection.recv(1)

        def counted():
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f"http://{node.host}:{node.metrics_port}/metrics") as page:
                return b'grey_kv_backups_total{result="failed"} 1' in page.read()

        wait_until(counted, 30, "the failure in the metrics")


if __name__ == "__main__":
    main()
