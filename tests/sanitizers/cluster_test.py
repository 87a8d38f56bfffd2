#!/usr/bin/env python3
"""A real cluster for sanitizer builds: four event loops per node, TLS, HTTP and Redis load, snapshots, membership
changes, a backup, verify and a crash. A sanitizer report in any log fails the test.
With RocksDB, the nodes encrypt their data, and rotate their keys under load.

  cluster_test.py --build-dir build/tsan
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(os.path.dirname(HERE), "cluster"))
from certificates import Authority, ClientTls  # noqa: E402
from harness import ClusterTest, Node, Ports, Settings, main, make_directory, report  # noqa: E402
from master_key import master_key_file  # noqa: E402
from processes import SANITIZER_REPORT  # noqa: E402
from workload import InsertLoad, ListLoad, check_kept  # noqa: E402

SHARDS = 8
LIMIT_S = 120
# For a whole test. In a sanitizer build, a listing of the large values can delay a write past its timeout.
MAX_REDIS_RETRIES = 2
OPTIONS = """
runtime: {{loops: 4}}
security:
  tls: {{enabled: true, cert_file: {certs}/server.crt, key_file: {certs}/server.key, ca_file: {ca}}}
plugins:
  api: [http, resp]
  options:
    raft: {{log_budget: 16MiB, segment_size: 1MiB}}
    resp: {{address: "127.0.0.1:{redis_port}"}}
"""

os.environ["TSAN_OPTIONS"] = f'suppressions="{HERE}/tsan.supp" history_size=7'


class SanitizedCluster(ClusterTest):
    def setUp(self):
        directory = make_directory("ca-")
        self.addCleanup(shutil.rmtree, directory)
        self.authority = Authority(os.path.join(directory, "ca"))
        self.client = self.authority.issue("client", "client")
        self.redis_retries = 0

    def configure(self, node, encrypts):
        certs = f"{node.data_dir}-certs"
        os.mkdir(certs)
        self.authority.issue(node.id).install(certs)
        node.redis_port = Ports.take()
        node.tls = ClientTls(self.authority.file, f"{node.id}.grey.internal", self.client)
        text = node.cluster.config_of(node).split("\nruntime:")[0]
        options = OPTIONS.format(certs=certs, ca=self.authority.file, redis_port=node.redis_port)
        if encrypts:
            options = options.replace("security:\n", "security:\n  encryption: {key_provider: file}\n")
            options += f"    file: {{path: {master_key_file(node.cluster)}}}\n"
        pathlib.Path(node.config_file).write_text(text + options)

    def run_tool(self, *command, **environment):
        done = subprocess.run(command, capture_output=True, text=True, timeout=2 * LIMIT_S, check=False,
                              env={**os.environ, **environment})
        self.assertEqual(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
        self.assertNotRegex(done.stderr, SANITIZER_REPORT)

    def greyctl(self, node, *arguments):
        self.run_tool(Settings.greyctl(), "--timeout", "30s", *arguments, GREY_CONFIG=node.config_file)

    def use_redis(self, node):
        command = ["redis-benchmark", "--tls", "--insecure", "--cert", self.client.certificate, "--key",
                   self.client.key, "-p", str(node.redis_port), "-t", "set,get,incr", "-n", "2000", "-c", "8",
                   "-P", "8", "-r", "500", "-q"]
        while True:
            done = subprocess.run(command, capture_output=True, text=True, timeout=2 * LIMIT_S, check=False)
            if not re.search("UNCERTAIN|CLUSTERDOWN|TRYAGAIN", done.stderr):
                break
            self.redis_retries += 1
            report(f"retry {self.redis_retries} of the Redis load: {done.stderr.strip()}")
            self.assertLessEqual(self.redis_retries, MAX_REDIS_RETRIES, done.stderr)
        self.assertEqual(done.returncode, 0, done.stderr)

    def truncate_logs(self, node):
        with node.client(LIMIT_S) as client:
            for number in range(120):
                client.put_retrying(f"large/{number}", os.urandom(200_000), "?ttl=2s" if number % 2 else "", LIMIT_S)
        node.cluster.wait_logs_truncated(16)

    def exercise(self, engine):
        cluster = self.make_cluster(3, {"shards: 32": f"shards: {SHARDS}", "engine: rocksdb": f"engine: {engine}",
                                        r"election_timeout: \S+": "election_timeout: 3s"})
        first, second, third = founders = list(cluster.nodes)
        fourth = Node(cluster, 3)
        for node in founders + [fourth]:
            self.configure(node, encrypts=engine == "rocksdb")
        cluster.start().wait_healthy(LIMIT_S)
        self.truncate_logs(first)
        with InsertLoad([first, second], "insert", pace_s=0.1, shards=SHARDS) as load, ListLoad([second], clients=1):
            self.use_redis(first)
            cluster.nodes.append(fourth.start())
            self.greyctl(first, "cluster", "add-member", f"{fourth.host}:{fourth.raft_port}")
            self.greyctl(second, "cluster", "remove-member", third.id)
            self.assertEqual(third.stop(LIMIT_S), 0, third.log()[-5000:])
            members = [first, second, fourth]
            cluster.wait_healthy(LIMIT_S, members)
            self.use_redis(fourth)
            self.greyctl(fourth, "snapshot", "create", "--output", os.path.join(cluster.directory, "backup"))
            first.kill()
            first.start()
            cluster.wait_healthy(LIMIT_S, members)
            self.greyctl(second, "cluster", "rotate-gossip-key")
            if engine == "rocksdb":
                self.greyctl(second, "encryption", "rotate")
                self.greyctl(fourth, "encryption", "rewrite")
            self.greyctl(first, "cluster", "verify")
        self.assertEqual(check_kept(load.expected(), members, load.prefix), [])
        for node in members:  # leaks are reported only by a process that exits normally
            self.assertEqual(node.stop(LIMIT_S), 0, node.log()[-5000:])

    def test_rocksdb(self):
        self.exercise("rocksdb")

    def test_lmdb(self):
        self.exercise("lmdb")


if __name__ == "__main__":
    main()
