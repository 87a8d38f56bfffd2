"""Checks how greyctl's data commands handle failures, which a fake node can place exactly.

The program is named by the environment variable GREYCTL. tests/cluster/data_commands_test.py uses a real cluster.
"""

import base64
import bz2
import gzip
import json
import lzma
import os
import pathlib
import re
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

    def test_a_repeated_response_prints_its_results(self):
        repeated = ok(succeeded=True, repeated=True, results=[{"value": "7", "revision": "3"}])
        self.script("POST", "/v1/txn", LOST, repeated)
        self.assertRegex(self.run_ok("kv", "txn", "--then", "add n 1"), rb"\nadd +n +3 +7\n$")

    def test_a_file_may_be_utf16(self):
        self.script("POST", "/v1/txn", ok(succeeded=True, results=[{}]))
        self.run_ok("kv", "txn", stdin='{"then":[{"delete":{"key":"é"}}]}'.encode("utf-16"))
        self.assertEqual(json.loads(self.node.requests[0][3])["then"], [{"delete": {"key": "é"}}])

    def test_a_huge_input_is_refused(self):
        with tempfile.NamedTemporaryFile() as file:
            file.truncate(1 << 40)
            self.assertIn("too large: limits.batch", self.run_failing(1, "kv", "txn", file.name))
            self.assertIn("too large: limits.value", self.run_failing(1, "kv", "put", "k", "--file", file.name))
        self.assertIn("too large", self.run_failing(1, "kv", "put", "k", "-", stdin=bytes((32 << 20) + 1)))
        self.assertEqual(self.node.requests, [])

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
                      ("ttl", "a", "1s", "--remove"), ("del",), ("del", "--prefix", "a"),
                      ("del", "--prefix", "", "--yes"), ("del", "--prefix", "--yes"), ("del", "a", "--all", "--yes"),
                      ("del", "--prefix", "a", "--yes", "--if-match", "1"), ("count", "a", "--prefix", "b"),
                      ("import", "--format", "csv"), ("import", "--replace"), ("import", "--replace", "--prefix", ""),
                      *(("import", "--replace", "--prefix", "a/b", *more)
                        for more in (["--if-absent"], ["--skip-invalid"], ["--into", "a/"], ["--into", ""]))):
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
        self.assertEqual(json.loads(self.run_ok(*words, "-o", "json")),
                         {"deleted": 2, "lower_bound": True, "changed": True})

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


class ImportFileTest(ScriptedTest):
    def setUp(self):
        super().setUp()
        self.node.answers["POST", "/v1/batch"] = lambda request: ok(results=[{}] * len(puts_of(request)))

    def imported(self, data, *words):
        """The keys and values that the node receives, and the warnings."""
        self.node.requests.clear()
        result = run("kv", "import", *words, "--endpoint", self.node.url, stdin=data)
        self.assertEqual(result.returncode, 0, result.stderr)
        return [put for request in self.node.requests for put in puts_of(request)], result.stderr.decode()

    def test_utf16(self):
        pairs = [("é€", "😀"), ("b", "x" * 40_000)]
        text = "".join(json.dumps({"key": key, "value": value}, ensure_ascii=False) + "\r\n" for key, value in pairs)
        for encoding in ("utf-16-le", "utf-16-be"):
            for mark in ("", "\ufeff"):
                self.assertEqual(self.imported((mark + text).encode(encoding)), (pairs, ""))
        for broken in ("\ud83d", "\ude00"):
            data = text.replace("€", broken).encode("utf-16", "surrogatepass")
            self.assertIn("line 1: invalid JSON", self.run_failing(1, "kv", "import", stdin=data))

    def test_lists_are_identified_by_their_fields(self):
        def listing(key, value="value", **more):
            return json.dumps([{key: name, value: "b24=", **more} for name in ("YWJj", "ZGVm")]).encode()

        etcd, consul, unknown = listing("key", mod_revision=2), listing("Key", "Value", Flags=0), listing("key")
        self.assertEqual(self.imported(etcd)[0], [("abc", "on"), ("def", "on")])
        self.assertEqual(self.imported(consul)[0], [("YWJj", "on"), ("ZGVm", "on")])
        self.assertEqual(self.imported(unknown, "--format", "jsonl")[0], [("YWJj", "b24="), ("ZGVm", "b24=")])
        self.node.requests.clear()
        self.assertRegex(self.run_failing(1, "kv", "import", stdin=unknown), "jsonl.*consul.*etcd")
        for data, name in ((etcd, "consul"), (consul, "etcd"), (listing("key", "value_base64"), "consul")):
            self.assertIn("omit --format", self.run_failing(1, "kv", "import", "--format", name, stdin=data))
        self.assertEqual(self.node.requests, [])

    def test_other_file_types_are_named(self):
        text = lines(("a", "1"))
        for data, name in ((gzip.compress(text), "gunzip"), (bz2.compress(text), "bunzip2"),
                           (lzma.compress(text), "unxz"),
                           (b"PK\3\4" + text, "zip archive"), (b"a".ljust(257, b"\0") + b"ustar\0", "tar archive"),
                           (b"REDIS0010\xfa", "RDB.*redis://"), (bytes(16) + b"\xed\xda\x0c\xed", "etcd snapshot"),
                           (text.decode().encode("utf-32"), "UTF-32"), (b"\1\0\2\3", "binary file"),
                           (b"key,value\na,1\n", "CSV"), ("key\tvalue\n".encode("utf-16"), "TSV"),
                           (b"# a, b\nname: a,b\n", "YAML"), (b"A=1,2\n", r"\.env"), (b"<html>", "HTML"),
                           (b"a\n1\n", "-w json"), (b"```json\n[]", "Markdown"), (b"GREYS", "backup")):
            with self.subTest(name):
                self.assertRegex(self.run_failing(1, "kv", "import", "--skip-invalid", stdin=data),
                                 f"^greyctl: standard input .*{name}.*Nothing was imported")

    def test_skipping_reports_each_bad_line_and_loses_no_other(self):
        bad = [b"title", b'{"key":"x","value":', b'{"key":"x"}', b'{"key":"x","value":"\xff"}',
               b'{"key":"x","value":"1"']
        data = b"".join(line + b"\n" + lines((f"k{i}", "v")) for i, line in enumerate(bad))
        puts, warnings = self.imported(data + b'{\n  "key": "k5",\n  "value": "v"\n}\n', "--skip-invalid")
        self.assertEqual(puts, [(f"k{i}", "v") for i in range(6)])
        self.assertEqual(re.findall(r"line (\d+): .*\(skipped\)", warnings), ["1", "3", "5", "7", "9"])
        result = run("kv", "import", "--skip-invalid", "--dry-run", stdin=b'{"name":"a"}\n')
        self.assertEqual((result.returncode, b"has no valid record" in result.stderr), (1, True))

    def test_a_dry_run_checks_the_default_limits_offline(self):
        data = lines(("k" * (32 << 10), "v" * (8 << 20)), ("k" * ((32 << 10) + 1), ""), ("a", "v" * ((8 << 20) + 1)))
        result = run("kv", "import", "--dry-run", "--endpoint", self.node.url, stdin=data)
        self.assertEqual((result.returncode, self.node.requests), (1, []))
        self.assertRegex(result.stderr.decode(), r"^.*line 2.*limits.key.*\n.*line 3.*limits.value.*\n.*reject 2 keys")

    def test_a_failed_export_fails_the_import(self):
        self.script("GET", "/v1/kv", ok(items=[{"key": "a", "value": "1"}], next="c"), error(500, "internal", "x"))
        exported = run("kv", "export", "--endpoint", self.node.url).stdout
        for words in ([], ["--skip-invalid"], ["--replace", "--prefix", "a"]):
            self.assertIn("line 2: the command that wrote this input failed",
                          self.run_failing(1, "kv", "import", "--dry-run", *words, stdin=exported))


