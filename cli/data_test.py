"""Checks how greyctl's data commands handle failures, which a fake node can place exactly.

The program is named by the environment variable GREYCTL. tests/cluster/data_commands_test.py uses a real cluster.
"""

import base64
import json
import os
import pathlib
import tempfile
import unittest

from greyctl_test import FakeNode, NodeTest, closed_url, error, query_of, run

LOST = None  # the node takes the request and closes the connection


def ok(**document):
    return 200, {}, json.dumps(document).encode()


def failed(code, retryable):
    return {"error": {"code": code, "message": code, "retryable": retryable}}


def failed_step(status, code, deleted):
    return status, {}, json.dumps(failed(code, False) | {"deleted": deleted, "more": True}).encode()


def lines(*pairs):
    return "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in pairs).encode()


def puts_of(request):
    puts = [operation["put"] for operation in json.loads(request[3])["ops"]]
    return [tuple(base64.b64decode(put[name]).decode() for name in ("key_base64", "value_base64")) for put in puts]


class ScriptedTest(NodeTest):
    def script(self, method, path, *responses):
        """Gives the responses in turn, and then repeats the last one."""
        left = list(responses)
        self.node.answers[method, path] = lambda _: left.pop(0) if len(left) > 1 else left[0]


class TransactionTest(ScriptedTest):
    def test_retries_on_the_next_endpoint_in_the_same_session(self):
        other = FakeNode()
        self.addCleanup(other.stop)
        self.script("POST", "/v1/txn", LOST)
        other.answers["POST", "/v1/txn"] = ok(succeeded=True, repeated=True)
        result = run("kv", "incr", "n", "--endpoints", f"{self.node.url},{other.url}")
        self.assertEqual((result.returncode, result.stdout), (0, b""))
        self.assertIn(b"incremented once", result.stderr)
        (first,), (second,) = self.node.requests, other.requests
        self.assertRegex(first[2]["Grey-Client-Id"], "^[0-9a-f]{32}$")
        for header in ("Grey-Client-Id", "Grey-Serial"):
            self.assertEqual(first[2][header], second[2][header])
        self.assertEqual(first[3], second[3])

    def test_each_run_has_a_new_session(self):
        self.script("POST", "/v1/txn", ok(succeeded=True, results=[{"value": "1"}]))
        for _ in range(2):
            self.assertEqual(self.run_ok("kv", "incr", "n"), b"1\n")
        self.assertEqual(len({request[2]["Grey-Client-Id"] for request in self.node.requests}), 2)

    def test_a_later_refusal_does_not_hide_an_unknown_outcome(self):
        self.script("POST", "/v1/txn", LOST, error(401, "unauthenticated", "revoked"))
        self.assertIn("unknown whether", self.run_failing(1, "kv", "txn", "--then", "add n 1"))

    def test_only_an_abort_settles_an_unknown_outcome(self):
        self.script("POST", "/v1/txn", LOST, error(501, "not_implemented", "too old; nothing was written"))
        message = self.run_failing(1, "kv", "txn", "--then", "add n 1")
        self.assertRegex(message, "unknown whether.*too old")
        self.assertNotIn("nothing was", message)
        self.script("POST", "/v1/txn", LOST, error(409, "txn_aborted", "aborted; nothing was written"))
        self.assertEqual(self.run_failing(1, "kv", "txn", "--then", "add n 1"),
                         "greyctl: aborted; nothing was written (409 txn_aborted)\n")

    def test_a_repeated_response_may_hide_failed_operations(self):
        self.script("POST", "/v1/txn", ok(succeeded=True, repeated=True))
        for on_error, warns in (("continue", True), ("abort", False)):
            txn = json.dumps({"on_error": on_error, "then": [{"add": {"key": "a", "by": 1}}]}).encode()
            result = run("kv", "txn", "--endpoint", self.node.url, stdin=txn)
            self.assertEqual((result.returncode, b"some operations may have failed" in result.stderr), (0, warns))

    def test_a_repeated_failed_condition_is_4(self):
        self.script("POST", "/v1/txn", error(504, "unknown_outcome", "x"), ok(succeeded=False, repeated=True))
        result = run("kv", "txn", "--if", "a exists", "--else", "get a", "--endpoint", self.node.url)
        self.assertEqual((result.returncode, result.stdout), (4, b"Condition failed\n"))

    def test_a_lost_value_is_a_warning_and_a_skipped_write_an_error(self):
        self.script("POST", "/v1/txn", ok(succeeded=True, results=[failed("busy", False)], failed_operations=1))
        result = run("kv", "txn", "--then", "get a", "--endpoint", self.node.url)
        self.assertEqual(result.returncode, 0)
        self.assertIn(b"could not be returned", result.stderr)
        txn = b'{"on_error":"continue","then":[{"add":{"key":"a","by":1}}]}'
        self.assertIn("the others were applied", self.run_failing(1, "kv", "txn", stdin=txn))

    def test_no_endpoint_is_3(self):
        self.assertEqual(run("kv", "incr", "n", "--endpoint", closed_url()).returncode, 3)

    def test_bad_usage_sends_nothing(self):
        for words in (("txn", "--if", "a > 1"), ("txn", "--if", "a >= 1.5"), ("txn", "--then", "put a"),
                      ("txn", "--then", "del a b"), ("txn", "--then", "get"), ("txn", "--then", "get", "a"),
                      ("incr", "a", "1", "--by", "2"), ("incr", "a", str(2**63)), ("ttl", "a", "0s"),
                      ("ttl", "a", "1s", "--remove"), ("del",), ("del", "a", "--dry-run"), ("del", "--prefix", "a"),
                      ("del", "--prefix", "", "--yes"), ("del", "--prefix", "--yes"), ("del", "a", "--all", "--yes"),
                      ("del", "--prefix", "a", "--yes", "--if-match", "1"), ("count", "a", "--prefix", "b"),
                      ("import", "--format", "csv")):
            with self.subTest(words):
                self.run_failing(2, "kv", *words)
        self.assertEqual(self.node.requests, [])


