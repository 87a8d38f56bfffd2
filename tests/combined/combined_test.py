#!/usr/bin/env python3
"""All features at once, through what the simulator lacks: HTTP, etcd, real engines, restores and a strict write quorum.

With RocksDB, two of the three nodes use encryption at rest.
With --build-dir build/tsan or build/asan, a sanitizer report in any log fails the test.
GREY_RELEASED_GREYD names a greyd of release bde5898d that creates the data directories.
"""
import json
import os
import pathlib
import shutil
import time

from etcd_load import EtcdLoad, EtcdPorts
from mixed_load import PATIENCE_S, TAGS, MixedLoad, mixed_cluster, set_loops
from harness import ClusterTest, Settings, main, wait_until
from master_key import enable_encryption

LEASE_TTL_S = 6
OLD_KEYS = [f"old/{number:02}" for number in range(50)]


class Combined(ClusterTest):
    def greyctl(self, *arguments):
        return self.cluster.running()[0].greyctl(self.cluster.admin, *arguments)

    def create_with_one_loop(self):
        cluster = self.cluster
        configure, cluster.configure = cluster.configure, None  # the release lacks some of the options
        set_loops(cluster, 1)
        cluster.greyd = os.environ.get("GREY_RELEASED_GREYD", Settings.greyd())
        cluster.start().wait_healthy(PATIENCE_S)
        for key in OLD_KEYS:
            cluster.put(key, "kept")
        for node in cluster.nodes:
            node.kill()
        cluster.configure, cluster.greyd = configure, Settings.greyd()

    def restore(self, nodes):
        for node in nodes:
            if node.running():
                node.kill()
            shutil.rmtree(node.data_dir)
            node.greyctl(None, "snapshot", "restore", "--input", "backup", "--config", node.config_file)
        for node in nodes:
            node.start()
        self.cluster.wait_healthy(PATIENCE_S)

    def recover(self):
        self.cluster.wait_caught_up(PATIENCE_S)
        for node in self.cluster.nodes[1:]:
            node.kill()
        self.greyctl("recover", "plan", "--lost", "node-2,node-3", "--output", "plan", "--timeout", "30s")
        digest = json.loads(pathlib.Path(self.cluster.directory, "plan").read_text())["digest"]
        self.greyctl("recover", "apply", "plan", "--confirm", digest)

    def renew_without_a_write_quorum(self):
        cluster = self.cluster
        self.greyctl("cluster", "set", "write_quorum=3")
        name = wait_until(lambda: cluster.shard_leaders(cluster.nodes[0])[0], PATIENCE_S, "a leader")
        leader = cluster.node_named(name)
        follower = cluster.nodes[leader.index - 1]
        lease = leader.served(cluster.admin, "POST", f"/v1/leases?ttl={LEASE_TTL_S}s&key={TAGS[0]}").json()["lease"]
        renewal = (cluster.admin, "POST", f"/v1/leases/{lease}?timeout=500ms")
        follower.kill()
        outage_ends = time.monotonic() + LEASE_TTL_S + 2
        while time.monotonic() < outage_ends:
            leader.call(*renewal)
            time.sleep(0.2)
        follower.start()
        self.assertEqual(leader.served(*renewal).status, 200)
        cluster.wait_healthy(PATIENCE_S)
        self.greyctl("cluster", "set", "write_quorum=2")

    def kill_the_leader_of_the_keyspace(self):
        cluster = self.cluster
        shard = cluster.administer("GET", "/v1/cluster/keyspaces")["keyspaces"][0]["shard"]
        name = wait_until(lambda: cluster.shard_leaders(cluster.nodes[0])[shard], PATIENCE_S, "a leader")
        cluster.node_named(name).kill()
        cluster.node_named(name).start()
        cluster.wait_healthy(PATIENCE_S)

    def import_an_earlier_export(self):
        node, admin = self.cluster.nodes[0], self.cluster.admin
        kept, released = (node.served(admin, "POST", "/v1/leases?ttl=10m").json()["lease"] for _ in range(2))
        targets = {kept: "/v1/kv/lock/registration", released: f"/v1/kv/lock/%7Bjob%7D/{released}"}
        for lease, target in targets.items():
            self.assertEqual(node.served(admin, "PUT", f"{target}?lease={lease}", "held").status, 200)
        pathlib.Path(self.cluster.directory, "export").write_text(self.greyctl("kv", "export", "lock/").stdout)
        node.served(admin, "DELETE", f"/v1/leases/{released}")
        self.greyctl("kv", "import", "export")
        node.served(admin, "DELETE", f"/v1/leases/{kept}")
        self.assertEqual(node.served(admin, "GET", "/v1/kv?prefix=lock/").json()["items"], [])

    def exercise(self, engine):
        etcd_ports = EtcdPorts()

        def configure(node, sections):
            etcd_ports.configure(node, sections)
            if engine == "rocksdb" and node.id != "node-2":
                enable_encryption(node, sections)

        self.cluster = cluster = mixed_cluster(engine, configure)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        self.create_with_one_loop()
        set_loops(cluster, 8)
        cluster.start().wait_healthy(PATIENCE_S)
        self.greyctl("cluster", "finalize")
        set_loops(cluster, 3)
        load = MixedLoad(cluster, pause_s=0.1)
        load.clients += EtcdLoad(load, etcd_ports).clients
        with load.running():
            self.greyctl("snapshot", "create", "--output", "backup", "--timeout", "30s")
            self.restore(cluster.nodes[2:])  # by mistake, on one node only
            load.await_progress()
            self.import_an_earlier_export()
            self.kill_the_leader_of_the_keyspace()
            self.renew_without_a_write_quorum()
        self.greyctl("cluster", "verify")
        for break_history in (lambda: self.restore(cluster.nodes), self.recover, lambda: self.restore(cluster.nodes)):
            break_history()
            with load.running():
                self.greyctl("cluster", "verify")
        wait_until(lambda: not cluster.administer("GET", "/v1/kv?prefix=receipt/")["items"], PATIENCE_S, "expiry", 0.2)
        self.assertEqual([item["key"] for item in cluster.administer("GET", "/v1/kv?prefix=old/")["items"]], OLD_KEYS)
        self.assertEqual(len(list(pathlib.Path(cluster.directory).glob("*/keyring"))), 2 if engine == "rocksdb" else 0)
        for node in cluster.nodes:
            status = node.stop(PATIENCE_S)
            self.assertEqual([line for line in node.log().splitlines() if "Sanitizer" in line], [])
            self.assertEqual(status, 0)

    def test_rocksdb(self):
        self.exercise("rocksdb")

    def test_lmdb(self):
        self.exercise("lmdb")


if __name__ == "__main__":
    main()
