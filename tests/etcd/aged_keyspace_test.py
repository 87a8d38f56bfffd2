#!/usr/bin/env python3
"""What applications rely on over years: short revisions, long leases, large values and idle watches."""
import json
import os
import shutil

import programs
from etcd_fixture import PATIENCE_S, EtcdTest, main, retried, wait_until
from gateway import ALL_KEYS, UNAVAILABLE, RpcError, prefix

SHORT = 10 ** 14  # cjson writes 14 digits
LONGEST_TTL_S = 9_000_000_000
RESTORE_KEYSPACE = ("etcd", "keyspace", "restore", "default", "--input", "backup.snap")
OLD_BACKUP = programs.TREE / "tests/compat/21d1052c/format-5.snap"


class RestoringTest(EtcdTest):
    def back_up(self, name):
        self.cluster.greyctl("snapshot", "create", "--output", name)

    def restore(self, backup, *flags):
        """Returns the output of the last node."""
        for node in self.cluster.nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
            output = self.cluster.greyctl("snapshot", "restore", "--input", str(backup), "--config", node.config_file,
                                          *flags)
        self.cluster.start().wait_healthy(PATIENCE_S)
        return output

    def create(self, name):
        """Returns the keyspace's first revision."""
        self.cluster.administer("POST", "/v1/cluster/keyspaces", {"name": name})
        return self.cluster.keyspace(name)["revision"]

    def delete(self, name):
        self.cluster.greyctl("etcd", "keyspace", "delete", name, "--yes")


class ShortRevisions(RestoringTest):
    def test_they_stay_short_and_rise_through_restores_and_deletions(self):
        client = self.start_cluster(1)
        seen = client.put("a")
        self.back_up("first.snap")
        later = 0
        for backup in ("first.snap", "first.snap", "second.snap"):
            self.assertNotIn("15 digits", self.restore(backup))
            self.assertIn(retried(client.revision), range(seen + 1, SHORT))
            seen = client.put("a")
            for _ in range(2):
                revision = self.create("later")
                self.assertIn(revision, range(later + 1, SHORT))
                later = revision
                self.delete("later")
            if not (self.directory / "second.snap").exists():
                self.back_up("second.snap")
        self.cluster.put("ordinary", "1")
        ordinary, = self.cluster.administer("GET", "/v1/kv?prefix=ordinary")["items"]
        self.assertGreater(int(ordinary["revision"]), SHORT)

    def test_a_backup_without_keyspaces_gives_short_revisions(self):
        client = self.start_cluster(1)
        self.delete("default")
        self.back_up("empty.snap")
        self.restore("empty.snap")
        self.assertLess(retried(lambda: client.put("a")), SHORT)

    def test_a_minimum_holds_for_keyspaces_and_is_remembered(self):
        client = self.start_cluster(1)
        self.back_up("first.snap")
        self.assertIn("15 digits", self.restore("first.snap", "--min-revision", str(SHORT)))
        seen = retried(client.revision)
        self.assertGreater(min(seen, self.create("later")), SHORT)
        self.back_up("second.snap")
        self.restore("second.snap")
        self.assertGreater(retried(client.revision), seen)

    def test_an_older_backup_needs_the_flag(self):
        self.start_cluster(1)
        self.cluster.admin = json.loads(OLD_BACKUP.with_name("rocksdb.json").read_text())["secrets"]["root"]

        def revisions():
            self.create("later")
            return [each["revision"] for each in self.cluster.administer("GET", "/v1/cluster/keyspaces")["keyspaces"]]

        self.assertIn("--short-keyspace-revisions", self.restore(OLD_BACKUP))
        self.assertGreater(min(revisions()), SHORT)
        self.restore(OLD_BACKUP, "--short-keyspace-revisions")
        self.assertGreater(len(revisions()), 1)
        self.assertLess(max(revisions()), SHORT)

    def test_a_keyspace_with_long_revisions_is_recreated_above_them(self):
        client = self.start_cluster(1)
        self.back_up("first.snap")
        self.restore("first.snap")
        for step in {"step": "begin"}, {"step": "end", "revision": 2 * SHORT}:
            self.cluster.administer("POST", "/v1/cluster/keyspace-imports", {"name": "default", **step})
        seen = client.put("a")
        self.delete("default")
        self.assertGreater(self.create("default"), seen)

    def test_the_restore_of_a_deleted_keyspace_stays_below_a_later_cluster_restore(self):
        client = self.start_cluster(1)
        self.back_up("first.snap")
        self.restore("first.snap")
        retried(lambda: client.put("a"))
        self.back_up("second.snap")
        self.delete("default")
        self.cluster.greyctl("etcd", "keyspace", "restore", "default", "--input", "second.snap", "--yes")
        seen = self.cluster.keyspace()["revision"]
        self.restore("second.snap")
        self.assertGreater(retried(client.revision), seen)


