#!/usr/bin/env python3
"""Real nodes that detect failures with the membership example instead of SWIM."""
import json
import os
import shutil

from harness import ClusterTest, Node, Settings, main, make_directory, wait_until
from members_test import greyctl, members_of

FEW_SHARDS = {"shards: 32": "shards: 2"}
QUICK = "{interval: 100ms, suspect_after: 500ms, dead_after: 2s}"


def health_of(node):
    """What `greyctl cluster members` says."""
    status, output = greyctl(node, "cluster", "members", "-o", "json")
    return {member["id"]: member["health"] for member in json.loads(output)["members"]} if status == 0 else output


def plugin_view(node):
    """What the node's plugin says of its peers, without the fallback to the links; None: not listed."""
    own = next(each for each in node.document("/v1/cluster/diagnostics")["nodes"] if each["id"] == node.id)
    return {link["to"]: link["gossip"] for link in own.get("links") or []}


class MembershipExample(ClusterTest):
    def make_example_cluster(self, count, options=QUICK):
        plugins = make_directory("membership-example-")
        self.addCleanup(shutil.rmtree, plugins)
        shutil.copy(os.path.join(Settings.build_dir, "sdk/template_membership.so"), plugins)
        return self.make_cluster(count, FEW_SHARDS, more=f"""
plugins:
  path: [{plugins}]
  membership: my_plugin
  options: {{my_plugin: {options}, kv: {{wiped_after: 1s}}}}
""")

    def start_three(self):
        cluster = self.make_example_cluster(3).start()
        cluster.wait_healthy(60)
        for node in cluster.nodes:
            self.expect(plugin_view, node, {other.id: "alive" for other in cluster.nodes if other is not node})
        return cluster

    def expect(self, view, node, wanted):
        wait_until(lambda: view(node) == wanted, 60, lambda: f"{node.id} sees {wanted}; it sees {view(node)}", 0.1)

    def test_a_killed_node_is_dead_until_it_restarts(self):
        first, _, third = self.start_three().nodes
        third.kill()
        self.expect(plugin_view, first, {"node-2": "alive", "node-3": "dead"})
        self.expect(health_of, first, {"node-1": "alive", "node-2": "alive", "node-3": "dead"})
        third.start()
        self.expect(health_of, first, {"node-1": "alive", "node-2": "alive", "node-3": "alive"})
        self.assertRegex(first.log(), r"(?s)node-3 is suspect.*node-3 is dead.*node-3 is alive, incarnation \d+")
        self.assertEqual(first.stop(), 0)

    def test_members_outside_the_list_are_shown_by_their_links(self):
        cluster = self.start_three()
        first, _, wiped = cluster.nodes
        added = Node(cluster, 3)
        added.write_config()
        cluster.nodes.append(added.start())
        status, output = greyctl(first, "cluster", "add-member", f"{added.host}:{added.raft_port}")
        self.assertEqual(status, 0, output)
        all_alive = {node.id: "alive" for node in cluster.nodes}
        self.expect(plugin_view, first, {"node-2": "alive", "node-3": "alive", "node-4": None})
        for node in (first, added):
            self.expect(health_of, node, all_alive)

        # It rejoins under its old id, but with a number that is not in the list.
        wiped.stop()
        shutil.rmtree(wiped.data_dir)
        wiped.start()
        wait_until(lambda: members_of(first).get("node-3", {}).get("number", 0) > 4, 60, "node-3 rejoins", 0.1)
        self.expect(plugin_view, first, {"node-2": "alive", "node-3": None, "node-4": None})
        self.expect(health_of, first, all_alive)

        added.kill()
        self.expect(health_of, first, {**all_alive, "node-4": "dead"})

    def test_doctor_and_key_rotation_need_no_gossip(self):
        first = self.start_three().nodes[0]

        def links_check(node):
            checks = json.loads(greyctl(node, "doctor", "-o", "json")[1])["checks"]
            return next(check["result"] for check in checks if check["id"] == "links")

        self.expect(links_check, first, "passed")
        status, output = greyctl(first, "cluster", "rotate-gossip-key")
        self.assertNotEqual(status, 0)
        self.assertIn("the membership plugin does not use one", output)

    def test_contradictory_timeouts_are_refused(self):
        node = self.make_example_cluster(3, "{suspect_after: 5s, dead_after: 1s}").nodes[0].start()
        self.assertNotEqual(node.wait_exit(), 0)
        self.assertIn("dead_after at least suspect_after", node.log())


if __name__ == "__main__":
    main()
