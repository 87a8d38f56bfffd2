#!/usr/bin/env python3
"""Lua scripts are atomic, bounded and known to all nodes, and the lock scripts work before finalize."""
import collections
import concurrent.futures
import json
import os
import select
import subprocess
import threading
import time

from access_fixture import PATIENCE_S, AccessCluster, error_code
from harness import SOURCE_DIR, ClusterTest, Settings, alone, main, wait_until
from resp_client import RedisClusterTest, RespClient, redis_cluster, wait_until_finalized

LIMITER = """
local count = redis.call('incr', KEYS[1])
if count == 1 then redis.call('expire', KEYS[1], 900) end
return count"""
# It finds its second key in the first one.
TRANSFER = """
local to = redis.call('get', KEYS[1] .. ':payee')
local balance = tonumber(redis.call('get', KEYS[1]))
if balance == 0 then return 0 end
redis.call('set', KEYS[1], balance - 1)
redis.call('set', to, redis.call('get', to) + 1)
return 1"""
ACCOUNTS = [f"account:{i}" for i in range(5)]
RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end"
EXTEND = "return redis.call('pexpire', KEYS[1], ARGV[1] + redis.call('pttl', KEYS[1]))"


def concurrently(function, arguments):
    with concurrent.futures.ThreadPoolExecutor(len(arguments)) as pool:
        return list(pool.map(function, arguments))


class RedisScriptTest(RedisClusterTest):
    options = {"script_memory": "8MiB"}

    def test_scripts_and_plain_increments_count_exactly_through_all_nodes(self):
        sha1 = self.connect()("SCRIPT", "LOAD", LIMITER)
        commands = [["EVALSHA", sha1, 1, "hits"]] * 9 + [["INCR", "hits"]] * 3
        clients = [(self.connect(i % 3), command) for i, command in enumerate(commands)]
        counts = concurrently(lambda pair: [pair[0](*pair[1]) for _ in range(40)], clients)
        self.assertCountEqual(sum(counts, []), range(1, 481))

    def test_pipelined_scripts_keep_their_order(self):
        script = "return redis.call('append', KEYS[1], ARGV[1]) + 0 * redis.call('incr', 'undeclared' .. ARGV[1])"
        client = self.connect(1)
        self.assertEqual(client.pipe(*(["EVAL", script, 1, "digits", i] for i in range(10)), ["GET", "digits"]),
                         [*range(1, 11), "0123456789"])

    def test_a_loaded_script_is_known_to_every_node_until_it_is_flushed(self):
        clients = [self.connect(node) for node in range(3)]
        sha1 = clients[0]("SCRIPT", "LOAD", "return cjson.encode({n = tonumber(ARGV[1])})")
        self.assertEqual([json.loads(client("EVALSHA", sha1, 0, 7)) for client in clients], [{"n": 7}] * 3)
        self.assertEqual(clients[1]("SCRIPT", "FLUSH"), "OK")
        self.assertEqual([error_code(client("EVALSHA", sha1, 0, 7)) for client in clients], ["NOSCRIPT"] * 3)

    @alone  # the memory limit must be reached before the time limit
    def test_a_script_that_exceeds_a_limit_writes_nothing(self):
        client = self.connect()
        for body, error in (("while true do end", "time limit"),
                            ("while true do pcall(function() while true do end end) end", "time limit"),
                            ("local t = {} while true do t[#t + 1] = string.rep('x', 1e5) .. #t end", "memory"),
                            ("for i = 1, 600 do redis.call('set', 'many' .. i, 1) end", "512 keys")):
            with self.subTest(script=body):
                self.assertIn(error, client("EVAL", "redis.call('set', KEYS[1], 1) " + body, 1, "untouched"))
                self.assertEqual(client("EXISTS", "untouched", "many1"), 0)

    @alone  # two requests must finish before the endless scripts are aborted
    def test_endless_scripts_do_not_stall_other_clients(self):
        endless = [self.connect() for _ in range(8)]
        for client in endless:
            client.send(["EVAL", "while true do end", 1, "shared"])
        other = self.connect()
        self.assertEqual([other("EVAL", LIMITER, 1, "shared") for _ in range(2)], [1, 2])
        answered, _, _ = select.select([client.socket for client in endless], [], [], 0)
        self.assertLess(len(answered), len(endless))
        self.assertLessEqual({error_code(client.read()) for client in endless}, {"ERR", "TRYAGAIN"})

    def test_a_search_is_not_charged_for_keys_that_it_does_not_reach(self):
        client = self.connect()
        client("SET", "s3", "found")
        script = "local i = 0 repeat i = i + 1 until redis.call('get', 's' .. i) return redis.call('incrby', 'n', i)"
        self.assertEqual(client("EVAL", script, 0), 3)

    def test_a_script_can_delete_by_pattern(self):
        client = self.connect(2)
        client.pipe(["SELECT", 2], ["MSET", "limit:a", 1, "limit:b", 1, "other", 1])
        script = "redis.call('set', 'limit:c', 1) return redis.call('del', unpack(redis.call('keys', KEYS[1])))"
        self.assertEqual(client.pipe(["EVAL", script, 1, "limit:*"], ["KEYS", "*"]), [3, ["other"]])

    def test_messages_of_a_script_are_sent_once_after_the_commit(self):
        subscriber = self.connect(1)
        subscriber("SUBSCRIBE", "counted")
        script = "local n = redis.call('incr', KEYS[1]) redis.call('publish', 'counted', n) return n"
        concurrently(lambda client: [client("EVAL", script, 1, "announced") for _ in range(20)],
                     [self.connect(node) for node in range(3)])
        self.connect()("PUBLISH", "counted", "end")
        self.assertCountEqual([subscriber.read()[2] for _ in range(61)], [*map(str, range(1, 61)), "end"])


