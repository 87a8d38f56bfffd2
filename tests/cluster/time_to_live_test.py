#!/usr/bin/env python3
"""Keys with a time to live, in nodes that all crash meanwhile: none goes early, and each goes by itself."""
import time

from harness import ClusterTest, main, report, wait_until

SHORT_S = 6
HOUR_MS = 3600 * 1000


class TimeToLiveTest(ClusterTest):
    def test_crashes_make_no_key_go_early_nor_stay(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        first, second, third = cluster.nodes
        with first.client() as client:
            # For a moment after its founding a cluster answers 503 to them.
            wait_until(lambda: client.put("short-0", "v", f"?ttl={SHORT_S}s").status < 300, 60, "the first one is kept")
            began = time.monotonic()
            for i in range(40):
                self.assertLess(client.put(f"short-{i}", "v", f"?ttl={SHORT_S}s").status, 300)
                self.assertLess(client.put(f"long-{i}", "v", "?ttl=1h").status, 300)
                self.assertLess(client.put(f"plain-{i}", "v").status, 300)
            self.assertLess(client.put("long-0", "v").status, 300)  # and stays
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes:
            node.start()
        cluster.wait_healthy()

        def left(node):
            with node.client() as client:
                return [item["key"] for item in client.scan_all(prefix="short-")[0]]

        while len(left(second)) == 40:
            time.sleep(0.05)
        self.assertGreater(time.monotonic() - began, SHORT_S, "gone before its time")
        for node in cluster.nodes:
            wait_until(lambda node=node: not left(node), 30, lambda node=node: f"all gone; left: {left(node)}")
        report(f"the last one went after {time.monotonic() - began:.1f} s of {SHORT_S}")
        with third.client() as client:
            self.assertEqual(client.get("short-7").status, 404)
            self.assertEqual(len(client.scan_all(prefix="plain-")[0]), 40)
            self.assertEqual(len(client.scan_all(prefix="long-")[0]), 40)
            self.assertIsNone(client.get("long-0").headers.get("Grey-Ttl-Ms"))
            self.assertTrue(0.9 * HOUR_MS < int(client.get("long-7").headers["Grey-Ttl-Ms"]) <= HOUR_MS)


if __name__ == "__main__":
    main()
