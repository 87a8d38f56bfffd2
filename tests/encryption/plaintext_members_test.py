#!/usr/bin/env python3
"""Nodes without encryption at rest in a cluster that has it, with and without require_encryption."""
import json
import shutil

from encrypted_cluster import EncryptionTest, contents, metric

from access_fixture import PATIENCE_S  # isort: skip
from harness import Ports, Unanswered, main, wait_until  # isort: skip

SECRET = "a confidential value"
REQUIRE = ("cluster", "set", "require_encryption=true")


class PlaintextMembers(EncryptionTest):
    def start_plaintext_node(self):
        self.cluster.etcd_ports.append(Ports.take())
        node = self.cluster.new_node()
        node.start()
        wait_until(lambda: "waiting" in node.log(), PATIENCE_S, "the start of the new node", 0.1)
        return node, f"{node.host}:{node.raft_port}"

    def problems(self):
        return " ".join(self.cluster.administer("GET", "/v1/cluster/status")["problems"])

    def is_writable(self):
        try:
            return self.cluster.nodes[0].call(None, "GET", "/readyz").status == 200
        except Unanswered:
            return False

    def assert_has_no_data(self, node):
        self.assertEqual([name for name, data in contents(node) if SECRET.encode() in data], [])

    def test_it_joins_with_warnings_that_end_when_it_encrypts(self):
        cluster = self.start(1)
        node, address = self.start_plaintext_node()
        plan = json.loads(cluster.greyctl("cluster", "replace-member", "node-1", address, "--plan", "-o", "json"))
        self.assertTrue(plan["allowed"])
        self.assertIn("node-2 does not encrypt", plan["warnings"][0])
        added = cluster.nodes[0].greyctl(None, "cluster", "add-member", address)
        self.assertIn("warning: node-2 does not encrypt", added.stderr)
        cluster.wait_healthy()
        self.assertRegex(self.problems(), "node-2.*encryption at rest is off")
        self.assertEqual([metric(each, "grey_encryption_enabled") for each in cluster.nodes], [1, 0])
        self.assertIn("node-2 does not encrypt", cluster.greyctl(*REQUIRE, succeeds=False))
        cluster.use_key_file(node)
        cluster.restart(node)
        wait_until(lambda: "encryption" not in self.problems(), PATIENCE_S, "the end of the problem", 0.1)
        self.assertIn("true", cluster.greyctl(*REQUIRE))

    def test_the_setting_refuses_it_however_it_arrives(self):
        cluster = self.start(3, encrypted=False)
        last = cluster.nodes[2]
        last.stop()
        image = shutil.copytree(last.data_dir, f"{cluster.directory}/image")
        for node in cluster.nodes:
            cluster.use_key_file(node)
        cluster.restart(*cluster.nodes)
        cluster.greyctl(*REQUIRE)
        cluster.write(SECRET)

        last.kill()
        shutil.rmtree(last.data_dir)
        shutil.copytree(image, last.data_dir)
        cluster.set_provider(last)
        last.start()
        wait_until(lambda: "require_encryption" in last.log(), PATIENCE_S, "the refusal of the old image", 0.1)
        wait_until(lambda: "encryption at rest is off" in self.problems(), PATIENCE_S, "the status problem", 0.1)
        for _ in range(2):
            for node in cluster.nodes[:2]:
                node.kill()
            for node in cluster.nodes[:2]:
                node.start()
            wait_until(self.is_writable, PATIENCE_S, "a quorum", 0.1)
            cluster.write(SECRET)
        self.assert_has_no_data(last)

        last.kill()
        shutil.rmtree(last.data_dir)
        last.start()
        wait_until(lambda: "require_encryption" in self.problems(), PATIENCE_S, "the refusal of the wiped node", 0.1)
        self.assert_has_no_data(last)
        cluster.use_key_file(last)
        cluster.restart(last)

        node, address = self.start_plaintext_node()
        self.assertIn("require_encryption", cluster.greyctl("cluster", "add-member", address, succeeds=False))
        self.assertIn("require_encryption", cluster.greyctl("cluster", "replace-member", "node-2", address, "--plan"))
        self.assert_has_no_data(node)
        self.assertEqual(cluster.lost_writes(), [])


if __name__ == "__main__":
    main()
