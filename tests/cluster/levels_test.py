#!/usr/bin/env python3
"""Two builds in one cluster, of which one can write a feature level more: up and down node by node while
clients write, until somebody finalizes the upgrade."""
import os

from harness import ClusterTest, Node, Settings, main, report, wait_until
from members_test import as_documented, greyctl
from workload import InsertLoad, check_kept


class Levels(ClusterTest):
    def restart(self, node, greyd):
        self.assertEqual(node.stop(60), 0, node.log()[-2000:])
        node.greyd = greyd
        node.start()
        wait_until(node.has_started, 60, f"{node.id} has started")
        self.cluster.wait_healthy()

    def test_up_and_down_until_it_is_finalized(self):
        newer = os.path.join(Settings.build_dir, "bin/greyd_next")
        self.cluster = self.make_cluster(3).start()
        self.cluster.wait_healthy()
        nodes = self.cluster.nodes
        with nodes[0].client() as client:  # a TTL is accepted once the new cluster has left level 1
            wait_until(lambda: client.put("level", "v", "?ttl=1h").status < 300, 60, "the initial level is active")
        with InsertLoad(nodes, "levels") as load:
            for node in nodes[:2]:
                self.restart(node, newer)
            status, output = greyctl(nodes[0], "cluster", "finalize")
            self.assertEqual(status, 1, output)
            self.assertIn("node-3 runs an older version: upgrade it first", output)
            self.restart(nodes[0], None)  # back
            self.restart(nodes[0], newer)
            self.restart(nodes[2], newer)
            status, output = greyctl(nodes[1], "cluster", "status")
            self.assertIn("all nodes support feature level 7, but the cluster is at level 6", output)
            as_documented("Finalizing", nodes[1], page="docs/upgrade-notes.md")
            status, output = greyctl(nodes[1], "cluster", "status")
            self.assertNotIn("feature level", output)
        report(f"{load.total()} writes acknowledged, others {load.failures()}")
        self.assertEqual(check_kept(load.expected(), nodes, load.prefix), [])

        older = nodes[2]
        older.stop(60)
        older.greyd = None
        older.start()
        self.assertEqual(older.wait_exit(20), 78)
        self.assertIn("has feature level 7, but this greyd reads levels 1 to 6: install the version", older.log())
        blank = Node(self.cluster, 3)
        blank.write_config()
        blank.start()
        wait_until(lambda: "reads feature levels 1 to 6, but the other nodes write level 7: install a newer greyd"
                   in blank.log(), 60, lambda: f"a refusal; the log says {blank.log()[-2000:]}")
        blank.kill()


if __name__ == "__main__":
    main()
