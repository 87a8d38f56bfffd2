"""greyctl doctor repeats its requests to a fake node while a member's facts are late."""

import json
import unittest

from greyctl_test import NodeTest, error, run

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


if __name__ == "__main__":
    unittest.main()
