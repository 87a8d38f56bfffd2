#!/usr/bin/env python3
"""Headers, members, health checks and metrics through failures, beside an etcd of three members."""
import json
import re
import shutil

from etcd_fixture import PATIENCE_S, EtcdTest, Ports, Program, installed, main, retried, wait_until
from gateway import Gateway, RpcError
from grpc_client import Connection

SERVING, NOT_SERVING, SERVICE_UNKNOWN = b"\x08\x01", b"\x08\x02", b"\x08\x03"
CLUSTER_CALLS = ("cluster/member/list", "maintenance/status", "maintenance/alarm", "auth/status")
PAGES = ("/health", "/health?serializable=true", "/livez?verbose", "/livez/serializable_read", "/readyz?verbose",
         "/readyz/linearizable_read", "/readyz/data_corruption?verbose", "/readyz?exclude=linearizable_read")


def metrics(client):
    status, text = client.request("GET", "/metrics")
    assert status == 200, text
    return {name: float(value) for name, value in re.findall(r"(?m)^([^#\s]\S*) (\S+)$", text.decode())}


def open_health(connection, method, service=b""):
    return connection.open(method, bytes([0, 0, 0, 0, 2 + len(service), 10, len(service)]) + service,
                           headers={":path": f"/grpc.health.v1.Health/{method}"})


def next_health(stream):
    """The next message, or else the call's status."""
    stream.connection.wait(lambda: stream.messages or stream.status is not None)
    return stream.messages.popleft() if stream.messages else stream.status


def condition(client):
    """What monitoring learns from a member, without what differs between two etcd clusters."""
    found = {}
    for path in PAGES:
        status, body = client.request("GET", path)
        if path.startswith("/health"):
            found[path] = status, body if isinstance(body, dict) else json.loads(body)
        else:
            found[path] = status, sorted(line.split(b":")[0] for line in body.splitlines())
    for path, fields in (("maintenance/alarm", {}), ("cluster/member/list", {"linearizable": True})):
        status, body = client.request("POST", f"/v3/{path}", json.dumps(fields))
        found[path] = status == 200 and (sorted(body), sorted(body["header"]))
    status = client.call("maintenance/status")
    found["status"] = sorted(status), status.get("errors")
    found["members"] = [len(member["clientURLs"]) for member in client.call("cluster/member/list")["members"]]
    series = metrics(client)
    found["has_leader"] = series["etcd_server_has_leader"]
    found["peers"] = sum(value for name, value in series.items() if name.startswith("etcd_network_active_peers"))
    connection = Connection(client.port, client.host)
    found["grpc"] = [next_health(open_health(connection, method, service))
                     for method in ("Check", "Watch") for service in (b"", b"other")]
    connection.close()
    return found


class Comparison(EtcdTest):
    def start_etcd_members(self):
        peers = [f"http://127.0.0.1:{Ports.take()}" for _ in range(3)]
        clients = [Gateway("127.0.0.1", Ports.take()) for _ in peers]
        members = [Program(
            self, self.directory / f"etcd{number}.log", installed("etcd") / "etcd", f"--name={number}",
            f"--data-dir={self.directory}/etcd{number}", f"--listen-client-urls=http://127.0.0.1:{client.port}",
            f"--advertise-client-urls=http://127.0.0.1:{client.port}", f"--listen-peer-urls={peers[number]}",
            f"--initial-advertise-peer-urls={peers[number]}", "--unsafe-no-fsync",
            "--initial-cluster=" + ",".join(f"{index}={url}" for index, url in enumerate(peers)))
            for number, client in enumerate(clients)]
        for member, client in zip(members, clients):
            member.wait_for(client.revision, "etcd's start")
        # Without a quorum, its calls would otherwise take 7 s each.
        clients[0].headers["Grpc-Timeout"] = "1S"
        return members, clients[0]

    def test_dead_members_and_a_lost_quorum_look_as_in_etcd(self):
        client = self.start_cluster()
        members, etcd = self.start_etcd_members()
        client.put("a", "1")
        borrowed = [name for name in metrics(client) if not name.startswith("grey_")]
        self.assertLessEqual({name.split("{")[0] for name in borrowed if "_handling_" not in name
                              and "sent_failures" not in name}, {name.split("{")[0] for name in metrics(etcd)})
        for alive in (3, 2, 1):
            if alive < 3:
                members[alive].kill()
                self.cluster.nodes[alive].kill()
            for each in (etcd, client):
                wait_until(lambda each=each, alive=alive: ("leader" in each.call("maintenance/status")) == (alive > 1),
                           PATIENCE_S, "the change of the leader", 0.1)
            seen = []

            def are_alike(seen=seen, alive=alive):
                seen[:] = condition(client), condition(etcd)
                return seen[0] == seen[1] and seen[0]["/health"][0] == (200 if alive > 1 else 503)

            wait_until(are_alike, 2 * PATIENCE_S, lambda seen=seen: f"the same condition:\n{seen[0]}\n{seen[1]}", 0.1)
        self.assertEqual(client.values(serializable=True), {"a": "1"})


