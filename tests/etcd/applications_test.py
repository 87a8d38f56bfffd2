#!/usr/bin/env python3
"""Patroni, kubeadm, Vault, CoreDNS, Go's concurrency package and npm's etcd3, unchanged, on three nodes."""
import json
import os
import re
import socket
import struct
import subprocess
from pathlib import Path

import programs
from etcd_fixture import PATIENCE_S, EtcdTest, Ports, Program, installed, main, retried
from gateway import Gateway, prefix
from kubernetes import CONFIG_MAPS, ControlPlane


def run(*command, environment=None):
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout.strip()


class Libraries(EtcdTest):
    def test_go_concurrency(self):
        program = programs.go_client("concurrency")
        client = self.start_cluster()
        count = run(program, *self.cluster.urls(), environment={})
        self.assertEqual(client.values(), dict.fromkeys(("elected", "locked", "stm-a", "stm-b"), count))

    def test_the_field_numbers_are_those_of_etcds_definitions(self):
        programs.go_client("concurrency")
        # A library that is already installed is not unpacked again.
        roots = (programs.ROOT / "go-libraries", Path("/usr/share/gocode"))
        protos = "".join(path.read_text() for pattern in ("*pb/*.proto", "health.proto")
                         for root in roots for path in root.rglob(pattern))
        defined = [set(re.findall(r"(\w+) = (\d+)", body)) for body in re.split(r"(?m)^message ", protos)]
        tables = re.findall(r"Field (k\w+)\[] = (.*?);", (programs.TREE / "plugins/api_etcd/wire/schema.h").read_text(),
                            re.S)
        self.assertGreater(len(tables), 25)
        # Debian 12 has the definitions of etcd 3.4. Other tests send these two with etcdctl 3.5.
        for name, table in (each for each in tables if each[0] not in ("kMemberListRequest", "kAuthStatusResponse")):
            fields = {(field, number) for number, field in re.findall(r'(\d+), "(\w+)"', table)}
            self.assertTrue(any(fields <= message for message in defined), name)

    def test_npm_etcd3(self):
        environment = programs.npm_client()
        self.start_cluster()
        self.assertEqual(run("node", programs.CLIENTS / "etcd3.cjs", *self.cluster.urls(), environment=environment),
                         "passed")


class CoreDns(EtcdTest):
    def resolve(self, port):
        """The addresses of web.example.test."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as connection:
            connection.settimeout(1)
            connection.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + b"\3web\7example\4test\0\0\1\0\1",
                              ("127.0.0.1", port))
            records = connection.recv(512).split(b"\0\0\0\x3c\0\4")[1:]  # the TTL, and the size of an address
        return sorted(socket.inet_ntoa(record[:4]) for record in records)

    def test_records_follow_the_keys(self):
        program, port = installed("coredns") / "coredns", Ports.take()
        client = self.start_cluster()
        corefile = self.directory / "Corefile"
        corefile.write_text(f"example.test:{port} {{\nbind 127.0.0.1\netcd {{\n"
                            f"endpoint {' '.join(self.cluster.urls())}\n}}\n}}\n")
        for number in (1, 2):
            client.put(f"/skydns/test/example/web/{number}", json.dumps({"host": f"192.0.2.{number}", "ttl": 60}))
        server = Program(self, self.directory / "coredns.log", program, "-conf", corefile, environment={})
        server.wait_for(lambda: self.resolve(port) == ["192.0.2.1", "192.0.2.2"], "both addresses")
        client.call("kv/deleterange", key="/skydns/test/example/web/1")
        self.cluster.leader().kill()
        server.wait_for(lambda: self.resolve(port) == ["192.0.2.2"], "one address")


class Kubeadm(EtcdTest):
    def complaints(self):
        """Runs the preflight checks as a dry run. Those of the machine are only warnings."""
        kubeadm, config = installed("kubernetes") / "kubeadm", self.directory / "kubeadm.yaml"
        version = re.match(r"v[\d.]+", run(kubeadm, "version", "-o", "short")).group()
        documents = [
            {"kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": "192.0.2.1"},
             "nodeRegistration": {"name": "localhost", "criSocket": f"unix://{self.directory}/no-runtime.sock"}},
            {"kind": "ClusterConfiguration", "kubernetesVersion": version,
             "etcd": {"external": {"endpoints": self.cluster.urls()}}}]
        config.write_text("\n---\n".join(json.dumps({"apiVersion": "kubeadm.k8s.io/v1beta4", **each})
                                         for each in documents))
        done = subprocess.run(
            [kubeadm, "init", "phase", "preflight", "--dry-run", "--ignore-preflight-errors=all", f"--config={config}"],
            env={"PATH": str(self.directory), "KUBEADM_INIT_DRYRUN_DIR": str(self.directory)}, capture_output=True,
            text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return re.findall(r"ExternalEtcd.*", done.stdout + done.stderr)

    def test_its_preflight_accepts_the_cluster(self):
        self.start_cluster()
        self.assertEqual(self.complaints(), [])

    def test_its_preflight_reads_the_reported_version(self):
        self.start_cluster(1, etcd={"reported_version": "3.5.16"})
        self.assertIn("3.5.16", "".join(self.complaints()))


class Apiserver(EtcdTest):
    def test_the_reported_version_enables_consistent_lists_from_its_cache(self):
        """Such a list waits until a progress request has brought the cache up to the keyspace's revision."""
        installed("kubernetes")
        client = self.start_cluster()
        plane = ControlPlane(self, self.directory)
        plane.start_apiserver(self.cluster.urls())
        api = plane.apis[0]

        def cached_lists():
            page = api.request("GET", "/metrics")[1]
            lines = re.findall(rb"(?m)^apiserver_watch_cache_consistent_read_total.*", page)
            return sum(int(line.split()[-1]) for line in lines
                       if all(label in line for label in (b'"configmaps"', b'fallback="false"', b'success="true"')))

        def list_after_a_write():
            client.put("unwatched")
            self.assertEqual(api.request("GET", CONFIG_MAPS)[0], 200)
            return cached_lists()

        goal = cached_lists() + 5
        plane.servers[0].wait_for(lambda: list_after_a_write() >= goal, "lists from the cache")


