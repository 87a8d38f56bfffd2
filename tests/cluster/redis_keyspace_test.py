#!/usr/bin/env python3
"""SCAN, KEYS, DBSIZE, RANDOMKEY, FLUSHDB, FLUSHALL and INFO's key counts, across databases, nodes and roles."""
import concurrent.futures
import itertools
import os
import re
import subprocess
import threading

from access_fixture import PATIENCE_S, AccessCluster, error_code
from harness import SOURCE_DIR, ClusterTest, Settings, main, wait_until
from resp_client import RedisClusterTest, RespClient, wait_until_finalized

GUARDED_NODE = 2  # the one without allow_flush


def numbered(prefix, count):
    return [f"{prefix}{number:06}" for number in range(count)]


def fill(client, keys):
    for start in range(0, len(keys), 500):
        reply = client("MSET", *(word for key in keys[start:start + 500] for word in (key, 1)))
        assert reply == "OK", reply
    return keys


def scan(clients, *options, cursor="0"):
    """The keys of each call. The clients take turns, and the cursor passes through a double."""
    pages = []
    for client in itertools.cycle(clients):
        reply = client("SCAN", int(float(cursor)), *options)
        assert error_code(reply) is None, reply
        cursor, keys = reply
        pages.append(keys)
        if cursor == "0":
            break
    return pages


def key_counts(client, *sections):
    """By database: keys, keys with a TTL, and their average TTL."""
    rows = re.findall(r"^db(\d+):keys=(\d+),expires=(\d+),avg_ttl=(\d+)", client("INFO", *sections), re.MULTILINE)
    return {int(database): tuple(map(int, counts)) for database, *counts in rows}


