#!/usr/bin/env python3
"""This build reads the data directories and backups of release bde5898d. level3_fixtures.py describes their content."""
import json
import pathlib

import fixtures
import level3_fixtures as level3
from access_fixture import PATIENCE_S
from backup_test import greyctl as offline_greyctl, restore
from harness import ClusterTest, Settings, main, quote, wait_until
from level3_fixtures import LEASED_KEYS, WATCHED_KEYS, transaction_keys

RELEASE = pathlib.Path(__file__).with_name("bde5898d")


def by_key(events):
    """Keeps the order of each key's events. Different shards have no common order."""
    return sorted(events, key=lambda event: event["key"])


class ReleasedTest(ClusterTest):
    def prepare(self, engine, written_by):
        self.facts = json.loads((RELEASE / f"{written_by}.json").read_text("utf-8"))
        self.secrets = self.facts["secrets"]
        self.node = level3.stopped_node(engine)
        self.cluster = self.node.cluster
        self.cluster.admin = self.secrets["root"]
        self.addCleanup(lambda: self.cluster.close(keep=self._has_failed() or Settings.keep))

    def get(self, key):
        return self.node.served(self.cluster.admin, "GET", f"/v1/kv/{quote(key)}")

    def check_values(self, expected):
        self.assertEqual({key: self.get(key).body for key in level3.revisions(self.node)}, expected)

    def check_access_rules(self):
        for name, method, key, status in (
                (None, "GET", LEASED_KEYS[0], 401), ("revoked", "GET", LEASED_KEYS[0], 401),
                ("reader", "GET", LEASED_KEYS[0], 200), ("reader", "DELETE", "app/missing", 403),
                ("app", "DELETE", "app/missing", 404), ("app", "GET", "key/0", 403)):
            response = self.node.served(name and self.secrets[name], method, f"/v1/kv/{quote(key)}")
            self.assertEqual(response.status, status, f"{method} {key} as {name}: {response}")


class DataDirectories(ReleasedTest):
    def check_contents(self):
        committed = {key: b"%d" % number for number in self.facts["committed"] for key in transaction_keys(number)}
        watched = dict.fromkeys(WATCHED_KEYS[1:], b"second")
        self.check_values(level3.BACKED_UP | fixtures.ONLY_IN_LOG | watched | committed)
        self.assertEqual(level3.revisions(self.node), self.facts["revisions"])
        self.check_access_rules()
        for stored in self.facts["watches"]:
            with level3.watch(self.node, self.secrets["reader"], stored["query"]) as client:
                self.assertEqual(by_key(client.events(len(stored["events"]))), by_key(stored["events"]))

    def check_history_continues(self):
        self.cluster.put(quote(WATCHED_KEYS[0]), "new")
        for stored in self.facts["watches"]:
            with level3.watch(self.node, self.secrets["reader"], stored["query"]) as client:
                events = client.events(len(stored["events"]) + 1)
            self.assertEqual({(each["key"], each["value"]) for each in events if each not in stored["events"]},
                             {(WATCHED_KEYS[0], "new")})

    def check_lease(self):
        path = f"/v1/leases/{self.facts['lease']}"
        renewed = self.node.served(self.secrets["app"], "POST", path)
        self.assertEqual(renewed.status, 200, renewed)
        self.assertEqual((renewed.json()["owner"], renewed.json()["ttl"]), ("token:app", "86400000ms"))
        self.assertEqual(self.node.served(self.secrets["other"], "DELETE", path).status, 403)
        self.node.served(self.secrets["app"], "DELETE", path)
        wait_until(lambda: all(self.get(key).status == 404 for key in LEASED_KEYS), PATIENCE_S,
                   "revoking the lease deletes its key in every shard")

    def check_keys_are_unlocked(self):
        keys = [key for number in self.facts["committed"] + self.facts["undecided"] for key in transaction_keys(number)]
        self.cluster.administer("POST", "/v1/txn", level3.puts(keys, "new"))
        self.assertEqual({self.get(key).body for key in keys}, {b"new"})

    def open_data_directory(self, engine):
        self.prepare(engine, written_by=engine)
        fixtures.unpack(self.node, RELEASE / f"{engine}.tar.xz")
        self.assertRegex(pathlib.Path(self.node.data_dir, "FORMAT").read_text(), r"(?s)grey-data 3\n.*greyd 0\.2\.0\n")
        checked = offline_greyctl("fsck", "--data-dir", self.node.data_dir)
        self.assertEqual(checked.returncode, 0, checked)
        self.cluster.start().wait_healthy(PATIENCE_S)
        # This comes before any read, which would settle the locks without counting them.
        wait_until(lambda: level3.metric(self.node, "grey_txn_abandoned_total") >= len(self.facts["undecided"]),
                   PATIENCE_S, "the node finds and resolves the open transactions", 0.1)
        self.check_contents()
        self.node.greyctl(self.cluster.admin, "cluster", "finalize")
        self.node.kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.check_contents()
        self.check_history_continues()
        self.check_lease()
        self.check_keys_are_unlocked()

    def test_rocksdb(self):
        self.open_data_directory("rocksdb")

    def test_lmdb(self):
        self.open_data_directory("lmdb")


class Backups(ReleasedTest):
    def restore_and_check(self, version):
        """Returns the output of the restore."""
        path = RELEASE / f"format-{version}.snap"
        self.assertEqual(path.read_bytes()[:12], b"GREYSNAP" + version.to_bytes(4, "little"))
        restored = restore(self.node, path)
        self.assertEqual(restored.returncode, 0, restored)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.check_values(level3.BACKED_UP)
        for key in LEASED_KEYS:
            self.assertAlmostEqual(int(self.get(key).headers["Grey-TTL-Ms"]) / 3_600_000, 24, delta=1)
        return restored.stdout + restored.stderr

    def test_format_2_warns_that_it_is_stale(self):
        self.prepare("rocksdb", written_by=level3.BACKUP_ENGINE)
        self.cluster.admin = None
        self.assertIn("stale backup", self.restore_and_check(2))

    def test_format_3_enforces_its_access_rules(self):
        self.prepare("lmdb", written_by=level3.BACKUP_ENGINE)
        self.assertNotIn("stale backup", self.restore_and_check(3))
        self.check_access_rules()


if __name__ == "__main__":
    main()
