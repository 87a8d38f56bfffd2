#!/usr/bin/env python3
"""Membership changes at bad moments: during an outage, after a disk loss, and on the node that is leaving."""
import json
import re
import shutil

from harness import ClusterTest, Node, Unanswered, main, wait_until
from members_test import greyctl, members_of
from returns_test import why_not_ready

FEW_SHARDS = {r"shards: \d+": "shards: 5"}
DEFAULT_REPLICATION = {r" *replication_factor:.*\n": "", r" *write_quorum:.*\n": "", r" *read_quorum:.*\n": ""}
QUICK_READMISSION = "\nplugins:\n  options:\n    kv: {wiped_after: 1s}\n"
LIMIT_S = 60


def address_of(node):
    return f"{node.host}:{node.raft_port}"


def set_bootstrap_peers(node, peers):
    with open(node.config_file, encoding="utf-8") as file:
        text = file.read()
    text = re.sub(r"(    - \S+\n)+", "".join(f"    - {address_of(peer)}\n" for peer in peers), text, count=1)
    with open(node.config_file, "w", encoding="utf-8") as file:
        file.write(re.sub(r"bootstrap_expect: \d+", f"bootstrap_expect: {len(peers)}", text))


def new_node(cluster, peers):
    node = Node(cluster, len(cluster.nodes))
    node.write_config()
    set_bootstrap_peers(node, peers)
    cluster.nodes.append(node)
    return node


def wipe(node):
    node.kill()
    shutil.rmtree(node.data_dir)


def wait_for_text(node, path, field, text):
    def seen():
        try:
            return json.dumps(node.document(path)[field])
        except (Unanswered, AssertionError) as error:
            return str(error)

    wait_until(lambda: text in seen(), LIMIT_S, lambda: f"{text!r} from {node.id}; seen: {seen()}", 0.2)


def wait_for_status(node, field, text):
    wait_for_text(node, "/v1/cluster/status", field, text)


