#!/usr/bin/env python3
"""All clients work at once through kills, pauses, dropped responses and a rolling restart."""
import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from fault_proxy import DROP_RESPONSE, FORWARD
from fixture import ClientTest, Run, drivers
from remote import Op

from harness import Node, Settings, main, report, shard_of, wait_until

INCREMENTS = int(os.getenv("GREY_TEST_INCREMENTS", "10000"))  # per client; a multiple of 400
SAMPLE_INCREMENTS = 2000
CALLERS = 80  # more than a session's window
PHASES = 5
SHARDS = 4
PATIENCE_S = 300


class Load:
    """One client's increments, and its writes to a mirrored prefix under a lock that all clients share."""

    def __init__(self, run, pool):
        self.run = run
        # To save time, Go takes the full load only when it runs alone, as in go_race_test.py.
        is_light = Settings.sample or (run.driver.name == "go" and len(drivers()) > 1)
        self.total = min(INCREMENTS, SAMPLE_INCREMENTS) if is_light else INCREMENTS
        self.client = run.connect(timeout=PATIENCE_S)
        self.mirror = self.client.mirror("mirrored/")
        self.is_stopping = threading.Event()
        self.increments = []
        self.turns = []
        self.locking = pool.submit(self.take_turns)
        for proxy in run.proxies:
            proxy.rule = lambda _: DROP_RESPONSE if random.random() < 0.02 else FORWARD

    def start_increments(self):
        repeat = self.total // PHASES // CALLERS
        self.increments += [self.client.start("incr", self.run.name, repeat=repeat) for _ in range(CALLERS)]

    def finish_increments(self):
        return sorted(value for caller in self.increments for value in caller.result(PATIENCE_S))

    def take_turns(self):
        while not self.is_stopping.wait(0.05):
            held = self.client.lock("shared", ttl=6)
            token = held.fencing_token()
            key, other = (f"mirrored/{number}" for number in random.sample(range(20), 2))
            done = self.client.txn([held.guard()], [Op.add("turns", 1), Op.put(key, str(token)), Op.delete(other)])
            if done.succeeded():
                self.turns.append((int(done.result(0).value), token))
            held.release()


class Faults(ClientTest):
    @classmethod
    def setUpClass(cls):
        cls.start_shared_cluster(3, SHARDS)

    def restart(self, node):
        node.stop()
        node.start()
        self.cluster.wait_healthy()

    def leader_of(self, key):
        first = self.cluster.nodes[0]
        return self.cluster.node_named(
            wait_until(lambda: self.cluster.shard_leaders(first)[shard_of(key, SHARDS)], PATIENCE_S, "a leader"))

    def phase(self, loads, fault):
        """Starts the fault while every client's increments are in flight."""
        counts = [sum(len(proxy.seen) for proxy in load.run.proxies) for load in loads]
        for load in loads:
            load.start_increments()
        for load, count in zip(loads, counts):
            wait_until(lambda: sum(len(proxy.seen) for proxy in load.run.proxies) > count + CALLERS // 2,
                       PATIENCE_S, "requests")
        fault()
        for load in loads:
            load.finish_increments()

    def test_nothing_is_lost_or_repeated(self):
        cluster = self.cluster
        pool = self.enterContext(ThreadPoolExecutor(len(drivers())))
        loads = [Load(self.enterContext(Run(driver, "counter", cluster)), pool) for driver in drivers()]
        for load in loads:
            self.addCleanup(load.is_stopping.set)

        for fail, recover in ((Node.kill, Node.start), (Node.pause, Node.resume)):
            node = self.leader_of(random.choice(loads).run.name)
            self.phase(loads, lambda: fail(node))
            recover(node)
            cluster.wait_healthy()
        for node in cluster.nodes:
            self.phase(loads, lambda: self.restart(node))

        wait_until(lambda: all(len(load.turns) > 1 or load.locking.done() for load in loads), PATIENCE_S, "turns")
        for load in loads:
            load.is_stopping.set()
        for load in loads:
            load.locking.result(PATIENCE_S)
        stored = {key: value.encode() for key, (value, *_) in cluster.contents().items()}
        mirrored = {key: value for key, value in stored.items() if key.startswith("mirrored/")}
        for load in loads:
            with self.subTest(load.run.driver.name):
                self.assertTrue(load.finish_increments() == list(range(1, load.total + 1)), "wrong sums")
                self.assertEqual(stored[load.run.name], b"%d" % load.total)
                wait_until(lambda: dict(load.mirror.snapshot()) == mirrored, PATIENCE_S, "the mirror equals the store")
                dropped = sum(proxy.dropped for proxy in load.run.proxies)
                self.assertGreater(dropped, 0)
                report(f"{load.run.driver.name}: {dropped} dropped responses, {len(load.turns)} turns with the lock")
        numbers, tokens = zip(*sorted(turn for load in loads for turn in load.turns))
        self.assertEqual(list(numbers), list(range(1, int(stored["turns"]) + 1)))
        self.assertEqual(list(tokens), sorted(set(tokens)))


if __name__ == "__main__":
    main()
