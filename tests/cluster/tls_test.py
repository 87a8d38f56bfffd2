#!/usr/bin/env python3
"""Real clusters over TLS, with certificates made by the guide's commands."""
import os
import shutil
import signal
import subprocess
import threading
import time

from certificates import Authority, ClientTls
from harness import Client, Cluster, ClusterTest, Settings, Unanswered, alone, main, make_directory, quick, wait_until

GUIDE_SECURITY = """
security:
  tls:
    enabled: true
    cert_file: {directory}/server.crt
    key_file: {directory}/server.key
    ca_file: {directory}/ca.crt
    client_auth: require
{more}
  mtls:
    enabled: true
    verify_client: true
"""


class TlsCluster(Cluster):
    """Each node has a directory of its own with its certificate and the authorities' file."""

    def __init__(self, authority, count=3, tls=True, more="", sections=""):
        """`more`: of security.tls; `sections`: besides it."""
        self.authority = authority
        self.more_tls = more
        self.with_tls = tls
        super().__init__(count, more=sections)
        self.client_pair = authority.issue("client", "client")
        for node in self.nodes:
            node.restarting = False
            os.makedirs(self.certificates(node), exist_ok=True)
            authority.issue(node.id).install(self.certificates(node))
            self.trust(node, authority.file)
        self.show_certificates()

    def certificates(self, node):
        return os.path.join(self.directory, f"certs-{node.id}")

    def trust(self, node, *authorities):
        new = os.path.join(self.certificates(node), "ca.new")
        with open(new, "w", encoding="utf-8") as out:
            for file in authorities:
                with open(file, encoding="utf-8") as text:
                    out.write(text.read())
        os.replace(new, os.path.join(self.certificates(node), "ca.crt"))

    def show_certificates(self):
        """Clients speak TLS from now on."""
        for node in self.nodes:
            node.tls = ClientTls(self.ca_of(node), f"{node.id}.grey.internal", self.client_pair)

    def ca_of(self, node):
        return os.path.join(self.certificates(node), "ca.crt")

    def config_of(self, node):
        text = super().config_of(node)
        if not self.with_tls:
            return text
        return text + GUIDE_SECURITY.format(directory=self.certificates(node), more=self.more_tls)


class Load:
    """Clients that write and read all the time, each on a connection of its own to one node after the
    other. Every answer counts; a connection that the node ends between two requests does not."""

    def __init__(self, cluster, threads=3):
        self.cluster = cluster
        # Python and curl look at the first authority of a name only, so while there are two of them
        # the nodes' certificates are for others to judge.
        self.tls = ClientTls.that_trusts_all(cluster.client_pair) if cluster.with_tls else None
        self.failures = []
        self.done = 0
        self._ending = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(number,))
                         for number in range(threads)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._ending.set()
        for thread in self._threads:
            thread.join()

    def _run(self, number):
        turn = number
        while not self._ending.is_set():
            running = [node for node in self.cluster.nodes if node.running()]
            node = running[turn % len(running)]
            turn += 1
            restarting = node.restarting  # at the beginning, or at the end
            try:
                with Client(node.api_port, tls=self.tls) as client:
                    for _ in range(20):
                        answer = client.put(f"load-{number}", str(turn))
                        if answer.status >= 300 and not (restarting or node.restarting):
                            self.failures.append((node.id, answer))
                        self.done += 1
            except Unanswered as error:
                # The others go on.
                if not (restarting or node.restarting):
                    self.failures.append((node.id, str(error)))


class TlsTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.directory = make_directory("certificates-")
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.authority = Authority(os.path.join(cls.directory, "authority"))

    def make_tls_cluster(self, **named):
        cluster = TlsCluster(self.authority, **named)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed()))
        return cluster

    @alone  # a killed node must be noticed within 5 s
    def test_the_guides_certificates_make_an_encrypted_cluster(self):
        cluster = self.make_tls_cluster().start()
        cluster.wait_healthy(60)
        first = cluster.nodes[0]
        with first.client() as client:
            self.assertIn(client.put("a", "secret").status, (200, 204))
        with cluster.nodes[2].client() as client:
            self.assertEqual(client.get("a").body, b"secret")
            status = client.document("/v1/cluster/status")
        self.assertEqual(status["problems"], [])
        self.assertNotIn("gossip", " ".join(status["notices"]))

        with self.subTest("curl"):
            name = f"{first.id}.grey.internal"
            done = subprocess.run(
                ["curl", "-sS", "--cacert", cluster.ca_of(first), "--cert",
                 cluster.client_pair.certificate, "--key", cluster.client_pair.key, "--resolve",
                 f"{name}:{first.api_port}:127.0.0.1", f"https://{name}:{first.api_port}/v1/kv/a"],
                capture_output=True, check=False, timeout=20)
            self.assertEqual((done.stdout, done.stderr), (b"secret", b""))
        with self.subTest("a locked command inherits the TLS flags"):
            pair = cluster.client_pair
            shown = self.greyctl(first, "lock", "job", "--cert", pair.certificate, "--key", pair.key, "--",
                                 "sh", "-c", 'echo "$GREY_CERT $GREY_KEY"')
            self.assertEqual(shown, f"{pair.certificate} {pair.key}\n")
        with self.subTest("greyctl on a node needs no flags"):
            self.assertRegex(self.greyctl(first, "cluster", "status"), r"State: +healthy")
            certificates = self.greyctl(first, "certs", "status")
            self.assertRegex(self.greyctl(first, "bench", "put", "--duration", "500ms", "--keys", "50"),
                             r"put +\d+ .* 0\n")
            self.assertIn("node-3", certificates)
            self.assertIn("Next step: none. To rotate", certificates)
        with self.subTest("metrics are read without TLS, as the guide's prometheus.yml has it"):
            with Client(first.metrics_port) as scraper:
                self.assertIn(b"grey_tls_expiry_timestamp_seconds", scraper.request(
                    "GET", "/metrics").body)
        with self.subTest("nobody without a certificate, nor without TLS"):
            stranger = ClientTls(cluster.ca_of(first), f"{first.id}.grey.internal")
            with Client(first.api_port, tls=stranger) as client, self.assertRaises(Unanswered):
                client.get("a")
            with Client(first.api_port) as client:
                self.assertEqual(client.get("a").error_code(), "tls_required")
            wait_until(lambda: "the required certificate" in first.log(), 60, "the reason in the log")
        with self.subTest("a node that is killed is missed at once"):
            cluster.nodes[1].kill()
            wait_until(lambda: first.state() == "degraded", 5, "the others miss it")
            with first.client() as client:
                self.assertIn(client.put("a", "later").status, (200, 204))

    def greyctl(self, node, *arguments):
        done = subprocess.run([Settings.greyctl(), *arguments], capture_output=True, check=False,
                              text=True, timeout=30,
                              env={**os.environ, "GREY_CONFIG": node.config_file})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    @alone  # asserts that no election happens
    def test_authorities_and_certificates_change_under_load(self):
        # No leader hands over to another one by itself.
        cluster = self.make_tls_cluster(sections="\nplugins: {options: {raft: {rebalance: false}}}\n").start()
        cluster.wait_healthy(30)
        terms = [shard["term"] for shard in self.shards(cluster)]
        second = Authority(os.path.join(self.directory, "second"))  # of the same name

        def reload(check):
            for node in cluster.nodes:
                read_before = node.log().count("reloaded TLS files")
                check(node)
                node.process.send_signal(signal.SIGHUP)
                wait_until(lambda: node.log().count("reloaded TLS files") > read_before, 10,
                           "the files read again")

        def new_leaf(node):
            second.issue(node.id).install(cluster.certificates(node))

        with Load(cluster) as load:
            self.assertIn("none. To rotate", self.greyctl(cluster.nodes[0], "certs", "status"))
            reload(lambda node: cluster.trust(node, self.authority.file, second.file))
            self.assertIn("Once clients do too, install certificates", self.greyctl(cluster.nodes[0], "certs", "status"))
            reload(new_leaf)
            cluster.client_pair = second.issue("client", "client")
            load.tls = ClientTls.that_trusts_all(cluster.client_pair)
            time.sleep(1)  # connections with the client's old certificate end by themselves
            reload(lambda node: cluster.trust(node, second.file))
            self.assertIn("none. To rotate", self.greyctl(cluster.nodes[0], "certs", "status"))
            time.sleep(6)  # open connections are looked at within 5 s
        cluster.show_certificates()
        self.assertEqual(load.failures, [])
        self.assertGreater(load.done, 100)
        self.assertEqual([shard["term"] for shard in self.shards(cluster)], terms, "an election")
        old = ClientTls(second.file, "node-1.grey.internal", self.authority.issue("late", "late"))
        with Client(cluster.nodes[0].api_port, tls=old) as client, self.assertRaises(Unanswered):
            client.get("a")

    def shards(self, cluster):
        return cluster.nodes[0].document("/v1/cluster/replication")["shards"]

    def test_a_bad_file_leaves_the_old_ones_in_force(self):
        cluster = self.make_tls_cluster().start()
        cluster.wait_healthy(60)
        node = cluster.nodes[0]
        with open(os.path.join(cluster.certificates(node), "server.key"), "w") as file:
            file.write("no key")
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: node.document("/v1/cluster/status")["problems"], 10, "a problem")
        problem = node.document("/v1/cluster/status")["problems"][0]
        self.assertIn("security.tls.key_file", problem)
        with Client(node.metrics_port) as scraper:
            self.assertIn(b"grey_tls_reload_failures_total 1", scraper.request(
                "GET", "/metrics").body)
        self.authority.issue(node.id).install(cluster.certificates(node))
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: not node.document("/v1/cluster/status")["problems"], 10, "mended")

    @quick
    def test_from_plain_to_tls_and_back_under_load(self):
        cluster = self.make_tls_cluster(tls=False, more="    plaintext: accept")
        for node in cluster.nodes:
            node.plain_tls, node.tls = node.tls, None
        cluster.start().wait_healthy(60)

        def restart_each(with_tls):
            cluster.with_tls = with_tls
            for node in cluster.nodes:
                node.write_config()
                node.restarting = True
                node.stop()
                node.start()
                cluster.wait_healthy(60)
                node.restarting = False

        with Load(cluster) as load:  # without TLS all the time
            restart_each(True)
            with_tls = cluster.nodes[0]
            with Client(with_tls.api_port, tls=with_tls.plain_tls) as client:
                notices = client.document("/v1/cluster/status")["notices"]
            self.assertIn("0 peer,", " ".join(notices))
            with Client(with_tls.api_port, tls=with_tls.plain_tls) as client:
                wait_until(lambda: "gossip" not in " ".join(client.document("/v1/cluster/status")["notices"]), 60,
                           "all members to seal their gossip")
            restart_each(False)
            wait_until(lambda: load.done > 100, 60, "more than 100 writes")
        self.assertEqual(load.failures, [])
        self.assertGreater(load.done, 100)


if __name__ == "__main__":
    main()
