#!/usr/bin/env python3
"""This build reads the data directories, backups and repositories of release b81b5d11. level4_fixtures.py describes
their content."""
import json
import pathlib
import re
import shutil

import level4_fixtures as level4  # first, because it sets the import path
import fixtures
import level3_fixtures as level3
from access_fixture import PATIENCE_S
from backup_test import greyctl as offline_greyctl, restore
from gateway import ALL_KEYS, RpcError
from harness import Settings, main, wait_until
from level3_fixtures import BACKUP_ENGINE, LEASED_KEYS
from level4_fixtures import KEYSPACES, LEASE, LEASE_TTL_S, LOG_STAGE, SPLIT_STAGE
from released_level3_test import ReleasedTest


def subset(document, like):
    """Without the fields that later versions have added."""
    if isinstance(document, dict) and isinstance(like, dict):
        return {name: subset(value, like[name]) for name, value in document.items() if name in like}
    if isinstance(document, list) and isinstance(like, list) and len(document) == len(like):
        return [subset(*pair) for pair in zip(document, like)]
    return document


class Level4Test(ReleasedTest):
    release = pathlib.Path(__file__).with_name("b81b5d11")
    version, level = "0.3.0", 4
    stopped_cluster = staticmethod(level4.stopped_cluster)
    maxDiff = None

    def prepare(self, engine, written_by):
        self.facts = json.loads((self.release / f"{written_by}.json").read_text("utf-8"))
        self.secrets = self.facts["secrets"]
        cluster = self.cluster = self.stopped_cluster(engine)
        self.node, cluster.admin = cluster.nodes[0], self.secrets["root"]
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))

    def start(self):
        """The cluster may not be healthy, because its backup is overdue."""
        self.cluster.start()
        self.assertEqual({self.get(key).status for key in LEASED_KEYS}, {200})
        self.clients = {name: level4.etcd_client(self.cluster, name) for name in KEYSPACES}

    def assert_rpc_error(self, message, call, *arguments, **named):
        with self.assertRaisesRegex(RpcError, message):
            call(*arguments, **named)

    def check_stage(self, stage):
        keys = [key for key in level3.revisions(self.node) if not key.startswith(level4.AGENT_LOCK)]
        self.assertEqual({key: self.get(key).body for key in keys}, level4.plain_values(stage))
        for name, client in self.clients.items():
            self.assertEqual(client.values(), level4.keyspace_values(name, stage))
        self.check_access_rules()
        reader = self.cluster.gateway(keyspace="staging", token=self.secrets["staging"])
        self.assertEqual(reader.values(key="name", range_end=""), {"name": "staging"})
        self.assert_rpc_error("permission denied", reader.put, "name", "other")
        self.assert_rpc_error("permission denied", self.cluster.gateway(token=self.secrets["staging"]).revision)

    def check_compacted(self, client, revision):
        self.assert_rpc_error("has been compacted", client.items, revision=revision - 1)
        with client.watch(**ALL_KEYS, start_revision=revision - 1) as stream:
            self.assertEqual(stream.next().get("compact_revision"), revision)

    def check_writes_continue(self, client):
        """Updates a key, and revokes the lease. Returns the events."""
        first, before = client.revision() + 1, client.items()
        config, = (item for item in before if item["key"] == b"config")
        leased = [item["key"] for item in before if item.get("lease") == LEASE]
        self.assertEqual(client.keep_alive(LEASE), LEASE_TTL_S)
        with client.watch(**ALL_KEYS, prev_kv=True) as stream:
            unchanged = {"key": "config", "target": "MOD", "mod_revision": config["mod_revision"]}
            client.call("kv/txn", compare=[unchanged], success=[{"request_put": {"key": "config", "value": "new"}}])
            client.call("lease/revoke", ID=LEASE)
            put, *deletions = events = stream.events(1 + len(leased))
        self.assertEqual(put, {"prev_kv": config, "kv": config | {
            "value": b"new", "mod_revision": first, "version": config["version"] + 1}})
        self.assertEqual([(each["type"], each["kv"]["key"]) for each in deletions], [("DELETE", key) for key in leased])
        self.assertEqual(client.items(revision=first - 1), before)
        return level4.as_json(events)


