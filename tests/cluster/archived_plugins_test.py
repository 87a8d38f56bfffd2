#!/usr/bin/env python3
"""The plugins built when SDK 1.1 and 1.2 were frozen (tests/abi/archive.sh) do their jobs in today's greyd."""
import json
import platform
import shutil
import socket
import sys
from pathlib import Path

from access_fixture import PATIENCE_S, AccessCluster
from harness import SOURCE_DIR, Client, ClusterTest, Ports, Settings, main, make_directory, wait_until
from master_key import master_key_file


class Archived(ClusterTest):
    def start(self, count, files, configure, consensus="raft", sdk="1.1"):
        """A cluster whose plugins.path has the archived `files`. The caller waits until it is healthy."""
        self.directory = Path(make_directory("archived-"))
        self.addCleanup(shutil.rmtree, self.directory)
        for name in files:
            Path(shutil.copy(Path(SOURCE_DIR, f"tests/abi/sdk-{sdk}", name), self.directory)).chmod(0o755)

        def with_path(node, sections):
            sections["plugins"] = {"path": [str(self.directory)]}
            configure(node, sections["plugins"])
            if "key_provider_libcxx.so" in files:
                sections.setdefault("security", {})["encryption"] = {"key_provider": "old_keys"}

        cluster = AccessCluster(count, configure=with_path)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        cluster.replace["\nconsensus:"] = f"\nconsensus:\n  engine: {consensus}"
        cluster.replace["engine: rocksdb"] = f"engine: {'old_storage' if 'storage_gcc.so' in files else 'rocksdb'}"
        if "service_gcc.so" in files:
            cluster.greyd = self.greyd_without_its_service()
        for node in cluster.nodes:
            node.write_config()
        return cluster.start()

    def greyd_without_its_service(self):
        plugins = self.directory / "lib/grey/plugins"
        plugins.mkdir(parents=True)
        for path in Path(Settings.build_dir, "lib/grey/plugins").glob("*.so"):
            if path.name != "service_kv.so":
                Path(shutil.copy(path, plugins)).chmod(0o755)
        (self.directory / "bin").mkdir()
        return shutil.copy(Settings.greyd(), self.directory / "bin")

    def ask(self, port, *lines):
        """The archived API's responses."""
        with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S) as line, line.makefile() as responses:
            line.sendall("".join(f"{each}\n" for each in lines).encode())
            return [responses.readline().rstrip("\n") for _ in lines]

    def wait_for_log(self, node, text, count=1):
        wait_until(lambda: node.log().count(text) >= count, PATIENCE_S, f"{text!r} in the log of {node.id}")

    def assert_stops(self, node):
        self.assertEqual(node.stop(PATIENCE_S), 0, node.log()[-2000:])

    def test_a_node_of_archived_plugins_keeps_its_data_through_a_kill(self):
        port = Ports.take()
        files = ["transport_gcc.so", "consensus_libcxx.so", "storage_gcc.so", "membership_gcc.so", "metrics_libcxx.so",
                 "api_gcc.so"]
        cluster = self.start(1, files, lambda _, plugins: plugins.update(
            transport="old_transport", membership="old_membership", metrics=["old_metrics"], api=["http", "old_api"],
            options={"old_api": {"address": f"127.0.0.1:{port}"}, "old_metrics": {"period": "100ms"}}), "old_consensus")
        node = cluster.nodes[0]
        cluster.wait_healthy(PATIENCE_S)
        loaded = {Path(each["file"]).name: each["sdk"] for each in node.document("/v1/plugins")["plugins"]}
        self.assertEqual([loaded.get(name) for name in files], ["1.1"] * len(files))
        for number in range(20):
            cluster.put(f"key-{number:02}", f"value-{number}")
        self.assertEqual(self.ask(port, "SET greeting hello", "DELETE key-00", "GET key-01"),
                         ["OK", "OK", "VALUE value-1"])
        before = cluster.contents()
        self.assertEqual(list(before), ["greeting", *(f"key-{number:02}" for number in range(1, 20))])

        exported = Path(node.data_dir, "old_metrics/metrics.txt")
        counter = "\ngrey_old_transport_accepted_total "
        wait_until(lambda: exported.exists() and float(exported.read_text().split(counter)[1].split()[0]) > 20,
                   PATIENCE_S, "the exporter shows the connections that the transport has counted")

        # The engine keeps nothing, so the data can only come back from the consensus plugin's log.
        node.kill()
        node.start()
        cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(cluster.contents(), before)
        self.assert_stops(node)

    def test_membership_detects_a_killed_node_and_its_return(self):
        options = {"old_membership": {"interval": "100ms", "suspect_after": "1s", "dead_after": "2s"}}
        cluster = self.start(3, ["transport_gcc.so", "membership_gcc.so"], lambda _, plugins: plugins.update(
            transport="old_transport", membership="old_membership", options=options))
        cluster.wait_healthy(PATIENCE_S)
        first, _, third = cluster.nodes

        def wait_for_health(health):
            def member():
                members = cluster.administer("GET", "/v1/cluster/members")["members"]
                return next(each for each in members if each["id"] == third.id)

            wait_until(lambda: member()["health"] == health, PATIENCE_S, lambda: f"{health}: {member()}", 0.1)

        self.wait_for_log(first, "[old_membership] node-3 is alive")
        third.kill()
        self.wait_for_log(first, "[old_membership] node-3 is dead")
        wait_for_health("dead")
        third.start()
        wait_for_health("alive")
        self.assert_stops(first)

    def test_a_client_api_in_c_uses_access_control_watches_leases_and_transactions(self):
        settings = {}
        cluster = self.start(1, ["api_c.so"], lambda _, plugins: plugins.update(settings))
        node = cluster.nodes[0]
        cluster.wait_healthy(PATIENCE_S)
        token = cluster.create_identity("claims", read=["claim", "locks/"], write=["locks/"])
        cluster.enable()
        self.assert_stops(node)
        settings.update(api=["http", "old_claims"], options={"old_claims": {"token": token}})
        node.write_config()
        node.start()
        self.wait_for_log(node, "[old_claims] watch: synced")

        for key, outcome in (("locks/a", "created"), ("locks/a", "taken"), ("other/a", "forbidden")):
            cluster.put("claim", key)
            self.wait_for_log(node, f"[old_claims] claim: {outcome}")
        contents = cluster.contents()
        self.assertEqual(list(contents), ["claim", "locks/a"])
        self.assertEqual(contents["locks/a"][0], "token:claims")
        self.assertIn("ttl", contents["locks/a"][2], "the key has its lease's TTL")
        self.assert_stops(node)

    def test_a_key_provider_and_a_protected_api_work_through_a_kill(self):
        port = Ports.take()
        cluster = self.start(1, ["key_provider_libcxx.so", "api_gcc.so"], lambda node, plugins: plugins.update(
            api=["http", "old_api"], options={"old_api": {"address": f"127.0.0.1:{port}"},
                                              "old_keys": {"source": master_key_file(node.cluster)}}), sdk="1.2")
        node = cluster.nodes[0]
        cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(self.ask(port, "SET greeting hello"), ["OK"])
        state, = node.document("/v1/encryption")["nodes"]
        self.assertEqual((state["state"], state["provider"]), ("encrypted", "old_keys"))
        node.kill()
        node.start()
        cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(self.ask(port, "GET greeting"), ["VALUE hello"])
        self.assert_stops(node)

    def test_a_service_serves_requests_and_readiness(self):
        port = Ports.take()
        cluster = self.start(1, ["service_gcc.so", "api_gcc.so"], lambda _, plugins: plugins.update(
            api=["old_api"], options={"old_api": {"address": f"127.0.0.1:{port}"}}))
        node = cluster.nodes[0]
        self.wait_for_log(node, "[greyd] started")
        self.assertEqual(self.ask(port, "GET a", "SET a 1", "GET a", "DELETE a"),
                         ["NONE", "OK", "VALUE 1", "ERROR the archived service supports only get and put"])
        with Client(node.metrics_port, PATIENCE_S) as client:
            response = client.request("GET", "/readyz")
        self.assertEqual((response.status, json.loads(response.body)), (200, {"service": "archived"}))
        self.assert_stops(node)


if __name__ == "__main__":
    if platform.machine() != "x86_64":
        print("skipped: the archived plugins are for x86_64")
        sys.exit(77)
    main()