class Vault(EtcdTest):
    def start_vault(self, name):
        port, cluster_port = Ports.take(), Ports.take()
        config = self.directory / f"{name}.json"
        config.write_text(json.dumps({
            "storage": {"etcd": {"address": ",".join(self.cluster.urls()), "ha_enabled": "true"}},
            "listener": {"tcp": {"address": f"127.0.0.1:{port}", "cluster_address": f"127.0.0.1:{cluster_port}",
                                 "tls_disable": True}},
            "api_addr": f"http://127.0.0.1:{port}", "cluster_addr": f"https://127.0.0.1:{cluster_port}",
            "disable_mlock": True}))
        server = Program(self, self.directory / f"{name}.log", installed("vault") / "vault", "server", "-config",
                         config, environment={"HOME": str(self.directory)})
        api = Gateway("127.0.0.1", port)
        server.wait_for(lambda: api.request("GET", "/v1/sys/seal-status"), "its start")
        return server, api

    def test_the_standby_takes_over_with_the_secrets(self):
        self.start_cluster()
        (first, first_api), (second, second_api) = self.start_vault("first"), self.start_vault("second")
        keys = first_api.request("PUT", "/v1/sys/init", '{"secret_shares": 1, "secret_threshold": 1}')[1]
        for server, api, health in ((first, first_api, 200), (second, second_api, 429)):
            api.request("PUT", "/v1/sys/unseal", json.dumps({"key": keys["keys"][0]}))
            api.headers["X-Vault-Token"] = keys["root_token"]
            server.wait_for(lambda api=api, code=health: api.request("GET", "/v1/sys/health")[0] == code, "its role")
        self.assertEqual(first_api.request("POST", "/v1/sys/mounts/secret", '{"type": "kv"}')[0], 204)
        self.assertEqual(first_api.request("POST", "/v1/secret/a", '{"password": "b"}')[0], 204)
        self.cluster.leader().kill()
        first.kill()
        second.wait_for(lambda: second_api.request("GET", "/v1/sys/health")[0] == 200, "the takeover", 2 * PATIENCE_S)
        self.assertEqual(second_api.request("GET", "/v1/secret/a")[1]["data"], {"password": "b"})
        self.assertEqual(second_api.request("GET", "/v1/secret?list=true")[1]["data"], {"keys": ["a"]})


