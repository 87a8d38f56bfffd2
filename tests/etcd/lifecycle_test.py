#!/usr/bin/env python3
"""Keyspaces beside each other and the other APIs, and through splits, backups, recovery, repair and migration."""
import json
import shutil
import subprocess
import time

from etcd_fixture import PATIENCE_S, EtcdTest, Program, Settings, installed, main, retried, wait_until
from gateway import ALL_KEYS, RpcError

from access_fixture import Redis  # isort: skip
from harness import quote  # isort: skip

RESERVED = "__keyspace__/{default}/a"


class Isolation(EtcdTest):
    def test_keyspaces_in_one_shard_share_nothing(self):
        first = self.start_cluster(1, shards=1, keyspaces=["default2"])
        second = self.cluster.gateway(keyspace="default2")
        with second.watch(**ALL_KEYS) as stream:
            first.call("lease/grant", ID=7, TTL=3600)
            first.put("a", "first", lease=7)
            self.assert_error(5, "lease not found", second.put, "a", lease=7)
            second.call("lease/grant", ID=7, TTL=3600)
            second.put("a", "second", lease=7)
            self.assertEqual([event["kv"]["value"] for event in stream.events(1)], [b"second"])
        first.call("lease/revoke", ID=7)
        self.assertEqual((first.values(), second.values(), second.keep_alive(7)), ({}, {"a": "second"}, 3600))

    def test_other_apis_neither_see_nor_change_its_keys(self):
        client = self.start_cluster(1)
        node = self.cluster.nodes[0]
        client.put_all({f"k{number}": "v" for number in range(1500)}, lease=client.grant(3600))
        self.assertEqual(self.cluster.administer("GET", "/v1/leases")["leases"], [])
        for key in ("A", "z"):
            self.cluster.put(key, "1")
        with node.client() as http:
            for query, keys in (({}, "Az"), ({"reverse": "true"}, "zA"), ({"prefix": "__key"}, "")):
                self.assertEqual("".join(item["key"] for item in http.scan_all(**query)[0]), keys)
        self.assertEqual(node.document("/v1/kv?count_only=true")["count"], 2)
        path = f"/v1/kv/{quote(RESERVED)}"
        for method, target, body in (("PUT", path, "x"), ("GET", path, None),
                                     ("POST", "/v1/txn", {"then": [{"delete": {"key": RESERVED}}]})):
            self.assertEqual(node.call(None, method, target, body).status, 400)
        with Redis(node) as redis:
            self.assertIn("etcd API", redis("SET", RESERVED, "x"))
            self.assertEqual(len(redis("KEYS", "*")), 2)
        self.cluster.administer("DELETE", "/v1/kv?all=true")
        self.assertEqual(len(client.items()), 1500)

    def test_a_quota_refuses_puts_but_not_deletes(self):
        client = self.start_cluster(1)
        client.put("a", "x" * 2000)
        self.cluster.greyctl("quota", "set", "__keyspace__/{default}/", "--bytes", "1000")

        def is_refused():
            try:
                return client.put("b") == 0
            except RpcError as error:
                self.assertEqual(error.message, "etcdserver: mvcc: database space exceeded")
                return True

        wait_until(is_refused, PATIENCE_S, "the quota", 0.1)
        self.assert_error(8, "database space exceeded", client.grant, 60)
        client.call("kv/compaction", revision=client.call("kv/deleterange", key="a")["header"]["revision"])
        wait_until(lambda: not is_refused(), PATIENCE_S, "space", 0.1)

    def test_deletion_leaves_nothing_and_ends_watches(self):
        self.start_cluster(1, shards=1, keyspaces=["old"])
        client = self.cluster.gateway(keyspace="old")
        client.put_all({f"k{number}": "v" for number in range(2500)}, lease=client.grant(3600))
        last = client.put("k0", "w")
        self.assertIn("--yes", self.cluster.greyctl("etcd", "keyspace", "delete", "old", status=2))
        with client.watch(key="k0") as stream:
            self.cluster.greyctl("etcd", "keyspace", "delete", "old", "--yes")
            try:
                self.assertTrue(stream.next()["compact_revision"])
            except RpcError as error:
                self.assertIn("imported or deleted", error.message)
        self.assert_error(9, "no such keyspace", client.items)
        self.cluster.greyctl("etcd", "keyspace", "delete", "old", "--yes", status=4)
        self.assertNotIn("old", self.cluster.greyctl("etcd", "keyspace", "list"))
        self.assertIn("Created", self.cluster.greyctl("etcd", "keyspace", "create", "old"))
        self.assertEqual((client.items(), client.call("lease/leases").get("leases")), ([], None))
        self.assertGreater(client.revision(), last)
        self.assert_error(11, "compacted", client.items, revision=last)
        with client.watch(key="k0", start_revision=last) as stream:
            self.assertTrue(stream.next()["compact_revision"])


