#!/usr/bin/env python3
"""Requests that span shards, through both client APIs: counts, prefix deletes, listings by separator, transactions."""
import json
import subprocess
import uuid

from access_fixture import AccessTest, Redis, TokenClient
from harness import Settings, main, shard_of

SHARDS = 8


class SharedCluster(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.start_shared_cluster(3, SHARDS).enable()

    def setUp(self):
        self.clients = [node.client(60) for node in self.cluster.nodes]
        self.client = self.clients[0]
        for client in self.clients:
            self.addCleanup(client.close)

    def ok(self, response):
        self.assertEqual(response.status, 200, response)
        return response.json()

    def fill(self, keys):
        self.assertGreater(len({shard_of(key, SHARDS) for key in keys}), 1)
        for first in range(0, len(keys), 5000):
            batch = {"ops": [{"put": {"key": key, "value": "v"}} for key in keys[first:first + 5000]]}
            results = self.ok(self.client.request("POST", "/v1/batch?timeout=30s", batch))["results"]
            self.assertEqual([result for result in results if "error" in result], [])


class Bulk(SharedCluster):
    def pages(self, **parameters):
        """Each page comes from the next node."""
        pages = [self.ok(self.client.scan(**parameters))]
        while "next" in pages[-1]:
            pages.append(self.ok(self.clients[len(pages) % 3].scan(**parameters, cursor=pages[-1]["next"])))
        return pages

    def count(self, prefix, **parameters):
        return sum(page["count"] for page in self.pages(prefix=prefix, count_only="true", **parameters))

    def test_count_and_delete_make_progress_with_any_timeout(self):
        self.fill([f"many/{number}" for number in range(12000)] + ["many", "many0"])
        self.assertEqual(self.count("many/"), 12000)
        self.assertEqual(self.count("many/", timeout="1ms"), 12000)
        first = self.ok(self.client.request("DELETE", "/v1/kv?prefix=many/&timeout=1ms"))
        self.assertTrue(first["more"])
        self.assertGreater(first["deleted"], 0)
        self.assertEqual(self.count("many/"), 12000 - first["deleted"])
        steps = [first]
        while steps[-1]["more"]:
            steps.append(self.ok(self.clients[1].request("DELETE", "/v1/kv?prefix=many/&timeout=30s")))
        self.assertEqual(sum(step["deleted"] for step in steps), 12000)
        self.assertEqual([item["key"] for item in self.client.scan_all(prefix="many")[0]], ["many", "many0"])

    def log_entries(self):
        shards = self.cluster.administer("GET", "/v1/cluster/replication")["shards"]
        return sum(shard["commit_index"] for shard in shards)

    def test_a_delete_takes_one_log_entry_per_page_and_has_a_cursor(self):
        self.fill([f"paged/{number}" for number in range(10000)])
        before = self.log_entries()
        steps = [self.ok(self.client.request("DELETE", "/v1/kv?prefix=paged/&timeout=1ms"))]
        while steps[-1]["more"]:
            target = f"/v1/kv?prefix=paged/&timeout=1ms&cursor={steps[-1]['next']}"
            steps.append(self.ok(self.clients[len(steps) % 3].request("DELETE", target)))
        self.assertEqual((sum(step["deleted"] for step in steps), self.count("paged/")), (10000, 0))
        self.assertGreater(len(steps), 1)
        self.assertLess(self.log_entries() - before, 500)

    def test_a_bulk_batch_keeps_the_order_of_a_key_and_fails_each_put_alone(self):
        secret = self.cluster.create_identity("loader", read=["load/"], write=["load/"])
        puts = [{"put": {"key": f"load/{number % 300}", "value": str(number)}} for number in range(900)]
        puts[450]["put"]["key"] = "forbidden"
        with TokenClient(self.cluster.nodes[1], secret) as client:
            results = self.ok(client.request("POST", "/v1/batch?bulk=true&timeout=30s", {"ops": puts}))["results"]
        self.assertEqual([index for index, result in enumerate(results) if "error" in result], [450])
        self.assertLessEqual(len({result["revision"] for result in results[:300]}), SHARDS)
        stored = {item["key"]: (item["value"], item["revision"]) for item in self.client.scan_all(prefix="load/")[0]}
        self.assertEqual(stored, {f"load/{number % 300}": (str(number), results[number]["revision"])
                                  for number in range(600, 900)})

    def test_the_later_record_of_an_import_wins_across_batches(self):
        # Each batch of 4,000 records has the same first key, and its own others.
        keys = [f"twice/{number if number % 4000 else 'first'}" for number in range(28000)] + ["twice/1"]
        lines = "".join(json.dumps({"key": key, "value": f"{number:05}"}) + "\n" for number, key in enumerate(keys))
        environment = self.cluster.nodes[0].environment(self.cluster.admin)
        done = subprocess.run([Settings.greyctl(), "kv", "import"], env=environment,
                              input=lines, text=True, capture_output=True, timeout=120, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "Imported 28001 keys\n"), done.stderr)
        self.assertEqual([self.client.get(key).body for key in ("twice/first", "twice/1")], [b"24000", b"28000"])
        self.assertEqual(self.count("twice/"), 27994)

    def test_a_separator_lists_each_entry_once_and_in_order(self):
        keys = [f"tree/{group}/{number}" for group in range(30) for number in range(group * 7)]
        keys += [f"tree/{number}" for number in range(50)]
        self.fill(keys)
        level = sorted({key[:key.find("/", 5) + 1] or key for key in keys})
        for limit in (1, 7, 1000):
            for reverse in (False, True):
                with self.subTest(limit=limit, reverse=reverse):
                    pages = self.pages(prefix="tree/", separator="/", limit=limit, reverse=str(reverse).lower(),
                                       timeout="30s")
                    listed = [sorted([item["key"] for item in page["items"]] + page["prefixes"], reverse=reverse)
                              for page in pages]
                    ordered = sorted(level, reverse=reverse)
                    self.assertEqual(listed, [ordered[at:at + limit] for at in range(0, len(ordered), limit)])

    def test_folders_share_one_listing(self):
        def listings():
            return sum(float(line.split()[-1]) for line in self.cluster.nodes[0].metrics().splitlines()
                       if line.startswith("grey_kv_requests_total") and '"range"' in line)

        folders = [f"wide/{number:03}/" for number in range(100)]
        self.fill([f"{folder}{number}" for folder in folders for number in range(20)])
        before = listings()
        self.assertEqual(self.ok(self.client.scan(prefix="wide/", separator="/", timeout="30s"))["prefixes"], folders)
        self.assertIn(listings() - before, range(1, 20))

    def test_a_delete_needs_write_permission_for_the_whole_prefix(self):
        self.fill([f"team/{part}/{number}" for part in ("own", "other") for number in range(5)])
        secret = self.cluster.create_identity("part", read=["team/"], write=["team/own/"])
        with TokenClient(self.cluster.nodes[1], secret) as client:
            self.assertEqual(client.request("DELETE", "/v1/kv?prefix=team/").status, 403)
            self.assertEqual(self.count("team/"), 10)
            self.assertEqual(self.ok(client.request("DELETE", "/v1/kv?prefix=team/own/")),
                             {"deleted": 5, "more": False})

    def test_a_delete_that_hits_the_rate_limit_reports_its_progress(self):
        self.fill([f"limited/{number}" for number in range(1000)])
        secret = self.cluster.create_identity("limited", read=["limited/"], write=["limited/"], rate=20)
        with TokenClient(self.cluster.nodes[0], secret) as client:
            response = client.request("DELETE", "/v1/kv?prefix=limited/")
        self.assertEqual((response.status, response.json()["more"]), (200, True), response)
        self.assertGreater(response.json()["deleted"], 0)
        self.assertEqual(self.count("limited/"), 1000 - response.json()["deleted"])

    def test_greyctl_counts_every_key_under_a_rate_limit(self):
        self.fill([f"slow/{number}" for number in range(150)])
        secret = self.cluster.create_identity("slow", read=["slow/"], write=["slow/"], rate=50)
        done = subprocess.run([Settings.greyctl(), "kv", "del", "--prefix", "slow/", "--yes", "--endpoint",
                               f"127.0.0.1:{self.cluster.nodes[0].api_port}"],
                              env={"GREY_TOKEN": secret}, capture_output=True, timeout=120, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, b"Deleted 150 keys\n"), done.stderr)
        self.assertEqual(self.count("slow/"), 0)

    def test_a_failed_condition_reports_the_current_etag(self):
        etag = self.client.put("conditional", "v").etag
        for client in self.clients:
            for response in (client.put("conditional", "w", headers={"If-None-Match": "*"}),
                             client.put("conditional", "w", headers={"If-Match": '"foreign"'}),
                             client.delete("conditional", headers={"If-Match": '"999999999"'}),
                             client.request("GET", "/v1/kv/conditional", headers={"If-Match": '"999999999"'})):
                self.assertEqual((response.status, response.etag), (412, etag), response)
            missing = client.put("missing", "w", headers={"If-Match": "*"})
            self.assertEqual((missing.status, missing.etag), (412, None))