class Headers(EtcdTest):
    term = revision = 0

    def check(self, response):
        header = response["header"]
        self.assertGreaterEqual(header["raft_term"], self.term)
        self.assertGreaterEqual(header.get("revision", self.revision), self.revision)
        self.term, self.revision = header["raft_term"], header.get("revision", self.revision)

    def check_all_nodes(self, first=0):
        """Each node gets another call first."""
        for node in self.cluster.running():
            client = self.cluster.gateway(node.index)
            for number in range(len(CLUSTER_CALLS)):
                path = CLUSTER_CALLS[(first + node.index + number) % len(CLUSTER_CALLS)]
                response = retried(lambda client=client, path=path: client.call(path))
                if "raft_term" in response["header"]:
                    self.check(response)
            self.check(retried(lambda client=client: client.call("kv/range", key="a", serializable=True)))

    def write(self, index=0):
        self.check(retried(lambda: self.cluster.gateway(index).call("kv/put", key="a")))

    def change_leader(self):
        lost, term = self.cluster.leader(), self.term
        lost.kill()
        self.write((lost.index + 1) % 3)
        self.assertGreater(self.term, term)
        self.check_all_nodes()
        lost.start()
        self.cluster.wait_healthy(PATIENCE_S)

    def test_they_never_fall(self):
        self.start_cluster(shards=1)
        self.write()
        self.cluster.greyctl("snapshot", "create", "--output", "backup.snap")
        self.change_leader()
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.check_all_nodes()
        self.cluster.greyctl("etcd", "keyspace", "delete", "default", "--yes")
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.check_all_nodes(first=1)
        for node in self.cluster.nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
            self.cluster.greyctl("snapshot", "restore", "--input", "backup.snap", "--config", node.config_file)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.check_all_nodes()
        self.write()

    def test_nor_after_a_recovery_with_a_node_that_has_missed_terms(self):
        self.start_cluster(shards=1)
        self.write()
        self.cluster.wait_caught_up(PATIENCE_S)
        survivor, *others = self.cluster.nodes
        survivor.kill()
        for node in others:
            self.write(node.index)
            for each in others:
                each.kill()
            for each in others:
                each.start()
        self.write(1)
        for node in others:
            node.kill()
        survivor.start()
        client = self.cluster.gateway()
        members = retried(lambda: client.call("cluster/member/list"))
        self.assertNotIn("raft_term", members["header"])
        self.assert_error(14, "no leader", client.call, "maintenance/status")
        self.assertEqual(client.request("GET", "/health")[0], 503)
        self.cluster.greyctl("recover", "plan", "--lost", "node-2,node-3", "--output", "plan", "--timeout", "30s")
        digest = json.loads((self.directory / "plan").read_text())["digest"]
        self.cluster.greyctl("recover", "apply", "plan", "--confirm", digest)
        self.check_all_nodes()
        wait_until(lambda: len(client.call("cluster/member/list")["members"]) == 1, PATIENCE_S, "one member", 0.1)


class Members(EtcdTest):
    def wait_for_all_urls(self, index):
        client = self.cluster.gateway(index)
        wait_until(lambda: [url for member in retried(lambda: client.call("cluster/member/list"))["members"]
                            for url in member.get("clientURLs", [])] == self.cluster.urls(),
                   PATIENCE_S, "all members", 0.1)

    def test_a_dead_one_keeps_its_address_through_restarts(self):
        self.start_cluster(shards=1)
        first, second, dead = self.cluster.nodes
        for node in (first, second):
            self.wait_for_all_urls(node.index)
        dead.kill()
        for node in (first, second):
            self.assertEqual(node.stop(), 0)
        first.start()
        self.wait_for_all_urls(0)
        # Like a node that has joined meanwhile, this one must learn it from the other.
        shutil.rmtree(f"{second.data_dir}/api_etcd")
        second.start()
        self.wait_for_all_urls(1)
        wait_until(lambda: any(name.startswith("etcd_network_peer_sent_failures_total") and "3\"" in name and value
                               for name, value in metrics(self.cluster.gateway(1)).items()),
                   PATIENCE_S, "failures to reach the dead member", 0.1)

    def test_a_node_without_a_replica_reports_the_lost_quorum(self):
        self.start_cluster(4, shards=1).put("a")
        self.cluster.wait_caught_up(PATIENCE_S)
        replicas = [node for node in self.cluster.nodes
                    if "etcd_server_leader_changes_seen_total" in metrics(self.cluster.gateway(node.index))]
        client, = (self.cluster.gateway(node.index) for node in self.cluster.nodes if node not in replicas)
        self.assertEqual(metrics(client)["etcd_server_has_leader"], 1)
        for node in replicas[1:]:
            node.kill()
        wait_until(lambda: retried(lambda: client.call("maintenance/status")).get("errors"), PATIENCE_S, "an error")
        self.assertEqual([client.request("GET", path)[0] for path in ("/readyz", "/livez")], [503, 200])


