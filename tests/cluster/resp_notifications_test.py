#!/usr/bin/env python3
"""Keyspace notifications on the Redis port, with real processes."""
from __future__ import annotations

import os
import re
import shutil
import socket
import subprocess
from typing import Any

from access_fixture import PATIENCE_S, AccessCluster, AccessTest, error_code
from harness import SOURCE_DIR, Ports, Settings, main, run_greyd, start_process, wait_until
from resp_client import Push, RedisClusterTest, RespClient, wait_until_finalized

OPTION = "plugins.options.resp.notify_keyspace_events"

# Run by the system's Python, for which Debian packages the library.
REDIS_PY = """
import redis, sys
listener, writer = (redis.Redis(port=int(port), db=5, decode_responses=True) for port in sys.argv[1:])
assert listener.config_set("notify-keyspace-events", "Ex")
pubsub = listener.pubsub()
pubsub.subscribe("__keyevent@5__:expired")
messages = pubsub.listen()
assert next(messages)["type"] == "subscribe"
writer.set("session", "ann", px=50)
print(next(messages)["data"])
"""


def subscribe(client: RespClient, verb: str, *names: str) -> RespClient:
    client.send([verb, *names])
    for name in names:
        confirmation = client.read()
        assert confirmation[:2] == [verb.lower(), name], confirmation
    return client


def read(client: RespClient, count: int) -> list[tuple[str, str]]:
    """The channels and payloads of the next messages."""
    return [tuple(client.read()[-2:]) for _ in range(count)]


def read_until_closed(client: RespClient) -> list[Any]:
    messages = []
    try:
        while True:
            messages.append(client.read())
    except ConnectionError:
        return messages


def single_node(flags: str | None) -> AccessCluster:
    def configure(_: object, sections: dict[str, Any]) -> None:
        if flags is not None:
            sections["plugins"]["options"]["resp"]["notify_keyspace_events"] = flags

    return AccessCluster(1, 5, configure=configure)