def add(key, by):
    return {"add": {"key": key, "by": by}}


class Transactions(SharedCluster):
    def setUp(self):
        super().setUp()
        by_shard = {shard_of(key, SHARDS): key for key in (f"{self.id()}/{number}" for number in range(99))}
        self.a, self.b, self.c = list(by_shard.values())[:3]

    def values(self):
        responses = [self.clients[2].get(key) for key in (self.a, self.b, self.c)]
        return [None if response.status == 404 else response.body.decode() for response in responses]

    def txn(self, body, headers=None, node=0):
        return self.clients[node].request("POST", "/v1/txn?timeout=30s", body, headers)

    def test_a_transfer_runs_while_the_balance_suffices(self):
        self.cluster.put(self.a, "100")
        transfer = {"if": [{"key": self.a, "at_least": 50}], "then": [add(self.a, -50), add(self.b, 50)],
                    "else": [{"get": {"key": self.b}}], "on_error": "abort"}
        responses = [self.ok(self.txn(transfer, node=node)) for node in range(3)]
        self.assertEqual([(each["succeeded"], [result["value"] for result in each["results"]]) for each in responses],
                         [(True, ["50", "50"]), (True, ["0", "100"]), (False, ["100"])])

    def test_integer_compares_reach_both_ends_of_the_range(self):
        least, most = -2**63, 2**63 - 1
        self.cluster.put(self.a, str(least))
        self.cluster.put(self.b, str(most))
        for key, kind, bound, holds in ((self.a, "at_most", least, True), (self.a, "at_least", least + 1, False),
                                        (self.b, "at_least", most, True), (self.b, "at_most", most - 1, False),
                                        (self.c, "at_least", 0, True), (self.c, "at_most", -1, False)):
            with self.subTest(kind=kind, bound=bound):
                self.assertEqual(self.ok(self.txn({"if": [{"key": key, kind: bound}]}))["succeeded"], holds)

    def test_a_failed_operation_aborts_only_on_request(self):
        self.cluster.put(self.b, "text")
        body = {"then": [add(self.a, 1), {"delete": {"key": self.c}}, add(self.b, 1)]}
        aborted = self.txn({**body, "on_error": "abort"})
        self.assertEqual((aborted.status, aborted.error_code()), (409, "txn_aborted"), aborted)
        self.assertEqual(aborted.json()["error"]["operation"], 2)
        self.assertIn(self.b, aborted.json()["error"]["message"])
        self.assertEqual(self.values(), [None, "text", None])
        self.assertEqual(self.ok(self.txn(body))["failed_operations"], 1)
        self.assertEqual(self.values(), ["1", "text", None])

    def test_a_retry_through_any_node_is_applied_once(self):
        session = {"Grey-Client-Id": uuid.uuid4().hex, "Grey-Serial": "1"}
        body = {"then": [add(self.a, 1), add(self.b, 1)], "on_error": "abort"}
        first = self.ok(self.txn(body, session))
        self.assertEqual(first["failed_operations"], 0)
        for node in range(3):
            self.assertEqual(self.ok(self.txn(body, session, node)), {**first, "repeated": True})
        self.assertEqual(self.values(), ["1", "1", None])

    def test_a_retry_of_an_aborted_transaction_stays_aborted(self):
        session = {"Grey-Client-Id": uuid.uuid4().hex, "Grey-Serial": "1"}
        body = {"then": [add(self.a, 1), add(self.b, 1)], "on_error": "abort"}
        self.cluster.put(self.b, "text")
        self.assertEqual(self.txn(body, session).status, 409)
        self.cluster.put(self.b, "5")
        retry = self.txn(body, session, node=1)
        self.assertEqual((retry.status, retry.error_code()), (409, "txn_aborted"), retry)
        self.assertEqual(self.values(), [None, "5", None])

    def test_mset_and_msetnx(self):
        with Redis(self.cluster.nodes[0], self.cluster.admin) as redis:
            self.assertEqual(redis("MSETNX", self.a, 1, self.b, 1), 1)
            self.assertEqual(redis("MSETNX", self.c, 2, self.b, 2), 0)
            self.assertEqual(self.values(), ["1", "1", None])
            self.assertEqual(redis("MSET", self.b, 3, self.c, 3), "OK")
        self.assertEqual(self.values(), ["1", "3", "3"])

    def test_exec_checks_a_watched_key_of_another_shard(self):
        with Redis(self.cluster.nodes[0], self.cluster.admin) as redis:
            for interferes, expected in ((True, None), (False, [1, "OK", ["1", "x"]])):
                self.assertEqual(redis("WATCH", self.c), "OK")
                if interferes:
                    self.cluster.put(self.c, "changed")
                for command in (["MULTI"], ["INCR", self.a], ["SET", self.b, "x"], ["MGET", self.a, self.b]):
                    redis(*command)
                self.assertEqual(redis("EXEC"), expected)
        self.assertEqual(self.values(), ["1", "x", "changed"])


if __name__ == "__main__":
    main()
