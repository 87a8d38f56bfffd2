#!/usr/bin/env python3
"""The cluster tests of membership, backup, repair, engine change and upgrade, on aged clusters."""
import glob
import json
import os
import shutil
import sys
import unittest

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path += [os.path.join(TESTS, "cluster"), os.path.join(TESTS, "damage"), os.path.join(TESTS, "etcd")]
import backup_test  # noqa: E402
import engines_test  # noqa: E402
import levels_test  # noqa: E402
import lost_history_test  # noqa: E402
import members_test  # noqa: E402
import offline_test  # noqa: E402
import returns_test  # noqa: E402
from aged_cluster import AgedCluster  # noqa: E402
from feature_load import FeatureLoad  # noqa: E402
from harness import Client, ClusterTest, Settings, main, run_greyd, wait_until  # noqa: E402
from hot_key_load import HotKeyLoad  # noqa: E402
from keyspace_load import AgedEtcdCluster, KeyspaceLoad  # noqa: E402
from members_test import greyctl  # noqa: E402
from workload import InsertLoad, check_kept  # noqa: E402

SERVING = ("healthy", "degraded")  # some tests end with a node stopped


class Aged(ClusterTest):
    """Gives a test aged clusters, and checks afterwards that they still have their old keys."""

    def make_cluster(self, *arguments, kind=AgedCluster, **named):
        cluster = kind(*arguments, **named)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        self.addCleanup(self.check_old_keys, cluster)
        return cluster

    def check_old_keys(self, cluster):
        if cluster.keys and cluster.running() and not self._has_failed():
            serving = wait_until(lambda: [node for node in cluster.running() if node.state() in SERVING], 60, "a node")
            cluster.check_old_keys(serving[-1])


class Members(Aged, members_test.Members):
    pass


class Returns(Aged, returns_test.Returns):
    def make_cluster(self, *arguments, **named):
        """A wiped node rejoins through bootstrap_peers, so they must name current members."""
        cluster = super().make_cluster(*arguments, **named).start()
        for node in cluster.nodes:
            self.assertEqual(node.stop(60), 0)
            node.write_config()
        return cluster


class EngineChange(Aged, engines_test.Change):
    def check_all_there(self, cluster, load):
        super().check_all_there(cluster, load)
        for node in cluster.nodes:
            with node.client() as client:
                self.assertEqual(client.put("expiring", "value", "?ttl=1h").status, 200)


class Levels(Aged, levels_test.Levels):
    pass


class Backups(Aged, backup_test.Backups):
    def start(self, **named):
        self.source = super().start(**named)
        return self.source

    def new_cluster(self, path, **named):
        restored = super().new_cluster(path, **named)
        self.source.check_old_keys(restored.nodes[0])
        return restored


class LostHistory(Aged, lost_history_test.LostHistory):
    pass


