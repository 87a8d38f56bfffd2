#!/usr/bin/env python3
"""Sends the same random commands to a cluster and to redis-server 7.0, and compares every reply and the final state.

  --seeds 100-199   the seeds to run; a failure names its seed
  --episodes N      per seed; an episode is a few commands, a pipeline, a transaction or some scripts
  --self-check      compare two Redis servers, to show that the generator's replies are deterministic"""
from __future__ import annotations

import argparse
import collections
import contextlib
import dataclasses
import os
import socket
import sys
import tempfile
import time
import unittest
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Union

from harness import SOURCE_DIR, main, report, shard_of, start_process, wait_until
from redis_generator import KEYS, Generator, Pipeline, Request, Scan, Words
from resp_client import RedisClusterTest, encode

RECENT_COMMANDS = 40

Address = Union[str, tuple[str, int]]
Pair = tuple["ExactConnection", "ExactConnection"]  # to the cluster, and to Redis


@dataclasses.dataclass
class Difference:
    phrase: str  # docs/redis.md must contain it
    commands: str = ""  # separated by semicolons; the last reply differs. Empty if that depends on timing
    ours: str = ""  # part of the repr() of that reply
    # For a difference that the generator does not avoid: Redis's text in an error, and ours.
    rewrites: tuple[bytes, bytes] | None = None


DIFFERENCES = [
    Difference("Keys cannot be empty", "SET '' v", "-ERR"),
    Difference("unknown command", "LPUSH list v", "-ERR unknown command"),
    Difference("string exceeds maximum allowed size (limits.value)", "SETBIT k 80000000 1", "(limits.value)",
               rewrites=(b"(proto-max-bulk-len)", b"(limits.value)")),
    Difference("Not allowed in `MULTI`", "MULTI; KEYS *; EXEC", "-EXECABORT"),
    Difference("Not allowed in scripts", "EVAL return(redis.pcall('SELECT',1)) 0", "not allowed from script"),
    Difference("`SCRIPT KILL`", "SCRIPT KILL", "-ERR unknown subcommand"),
    Difference("`DELIFEQ`", "SET k v; SET k w IFEQ v; DELIFEQ k w", "1"),
    Difference("unknown cursor", "SCAN 12345", "-ERR unknown cursor"),
    Difference("`PEXPIRETIME` can be off"),
    Difference("a TTL that is changed and changed back",
               "SET k v; WATCH k; EXPIRE k 9000; PERSIST k; MULTI; EXEC", "[]"),
    Difference("an already expired value", "WATCH k; SET k v EXAT 1; MULTI; EXEC", "[]"),
    Difference("`BITFIELD` that only grows the value",
               "SET k v; WATCH k; BITFIELD k OVERFLOW FAIL SET u1 99 2; MULTI; EXEC", "*-1"),
    Difference("saturates at the minimum",
               "BITFIELD k OVERFLOW SAT SET i8 0 -9223372036854775808 GET i8 0", "[0, -128]"),
]


class Options:
    seeds = range(1, 9)
    episodes = 150
    self_check = False


@dataclasses.dataclass(frozen=True)
class Frame:
    """A reply other than an integer, a bulk string or an array, with the line that announced its type."""
    line: bytes
    content: object = None

    def __repr__(self) -> str:
        return repr(self.line)[2:-1] + ("" if self.content is None else f" {self.content!r}")


class ExactConnection:
    """Unlike a client library, it keeps all types of replies apart, such as the three kinds of null."""

    def __init__(self, address: Address) -> None:
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.socket.settimeout(60)
        self.socket.connect(address)
        self.file = self.socket.makefile("rb")

    def close(self) -> None:
        self.file.close()
        self.socket.close()

    def send(self, commands: Iterable[Sequence[object]]) -> None:
        self.socket.sendall(b"".join(map(encode, commands)))

    def read(self) -> Any:
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        line = line[:-2]
        kind, text = line[:1], line[1:]
        if kind == b":":
            return int(text)
        if kind in b"$=" and text != b"-1":
            content = self.file.read(int(text) + 2)[:-2]
            return content if kind == b"$" else Frame(line, content)
        if kind in b"*%~" and text != b"-1":
            elements = [self.read() for _ in range(int(text) * (2 if kind == b"%" else 1))]
            return elements if kind == b"*" else Frame(line, elements)
        return Frame(line)

    def call(self, *words: object) -> Any:
        self.send([words])
        return self.read()

    def scan(self, options: Words) -> Any:
        cursor, keys = None, set()
        while cursor != b"0":
            reply = self.call("SCAN", cursor or 0, *options)
            if not isinstance(reply, list):
                return reply
            cursor = reply[0]
            keys.update(reply[1])
        return sorted(keys)


def with_accepted_differences(reply: Any) -> Any:
    """What the cluster should respond, given Redis's reply."""
    if isinstance(reply, list):
        return [with_accepted_differences(element) for element in reply]
    if not isinstance(reply, Frame):
        return reply
    line = reply.line
    for difference in DIFFERENCES:
        if difference.rewrites:
            line = line.replace(*difference.rewrites)
    return Frame(line, reply.content)


