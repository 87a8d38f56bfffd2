#!/usr/bin/env python3
"""An upgrade replaces greyd under the nodes that run it: until each was restarted, the cluster's status
names it."""
import json
import os
import shutil
import subprocess

from harness import ClusterTest, Settings, main, make_directory, wait_until


class Upgrade(ClusterTest):
    def setUp(self):
        prefix = make_directory("prefix-")
        self.addCleanup(shutil.rmtree, prefix)
        self.greyd = os.path.join(prefix, "bin/greyd")
        os.makedirs(os.path.dirname(self.greyd))
        Settings.copy_plugins(prefix)
        self.install()
        self.cluster = self.make_cluster(greyd=self.greyd).start()
        self.cluster.wait_healthy()

    def install(self):
        """As packages do: the new file takes the name of the old one."""
        shutil.copy2(Settings.greyd(), self.greyd + ".new")
        os.replace(self.greyd + ".new", self.greyd)

    def status(self, node, *arguments):
        done = subprocess.run([Settings.greyctl(), "cluster", "status", *arguments, "--endpoint",
                               f"http://127.0.0.1:{node.api_port}"],
                              capture_output=True, text=True, timeout=30, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def check_due(self, due):
        """Every node names those, and nothing else."""
        problem = (", ".join(node.id for node in due) +
                   ": a different greyd build is installed; restart the nodes "
                   "one at a time: systemctl restart greyd")
        for node in self.cluster.nodes:
            document = json.loads(self.status(node, "-o", "json"))
            self.assertEqual((document["state"], document["problems"]),
                             ("healthy", [problem] if due else []))
            self.assertRegex(self.status(node), r"(?m)^Problem: +" + problem + "$" if due
                             else r"(?m)^Problems: +none$")

    def test_status_names_the_nodes_that_are_to_be_restarted(self):
        nodes = self.cluster.nodes
        self.check_due([])
        self.install()
        for restarted, node in enumerate(nodes):
            self.check_due(nodes[restarted:])
            node.stop()
            node.start()
            wait_until(node.has_started, 60, f"{node.id} has started")
            self.cluster.wait_healthy()
        self.check_due([])


if __name__ == "__main__":
    main()
