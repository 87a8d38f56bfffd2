#!/usr/bin/env python3
"""GET /v1/watch on real nodes: formats, resuming, limits, slow readers and access control."""
import base64
import time

from access_fixture import PATIENCE_S, AccessTest
from harness import main, shard_tags
from watch_http_client import WatchClient, wait_for_watches

SHARDS = 4
EVENT_STREAM = {"Accept": "text/event-stream"}


def changes(events):
    return [(event["type"], event["key"], event.get("value")) for event in events]


class WatchTest(AccessTest):
    def watch(self, node, query, headers=None, **more):
        """Retries while the cluster cannot serve it yet."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            watch = WatchClient(node.api_port, query, headers, **more)
            self.addCleanup(watch.close)
            if watch.status != 503 or time.monotonic() > deadline:
                return watch
            time.sleep(0.05)

    def started(self, *arguments, **named):
        """A watch whose first line has been read."""
        watch = self.watch(*arguments, **named)
        self.assertEqual(watch.status, 200)
        self.assertEqual(set(watch.line()), {"token", "behind_ms"})
        return watch


class Streams(WatchTest):
    @classmethod
    def setUpClass(cls):
        cls.first, cls.second, cls.third = cls.start_shared_cluster(3, SHARDS, {"http": {"idle_timeout": "1s"}}).nodes

    def test_puts_deletes_and_expiry_of_one_key(self):
        watch = self.started(self.second, "key=one")
        self.assertEqual(watch.response.headers["Content-Type"], "application/x-ndjson")
        self.assertTrue(watch.response.chunked)
        self.cluster.put("one/other", "unseen")
        etag = self.first.served(None, "PUT", "/v1/kv/one", b"\xff").etag
        self.assertEqual(watch.events(1),
                         [{"type": "put", "key": "one", "value_base64": "/w==", "revision": etag.strip('"')}])
        self.first.served(None, "DELETE", "/v1/kv/one")
        self.cluster.put("one?ttl=100ms", "a\nb")
        events = watch.events(3)
        self.assertEqual(changes(events), [("delete", "one", None), ("put", "one", "a\nb"), ("expired", "one", None)])
        self.assertRegex(events[1]["ttl"], r"^\d+ms$")

    def test_quiet_prefixes_make_progress_and_still_get_events(self):
        watches = [self.started(self.second, f"prefix=quiet{number}/&progress=100ms") for number in range(3)]
        for _ in range(3):  # by then they share their polls
            self.cluster.put("unwatched", "1")
            watches[0].until(lambda line, before=watches[0].token: line["token"] != before)
        for number, watch in enumerate(watches):
            self.cluster.put(f"quiet{number}/key", "1")
            self.assertEqual(changes(watch.events(1)), [("put", f"quiet{number}/key", "1")])

    def test_a_transaction_marks_its_parts(self):
        watch = self.started(self.third, "prefix=txn/")
        puts = [{"put": {"key": f"txn/{{{tag}}}", "value": "1"}} for tag in shard_tags(SHARDS)[:2]]
        self.cluster.administer("POST", "/v1/txn", {"then": puts})
        first, second = (watch.until(lambda line: "events" in line)[-1] for _ in puts)
        self.assertEqual(first["txn"], second["txn"])
        self.assertEqual(first["txn"]["shards"], 2)

    def test_an_initial_listing_has_no_token_until_it_is_synced(self):
        keys = [f"list/{number:02}" for number in range(20)]
        for key in keys:
            self.cluster.put(key, "1")
        watch = self.watch(self.second, "prefix=list/&initial=true")
        *listing, _ = watch.until(lambda line: line.get("synced"))
        self.assertFalse([line for line in listing if "token" in line])
        self.assertEqual(sorted(event["key"] for line in listing if line.get("initial") for event in line["events"]),
                         keys)
        self.cluster.put("list/new", "2")
        resumed = self.started(self.third, f"prefix=list/&since={watch.token}")
        self.assertEqual(changes(resumed.events(1)), [("put", "list/new", "2")])

    def test_each_node_resumes_where_another_stopped(self):
        watch = self.started(self.first, "prefix=resume/")
        for node in (self.second, self.third, self.first):
            watch.close()
            keys = [f"resume/{node.id}/{number}" for number in range(10)]
            for key in keys:
                self.cluster.put(key, "1")
            watch = self.started(node, f"prefix=resume/&since={watch.token}")
            self.assertEqual(sorted(event["key"] for event in watch.events(len(keys))), keys)

    def test_server_sent_events_resume_with_last_event_id(self):
        self.cluster.put("sse", "1")
        watch = self.watch(self.first, "key=sse&initial=true", EVENT_STREAM)
        self.assertEqual(changes(watch.events(1)), [("put", "sse", "1")])
        self.assertIsNone(watch.event_id)
        watch.until(lambda line: line.get("synced"))
        self.assertEqual(watch.event_id, watch.token)
        self.cluster.put("sse", "2")
        self.cluster.put("sse", "3")
        resumed = self.started(self.second, "key=sse&initial=true", {**EVENT_STREAM, "Last-Event-ID": watch.event_id})
        self.assertEqual([event["value"] for event in resumed.events(2)], ["2", "3"])

    def test_progress_and_the_idle_timeout(self):
        silent = self.started(self.first, "key=quiet", version="1.0")
        self.assertFalse(silent.response.chunked)
        ticking = self.started(self.first, "key=quiet&progress=500ms")
        for _ in range(6):
            self.assertEqual(set(ticking.line()), {"token", "behind_ms"})
        self.cluster.put("quiet", "1")
        self.assertEqual(changes(silent.events(1)), [("put", "quiet", "1")])

    def test_a_pipelined_write_takes_effect_first(self):
        self.cluster.put("piped", "0")
        watch = self.watch(self.first, "key=piped&initial=true",
                           pipelined=b"PUT /v1/kv/piped HTTP/1.1\r\nContent-Length: 1\r\n\r\n1")
        self.assertEqual(changes(watch.events(1)), [("put", "piped", "1")])

    def test_bad_input(self):
        token = self.started(self.first, "prefix=bad/").token
        for query in ("", "key=a&prefix=a", "key=a&progress=0s", "key=a&since=%00", "prefix=bad/&since=AAAA",
                      f"prefix=bad/&since={token[:-3]}", f"prefix=bad/&since={token}&initial=true"):
            with self.subTest(query=query):
                response = self.first.served(None, "GET", f"/v1/watch?{query}")
                self.assertEqual((response.status, response.error_code()), (400, "bad_request"), response)

    def test_a_stopping_node_ends_its_streams_with_a_token(self):
        watch = self.started(self.third, "prefix=drain/")
        self.cluster.put("drain/1", "1")
        watch.events(1)
        self.addCleanup(lambda: self.third.start() and self.cluster.wait_healthy(PATIENCE_S))
        self.assertEqual(self.third.stop(PATIENCE_S), 0)
        *_, progress, last = watch.until(lambda line: "error" in line)
        self.assertEqual((last["error"]["code"], watch.line()), ("starting", None))
        self.cluster.put("drain/2", "2")
        resumed = self.started(self.first, f"prefix=drain/&since={progress['token']}")
        self.assertEqual(changes(resumed.events(1)), [("put", "drain/2", "2")])


class Limits(WatchTest):
    def test_max_watches_and_disconnects(self):
        node = self.start_cluster(1, 1, {"kv": {"max_watches": 2}}).nodes[0]
        watches = [self.started(node, "key=a") for _ in range(2)]
        refused = node.call(None, "GET", "/v1/watch?key=a")
        self.assertEqual((refused.status, refused.error_code()), (429, "busy"))
        watches[0].close()
        wait_for_watches(node, 1)
        self.started(node, "key=a")

    def test_a_token_older_than_the_history_gets_410(self):
        cluster = self.start_cluster(1, 1, {"kv": {"watch_history": "1MiB"}})
        watch = self.started(cluster.nodes[0], "key=a")
        watch.close()
        for _ in range(40):
            cluster.put("a", "x" * 100_000)
        response = cluster.nodes[0].served(None, "GET", f"/v1/watch?key=a&since={watch.token}")
        self.assertEqual((response.status, response.error_code()), (410, "compacted"))

    def test_a_reader_that_pauses_misses_nothing_and_holds_up_no_other(self):
        cluster = self.start_cluster(1, 1)
        slow, healthy = (self.started(cluster.nodes[0], "key=a") for _ in range(2))
        values = [bytes([255 - number]) * (1 << 20) for number in range(16)]  # more than socket buffers hold
        for value in values:
            cluster.put("a", value)
            self.assertTrue(base64.b64decode(healthy.events(1)[0]["value_base64"]) == value)
        self.assertTrue([base64.b64decode(event["value_base64"]) for event in slow.events(len(values))] == values)

    def test_losing_the_permission_ends_the_stream(self):
        cluster = self.start_cluster(1, 1)
        cluster.enable()
        secrets = [cluster.create_identity(name, read=["app/"]) for name in ("revoked", "narrowed", "kept")]
        revoked, narrowed, kept = (self.started(cluster.nodes[0], "prefix=app/", {"Authorization": f"Bearer {secret}"})
                                   for secret in secrets)
        cluster.administer("DELETE", "/v1/access/tokens/revoked")
        cluster.set_role("narrowed", read=["app/public/"])
        cluster.put("app/secret", "1")
        self.assertEqual(changes(kept.events(1)), [("put", "app/secret", "1")])
        for watch, code in ((revoked, "unauthenticated"), (narrowed, "forbidden")):
            last = watch.until(lambda line: "error" in line or "events" in line)[-1]
            self.assertEqual(last.get("error", {}).get("code"), code, last)
            self.assertIsNone(watch.line())


if __name__ == "__main__":
    main()