class Monitoring(EtcdTest):
    def test_each_keyspace_has_its_own_series_and_alarms(self):
        client = self.start_cluster(1, shards=1, keyspaces=["other"], etcd={"reported_version": "3.6.1"})
        other = self.cluster.gateway(keyspace="other")
        self.assertEqual((client.request("GET", "/version")[1], client.call("maintenance/status")["version"]),
                         ({"etcdserver": "3.6.1", "etcdcluster": "3.6.0"}, "3.6.1"))
        connection = client.connect()
        self.addCleanup(connection.close)
        for path, content_type in (("/metrics", "text/plain; version=0.0.4; charset=utf-8"),
                                   ("/livez", "text/plain; charset=utf-8"), ("/missing", "application/json")):
            connection.request("GET", path)
            with connection.getresponse() as response:
                self.assertEqual((response.headers["Content-Type"], bool(response.read())), (content_type, True))
        revision = client.put("a", "x" * 2000)
        puts = 'grpc_server_started_total{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}'
        names = (puts, "etcd_debugging_mvcc_keys_total", "etcd_server_is_leader")
        self.assertEqual([[metrics(each).get(name) for name in names] for each in (client, other)],
                         [[1, 1, 1], [None, 0, 1]])
        self.assertEqual(metrics(client)["etcd_debugging_mvcc_current_revision"], revision)
        self.assertGreater(metrics(client)["etcd_disk_wal_fsync_duration_seconds_count"], 0)

        self.cluster.greyctl("quota", "set", "__keyspace__/{default}/", "--bytes", "1000")
        wait_until(lambda: client.call("maintenance/alarm").get("alarms"), PATIENCE_S, "the alarm", 0.1)
        series = metrics(client)
        self.assertGreater(series["etcd_mvcc_db_total_size_in_bytes"], series["etcd_server_quota_backend_bytes"])
        self.assertEqual([each.request("GET", "/health")[1]["reason"] for each in (client, other)],
                         ["ALARM NOSPACE", ""])
        client.call("kv/deleterange", key="a")
        wait_until(lambda: client.request("GET", "/health")[0] == 200, PATIENCE_S, "the end of the alarm", 0.1)

        connection = Connection(other.port, other.host)
        self.addCleanup(connection.close)
        watch = open_health(connection, "Watch")
        self.assertEqual(next_health(watch), SERVING)
        self.cluster.greyctl("etcd", "keyspace", "delete", "other", "--yes")
        self.assertEqual((next_health(watch), other.request("GET", "/readyz")[0]), (NOT_SERVING, 503))
        self.assertEqual(next_health(open_health(connection, "Watch", b"x")), SERVICE_UNKNOWN)

    def test_with_access_control_only_clients_with_credentials_get_the_totals(self):
        client = self.start_cluster(1, shards=1)
        client.put("a")
        self.assertNotIn("enabled", client.call("auth/status"))
        self.cluster.greyctl("access", "role", "set", "app", "--read", "__keyspace__/{default}/")
        known = self.cluster.gateway(token=self.cluster.create_token("scraper", "app"))
        self.cluster.enable()
        self.assertTrue(retried(lambda: client.call("auth/status"))["enabled"])
        self.assertEqual(metrics(known)["etcd_debugging_mvcc_keys_total"], 1)
        for stranger in (client, self.cluster.gateway(token="wrong")):
            series = metrics(stranger)
            self.assertEqual(series["etcd_server_has_leader"], 1)
            self.assertEqual([name for name in series if re.search("mvcc|committed|applied", name)], [])
            self.assertEqual(stranger.request("GET", "/readyz"), (200, b"ok\n"))
            self.assertNotIn("revision", stranger.call("auth/status")["header"])
            for path in ("maintenance/status", "maintenance/alarm", "maintenance/defragment"):
                self.assertRaises(RpcError, stranger.call, path)


if __name__ == "__main__":
    main()