class Comparison:
    """Pairs of connections, one to each server. Raises AssertionError at the first reply that differs."""

    def __init__(self, pairs: list[Pair], name: str) -> None:
        self.pairs = pairs
        self.name = name
        self.recent: collections.deque[tuple[str, Request, Any]] = collections.deque(maxlen=RECENT_COMMANDS)
        self.count = 0

    def run(self, step: Pipeline | Scan) -> None:
        ours, redis = self.pairs[step.connection]
        if isinstance(step, Scan):
            request = Request("SCAN", "...", *step.options)
            self.compare(str(step.connection), request, ours.scan(step.options), redis.scan(step.options))
            return
        for connection in (ours, redis):
            connection.send([request.words for request in step.requests])
        for index, request in enumerate(step.requests):
            self.compare(f"{step.connection}{' pipelined' * (index > 0)}", request, ours.read(), redis.read())

    def compare(self, label: str, request: Request, ours: Any, redis: Any) -> None:
        self.count += 1
        self.recent.append((label, request, ours))
        got, expected = (with_accepted_differences(request.normalize(reply)) for reply in (ours, redis))
        if got != expected:
            history = "\n".join(f"  [{label}] {' '.join(repr(word[:200])[1:] for word in request.words)} -> {reply!r}"
                                for label, request, reply in self.recent)
            raise AssertionError(f"{self.name}: the last reply differs\n{history}\nours:  {got!r}\nRedis: {expected!r}")


class RedisDifferentialTest(RedisClusterTest):
    options = {"allow_flush": True, "script_timeout": "30s"}
    redis: Address
    nodes: list[Address]

    @classmethod
    def setUpClass(cls) -> None:
        cls.redis = cls.start_redis()
        cls.nodes = [cls.start_redis()] if Options.self_check else cls.start_cluster()

    @classmethod
    def start_redis(cls) -> str:
        directory = tempfile.TemporaryDirectory(prefix="grey-redis-")
        cls.addClassCleanup(directory.cleanup)
        path = os.path.join(directory.name, "socket")
        with open(os.path.join(directory.name, "log"), "wb") as log:
            process = start_process(["redis-server", "--port", "0", "--unixsocket", path, "--save", "",
                                     "--dir", directory.name], log)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)

        def accepts() -> bool:
            with socket.socket(socket.AF_UNIX) as probe:
                return probe.connect_ex(path) == 0
        wait_until(accepts, 60, "redis-server accepts connections")
        with contextlib.closing(ExactConnection(path)) as connection:
            if b"redis_version:7.0." not in connection.call("INFO", "server"):
                raise unittest.SkipTest("the reference is Redis 7.0; other versions differ in details")
        return path

    @classmethod
    def start_cluster(cls) -> list[Address]:
        super().setUpClass()
        return [("127.0.0.1", node.redis_port) for node in cls.cluster.nodes]

    @contextlib.contextmanager
    def connect(self, node: int, protocol: int) -> Iterator[Pair]:
        """A connection to that node and one to Redis, with no keys on either server."""
        with contextlib.closing(ExactConnection(self.nodes[node % len(self.nodes)])) as ours, \
                contextlib.closing(ExactConnection(self.redis)) as redis:
            for connection in (ours, redis):
                connection.call("HELLO", protocol)
                self.assertEqual(connection.call("FLUSHALL"), Frame(b"+OK"))
            yield ours, redis

    def test_random_commands(self) -> None:
        self.assertGreater(len({shard_of(key, 8) for key in KEYS}), 3)
        count = 0
        for seed in Options.seeds:
            with self.subTest(seed=seed), self.connect(seed, 2 + seed % 2) as first, \
                    self.connect(seed + 1, 2 + seed // 2 % 2) as second:
                generator = Generator(seed, int(time.time()))
                comparison = Comparison([first, second], f"--seeds {seed} --episodes {Options.episodes}")
                for _ in range(Options.episodes):
                    for step in generator.episode():
                        comparison.run(step)
                for step in generator.final_state():
                    comparison.run(step)
                count += comparison.count
        report(f"{count} replies are equal")

    def test_accepted_differences_exist(self) -> None:
        if Options.self_check:
            self.skipTest("both servers are Redis")
        for difference in filter(lambda each: each.commands, DIFFERENCES):
            with self.subTest(difference.phrase), self.connect(0, 2) as pair:
                commands = [[word.strip("'") for word in text.split()] for text in difference.commands.split(";")]
                ours, redis = ([connection.call(*words) for words in commands][-1] for connection in pair)
                self.assertNotEqual(ours, redis)
                self.assertIn(difference.ours, repr(ours))


class DocumentationTest(unittest.TestCase):
    def test_accepted_differences_are_documented(self) -> None:
        with open(os.path.join(SOURCE_DIR, "docs/redis.md"), encoding="utf-8") as file:
            text = " ".join(file.read().split())
        self.assertEqual([each.phrase for each in DIFFERENCES if each.phrase not in text], [])


def seed_range(text: str) -> range:
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=seed_range)
    parser.add_argument("--episodes", type=int)
    parser.add_argument("--self-check", action="store_true")
    sys.argv[1:] = parser.parse_known_args(namespace=Options)[1]
    main()
