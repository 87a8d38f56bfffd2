#!/usr/bin/env python3
"""Pipelines, multi-key commands, WATCH and databases on three nodes."""
import concurrent.futures
import itertools

from access_fixture import PATIENCE_S, error_code
from harness import main, wait_until
from resp_client import RedisClusterTest, encode

ROUNDS = 200
KEYS = [f"key:{i}" for i in range(12)]


class RedisOrderTest(RedisClusterTest):
    options = {"pipeline_limit": "4MiB"}

    def read_while(self, write, read):
        """Calls `read` until `write` has returned."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writer = pool.submit(write)
            read()
            while not writer.done():
                read()
            writer.result()

    def test_a_later_write_is_never_visible_before_an_earlier_one(self):
        writer, reader = self.connect(1), self.connect(2)
        writer("MSET", *itertools.chain(*((key, 0) for key in KEYS)))

        def write():
            for number in range(1, ROUNDS):
                bulk = [["SET", f"bulk:{i}", number] for i in range(number % 2 * 16)]
                # SETBIT and GETSET cannot share a transaction with their neighbours.
                writer.pipe(*bulk, *(["SET", key, number] for key in KEYS[:6]), ["SETBIT", "bits", number, 1],
                            ["GETSET", KEYS[6], number], *(["INCR", key] for key in KEYS[7:]))

        def read():
            seen = [int(value) for value in reader.pipe(*(["GET", key] for key in reversed(KEYS)))]
            self.assertEqual(seen, sorted(seen))

        self.read_while(write, read)

    def test_multi_key_commands_are_atomic(self):
        writer, reader = self.connect(0), self.connect(1)
        writer("DEL", *KEYS)

        def write():
            for number in range(ROUNDS):
                writer("MSET", *itertools.chain(*((key, number) for key in KEYS)))
                self.assertEqual(writer("DEL", *KEYS), len(KEYS))

        def read():
            self.assertEqual(len(set(reader("MGET", *KEYS))), 1)
            self.assertIn(reader("EXISTS", *KEYS), (0, len(KEYS)))

        self.read_while(write, read)

    def test_batching_does_not_limit_the_size_of_values(self):
        client, value = self.connect(), "v" * (6 << 20)
        keys = [f"{{large}}{i}" for i in range(4)]
        for key in keys:
            client("SET", key, value)
        for _ in range(20):
            client("GET", "small")  # so that it expects small replies
        replies = client.pipe(["SET", "small", 1], *(["GET", key] for key in keys),
                              *(["EXPIRE", key, 900] for key in keys))
        self.assertEqual([reply == value or reply for reply in replies], ["OK"] + [True] * 4 + [1] * 4)
        self.assertEqual(client("EXISTS", *keys), 4)
        self.assertEqual(client("DEL", *keys), 4)

    def test_watch_sees_every_kind_of_change(self):
        watcher, other = self.connect(0), self.connect(1)

        def outlive_ttl():
            other("SET", "watched", 1, "PX", 1)
            wait_until(lambda: other("EXISTS", "watched") == 0, PATIENCE_S, "the expiry")

        changes = {"create and delete": (None, lambda: (other("SET", "watched", 1), other("DEL", "watched"))),
                   "create and expire": (None, outlive_ttl),
                   "TTL": (1, lambda: other("EXPIRE", "watched", 900))}
        # The second transaction runs on an overlay.
        for (name, (value, change)), queued in itertools.product(changes.items(), ("SET", "INCRBYFLOAT")):
            with self.subTest(change=name, queued=queued):
                other(*(["SET", "watched", value] if value else ["DEL", "watched"]))
                transaction = [["MULTI"], [queued, "guarded", 1], ["EXEC"]]
                self.assertIsNotNone(watcher.pipe(["WATCH", "watched"], *transaction)[-1])
                watcher.pipe(["DEL", "guarded"], ["WATCH", "watched"])
                change()
                self.assertEqual(watcher.pipe(*transaction, ["GET", "guarded"])[-2:], [None, None])

    def test_commands_run_after_the_client_has_closed(self):
        with self.connect(2) as client:
            client.send(["SELECT", 3], *[["INCR", "sent"]] * 1000, ["EVAL", "redis.call('incr', 'sent')", 0],
                        ["EXPIRE", "sent", 900])
        client = self.connect(0)
        client("SELECT", 3)
        wait_until(lambda: client("TTL", "sent") > 0, PATIENCE_S, "the last command")
        self.assertEqual(client("GET", "sent"), "1001")

    def test_a_pipeline_beyond_the_limit_gets_an_error(self):
        client = self.connect()
        key = "k" * 1000
        client("SET", key, "v" * 4000)
        client.socket.sendall(encode(["GET", key]) * 40_000 + encode(["SET", "unreached", 1]))
        while error_code(reply := client.read()) is None:
            self.assertEqual(len(reply), 4000)
        self.assertIn("pipeline_limit", reply)
        self.assertRaises(ConnectionError, client.read)
        self.assertIsNone(self.connect()("GET", "unreached"))

    def test_a_database_is_a_prefix_of_the_http_keyspace(self):
        first, second = self.connect(0), self.connect(1)
        self.assertEqual(first.pipe(["SELECT", 5], ["SET", "name", "five"], ["SELECT", 0], ["GET", "name"]),
                         ["OK", "OK", "OK", None])
        self.assertEqual(second.pipe(["SELECT", 5], ["GET", "name"]), ["OK", "five"])
        self.assertEqual(self.cluster.nodes[2].call(None, "GET", "/v1/kv/__db5__/name").body, b"five")
        self.assertEqual(error_code(second("DEL", "")), "ERR")

    def test_a_database_in_use_stays_reserved_when_its_prefix_is_deleted(self):
        client = self.connect()
        client.pipe(["SELECT", 7], ["SET", "name", "seven"])
        self.cluster.administer("DELETE", "/v1/kv?prefix=__db7__/")
        wait_until(lambda: client("SET", "name", "again") == "OK" and "__db7__/" in self.cluster.contents(),
                   PATIENCE_S, "the marker")
        self.assertEqual(self.connect(2).pipe(["SELECT", 7], ["GET", "name"]), ["OK", "again"])

    def test_a_database_with_existing_keys_needs_an_opt_in(self):
        self.cluster.put("__db9__/mine", "precious")
        client = self.connect()
        self.assertIn("greyctl kv put __db9__/ reserved", client("SELECT", 9))
        self.assertEqual(client("KEYS", "__db9*"), ["__db9__/mine"])
        self.cluster.nodes[1].greyctl(None, "kv", "put", "__db9__/", "reserved")
        self.assertEqual(client.pipe(["SELECT", 9], ["GET", "mine"]), ["OK", "precious"])


if __name__ == "__main__":
    main()
