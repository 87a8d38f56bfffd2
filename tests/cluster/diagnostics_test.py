#!/usr/bin/env python3
"""GET /v1/cluster/stats and /v1/cluster/diagnostics on real nodes, in health and in failure."""
import json
import os
import pathlib
import time

from access_fixture import PATIENCE_S, AccessCluster, AccessTest
from certificates import Authority
from harness import Loopback, Settings, main, on_each, shard_tags, wait_until
from resp_client import RespClient, wait_until_finalized

SHARDS = 4
ALL_SHARDS = list(range(SHARDS))
TAGS = shard_tags(SHARDS)
STATS, DIAGNOSTICS = "/v1/cluster/stats", "/v1/cluster/diagnostics"
HOUR_MS = 3_600_000


def by_id(entries):
    return {entry["id"]: entry for entry in entries}


def eventually(node, path, holds):
    """The first document for which `holds` is true. On a busy machine, a node can miss a round."""
    last = None

    def check():
        nonlocal last
        last = node.document(path)
        return holds(last)

    wait_until(check, PATIENCE_S, lambda: f"{path} on {node.id}: {last}", 0.05)
    return last


def complete(node, path):
    return eventually(node, path, lambda document: all(entry.get("started_ms") for entry in document["nodes"]))


def own_stats(node):
    stats = eventually(node, STATS, lambda found: by_id(found["nodes"])[node.id].get("started_ms"))
    return by_id(stats["nodes"])[node.id]


class ZonedCluster(AccessCluster):
    """node-1 and node-2 are in zone east, and node-3 in west."""

    def config_of(self, node):
        zone = "west" if node.index == 2 else "east"
        return super().config_of(node).replace("  data_dir:", f"  zone: {zone}\n  data_dir:")


class Traffic(AccessTest):
    def setUp(self):
        self.cluster = self.start_cluster(3, SHARDS)
        wait_until_finalized(self.cluster)

    def totals(self):
        nodes = complete(self.cluster.nodes[0], STATS)["nodes"]
        for node in nodes:
            self.assertEqual(sum(node["latency"]["counts"]), node["requests_total"])
            self.assertEqual(len(node["latency"]["counts"]), len(node["latency"]["bounds_ms"]) + 1)
        return [(node["requests_total"], node["errors_total"]) for node in nodes]

    def test_data_requests_count_on_their_node_and_shard(self):
        first, second, third = self.cluster.nodes
        before = self.totals()
        with second.client() as client, RespClient(third.redis_port) as redis:
            for path in ("/healthz", "/readyz", "/v1/cluster/status", "/v1/plugins", "/v1/nothing"):
                client.request("GET", path)
            self.assertEqual(client.put(f"{{{TAGS[0]}}}a", "v").status, 200)
            self.assertEqual(client.get(f"{{{TAGS[0]}}}missing").status, 404)
            self.assertEqual(redis("SET", f"{{{TAGS[1]}}}a", "text"), "OK")
            redis("NOSUCHCOMMAND")
        gained = [(now[0] - then[0], now[1] - then[1]) for now, then in zip(self.totals(), before)]
        self.assertEqual(gained, [(0, 0), (2, 0), (2, 1)])

        def written_shards():
            operations = [{"put": {"key": f"{{{TAGS[2]}}}a", "value": "v"}}]
            self.cluster.put(f"%7B{TAGS[0]}%7Da", "v")
            self.assertEqual(second.served(None, "POST", "/v1/batch", {"ops": operations}).status, 200)
            with RespClient(third.redis_port) as redis:
                redis("INCR", f"{{{TAGS[1]}}}counter")
            return [shard["writes_per_s"] > 0 for shard in complete(first, STATS)["shards"]]

        wait_until(lambda: written_shards() == [True, True, True, False], PATIENCE_S, written_shards)
        eventually(first, STATS, lambda stats: [shard["estimated_keys"] for shard in stats["shards"]] == [1, 2, 1, 0])

    def test_many_callers_are_all_served(self):
        node = self.cluster.nodes[0]
        for document in on_each([STATS, DIAGNOSTICS] * 20, node.document):
            self.assertEqual((document["node"], len(document["nodes"])), (node.id, 3))


