#!/usr/bin/env python3
"""Storage quotas on three nodes: exact usage, every write path, sessions, restarts and leader changes."""
import re
import urllib.parse
import uuid

from access_fixture import PATIENCE_S, AccessTest, TokenClient, error_code
from harness import main, wait_until
from resp_client import RespClient, wait_until_finalized

QUOTAS = "/v1/cluster/quotas"
REFUSED = (507, "quota_exceeded")


def outcome(response):
    return response.status, response.error_code()


class QuotaCase(AccessTest):
    def set_quota(self, prefix, size):
        self.cluster.administer("POST", QUOTAS, {"prefix": prefix, "bytes": size})

    def call(self, method, target, body=None):
        return self.cluster.running()[-1].served(self.cluster.admin, method, target, body)

    def expect_usage(self, prefix, used, exceeded):
        """Waits until every running node reports it."""
        seen = []

        def agree():
            lists = [node.served(self.cluster.admin, "GET", QUOTAS).json()["quotas"] for node in self.cluster.running()]
            seen[:] = [[(quota["used_bytes"], quota["exceeded"]) for quota in quotas if quota.get("prefix") == prefix]
                       for quotas in lists]
            return all(each == [(used, exceeded)] for each in seen)

        wait_until(agree, PATIENCE_S, lambda: f"{used} bytes under {prefix}, not {seen}", 0.1)

    def fill(self, prefix):
        """Reaches a new quota with the keys a and b."""
        for key in "ab":
            self.cluster.put(prefix + key, "1")
        size = 2 * (len(prefix) + 2)
        self.set_quota(prefix, size)
        self.expect_usage(prefix, size, True)


