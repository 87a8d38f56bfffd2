#!/usr/bin/env python3
"""Requests within the limits finish, however many arrive at once and however large their values are."""
import contextlib
import socket

from access_fixture import PATIENCE_S, AccessTest
from harness import main
from resp_client import RespClient, wait_until_finalized


class LargeWorkTest(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(1, 32).nodes[0]
        wait_until_finalized(cls.cluster)

    def connect(self):
        client = RespClient(self.node.redis_port)
        self.addCleanup(client.close)
        return client

    def test_simultaneous_listings_all_succeed(self):
        self.cluster.put("service/a", "value")
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(socket.create_connection((self.node.host, self.node.api_port), PATIENCE_S))
                       for _ in range(200)]
            self.node.pause()  # so that they arrive together on a busy machine too
            try:
                for client in clients:
                    client.sendall(b"GET /v1/kv?prefix=service/&limit=10&timeout=30s HTTP/1.0\r\n\r\n")
            finally:
                self.node.resume()
            statuses = [stack.enter_context(client.makefile("rb")).readline().split()[1] for client in clients]
        self.assertEqual(statuses, [b"200"] * len(clients))

    def test_a_transaction_reads_a_large_bitmap_once(self):
        client = self.connect()
        client("SETBIT", "bloom", 24_000_000, 1)
        reads = [("GETBIT", "bloom", 24_000_000 - i) for i in range(20)] + [("STRLEN", "bloom"), ("BITCOUNT", "bloom")]
        self.assertEqual(client.pipe(("MULTI",), *reads, ("EXEC",))[-1], [1] + [0] * 19 + [3_000_001, 1])

    def test_a_long_transaction_of_bit_commands_takes_effect(self):
        client = self.connect()
        client("SETBIT", "seen", 16_000_000, 1)
        writes = [("SETBIT", "seen", i * 997, 1) for i in range(100)]
        self.assertEqual(client.pipe(("MULTI",), *writes, ("EXEC",))[-1], [0] * 100)
        self.assertEqual(client("BITCOUNT", "seen"), 101)


if __name__ == "__main__":
    main()
