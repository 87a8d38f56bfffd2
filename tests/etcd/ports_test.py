#!/usr/bin/env python3
"""Ports that a keyspace gets without a restart, and what status, doctor and metrics say about keyspaces."""
import json
import re
import shutil
import socket
import subprocess
import tarfile

from etcd_fixture import PATIENCE_S, EtcdTest, Ports, Settings, harness, main, retried, wait_until
from gateway import Gateway, RpcError


class SeparateHosts(harness.Loopback):
    def host(self, index):
        return f"127.0.0.{index + 1}"


def is_open(node, port):
    with socket.socket() as probe:
        return probe.connect_ex((node.host, port)) == 0


class KeyspaceTest(EtcdTest):
    def create(self, name, port, **named):
        return self.cluster.greyctl("etcd", "keyspace", "create", name, "--port", str(port), **named)

    def status(self):
        return self.cluster.administer("GET", "/v1/cluster/status")

    def finding(self, name):
        return next((each for each in self.status()["findings"] if each["id"] == name), None)

    def wait_for(self, condition, what):
        return wait_until(condition, PATIENCE_S, what, 0.2)

    def doctor(self, *flags):
        """The findings by id, with a status problem under its own."""
        done = subprocess.run([Settings.greyctl(), "doctor", "-o", "json", *flags], cwd=self.directory, check=False,
                              env=self.cluster.nodes[0].environment(), capture_output=True, timeout=PATIENCE_S)
        findings = json.loads(done.stdout)["findings"]
        return {each["status_id"] or each["id"]: each for each in findings}


class AssignedPorts(KeyspaceTest):
    def test_every_node_serves_the_port_until_the_keyspace_is_deleted(self):
        self.start_cluster(network=SeparateHosts())
        cluster, port = self.cluster, Ports.take()
        first, second, third = cluster.nodes
        third.stop()
        with socket.create_server((second.host, port)):
            output = self.create("app", port)
            for line in (f"node-1 serves it on 127.0.0.1:{port}", "node-2 keeps trying", "node-3 does not respond"):
                self.assertIn(line, output)
            retried(lambda: Gateway(first.host, port).put("a", "1"))
            third.start()
            cluster.wait_healthy(PATIENCE_S)
            self.assertEqual(self.finding("keyspaces.port_unavailable")["nodes"], ["node-2"])
            self.assertIn(f"{second.host}:{port}", self.doctor()["keyspaces.port_unavailable"]["cause"])
        self.wait_for(lambda: not self.finding("keyspaces.port_unavailable"), "the retry")
        cluster.administer("POST", "/v1/cluster/members", {"address": self.start_new_node()})
        for node in cluster.nodes:
            self.assertEqual(retried(Gateway(node.host, port).values), {"a": "1"})

        def client_urls():
            members = Gateway(second.host, port).call("cluster/member/list")["members"]
            return sorted(url for each in members for url in each.get("clientURLs", []))

        self.wait_for(lambda: client_urls() == [f"http://{node.host}:{port}" for node in cluster.nodes], "all members")
        self.assertRegex(cluster.greyctl("etcd", "keyspace", "list"), rf"(?m)^app .* {port} +4 nodes$")
        self.assertIn(f'"port":{port}', "".join(str(each) for each in cluster.audit("action")))

        moved = Ports.take()
        with Gateway(third.host, port).watch(key="a") as stream:
            self.assertIn(f"from {port} to {moved}", self.create("app", moved))
            self.assertRaises(RpcError, stream.next)
        self.assertEqual([(is_open(node, port), is_open(node, moved)) for node in cluster.nodes], [(False, True)] * 4)
        cluster.greyctl("etcd", "keyspace", "delete", "app", "--yes")
        self.assertFalse(any(is_open(node, moved) for node in cluster.nodes))
        self.assertEqual([node.stop() for node in cluster.nodes], [0] * 4)

    def start_new_node(self):
        node = self.cluster.new_node()
        node.start()
        self.wait_for(lambda: is_open(node, node.raft_port), "the new node")
        return f"{node.host}:{node.raft_port}"

    def test_refusals_and_a_configured_keyspace_with_tls(self):
        self.start_cluster(1, keyspaces=["old"], client_auth="require")
        cluster, port = self.cluster, Ports.take()
        node = cluster.nodes[0]
        for taken, user in ((cluster.port(node), "the keyspace default"), (node.api_port, "the HTTP API"),
                            (node.gossip_port, "the gossip of node-1"), (node.metrics_port, "network.metrics_addr"),
                            (node.redis_port, "plugins.options.resp.address of node-1")):
            self.assertIn(f"is used by {user}", self.create("new", taken, status=1))
        self.create("new", 65536, status=2)
        self.assertIn("node-1 serves it", self.create("old", cluster.port(node, "old")))
        self.create("old", port)
        self.assertIn("is used by the keyspace old", self.create("new", port, status=1))
        self.assertNotIn("new", cluster.greyctl("etcd", "keyspace", "list"))
        cluster.gateway(keyspace="old", client="app").put("a", "1")
        self.assertEqual(Gateway(node.host, port, cluster.certificates.context("app")).values(), {"a": "1"})
        self.assertRaises(OSError, Gateway(node.host, port, cluster.certificates.context()).values)
        contested = Ports.take()
        with socket.create_server((node.host, contested)):
            self.assertIn("no node is known to serve it", self.create("new", contested, status=1))
            node.kill()

        # The Redis plugin gets the port in its configuration, and the other keyspace gets its own back.
        node.redis_port = contested
        node.write_config()
        cluster.start().wait_healthy(PATIENCE_S)
        self.assertEqual(retried(Gateway(node.host, port, cluster.certificates.context("app")).values), {"a": "1"})
        self.assertIn("keyspace new", self.finding("keyspaces.port_unavailable")["cause"])

    def test_a_recovery_keeps_the_port_and_doctor_notices_that_a_restore_does_not(self):
        self.start_cluster(network=SeparateHosts())
        cluster, port = self.cluster, Ports.take()
        node = cluster.nodes[0]
        self.create("app", port)
        client = Gateway(node.host, port)
        client.put("a", "1")
        cluster.greyctl("snapshot", "create", "--output", "backup.snap")
        cluster.wait_caught_up(PATIENCE_S)
        for each in cluster.nodes[1:]:
            each.kill()
        cluster.greyctl("recover", "plan", "--lost", "node-2,node-3", "--output", "plan", "--timeout", "30s")
        digest = json.loads((self.directory / "plan").read_text())["digest"]
        cluster.greyctl("recover", "apply", "plan", "--confirm", digest)
        self.assertEqual((retried(client.values), cluster.keyspace("app")["port"]), ({"a": "1"}, port))

        node.kill()
        for each in cluster.nodes:
            shutil.rmtree(each.data_dir)
            cluster.greyctl("snapshot", "restore", "--input", "backup.snap", "--config", each.config_file)
        cluster.start().wait_healthy(PATIENCE_S)
        self.wait_for(lambda: cluster.keyspace("app")["history_limit_bytes"], "feature level 5")
        self.assertIn("greyctl etcd keyspace create app --port PORT", self.doctor()["keyspaces.not_served"]["command"])
        self.create("app", port)
        self.assertEqual(retried(client.values), {"a": "1"})

    def test_a_host_name_and_the_connection_limit(self):
        self.start_cluster(1, etcd={"address": f"localhost:{Ports.take()}", "max_connections": 1})
        port = Ports.take()
        self.assertIn(f"serves it on localhost:{port}", self.create("app", port))
        with Gateway("localhost", port).watch(key="a"):
            self.assertRaises(OSError, Gateway("localhost", port).revision)

    def test_the_check_refuses_a_duplicate_name_or_port(self):
        self.start_cluster(1)
        node = self.cluster.nodes[0]
        for entries, problem in ((["a=127.0.0.1:1", "a=127.0.0.1:2"], "the name a"),
                                 ([f"a=127.0.0.1:{self.cluster.port(node)}"], "port")):
            self.cluster.etcd = {"keyspaces": entries}
            node.write_config()
            status, output = harness.run_greyd("--config", node.config_file, "--check")
            self.assertEqual(status, 78)
            self.assertRegex(output, f"{problem}.* is already used by")