class QuotaTest(QuotaCase):
    @classmethod
    def setUpClass(cls):
        wait_until_finalized(cls.start_shared_cluster(3, 4))
        cls.cluster.enable()

    def test_usage_follows_writes_expiry_and_leases(self):
        self.cluster.put("use/old", "x" * 93)
        self.cluster.put("used", "outside")
        self.set_quota("use/", 10**6)
        self.set_quota("use/in/", 10**6)
        self.expect_usage("use/", 100, False)
        lease = self.call("POST", "/v1/leases?ttl=10m").json()["lease"]
        self.cluster.put(f"use/in/l?lease={lease}", "12")
        self.cluster.put("use/short?ttl=1s", "expires")
        self.cluster.put("use/old", "x" * 43)
        self.cluster.administer("POST", "/v1/txn", {"then": [{"append": {"key": f"use/{n}", "value": "12345"}}
                                                             for n in range(8)]})
        self.expect_usage("use/", 10 + 50 + 80, False)
        self.expect_usage("use/in/", 10, False)
        self.assertEqual(self.call("DELETE", f"/v1/leases/{lease}").status, 204)
        self.expect_usage("use/in/", 0, False)
        self.assertEqual(self.call("DELETE", "/v1/kv?prefix=use/").status, 200)
        self.expect_usage("use/", 0, False)

    def test_http_refuses_only_what_adds_data(self):
        lease = self.call("POST", "/v1/leases?ttl=10m").json()["lease"]
        self.set_quota("http/in/", 10**6)
        self.fill("http/")
        for node in self.cluster.nodes:
            response = node.served(self.cluster.admin, "PUT", "/v1/kv/http/in/c", "1")
            self.assertEqual(outcome(response), REFUSED)
            self.assertFalse(response.json()["error"]["retryable"])
            self.assertIn('"http/"', response.json()["error"]["message"])
        for query in ("ttl=1m", f"lease={lease}"):
            self.assertEqual(outcome(self.call("PUT", f"/v1/kv/http/c?{query}", "1")), REFUSED)
        outside = {"put": {"key": "outside", "value": "1"}}
        put = {"put": {"key": "http/c", "value": "1"}}
        for write in (put, {"add": {"key": "http/a", "by": 1}}, {"append": {"key": "http/a", "value": "1"}}):
            self.assertEqual(outcome(self.call("POST", "/v1/txn", {"then": [outside, write]})), REFUSED)
        self.assertEqual(self.call("GET", "/v1/kv/outside").status, 404)
        results = self.call("POST", "/v1/batch", {"ops": [put, outside, {"get": {"key": "http/a"}}]}).json()["results"]
        self.assertEqual([each.get("error", {}).get("code") for each in results], ["quota_exceeded", None, None])
        self.assertEqual(self.call("POST", f"/v1/leases/{lease}").status, 200)
        self.cluster.administer("POST", "/v1/txn", {"then": [{"touch": {"key": "http/a", "ttl": "1h"}}]})
        self.assertEqual(self.call("DELETE", "/v1/kv/http/b").status, 204)
        self.expect_usage("http/", 7, False)
        self.cluster.put("http/c", "1")

    def test_redis_refuses_only_what_adds_data(self):
        self.fill("redis/")
        with RespClient(self.cluster.nodes[1].redis_port) as redis:
            self.assertEqual(redis("AUTH", self.cluster.admin), "OK")
            for command in (("SET", "redis/c", 1), ("INCR", "redis/a"), ("APPEND", "redis/a", 1),
                            ("MSET", "free", 1, "redis/c", 1), ("SETBIT", "redis/a", 99, 1), ("GETSET", "redis/a", 2),
                            ("INCRBYFLOAT", "redis/a", 1), ("COPY", "redis/a", "redis/c"),
                            ("EVAL", "return redis.call('SET', KEYS[1], 2)", 1, "redis/a")):
                self.assertEqual(error_code(redis(*command)), "OOM", command)
            self.assertEqual(error_code(redis.pipe(("MULTI",), ("SET", "redis/c", 1), ("EXEC",))[-1]), "OOM")
            renew = ("EVAL", "return redis.call('PEXPIRE', KEYS[1], 600000)", 1, "redis/a")
            replies = redis.pipe(("SET", "{t}free", 1), ("SET", "redis/{t}", 1), renew, ("EXPIRE", "redis/a", 600),
                                 ("STRLEN", "redis/a"), ("EVAL", "return redis.call('DEL', KEYS[1])", 1, "redis/b"),
                                 ("DEL", "redis/a"))
            self.assertEqual([error_code(reply) or reply for reply in replies], ["OK", "OOM", 1, 1, 1, 1, 1])
        self.expect_usage("redis/", 0, False)

    def test_a_retry_with_a_session_returns_the_original_result(self):
        session = uuid.uuid4().hex

        def put(node, serial):
            with TokenClient(node, self.cluster.admin, 60) as client:
                return client.put("once/a", "1", "?timeout=30s",
                                  {"Grey-Client-Id": session, "Grey-Serial": str(serial)})

        self.set_quota("once/", 7)
        first = put(self.cluster.nodes[0], 1)
        self.assertEqual(first.status, 200, first)
        self.expect_usage("once/", 7, True)
        for node in self.cluster.nodes:
            self.assertEqual(put(node, 1).etag, first.etag)
            self.assertEqual(outcome(put(node, 2)), REFUSED)
        self.expect_usage("once/", 7, True)
        self.set_quota("once/", 100)
        self.assertEqual(put(self.cluster.nodes[0], 2).status, 200)

    def test_refusals_and_usage_are_in_the_metrics(self):
        self.fill("met/")
        self.assertEqual(outcome(self.call("PUT", "/v1/kv/met/c", "1")), REFUSED)
        metrics = self.cluster.nodes[-1].metrics()
        for name in ("used", "limit"):
            self.assertIn(f'grey_kv_quota_{name}_bytes{{prefix="met/"}} 12\n', metrics)
        self.assertRegex(metrics, r"(?m)^grey_kv_quotas_exceeded [1-9]")
        codes = set(re.findall(r'(?m)^grey_kv_requests_total{.*code="(\w+)"', metrics))
        self.assertEqual(codes & {"quota_exceeded", "no_space", "internal"}, {"quota_exceeded"})

    def test_a_binary_prefix_is_set_deleted_and_audited(self):
        self.cluster.administer("POST", QUOTAS, {"prefix_base64": "/wAi", "bytes": 5})
        listed = self.cluster.administer("GET", QUOTAS)["quotas"]
        self.assertIn("/wAi", [quota.get("prefix_base64") for quota in listed])
        target = QUOTAS + "?prefix=" + urllib.parse.quote(b'\xff\x00"')
        self.assertEqual([self.call("DELETE", each).status for each in (target, target, QUOTAS)], [200, 404, 400])
        self.assertLessEqual({"quotas/set", "quotas/delete"},
                             {event["operation"] for event in self.cluster.audit("action")})


class QuotaFailureTest(QuotaCase):
    def test_a_quota_outlasts_leader_changes_and_restarts(self):
        self.cluster = self.start_cluster(3, 4)
        wait_until_finalized(self.cluster)
        self.set_quota("app/", 200)
        for number in range(10):
            self.cluster.put(f"app/{number}", "12345")
        self.expect_usage("app/", 100, False)

        first = self.cluster.nodes[0]
        self.cluster.administer("POST", "/v1/cluster/transfer?timeout=30s", {"to": first.id})
        first.kill()
        self.cluster.put("app/x", "v" * 95)
        self.expect_usage("app/", 200, True)
        first.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.expect_usage("app/", 200, True)

        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.expect_usage("app/", 200, True)
        self.assertEqual(outcome(self.call("PUT", "/v1/kv/app/y", "1")), REFUSED)
        self.assertEqual(self.call("DELETE", QUOTAS + "?prefix=app/").status, 200)
        self.assertEqual(self.call("PUT", "/v1/kv/app/y", "1").status, 200)


if __name__ == "__main__":
    main()