class MemberSafety(ClusterTest):
    def succeed(self, node, *arguments):
        status, output = greyctl(node, "cluster", *arguments)
        self.assertEqual(status, 0, output)
        return output

    def test_nodes_that_hold_a_quorum_are_not_removed(self):
        cluster = self.make_cluster(5, FEW_SHARDS).start()
        cluster.wait_healthy(LIMIT_S)
        first, down = cluster.nodes[0], cluster.nodes[3:]
        for node in down:
            node.kill()
        plan = ("-o", "json", "cluster", "remove-member", "node-4", "--force", "--plan")
        wait_until(lambda: "there is no quorum" in greyctl(first, *plan)[1], LIMIT_S,
                   lambda: greyctl(first, *plan), 0.2)
        self.assertGreater(json.loads(greyctl(first, *plan)[1])["would_stop"], 0)
        for command in (("remove-member", "node-4", "--force"), ("remove-member", "node-5"),
                        ("replace-member", "node-4", address_of(Node(cluster, 5)))):
            status, output = greyctl(first, "cluster", *command)
            self.assertEqual(status, 1, output)
            self.assertIn("greyctl recover plan --lost node-4,node-5", output)
        for node in down:
            node.start()
        cluster.wait_healthy(LIMIT_S)

    def test_a_wiped_founder_starts_no_second_cluster(self):
        cluster = self.make_cluster(1, {**FEW_SHARDS, **DEFAULT_REPLICATION}, QUICK_READMISSION).start()
        cluster.wait_healthy(LIMIT_S)
        founder = cluster.nodes[0]
        with founder.client() as client:
            self.assertEqual(client.put("owner", "first").status, 200)
        others = [new_node(cluster, [founder]).start() for _ in range(2)]
        for node in others:
            output = self.succeed(founder, "add-member", address_of(node))
            self.assertIn("warning: node-1: cluster.bootstrap_peers", output)
        wait_for_status(others[0], "notices", "would bootstrap a second cluster")
        wait_for_status(others[0], "fault_tolerance", "1")

        wipe(founder)
        founder.start()
        wait_for_status(others[0], "problems", "node-1 has not accepted its invitation")
        self.assertIn("does not bootstrap", why_not_ready(founder))

        # With no member to reach it, nothing can hold it back.
        for node in cluster.nodes:
            node.kill()
        cluster.wait_healthy(LIMIT_S, [founder.start()])
        for node in others:
            node.start()
        for node in cluster.nodes:
            wait_for_status(node, "problems", "split brain")
        self.assertEqual(founder.state(), "degraded")

        # The remedy wipes a member that is still joining.
        wipe(founder)
        set_bootstrap_peers(founder, others)
        founder.start()
        cluster.wait_healthy(LIMIT_S)
        with founder.client() as client:
            self.assertEqual(client.get("owner").body, b"first")
        wait_for_status(others[0], "problems", "[]")

    def test_the_only_node_can_be_replaced(self):
        cluster = self.make_cluster(1, {**FEW_SHARDS, **DEFAULT_REPLICATION}).start()
        cluster.wait_healthy(LIMIT_S)
        founder = cluster.nodes[0]
        with founder.client() as client:
            self.assertEqual(client.put("key", "value").status, 200)
        successor = new_node(cluster, [founder]).start()
        self.succeed(founder, "replace-member", founder.id, address_of(successor))
        founder.kill()
        cluster.wait_healthy(LIMIT_S, [successor])
        with successor.client() as client:
            self.assertEqual(client.get("key").body, b"value")
        status, output = greyctl(successor, "cluster", "replace-member", "mistyped", address_of(successor))
        self.assertEqual(status, 1, output)

    def test_a_node_that_the_write_quorum_needs_is_not_replaced(self):
        cluster = self.make_cluster(3, {**FEW_SHARDS, "write_quorum: 2": "write_quorum: 3"}).start()
        cluster.wait_healthy(LIMIT_S)
        first, _, down = cluster.nodes
        down.kill()
        replace = ("cluster", "replace-member", down.id, address_of(Node(cluster, 3)))
        wait_until(lambda: "lower it first" in greyctl(first, *replace, "--plan")[1], LIMIT_S,
                   lambda: greyctl(first, *replace, "--plan"), 0.2)
        self.assertEqual(greyctl(first, *replace, limit_s=20)[0], 1)
        down.start()
        cluster.wait_healthy(LIMIT_S)

    def test_a_node_that_missed_every_replacement_does_not_recover_alone_and_can_rejoin(self):
        cluster = self.make_cluster(3, {**FEW_SHARDS, **DEFAULT_REPLICATION}).start()
        cluster.wait_healthy(LIMIT_S)
        stranded, *founders = cluster.nodes
        self.succeed(stranded, "finalize")
        self.assertEqual(stranded.stop(), 0)
        successors = [new_node(cluster, founders).start() for _ in founders]
        for founder, successor in zip(founders, successors):
            self.succeed(founder, "replace-member", founder.id, address_of(successor))
            founder.kill()
        stranded.start()
        wait_for_status(stranded, "problems", "member list is outdated")
        status, output = greyctl(stranded, "recover", "plan", "--lost", "node-2,node-3")
        self.assertEqual(status, 1, output)
        self.assertIn("cluster.bootstrap_peers", output)

        stranded.kill()
        set_bootstrap_peers(stranded, successors[:1])
        earlier_log = len(stranded.log())
        cluster.wait_healthy(LIMIT_S, [stranded.start(), *successors])
        self.assertNotIn("member list is outdated", stranded.log()[earlier_log:])
        self.assertEqual(members_of(stranded)[stranded.id]["number"], 1)

    def test_a_node_reports_its_own_removal_and_stale_peers_are_named(self):
        cluster = self.make_cluster(3, {**FEW_SHARDS, **DEFAULT_REPLICATION}, QUICK_READMISSION).start()
        cluster.wait_healthy(LIMIT_S)
        first, _, leaving = cluster.nodes
        successor = new_node(cluster, [leaving]).start()
        self.succeed(leaving, "replace-member", leaving.id, address_of(successor))
        self.assertIn("is removed", self.succeed(leaving, "remove-member", leaving.id))
        self.assertNotIn(leaving.id, members_of(first))
        leaving.kill()
        wait_for_status(first, "notices", "have all left the cluster")

        wipe(successor)
        successor.start()
        wait_for_text(first, "/v1/cluster/jobs", "jobs", "cluster.bootstrap_peers lists a running member")
        wait_for_status(successor, "problems", "in cluster.bootstrap_peers and restart")


if __name__ == "__main__":
    main()
