#!/usr/bin/env python3
"""greyctl etcd keyspace restore with Grey's backups. snapshot_test.py has etcd's snapshots."""
import json
import os
import pty
import subprocess
import threading

import programs
from etcd_fixture import PATIENCE_S, EtcdTest, Program, Settings, main, retried, wait_until
from gateway import ALL_KEYS, UNAVAILABLE, RpcError, prefix

RESTORE = ("etcd", "keyspace", "restore", "default", "--input")


class Reader(threading.Thread):
    """Collects the numbers of keys and the error codes that a client sees."""

    def __init__(self, client):
        super().__init__(daemon=True)
        self._client, self._stopping, self._seen = client, threading.Event(), set()
        self.start()

    def run(self):
        while not self._stopping.wait(0.005):
            try:
                self._seen.add(self._client.call("kv/range", **ALL_KEYS, count_only=True).get("count", 0))
            except RpcError as error:
                self._seen.add(f"error {error.code}")

    def stop(self):
        self._stopping.set()
        self.join()
        return self._seen


class Restore(EtcdTest):
    def back_up(self):
        self.cluster.greyctl("snapshot", "create", "--output", "backup.snap")

    def start_restore(self, *arguments, **streams):
        process = subprocess.Popen([Settings.greyctl(), *RESTORE, *arguments], cwd=self.directory,
                                   env=self.cluster.nodes[0].environment(), stdout=subprocess.DEVNULL, **streams)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_one_keyspace_returns_while_its_neighbour_serves(self):
        client = self.start_cluster(shards=1, keyspaces=["other"])
        other = self.cluster.gateway(1, "other")
        lease = client.grant(600)
        client.put_all({f"key/{number}": "old" for number in range(3000)})
        client.put("key/7", "twice", lease=lease)
        items = client.items()
        self.back_up()
        client.call("lease/revoke", ID=lease)
        client.call("kv/deleterange", **prefix("key/1"))
        later = client.grant(600)
        seen = client.put("later", lease=later)
        count, neighbours_revision = len(client.items()), other.put("neighbour")

        plan = json.loads(self.cluster.greyctl(*RESTORE, "backup.snap", "--dry-run", "-o", "json"))
        self.assertEqual((plan["keys"], plan["leases"], plan["replaced_keys"], client.revision()),
                         (3000, 1, count, seen))
        with other.watch(**ALL_KEYS) as neighbour, client.watch(**ALL_KEYS) as own:
            readers = Reader(self.cluster.gateway(2)), Reader(other)
            self.assertIn("Restored 1 lease and 3000 keys from the backup of 2",
                          self.cluster.greyctl(*RESTORE, "backup.snap"))
            self.assertLessEqual(readers[0].stop(), {count, f"error {UNAVAILABLE}", 3000})
            self.assertEqual(readers[1].stop(), {1})
            other.put("neighbour")
            self.assertEqual(neighbour.events(1)[0]["kv"]["mod_revision"], neighbours_revision + 1)
            try:
                self.assertTrue(own.next()["compact_revision"])
            except RpcError as error:
                self.assertEqual(error.code, UNAVAILABLE)

        self.assertEqual((client.items(), client.keep_alive(lease), client.keep_alive(later)), (items, 600, 0))
        with client.watch(**ALL_KEYS, start_revision=seen + 1) as stream:
            self.assertEqual(stream.next()["compact_revision"], client.revision())
        client.call("lease/revoke", ID=lease)
        self.assertEqual(client.items(key="key/7", range_end=""), [])
        self.cluster.greyctl(*RESTORE, "backup.snap", "--as", "other")
        self.assertEqual((other.items(), len(client.items())), (items, 2999))
        self.cluster.greyctl("cluster", "verify")

    def test_it_does_not_put_a_revision_from_the_clock_ahead_of_the_clock(self):
        client = self.start_cluster(1)
        for step in {"step": "begin"}, {"step": "end", "revision": 2 * 10 ** 14}:
            self.cluster.administer("POST", "/v1/cluster/keyspace-imports", {"name": "default", **step})
        seen = client.put("key")
        self.back_up()
        self.cluster.greyctl(*RESTORE, "backup.snap")
        self.assertIn(client.revision(), range(seen + 1, seen + 100))

    def test_an_input_that_is_bad_or_too_large_changes_nothing(self):
        client = self.start_cluster(1)
        client.put("large", os.urandom(100_000))
        self.back_up()
        revision = client.put("large")
        good = (self.directory / "backup.snap").read_bytes()
        for error, content in {"truncated": good[:-1], "corrupt": good[:5000] + bytes(8) + good[5008:]}.items():
            (self.directory / "bad.snap").write_bytes(content)
            self.assertRegex(self.cluster.greyctl(*RESTORE, "bad.snap", status=1), f"{error}.*nothing was changed")
        self.assertIn("has no keyspace typo; it has default",
                      self.cluster.greyctl(*RESTORE[:3], "typo", "--input", "backup.snap", status=1))
        self.cluster.greyctl("quota", "set", "__keyspace__/{default}/", "--bytes", "64KiB")
        for flags in ((), ("--dry-run",)):
            self.assertIn("greyctl quota set", self.cluster.greyctl(*RESTORE, "backup.snap", *flags, status=1))
        self.assertEqual((client.revision(), client.values()), (revision, {"large": ""}))

    def test_an_interrupted_restore_serves_nothing_and_can_be_repeated_across_a_failover(self):
        client = self.start_cluster()
        for start in range(0, 30_000, 10_000):
            client.put_all({f"key/{number}": "v" * 100 for number in range(start, start + 10_000)})
        self.back_up()

        def is_partial():
            keyspace = self.cluster.keyspace()
            return keyspace["state"] == "importing" and 0 < keyspace["keys"] < 25_000

        first = self.start_restore("backup.snap")
        wait_until(is_partial, PATIENCE_S, "a part of the keys", 0.005)
        first.kill()
        self.assert_error(UNAVAILABLE, "being restored", client.items)
        self.cluster.greyctl("snapshot", "create", "--output", "partial.snap")
        self.assertIn("was being imported", self.cluster.greyctl(*RESTORE, "partial.snap", status=1))

        leader, interrupted = self.cluster.leader(), self.cluster.keyspace()["compacted_revision"]
        survivor = next(index for index, node in enumerate(self.cluster.nodes) if node is not leader)
        with (self.directory / "backup.snap").open("rb") as file:
            endpoint = f"{self.cluster.nodes[survivor].host}:{self.cluster.nodes[survivor].api_port}"
            second = self.start_restore("-", "--endpoint", endpoint, "--timeout", "20s", stdin=file)
        wait_until(lambda: self.cluster.keyspace()["compacted_revision"] > interrupted, PATIENCE_S, "its start", 0.005)
        leader.kill()
        self.assertEqual(second.wait(4 * PATIENCE_S), 0)
        counted = retried(lambda: self.cluster.gateway(survivor).call("kv/range", **ALL_KEYS, count_only=True))
        self.assertEqual(counted["count"], 30_000)

    def test_a_point_in_time_from_an_encrypted_repository(self):
        client = self.start_cluster(1)
        (self.directory / "backup.key").write_text(os.urandom(32).hex())
        key = ("--encryption-key-file", str(self.directory / "backup.key"))
        agent = Program(self, self.directory / "agent.log", Settings.greyctl(), "backup", "run", *key, "--to",
                        self.directory / "repository", "--continuous", "--interval", "100ms",
                        environment=self.cluster.nodes[0].environment())
        agent.wait_for(lambda: self.cluster.administer("GET", "/v1/cluster/backups")["backups"], "a base")
        lease = client.grant(600)
        revision = client.put("a", "1", lease=lease)
        items = client.items()

        def has_the_key():
            (self.directory / "point.snap").unlink(missing_ok=True)
            self.cluster.greyctl("backup", "fetch", *key, "--from", "repository", "--output", "point.snap")
            plan = json.loads(self.cluster.greyctl(*RESTORE, "point.snap", "--dry-run", "-o", "json"))
            return plan["source_revision"] == revision

        agent.wait_for(has_the_key, "a restore point")
        self.cluster.greyctl("etcd", "keyspace", "delete", "default", "--yes")
        self.cluster.greyctl(*RESTORE, "point.snap")
        self.assertEqual((client.items(), client.keep_alive(lease)), (items, 600))

    def test_a_terminal_must_confirm_and_only_an_admin_may_restore(self):
        client = self.start_cluster(1)
        client.put("a", "old")
        self.back_up()
        client.put("a", "new")
        for reply, status, value in ((b"yes\n", 1, "new"), (b"default\n", 0, "old")):
            own, terminal = pty.openpty()
            os.write(own, reply)
            process = self.start_restore("backup.snap", stdin=terminal, stderr=terminal)
            self.assertEqual(process.wait(PATIENCE_S), status)
            self.assertIn(b"This replaces the 1 key", os.read(own, 1000))
            self.assertEqual(client.values(), {"a": value})
            os.close(own)
            os.close(terminal)

        (self.directory / "token").write_text(self.cluster.create_identity("tenant", read=[""], write=[""]))
        self.cluster.enable()
        self.assertIn("admin", self.cluster.greyctl(*RESTORE, "backup.snap", "--token-file", "token", status=1))
        self.cluster.greyctl(*RESTORE, "backup.snap")
        self.assertRegex(str(self.cluster.audit("action")), "keyspaces/import.*clear")

    def test_a_backup_of_the_first_release_with_keyspaces(self):
        client = self.start_cluster(1)
        backup = str(programs.TREE / "tests/compat/b81b5d11/format-5.snap")
        self.assertIn("stale", self.cluster.greyctl(*RESTORE, backup))
        self.assertEqual((client.values()["name"], len(client.call("lease/leases")["leases"])), ("default", 2))


if __name__ == "__main__":
    main()
