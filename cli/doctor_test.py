"""greyctl doctor against a fake node: late facts, and the advice that it shares with add-member."""

import json
import unittest

from greyctl_test import NodeTest, error, run

HOUR_MS = 3_600_000
LATE = {"id": "a", "responded": True, "version": "0.2.0", "highest_feature_level": 3, "started_ms": None,
        "disk": {"free_bytes": 5e10}}
COMPLETE = LATE | {"started_ms": 1, "clock_offset_ms": 0, "clock_error_ms": 0, "links": [], "dns": [],
                   "certificates": [], "config": {}, "files": {"open": 50, "limit": 65536},
                   "disk": {"free_bytes": 5e10, "nearly_full": False, "syncs": 0}}


def diagnostics(node):
    return 200, {}, json.dumps({"as_of_ms": 1, "nodes": [node]}).encode()


def stats(node):
    shard = {"shard": 0, "leader": "a", "reads_per_s": 0, "writes_per_s": 0}
    return 200, {}, json.dumps({"nodes": [node], "shards": [shard], "load_complete": node is COMPLETE}).encode()


class LateFactsTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.node.document("/v1/cluster/status", {"cluster_id": "c", "state": "healthy", "leader": "a",
                                                  "shards": {"total": 1, "with_leader": 1}})
        self.node.document("/v1/cluster/members", {"members": [{"id": "a"}]})
        self.node.document("/v1/cluster/jobs", {"jobs": []})

    def respond(self, name, *responses):
        """Gives the responses in order, then repeats the last."""
        self.node.answers["GET", f"/v1/cluster/{name}"] = (
            lambda _: responses[min(self.requests_for(name), len(responses)) - 1])

    def requests_for(self, name):
        return sum(request[1].startswith(f"/v1/cluster/{name}") for request in self.node.requests)

    def expect(self, status, requests, text):
        result = run("doctor", "--endpoint", self.node.url)
        self.assertIn(text, result.stdout.decode())
        self.assertEqual((result.returncode, self.requests_for("diagnostics"), self.requests_for("stats")),
                         (status, *requests), result.stdout.decode())

    def test_facts_that_arrive_on_a_later_attempt_are_used(self):
        self.respond("diagnostics", diagnostics(LATE), diagnostics(LATE), diagnostics(COMPLETE))
        self.respond("stats", stats(LATE), stats(COMPLETE))
        self.expect(0, (3, 2), "No faults found")

    def test_attempts_are_bounded_and_a_failed_one_loses_nothing(self):
        self.respond("diagnostics", diagnostics(LATE), error(403, "forbidden", "no"))
        self.respond("stats", stats(LATE))
        self.expect(1, (4, 4), "a did not send its diagnostics in time")

    def test_quotas_are_checked_unless_the_release_has_none(self):
        self.respond("diagnostics", diagnostics(COMPLETE))
        self.respond("stats", stats(COMPLETE))
        self.expect(0, (1, 1), "none set")
        self.node.document("/v1/cluster/quotas", {"quotas": [
            {"prefix": "app/", "limit_bytes": 1, "used_bytes": 2, "exceeded": True}]})
        self.expect(1, (2, 2), "quotas.exceeded")

    def test_an_older_release_is_asked_once(self):
        older = LATE | {"highest_feature_level": 1}
        self.respond("diagnostics", diagnostics(older))
        self.respond("stats", stats(older))
        self.expect(1, (1, 1), "may run an older release")