class Failures(AccessTest):
    def setUp(self):
        self.cluster = ZonedCluster(3, SHARDS)
        self.addCleanup(lambda: self.cluster.close(keep=self._has_failed() or Settings.keep))

    def assert_silent(self, asked, silent):
        for path in (STATS, DIAGNOSTICS):
            document = eventually(asked, path, lambda found: by_id(found["nodes"])[asked.id].get("started_ms"))
            entry = by_id(document["nodes"])[silent.id]
            self.assertEqual((sorted(entry), entry["responded"]), (["id", "responded", "zone"], False))

    def check_healthy(self, node):
        stats = eventually(node, STATS, lambda found: found["load_complete"] and all(
            entry["zone"] and (loss["stops"], loss["unknown"], loss["stops_control"]) == ([], [], False)
            for entry, loss in zip(found["nodes"], found["loss"]["nodes"])))
        self.assertEqual(stats["loss"]["zones"], [
            {"zone": "east", "stops": ALL_SHARDS, "stops_control": True, "unknown": []},
            {"zone": "west", "stops": [], "stops_control": False, "unknown": []}])
        for shard in stats["shards"]:
            self.assertEqual((shard["has_quorum"], shard["moving"]), (True, False))
            self.assertCountEqual(shard["target"], by_id(stats["nodes"]))
            self.assertCountEqual([(replica["role"], replica["healthy"]) for replica in shard["replicas"]],
                                  [("leader", True), ("follower", True), ("follower", True)])

    def test_from_no_cluster_to_no_quorum(self):
        first, second, third = self.cluster.nodes
        first.start()
        wait_until(first.has_started, PATIENCE_S, "node-1 has started")
        stats, diagnostics = first.served(None, "GET", STATS).json(), first.document(DIAGNOSTICS)
        self.assertEqual((stats["node"], stats["nodes"], stats["shards"]), (first.id, [], []))
        self.assertEqual((diagnostics["nodes"], diagnostics["settings"]), ([], None))
        second.start()
        third.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.check_healthy(first)

        third.pause()
        self.assert_silent(first, third)
        third.resume()
        self.check_healthy(first)

        third.kill()
        self.assert_silent(first, third)
        eventually(first, STATS, lambda found: not found["load_complete"] and
                   [loss["stops"] for loss in found["loss"]["nodes"]] == [ALL_SHARDS, ALL_SHARDS, []])
        eventually(first, DIAGNOSTICS, lambda found: [link["state"] for link in found["nodes"][0].get("links") or []]
                   == ["direct", "down"])

        second.kill()
        self.assert_silent(first, second)
        stats = eventually(first, STATS, lambda found: not any(shard["has_quorum"] for shard in found["shards"]))
        self.assertIsNone(stats["nodes"][0]["replica_lag"])
        self.assertFalse(any(shard["has_write_quorum"] for shard in stats["shards"]))
        self.assertEqual(stats["loss"]["nodes"][0],
                         {"id": first.id, "stops": [], "stops_control": None, "unknown": ALL_SHARDS})
        self.assertEqual({(replica["role"], replica["healthy"]) for replica in stats["shards"][0]["replicas"]},
                         {(None, None)})
        errors = own_stats(first)["errors_total"]
        self.assertEqual(first.call(None, "GET", "/readyz").status, 503)
        self.assertGreaterEqual(first.call(None, "PUT", "/v1/kv/k?timeout=100ms", "v").status, 500)
        self.assertEqual(own_stats(first)["errors_total"], errors + 1)


class LastNodeAnHourAhead(Loopback):
    def __init__(self, shift_file):
        self.shift_file = shift_file

    def command(self, index, command):
        if index != 2:
            return command
        return ["env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/cluster", "LD_PRELOAD=libshifted_clock.so",
                f"GREY_CLOCK_SHIFT_FILE={self.shift_file}", *command]


