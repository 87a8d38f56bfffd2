#!/usr/bin/env python3
"""The console's pages for keyspaces and quotas."""
import socket

import browser
from console_fixture import ConsoleTest
from harness import Ports

HOSTILE = "<img src=x onerror=alert(1)>\u202e"
ESCAPED = r"<img src=x onerror=alert(1)>\u{202e}"


def add_etcd(node, sections):
    sections["plugins"]["api"].append("etcd")
    sections["plugins"]["options"]["etcd"] = {"address": f"{node.host}:{Ports.take()}"}


class KeyspacePagesTest(ConsoleTest):
    def check_layout(self, name):
        self.assert_fits()
        self.capture(name)
        self.browser.resize(390, 800)
        self.browser.wait(lambda: self.browser.run("return document.documentElement.scrollWidth <= innerWidth"),
                          "a page that fits the narrow window")
        self.capture(f"{name}-narrow")
        self.browser.resize(browser.WIDTH, browser.HEIGHT)

    def test_keyspaces_and_quotas(self):
        cluster, page = self.start_cluster(count=1, configure=add_etcd), self.browser
        page.open(cluster.nodes[0], "#/keyspaces")
        page.find(".empty", "No keyspaces")
        page.go("#/quotas")
        page.find(".empty", "No quotas")

        def post(path, **body):
            cluster.administer("POST", f"/v1/cluster/{path}", body)

        port, taken = Ports.take(), Ports.take()
        self.enterContext(socket.create_server(("127.0.0.1", taken)))
        post("keyspaces", name="default")
        post("keyspaces", name="staging", port=port)
        post("keyspaces", name="blocked", port=taken)
        for name in ("staging", "x" * 63):
            post("keyspace-imports", name=name, step="begin")
        post("keyspace-imports/items", name="staging",
             items=[{"key": "YQ==", "value": "eHh4" * 1000, "create_revision": 2, "mod_revision": 2, "version": 1}])
        post("keyspace-imports", name="staging", step="end", revision=10 ** 14)
        cluster.put("app/a", "x" * 940)
        for prefix, size in (("", 1 << 30), ("__keyspace__/{staging}/", 2048), ("app/", 1000), (HOSTILE, 1 << 20)):
            post("quotas", prefix=prefix, bytes=size)

        page.find("tr[data-key='app/']", "nearly full")
        page.find("tr[data-key*=staging]", "refuses writes")
        self.assertEqual(page.texts("tbody th"), ["All keys", ESCAPED, "__keyspace__/{staging}/", "app/"])
        self.check_layout("quotas")
        page.go("#/keyspaces")
        page.find("tr[data-key=staging]", "over quota")
        cells = page.texts("tr[data-key=staging] > *")
        self.assertEqual(cells[2:4] + cells[5:7] + cells[8:],
                         [str(port), "1 node", "1", "2.93 KiB", str(10 ** 14 + 1), "149% of 2 KiB"])
        page.find("tr[data-key^=xxx]", "importing")
        page.find("[aria-label='Unavailable ports'] tr", f"127.0.0.1:{taken}")
        self.check_layout("keyspaces")
        page.go("#/")
        page.find(".problem", "storage quota of 2048 bytes")
        self.capture("overview-keyspace-problems")


if __name__ == "__main__":
    browser.main()