class History(EtcdTest):
    def fill(self, client):
        self.lease = client.grant(3600)
        client.put("lock/b", "first", lease=self.lease)
        client.put("lock/a", "second", lease=self.lease)
        self.old = client.put("plain", "1")
        client.put("plain", "2")
        self.items = client.items()

    def assert_continues_after_a_loss(self, client, seen):
        """`seen` is the highest revision that a client had before."""
        self.assertEqual(retried(client.items), self.items)
        revision = client.revision()
        self.assertGreater(revision, seen)
        self.assert_error(11, "compacted", client.items, revision=seen)
        with client.watch(**ALL_KEYS, start_revision=seen + 1) as stream:
            self.assertEqual(stream.next()["compact_revision"], revision)
        self.assertEqual(client.keep_alive(self.lease), 3600)
        with client.watch(**ALL_KEYS, start_revision=revision + 1) as stream:
            client.call("lease/revoke", ID=self.lease)
            self.assertEqual([event["kv"]["mod_revision"] for event in stream.events(2)], [revision + 1] * 2)
        self.assertEqual(client.values(), {"plain": "2"})
        return revision + 1

    def restore(self, backup):
        for node in self.cluster.nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
            self.cluster.greyctl("snapshot", "restore", "--input", backup, "--config", node.config_file)
        self.cluster.start().wait_healthy(PATIENCE_S)

    def test_a_split_moves_it_whole(self):
        client = self.start_cluster(shards=1)
        self.fill(client)
        for key in "abcdefgh":
            self.cluster.put(key, "x" * 1000)
        with client.watch(key="plain") as stream:
            for _ in range(2):
                self.cluster.greyctl("cluster", "split", str(self.cluster.keyspace()["shard"]))
                revision = client.put("plain", "3")
                self.assertEqual(stream.events(1)[0]["kv"]["mod_revision"], revision)
        self.assertEqual((revision, client.values(revision=self.old)["plain"]), (self.old + 3, "1"))
        with client.watch(key="plain", start_revision=self.old) as stream:
            self.assertEqual([event["kv"]["value"] for event in stream.events(4)], [b"1", b"2", b"3", b"3"])
        self.assertEqual(sorted(client.call("lease/timetolive", ID=self.lease, keys=True)["keys"]),
                         [b"lock/a", b"lock/b"])
        self.cluster.greyctl("cluster", "verify")

    def test_a_restore_keeps_versions_and_leases(self):
        client = self.start_cluster()
        self.fill(client)
        self.cluster.greyctl("snapshot", "create", "--output", "backup.snap")
        self.assertIn("of etcd keyspaces", self.cluster.greyctl("kv", "import", "backup.snap"))
        seen = client.put("lost")
        for _ in range(2):
            self.restore("backup.snap")
            seen = self.assert_continues_after_a_loss(client, seen)
        wait_until(lambda: "snapshot restore" in str(self.cluster.audit("action")), PATIENCE_S, "its audit event")

    def test_a_point_in_time_restore_and_the_expiry_of_its_leases(self):
        client = self.start_cluster(1)
        agent = Program(self, self.directory / "agent.log", Settings.greyctl(), "backup", "run", "-o", "json", "--to",
                        self.directory / "repository", "--continuous", "--interval", "100ms",
                        environment=self.cluster.nodes[0].environment())
        agent.wait_for(lambda: self.cluster.administer("GET", "/v1/cluster/backups")["backups"], "a base")
        self.fill(client)
        short = client.grant(4)
        seen = client.put("short", lease=short)

        def has_everything():
            client.keep_alive(short)
            (self.directory / "point.snap").unlink(missing_ok=True)
            self.cluster.greyctl("backup", "fetch", "--from", "repository", "--output", "point.snap")
            # The state, two aliases, four keys and the agent's lock.
            return json.loads(self.cluster.greyctl("snapshot", "inspect", "point.snap", "-o", "json"))["keys"] == 8

        agent.wait_for(has_everything, "a restore point")
        agent.kill()
        self.restore("point.snap")
        first = self.cluster.keyspace()["compacted_revision"]
        with retried(lambda: client.watch(key="short", start_revision=first)) as stream:
            expired = stream.events(1)[0]["kv"]["mod_revision"]
        self.assertGreater(expired, seen + 2)
        self.assertEqual((client.items(), client.keep_alive(self.lease)), (self.items, 3600))

    def test_recovery_from_a_lost_quorum(self):
        client = self.start_cluster()
        self.fill(client)
        self.cluster.wait_caught_up(PATIENCE_S)
        with client.watch(**ALL_KEYS) as stream:
            for node in self.cluster.nodes[1:]:
                node.kill()
            self.cluster.greyctl("recover", "plan", "--lost", "node-2,node-3", "--output", "plan", "--timeout", "30s")
            digest = json.loads((self.directory / "plan").read_text())["digest"]
            self.cluster.greyctl("recover", "apply", "plan", "--confirm", digest)
            self.assertTrue(stream.next()["compact_revision"])
        self.assert_continues_after_a_loss(client, self.old + 1000)

    def test_a_repair_that_accepts_loss(self):
        client = self.start_cluster(1)
        self.fill(client)
        node = self.cluster.nodes[0]
        self.assertEqual(node.stop(), 0)
        self.cluster.greyctl("fsck", "--config", node.config_file)
        with open(f"{node.data_dir}/raft/lane-0/segment-000001", "r+b") as segment:
            segment.seek(60)
            segment.write(b"corruption")
        self.cluster.greyctl("repair", "--config", node.config_file, "--accept-loss")
        node.start()
        self.assert_continues_after_a_loss(client, self.old + 1000)

    def test_migration(self):
        client = self.start_cluster()
        source = self.start_etcd()
        self.fill(source)
        source.put(b"\0\xff", b"\xff" * 1_400_000)
        source.put_all({f"many/{number}": "v" for number in range(3000)})
        unused = source.grant(900)
        migrate = ("etcd", "migrate", "--from", f"127.0.0.1:{source.port}")
        result = json.loads(self.cluster.greyctl(*migrate, "-o", "json"))
        self.assertEqual((result["keys"], result["leases"], result["source_changed"]), (3004, 2, False))
        self.assertEqual((client.items(), client.keep_alive(unused)), (source.items(), 900))
        self.assertIn("has 3004 keys", self.cluster.greyctl(*migrate, status=1))
        not_etcd = f"127.0.0.1:{self.cluster.nodes[0].api_port}"
        self.assertIn("cannot read etcd",
                      self.cluster.greyctl("etcd", "migrate", "--keyspace", "other", "--from", not_etcd, status=1))
        for doomed in ({"key": b"\0\xff"}, {"key": "many/", "range_end": "many0"}):
            client.call("kv/deleterange", **doomed)
        self.cluster.greyctl("snapshot", "create", "--output", "backup.snap")
        seen = client.put("lost")
        self.assertGreater(seen, source.revision())
        self.restore("backup.snap")
        self.assert_continues_after_a_loss(client, seen)

    def test_a_migration_and_its_dry_run_check_first(self):
        client = self.start_cluster(1)
        source = self.start_etcd()
        source.put("key", "v" * 2000)
        migrate = ("etcd", "migrate", "--from", f"127.0.0.1:{source.port}")
        revision = client.revision()

        def assert_refused(reason):
            for flag in ("--dry-run", "--yes"):
                self.assertIn(reason, self.cluster.greyctl(*migrate, flag, status=1))
            self.assertEqual(client.revision(), revision)

        lease = source.grant(50 * 86400)
        rehearsal = self.cluster.greyctl(*migrate, "--dry-run")
        self.assertIn("copy 1 key", rehearsal)
        self.assertNotIn("lease", rehearsal)  # it is not too long
        source.call("lease/revoke", ID=lease)
        source.put("k" * 40_000)
        assert_refused("limits.key")
        source.call("kv/deleterange", key="k" * 40_000)
        self.cluster.greyctl("quota", "set", "__keyspace__/{default}/", "--bytes", "1000")
        assert_refused("greyctl quota set")

        etcdctl = (installed("etcd") / "etcdctl", "--endpoints", f"127.0.0.1:{source.port}")
        for line in ("user add root:secret", "user grant-role root root", "auth enable"):
            subprocess.run([*etcdctl, *line.split()], check=True, capture_output=True, timeout=PATIENCE_S)
        assert_refused("greyctl etcd keyspace restore")
        (self.directory / "password").write_text("secret")
        migrate += ("--keyspace", "other", "--from-user", "root", "--from-password-file", "password")
        for flag in ("--dry-run", "--yes"):
            self.assertIn("does not enforce access control", self.cluster.greyctl(*migrate, flag))

    def test_imported_leases_wait_for_their_start_and_revisions_survive_a_deletion(self):
        client = self.start_cluster(1)

        def send(path, **fields):
            return self.cluster.administer("POST", f"/v1/cluster/keyspace-imports{path}", {"name": "default", **fields})

        lease, item = {"id": 7, "ttl_s": 1}, {"key": "YQ==", "create_revision": 1, "mod_revision": 1, "version": 1}
        send("", step="begin")
        send("/items", leases=[lease])
        time.sleep(1.5)
        self.assertEqual(send("/items", items=[{**item, "lease": 7}])["skipped"], 0)
        send("/items", leases=[{**lease, "start": True}])
        send("", step="end", revision=10**9)
        wait_until(lambda: not client.items(), PATIENCE_S, "the expiry", 0.1)
        last = client.revision()
        self.cluster.greyctl("etcd", "keyspace", "delete", "default", "--yes")
        self.assertNotIn("default", self.cluster.greyctl("etcd", "keyspace", "list"))
        self.assertGreater(client.revision(), last)

    def test_a_stale_backup_replays_a_revoke_in_the_logs_tail(self):
        client = self.start_cluster()
        self.fill(client)
        leader = self.cluster.leader()
        index = self.cluster.nodes.index(leader)
        for node in self.cluster.nodes:
            if node is not leader:
                node.pause()
        with self.assertRaises(RpcError) as raised:
            self.cluster.gateway(index).call("lease/revoke", ID=self.lease)
        self.assertEqual(self.cluster.gateway(index).call("maintenance/status")["version"], "3.5.26")
        self.cluster.greyctl("snapshot", "create", "--consistency", "stale", "--output", "stale.snap", index=index)
        # The state and one key remain, unless the leader had stepped down before the request.
        self.assertEqual(json.loads(self.cluster.greyctl("snapshot", "inspect", "stale.snap", "-o", "json"))["keys"],
                         2 if "timed out" in raised.exception.message else 5)


if __name__ == "__main__":
    main()
