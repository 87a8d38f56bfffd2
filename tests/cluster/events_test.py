#!/usr/bin/env python3
"""The list of recent cluster events."""
import json

from access_fixture import PATIENCE_S, AccessTest
from harness import main, wait_until

EVENTS = "/v1/cluster/events"


class Events(AccessTest):
    def expect(self, kind, text=""):
        """Waits for the first node to list such an event, and returns it."""
        def found():
            return next((event for event in self.first.document(EVENTS)["events"]
                         if event["type"] == kind and text in event["message"]), None)

        return wait_until(found, PATIENCE_S, lambda: f"{kind} {text!r} in {self.first.document(EVENTS)}", 0.2)

    def test_failures(self):
        cluster = self.start_cluster(3, 6)
        self.first, second, third = cluster.nodes
        self.expect("node_started", "node-1")
        third.kill()
        down = self.expect("node_down", "node-3 is down")
        self.assertEqual((down["severity"], down["nodes"], down["shards"]), ("warning", ["node-3"], []))
        self.assertRegex(down["time"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
        second.kill()
        self.assertEqual(self.expect("quorum_lost", "shard")["severity"], "critical")
        third.start()
        self.expect("node_restarted", "node-3")
        self.expect("node_up", "node-3")
        self.expect("quorum_restored")
        document = json.loads(self.first.greyctl(None, "cluster", "events", "-o", "json").stdout)
        times = [event["time"] for event in document["events"]]
        self.assertEqual((times, document["node"]), (sorted(times, reverse=True), "node-1"))
        lines = self.first.greyctl(None, "cluster", "events", "--limit", "2").stdout.splitlines()
        self.assertEqual(lines[3:], [f"Observed by node-1 since {document['since']}"])

    def test_administration(self):
        cluster = self.start_cluster(3, 2)
        self.first = cluster.nodes[0]
        cluster.administer("PATCH", "/v1/cluster/settings", {"read_quorum": 3})
        self.expect("settings_changed", "read_quorum from 2 to 3")
        cluster.administer("PATCH", "/v1/cluster/settings", {"read_quorum": 2})
        new = cluster.new_node().start()
        self.first.greyctl(None, "cluster", "add-member", f"{new.host}:{new.raft_port}")
        self.expect("job_started", "(add ")
        self.assertEqual(self.expect("member_added")["nodes"], ["node-4"])
        self.first.greyctl(None, "cluster", "remove-member", "node-4")
        self.expect("member_removed", "node-4 was removed")
        self.expect("job_ended", "(remove node-4) finished")


if __name__ == "__main__":
    main()
