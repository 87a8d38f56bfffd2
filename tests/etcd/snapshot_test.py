#!/usr/bin/env python3
"""etcd's snapshots in both directions, with etcd 3.5 and its tools."""
import hashlib
import json
import os
import subprocess
from pathlib import Path

from etcd_fixture import PATIENCE_S, EtcdCluster, EtcdTest, installed, main, wait_until
from gateway import ALL_KEYS, prefix

RESTORE = ("etcd", "keyspace", "restore", "default", "--input")


def content_of(client):
    leases = [client.call("lease/timetolive", ID=each["ID"], keys=True)
              for each in client.call("lease/leases").get("leases", [])]
    return client.items(), {each["ID"]: (each["grantedTTL"], sorted(each.get("keys", []))) for each in leases}


class SnapshotTest(EtcdTest):
    def tool(self, name, *arguments, succeeds=True):
        done = subprocess.run([installed("etcd") / name, *arguments], cwd=self.directory, capture_output=True,
                              text=True, timeout=4 * PATIENCE_S, env={}, check=False)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout + done.stderr)
        return done.stdout if succeeds else done.stderr

    def save(self, client, *flags, succeeds=True):
        return self.tool("etcdctl", f"--endpoints={client.host}:{client.port}", "--dial-timeout=30s", *flags,
                         "snapshot", "save", "etcd.db", succeeds=succeeds)

    def start_etcd_from_snapshot(self):
        self.tool("etcdutl", "snapshot", "restore", "etcd.db", "--data-dir=etcd")
        return self.start_etcd()

    def fill(self, client):
        for number, ttl_s in ((-5, 900), (6, 3600), (2**62, 700)):
            client.call("lease/grant", ID=number, TTL=ttl_s)
        client.put_all({f"many/{number}": "first" for number in range(1500)})
        client.put_all({f"many/{number}": f"{number:0900}" for number in range(0, 1500, 3)}, lease=-5)
        client.put(b"\0\xff", os.urandom(1_400_000), lease=6)
        client.put("long" * 1000)
        client.put("long" * 1000 + "er")
        client.call("kv/deleterange", **prefix("many/1"))
        client.put("many/1", "again")


class FromGrey(SnapshotTest):
    def test_etcd_starts_with_the_same_content_and_continues(self):
        client = self.start_cluster()
        self.fill(client)
        # More leaves than one branch holds, and several of them in the last revision.
        for number in range(110):
            client.put(f"leaf/{number}", "x" * 66_000)
        newest = {f"{start}/newest": "y" * 70_000 for start in "amz"}
        client.put_all(newest)
        revision = client.revision()
        self.save(self.cluster.gateway(1))
        status = json.loads(self.tool("etcdutl", "snapshot", "status", "etcd.db", "-w", "json"))
        self.assertEqual(status["revision"], revision)
        etcd = self.start_etcd_from_snapshot()
        self.assertEqual((etcd.revision(), content_of(etcd)), (revision, content_of(client)))
        self.assert_error(11, "compacted", etcd.items, revision=revision - 1)
        with etcd.watch(**ALL_KEYS, start_revision=revision) as stream:
            self.assertEqual([event["kv"]["key"].decode() for event in stream.events(3)], list(newest))

        for each in (client, etcd):
            each.put("many/2", "changed")
            each.call("lease/revoke", ID=-5)
            each.call("kv/deleterange", **prefix("leaf/"))
            each.call("kv/compaction", revision=each.put("many/3"), physical=True)
        self.etcd.kill()
        self.assertEqual(content_of(self.start_etcd()), content_of(client))

    def test_the_gateway_sends_an_empty_keyspace_at_the_revision_of_a_deletion(self):
        client = self.start_cluster(1)
        client.put("a")
        revision = client.call("kv/deleterange", key="a")["header"]["revision"]
        with client.stream("maintenance/snapshot") as stream:
            *parts, checksum = (each["blob"] for each in stream.until(lambda each: len(each["blob"]) == 32))
        self.assertEqual(hashlib.sha256(b"".join(parts)).digest(), checksum)
        (self.directory / "etcd.db").write_bytes(b"".join(parts) + checksum)
        self.assertEqual(json.loads(self.tool("etcdctl", "snapshot", "status", "etcd.db", "-w", "json"))["revision"],
                         revision)
        etcd = self.start_etcd_from_snapshot()
        self.assertEqual((etcd.items(), etcd.put("a")), ([], revision + 1))
        etcd.call("kv/compaction", revision=revision + 1, physical=True)
        self.assertEqual(etcd.values(), {"a": ""})

    def test_writes_during_the_download_are_not_in_it_and_a_compaction_ends_it(self):
        client = self.start_cluster(1)
        for number in range(30):
            client.put(f"key/{number:02}", "x" * 1_000_000)
        before = client.items(keys_only=True)
        with client.stream("maintenance/snapshot") as kept, client.stream("maintenance/snapshot") as overtaken:
            first = kept.next()
            overtaken.next()
            client.call("kv/deleterange", key="key/28")
            client.put("key/29")
            revision = client.put("later")
            parts = [first, *kept.until(lambda each: len(each["blob"]) == 32)]
            client.call("kv/compaction", revision=revision)
            self.assert_error(11, "compacted past", overtaken.until, lambda each: len(each["blob"]) == 32)
        (self.directory / "etcd.db").write_bytes(b"".join(each["blob"] for each in parts))
        self.cluster.greyctl(*RESTORE, "etcd.db")
        self.assertEqual((client.items(keys_only=True), len(client.values(key="key/29")["key/29"])), (before, 10**6))

    def test_it_needs_no_write_quorum(self):
        cluster = EtcdCluster(3, shards=1)
        self.addCleanup(cluster.close)
        cluster.replace["write_quorum: 2"] = "write_quorum: 3"
        for node in cluster.nodes:
            node.write_config()
        self.directory = Path(cluster.directory)
        client = cluster.serve().gateway()
        client.put("a", "1")
        first = cluster.nodes[0]
        wait_until(lambda: first.document("/v1/cluster/replication")["shards"][0]["leader"] == first.id, PATIENCE_S,
                   "the shard has its preferred leader")
        client.put("b", "2")

        cluster.nodes[2].kill()
        self.save(client)

        self.assertEqual(self.start_etcd_from_snapshot().values(), {"a": "1", "b": "2"})

    def test_it_needs_read_permission_for_the_whole_keyspace(self):
        client = self.start_cluster(1)
        client.put("a/1", lease=client.grant(600))
        secrets = {name: self.cluster.create_identity(name, read=[f"__keyspace__/{{default}}/{readable}"])
                   for name, readable in (("whole", ""), ("part", "a/"))}
        self.cluster.enable()
        self.assertIn("permission denied", self.save(client, f"--user=part:{secrets['part']}", succeeds=False))
        self.assertFalse((self.directory / "etcd.db").exists())
        self.save(client, f"--user=whole:{secrets['whole']}")
        self.assertEqual(self.start_etcd_from_snapshot().values(), {"a/1": ""})