class NotificationsTest(RedisClusterTest):
    """The tests run in the order of their names. The last ones stop a node and enable access control.

    Only the changes of one shard are ordered. To show that a message is absent, a test therefore gives its keys one
    hash tag, and waits for the message of a later write."""

    options = {"notify_keyspace_events": "KEA", "subscriber_limit": "1MiB"}

    def setUp(self) -> None:
        self.wait_for_watches(0)

    def wait_for_watches(self, expected: int) -> None:
        def count() -> float:
            return sum(float(value) for node in self.cluster.running()
                       for value in re.findall(r"^grey_kv_watches(?:\{.*\})? (\S+)$", node.metrics(), re.MULTILINE))

        wait_until(lambda: count() == expected, PATIENCE_S, lambda: f"{expected} watches are open, not {count()}")

    def start_redis(self) -> int:
        port = Ports.take()
        with open(os.path.join(self.cluster.directory, "redis.log"), "wb") as log:
            process = start_process(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "",
                                     "--dir", self.cluster.directory, "--notify-keyspace-events", "KEA"], log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def accepts() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_until(accepts, PATIENCE_S, "redis-server accepts connections")
        return port

    def test_messages_equal_those_of_redis(self) -> None:
        if not shutil.which("redis-server"):
            self.skipTest("redis-server is not installed")
        commands = [line.split() for line in (
            "SET {r}a 1", "SET {r}a 1", "SET {r}a 2 NX", "SETNX {r}b 1", "GETSET {r}b 2", "GET {r}b",
            "MSET {r}c 1 {r}d 1", "DEL {r}missing", "DEL {r}c {r}d", "GETDEL {r}b", "EXPIRE {r}a -1",
            "MULTI", "SET {r}e 1", "SET {r}f 1", "EXEC", "UNLINK {r}e", "EVAL return(redis.call('del',KEYS[1])) 1 {r}f",
            "SELECT 2", "SET {r}a 1", "DEL {r}a", "SELECT 0", "SET {r}end 1")]

        def transcript(subscriber_port: int, writer_port: int, protocol: int) -> list[Any]:
            with RespClient(subscriber_port) as subscriber, RespClient(writer_port) as writer:
                subscriber("HELLO", protocol)
                lines = [writer("CONFIG", "GET", "notify-keyspace-events"),
                         subscriber("SUBSCRIBE", "__keyevent@0__:del"), subscriber("PSUBSCRIBE", "__key*__:*")]
                for words in commands:
                    writer(*words)
                while lines[-1][-1] != "{r}end":
                    lines.append(subscriber.read())
                return [(isinstance(line, Push), line) for line in lines]

        redis_port = self.start_redis()
        ports = [node.redis_port for node in self.cluster.nodes]
        for protocol in (2, 3):
            self.assertEqual(transcript(ports[0], ports[1], protocol), transcript(redis_port, redis_port, protocol))

    def test_every_node_reports_each_change_once_and_in_order(self) -> None:
        channels = ["__keyevent@3__:set", "__keyevent@3__:del"]
        subscribers = [subscribe(self.connect(n % 3), "SUBSCRIBE", *channels) for n in range(6)]
        self.wait_for_watches(len(subscribers))
        keys = [f"key{n}" for n in range(60)]
        writers = [self.connect(n) for n in range(3)]
        for writer in writers:
            self.assertEqual(writer("SELECT", 3), "OK")
        for step, words in enumerate((["SET", "v"], ["DEL"], ["SET", "v"])):
            writers[step].pipe(*([words[0], key, *words[1:]] for key in keys))
        self.cluster.administer("DELETE", "/v1/kv?prefix=__db3__/key")
        for subscriber in subscribers:
            seen: dict[str, list[str]] = {}
            for channel, key in read(subscriber, 4 * len(keys)):
                seen.setdefault(key, []).append(channel)
            self.assertEqual(seen, {key: channels * 2 for key in keys})
            self.assertEqual(subscriber("PING"), ["pong", ""])

    def test_a_write_right_after_the_confirmation_is_reported(self) -> None:
        subscriber, writer = self.connect(0), self.connect(1)
        for n in range(20):
            channel = f"__keyspace@0__:fresh{n}/key"
            subscribe(subscriber, "SUBSCRIBE", channel)
            writer("SET", f"fresh{n}/key", "v")
            self.assertEqual(subscriber.read(), ["message", channel, "set"])
            self.assertEqual(subscriber("UNSUBSCRIBE"), ["unsubscribe", channel, 0])
        self.wait_for_watches(0)

    def test_all_writes_appear_as_set_del_or_expired(self) -> None:
        subscriber = subscribe(self.connect(2), "PSUBSCRIBE", "__keyspace@0__:{w}*")
        writer = self.connect(0)
        for line in ("INCR {w}a", "APPEND {w}a 0", "EXPIRE {w}a 1000", "PERSIST {w}a", "SETBIT {w}a 0 1"):
            writer(*line.split())
        self.cluster.put("%7Bw%7Dhttp", "v")
        self.assertEqual(self.cluster.nodes[1].served(None, "DELETE", "/v1/kv/%7Bw%7Dhttp").status, 204)
        writer("SET", "{w}brief", "v", "PX", 20)
        self.assertEqual([f"{channel.split('}')[1]} {event}" for channel, event in read(subscriber, 7)],
                         ["a set", "a set", "a set", "http set", "http del", "brief set", "brief expired"])
        writer("RENAME", "{w}a", "{w}b")
        self.assertCountEqual(read(subscriber, 2), [("__keyspace@0__:{w}a", "del"), ("__keyspace@0__:{w}b", "set")])

    def test_databases_and_their_markers_stay_out_of_database_0(self) -> None:
        first = subscribe(self.connect(0), "PSUBSCRIBE", "__keyevent@0__:*")
        seventh = subscribe(self.connect(1), "PSUBSCRIBE", "__keyspace@7__:*")
        writer = self.connect(2)
        writer.pipe(["SELECT", 7], ["SET", "{d}a", "v"], ["FLUSHDB"], ["SELECT", 0])
        # The hash tag is in the shard of the marker.
        writer("MSET", "{d}b", "v", "{__db7__/}b", "v")
        self.assertCountEqual(read(first, 2), [("__keyevent@0__:set", "{d}b"), ("__keyevent@0__:set", "{__db7__/}b")])
        self.cluster.put("__db7__/%7B__db7__/%7Dc", "v")
        self.assertCountEqual(read(seventh, 3), [("__keyspace@7__:{d}a", "set"), ("__keyspace@7__:{d}a", "del"),
                                                 ("__keyspace@7__:{__db7__/}c", "set")])

    def test_overlapping_subscriptions_get_one_message_each(self) -> None:
        channel = "__keyspace@0__:overlap/a"
        patterns = ["__keyspace@0__:overlap/*", "__keyspace@0__:over*"]
        subscriber = subscribe(subscribe(self.connect(), "SUBSCRIBE", channel, channel), "PSUBSCRIBE", *patterns)
        writer = self.connect(1)

        def expect(words: list[str], payload: str, reply: object) -> None:
            self.assertEqual(writer(*words), reply)
            self.assertCountEqual([subscriber.read() for _ in range(3)], [
                ["message", channel, payload], *(["pmessage", pattern, channel, payload] for pattern in patterns)])

        expect(["SET", "overlap/a", "v"], "set", "OK")
        expect(["PUBLISH", channel, "hello"], "hello", 3)
        expect(["DEL", "overlap/a"], "del", 1)
        self.assertEqual(subscriber("RESET"), "RESET")
        self.wait_for_watches(0)

    def test_a_subscriber_that_does_not_read_is_disconnected(self) -> None:
        slow = subscribe(self.connect(), "PSUBSCRIBE", *(f"__keyspace@0__:slow/{'?' * n}*" for n in range(100)))
        writer = self.connect(1)

        def is_disconnected() -> bool:
            writer.pipe(*(["SET", f"slow/{n}" + "k" * 900, "v"] for n in range(10)))
            return writer("PUBSUB", "NUMPAT") == 0

        wait_until(is_disconnected, PATIENCE_S, "the subscriber is disconnected")
        self.wait_for_watches(0)
        slow.close()

    def test_redis_py_is_told_of_an_expired_key(self) -> None:
        ports = [str(node.redis_port) for node in self.cluster.nodes[:2]]
        done = subprocess.run(["/usr/bin/python3", "-c", REDIS_PY, *ports], capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual((done.stdout, done.stderr), ("session\n", ""))

    def test_y_a_stopping_node_disconnects_its_own_subscribers_only(self) -> None:
        staying, leaving = (subscribe(self.connect(n), "PSUBSCRIBE", "__keyspace@0__:stop/*") for n in (0, 2))
        node = self.cluster.nodes[2]
        self.assertEqual(node.stop(), 0)
        self.assertEqual(read_until_closed(leaving), [])
        keys = [f"stop/{n}" for n in range(30)]
        writer = self.connect(1)
        for key in keys:
            # NX makes the retry of an uncertain write harmless.
            wait_until(lambda key=key: not error_code(writer("SET", key, "v", "NX")), PATIENCE_S, f"{key} is written")
        self.assertCountEqual(read(staying, len(keys)), [(f"__keyspace@0__:{key}", "set") for key in keys])
        node.start()
        self.cluster.wait_healthy(PATIENCE_S)

    def test_z_a_subscriber_learns_only_of_keys_that_it_may_read(self) -> None:
        cluster = self.cluster
        secrets = {name: cluster.create_identity(name, read=["shop/", "__db4__/"], write=["shop/"])
                   for name in ("kept", "revoked", "narrowed")}
        channels_only = cluster.create_identity("channels", read=["__key"])
        cluster.enable()
        for anonymous in map(self.connect, range(3)):
            wait_until(lambda client=anonymous: error_code(client("PUBSUB", "NUMPAT")) == "NOAUTH", PATIENCE_S,
                       "access control is enforced")
        client = self.connect(0, secrets["kept"])
        for words in (["SUBSCRIBE", "__keyspace@0__:shop/a", "__keyspace@0__:bank"],
                      ["SUBSCRIBE", "__keyspace@0__:shop/a", "bank"], ["SUBSCRIBE", "__keyspace@1__:shop/a"],
                      ["SUBSCRIBE", "__keyevent@0__:set"], ["PSUBSCRIBE", "__keyspace@0__:shop*"],
                      ["PSUBSCRIBE", "__keyspace@*__:shop/*"], ["PSUBSCRIBE", "?_keyspace@0__:shop/*"],
                      ["PUBLISH", "__keyspace@0__:shop/a", "del"]):
            self.assertEqual(error_code(client(*words)), "NOPERM", words)
        self.assertEqual(error_code(self.connect(1, channels_only)("PSUBSCRIBE", "__key*")), "NOPERM")
        self.wait_for_watches(0)

        kept, revoked, narrowed = (subscribe(self.connect(n, secret), "PSUBSCRIBE", "__keyspace@0__:shop/*")
                                   for n, secret in enumerate(secrets.values()))
        subscribe(kept, "SUBSCRIBE", "__keyevent@4__:set")
        cluster.set_role("narrowed", read=["shop/out/"])
        cluster.nodes[0].greyctl(cluster.admin, "access", "token", "revoke", "revoked")
        self.assertEqual([read_until_closed(revoked), read_until_closed(narrowed)], [[], []])
        self.assertEqual(client("SET", "shop/a", "v"), "OK")
        self.assertEqual(read(kept, 1), [("__keyspace@0__:shop/a", "set")])


class OptionTest(AccessTest):
    def make_node(self, flags: str | None) -> Any:
        self.cluster = single_node(flags)
        self.addCleanup(lambda cluster=self.cluster: cluster.close(keep=self._has_failed() or Settings.keep))
        return self.cluster.nodes[0]

    def test_notifications_are_off_by_default(self) -> None:
        node = self.make_node(None)
        wait_until_finalized(self.cluster.start())
        with RespClient(node.redis_port) as subscriber, RespClient(node.redis_port) as client:
            self.assertEqual(client("CONFIG", "GET", "notify-keyspace-events"), ["notify-keyspace-events", ""])
            self.assertEqual(client("CONFIG", "SET", "notify-keyspace-events", ""), "OK")
            self.assertRegex(client("CONFIG", "SET", "notify-keyspace-events", "KEA"), f"^ERR .*{OPTION}")
            subscribe(subscriber, "PSUBSCRIBE", "*")
            self.assertNotRegex(node.metrics(), r"(?m)^grey_kv_watches(\{.*\})? [1-9]")
            client.pipe(["SET", "a", "v"], ["PUBLISH", "end", "m"])
            self.assertEqual(read(subscriber, 1), [("end", "m")])

    def test_invalid_flags_prevent_the_start(self) -> None:
        for flags, problem in (("KEAm", "key-miss events"), ("KEq", "unknown flag 'q'"), ("A", "combine K or E")):
            status, output = run_greyd("--config", self.make_node(flags).config_file)
            self.assertNotEqual(status, 0)
            self.assertRegex(output, f"{OPTION}: .*{problem}")

    def test_the_configured_classes_are_sent_once_the_cluster_is_finalized(self) -> None:
        node = self.make_node("Egx")
        # Release c485336 wrote this data directory, so the cluster stays at level 2 until it is finalized.
        os.mkdir(node.data_dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--directory", node.data_dir,
                        "--file", os.path.join(SOURCE_DIR, "tests/compat/c485336/rocksdb.tar.xz")], check=True)
        self.cluster.start().wait_healthy(PATIENCE_S)
        with RespClient(node.redis_port) as subscriber, RespClient(node.redis_port) as client:
            self.assertEqual(client("CONFIG", "GET", "notify-*"), ["notify-keyspace-events", "gxE"])
            self.assertEqual(client("CONFIG", "SET", "Notify-Keyspace-Events", "Ex"), "OK")
            for flags, problem in (("EA", OPTION), ("Kx", OPTION), ("", OPTION), ("Exn", "new-key events")):
                self.assertRegex(client("CONFIG", "SET", "notify-keyspace-events", flags), f"^ERR .*{problem}")
            self.assertRegex(subscriber("PSUBSCRIBE", "__key*"), "^ERR .*greyctl cluster finalize")
            node.greyctl(None, "cluster", "finalize")
            wait_until(lambda: client("PUBSUB", "NUMPAT") == 0, PATIENCE_S, "the node has feature level 3")
            subscribe(subscriber, "PSUBSCRIBE", "__key*")
            client("SET", "new", "v")
            client("DEL", "new")
            self.assertEqual(read(subscriber, 1), [("__keyevent@0__:del", "new")])


if __name__ == "__main__":
    main()