class Limits(RestoringTest):
    def test_long_leases_and_large_values_survive_both_kinds_of_restore(self):
        client = self.start_cluster(1, etcd={"max_request_size": "8MiB"})
        self.assert_error(11, "too large lease TTL", client.grant, LONGEST_TTL_S + 1)
        leases = {client.grant(ttl_s): ttl_s for ttl_s in (90 * 86400, LONGEST_TTL_S)}
        for lease in leases:
            client.put(f"lease/{lease}", lease=lease)
        with client.watch(key="large", prev_kv=True) as stream:
            values = [os.urandom(5 << 20) for _ in range(2)]
            for value in values:
                client.put("large", value)
            last = stream.events(2)[1]
        self.assertTrue([last["prev_kv"]["value"], last["kv"]["value"]] == values)
        items = client.items()
        self.back_up("backup.snap")
        for restore in (lambda: self.cluster.greyctl(*RESTORE_KEYSPACE), lambda: self.restore("backup.snap")):
            restore()
            self.assertTrue(retried(client.items) == items)
            for lease, ttl_s in leases.items():
                left = client.call("lease/timetolive", ID=lease)
                self.assertEqual((left["grantedTTL"], client.keep_alive(lease)), (ttl_s, ttl_s))
                self.assertGreater(left["TTL"], ttl_s - 600)
        for lease in leases:
            client.call("lease/revoke", ID=lease)
        self.assertEqual(client.items(**prefix("lease/")), [])


class Watches(EtcdTest):
    def test_an_idle_watch_resumes_after_a_restart_unless_it_has_missed_a_change(self):
        client = self.start_cluster(1, options={"kv": {"keyspace_retention": "1s"}})
        client.put("deleted")
        start = client.put("leader", "db-1") + 1
        client.call("kv/deleterange", key="deleted")
        last = [client.put("status", str(number)) for number in range(3)][-1]
        wait_until(lambda: self.cluster.keyspace()["compacted_revision"] == last, PATIENCE_S, "a compaction", 0.1)
        self.cluster.nodes[0].kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        retried(client.revision)
        with client.watch(key="leader", start_revision=start) as stream:
            client.put("leader", "db-2")
            self.assertEqual(stream.events(1)[0]["kv"]["value"], b"db-2")
        for key in ("deleted", "status"):
            with client.watch(key=key, start_revision=start) as stream:
                self.assertTrue(stream.next()["compact_revision"])

    def test_a_json_stream_ends_with_its_last_watch_on_a_node_that_missed_a_restore(self):
        client = self.start_cluster()
        client.put("a")
        self.cluster.greyctl("snapshot", "create", "--output", "backup.snap")
        leader = self.cluster.leader()
        follower = next(node for node in self.cluster.nodes if node is not leader)
        with self.cluster.gateway(follower.index).watch(**ALL_KEYS) as stream:
            follower.pause()
            self.cluster.greyctl(*RESTORE_KEYSPACE, "--skip-space-check", index=leader.index)
            follower.resume()
            with self.assertRaises(RpcError) as raised:
                stream.until(lambda _: False)
        self.assertEqual(raised.exception.code, UNAVAILABLE)


if __name__ == "__main__":
    main()
