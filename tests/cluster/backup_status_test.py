#!/usr/bin/env python3
"""Reports of backup agents, and their effect on status, doctor and metrics."""
import json
import subprocess
import time

from access_fixture import PATIENCE_S, AccessTest
from harness import Settings, main, on_each, wait_until

BACKUPS = "/v1/cluster/backups"
HOUR_MS = 3_600_000


def hours_ago(hours):
    return int(time.time() * 1000) - hours * HOUR_MS


class BackupStatus(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(3, 1).nodes[1]
        cls.cluster.enable()

    def tearDown(self):
        on_each(list(self.listed()), lambda name: self.request("DELETE", f"{BACKUPS}/{name}"))

    def request(self, method, target, body=None):
        return self.node.served(self.cluster.admin, method, target, body)

    def report(self, name="nightly", status=200, **fields):
        body = {"name": name, "repository": "s3://b/p", "newest_ms": 0, **fields}
        response = self.request("POST", BACKUPS, body)
        self.assertEqual(response.status, status, (body, response))

    def listed(self):
        return {each["name"]: each for each in self.node.document(BACKUPS)["backups"]}

    def findings(self):
        status = self.node.document("/v1/cluster/status")
        return [each["id"] for each in status["findings"] if each["id"].startswith("backup.")]

    def doctor(self):
        done = subprocess.run([Settings.greyctl(), "doctor", "-o", "json"], capture_output=True, check=False,
                              env=self.node.environment(self.cluster.admin), timeout=2 * PATIENCE_S)
        return [each["id"] for each in json.loads(done.stdout)["findings"]
                if "backup" in each["id"] + str(each["status_id"])]

    def test_clearing_an_agents_fault_twice_leaves_no_entry(self):
        for error in ("cannot work", "", ""):
            self.report("agent-fault-1", error=error)
            self.assertEqual(list(self.listed()), ["agent-fault-1"] if error else [])

    def test_an_overdue_repository_is_a_finding_until_it_catches_up(self):
        self.report(newest_ms=hours_ago(3), max_age_ms=2 * HOUR_MS)
        self.assertEqual(self.findings(), ["backup.overdue"])
        self.cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(self.request("GET", "/v1/snapshot").status, 200)
        self.assertEqual(self.doctor(), ["backup.overdue"])
        wait_until(lambda: "\ngrey_kv_backup_repositories_overdue 1\n" in self.cluster.nodes[2].metrics(),
                   PATIENCE_S, "another node's gauge")
        newest = hours_ago(1)
        self.report(newest_ms=newest, max_age_ms=2 * HOUR_MS)
        self.assertEqual((self.findings(), self.doctor()), ([], []))
        self.assertEqual(self.node.document("/v1/cluster/status")["newest_restore_point_ms"], newest)
        self.assertRegex(self.node.greyctl(self.cluster.admin, "cluster", "status").stdout,
                         r"Restore point: +\S+Z \(1h\w* old\) in s3://b/p, name nightly")

    def test_an_error_is_a_finding_and_keeps_the_newest_point_and_the_schedule(self):
        newest = hours_ago(1)
        self.report(newest_ms=newest, max_age_ms=2 * HOUR_MS)
        self.report(error="x" + "\u00e9" * 2000)
        stored = self.listed()["nightly"]
        self.assertEqual((stored["newest_ms"], stored["max_age_ms"]), (newest, 2 * HOUR_MS))
        self.assertLess(len(stored["error"].encode()), 520)
        self.assertEqual((self.findings(), self.doctor()), (["backup.failed"], ["backup.failed"]))
        forget = ["cluster", "set", "--forget-repository", "nightly"]
        self.node.greyctl(self.cluster.admin, *forget)
        self.assertEqual((self.listed(), self.findings()), ({}, []))
        self.assertEqual(self.node.greyctl(self.cluster.admin, *forget, succeeds=False).returncode, 4)

    def test_a_first_backup_has_until_the_age_limit(self):
        self.report(max_age_ms=HOUR_MS)
        self.assertEqual(self.findings(), [])
        self.report(max_age_ms=1)
        wait_until(lambda: self.listed()["nightly"]["overdue"], PATIENCE_S, "overdue")

    def test_invalid_reports_are_refused(self):
        for fields in ({"name": "A/b"}, {"name": "a" * 65}, {"name": ""}, {"repository": ""}, {"newest_ms": -1},
                       {"newest_ms": "1"}, {"newest_ms": hours_ago(-1)}, {"max_age_ms": 2**63}, {"continuous": 1},
                       {"error": 1}, {"newest": 1}):
            self.report(status=400, **fields)
        self.assertEqual(self.listed(), {})

    def test_only_one_off_repositories_are_evicted(self):
        on_each(list(range(15)), lambda number: self.report(f"s{number}", max_age_ms=HOUR_MS))
        self.report("once")
        self.report("s15", max_age_ms=HOUR_MS)
        self.assertEqual(set(self.listed()), {f"s{number}" for number in range(16)})
        self.report("once", status=413)
        self.report("s16", max_age_ms=HOUR_MS, status=413)
        self.assertEqual(set(self.listed()), {f"s{number}" for number in range(16)})

    def test_reports_survive_a_restart_and_stay_out_of_the_audit_log_and_readiness(self):
        self.report(error="private")
        self.assertNotIn("backups/report", str(self.cluster.audit("action")))
        for node in self.cluster.nodes[::2]:
            node.kill()
        wait_until(lambda: self.node.call(None, "GET", "/readyz").status == 503, PATIENCE_S, "not ready")
        self.assertNotIn(b"private", self.node.call(None, "GET", "/readyz").body)
        self.assertEqual(self.findings(), ["backup.failed"])
        refused = self.node.call(self.cluster.admin, "POST", BACKUPS + "?timeout=1s",
                                 {"name": "other", "repository": "/r", "newest_ms": 0})
        self.assertIn(refused.status, (503, 504))
        self.node.kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        wait_until(self.findings, PATIENCE_S, "the report")


if __name__ == "__main__":
    main()