class RedisScriptFaultTest(ClusterTest):
    def started(self, cluster):
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        return cluster.start()

    def test_transfers_keep_the_total_while_nodes_stop_and_are_killed(self):
        cluster = self.started(redis_cluster())
        wait_until_finalized(cluster)
        with RespClient(cluster.nodes[0].redis_port) as client:
            for account, payee in zip(ACCOUNTS, ACCOUNTS[1:] + ACCOUNTS[:1]):
                client("MSET", account, 100, account + ":payee", payee)
        done, totals, moved = threading.Event(), collections.Counter(), []

        def work(number):
            while not done.is_set():
                try:
                    with RespClient(cluster.nodes[number % 3].redis_port) as client:
                        while not done.is_set():
                            paid, balances = client.pipe(["EVAL", TRANSFER, 1, ACCOUNTS[number % 5]],
                                                         ["MGET", *ACCOUNTS])
                            moved.extend([number] if paid == 1 else [])
                            totals.update([sum(map(int, balances))] if isinstance(balances, list) else [])
                except OSError:
                    time.sleep(0.05)

        def make_progress():
            goal = len(moved) + 50
            wait_until(lambda: len(moved) >= goal, PATIENCE_S, "further transfers")

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            workers = [pool.submit(work, number) for number in range(6)]
            try:
                for node, is_orderly in zip(cluster.nodes, (False, True, False)):
                    make_progress()
                    self.assertEqual(node.stop() if is_orderly else node.kill(), 0 if is_orderly else -9)
                    make_progress()
                    node.start()
                    cluster.wait_healthy(PATIENCE_S)
            finally:
                done.set()
        for worker in workers:
            worker.result()
        self.assertEqual(set(totals), {500})

    def test_lock_scripts_and_multi_key_commands_work_before_finalize(self):
        cluster = AccessCluster(1, 5)
        node = cluster.nodes[0]
        os.mkdir(node.data_dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--directory", node.data_dir,
                        "--file", os.path.join(SOURCE_DIR, "tests/compat/c485336/rocksdb.tar.xz")], check=True)
        self.started(cluster).wait_healthy(PATIENCE_S)
        with RespClient(node.redis_port) as client:
            self.assertEqual(client.pipe(["SET", "lock", "me", "EX", 900], ["EVAL", RELEASE, 1, "lock", "you"],
                                         ["EVAL", EXTEND, 1, "lock", 900_000]), ["OK", 0, 1])
            self.assertGreater(client("TTL", "lock"), 900)
            self.assertEqual(client("EVAL", RELEASE, 1, "lock", "me"), 1)
            self.assertEqual(client.pipe(*(["SET", key, 1] for key in ACCOUNTS), ["MGET", *ACCOUNTS],
                                         ["DEL", *ACCOUNTS])[-2:], [["1"] * 5, 5])
            for command in (["SELECT", 1], ["EVAL", "return 1", 5, *ACCOUNTS]):
                self.assertRegex(client(*command), "^ERR .*greyctl cluster finalize")
            node.greyctl(None, "cluster", "finalize")
            wait_until(lambda: client("SELECT", 1) == "OK", PATIENCE_S, "databases")

    def test_scripting_can_be_turned_off(self):
        cluster = AccessCluster(1, configure=lambda _, sections: sections["plugins"]["options"]["resp"].update(
            scripting=False))
        self.started(cluster).wait_healthy(PATIENCE_S)
        with RespClient(cluster.nodes[0].redis_port) as client:
            for command in (["EVAL", "return 1", 0], ["SCRIPT", "LOAD", "return 1"]):
                self.assertIn("plugins.options.resp.scripting", client(*command))


if __name__ == "__main__":
    main()
