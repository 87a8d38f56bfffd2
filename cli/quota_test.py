"""Tests the quota commands of greyctl, and its handling of an exceeded quota, against a fake node.

The program is named by the environment variable GREYCTL.
"""

import json
import unittest

from greyctl_test import FakeNode, NodeTest, error, query_of, run

PATH = "/v1/cluster/quotas"
QUOTAS = {"quotas": [
    {"prefix": "", "limit_bytes": 1 << 40, "used_bytes": None, "exceeded": False},
    {"prefix": "app/", "limit_bytes": 10 << 30, "used_bytes": 1 << 30, "exceeded": False},
    {"prefix": "none/", "limit_bytes": 0, "used_bytes": 0, "exceeded": True},
    {"prefix_base64": "/xs=", "limit_bytes": 1000, "used_bytes": 1500, "exceeded": True},
]}


class QuotaCommandsTest(NodeTest):
    def setUp(self):
        super().setUp()
        for method in ("POST", "DELETE"):
            self.node.answers[method, PATH] = (200, {}, b'{"ok":true}')

    def test_set_converts_sizes(self):
        for size, count in (("0", 0), ("4096", 4096), ("7B", 7), ("10GiB", 10 << 30), ("1.5TiB", 3 << 39),
                            ("2GB", 2 * 10**9), ("0.05kB", 50), (str(2**63 - 1), 2**63 - 1)):
            self.run_ok("quota", "set", "app/", "--bytes", size)
            self.assertEqual(json.loads(self.node.requests[-1][3]), {"prefix": "app/", "bytes": count})

    def test_set_rejects_other_sizes(self):
        for size in ("", "GiB", "-1", "10G", "10 GiB", "1.5", "1.GiB", ".5GiB", "1.2345GiB", "1e9", str(2**63),
                     "8388608TiB", "9223372.999TB", "9" * 30):
            self.assertIn("--bytes", self.run_failing(2, "quota", "set", "app/", "--bytes=" + size))
        self.assertIn("--bytes", self.run_failing(2, "quota", "set", "app/"))
        self.assertEqual(self.node.requests, [])

    def test_a_prefix_is_bytes(self):
        self.assertEqual(self.run_ok("quota", "set", b"\xff\x1b", "--bytes", "1KiB"),
                         b"Set the quota of \\xFF\\x1B to 1.0 KiB.\n")
        self.assertEqual(json.loads(self.node.requests[-1][3]), {"prefix_base64": "/xs=", "bytes": 1024})
        self.assertEqual(json.loads(self.run_ok("quota", "delete", "a+b&c/", "-o", "json")),
                         {"ok": True, "changed": True})
        self.assertEqual(query_of(self.node.requests[-1])["prefix"], ["a+b&c/"])

    def test_set_warns_of_a_prefix_that_matches_no_keyspace(self):
        def warning(prefix):
            result = run("quota", "set", prefix, "--bytes", "1", "-o", "json", "--endpoint", self.node.url)
            self.assertEqual((result.returncode, json.loads(result.stdout)), (0, {"ok": True, "changed": True}))
            return result.stderr.decode()

        self.assertIn("cannot check", warning("__keyspace__/{app}/"))
        self.node.document("/v1/cluster/keyspaces", {"keyspaces": [{"name": "app"}]})
        for rest in ("", "{a", "{app}", "{app}/", "{app}//registry/", "{default}/"):
            self.assertEqual(warning("__keyspace__/" + rest), "")
        for rest in ("{ap}/", "{apps}/", "app/", "{app}registry"):
            self.assertIn("matches no keyspace", warning("__keyspace__/" + rest))

    def test_list(self):
        self.node.document(PATH, QUOTAS)
        self.assertEqual(self.run_ok("quota", "list").decode().splitlines(), [
            "PREFIX      LIMIT       USED     USE%  STATE",
            "(all keys)  1.0 TiB     -        -     unknown",
            "app/        10.0 GiB    1.0 GiB  10%   ok",
            "none/       0 bytes     0 bytes  -     exceeded",
            r"\xFF\x1B    1000 bytes  1.5 KiB  150%  exceeded"])
        self.assertEqual(json.loads(self.run_ok("quota", "list", "-o", "json")), QUOTAS)

    def test_a_missing_quota_and_an_older_release(self):
        self.node.answers.clear()
        self.run_failing(4, "quota", "delete", "app/")
        for words in (["list"], ["set", "app/", "--bytes", "1"]):
            self.assertIn("release without quotas", self.run_failing(1, "quota", *words))


class ExceededQuotaTest(NodeTest):
    REFUSAL = error(507, "quota_exceeded", "the quota of app/ is exceeded")
    RECORDS = b'{"key":"app/a","value":"1"}\n{"key":"app/b","value":"2"}\n'

    def expect_one_attempt(self, route, response, *words, stdin=b""):
        other = FakeNode()
        self.addCleanup(other.stop)
        self.node.requests.clear()
        self.node.answers[route] = response
        result = run(*words, stdin=stdin, env={"GREY_ENDPOINTS": f"{self.node.url},{other.url}"})
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn(b"the quota of app/ is exceeded", result.stderr)
        self.assertNotIn(b"try again", result.stderr)
        self.assertEqual((len(self.node.requests), other.requests), (1, []))

    def test_writes_are_not_retried(self):
        self.expect_one_attempt(("PUT", "/v1/kv/k"), self.REFUSAL, "kv", "put", "k", "v")
        self.expect_one_attempt(("POST", "/v1/txn"), self.REFUSAL, "kv", "incr", "k")

    def test_an_import_stops(self):
        results = json.dumps({"results": [json.loads(self.REFUSAL[2])] * 2}).encode()
        for response in (self.REFUSAL, (200, {}, results)):
            self.expect_one_attempt(("POST", "/v1/batch"), response, "kv", "import", "-", stdin=self.RECORDS)


if __name__ == "__main__":
    unittest.main()