class DataDirectories(Level4Test):
    def check_contents(self):
        self.check_stage(LOG_STAGE)
        self.assertEqual(level4.read_cluster(self.cluster), self.facts["cluster"])
        for keyspace in self.facts["cluster"]["keyspaces"]:
            name, client = keyspace["name"], self.clients[keyspace["name"]]
            self.assertEqual(level4.read_keyspace(client), self.facts["stages"][LOG_STAGE][name])
            self.assertEqual(level4.read_history(client, keyspace), self.facts["history"][name])
            self.check_compacted(client, keyspace["compacted_revision"])
        refused = self.node.served(self.cluster.admin, "PUT", "/v1/kv/full/more", "")
        self.assertEqual((refused.status, refused.error_code()), (507, "quota_exceeded"))

    def check_history_continues(self):
        """The release's history joins the new one, and both survive a split and a restart until they are compacted."""
        events = {name: self.facts["history"][name]["events"] + self.check_writes_continue(client)
                  for name, client in self.clients.items()}
        self.cluster.greyctl("cluster", "split", "all")
        self.assertEqual(self.node.stop(), 0)
        self.start()
        for keyspace in self.facts["cluster"]["keyspaces"]:
            name, client = keyspace["name"], self.clients[keyspace["name"]]
            last, values = client.revision(), client.values()
            self.assertEqual(level4.events_from(client, keyspace["compacted_revision"] + 1, last), events[name])
            self.assertEqual(level4.read_history(client, keyspace)["versions"], self.facts["history"][name]["versions"])
            client.call("kv/compaction", revision=last)
            self.check_compacted(client, last)
            self.assertEqual(client.values(), values)

    def check_quota_and_lease(self):
        self.node.served(self.cluster.admin, "DELETE", "/v1/kv/full/key")
        wait_until(lambda: self.node.served(self.cluster.admin, "PUT", "/v1/kv/full/more", "").status == 200,
                   PATIENCE_S, "the quota accepts writes again", 0.1)
        self.node.served(self.secrets["app"], "DELETE", f"/v1/leases/{self.facts['lease']}")
        wait_until(lambda: all(self.get(key).status == 404 for key in LEASED_KEYS), PATIENCE_S,
                   "revoking the lease deletes its keys")

    def fsck_flags(self):
        return "--data-dir", self.node.data_dir

    def stored_level(self):
        return int(re.match(r"grey-data (\d+)\n", pathlib.Path(self.node.data_dir, "FORMAT").read_text())[1])

    def open_data_directory(self, engine):
        self.prepare(engine, written_by=engine)
        fixtures.unpack(self.node, self.release / f"{engine}.tar.xz")
        self.assertIn(f"greyd {self.version}\n", pathlib.Path(self.node.data_dir, "FORMAT").read_text())
        self.assertEqual(self.stored_level(), self.level)
        checked = offline_greyctl("fsck", *self.fsck_flags())
        self.assertEqual(checked.returncode, 0, checked)
        self.start()
        self.check_contents()
        self.assertEqual(self.stored_level(), self.level)
        self.cluster.greyctl("cluster", "finalize")
        highest = self.node.document("/v1/version")["highest_feature_level"]
        self.assertEqual(self.stored_level(), highest)
        self.check_contents()
        self.node.kill()
        self.start()
        self.check_contents()
        self.check_history_continues()
        self.check_quota_and_lease()
        self.cluster.greyctl("cluster", "verify")

    def test_rocksdb(self):
        self.open_data_directory("rocksdb")

    def test_lmdb(self):
        self.open_data_directory("lmdb")


class Backups(Level4Test):
    def restore_and_check(self, path, stage):
        """Returns the output of the restore."""
        restored = restore(self.node, path)
        self.assertEqual(restored.returncode, 0, restored)
        self.start()
        self.check_stage(stage)
        for key in LEASED_KEYS:
            self.assertAlmostEqual(int(self.get(key).headers["Grey-TTL-Ms"]) / 3_600_000, 24, delta=1)
        for name, client in self.clients.items():
            stored, revision = self.facts["stages"][stage][name], client.revision()
            self.assertEqual(level4.as_json(client.items()), stored["items"])
            wait_until(lambda: level4.read_leases(client) == stored["leases"], PATIENCE_S,
                       lambda: f"the leases {stored['leases']}, not {level4.read_leases(client)}")
            self.assertGreater(revision, stored["revision"])
            self.check_compacted(client, revision)
            self.check_writes_continue(client)
        return restored.stdout + restored.stderr

    def test_format_4_is_restored_only_from_its_repository(self):
        self.prepare("rocksdb", written_by=BACKUP_ENGINE)
        paths = sorted(self.release.glob("format-4-*.snap"))
        self.assertGreater(len(paths), 2)
        for path in paths:
            self.assertEqual(path.read_bytes()[:12], b"GREYSNAP\4\0\0\0")
            refused = restore(self.node, path)
            self.assertEqual(refused.returncode, 1, refused)
            self.assertIn("greyctl backup fetch", refused.stderr)

    def test_format_5_is_stale_and_names_the_split_shards(self):
        self.prepare("lmdb", written_by=BACKUP_ENGINE)
        path = self.release / "format-5.snap"
        self.assertEqual(path.read_bytes()[:12], b"GREYSNAP\5\0\0\0")
        inspected = level4.greyctl_json(self.cluster, "snapshot", "inspect", path)
        self.assertEqual(subset(inspected, self.facts["stale"]), self.facts["stale"])
        self.assertIn("stale backup", self.restore_and_check(path, SPLIT_STAGE))

    def open_repository(self, written_by):
        self.prepare(written_by, written_by)
        repository = level4.repository_flags(self.cluster, written_by)
        shutil.unpack_archive(self.release / f"{written_by}-repository.tar.xz", repository[0])
        self.assertEqual(json.loads(pathlib.Path(repository[0], "grey-repository.json").read_text())["format"], 1)
        listed = level4.greyctl_json(self.cluster, "backup", "list", "--from", *repository)["backups"]
        self.assertEqual(subset(listed, self.facts["backups"]), self.facts["backups"])
        self.cluster.greyctl("backup", "verify", "--from", *repository)
        fetched = f"{self.cluster.directory}/fetched.snap"
        for stage, time in enumerate(self.facts["points"]):
            if self.node.running():
                self.node.kill()
                shutil.rmtree(self.node.data_dir)
            self.cluster.greyctl("backup", "fetch", "--from", *repository, "--at", time, "--output", fetched)
            self.restore_and_check(fetched, stage)
        self.cluster.greyctl("backup", "run", "--to", *repository)
        self.cluster.greyctl("backup", "verify", "--from", *repository)
        extended = level4.greyctl_json(self.cluster, "backup", "list", "--from", *repository)["backups"]
        self.assertEqual(len(extended), len(listed) + 1)

    def test_repository(self):
        self.open_repository(BACKUP_ENGINE)

    def test_encrypted_repository(self):
        self.open_repository("lmdb")


if __name__ == "__main__":
    main()
