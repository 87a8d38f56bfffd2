#!/usr/bin/env python3
"""Watches, their tokens and Redis keyspace notifications continue across shard splits."""
import base64
import threading
import time
from collections import defaultdict
from urllib.parse import quote

from access_fixture import PATIENCE_S, AccessTest, Redis
from harness import main, shard_tags, wait_until
from watch_http_client import WatchClient

TAGS = shard_tags(8)  # one for each shard after two generations of splits of two shards
BIG = "x" * (512 << 10)


def token_version(token):
    return base64.urlsafe_b64decode(token + "==")[0]


def values_by_key(events):
    values = defaultdict(list)
    for event in events:
        values[event["key"]].append(event["value"].rstrip("x"))
    return dict(values)


class SplitWatchTest(AccessTest):
    def start(self, nodes, shards, notifications="", **options):
        def configure(node, sections):
            node.cluster.more = "runtime: {loops: 2}\n"  # a parent and its children are on different loops
            if notifications:
                sections["plugins"]["options"]["resp"]["notify_keyspace_events"] = notifications

        self.cluster = self.start_cluster(nodes, shards, options, configure)
        self.written = defaultdict(list)
        return self.cluster.nodes

    def split(self):
        def is_accepted():
            nonlocal response
            response = self.cluster.nodes[0].served(None, "POST", "/v1/cluster/split", {"shard": "all"})
            return response.status != 409  # a new cluster is still raising its feature level

        response = None
        wait_until(is_accepted, PATIENCE_S, lambda: f"a split: {response}", 0.1)
        self.assertLess(response.status, 300, response)
        path = f"/v1/cluster/jobs/{response.json()['job']}"
        wait_until(lambda: self.cluster.administer("GET", path)["done"], PATIENCE_S, "the split ends", 0.05)
        self.assertEqual(self.cluster.administer("GET", path)["phase"], "done")

    def watch(self, node, query):
        watch = WatchClient(node.api_port, quote(query, "=&/"))
        self.addCleanup(watch.close)
        self.assertEqual(watch.status, 200)
        if "initial" not in query:
            watch.line()
        return watch

    def refusal(self, node, query, token):
        return node.served(None, "GET", f"/v1/watch?{quote(query, '=/')}&since={token}")

    def put(self, key, padding=""):
        value = str(len(self.written[key]))
        self.cluster.put(quote(key), value + padding)
        self.written[key].append(value)

    def put_in_each_shard(self, padding=""):
        for tag in TAGS:
            self.put(f"w/{{{tag}}}", padding)

    def expect(self, watch, prefix="w/", events=()):
        """Each write once, in order. Call put_in_each_shard() first, so that a repeated event comes before the end."""
        expected = {key: values for key, values in self.written.items() if key.startswith(prefix)}
        events = list(events)
        events += watch.events(sum(map(len, expected.values())) - len(events))
        self.assertEqual(values_by_key(events), expected)

    def test_open_watches_and_old_tokens_pass_two_generations_under_writes(self):
        nodes = self.start(3, 2)
        queries = [("prefix=w/", "w/")] * 3
        queries += [(f"key=w/{{{tag}}}", f"w/{{{tag}}}") for tag in TAGS[:4]]
        queries += [(f"prefix=w/{{{tag}}}", f"w/{{{tag}}}") for tag in TAGS[4:]]
        watches = [self.watch(nodes[index % 3], query) for index, (query, _) in enumerate(queries)]
        tokens = [watch.token for watch in watches]
        stop = threading.Event()
        errors = []

        def write():
            try:
                while not stop.wait(0.02):
                    self.put_in_each_shard()
            except AssertionError as error:
                errors.append(error)

        self.put_in_each_shard()
        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.split()
            self.split()
        finally:
            stop.set()
            writer.join()
        self.assertEqual(errors, [])
        self.put_in_each_shard()
        for watch, token, (query, prefix) in zip(watches, tokens, queries):
            with self.subTest(query):
                self.expect(watch, prefix)
                self.assertEqual((token_version(token), token_version(watch.token)), (1, 2))
                self.expect(self.watch(nodes[1], f"{query}&since={token}"), prefix)
        # The token of a prefix also resumes a watch of one of its keys.
        self.expect(self.watch(nodes[2], f"{queries[5][0]}&since={tokens[0]}"), queries[5][1])

    def test_every_token_of_a_stream_resumes_it(self):
        node, = self.start(1, 2)
        watch = self.watch(node, "prefix=w/")
        for _ in range(2):
            self.put_in_each_shard()
            puts = [{"put": {"key": f"w/{{{tag}}}t", "value": str(len(self.written[f"w/{{{tag}}}t"]))}} for tag in TAGS]
            self.cluster.administer("POST", "/v1/txn", {"then": puts})
            for put in puts:
                self.written[put["put"]["key"]].append(put["put"]["value"])
            self.split()
        self.put_in_each_shard()
        first_token, events = watch.token, []
        while len(events) < sum(map(len, self.written.values())):
            events += watch.events(1)
            resumed = self.watch(node, f"prefix=w/&since={watch.token}")
            self.expect(resumed, events=events)
            resumed.close()
        # Transactions keep the parts that they had when they committed.
        replay, parts = self.watch(node, f"prefix=w/&since={first_token}"), []
        while len(parts) < 6:
            line = replay.until(lambda line: "txn" in line)[-1]
            parts.append((line["txn"]["shards"], len(line["events"])))
        self.assertEqual(sorted(parts), [(2, 4)] * 2 + [(4, 2)] * 4)

    def test_a_paused_watch_and_a_paused_listing_continue(self):
        node, = self.start(1, 1)
        paused = self.watch(node, "prefix=w/")
        for number in range(32):  # more than socket buffers hold
            self.put(f"w/big{number:02}", BIG)
        listing = self.watch(node, "prefix=w/&initial=true")
        events = listing.events(1)
        for _ in range(2):
            self.put("w/big00")
            self.put("w/big31")
            self.put_in_each_shard()
            self.split()
        self.put("w/big00")
        self.put_in_each_shard()
        self.expect(paused)

        lines = listing.until(lambda line: line.get("synced"))
        events += [event for line in lines for event in line.get("events", ())]
        self.put_in_each_shard()
        while {key: values[-1] for key, values in values_by_key(events).items()} != {
                key: values[-1] for key, values in self.written.items()}:
            events += listing.events(1)
        listed = values_by_key(events)
        for key, values in listed.items():
            self.assertEqual(values, self.written[key][-len(values):], key)
        self.assertEqual(listed["w/big00"], ["0", "1", "2", "3"], "it was listed before the splits")
        self.assertEqual(listed["w/big31"], ["2"], "it was listed after the splits")

    def test_idle_watches_stay_current_and_tokens_fit_only_their_keys(self):
        node, = self.start(1, 1, notifications="KA")
        left, right = (f"w/{{{tag}}}" for tag in shard_tags(2))
        watch = self.watch(node, f"key={left}&progress=100ms")
        with Redis(node) as redis, Redis(node) as subscriber:
            subscriber("SUBSCRIBE", f"__keyspace@0__:{right}")
            self.split()
            split_at = time.monotonic()
            watch.until(lambda line: token_version(line["token"]) == 2 and
                        line["behind_ms"] < 1000 * (time.monotonic() - split_at) - 500)
            redis("SET", right, "1")
            redis("DEL", right)
            self.assertEqual([subscriber._read_reply()[2] for _ in range(2)], ["set", "del"])
        for query in (f"key={right}", "prefix=w/"):
            self.assertIn(b"a watch of other keys", self.refusal(node, query, watch.token).body)

    def test_a_child_lowers_its_limit_only_after_the_inherited_history(self):
        node, = self.start(1, 1, kv={"watch_history": "1MiB"})
        key = f"w/{{{TAGS[0]}}}"
        before = self.watch(node, f"key={key}")
        before.close()
        for _ in range(8):
            self.put(key, "x" * 100_000)
        self.split()
        self.watch(node, f"key={key}").close()  # renews the area with half the limit
        self.put(key)
        self.expect(self.watch(node, f"key={key}&since={before.token}"))
        for _ in range(12):
            self.put(key, "x" * 100_000)
        self.assertEqual(self.refusal(node, f"key={key}", before.token).status, 410)
        # After a restart the node renews the area again.
        node.kill()
        node.start()
        self.cluster.wait_healthy(PATIENCE_S)
        after = self.watch(node, f"key={key}")
        after.close()
        for _ in range(8):
            self.put(key, "x" * 100_000)
        self.assertEqual(self.refusal(node, f"key={key}", after.token).status, 410)


if __name__ == "__main__":
    main()