class Patroni(EtcdTest):
    def start_member(self, name):
        api, port = f"127.0.0.1:{Ports.take()}", Ports.take()
        user = {"username": "postgres", "password": "unused"}
        config = self.directory / f"{name}.yaml"
        config.write_text(json.dumps({
            "scope": "demo", "name": name, "restapi": {"listen": api, "connect_address": api},
            "etcd3": {"hosts": [url.removeprefix("http://") for url in self.cluster.urls()]},
            "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}, "initdb": ["no-sync"]},
            "postgresql": {"listen": f"127.0.0.1:{port}", "connect_address": f"127.0.0.1:{port}",
                           "data_dir": str(self.directory / name), "bin_dir": str(self.postgres),
                           "authentication": {"superuser": user, "replication": user},
                           "pg_hba": ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                           "parameters": {"unix_socket_directories": ""}}}))
        # PostgreSQL refuses to run as root. The PID namespace makes it end with Patroni.
        member = Program(self, self.directory / f"{name}.log", "unshare", "--map-user=nobody", "--pid", "--kill-child",
                         "--mount-proc", "/usr/bin/python3", "-m", "patroni", config, environment=self.environment)
        return member, port

    def sql(self, port, statement):
        return subprocess.run([self.postgres / "psql", "-qtA", "-h", "127.0.0.1", "-p", str(port), "-U", "postgres",
                               "-c", statement], env=self.environment, capture_output=True, text=True, timeout=30,
                              check=False).stdout.strip()

    def start_primary(self):
        environment, self.postgres = programs.patroni_runtime()
        self.environment = {**environment, "PATH": os.environ["PATH"], "HOME": str(self.directory)}
        primary, port = self.start_member("first")
        primary.wait_for(lambda: "the leader with the lock" in primary.output(), "the primary")
        self.sql(port, "create table t as select 7 as n")
        return primary, port

    def raise_term(self, index):
        """Returns the term after a write through the node."""
        return retried(lambda: self.cluster.gateway(index).call("kv/put", key="raises the term"))["header"]["raft_term"]

    def test_the_primary_is_writable_again_after_an_outage_of_all_nodes(self):
        """Patroni rejects every node whose term is lower than one that it has seen."""
        self.start_cluster()
        first_term = self.raise_term(0)
        self.assertGreater(first_term, 1, "a node that forgot its term would go unnoticed")
        primary, port = self.start_primary()
        lost = self.cluster.leader()
        lost.kill()
        self.assertGreater(self.raise_term((lost.index + 1) % 3), first_term)
        renewals = primary.output().count("the leader with the lock")
        primary.wait_for(lambda: primary.output().count("the leader with the lock") > renewals + 1, "renewals")
        for node in self.cluster.running():
            node.kill()
        primary.wait_for(lambda: self.sql(port, "select pg_is_in_recovery()") == "t", "the demotion", 2 * PATIENCE_S)
        self.cluster.start()
        primary.wait_for(lambda: self.sql(port, "update t set n = n + 1 returning n") == "8", "the promotion",
                         2 * PATIENCE_S)
        # Patroni can reject correct responses: it checks some after newer ones, and its serializable reads can
        # reach the node that missed the election. None of those has a term below the first.
        for rejected in re.findall(r"node with term (\d+)\. Old known term", primary.output()):
            self.assertGreaterEqual(int(rejected), first_term, primary.output())

    def test_a_failover(self):
        self.start_cluster()
        first, first_port = self.start_primary()
        second, second_port = self.start_member("second")
        second.wait_for(lambda: self.sql(second_port, "select n from t") == "7", "the replica")

        lost = self.cluster.leader()
        lost.kill()
        renewals = first.output().count("the leader with the lock")
        first.wait_for(lambda: first.output().count("the leader with the lock") > renewals + 3, "renewals")
        self.assertNotIn("demot", first.output().lower())

        first.kill()
        second.wait_for(lambda: self.sql(second_port, "update t set n = n + 1 returning n") == "8", "the promotion")
        client = self.cluster.gateway(self.cluster.nodes.index(self.cluster.running()[0]))
        self.assertEqual(client.values(**prefix("/service/demo/"))["/service/demo/leader"], "second")


if __name__ == "__main__":
    main()
