#!/usr/bin/env python3
"""What common clients send: revisions in either form, `+` in queries, an EventSource, numbers from Lua."""
from access_fixture import PATIENCE_S, AccessTest, Redis
from harness import main, wait_until
from watch_http_client import WatchClient, wait_for_watches

EVENT_STREAM = {"Accept": "text/event-stream"}


class Defaults(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(1).nodes[0]

    def setUp(self):
        self.client = self.node.client(PATIENCE_S)
        self.addCleanup(self.client.close)

    def test_conditional_headers_take_bare_revisions(self):
        old = self.node.served(None, "PUT", "/v1/kv/header", "1").etag.strip('"')
        self.assertEqual(self.client.request("GET", "/v1/kv/header", headers={"If-None-Match": old}).status, 304)
        written = self.client.put("header", "2", headers={"If-Match": old})
        self.assertEqual(written.status, 200)
        self.assertEqual(self.client.put("header", "3", headers={"If-Match": old}).status, 412)
        self.assertEqual(self.client.get("header").body, b"2")
        either = old + ", " + written.etag.strip('"')
        self.assertEqual(self.client.delete("header", headers={"If-Match": either}).status, 204)

    def test_a_batch_takes_every_form_of_a_revision(self):
        def put(revision):
            operation = {"put": {"key": "batch", "value": "v", "if_match": revision}}
            return self.client.request("POST", "/v1/batch", {"ops": [operation]})

        revision = self.node.served(None, "PUT", "/v1/kv/batch", "1").etag.strip('"')
        for form in (str, int, lambda text: f'"{text}"'):
            stale, revision = form(revision), put(form(revision)).json()["results"][0]["revision"]
            self.assertEqual(put(stale).json()["results"][0]["error"]["code"], "condition_failed")
        for malformed in (-1, 1.5, 2 ** 64, None, True, "", '"', '""', '"1', 'W/"1"', " 1"):
            self.assertEqual(put(malformed).status, 400, malformed)

    def test_greyctl_takes_quoted_revisions(self):
        etag = self.node.served(None, "PUT", "/v1/kv/cli", "1").etag
        self.node.greyctl(None, "kv", "txn", "--if", f"cli revision {etag}", "--then", "put cli 2")
        self.assertEqual(self.client.get("cli").body, b"2")
        self.node.greyctl(None, "kv", "del", "cli", "--if-match", self.client.get("cli").etag)

    def test_a_raw_plus_is_a_plus_sign_and_warns(self):
        self.cluster.put("team+a/plus", "v")
        self.cluster.put("team%20a/space", "v")
        listing = self.cluster.administer("GET", "/v1/kv?prefix=team+a/")
        self.assertEqual([item["key"] for item in listing["items"]], ["team+a/plus"])
        self.assertIn("%20", listing["warning"])
        self.assertEqual(self.cluster.administer("GET", "/v1/kv?prefix=team+a/&count_only=true"),
                         {"count": 1, "warning": listing["warning"]})
        self.assertEqual(self.cluster.administer("GET", "/v1/kv?prefix=team%2Ba/"), {"items": listing["items"]})
        self.assertEqual(self.cluster.administer("DELETE", "/v1/kv?prefix=team+a/"),
                         {"deleted": 1, "more": False, "warning": listing["warning"]})
        self.assertEqual(self.client.get("team a/space").status, 200)

    def test_lua_numbers_reach_commands_as_in_redis_7_2(self):
        self.cluster.put("ready", "v")
        with Redis(self.node) as redis:
            script = "redis.call('set', 'price', 19.99) return redis.call('get', 'price')"
            self.assertEqual(redis("EVAL", script, 0), "19.99")
            self.assertEqual(redis("EVAL", "return redis.call('incrby', 'n', -tonumber('0'))", 0), 0)


class FormDecoding(AccessTest):
    def test_a_plus_is_a_space_only_in_queries(self):
        cluster = self.start_cluster(1, options={"http": {"plus_is_space": True}})
        cluster.put("team+a/plus", "v")
        cluster.put("team%20a/space", "v")
        watch = WatchClient(cluster.nodes[0].api_port, "prefix=team+a/&initial=true")
        self.addCleanup(watch.close)
        self.assertEqual([event["key"] for event in watch.events(1)], ["team a/space"])
        self.assertEqual(cluster.administer("DELETE", "/v1/kv?prefix=team+a/"), {"deleted": 1, "more": False})
        self.assertEqual(list(cluster.contents()), ["team+a/plus"])
        self.assertEqual(cluster.administer("GET", "/v1/kv?prefix=team%2Ba/&count_only=true"), {"count": 1})


class EventSource(AccessTest):
    def watch(self, node, headers):
        watch = WatchClient(node.api_port, "prefix=config/&timeout=1s", headers)
        self.addCleanup(watch.close)
        return watch

    def open_stream(self, node, headers):
        """Reconnects as a browser does, which gives up on any status but 200."""
        def opened():
            watch = self.watch(node, {**EVENT_STREAM, **headers})
            self.assertEqual(watch.status, 200)
            return None if "error" in watch.line() else watch

        return wait_until(opened, PATIENCE_S, "an open stream", 0.1)

    def assert_retryable_event(self, watch):
        self.assertEqual((watch.status, watch.response.headers["Content-Type"]), (200, "text/event-stream"))
        self.assertTrue(watch.line()["error"]["retryable"])
        self.assertIsNone(watch.line())

    def test_it_keeps_its_position_through_an_outage(self):
        cluster = self.start_cluster(3, 1)
        node = cluster.nodes[0]
        position = {"Last-Event-ID": self.open_stream(node, {}).event_id}
        for each in cluster.nodes:
            each.kill()
        node.start()
        wait_until(node.has_started, PATIENCE_S, "the node's start")
        self.assertEqual(self.watch(node, position).status, 503)
        refused = self.watch(node, {**EVENT_STREAM, **position})
        self.assert_retryable_event(refused)
        self.assertEqual(refused.event_id, position["Last-Event-ID"])
        cluster.nodes[1].start()
        cluster.put("config/a", "1")
        self.assertEqual(self.open_stream(node, position).events(1)[0]["key"], "config/a")

    def test_it_reconnects_at_the_connection_limit(self):
        def one_loop(node, _):
            node.cluster.more = "runtime: {loops: 1}\n"

        node = self.start_cluster(1, options={"http": {"max_connections": 2}}, configure=one_loop).nodes[0]
        self.open_stream(node, {})
        self.open_stream(node, {})
        wait_for_watches(node, 2)
        self.assertEqual(self.watch(node, {}).status, 429)
        self.assert_retryable_event(self.watch(node, EVENT_STREAM))


if __name__ == "__main__":
    main()