class BulkTest(ScriptedTest):
    def test_count_and_delete_add_up_their_steps(self):
        self.script("GET", "/v1/kv", ok(count=2, next="c"), error(429, "busy", "x", True), ok(count=3))
        self.assertEqual(self.run_ok("kv", "count", "a"), b"5\n")
        self.assertEqual(query_of(self.node.requests[-1])["cursor"], ["c"])
        self.script("DELETE", "/v1/kv", ok(deleted=2, more=True), ok(deleted=1, more=False))
        self.assertEqual(self.run_ok("kv", "del", "--prefix", "a", "--yes"), b"Deleted 3 keys\n")
        self.script("DELETE", "/v1/kv", ok(deleted=2, more=True), error(500, "internal", "x"))
        self.assertIn("at least 2 keys", self.run_failing(1, "kv", "del", "--prefix", "a", "--yes"))

    def test_delete_reports_a_lower_bound_after_an_unknown_outcome(self):
        words = ("kv", "del", "--prefix", "a", "--yes")
        self.script("DELETE", "/v1/kv", failed_step(504, "unknown_outcome", 5), ok(deleted=2, more=False))
        self.assertEqual(self.run_ok(*words), b"Deleted at least 7 keys\n")
        self.script("DELETE", "/v1/kv", LOST, ok(deleted=2, more=False))
        self.assertEqual(json.loads(self.run_ok(*words, "-o", "json")), {"deleted": 2, "lower_bound": True})

    def test_a_failed_delete_reports_what_it_deleted(self):
        words = ("kv", "del", "--prefix", "a", "--yes", "--timeout", "300ms")
        self.script("DELETE", "/v1/kv", failed_step(403, "forbidden", 5))
        self.assertIn("at least 5 keys", self.run_failing(1, *words))
        for refusal in ("slow down", "slow down; nothing was written"):
            self.script("DELETE", "/v1/kv", ok(deleted=2, more=True), error(429, "busy", refusal, True))
            self.assertRegex(self.run_failing(1, *words), r"at least 2 keys.*: slow down \(429 busy\), try again")

    def test_delete_continues_while_failing_steps_make_progress(self):
        self.script("DELETE", "/v1/kv", *[failed_step(504, "unknown_outcome", 1)] * 20, ok(deleted=0, more=False))
        self.assertEqual(self.run_ok("kv", "del", "--prefix", "a", "--yes", "--timeout", "300ms"),
                         b"Deleted at least 20 keys\n")

    def test_an_import_that_may_have_written_says_so(self):
        busy, unknown = failed("busy", True), failed("unknown_outcome", False)
        self.script("PUT", "/v1/kv/b", error(503, "no_quorum", "x", True))
        for results, is_uncertain in (([unknown, unknown], True), ([busy, unknown], True), ([{}, unknown], True),
                                      ([{}, busy], False)):
            with self.subTest(results):
                self.script("POST", "/v1/batch", ok(results=results), error(503, "no_quorum", "x", True))
                message = self.run_failing(1, "kv", "import", "--timeout", "300ms", stdin=lines(("a", "1"), ("b", "1")))
                self.assertNotIn("nothing was", message)
                self.assertEqual("may also have been written" in message, is_uncertain, message)

    def test_import_warns_about_the_groups_of_a_listing(self):
        for groups, warnings in (({"prefixes": ["a/"]}, 1), ({"prefixes": [], "prefixes_base64": ["/y8="]}, 1),
                                 ({"prefixes": []}, 0)):
            listing = json.dumps({"items": [{"key": "b", "value": "1"}]} | groups).encode()
            result = run("kv", "import", "--dry-run", stdin=listing)
            self.assertEqual((result.returncode, result.stderr.count(b"--separator")), (0, warnings))

    def test_import_refuses_etcd_keys_without_values(self):
        def etcd(*records):
            return json.dumps({"header": {}, "kvs": records}).encode()

        bare, valued = {"key": "YQ=="}, {"key": "Yg==", "value": "MQ=="}
        self.script("POST", "/v1/batch", ok(results=[{}, {}]))
        for records in ([bare, bare], [bare] * 10_001 + [valued], [{"key": "YWFh" * 1000}] * 1500 + [valued]):
            self.assertRegex(self.run_failing(1, "kv", "import", stdin=etcd(*records)),
                             "--keys-only.*--format etcd.*Nothing was imported")
        self.assertEqual(self.node.requests, [])
        self.run_ok("kv", "import", stdin=etcd(bare, valued))
        self.assertEqual(puts_of(self.node.requests[0]), [("a", ""), ("b", "1")])
        result = run("kv", "import", "--format", "etcd", "--endpoint", self.node.url, stdin=etcd(bare, bare))
        self.assertEqual((result.returncode, result.stdout), (0, b"Imported 2 keys\n"))

    def test_scan_merges_the_groups_of_all_pages(self):
        pages = (ok(items=[{"key": "b"}], prefixes=["a/"], next="c"),
                 ok(items=[{"key": "d"}], prefixes=["c/"], prefixes_base64=["/y8="]))
        self.script("GET", "/v1/kv", *pages)
        self.assertEqual(self.run_ok("kv", "scan", "--separator", "/", "--keys-only"), b"a/\nb\nc/\nd\n\\xFF/\n")
        self.script("GET", "/v1/kv", *pages)
        self.assertEqual(json.loads(self.run_ok("kv", "scan", "--separator", "/", "--limit", "3", "-o", "json")),
                         {"items": [{"key": "b"}], "prefixes": ["a/", "c/"]})

    def test_a_failed_export_keeps_the_old_file(self):
        self.script("GET", "/v1/kv", ok(items=[{"key": "a", "value": "1"}], next="c"), error(500, "internal", "x"))
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "keys.jsonl")
            path.write_text("old")
            self.run_failing(1, "kv", "export", "--output", path)
            self.assertEqual((os.listdir(directory), path.read_text()), (["keys.jsonl"], "old"))
        self.assertIn("the export is incomplete", self.run_failing(1, "kv", "export"))

    def test_import_resends_failed_records_in_order(self):
        self.script("POST", "/v1/batch", ok(results=[failed("busy", True), {}, {}]), ok(results=[{}, {}]))
        out = self.run_ok("kv", "import", stdin=lines(("a", "old"), ("b", "1"), ("a", "new")))
        self.assertEqual(out, b"Imported 3 keys\n")
        self.assertEqual(puts_of(self.node.requests[1]), [("a", "old"), ("a", "new")])

    def test_import_reads_ttls_again_until_it_knows_the_leased_keys(self):
        records = "".join(json.dumps({"key": key, "value": "1", "ttl": "5s"}) + "\n" for key in "abc").encode()
        self.script("POST", "/v1/batch", ok(results=[failed("busy", True), {}, {}]),
                    ok(results=[failed("forbidden", False), {"ttl": "4999ms"}, failed("too_large", False)]),
                    ok(results=[{"ttl": "5000ms"}]), ok(results=[{}, {}]))
        self.script("POST", "/v1/txn", ok(succeeded=True, results=[{}]))
        self.assertEqual(self.run_ok("kv", "import", stdin=records), b"Imported 3 keys\n")
        self.assertEqual(puts_of(self.node.requests[-2]), [("a", "1"), ("b", "1")])
        self.assertEqual(json.loads(self.node.requests[-1][3])["then"],
                         [{"put": {"keep_ttl": True, "key_base64": "Yw==", "value_base64": "MQ==", "ttl": "5000ms"}}])

    def test_import_warns_if_a_leased_value_exceeds_the_batch_limit(self):
        self.script("POST", "/v1/batch", ok(results=[failed("too_large", False)]))
        self.script("GET", "/v1/kv/a", (200, {"Grey-Ttl-Ms": "5000"}, b"old"))
        self.script("POST", "/v1/txn", error(413, "too_large", "x"))
        self.script("PUT", "/v1/kv/a", (200, {}, b""))
        done = run("kv", "import", "--endpoint", self.node.url, stdin=b'{"key":"a","value":"1","ttl":"5s"}\n')
        self.assertEqual((done.returncode, done.stdout), (0, b"Imported 1 key\n"))
        self.assertIn(b"detached the lease of 1 key", done.stderr)
        self.assertEqual(self.node.requests[-1][3], b"1")

    def test_import_reads_fewer_ttls_at_once_under_a_small_batch_limit(self):
        records = "".join(json.dumps({"key": key, "value": "1", "ttl": "5s"}) + "\n" for key in "ab").encode()
        self.script("POST", "/v1/batch", error(413, "too_large", "x"), *[ok(results=[{"ttl": "5000ms"}])] * 2)
        self.script("POST", "/v1/txn", *[ok(succeeded=True, results=[{}])] * 2)
        self.assertEqual(self.run_ok("kv", "import", stdin=records), b"Imported 2 keys\n")
        self.assertEqual([b"keep_ttl" in request[3] for request in self.node.requests[-2:]], [True, True])

    def test_import_names_the_rejected_record(self):
        self.script("POST", "/v1/batch", ok(results=[{}, failed("forbidden", False), {}]))
        message = self.run_failing(1, "kv", "import", stdin=lines(("a", "1"), ("b", "1"), ("c", "1")))
        self.assertRegex(message, "line 2, key 'b': forbidden.*Imported 2 keys")

    def test_import_halves_a_batch_that_is_too_large(self):
        accepted = []

        def batch(request):
            if len(puts_of(request)) > 2:
                return error(413, "too_large", "x")
            accepted.extend(puts_of(request))
            return ok(results=[{}, {}])

        self.node.answers["POST", "/v1/batch"] = batch
        records = [(f"k{i}", "v") for i in range(8)]
        self.run_ok("kv", "import", stdin=lines(*records))
        self.assertEqual(accepted, records)


if __name__ == "__main__":
    unittest.main()
