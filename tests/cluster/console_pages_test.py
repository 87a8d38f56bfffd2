"""The console's cluster pages on a healthy cluster: content, keyboard use, themes and sign-in."""
import re

import browser
from access_fixture import PATIENCE_S
from console_fixture import ConsoleTest
from harness import Settings

# Replaces the responses for one path, for states that a small real cluster cannot hold still.
REPLACE_DOCUMENT = """
const [path, body] = arguments;
window.realFetch ??= window.fetch;
window.fetch = async (url, options) => (url === path ? Response.json(body) : realFetch(url, options));
"""

# The number of pixels in the first chart that have the colour of its second line.
COUNT_ERROR_PIXELS = """
const canvas = document.querySelector("canvas");
const colour = Chart.getChart(canvas).data.datasets[1].borderColor.trim().slice(1);
const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height * 0.7);
const matches = (at) => colour.match(/../g).every((part, i) => Math.abs(data[at + i] - parseInt(part, 16)) < 40);
return data.filter((_, at) => at % 4 === 0 && matches(at)).length;
"""

# Every request of a node fails, at a constant rate.
FAIL_ALL_REQUESTS = """
const stats = arguments[0];
const original = fetch;
window.fetch = async (url, options) => {
  if (url !== "/v1/cluster/stats") return original(url, options);
  const total = Math.round(performance.now());
  Object.assign(stats.nodes[0], {started_ms: 1, requests_total: total, errors_total: total});
  return Response.json(stats);
};
"""


class ZonedCluster(browser.ConsoleCluster):
    """node-1 and node-2 are in the zone east, all others in west."""

    def config_of(self, node):
        zone = "east" if node.index < 2 else "west"
        return super().config_of(node).replace(f"id: {node.id}", f"id: {node.id}\n  zone: {zone}", 1)


def synthetic_stats(node_count, shard_count):
    """A healthy cluster in five zones."""
    ids = [f"node-{index + 1}" for index in range(node_count)]
    shards = []
    for shard in range(shard_count):
        hosts = [ids[(shard + offset) % node_count] for offset in range(3)]
        replicas = [{"node": host, "role": "leader" if host == hosts[0] else "follower", "healthy": True, "lag": 0,
                     "state": "replicate", "received_bytes": 0} for host in hosts]
        shards.append({"shard": shard, "leader": hosts[0], "has_quorum": True, "has_write_quorum": True,
                       "estimated_keys": shard,
                       "estimated_bytes": shard * 7919 % 1000 * 10**6, "reads_per_s": shard % 97, "writes_per_s": 1,
                       "lag": 0, "target": hosts, "moving": False, "waits_for": None, "replicas": replicas})
    nodes = [{"id": each, "zone": "abcde"[index % 5], "responded": True} for index, each in enumerate(ids)]
    losses = [{"id": each, "stops": [], "stops_control": False, "unknown": []} for each in ids]
    return {"node": ids[0], "nodes": nodes, "shards": shards, "load_complete": True, "replication_factor": 3,
            "loss": {"nodes": losses, "zones": []}}


