#!/usr/bin/env python3
"""Prefix deletes and Redis flushes in the audit log."""
import json
import re

from access_fixture import PATIENCE_S, AccessTest, Redis, TokenClient
from harness import main, wait_until

STEP_KEYS = 1000
PAGED_STEP_KEYS = 4000
ALLOWANCE = 100


class BulkAuditTest(AccessTest):
    def fill(self, prefix, count):
        operations = [{"put": {"key": f"{prefix}{number}", "value": "v"}} for number in range(count)]
        results = self.cluster.administer("POST", "/v1/batch?timeout=30s", {"ops": operations})["results"]
        self.assertEqual([result for result in results if "error" in result], [])

    def count(self, prefix):
        return self.cluster.administer("GET", f"/v1/kv?prefix={prefix}&count_only=true&timeout=30s")["count"]

    def events(self, identity):
        return [(event["operation"], event["object"], event["outcome"])
                for event in self.cluster.audit("action") if event["identity"] == identity]


class Events(BulkAuditTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(1).nodes[0]
        cls.cluster.enable()

    def writer(self, name, **more):
        return self.cluster.create_identity(name, read=[""], write=[""], **more)

    def last_outcome(self, identity):
        """Of a delete that has started."""
        wait_until(lambda: len(self.events(identity)) == 2, PATIENCE_S, lambda: self.events(identity), 0.1)
        started, ended = self.events(identity)
        self.assertEqual(started, (*ended[:2], "started"))
        return ended[2]

    def test_a_prefix_delete_is_recorded_if_it_deletes_keys(self):
        secret = self.writer("dev")
        self.fill("app/", 3)
        for deleted in (3, 0):
            self.assertEqual(self.node.call(secret, "DELETE", "/v1/kv?prefix=app/").json()["deleted"], deleted)
        self.assertEqual(self.events("token:dev"), [("delete_prefix", "app/", "ok: deleted 3 keys")])
        self.assertRegex(self.cluster.audit("action")[-1]["address"], r"^127\.0\.0\.1:\d+$")

    def test_a_long_prefix_is_truncated(self):
        secret = self.writer("long")
        self.fill("x" * 400, 1)
        self.node.call(secret, "DELETE", "/v1/kv?prefix=" + "x" * 400)
        self.assertEqual(self.events("token:long"), [("delete_prefix", "x" * 128 + "...", "ok: deleted 1 key")])

    def test_a_binary_prefix_is_escaped(self):
        secret = self.writer("binary")
        self.assertEqual(self.node.call(secret, "PUT", "/v1/kv/%C3%A9%FF%80key").status, 200)
        self.node.call(secret, "DELETE", "/v1/kv?prefix=%C3%A9%FF%80")
        self.assertEqual(self.events("token:binary"), [("delete_prefix", r"é\xFF\x80", "ok: deleted 1 key")])

    def test_a_timeout_records_the_progress(self):
        secret = self.writer("hasty")
        self.fill("hasty/", PAGED_STEP_KEYS + 1)
        self.assertTrue(self.node.call(secret, "DELETE", "/v1/kv?prefix=hasty/&timeout=1ms").json()["more"])
        self.assert_reports_progress("token:hasty", PAGED_STEP_KEYS + 1 - self.count("hasty/"))

    def assert_reports_progress(self, identity, deleted):
        """On a slow machine, the last deletes may time out."""
        outcome = self.last_outcome(identity)
        if not outcome.startswith("unknown: deleted at least "):
            self.assertEqual(outcome, f"incomplete: deleted {deleted} keys")

    def test_a_flush_is_recorded_with_its_database(self):
        with Redis(self.node, self.writer("cache")) as redis:
            self.assertEqual([redis("SELECT", 1), redis("MSET", "a", 1, "b", 2), redis("FLUSHDB"), redis("FLUSHDB")],
                             ["OK"] * 4)
        self.assertEqual(self.events("token:cache"), [("flushdb", "database 1", "ok: deleted 2 keys")])

    def test_a_flush_that_revocation_interrupts_names_the_token(self):
        """The rate limit keeps it running."""
        secret = self.writer("revoked", rate=5)
        with Redis(self.node, self.cluster.admin) as admin:
            self.assertEqual([admin("SELECT", 2), admin("SET", "0", "v")], ["OK", "OK"])
        self.fill("__db2__/", 3 * STEP_KEYS)
        with Redis(self.node, secret) as redis:
            self.assertEqual(redis("SELECT", 2), "OK")
            redis.socket.sendall(b"FLUSHDB\r\n")
            wait_until(lambda: self.events("token:revoked"), PATIENCE_S, "the start of the flush", 0.1)
            self.node.greyctl(self.cluster.admin, "access", "token", "revoke", "revoked")
            self.assertRegex(self.last_outcome("token:revoked"), r"^incomplete: deleted \d+ keys?$")


class Flood(BulkAuditTest):
    def test_small_deletes_beyond_the_allowance_are_summarized(self):
        self.cluster = self.start_cluster(1)
        node = self.cluster.nodes[0]
        self.cluster.enable()
        noisy, quiet = (self.cluster.create_identity(name, read=[""], write=[""]) for name in ("noisy", "quiet"))
        self.fill("valuable/", 5)
        with TokenClient(node, noisy, PATIENCE_S) as client:
            for number in range(ALLOWANCE + 30):
                self.assertEqual(client.put("junk/a", "v").status, 200)
                prefix = "valuable/" if number == ALLOWANCE + 10 else "junk/"
                self.assertEqual(client.request("DELETE", f"/v1/kv?prefix={prefix}").status, 200)
        self.assertEqual(len(self.events("token:noisy")), ALLOWANCE)
        self.fill("other/", 1)
        node.call(quiet, "DELETE", "/v1/kv?all=true")
        self.assertEqual(self.events("token:quiet"), [("delete_prefix", "", "ok: deleted 1 key")])
        node.stop()
        last = json.loads(re.findall(r"audit (\{.*\})", node.log())[-1])
        self.assertEqual((last["identity"], last["object"], last["outcome"]),
                         ("token:noisy", "valuable/",
                          "summary: 30 requests deleted 34 keys; this one deleted the most, 5"))


if __name__ == "__main__":
    main()