class Health(AccessTest):
    def test_nodes_report_their_clocks_disks_and_settings(self):
        def configure(node, sections):
            sections["plugins"]["options"]["raft"] = {"min_free": ("1MiB", "1024KiB", "2MiB")[node.index]}

        cluster = AccessCluster(3, SHARDS, configure=configure)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        shift_file = pathlib.Path(cluster.directory, "shift")
        shift_file.write_bytes(bytes(1))
        cluster.network = LastNodeAnHourAhead(shift_file)
        wait_until_finalized(cluster.start())
        cluster.put("key", "value")
        document = complete(cluster.nodes[0], DIAGNOSTICS)
        self.assertEqual(document["settings"], {"replication_factor": 3, "write_quorum": 2, "read_quorum": 2,
                                                "snapshot_rate": None, "concurrent_moves": 2, "split_size": 4 << 30,
                                                "rebuild_after": 1800, "require_encryption": False})
        for node, entry, shift_ms, min_free in zip(cluster.nodes, document["nodes"], (0, 0, HOUR_MS),
                                                   (1 << 20, 1 << 20, 2 << 20)):
            self.assertLessEqual(abs(entry["clock_offset_ms"] - shift_ms), entry["clock_error_ms"], entry)
            self.assertEqual(entry["highest_feature_level"], document["feature_level"])
            self.assertEqual(entry["plugins"], node.document("/v1/plugins")["plugins"])
            self.assertEqual(entry["config"]["node.id"], node.id)
            self.assertEqual(entry["config"]["plugins.options.raft.min_free"], f"{min_free}B")
            self.assertEqual((entry["disk"]["min_free_bytes"], entry["disk"]["failed"]), (min_free, False))
            self.assertEqual((entry["dns"], entry["certificates"], entry["restart_pending"]), ([], [], False))
            self.assertEqual([link["to"] for link in entry["links"]],
                             [other.id for other in cluster.nodes if other is not node])

        def measured(_):
            cluster.put("key", "value")
            own = complete(cluster.nodes[0], DIAGNOSTICS)["nodes"][0]
            return own["disk"]["sync_p99_ms"] and 10 < (own["files"]["open"] or 0) < own["files"]["limit"]

        eventually(cluster.nodes[0], DIAGNOSTICS, measured)

    def test_the_backup_time_survives_a_restart(self):
        cluster = self.start_cluster(1, SHARDS)
        node = cluster.nodes[0]
        self.assertIsNone(complete(node, DIAGNOSTICS)["last_backup_ms"])
        before_ms = int(time.time() * 1000)
        node.greyctl(None, "snapshot", "create", "--output", "backup.snap")
        backup_ms = eventually(node, DIAGNOSTICS, lambda found: found["last_backup_ms"])["last_backup_ms"]
        self.assertGreaterEqual(backup_ms, before_ms)
        self.assertEqual(node.stop(60), 0)
        node.greyctl(None, "fsck", "--data-dir", node.data_dir)
        cluster.start().wait_healthy(PATIENCE_S)
        self.assertEqual(complete(node, DIAGNOSTICS)["last_backup_ms"], backup_ms)
        self.assertNotIn("\ngrey_kv_last_backup_timestamp_seconds 0\n", node.metrics())

        self.assertEqual(node.stop(60), 0)
        os.truncate(os.path.join(node.data_dir, "service_kv/last-backup"), 5)
        node.greyctl(None, "fsck", "--data-dir", node.data_dir)
        cluster.start().wait_healthy(PATIENCE_S)
        self.assertIsNone(complete(node, DIAGNOSTICS)["last_backup_ms"])
        self.assertIn("ignoring service_kv/last-backup", node.log())

    def test_text_options_are_shown_if_their_plugin_declares_them_public(self):
        def configure(_, sections):
            options = sections["plugins"]["options"]
            options.setdefault("http", {})["hosts"] = ["localhost"]
            options["resp"]["notify_keyspace_events"] = "KEA"

        cluster = AccessCluster(1, SHARDS, configure=configure)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        wait_until_finalized(cluster.start())
        config = complete(cluster.nodes[0], DIAGNOSTICS)["nodes"][0]["config"]
        self.assertEqual(config["plugins.options.http.hosts"], "localhost")
        self.assertEqual(config["plugins.options.resp.notify_keyspace_events"], "KEA")

    def test_certificates_and_names_are_shown_but_no_secret(self):
        cluster = AccessCluster(1, SHARDS)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        authority = Authority(os.path.join(cluster.directory, "ca"))
        node = cluster.nodes[0]
        pair = authority.issue(node.id, days=30)
        cluster.configure = lambda _, sections: sections.update(security={"tls": {
            "enabled": True, "plaintext": "accept", "cert_file": pair.certificate, "key_file": pair.key}})
        cluster.replace["- 127.0.0.1:"] = "- localhost:"
        node.write_config()
        wait_until_finalized(cluster.start())
        cluster.enable()
        own = eventually(node, DIAGNOSTICS, lambda found: found["nodes"][0].get("dns") and
                         found["nodes"][0]["dns"][0]["addresses"])["nodes"][0]
        self.assertEqual((own["dns"][0]["member"], own["dns"][0]["host"]), (node.id, "localhost"))
        self.assertIn("127.0.0.1", own["dns"][0]["addresses"])
        self.assertEqual([(each["file"], round((each["expires_ms"] / 1000 - time.time()) / 86400))
                          for each in own["certificates"]], [("cert_file", 30)])
        shown = json.dumps([complete(node, STATS), complete(node, DIAGNOSTICS)])
        local_token = pathlib.Path(node.data_dir, "service_kv/admin.token").read_text().strip()
        private_key = pathlib.Path(pair.key).read_text().splitlines()[1]
        for secret in (cluster.admin, local_token, private_key):
            self.assertNotIn(secret, shown)


if __name__ == "__main__":
    main()
