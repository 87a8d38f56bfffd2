#!/usr/bin/env python3
"""A rate limit counts each command once, never costs a lease, and is not a failure of the cluster."""
import re
import time

from access_fixture import PATIENCE_S, AccessTest, error_code
from harness import main, wait_until
from resp_client import RespClient, wait_until_finalized


class RateLimitTest(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(1).nodes[0]
        wait_until_finalized(cls.cluster)
        cls.cluster.enable()

    def identity(self, name):
        return self.cluster.create_identity(name, read=["shop/"], write=["shop/"], rate=1)

    def connect(self, name):
        client = RespClient(self.node.redis_port)
        self.addCleanup(client.close)
        self.assertEqual(client("AUTH", self.identity(name)), "OK")
        return client

    def test_a_command_that_reads_and_then_writes_counts_once(self):
        commands = [("INCRBYFLOAT", "shop/n", 1), ("GETSET", "shop/n", 1), ("SETBIT", "shop/bits", 1, 1),
                    ("EVAL", "return redis.call('INCR', KEYS[1])", 1, "shop/n"),
                    ("EVAL", "return redis.call('INCR', 'shop/undeclared')", 0)]
        for number, command in enumerate(commands):
            self.assertIsNone(error_code(self.connect(f"once-{number}")(*command)), command)

    def test_commands_do_not_escape_the_limit(self):
        for number, command in enumerate([("EVAL", "return 1", 0), ("INCRBYFLOAT", "shop/n", 1),
                                          ("GETSET", "shop/n", 1),
                                          ("EVAL", "return redis.call('GET', 'shop/n') or redis.call('GET', 'x')", 0)]):
            client = self.connect(f"repeater-{number}")
            began = time.monotonic()
            served = sum(error_code(client(*command)) != "TRYAGAIN" for _ in range(50))
            self.assertLessEqual(served, 2 + time.monotonic() - began, command)

    def test_a_throttled_client_keeps_and_revokes_its_lease(self):
        secret = self.identity("holder")
        target = "/v1/leases/" + self.node.call(secret, "POST", "/v1/leases?ttl=10m").json()["lease"]
        for method, status in (("POST", 200), ("POST", 200), ("DELETE", 204)):
            wait_until(lambda: self.node.call(secret, "GET", "/v1/kv/shop/a").status == 429, PATIENCE_S, "the limit")
            self.assertEqual(self.node.call(secret, method, target).status, status)

    def test_throttled_requests_have_their_own_code_in_the_metrics(self):
        secret = self.identity("reader")
        wait_until(lambda: self.node.call(secret, "GET", "/v1/kv/shop/a").status == 429, PATIENCE_S, "the limit")
        codes = re.findall(r'^grey_kv_requests_total{.*code="(\w+)"', self.node.metrics(), re.M)
        self.assertIn("rate_limited", codes)
        self.assertNotIn("busy", codes)


if __name__ == "__main__":
    main()
