#!/usr/bin/env python3
"""Clients cannot tell that Redis commands share a log entry."""
import concurrent.futures
import re

from access_fixture import AccessTest
from harness import main
from resp_client import RedisClusterTest, RespClient, wait_until_finalized
from watch_http_client import WatchClient


def script(verb, key, *arguments):
    return ["EVAL", "return redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2))", 1, key, verb, *arguments]


def plain(*words):
    return words


def cross_shard_commits(node):
    return sum(map(float, re.findall(r"^grey_txn_cross_shard_commits_total\S* (\S+)$", node.metrics(), re.M)))


class RedisBatchingTest(RedisClusterTest):
    def events_of(self, prefix, count, write):
        """The prefix has a hash tag, so a last write shows that there are no more than `count`."""
        watch = WatchClient(self.cluster.nodes[2].api_port, "prefix=" + prefix.replace("{", "%7B").replace("}", "%7D"))
        self.addCleanup(watch.close)
        watch.line()
        write()
        events = watch.events(count)
        self.connect()("SET", prefix + "end", 1)
        self.assertEqual(watch.events(1)[0]["key"], prefix + "end")
        return events

    def test_each_pipelined_command_is_an_event_in_the_order_sent(self):
        for form in (plain, script):
            for filler in (0, 40):
                with self.subTest(form=form.__name__, filler=filler):
                    prefix = f"w:{{{form.__name__}{filler}}}"
                    writes = [("c", "1"), ("b", "1"), ("a", "1"), ("a", "2"), ("d", "1"), ("d", None), ("a", "3")]
                    commands = [form("SET", f"filler:{i}", 1) for i in range(filler)]
                    commands += [form("SET", prefix + key, value) if value else form("DEL", prefix + key)
                                 for key, value in writes]
                    events = self.events_of(prefix, len(writes), lambda sent=commands: self.connect().pipe(*sent))
                    seen = [(event["key"][-1], event.get("value")) for event in events]
                    if filler:  # a later write to another key can overtake a cross-shard transaction's events
                        seen, writes = (sorted(each, key=lambda write: write[0]) for each in (seen, writes))
                    self.assertEqual(seen, writes)

    def test_concurrent_scripts_each_get_a_revision(self):
        def count(client):
            return [client(*script("INCR", "w:{hot}")) for _ in range(10)]

        clients = [self.connect(i % 3) for i in range(9)]
        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            events = self.events_of("w:{hot}", 90, lambda: list(pool.map(count, clients)))
        self.assertEqual([int(event["value"]) for event in events], list(range(1, 91)))
        self.assertEqual(len({event["revision"] for event in events}), 90)

    def test_writes_to_an_unwatched_key_share_entries(self):
        def revision():
            return int(self.cluster.contents()["unwatched:n"][1])

        client = self.connect()
        for form in (plain, script):
            client("SET", "unwatched:n", 0)
            before = revision()
            self.assertEqual(client.pipe(*[form("INCR", "unwatched:n")] * 100), list(range(1, 101)))
            self.assertLess(revision() - before, 50)

    def test_watch_sees_a_key_that_is_created_and_deleted(self):
        watcher, other = self.connect(0), self.connect(1)
        both = ["EVAL", "redis.call('set', KEYS[1], 1) redis.call('del', KEYS[1])", 1, "brief"]
        for commands in [[form("SET", "brief", 1), form("DEL", "brief")] for form in (plain, script)] + [[both]]:
            with self.subTest(commands=commands):
                watcher("WATCH", "brief")
                other.pipe(*commands)
                self.assertIsNone(watcher.pipe(["MULTI"], ["PING"], ["EXEC"])[-1])

    def test_only_long_pipelines_commit_across_shards(self):
        client, node = self.connect(), self.cluster.nodes[0]
        for form in (plain, script):
            with self.subTest(form=form.__name__):
                writes = [form("SET", f"spread:{i}", 1) for i in range(100)]
                before = cross_shard_commits(node)
                self.assertEqual(client.pipe(*writes[:16], *[["GET", "spread:0"]] * 5), ["OK"] * 16 + ["1"] * 5)
                self.assertEqual(cross_shard_commits(node), before)
                self.assertEqual(client.pipe(*writes), ["OK"] * 100)
                self.assertGreater(cross_shard_commits(node), before)


class BatchingLimitsTest(AccessTest):
    @classmethod
    def setUpClass(cls):
        def configure(_, sections):
            sections["plugins"]["options"]["resp"].update(cross_shard_pipelines=False, notify_keyspace_events="KA")

        wait_until_finalized(cls.start_shared_cluster(1, 4, configure=configure))
        cls.cluster.enable()

    def connect(self, secret):
        client = RespClient(self.cluster.nodes[0].redis_port)
        self.addCleanup(client.close)
        client("AUTH", secret)
        return client

    def test_the_setting_keeps_long_pipelines_within_shards(self):
        before = cross_shard_commits(self.cluster.nodes[0])
        writes = [form("SET", f"key:{i}", 1) for form in (plain, script) for i in range(40)]
        self.assertEqual(self.connect(self.cluster.admin).pipe(*writes), ["OK"] * 80)
        self.assertEqual(cross_shard_commits(self.cluster.nodes[0]), before)

    def test_a_declined_batch_does_not_count_against_the_rate_limit(self):
        subscriber = self.connect(self.cluster.admin)
        subscriber("SUBSCRIBE", "__keyspace@0__:w:k")
        writer = self.connect(self.cluster.create_identity("writer", write=["w:"], rate=5))
        self.assertEqual(writer.pipe(*[["SET", "w:k", 1]] * 5), ["OK"] * 5)
        self.assertEqual([subscriber.read()[-1] for _ in range(5)], ["set"] * 5)


if __name__ == "__main__":
    main()