class Keyspace(RedisClusterTest):
    @classmethod
    def setUpClass(cls):
        def configure(node, sections):
            sections["plugins"]["options"]["resp"]["allow_flush"] = node.index != GUARDED_NODE

        cls.cluster = AccessCluster(3, 4, configure=configure)
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        wait_until_finalized(cls.cluster.start())

    def setUp(self):
        client = self.connect(secret=self.cluster.admin)
        wait_until(lambda: client("FLUSHALL") == "OK", PATIENCE_S, "an empty store")

    def select(self, database, node=0, secret=None):
        client = self.connect(node, secret)
        self.assertEqual(client("SELECT", database), "OK")
        return client

    def enable_access(self):
        self.cluster.enable()
        self.addCleanup(self.cluster.administer, "POST", "/v1/access/disable", {})

    def login(self, name, database, **rights):
        secret = self.cluster.create_identity(name, **rights)
        return self.select(database, secret=secret)

    def test_dbsize_counts_around_the_other_databases(self):
        contents = {0: numbered("A", 1500) + ["__db1", "__db1__0", "__db:"] + numbered("z", 1500),
                    9: numbered("nine", 1200), 10: numbered("ten", 1100)}
        for database, keys in contents.items():
            fill(self.select(database), keys)
        for database, keys in contents.items():
            self.assertEqual(self.select(database, node=1)("DBSIZE"), len(keys))

    def test_simultaneous_bulk_deletes_miss_no_key(self):
        clients = [self.select(database) for database in range(1, 7)]
        for number, client in enumerate(clients):
            fill(client, numbered("k", 1500))
            fill(self.select(0), numbered(f"p{number}/", 1500))

        def delete_prefix(number):
            return self.cluster.nodes[0].served(None, "DELETE", f"/v1/kv?prefix=p{number}/&timeout=30s").json()

        clients += [self.select(1) for _ in range(3)]
        with concurrent.futures.ThreadPoolExecutor(2 * len(clients)) as pool:
            flushes = pool.map(lambda client: client("FLUSHDB"), clients)
            deletes = pool.map(delete_prefix, range(6))
        self.assertEqual(list(flushes), ["OK"] * len(clients))
        self.assertEqual(list(deletes), [{"deleted": 1500, "more": False}] * 6)
        self.assertEqual({client("DBSIZE") for client in [self.select(0), *clients]}, {0})

    def test_each_database_shows_only_its_own_keys(self):
        contents = {0: numbered("A", 150) + ["__db1", "__db1__0"] + numbered("z", 150), 1: numbered("one", 450),
                    2: ["__db1__/nested", "\xff"], 10: numbered("ten", 450), 11: []}
        for database, keys in contents.items():
            fill(self.select(database), keys)
        for database, keys in contents.items():
            with self.subTest(database=database):
                client = self.select(database, node=1)  # this node learns of each database only now
                self.assertEqual(client("KEYS", "*"), keys)
                self.assertEqual(client("DBSIZE"), len(keys))
                pages = scan([client], "COUNT", 1)
                self.assertEqual(sum(pages, []), keys)
                self.assertEqual(len(pages), max(1, -(-len(keys) // 100)))
                self.assertLessEqual(set(client.pipe(*[["RANDOMKEY"]] * 30)), set(keys or [None]))
        self.assertEqual(self.connect()("KEYS", "__db1__/*"), [])
        self.assertEqual(self.select(1)("KEYS", "one00000[12]"), ["one000001", "one000002"])
        self.assertEqual(self.select(2)("KEYS", "\xff*"), ["\xff"])

    def test_keys_under_an_unreserved_prefix_belong_to_database_0(self):
        client = self.connect()
        keys = fill(client, ["__db7__/", *numbered("__db7__/", 150), "__db8__/"])
        self.assertEqual(sum(scan([client]), []), keys)
        self.assertEqual(client.pipe(["DBSIZE"], ["FLUSHDB"], ["EXISTS", *keys]), [len(keys), "OK", 0])
        fill(client, keys)
        self.assertEqual(client.pipe(["FLUSHALL"], ["EXISTS", *keys]), ["OK", 0])

    def test_keys_matches_every_part_of_large_pages(self):
        client = self.select(1)
        keys = fill(client, [key.rjust(10_000, "k") for key in numbered("long", 500)])
        self.assertTrue(client("KEYS", "*") == keys)
        self.assertTrue(client("KEYS", "*7") == keys[7::10])

    def test_scan_options(self):
        client = self.select(1)
        keys = fill(client, numbered("k", 250))
        self.assertEqual(scan([client], "COUNT", 1000, "TYPE", "STRING"), [keys])
        self.assertEqual(scan([client], "TYPE", "hash"), [[]])
        self.assertEqual(sum(scan([client], "MATCH", "*7"), []), keys[7::10])
        for command, error in (("SCAN x", "invalid cursor"), ("SCAN 0 COUNT", "syntax"), ("SCAN 0 COUNT 0", "syntax"),
                               ("SCAN 0 COUNT x", "not an integer"), ("SCAN 0 SORT 1", "syntax"),
                               ("SCAN 12345", "unknown cursor"), ("SCAN 0 MATCH " + "x" * 257, "pattern exceeds"),
                               ("KEYS " + "x" * 257, "pattern exceeds"), ("FLUSHDB NOW", "syntax"),
                               ("FLUSHDB SYNC SYNC", "syntax")):
            self.assertRegex(client(*command.split()), f"^ERR .*{error}")
        self.assertEqual(client("DBSIZE"), len(keys))

    def test_a_cursor_works_on_every_node_but_only_in_its_database(self):
        pool = [self.select(1, node) for node in range(3)]
        keys = fill(pool[0], numbered("k", 650))
        self.assertEqual(sum(scan(pool), []), keys)
        cursor = pool[0]("SCAN", 0)[0]
        for node in range(3):
            self.assertRegex(self.connect(node)("SCAN", cursor), "^ERR unknown cursor")

    def test_a_cursor_survives_the_restart_of_its_node(self):
        issuer, other = self.select(1, 2), self.select(1, 0)
        keys = fill(other, numbered("k", 150))
        fill(self.connect(), ["plain"])
        cursor = issuer("SCAN", 0)[0]
        self.cluster.nodes[2].stop()
        wait_until(lambda: other("SCAN", cursor) == ["0", keys[100:]], PATIENCE_S, "the announced cursor")
        self.cluster.nodes[2].start()
        wait_until_finalized(self.cluster)
        self.assertEqual(self.connect(2)("KEYS", "*"), ["plain"])  # before it has seen a SELECT
        restarted = self.select(1, 2)
        wait_until(lambda: restarted("SCAN", cursor) == ["0", keys[100:]], PATIENCE_S, "the fetched cursor")

    def test_randomkey_reaches_all_of_few_keys_and_spreads_over_many(self):
        client = self.select(1)
        few = fill(client, list("abcde"))
        self.assertEqual(set(client.pipe(*[["RANDOMKEY"]] * 150)), set(few))
        many = fill(self.connect(), numbered("A", 1000) + numbered("z", 1000))
        picks = set(self.connect().pipe(*[["RANDOMKEY"]] * 100))
        self.assertLessEqual(picks, set(many))
        self.assertGreater(len(picks), 70)
        self.assertEqual({key[0] for key in picks}, {"A", "z"})

    def test_flush_deletes_its_database_and_keeps_the_markers(self):
        clients = {database: self.select(database) for database in (0, 1, 10)}
        for client in clients.values():
            fill(client, numbered("A", 1100) + numbered("z", 1100))

        def sizes():
            return [client("DBSIZE") for client in clients.values()]

        self.assertEqual((clients[0]("FLUSHDB", "async"), sizes()), ("OK", [0, 2200, 2200]))
        self.assertEqual((clients[1]("FLUSHDB", "SYNC"), sizes()), ("OK", [0, 0, 2200]))
        fill(clients[0], ["plain"])
        self.assertEqual((clients[1]("FLUSHALL"), sizes()), ("OK", [0, 0, 0]))
        stored = self.cluster.contents()
        self.assertLessEqual({"__db1__/", "__db10__/"}, set(stored))
        self.assertEqual([key for key in stored if not re.fullmatch(r"__db\d+__/", key)], [])

    def test_database_0_is_flushed_only_with_allow_flush(self):
        zero, one = self.connect(GUARDED_NODE), self.select(1, GUARDED_NODE)
        fill(zero, ["kept"])
        fill(one, ["cached"])
        for reply in (zero("FLUSHDB"), zero("FLUSHALL"), one("FLUSHALL")):
            self.assertRegex(reply, r"^ERR .*plugins\.options\.resp\.allow_flush.*SELECT 1")
        self.assertEqual(one.pipe(["DBSIZE"], ["FLUSHDB"], ["SET", "new", 1], ["KEYS", "*"]), [1, "OK", "OK", ["new"]])
        self.assertEqual(zero("KEYS", "*"), ["kept"])

    def test_flush_ends_while_another_client_appends_keys(self):
        client, writer = self.select(1), self.select(1, 1)
        fill(client, numbered("old", 3000))
        flushed = threading.Event()

        def append():
            for batch in itertools.count():
                if flushed.is_set():
                    return
                fill(writer, numbered(f"queue{batch:06}:", 500))

        with concurrent.futures.ThreadPoolExecutor() as threads:
            appending = threads.submit(append)
            try:
                wait_until(lambda: client("DBSIZE") > 3000, PATIENCE_S, "the first appended keys")
                self.assertEqual(client("FLUSHDB"), "OK")
            finally:
                flushed.set()
            appending.result()
        self.assertEqual(client("KEYS", "old*"), [])

    def test_roles_limit_what_is_listed_counted_and_flushed(self):
        keys = fill(self.select(1), numbered("shop/", 150) + ["vault"])
        fill(self.select(2), ["other"])
        fill(self.connect(), ["plain"])
        self.enable_access()
        owner = self.login("owner", 1, read=["__db1__/"], write=["__db1__/"], rate=100)
        shop = self.login("shop", 1, read=["__db1__/shop/"], write=["__db1__/shop/"])
        reader = self.login("reader", 1, read=[""], write=["__db1__/shop/"])
        writer = self.login("writer", 1, read=["__db1__/shop/"], write=[""])

        self.assertEqual(sum(scan([shop], "MATCH", "shop/*"), []), keys[:-1])
        for command in (["SCAN", 0], ["KEYS", "*"], ["DBSIZE"], ["RANDOMKEY"]):
            self.assertEqual(error_code(shop(*command)), "NOPERM", command)
        self.assertRegex(shop("SCAN", owner("SCAN", 0)[0], "MATCH", "shop/*"), "^ERR unknown cursor")
        self.assertEqual([list(key_counts(client, "keyspace")) for client in (reader, owner, shop)],
                         [[0, 1, 2], [1], []])

        for client, command in (*itertools.product((shop, reader, writer), ("FLUSHDB", "FLUSHALL")),
                                (owner, "FLUSHALL")):
            self.assertRegex(client(command), "^NOPERM (?!flush incomplete)")
        self.assertEqual(reader("DBSIZE"), len(keys))
        self.assertEqual(owner("FLUSHDB"), "OK")  # more deletes than its rate limit allows at once
        self.assertEqual(list(key_counts(reader, "keyspace")), [0, 2])

    def test_an_interrupted_flush_says_so(self):
        admin = self.select(1)
        fill(admin, numbered("k", 500))
        self.enable_access()
        admin("AUTH", self.cluster.admin)
        slow = self.login("slow", 1, read=["__db1__/"], write=["__db1__/"], rate=5)
        slow.send(["FLUSHDB"])
        wait_until(lambda: admin("DBSIZE") < 500, PATIENCE_S, "the first deletes")
        self.cluster.set_role("slow", read=["__db1__/"])
        self.assertRegex(slow.read(), "^NOPERM flush incomplete, some keys may have been deleted")

    def test_info_counts_keys_and_ttls(self):
        client = self.select(3)
        fill(self.connect(), ["plain"])
        client.pipe(["SET", "a", 1], ["SET", "b", 1, "EX", 1000], ["SET", "c", 1, "EX", 3000])
        counts = key_counts(client, "keyspace")
        self.assertEqual({database: row[:2] for database, row in counts.items()}, {0: (1, 0), 3: (3, 2)})
        self.assertAlmostEqual(counts[3][2], 2_000_000, delta=500_000)
        self.assertEqual(key_counts(self.connect()).keys(), counts.keys())

    def test_without_a_quorum_stale_reads_and_info_respond(self):
        client = self.select(1)
        keys = fill(client, numbered("k", 150))
        self.cluster.wait_caught_up(PATIENCE_S)
        counts = key_counts(client, "keyspace")
        self.addCleanup(self.cluster.wait_healthy, PATIENCE_S)
        for node in self.cluster.nodes[1:]:
            node.pause()
            self.addCleanup(node.resume)
        self.assertEqual(client("READONLY"), "OK")
        self.assertEqual(sum(scan([client]), []), keys)
        self.assertEqual(client("DBSIZE"), len(keys))
        self.assertIn(client("RANDOMKEY"), keys)
        self.assertEqual(key_counts(client), counts)
        self.assertEqual(key_counts(client, "keyspace"), counts)


class OneNode(ClusterTest):
    def start(self, archive=None):
        def configure(_, sections):
            sections["plugins"]["options"]["resp"]["allow_flush"] = True

        cluster = AccessCluster(1, 5, configure=configure)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        node = cluster.nodes[0]
        if archive:
            os.mkdir(node.data_dir)
            subprocess.run(["tar", "--extract", "--no-same-owner", "--directory", node.data_dir,
                            "--file", os.path.join(SOURCE_DIR, archive)], check=True)
        cluster.start().wait_healthy(PATIENCE_S)
        client = RespClient(node.redis_port)
        self.addCleanup(client.close)
        return cluster, client

    def test_nothing_is_hidden_before_finalize(self):
        _, client = self.start("tests/compat/c485336/rocksdb.tar.xz")
        self.assertEqual(client.pipe(["FLUSHALL"], ["DBSIZE"]), ["OK", 0])
        keys = ["__db1__/", *numbered("__db1__/", 150)]
        client.pipe(*(["SET", key, "reserved"] for key in keys))
        self.assertEqual(sum(scan([client]), []), keys)
        self.assertEqual(key_counts(client, "keyspace"), {0: (len(keys), 0, 0)})
        self.assertEqual(client.pipe(["FLUSHDB"], ["EXISTS", *keys]), ["OK", 0])

    def test_a_large_database_is_estimated_by_info_and_counted_by_dbsize(self):
        cluster, client = self.start()
        wait_until_finalized(cluster)
        keys = fill(client, numbered("k", 130_000))
        self.assertEqual(client("DBSIZE"), len(keys))
        self.assertRegex(client("KEYS", "*"), "^ERR result exceeds 100000 keys")
        self.assertEqual(client.pipe(["SELECT", 15], ["SET", "small", 1]), ["OK", "OK"])

        def shows_estimate():
            counts = key_counts(client, "keyspace")
            estimate = cluster.nodes[0].document("/v1/cluster/status")["estimated_keys"] or 0
            return estimate > 105_000 and counts == {0: (estimate - 1, 0, 0), 15: (1, 0, 0)}

        wait_until(shows_estimate, PATIENCE_S, "the estimate in INFO", 0.2)


if __name__ == "__main__":
    main()