class FromEtcd(SnapshotTest):
    def test_a_snapshot_and_a_database_file(self):
        client = self.start_cluster(1)
        etcd = self.start_etcd()
        self.fill(etcd)
        etcd.call("kv/compaction", revision=5, physical=True)
        etcd.put("short", lease=etcd.grant(600))
        expected = content_of(etcd)
        self.save(etcd)
        client.put("replaced", lease=client.grant(600))
        result = json.loads(self.cluster.greyctl(*RESTORE, "etcd.db", "-o", "json"))
        self.assertEqual(content_of(client), expected)
        self.assertEqual((result["keys"], result["leases"], result["source_revision"], result["revision"]),
                         (len(expected[0]), 4, etcd.revision(), client.revision()))
        self.assertGreater(client.revision(), etcd.revision())

        client.put("replaced")
        self.etcd.kill()
        self.assertIn("no checksum", self.cluster.greyctl(*RESTORE, "etcd/member/snap/db"))
        self.assertEqual(content_of(client), expected)

    def test_a_bad_snapshot_changes_nothing(self):
        client = self.start_cluster(1)
        etcd = self.start_etcd()
        etcd.put("a", "a recognizable value", lease=etcd.grant(4))
        self.save(etcd)
        good = (self.directory / "etcd.db").read_bytes()
        revision = client.put("kept")
        bad = {"SHA-256": good.replace(b"recognizable", b"Recognizable"), "trailing data": good[:-1],
               "truncated at": good[:-32 - 4096], "meta page": good[:30] + b"\1" + good[31:-32], "neither": b""}
        etcd.put("k" * 40_000)
        self.save(etcd)
        bad["limits.key"] = (self.directory / "etcd.db").read_bytes()
        for error, content in bad.items():
            (self.directory / "bad.db").write_bytes(content)
            self.assertRegex(self.cluster.greyctl(*RESTORE, "bad.db", status=1),
                             f"{error}.*othing was changed")
        self.assertEqual((client.revision(), client.values()), (revision, {"kept": ""}))

        (self.directory / "good.db").write_bytes(good[:-32])
        self.assertIn("1 lease and 1 key", self.cluster.greyctl(*RESTORE, "good.db"))
        wait_until(lambda: not client.items(), PATIENCE_S, "the expiry of the restored lease", 0.1)


if __name__ == "__main__":
    main()
