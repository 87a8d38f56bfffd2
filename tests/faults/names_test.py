#!/usr/bin/env python3
"""Names with several addresses, of which the first is that of a machine that is no more: whoever dials
or sends tries all of them, and keeps the one that answers."""
import os
import subprocess
import sys
import time

import namespaces
import paths  # noqa: finds the harness
from harness import ClusterTest, Settings, main, on_each, report, shard_tags, wait_until

NODES = 3
RESUME_LIMIT_S = 3  # from the death of a node to writes on all shards


def name(index):
    return f"node-{index + 1}.grey.test"


class Names(ClusterTest):
    network = None

    def test_a_dead_address_comes_first(self):
        cluster = self.make_cluster(NODES, network=self.network, replace={
            r"(    - node-\d\S*\n)+": "".join(f"    - {name(i)}:9080\n" for i in range(NODES))})
        hosts = os.path.join(cluster.directory, "hosts")
        with open(hosts, "w", encoding="ascii") as file:
            file.write("127.0.0.1 localhost\n")
            for index in range(NODES):
                for address in (f"10.201.0.{91 + index}", self.network.host(index)):
                    file.write(f"{address} {name(index)}\n")
        subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/etc/hosts"], check=True)
        cluster.start()
        report(f"formed after {cluster.wait_healthy(30):.1f} s")
        wait_until(lambda: all(self.alive(cluster.nodes)), 20, "all members alive for all")
        self.check_greyctl()
        for node in cluster.nodes:
            node.kill()
            begin = time.monotonic()
            others = [each for each in cluster.nodes if each is not node]
            on_each(others, self.write_everywhere)
            taken = time.monotonic() - begin
            report(f"without {node.id}: writes on all shards after {taken:.1f} s")
            self.assertLess(taken, RESUME_LIMIT_S)
            node.start()
            cluster.wait_healthy(30)

    @staticmethod
    def alive(nodes):
        for node in nodes:
            for member in node.document("/v1/cluster/members")["members"]:
                yield member["health"] == "alive"

    def write_everywhere(self, node):
        with node.client() as client:
            for tag in shard_tags():
                response = client.put(f"{{{tag}}}/{node.id}", "v")
                self.assertEqual(response.status, 200, (node.id, response.body))

    def check_greyctl(self):
        done = subprocess.run(
            [Settings.greyctl(), "--endpoint", f"http://{name(0)}:8080", "--timeout", "4s",
             "cluster", "status"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=20, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)


if __name__ == "__main__":
    reason = namespaces.why_not() or namespaces.why_no_own_mounts()
    if reason:
        print(f"skipped: {reason}", flush=True)
        sys.exit(namespaces.SKIPPED)
    Names.network = namespaces.Namespaces(NODES)
    main()
