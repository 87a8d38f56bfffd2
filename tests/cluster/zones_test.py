#!/usr/bin/env python3
"""Uneven zones, waiting for balance, and the status while the control group is down."""
from access_fixture import PATIENCE_S, AccessCluster
from harness import ClusterTest, main, wait_until

STATUS = "/v1/cluster/status"


class RezonedCluster(AccessCluster):
    zones = "aaabb"

    def config_of(self, node):
        return super().config_of(node).replace("  data_dir:", f"  zone: {self.zones[node.index]}\n  data_dir:")


class Zones(ClusterTest):
    def start(self, kind, shards):
        cluster = kind(5, shards, {"kv": {"access_grace": "2s"}})
        self.own(cluster)
        cluster.start().wait_healthy(PATIENCE_S)
        self.balanced(cluster.nodes[3])
        return cluster

    def balanced(self, node):
        node.greyctl(None, "cluster", "wait", "--balanced", "--limit", f"{PATIENCE_S}s")
        return node.document(STATUS)

    def test_a_running_cluster_adapts_to_a_third_zone_and_survives_the_largest(self):
        cluster = self.start(RezonedCluster, 2)
        survivor, moved = cluster.nodes[3:]
        moved.stop()
        cluster.zones = "aaabc"
        moved.write_config()
        moved.start()
        self.assertEqual([zone["zone"] for zone in self.balanced(survivor)["zones"]], list("abc"))
        roles = [member["role"] for member in survivor.document("/v1/cluster/members")["members"]]
        self.assertEqual(roles.count("learner"), 2, roles)
        cluster.enable()
        for node in cluster.nodes[:3]:
            node.kill()
        cluster.create_token("needs-the-control-group", "admin")
        cluster.put("key", "value")
        problems = survivor.document(STATUS)["problems"]
        self.assertIn("zone a is down: none of its nodes responds", problems)
        self.assertRegex("\n".join(problems), r"nodes are down: node-1 \(since \S+\), node-2 \(since ")
        cluster.nodes[0].start()
        wait_until(lambda: "zones.down" not in str(survivor.document(STATUS)), PATIENCE_S, "zone a is back")

    def test_a_followers_status_has_the_settings_that_it_has_just_changed(self):
        cluster = self.start(AccessCluster, 2)
        leader = cluster.nodes[0].document(STATUS)["leader"]
        follower = next(node for node in cluster.nodes if node.id != leader)
        for quorum in [3, 2] * 5:
            follower.served(None, "PATCH", "/v1/cluster/settings", {"write_quorum": quorum})
            self.assertEqual(follower.document(STATUS)["fault_tolerance"], 3 - quorum)

    def test_a_node_without_confirmed_rules_is_not_ready(self):
        cluster = self.start(AccessCluster, 1)
        cluster.enable()
        replicas = cluster.nodes[0].document("/v1/cluster/replication")["shards"][0]["replicas"]
        survivors = [cluster.node_named(replica["node"]) for replica in replicas[:2]]
        lost = [node for node in cluster.nodes if node not in survivors]
        for each in lost:
            each.kill()
        node = survivors[0]

        def probes():
            return [node.call(None, "GET", f"/readyz?scope={scope}").status for scope in ("cluster", "node")]

        def only_the_rules_are_missing():
            status = node.document(STATUS)
            return (status["state"], status["shards"]["with_leader"]) == ("read_only", 1) and any(
                each["id"] == "access.unconfirmed" and node.id in each["nodes"] for each in status["findings"])

        wait_until(only_the_rules_are_missing, PATIENCE_S, lambda: str(node.document(STATUS)), 0.1)
        self.assertEqual(node.call(cluster.admin, "PUT", "/v1/kv/key", "value").status, 503)
        self.assertEqual(probes(), [503, 503])
        lost[0].start()
        wait_until(lambda: probes() == [200, 200], PATIENCE_S, "ready again", 0.1)


if __name__ == "__main__":
    main()
