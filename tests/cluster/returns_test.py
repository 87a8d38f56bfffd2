#!/usr/bin/env python3
"""Nodes that come back: with an empty disk, at another address, in another's place, or after they were
given up."""
import shutil

from harness import ClusterTest, Node, Ports, Unanswered, main, report, wait_until
from members_test import as_documented, greyctl, members_of
from workload import InsertLoad, check_kept

WIPED_AFTER = "\nplugins:\n  options:\n    kv: {wiped_after: 3s}\n"


def is_healthy_with(node, count):
    """All of so many members are active, and every shard has its replicas."""
    members = members_of(node).values()
    return (len(members) == count and all(member["state"] == "active" for member in members) and
            node.state() == "healthy")


def next_member_number(node):
    return max(member["number"] for member in members_of(node).values()) + 1


def why_not_ready(node):
    """What /readyz says against the node; "" if it serves."""
    try:
        with node.client() as client:
            answer = client.request("GET", "/readyz")
    except Unanswered:
        return ""
    return "" if answer.status == 200 else " ".join(answer.json()["reasons"])


class Returns(ClusterTest):
    def wait_members(self, node, count, limit_s=60):
        wait_until(lambda: is_healthy_with(node, count), limit_s,
                   lambda: f"{count} healthy members; seen: {members_of(node)}, {node.document('/v1/cluster/status')}")

    def one_more(self, cluster, name=None):
        """Not started. Its bootstrap_peers are the nodes that there are."""
        node = Node(cluster, len(cluster.nodes))
        node.id = name or node.id
        node.write_config()
        return node

    def test_a_wiped_node_is_let_in_again(self):
        cluster = self.make_cluster(3, more=WIPED_AFTER).start()
        cluster.wait_healthy()
        first, wiped, _ = cluster.nodes
        number = next_member_number(first)
        with InsertLoad([first], "wiped") as load:
            wiped.stop()
            shutil.rmtree(wiped.data_dir)
            wiped.start()
            wait_until(lambda: members_of(first).get("node-2", {}).get("number") == number, 30, "it is let in")
            self.wait_members(first, 3)
        report(f"{load.total()} writes acknowledged, others {load.failures()}")
        self.assertEqual(check_kept(load.expected(), cluster.nodes, load.prefix), [])

    def test_a_wiped_node_waits_where_its_data_is_needed(self):
        cluster = self.make_cluster(3, more=WIPED_AFTER).start()
        cluster.wait_healthy()
        first, second, third = cluster.nodes
        third.stop()
        second.stop()
        shutil.rmtree(second.data_dir)
        second.start()
        wait_until(lambda: "waiting to be added" in why_not_ready(second), 60, lambda: why_not_ready(second))
        third.start()  # now there is a quorum without the wiped one
        self.wait_members(first, 3)

    def test_one_takes_the_place_of_another(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        first, second, third = cluster.nodes
        with InsertLoad([first, third], "replaced") as load:
            fourth = self.one_more(cluster).start()
            cluster.nodes.append(fourth)
            replace = ("cluster", "replace-member", "node-2", f"{fourth.host}:{fourth.raft_port}")
            status, output = greyctl(third, *replace)
            self.assertEqual(status, 0, output)
            self.assertEqual(greyctl(first, *replace)[0], 0)  # again: it is so already
            self.assertNotIn("node-2", members_of(first))
            self.wait_members(first, 3)
            wait_until(lambda: "node-2 was replaced by node-4" in why_not_ready(second), 60,
                       lambda: why_not_ready(second))
            for _ in range(2):  # and goes on saying so, whoever is there
                second.stop()
                second.start()
                wait_until(lambda: "replaced by node-4" in why_not_ready(second), 60, second.log)
            status, output = greyctl(first, "cluster", "replace-member", "node-1", f"{first.host}:{first.raft_port}")
            self.assertEqual(status, 1, output)
            self.assertIn("node-1 is still running", output)
        report(f"{load.total()} writes acknowledged, others {load.failures()}")
        self.assertEqual(check_kept(load.expected(), [first, third, fourth], load.prefix), [])

    def test_a_dead_machine_is_replaced_by_one_of_its_name(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        first, dead, _ = cluster.nodes
        number = next_member_number(first)
        dead.kill()
        heir = self.one_more(cluster, dead.id)
        heir.data_dir += "-new"
        heir.write_config()
        cluster.nodes.append(heir.start())
        as_documented("Replacing a node", first, {"node-5.grey.internal:9080": f"{heir.host}:{heir.raft_port}"})
        self.assertEqual(members_of(first)["node-2"]["number"], number)
        self.wait_members(first, 3)

    def move(self, nodes):
        """Other ports for links and gossip, while they are stopped."""
        for node in nodes:
            node.raft_port, node.gossip_port = Ports.take(), Ports.take()

    def wait_written_down(self, node, moved):
        """The control state has the new addresses."""
        wanted = {each.id: f"{each.host}:{each.raft_port}" for each in moved}

        def seen():
            return {name: member["raft_addr"] for name, member in members_of(node).items() if name in wanted}

        wait_until(lambda: seen() == wanted, 30, lambda: f"{wanted}; seen: {seen()}")

    def test_a_node_moves(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        moved = cluster.nodes[2]
        moved.stop()
        self.move([moved])
        moved.write_config()
        moved.start()
        cluster.wait_healthy()
        self.wait_written_down(cluster.nodes[0], [moved])
        cluster.nodes[0].stop()  # whoever starts anew finds it, too
        cluster.nodes[0].start()
        cluster.wait_healthy()

    def test_all_move_at_once(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        with cluster.nodes[0].client() as client:
            self.assertEqual(client.put("kept", "value").status, 200)
        for node in cluster.nodes:
            node.kill()
        self.move(cluster.nodes)
        for node in cluster.nodes:
            node.write_config()
        cluster.start()
        cluster.wait_healthy(40)
        self.wait_written_down(cluster.nodes[1], cluster.nodes)
        with cluster.nodes[2].client() as client:
            self.assertEqual(client.get("kept").body, b"value")


if __name__ == "__main__":
    main()