class Repair(Aged):
    def repair_each_node(self, engine, data_files):
        cluster = self.make_cluster(replace={"engine: rocksdb": f"engine: {engine}", "shards: 32": "shards: 8"}).start()
        for node, pattern in zip(cluster.nodes, (data_files, "raft/lane-0/segment-*", "raft/lane-1/manifest")):
            self.assertEqual(node.stop(60), 0)
            for path in glob.glob(os.path.join(node.data_dir, pattern)):
                os.truncate(path, os.path.getsize(path) // 3)
            for command, expected in (("fsck", 1), ("repair", 0), ("fsck", 0)):
                status, out, err = offline_test.run(Settings.greyctl(), command, "--data-dir", node.data_dir)
                self.assertEqual(status, expected, f"{command} after truncating {pattern}: {out}{err}")
            node.start()
            cluster.wait_healthy(60)
        status, output = greyctl(cluster.nodes[0], "cluster", "verify")
        self.assertEqual(status, 0, output)

    def test_the_last_copy_survives_the_loss_of_its_log(self):
        cluster = self.make_cluster(replace={"shards: 32": "shards: 4"}).start()
        last, *others = cluster.nodes
        for node in others:
            node.kill()
        self.assertEqual(last.stop(60), 0)
        for lane in glob.glob(os.path.join(last.data_dir, "raft/lane-*")):
            shutil.rmtree(lane)
        status, out, err = offline_test.run(Settings.greyctl(), "repair", "--data-dir", last.data_dir)
        self.assertEqual(status, 0, out + err)
        last.start()
        backup = os.path.join(cluster.directory, "stale.snap")
        wait_until(lambda: last.log().count("the log is missing applied entries") == 5, 30, "all replicas")
        status, output = greyctl(last, "snapshot", "create", "--consistency", "stale", "--output", backup)
        self.assertEqual(status, 0, output)
        content = json.loads(greyctl(last, "-o", "json", "snapshot", "inspect", backup)[1])
        self.assertEqual(content["keys"], cluster.keys)
        for node in others:
            node.start()
        cluster.wait_healthy(60)
        status, output = greyctl(last, "cluster", "verify")
        self.assertEqual(status, 0, output)

    def test_rocksdb(self):
        self.repair_each_node("rocksdb", "rocksdb/*.sst")

    def test_lmdb(self):
        self.repair_each_node("lmdb", "lmdb/data.mdb")


@unittest.skipUnless("GREY_RELEASED_GREYD" in os.environ, "set GREY_RELEASED_GREYD to greyd of a release")
class ReleaseUpgrade(Aged, lost_history_test.HistoryTest):
    def upgrade(self, engine):
        released = os.environ["GREY_RELEASED_GREYD"]
        options = {"greyd": released, "replace": {"engine: rocksdb": f"engine: {engine}"}}
        version = run_greyd("--version", greyd=released)[1]
        if version.startswith("greyd 0.1."):
            self.upgrade_from_level_2(self.make_cluster(**options))
        elif version.startswith("greyd 0.2."):
            self.upgrade_from_level_3(self.make_cluster(**options).start())
        else:
            self.upgrade_from_level_4_or_later(self.make_cluster(kind=AgedEtcdCluster, **options).start())

    def upgrade_from_level_2(self, cluster):
        def check(node):
            if node.greyd == Settings.greyd():
                self.assert_needs_finalize(node)
                self.check_diagnostics(node, [each.greyd == Settings.greyd() for each in cluster.nodes])

        # Release 0.1.0 cannot add a node once its logs are truncated, so this cluster keeps its founders.
        for node in cluster.nodes:
            node.start()
        cluster.fill()
        self.roll(cluster, check)

    def upgrade_from_level_3(self, cluster, check_more=lambda: None):
        def check(node):
            features.check_progress(node)
            check_more()
            self.check_diagnostics(node, [True] * len(cluster.nodes))

        with FeatureLoad(cluster.nodes) as features:
            check(cluster.nodes[0])
            self.roll(cluster, check)
            check(cluster.nodes[0])
            features.finish()

    def upgrade_from_level_4_or_later(self, cluster):
        """The release may already have this build's level, so that finalizing changes nothing."""
        def check():
            keyspace.check_progress()
            hot_keys.check_progress()

        with KeyspaceLoad(cluster) as keyspace, HotKeyLoad(cluster.nodes) as hot_keys:
            self.upgrade_from_level_3(cluster, check)
            hot_keys.finish()
            keyspace.finish()
        for node in cluster.nodes:
            version = node.document("/v1/version")
            self.assertEqual(version["feature_level"], version["highest_feature_level"])
        self.succeeds(cluster.nodes[0], "cluster", "verify")

    def roll(self, cluster, check):
        """Upgrades under load, with one downgrade, and finalizes. Calls check(node) after each restart."""
        first, second, third = nodes = cluster.nodes
        released, current = cluster.greyd, Settings.greyd()
        with InsertLoad(nodes, "upgrade") as load:
            for node, greyd in ((first, current), (first, released), (first, current), (second, current),
                                (third, current)):
                self.assertEqual(node.stop(60), 0)
                node.greyd = greyd
                node.start()
                cluster.fill()
                for asked in (first, third):
                    self.succeeds(asked, "cluster", "verify")
                    backup = os.path.join(cluster.directory, "backup.snap")
                    self.succeeds(asked, "snapshot", "create", "--output", backup)
                    os.remove(backup)
                check(node)
            self.succeeds(first, "cluster", "finalize")
            self.assert_features_work(third)
            cluster.fill()
        self.assertEqual(check_kept(load.expected(), nodes, load.prefix), [])
        self.succeeds(second, "cluster", "verify")

    def check_diagnostics(self, asked, upgraded):
        """Nodes of release 0.1.0 appear with their ordinary report, and get no message that they do not know."""
        for path in ("/v1/cluster/stats", "/v1/cluster/diagnostics"):
            def described(path=path):
                return [(entry["responded"], bool(entry.get("started_ms"))) for entry in asked.document(path)["nodes"]]

            wait_until(lambda: described() == [(True, each) for each in upgraded], 60, described)
        for node in asked.cluster.nodes:
            with Client(node.metrics_port) as client:
                self.assertIn(b"\ngrey_kv_malformed_messages_total 0\n", client.request("GET", "/metrics").body)

    def succeeds(self, node, *command):
        status, output = greyctl(node, *command)
        self.assertEqual(status, 0, f"{command} on {node.id}: {output}")

    def test_rocksdb(self):
        self.upgrade("rocksdb")

    def test_lmdb(self):
        self.upgrade("lmdb")


if __name__ == "__main__":
    main()