class HealthyClusterTest(ConsoleTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster = ZonedCluster(shards=8, tls=True)
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        cls.cluster.start().wait_healthy(PATIENCE_S)
        cls.node = cls.cluster.nodes[0]

    def test_pages_show_the_cluster_and_charts_keep_their_history(self):
        page = self.browser
        page.open(self.node)
        page.find("#health", "Healthy")
        page.find(".figure", "3 / 3")
        page.find(".notice", "loss of zone east")

        def shows_requests():
            self.cluster.put("key", "value")
            return re.search(r"p99 \d", "".join(page.texts(".chart-legend li")))

        page.wait(shows_requests, "a latency in the legend")
        self.visit_pages("tls")
        page.find("[aria-label=Certificates] tr", "Node certificate")
        page.find("[aria-label=Plugins] tr", "raft")
        page.go("#/")
        page.find("#health")
        self.assertGreater(page.run("return Math.max(...Chart.getChart(document.querySelector('canvas'))"
                                    ".data.datasets[0].data.map((point) => point.y))"), 0)

    def test_selecting_a_node_or_zone_shows_what_its_loss_would_stop(self):
        page = self.browser
        page.open(self.node, "#/shards")
        page.click(".place", "node-3")
        page.find("#verdict", "Nothing would stop")
        page.click(".place", "Zone east")
        page.find("#verdict", "8 shards would stop")
        page.find("#details", "control group would lose its quorum")
        page.wait(lambda: len(page.find_all("#shard-map .stops")) == 24, "all replicas marked")
        self.capture("shards-zone-loss")
        page.driver.refresh()
        page.find("#details h2", "If zone east is lost")

    def test_keyboard_use_survives_updates(self):
        page = self.browser
        page.open(self.node)
        page.find("#health")
        self.tab_to("Shards")
        page.press("ENTER")
        page.find(".cell")
        self.tab_to("Replicas on node-2")
        page.press("ARROW_RIGHT", "ARROW_RIGHT")
        page.find("#details h2", "Shard 1")
        page.resize(browser.WIDTH, 300)
        self.addCleanup(page.resize, browser.WIDTH, browser.HEIGHT)
        page.run("scrollTo(0, 60); getSelection().selectAllChildren(document.querySelector('#details h2'))")
        self.wait_for_poll()
        self.assertEqual(self.focused(), "Replicas on node-2")
        self.assertEqual(page.run("return [scrollY, String(getSelection())]"), [60, "Shard 1"])
        page.press("END")
        page.find("#details h2", "Shard 7")
        page.press("ESCAPE")
        page.find("#details h2", "8 shards")

        page.go("#/members")
        page.find("#add-member")
        self.tab_to("Remove node-3")
        page.press("ENTER")
        page.find("dialog", "node-3 cannot be removed now")
        self.assertEqual(page.find_all("dialog [type=submit]"), [])
        page.press("ESCAPE")
        page.wait_gone("dialog")
        self.assertEqual(self.focused(), "Remove node-3")

    def test_the_theme_follows_the_system_until_it_is_toggled(self):
        page = self.browser
        page.open(self.node)
        page.find("html[data-theme=light]")
        page.set_theme("dark")
        page.find("html[data-theme=dark]")
        page.set_theme("light")
        page.click("#theme", "Dark")
        page.driver.refresh()
        page.find("html[data-theme=dark]")

    def test_a_map_of_1000_shards_on_50_nodes(self):
        page = self.browser
        stats = synthetic_stats(50, 1000)
        moving = stats["shards"][999]
        moving.update(moving=True, waits_for="<b>a snapshot</b>", target=[*moving["target"][:2], "node-9"])
        stats["shards"][5]["replicas"][1].update(healthy=False, lag=5000)
        stats["loss"]["nodes"][1]["unknown"] = [1]
        stats["loss"]["nodes"][2]["stops_control"] = None
        page.open(self.node, "#/shards")
        page.run(REPLACE_DOCUMENT, "/v1/cluster/stats", stats)
        page.find("#details h2", "1,000 shards")
        counts = [len(page.find_all(f"#shard-map .{name}")) for name in ("leader", "behind", "arriving", "leaving")]
        self.assertEqual(counts, [1000, 1, 1, 1])
        page.fill("#find-shard", "999")
        page.find("#details", "<b>a snapshot</b>")
        self.assert_fits()
        self.capture("shards-50-nodes")
        for node in ("node-2", "node-3"):
            page.go(f"#/shards?node={node}")
            page.find("#details h2", node)
            page.find("#verdict", "The effect is unknown")

    def test_a_zone_whose_nodes_are_all_down_is_down(self):
        page = self.browser
        stats = synthetic_stats(10, 10)
        for index in (0, 5, 1):
            stats["nodes"][index]["responded"] = False
        page.open(self.node, "#/shards")
        page.run(REPLACE_DOCUMENT, "/v1/cluster/stats", stats)
        page.find("[data-key='zone a'] .badge", "down")
        self.assertEqual(len(page.find_all(".zone-head .badge")), 1)
        self.capture("shards-zone-down")

    def test_the_error_line_is_visible_when_all_requests_fail(self):
        page = self.browser
        page.open(self.node)
        page.run(FAIL_ALL_REQUESTS, synthetic_stats(1, 1))
        page.find("canvas")
        page.wait(lambda: page.run(COUNT_ERROR_PIXELS) > 25, "a visible error line")
        self.capture("overview-errors")

    def test_a_shard_short_of_replicas_or_of_its_write_quorum_is_not_healthy(self):
        page = self.browser
        stats = synthetic_stats(3, 3)
        for field in ("replicas", "target"):
            stats["shards"][1][field].pop()
        stats["shards"][2]["has_write_quorum"] = False
        page.open(self.node, "#/shards")
        page.run(REPLACE_DOCUMENT, "/v1/cluster/stats", stats)
        page.find("#details", "Under-replicated (1)")
        for shard, state in enumerate(("Healthy", "Under-replicated", "Below write_quorum")):
            page.go(f"#/shards?shard={shard}")
            page.find("#details .badge", state)

    def test_the_busiest_key_and_client_are_named_and_the_key_opens(self):
        page = self.browser
        page.open(self.node, "#/shards")

        def is_listed():
            with self.node.client() as client:
                for _ in range(50):
                    client.request("GET", "/v1/kv/popular")
            return "popular" in page.run("return document.querySelector('#busiest')?.innerText ?? ''")

        page.wait(is_listed, "the busiest key")
        page.find("[aria-label='Busiest clients']", "127.0.0.1")
        self.assertTrue(page.find_all("#busiest a[href='#/keys?key=popular']"))

    def test_busy_keys_stay_text_and_may_be_hidden(self):
        page = self.browser
        rates = {"shard": 1, "reads_per_s": 3000, "writes_per_s": 0.25}
        keys = [{"key": "<b>bold</b>\u202e"}, {"key_base64": "/2s="}, {"key": None},
                {"key": "k" * 256, "truncated": True}]
        stats = synthetic_stats(3, 3) | {
            "busiest_complete": False, "busiest_keys": [each | rates for each in keys],
            "busiest_clients": [{"identity": "cert:<i>web</i>", "address": "::1"} | rates]}
        page.open(self.node, "#/shards")
        page.run(REPLACE_DOCUMENT, "/v1/cluster/stats", stats)
        for text in (r"<b>bold</b>\u{202e}", r"\xffk", "No read permission", "k\u2026", "cert:<i>web</i>",
                     "Omits the clients of some nodes"):
            page.find("#busiest", text)
        self.assertEqual(len(page.find_all("#busiest th a")), 2, "only complete names are links")
        self.assert_fits()
        self.capture("shards-busiest")

    def test_restarts_and_missing_nodes_make_gaps_in_the_history(self):
        def node(name, total, started=1):
            return {"id": name, "started_ms": started, "requests_total": total, "errors_total": 0,
                    "latency": {"bounds_ms": [1, 3], "counts": [0, total, 0]}}

        samples = [
            (0, [node("a", 0), node("b", 9000)]),
            (2, [node("a", 20), node("b", 9020)]),
            (4, [node("a", 40), {"id": "b"}]),
            (6, [node("a", 60), {"id": "b"}]),
            (8, [node("a", 80), node("b", 9900)]),
            (10, [node("a", 500, started=2), node("b", 9920)]),
            (12, [node("a", 0, started=2), node("b", 9940)]),
            (14, [node("a", 0, started=2), node("b", 9940)]),
            (99, [node("a", 700, started=2), node("b", 9940)]),
        ]
        self.browser.open(self.node)
        history = self.browser.run("""
            const history = new (await import("/ui/cluster/metric_history.js")).MetricHistory();
            for (const [seconds, nodes] of arguments[0]) history.add(seconds * 1000, nodes);
            return history.samples.map((sample) => [sample.requests, sample.p50]);""", samples)
        gap = [None, None]
        self.assertEqual(history, [gap, [20, 2], gap, [10, 2], gap, gap, gap, [0, None], gap, gap])

    def test_polling_does_not_overlap_and_pauses_in_a_hidden_tab(self):
        self.browser.open(self.node)
        counts = self.browser.run("""
            const { Feed } = await import("/ui/feed.js");
            const pause = () => new Promise((done) => setTimeout(done, 50));
            const hide = (value) => {
              Object.defineProperty(document, "hidden", { value, configurable: true });
              document.dispatchEvent(new Event("visibilitychange"));
            };
            const pending = [];
            const realFetch = fetch;
            window.fetch = (url, options) =>
              url === "/slow" ? new Promise((done) => pending.push(done)) : realFetch(url, options);
            const feed = new Feed("/slow");
            const counts = [];
            feed.watch(1, new AbortController().signal, () => {});
            const respond = () => pending[0](Response.json({}));
            for (const step of [() => {}, () => feed.refresh(), () => hide(true), respond]) {
              step();
              await pause();
              counts.push(pending.length);
            }
            hide(false);
            while (pending.length < 2) await pause();
            return counts;""")
        self.assertEqual(counts, [1, 1, 1, 1])

    def test_problems_of_newer_and_older_releases(self):
        page = self.browser
        page.open(self.node)
        status = self.node.document("/v1/cluster/status")
        status.update(problems=["a fault"], findings=[
            {"id": "something.new", "cause": "a fault", "remedy": "Repair it.", "command": "true", "run_on": "node-2"}])
        page.run(REPLACE_DOCUMENT, "/v1/cluster/status", status)
        page.find(".problem", "Repair it. Run the command on node-2.")
        del status["findings"]
        page.run(REPLACE_DOCUMENT, "/v1/cluster/status", status)
        page.find(".problem", "greyctl doctor --endpoint")


class SingleNodeTest(ConsoleTest):
    def test_a_cluster_that_has_not_formed(self):
        cluster = browser.ConsoleCluster()
        self.own(cluster)
        node = cluster.nodes[0].start()
        self.browser.wait(lambda: node.state() == "unavailable", "the node responds")
        self.browser.open(node)
        self.browser.find(".problem", "Start greyd on the named peers")
        self.visit_pages("unformed")
        self.browser.find(".empty", "No nodes yet")

    def test_a_real_map_of_1000_shards(self):
        cluster = self.start_cluster(count=1, shards=1000)
        page = self.browser
        page.open(cluster.nodes[0], "#/shards?shard=999")
        page.find("#details", "Healthy")
        self.assertEqual(len(page.find_all("#shard-map .leader")), 1000)
        self.assert_fits()

    def test_signing_in(self):
        cluster = self.start_cluster(count=1)
        node = cluster.nodes[0]
        viewer = cluster.create_identity("viewer", cluster="read")
        shop = cluster.create_identity("shop", read=["shop/"])
        cluster.put("shop/apples", "3")
        cluster.enable()
        page = self.browser

        def sign_in(token):
            page.fill("#token", token)
            page.press("ENTER")

        page.open(node, "#/members")
        page.find("#sign-in", "not encrypted")
        self.capture("sign-in")
        sign_in("grey_é")
        page.find("[role=alert]", "not a token")
        sign_in("grey_wrong")
        page.find("[role=alert]", "wrong")
        self.assertEqual(page.run("return sessionStorage.length"), 0)
        sign_in(viewer)
        page.find("#identity", "token:viewer")
        page.find("main", "Changes need cluster write permission")
        self.assertEqual(page.find_all("main button"), [])
        self.assertEqual(page.run("return [localStorage.length, document.cookie]"), [0, ""])
        self.assertEqual(self.count_requests(viewer), 0)
        page.driver.refresh()
        page.find("tr[data-key=node-1]")

        cluster.administer("DELETE", "/v1/access/tokens/viewer")
        page.find("#sign-in", "You were signed out")
        self.assertEqual(page.run("return sessionStorage.length"), 0)
        denials = len(cluster.audit("denial"))
        sign_in(shop)
        page.find("#denied", "token:shop lacks cluster read")
        self.capture("denied")
        page.click("#denied a")
        page.find("main", "shop/")
        self.assertEqual([event for event in cluster.audit("denial")[denials:] if "shop" in str(event)], [])
        page.click("#sign-out")
        page.find("#sign-in")
        self.assertEqual(page.run("return sessionStorage.length"), 0)

        # An identity that needs no token, as with a client certificate, skips the form.
        cluster.administer("POST", "/v1/access/grants", {"identity": "anonymous", "roles": ["viewer"]})
        page.open(node)
        page.find("#health", "Healthy")
        page.click("#open-sign-in")
        page.click("#sign-in button", "Cancel")
        page.find("#health", "Healthy")


if __name__ == "__main__":
    browser.main()
