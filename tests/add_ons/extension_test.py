#!/usr/bin/env python3
"""The extension template, the syslog example, and an extension that throws."""
import json
import socket
import tempfile
from pathlib import Path

from add_on_fixture import PATIENCE_S, AddOnTest, main, wait_until


class ChangeFeed(AddOnTest):
    def setUp(self):
        self.create(3, {"extension": ["my_plugin"], "options": {"my_plugin": {"prefix": "orders/"}}},
                    files=["sdk/template_extension.so"]).serve()

    def lines(self, node):
        file = Path(node.data_dir, "my_plugin/changes.log")
        return [line.split() for line in file.read_text().splitlines()] if file.is_file() else []

    def wait_for_key(self, key, nodes):
        """Returns the node that has delivered it."""
        return wait_until(lambda: next((node for node in nodes if any(key in line for line in self.lines(node))), None),
                          PATIENCE_S, f"the delivery of {key}", 0.1)

    def wait_for_saved_position(self):
        wait_until(lambda: "plugin/{my_plugin}/position" in self.cluster.contents(), PATIENCE_S, "a position", 0.1)

    def test_one_node_delivers_and_another_resumes_after_a_kill(self):
        cluster = self.cluster
        cluster.set_role("reader", read=["orders/"])
        cluster.greyctl("access", "grant", "plugin:my_plugin", "--role", "reader")
        cluster.enable()
        cluster.put("payroll", "secret")
        cluster.put("orders/0", "first")
        first = self.wait_for_key("orders/0", cluster.nodes)
        self.wait_for_saved_position()
        others = [node for node in cluster.nodes if node is not first]
        self.assertEqual([self.lines(node) for node in others], [[], []])

        for number in range(1, 60):
            if number == 30:
                first.kill()
            cluster.put(f"orders/{number}", "x")
        self.assertEqual(others[0].served(cluster.admin, "DELETE", "/v1/kv/orders/0").status, 204)
        cluster.put("orders/last", "x")
        second = self.wait_for_key("orders/last", others)
        wanted = {("put", f"orders/{number}") for number in range(60)} | {("delete", "orders/0")}

        def delivered():
            return {(line[0], line[2]) for line in self.lines(first) + self.lines(second) if len(line) > 2}

        wait_until(lambda: wanted <= delivered(), PATIENCE_S, lambda: f"the changes {wanted - delivered()}", 0.1)
        self.assertNotIn(["reset"], self.lines(second), "it resumes from the position")
        self.assertNotIn(("put", "payroll"), delivered())

    def test_a_missing_grant_and_a_failing_destination_are_reported_and_lose_nothing(self):
        cluster = self.cluster
        cluster.put("orders/0", "x")
        active = self.wait_for_key("orders/0", cluster.nodes)
        cluster.set_role("reader", read=["orders/"])
        cluster.enable()
        self.assertIn("plugin:my_plugin lacks read permission", cluster.wait_for_finding("plugins.problem")["cause"])
        cluster.put("orders/1", "x")

        log = Path(active.data_dir, "my_plugin/changes.log")
        log.unlink()
        log.mkdir()
        cluster.greyctl("access", "grant", "plugin:my_plugin", "--role", "reader")
        wait_until(lambda: "cannot deliver" in str(cluster.findings()), PATIENCE_S, "the failed delivery", 0.25)
        log.rmdir()
        self.wait_for_key("orders/1", cluster.nodes)
        wait_until(lambda: "plugins.problem" not in cluster.findings(), PATIENCE_S, "the end of the finding", 0.25)


class Others(AddOnTest):
    def test_audit_events_reach_syslog(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "log")
        cluster = self.create(1, {"extension": ["audit_syslog"], "options": {"audit_syslog": {"socket": str(path)}}},
                              files=["sdk/examples/audit_syslog.so"]).serve()
        cluster.set_role("shop", read=["shop/"])
        self.assertIn("cannot send to syslog", cluster.wait_for_finding("plugins.problem")["cause"])
        syslog = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        syslog.bind(str(path))
        syslog.settimeout(PATIENCE_S)
        operations = []
        while "access/roles/set" not in operations:
            header, event = syslog.recv(65536).decode().split(" ", 1)
            self.assertEqual(header, "<86>grey-audit:")
            operations.append(json.loads(event)["operation"])
        self.assertEqual(cluster.nodes[0].stop(), 0)

    def test_an_exception_stops_only_the_extension_and_another_node_takes_over(self):
        cluster = self.create(3, {"extension": ["misbehaving"]}, files=["tests/add_ons/misbehaving.so"]).serve()

        def active_node():
            return cluster.nodes[0].served(None, "GET", "/v1/kv/plugin/%7Bmisbehaving%7D/active")

        wait_until(lambda: active_node().status == 200, PATIENCE_S, "an active node", 0.1)
        first = cluster.node_named(active_node().body.decode())
        cluster.commit_fault(first, "throw")
        finding = cluster.wait_for_finding("plugins.failed")
        self.assertEqual(finding["nodes"], [first.id])
        self.assertIn("misbehaving has stopped after an exception: an unexpected value", finding["cause"])
        wait_until(lambda: (active := active_node()).status == 200 and active.body.decode() != first.id, PATIENCE_S,
                   "another active node", 0.1)
        self.assertEqual(first.served(None, "PUT", "/v1/kv/a", "b").status, 200)
        self.assertEqual(first.stop(), 0)


if __name__ == "__main__":
    main()