class ConditionalImportTest(ScriptedTest):
    def setUp(self):
        super().setUp()
        self.script("GET", "/v1/restores/capacity", ok(max_value_bytes=100, disks=[], quotas=[]))
        self.script("POST", "/v1/restores", ok())

    def test_an_older_node_causes_warnings(self):
        self.node.answers.clear()
        self.script("POST", "/v1/batch", ok(results=[failed("not_found", False)]))
        self.script("PUT", "/v1/kv/a", ok())
        result = run("kv", "import", "--prefix", "a", "--endpoint", self.node.url, stdin=lines(("a", "1")))
        self.assertRegex(result.stderr + result.stdout, b"(?s)cannot check disk space.*not audited.*Added 1 key")

    def test_an_unknown_outcome_is_counted_once(self):
        missing, written = failed("not_found", False), {"value": "1", "revision": "5"}
        self.script("POST", "/v1/batch", ok(results=[missing]), *[ok(results=[missing] * 2)] * 2,
                    ok(results=[written]))
        self.script("POST", "/v1/txn", LOST, ok(succeeded=False))
        self.assertEqual(self.run_ok("kv", "import", "--if-absent", stdin=lines(("a", "1"), ("b", "1"))),
                         b"Added 2 keys, changed 0, deleted 0, left 0 unchanged\n")

    def test_a_cluster_without_cross_shard_transactions_gets_single_writes(self):
        self.script("POST", "/v1/batch", ok(results=[failed("not_found", False), {"value": "0", "revision": "5"}]))
        self.script("POST", "/v1/txn", error(501, "not_implemented", "x"))
        self.node.answers["PUT", "/v1/kv/a"] = self.node.answers["PUT", "/v1/kv/b"] = ok()
        self.run_ok("kv", "import", "--prefix", "", stdin=lines(("a", "1"), ("b", "1")))
        a, b = (request[2] for request in self.node.requests[-2:])
        self.assertEqual((a["If-None-Match"], b["If-Match"]), ("*", '"5"'))

    def test_a_key_that_keeps_changing_is_skipped(self):
        self.script("POST", "/v1/batch", ok(results=[{"value": "0", "revision": "5"}]))
        self.script("PUT", "/v1/kv/a", error(412, "condition_failed", "x"))
        result = run("kv", "import", "--prefix", "a", "--endpoint", self.node.url, stdin=lines(("a", "1")))
        self.assertRegex(result.stdout + result.stderr, b"skipped 1\n.*other clients kept writing")
        self.assertEqual(result.returncode, 1)


if __name__ == "__main__":
    unittest.main()