class FaultToleranceTest(NodeTest):
    def describe(self, members, factor, tolerance, state="healthy", draining=0):
        self.node.document("/v1/cluster/status", {"cluster_id": "c", "state": state, "leader": "a",
                                                  "fault_tolerance": tolerance,
                                                  "shards": {"total": 1, "with_leader": 1}})
        states = ["active"] * members + ["draining"] * draining
        self.node.document("/v1/cluster/members", {"members": [{"id": "a", "state": each} for each in states]})
        self.node.document("/v1/cluster/jobs", {"jobs": []})
        self.node.document("/v1/cluster/stats", json.loads(stats(COMPLETE)[2]) | {"replication_factor": factor})
        self.node.answers["GET", "/v1/cluster/diagnostics"] = diagnostics(COMPLETE)
        self.node.answers["POST", "/v1/cluster/members"] = 200, {}, b'{"job":1,"done":true,"phase":"done"}'

    def advice(self):
        report = json.loads(run("doctor", "-o", "json", "--endpoint", self.node.url).stdout)
        return [(each["id"], each["command"].split(" --endpoint")[0])
                for each in report["findings"] if each["id"].startswith("quorum.")]

    def add_member(self, *flags):
        result = run("cluster", "add-member", "e:9080", "--endpoint", self.node.url, *flags)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertNotIn(b"advice", result.stdout)
        return result.stderr.decode()

    def test_the_advised_factor_follows_the_cluster_size(self):
        for members, factor, needed in ((5, 3, 5), (5, 4, 5), (6, 3, 5), (7, 3, 7), (7, 5, 7), (25, 3, 7)):
            self.describe(members, factor, 1)
            command = f"greyctl cluster set replication_factor={needed}"
            self.assertEqual(self.advice(), [("quorum.few_replicas", command)])
            self.assertIn(command, self.add_member())
        for case in ((1, 1, 0), (2, 2, 0), (4, 3, 1), (6, 5, 2), (9, 7, 3), (5, None, 1), (4, 3, 1, "healthy", 1)):
            self.describe(*case)
            self.assertEqual((self.advice(), self.add_member()), ([], ""), case)

    def test_a_single_copy_on_several_nodes_is_a_fault(self):
        for members, needed in ((2, 2), (3, 3), (5, 3)):
            self.describe(members, 1, 0)
            self.assertEqual(self.advice(),
                             [("quorum.no_redundancy", f"greyctl cluster set replication_factor={needed}")])
            self.assertEqual(run("doctor", "--endpoint", self.node.url).returncode, 1)
        self.describe(3, 2, 0)
        self.assertEqual(self.advice(), [("quorum.few_replicas", "greyctl cluster set replication_factor=3")])

    def test_other_causes_are_reported_only_for_a_healthy_cluster(self):
        self.describe(5, 5, 1)
        self.assertEqual(self.advice(), [("quorum.low_tolerance", "greyctl cluster set")])
        self.describe(5, 5, 1, "degraded")
        self.assertEqual(self.advice(), [])

    def test_scripts_are_unaffected(self):
        self.describe(5, 3, 1)
        self.assertIn(b"at most 1 node failure; 5 nodes could tolerate 2.", self.run_ok("doctor"))
        self.assertEqual(self.add_member("-o", "json"), "")
        self.node.answers["GET", "/v1/cluster/stats"] = error(403, "forbidden", "no")
        self.assertEqual(self.add_member(), "")


class StoredBackupsTest(NodeTest):
    def findings(self, stored_h, served_h, max_age_h, *flags):
        """Ages are in hours; None: there is no such backup."""
        now = 1000 * HOUR_MS
        stored, served = (None if age is None else now - age * HOUR_MS for age in (stored_h, served_h))
        self.node.document("/v1/cluster/status", {"state": "healthy", "as_of_ms": now,
                                                  "newest_restore_point_ms": stored,
                                                  "backups": [{"max_age_ms": max_age_h * HOUR_MS}]})
        self.node.document("/v1/cluster/diagnostics", {"as_of_ms": now, "last_backup_ms": served, "nodes": [COMPLETE]})
        report = json.loads(run("doctor", "-o", "json", "--endpoint", self.node.url, *flags).stdout)
        return [each["id"] for each in report["findings"] if each["id"].startswith("backup.")]

    def test_without_a_schedule_the_newer_of_restore_point_and_download_counts(self):
        self.assertEqual(self.findings(1, None, 0), [])
        self.assertEqual(self.findings(100, 1, 0), [])
        self.assertEqual(self.findings(100, 200, 0), ["backup.old"])

    def test_with_a_schedule_only_restore_points_count(self):
        self.assertEqual(self.findings(100, 100, 200), [])
        self.assertEqual(self.findings(100, 1, 200, "--max-backup-age", "26h"), ["backup.old"])
        self.assertEqual(self.findings(None, 1, 200), ["backup.none"])


if __name__ == "__main__":
    unittest.main()
