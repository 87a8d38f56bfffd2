#!/usr/bin/env python3
"""Ordinary keys that release bde5898d stored under the prefix of keyspaces stay reachable. reserved_fixtures.py
describes the data."""
import json
import pathlib

import reserved_fixtures as reserved  # first, because it sets the import path
import fixtures
from access_fixture import PATIENCE_S
from backup_test import greyctl as offline_greyctl
from etcd_fixture import retried
from harness import ClusterTest, Settings, main, quote
from reserved_fixtures import EXPIRING, IN_KEYSPACE, ORDINARY, PREFIX, RENAMED, STRAYS

FIXTURES = pathlib.Path(__file__).with_name("reserved")
COUNT = len(STRAYS) + 1


class ReservedPrefix(ClusterTest):
    def setUp(self):
        self.cluster = reserved.stopped_cluster()
        self.node = self.cluster.nodes[0]
        self.addCleanup(lambda: self.cluster.close(keep=self._has_failed() or Settings.keep))

    def start(self, archive=None):
        if archive:
            fixtures.unpack(self.node, FIXTURES / f"{archive}.tar.xz")
        self.cluster.start().wait_healthy(PATIENCE_S)

    def values(self):
        with self.node.client() as client:
            return {item["key"]: item["value"].encode() for item in client.scan_all(limit=10000)[0]}

    def expect_keys_under(self, prefix):
        expected = {prefix + rest: value for rest, value in (STRAYS | {EXPIRING: b"soon"}).items()}
        self.assertEqual(self.values(), expected | ORDINARY)
        self.assertIn("Grey-TTL-Ms", self.node.served(None, "GET", f"/v1/kv/{quote(prefix + EXPIRING)}").headers)

    def expect_keyspace(self):
        self.assertEqual(retried(self.cluster.gateway().values), IN_KEYSPACE)

    def rename(self, *flags):
        return json.loads(self.cluster.greyctl("cluster", "rename-reserved-keys", "-o", "json", *flags))

    def findings(self):
        report = offline_greyctl("doctor", "-o", "json", env=self.node.environment()).stdout
        return [finding["id"] for finding in json.loads(report)["findings"]]

    def restore(self, name, *flags):
        return offline_greyctl("snapshot", "restore", "--input", FIXTURES / f"{name}.snap",
                               "--config", self.node.config_file, *flags)

    def test_finalizing_waits_until_they_are_renamed(self):
        self.start("visible")
        self.expect_keys_under(PREFIX)
        self.assertRegex(self.cluster.greyctl("cluster", "finalize", status=1),
                         r'(?s)keys such as "__keyspace__/\{.*greyctl cluster rename-reserved-keys')
        self.assertEqual(self.rename("--dry-run")["found"], COUNT)
        self.expect_keys_under(PREFIX)
        self.assertEqual(self.rename()["renamed"], COUNT)
        self.assertFalse(self.rename()["changed"])
        self.cluster.greyctl("cluster", "finalize")
        self.expect_keys_under(RENAMED)
        self.assertEqual(self.node.served(None, "PUT", f"/v1/kv/{quote(PREFIX)}", "").status, 400)

    def test_renaming_overwrites_nothing(self):
        self.start("visible")
        taken = "user:1}/name"
        self.cluster.greyctl("kv", "put", RENAMED + taken, "bob")
        self.assertRegex(self.cluster.greyctl("cluster", "rename-reserved-keys", status=1),
                         r"(?s)could not rename 1 key:.*\{user:1\}/name")
        values = self.values()
        self.assertEqual((values[PREFIX + taken], values[RENAMED + taken]), (b"ann", b"bob"))
        self.cluster.greyctl("kv", "del", RENAMED + taken)
        self.assertEqual(self.rename()["renamed"], 1)
        self.expect_keys_under(RENAMED)

    def test_doctor_finds_hidden_keys_and_renaming_brings_them_back(self):
        self.start("hidden")
        self.assertEqual(self.values(), ORDINARY)
        self.cluster.greyctl("cluster", "finalize")
        self.assertIn("keyspaces.hidden_keys", self.findings())
        self.assertEqual(self.rename()["renamed"], COUNT)
        self.node.kill()
        self.start()
        self.expect_keys_under(RENAMED)
        self.expect_keyspace()
        self.assertNotIn("keyspaces.hidden_keys", self.findings())

    def check_restore(self, name):
        refused = self.restore(name)
        self.assertEqual(refused.returncode, 1, refused)
        self.assertIn("--rename-reserved", refused.stderr)
        self.assertIn(f"Renamed {COUNT} keys", self.restore(name, "--rename-reserved").stdout)
        self.start()
        self.expect_keys_under(RENAMED)

    def test_a_restore_refuses_or_renames_them(self):
        self.check_restore("visible")

    def test_a_restore_tells_hidden_keys_from_a_keyspace(self):
        self.check_restore("hidden")
        self.expect_keyspace()

    def test_an_import_refuses_or_renames_them(self):
        self.start()
        retried(self.cluster.gateway().revision)  # waits for the feature level
        for name in "visible", "hidden":
            backup = str(FIXTURES / f"{name}.snap")
            self.assertRegex(self.cluster.greyctl("kv", "import", backup, status=1),
                             "--rename-reserved.*Nothing was imported")
            self.assertEqual(self.values(), {})
            self.assertIn(f"renamed {COUNT} keys", self.cluster.greyctl("kv", "import", backup, "--rename-reserved"))
            self.expect_keys_under(RENAMED)
            self.cluster.greyctl("kv", "del", "--prefix", "", "--all", "--yes")

    def test_an_import_refuses_to_merge_two_keys(self):
        self.start()
        path = pathlib.Path(self.cluster.directory, "keys.jsonl")
        path.write_text("".join(json.dumps({"key": each + "z", "value": each}) + "\n" for each in (PREFIX, RENAMED)))
        self.assertRegex(self.cluster.greyctl("kv", "import", str(path), "--rename-reserved", "--if-absent", status=1),
                         "two keys of the input.*Nothing was imported")

    def test_an_import_keeps_their_names_below_level_4(self):
        self.start("visible")
        self.cluster.greyctl("kv", "del", "--prefix", PREFIX, "--yes")
        self.assertEqual(self.values(), ORDINARY)
        self.cluster.greyctl("kv", "import", str(FIXTURES / "visible.snap"))
        self.expect_keys_under(PREFIX)


if __name__ == "__main__":
    main()