class Reports(KeyspaceTest):
    def test_an_interrupted_import_a_full_quota_and_the_metrics(self):
        client = self.start_cluster()
        cluster = self.cluster
        cluster.administer("POST", "/v1/cluster/keyspace-imports", {"name": "moved", "step": "begin"})
        self.wait_for(lambda: any("moved is in progress" in each for each in self.status()["notices"])
                      or self.finding("keyspaces.import_interrupted"), "the import")

        revision = client.put("a", "x" * 2000)
        expected = {"keys": 1, "bytes": 2001, "revision": revision}

        def gauges(node):
            found = re.findall(r'(?m)^grey_kv_keyspace_(\w+)\{keyspace="default"\} (\S+)', node.metrics())
            return {name: float(value) for name, value in found if name in expected}

        self.wait_for(lambda: all(gauges(node) == expected for node in cluster.nodes), "the gauges")
        self.assertIn('grey_kv_keyspace_requests_total{keyspace="default",operation="keyspace write",code="ok"} 1\n',
                      cluster.nodes[0].metrics())

        cluster.put("canary/a", "x" * 2000)
        cluster.greyctl("quota", "set", "canary/", "--bytes", "1000")
        self.wait_for(lambda: self.finding("quotas.exceeded") and self.finding("keyspaces.import_interrupted"), "both")
        text = cluster.greyctl("cluster", "status", index=1)
        self.assertRegex(text, r"Problem.* the keyspace moved seems interrupted")
        self.assertRegex(text, r'Problem.* refuses writes .* "canary/"')
        findings = self.doctor("--bundle", "bundle.tar.gz")
        self.assertEqual([findings[name]["severity"] for name in ("keyspaces.import_interrupted", "quotas.exceeded")],
                         ["warning", "warning"])
        self.assertEqual(findings["quotas.exceeded"]["id"], "quotas.exceeded")
        self.assertNotIn("keyspaces.importing", findings)
        with tarfile.open(self.directory / "bundle.tar.gz") as bundle:
            for member in bundle:
                self.assertNotIn(b"canary", bundle.extractfile(member).read() if member.isfile() else b"")

        # Readiness needs no permission, so its reasons name no prefix.
        cluster.greyctl("etcd", "keyspace", "delete", "moved", "--yes")
        self.wait_for(lambda: not self.finding("keyspaces.import_interrupted"), "the deletion")
        for node in cluster.nodes[1:]:
            node.kill()
        reasons = self.wait_for(lambda: cluster.nodes[0].call(None, "GET", "/readyz").json().get("reasons"), "reasons")
        self.assertIsNotNone(self.finding("quotas.exceeded"))
        self.assertNotIn("canary", str(reasons))


if __name__ == "__main__":
    main()
